//! Turns arbitrary bytes into a small register history, and checks that all engines agree on it.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    if let Some(disagreement) = checkers::engines::disagreement(bytes) {
        panic!("{disagreement}");
    }
});
