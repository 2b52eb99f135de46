//! Checks that the keys were read after the last fault, by a client that can see a missing one.
//!
//! A read without a result contradicts nothing. So a system that has lost its data passes every
//! model if it refuses the reads, or if the client does not understand "not found".

use checkers::results::Check;

use super::{Checker, Method, Obligation};
use crate::judge::obligations::waived;
use crate::judge::record::Record;
use crate::judge::rules::RUN_LESS;
use crate::notes::ending::ReadBack;
use crate::units::amount;

const NAME: &str = "read-back";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<ReadBack>(),
    concern: None,
    discharges: Some(Obligation::ReadBack),
    method: Method::Read(read_back),
};

pub(super) const ABSENT_KEY_HINT: &str = "if that answer means \"not found\", the client must report it \
    as a read of nil; begin the read's answers with a rule such as { status = 404, ok = \"nil\" } or \
    { lacks = \"/value\", ok = \"nil\" }";

fn read_back(record: &Record<'_>) -> Option<Check> {
    let Some(noted) = record.note::<ReadBack>() else {
        return Some(Check::unknown(NAME, "its note is malformed"));
    };
    let keys = amount(noted.keys, "key");
    let reason = match (noted.unread, &noted.absent_key_error) {
        (0, None) if noted.is_partial => {
            let reason = format!("only the newest {keys} were read after the last fault");
            return Some(waived(NAME, reason));
        }
        (0, None) if noted.keys == 0 => {
            let detail = "the workload has no final reads".to_owned();
            return Some(Check::valid(NAME).with_details(vec![detail]));
        }
        (0, None) => return Some(Check::valid(NAME)),
        (0, Some(error)) => {
            format!(
                "a key that was never written cannot be read, so a lost key would not show: {error}"
            )
        }
        (unread, _) => format!(
            "{unread} of {keys} could not be read after the last fault, so their writes may be lost{}",
            String::from_iter(noted.error.iter().map(|error| format!(": {error}")))
        ),
    };
    let hint = if noted.absent_key_error.is_some() && noted.answers > 0 {
        ABSENT_KEY_HINT
    } else if noted.stall.is_some_and(|stall| stall.is_severe()) {
        RUN_LESS
    } else {
        "see why in the nodes' logs; --timeout and --recovery-limit give the reads longer"
    };
    Some(Check::unknown(NAME, reason).with_hint(hint))
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use crate::judge::tests::verdict;

    #[test]
    fn unread_keys_are_no_pass_and_no_read_at_all_is_no_recovery() {
        let (absent, present) = ("n1 read nil -> nil\nn1 read nil -> 1", "n1 read nil -> 1");
        let damaged = format!("{absent}\nbit-flip {{:id 1 :phase :inject :targets [:n1]}}");
        let none = ":unread 3 :answers 0";
        let stalled = format!("{none} :stalled_ms 9000 :waited_ms 9000");
        for (before, noted, expected) in [
            (absent, ":unread 0 :answers 3", [Valid, Valid]),
            (absent, ":unread 1 :answers 2", [Unknown, Valid]),
            (
                present,
                ":unread 0 :answers 3 :absent_key_error :no-rule",
                [Unknown, Valid],
            ),
            (absent, none, [Unknown, Invalid]),
            // The keys may have been deleted, and the client may not understand that.
            (present, none, [Unknown, Unknown]),
            (&damaged, none, [Unknown, Unknown]),
            (absent, &stalled, [Unknown, Unknown]),
        ] {
            let steps = format!(
                "{before}\nrecovery {{:limit_ms 9 :took_ms 1}}\nread-back {{:keys 3 :limit_ms 9 {noted}}}"
            );
            let found = ["read-back", "recovery"].map(|check| verdict(check, &steps).unwrap());
            assert_eq!(found, expected, "{steps}");
        }
    }
}
