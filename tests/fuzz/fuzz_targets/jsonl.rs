//! Fuzzes the `jsonl` history reader.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    histories::fuzz::survive(histories::Format::Jsonl, bytes);
});
