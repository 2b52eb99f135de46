use super::*;

#[test]
fn banks() {
    let fork = "0 transfer {from 0, to 1, amount 1} -> true @0 9; 1 transfer {from 1, to 0, amount 2} -> true @1 9; \
                2 read nil -> {0 1, 1 3} @2 8; 3 read nil -> {0 4, 1 0} @3 8";
    rows(
        Analysis::Bank,
        &[
            (
                "transfer {from 0, to 1, amount 1} -> true; read nil -> {0 1, 1 3}",
                Valid,
                &[("acknowledged", 1)],
            ),
            ("read nil -> {0 2, 1 2}", Unknown, &[]),
            ("transfer {from 0, to 1, amount 1} -> true", Unknown, &[]),
            (
                "transfer {from 0, to 1, amount 1} -> true; read nil -> {0 1, 1 2}",
                Invalid,
                &[("wrong totals", 1)],
            ),
            (
                "transfer {from 0, to 1, amount 3} -> true; read nil -> {0 -1, 1 5}",
                Invalid,
                &[("overdrawn", 1)],
            ),
            // A stale read is consistent with a single order.
            (
                "transfer {from 0, to 1, amount 1} -> true; read nil -> {0 2, 1 2}",
                Valid,
                &[("forks", 0)],
            ),
            (fork, Invalid, &[("forks", 1)]),
            (
                "transfer {from 0, to 1, amount 1} -> true; read nil -> {0 0, 1 4}",
                Invalid,
                &[("forks", 1)],
            ),
            (
                "transfer {from 0, to 1, amount 1} -> ?; transfer {from 0, to 1, amount 5} -> false; \
          transfer {from 1, to 0, amount 1} -> true; read nil -> {0 3, 1 1}",
                Valid,
                &[("refused", 1)],
            ),
        ],
    );
    let check = judge(Analysis::Bank, samples(fork));
    let anomaly = &check.findings.unwrap().anomalies[0];
    assert_eq!(anomaly.operations.len(), 4, "{anomaly:#?}");
}

/// Goal: the first read determines the initial balances, unless they are ambiguous.
#[test]
fn initial_balances_are_inferred_from_the_first_read() {
    let transfer = "1 transfer {from 0, to 1, amount 5} -> true";
    let rows = [
        ("", None),
        (&*format!("{transfer} @0 1"), None),
        ("read nil -> {0 7, 1 3}", Some("{0 7, 1 3}")),
        (
            &*format!("read nil -> {{0 7, 1 3}} @0 1; {transfer} @2 3"),
            Some("{0 7, 1 3}"),
        ),
        // The read may or may not include the transfer. Tests start with equal balances or with
        // all money in one account.
        (
            &*format!("read nil -> {{0 5, 1 15}} @0 3; {transfer} @1 2"),
            Some("{0 10, 1 10}"),
        ),
        (
            &*format!("read nil -> {{0 10, 1 10}} @0 3; {transfer} @1 2"),
            Some("{0 10, 1 10}"),
        ),
        (
            &*format!("read nil -> {{\"0\" 15, \"1\" 5}} @0 3; {transfer} @1 2"),
            Some("{\"0\" 20, \"1\" 0}"),
        ),
        (
            &*format!("read nil -> {{0 7, 1 3}} @0 3; {transfer} @1 2"),
            None,
        ),
        (
            &*format!("read nil -> {{0 5, 1 5}} @0 3; {transfer} @1 2"),
            None,
        ),
        // Two banks.
        ("read@a nil -> {0 7}; read@b nil -> {0 7}", Some("{0 7}")),
        ("read@a nil -> {0 7}; read@b nil -> {0 8}", None),
    ];
    for (row, expected) in rows {
        let history = History::from_operations(&samples(row));
        let found = starting_balances(&history.operations());
        assert_eq!(
            found.map(|value| value.to_string()).as_deref(),
            expected,
            "{row}"
        );
    }
}

/// Goal: the shortcuts for long histories keep the verdicts. Method: money that goes round three
/// accounts, with reads that are current, stale by much, or of a state that never existed.
#[test]
#[ignore = "slow, in CI"]
fn long_histories_of_banks() {
    let round = "transfer {from 0, to 1, amount 1} -> true; read nil -> {0 1, 1 3}; \
                 transfer {from 1, to 2, amount 2} -> true; transfer {from 2, to 0, amount 1} -> true; \
                 transfer {from 2, to 1, amount 1} -> true; read nil -> {0 2, 1 2}; ";
    let first =
        "transfer {from 0, to 2, amount 2} -> true; transfer {from 2, to 0, amount 2} -> true; ";
    for (last, verdict) in [
        ("{0 2, 1 2}", Valid),
        ("{1 2, 2 2}", Valid),
        ("{0 4}", Invalid),
    ] {
        let row = format!("{first}{}read nil -> {last}", round.repeat(80));
        let check = judge(Analysis::Bank, samples(&row));
        assert_eq!(check.verdict, verdict, "{last}: {check:?}");
    }
}
