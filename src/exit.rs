//! Exit codes, for scripts and CI jobs.

use std::process::ExitCode;

use basics::ErrorKind;
use checkers::Verdict;

/// The result of a command. The exit codes are part of the interface and never change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Exit {
    /// Everything that was checked holds.
    Valid,
    /// A violation was found.
    Violation,
    /// The command line or an input file cannot be understood; nothing was run.
    Usage,
    /// The verdict is unknown. The reason was printed.
    Undecided,
    /// The run failed to start or finish.
    #[default]
    NotRun,
}

impl Exit {
    /// The process's exit status.
    pub fn code(self) -> u8 {
        match self {
            Exit::Valid => 0,
            Exit::Violation => 1,
            Exit::Usage => 2,
            Exit::Undecided => 3,
            Exit::NotRun => 4,
        }
    }

    /// Returns the more severe result. A violation outranks a failed run, which outranks an
    /// undecided one.
    pub fn worse(self, other: Exit) -> Exit {
        let rank = |exit| match exit {
            Exit::Valid => 0,
            Exit::Undecided => 1,
            Exit::Usage => 2,
            Exit::NotRun => 3,
            Exit::Violation => 4,
        };
        if rank(other) > rank(self) {
            other
        } else {
            self
        }
    }
}

impl From<Verdict> for Exit {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Valid => Exit::Valid,
            Verdict::Unknown => Exit::Undecided,
            Verdict::Invalid => Exit::Violation,
        }
    }
}

impl From<ErrorKind> for Exit {
    fn from(kind: ErrorKind) -> Self {
        match kind {
            ErrorKind::Usage => Exit::Usage,
            _ => Exit::NotRun,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        ExitCode::from(exit.code())
    }
}

#[cfg(test)]
mod tests {
    use super::Exit::{NotRun, Undecided, Usage, Valid, Violation};

    #[test]
    fn codes_are_the_documented_ones() {
        let codes = [Valid, Violation, Usage, Undecided, NotRun].map(|exit| exit.code());
        assert_eq!(codes, [0, 1, 2, 3, 4]);
    }

    #[test]
    fn a_violation_is_worst_whatever_else_happened() {
        for other in [Valid, Usage, Undecided, NotRun] {
            assert_eq!(Violation.worse(other), Violation);
            assert_eq!(other.worse(Violation), Violation);
            assert_eq!(Valid.worse(other), other);
        }
        assert_eq!(Undecided.worse(NotRun), NotRun);
    }
}
