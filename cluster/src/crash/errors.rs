//! How runtimes and libraries word the errors that faults cause.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use faults::kinds::FaultError::{self, *};
use regex::bytes::{RegexSet, RegexSetBuilder};

#[rustfmt::skip]
const WORDINGS: [(&str, &[FaultError]); 8] = [
    (r"input/output error|\bi/o error|\bEIO\b|(?:errno|os error|error number)[ :=]*5\b", &[Io]),
    (r"no space left|ENOSPC|disk (?:is )?full|(?:not enough|insufficient|out of) (?:disk )?space|(?:errno|os error|error number)[ :=]*28\b", &[NoSpace]),
    (r"out.?of.?memory|insufficient memory|cannot allocate memory|memory allocation of|bad_alloc|\bMemoryError|ENOMEM|can't start new thread|pthread_create failed", &[NoMemory]),
    (r"too many open files|no file descriptors available|EMFILE|(?:errno|os error|error number)[ :=]*24\b", &[NoDescriptors]),
    (r"no such host|name resolution|name or service not known|UnknownHost|gaierror|getaddrinfo|\bEAI_|server misbehaving|SERVFAIL|(?:cannot|could not|failed to|unable to) (?:resolve|look ?up|translate host)", &[NoName, Unreachable]),
    (r"connection (?:refused|reset|closed)|\bECONN|is unreachable|no route to host|timed out|i/o timeout|deadline exceeded|no leader", &[Unreachable]),
    (r"checksum|\bcrc|corrupt|damaged|truncated|malformed|unexpected ?(?:eof|end of)|bad magic|no such file|ENOENT|FileNotFound", &[Damage]),
    // A mapped file has no call that could fail. The JVM turns the signal into an error.
    (r"SIGBUS|bus error|fault occurred in an? (?:recent )?unsafe memory access", &[Io, NoSpace, Damage]),
];

/// Returns the errors that a text names.
pub fn errors_in(text: &str) -> BTreeSet<FaultError> {
    static ALL: LazyLock<RegexSet> = LazyLock::new(|| {
        let built = RegexSetBuilder::new(WORDINGS.map(|(wording, _)| wording))
            .unicode(false)
            .case_insensitive(true)
            .build();
        built.expect("the tests use each pattern")
    });
    let text = text.as_bytes();
    let matches = ALL.is_match(text).then(|| ALL.matches(text));
    let named = matches.into_iter().flatten().flat_map(|at| WORDINGS[at].1);
    named.copied().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_runtime_words_an_error_in_its_own_way() {
        for (text, expected) in [
            ("OSError: [Errno 5] Input/output error", &[Io][..]),
            ("write wal/0.wal: no space left on device", &[NoSpace]),
            ("database or disk is full", &[NoSpace]),
            ("java.lang.OutOfMemoryError: Java heap space", &[NoMemory]),
            ("Error: EMFILE: too many open files", &[NoDescriptors]),
            ("lookup n2: server misbehaving", &[NoName, Unreachable]),
            ("dial tcp: connection refused", &[Unreachable]),
            ("walpb: crc mismatch", &[Damage]),
            ("SIGBUS (bus error)", &[Io, NoSpace, Damage]),
            ("internal error: entered unreachable code", &[]),
            ("[Errno 57] in ratio error", &[]),
        ] {
            assert_eq!(Vec::from_iter(errors_in(text)), expected, "{text}");
        }
    }
}
