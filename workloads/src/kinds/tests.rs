use checkers::models::ModelKind;
use histories::Value;

use super::*;

const PUSHES: Draws = Draws::ByWeight {
    weights: &[("push", 1), ("pop", 1)],
    argument: |_, _| Value::Nil,
    has_keys: true,
};

fn stack(name: &'static str) -> WorkloadKind {
    WorkloadKind::new(
        name,
        PUSHES,
        Reads::Draining("pop"),
        Some(ModelKind::Stack),
        &[],
    )
}

#[test]
fn the_built_in_workloads_would_pass_registration() {
    for (at, workload) in BUILT_IN.iter().enumerate() {
        let usual = workload
            .data
            .map(|it| built_in(it.workload()).expect("it has a workload"));
        check_new_name("workload", workload.name, &names()[..at]).expect(workload.name);
        workload.validate(usual).expect(workload.name);
    }
}

#[test]
fn a_workload_that_cannot_be_run_or_judged_is_refused() {
    let with = |change: fn(&mut WorkloadKind)| {
        let mut workload = stack("refused");
        change(&mut workload);
        workload
    };
    let never = Draws::ByWeight {
        weights: &[("pop", 0)],
        argument: |_, _| Value::Nil,
        has_keys: true,
    };
    for (workload, expected) in [
        (stack("set"), "there is a workload `set` already"),
        (stack("../a"), "letters, digits or dashes"),
        (with(|it| it.model = None), "nothing would check it"),
        (with(|it| it.optional = &["push", "pop"]), "not optional"),
        (
            with(|it| it.optional = &["peek"]),
            "unknown operation `peek`",
        ),
        (
            with(|it| it.reads = Reads::Pure("pup")),
            "unknown operation `pup`",
        ),
        (
            with(|it| it.data = Some(Data::Queue)),
            "`push`, expected one of enqueue",
        ),
        (
            WorkloadKind {
                draws: never,
                ..stack("refused")
            },
            "the weight 0",
        ),
    ] {
        let error = register(workload).expect_err(expected).to_string();
        assert!(error.contains(expected), "{error}");
    }
    assert!(find("refused").is_none());
}
