use super::*;

#[test]
fn locks() {
    rows(
        Analysis::Lock,
        &[
            ("", Unknown, &[]),
            (
                "acquire nil -> false; release nil -> true",
                Unknown,
                &[("refused", 1), ("granted", 0)],
            ),
            (
                "0 acquire nil -> true @0 1; 0 release nil -> true @2 3; 1 acquire nil -> true @4 5",
                Valid,
                &[("granted", 2), ("released", 1)],
            ),
            (
                "0 acquire nil -> true @0 1; 1 acquire nil -> true @2 3; 0 release nil -> true @4 5",
                Invalid,
                &[("two holders", 1)],
            ),
            // The release may have taken effect as soon as it began.
            (
                "0 acquire nil -> true @0 1; 0 release nil -> true @2 9; 1 acquire nil -> true @3 4",
                Valid,
                &[],
            ),
            (
                "0 acquire nil -> true @0 1; 0 release nil -> ? @2 ?; 1 acquire nil -> true @3 4",
                Valid,
                &[],
            ),
            // A failed release does not free the lock.
            (
                "0 acquire nil -> true @0 1; 0 release nil -> x @2 3; 1 acquire nil -> true @4 5; \
                 0 release nil -> true @6 7",
                Invalid,
                &[("two holders", 1)],
            ),
            // A refused release shows that the owner had already lost the lock.
            (
                "0 acquire nil -> true @0 1; 0 release nil -> false @2 3; 1 acquire nil -> true @4 5; \
                 0 release nil -> true @6 7",
                Valid,
                &[("two holders", 0)],
            ),
            // The owner never releases and its process goes silent, so a lease may have expired.
            (
                "0 acquire nil -> true @0 1; 1 acquire nil -> true @3 4",
                Valid,
                &[("two holders", 0)],
            ),
            (
                "0 acquire nil -> true @0 1; 1 acquire nil -> true @3 4; 0 acquire nil -> false @5 6",
                Invalid,
                &[("two holders", 1)],
            ),
            (
                "0 acquire nil -> ? @0 ?; 1 acquire nil -> true @3 4; 0 release nil -> true @5 6",
                Valid,
                &[("unknown", 1)],
            ),
            // The argument identifies the owner, whichever process sends it.
            (
                "0 acquire \"a\" -> true @0 1; 1 release \"a\" -> true @2 3; 0 acquire \"b\" -> true @4 5",
                Valid,
                &[],
            ),
            // A third owner acquires the lock while the first still holds it.
            (
                "0 acquire nil -> true @0 1; 1 acquire nil -> true @2 3; 1 release nil -> true @4 5; \
          2 acquire nil -> true @6 7; 0 release nil -> true @8 9",
                Invalid,
                &[("two holders", 2)],
            ),
            (
                "0 acquire nil -> 1 @0 1; 0 release nil -> true @2 3; 1 acquire nil -> 2 @4 5",
                Valid,
                &[],
            ),
            (
                "0 acquire nil -> 2 @0 1; 0 release nil -> true @2 3; 1 acquire nil -> 1 @4 5",
                Invalid,
                &[("tokens not larger", 1)],
            ),
            (
                "0 acquire nil -> 2 @0 1; 0 release nil -> true @2 3; 1 acquire nil -> {token 2} @4 5",
                Invalid,
                &[("tokens given twice", 1)],
            ),
            (
                "0 acquire nil -> 1 @0 1; 0 write 1 -> true @2 3; 1 write 2 -> true @4 5; 0 write 1 -> false @6 7",
                Valid,
                &[("writes refused", 1)],
            ),
            (
                "0 acquire nil -> 1 @0 1; 1 write 2 -> true @4 5; 0 write {token 1} -> true @6 7",
                Invalid,
                &[("stale writes accepted", 1)],
            ),
            ("0 acquire [1] -> true", Unknown, &[("strange", 1)]),
            ("acquire nil -> {lease 1}", Valid, &[]),
            ("acquire \"a\" -> \"a\"", Valid, &[]),
            // A write without a token cannot be checked.
            (
                "0 acquire nil -> 1 @0 1; 1 write 2 -> true @4 5; 0 write {epoch 1} -> true @6 7",
                Unknown,
                &[("strange", 1)],
            ),
        ],
    );
}

/// Judges a row in which each failed operation ends at once, with this error.
fn judge_failing(row: &str, error: &str) -> Check {
    let mut operations = samples(row);
    for failed in &mut operations {
        if failed.outcome == histories::Outcome::Fail {
            let (index, time_ns) = (failed.invoked.index + 1, failed.invoked.time_ns);
            failed.ended = Some(histories::Point { index, time_ns });
            failed.error = Some(error.into());
        }
    }
    judge(Analysis::Lock, operations)
}

/// Goal: only an error about the lock shows that its owner had lost it.
#[test]
fn a_failed_release_ends_the_hold_only_if_the_lock_was_lost() {
    for (error, verdict) in [
        (":not-held", Valid),
        ("not-lock-owner", Valid),
        ("Lock is not owned by this session", Valid),
        ("[:not-found 404]", Valid),
        ("Current thread is not owner of the lock!", Valid),
        (":not-holding-lock", Valid),
        (":lease-expired", Valid),
        ("timeout expired", Invalid),
        ("timeout", Invalid),
        ("not leader", Invalid),
        ("not-leader-unknown", Invalid),
        ("not connected: server is down", Invalid),
        ("not enough blocks", Invalid),
        ("nothing found", Invalid),
        ("host not found", Invalid),
    ] {
        let row = "0 acquire nil -> true; 0 release nil -> x; 1 acquire nil -> true";
        assert_eq!(judge_failing(row, error).verdict, verdict, "{error}");
    }
}

/// Goal: a history does not show whether a lock has a lease, so a verdict says what it assumed.
#[test]
fn a_verdict_says_what_it_assumes_about_leases() {
    let (none, expired) = (Some("assumed to have no lease"), Some("leases assumed"));
    for (between, verdict, assumed) in [
        ("0 release nil -> x", Invalid, none),
        ("0 release nil -> x; 0 release nil -> x", Invalid, none),
        ("0 release nil -> x; 0 acquire@k nil -> ?", Valid, expired),
        (
            "0 release nil -> x; 2 acquire nil -> true; 2 release nil -> true; 0 release nil -> true",
            Invalid,
            none,
        ),
        ("0 release nil -> false", Valid, expired),
        ("", Valid, expired),
        ("0 release nil -> x; 0 release nil -> true", Valid, None),
        ("0 release nil -> x; 0 release nil -> ?", Valid, None),
        ("2 release nil -> x; 0 release nil -> true", Valid, None),
        (
            "0 release nil -> x; 0 release nil -> true; 0 acquire nil -> true",
            Valid,
            expired,
        ),
    ] {
        let row = format!("0 acquire nil -> true; {between}; 1 acquire nil -> true");
        let check = judge_failing(&row, "timeout");
        assert_eq!(check.verdict, verdict, "{row}");
        let said = format!("{:?} {:?}", check.reason, check.details);
        let found = [none, expired].into_iter().flatten();
        let found: Vec<&str> = found.filter(|words| said.contains(words)).collect();
        assert_eq!(found, assumed.as_slice(), "{row}\n{said}");
    }
}
