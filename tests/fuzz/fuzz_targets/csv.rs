//! Fuzzes the `csv` history reader.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    histories::fuzz::survive_layout(histories::records::Layout::Csv, bytes);
});
