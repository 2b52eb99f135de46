use crate::plan::format::Plan;

fn plan(options: &str) -> Result<Plan, String> {
    let options = format!("--system examples/patroni/system.toml {options}");
    let plan = Plan::from_options(&Vec::from_iter(options.split_whitespace()), 1);
    plan.map_err(|error| error.to_string())
}

#[test]
fn options_are_for_the_main_group() {
    let etcd = "etcd-1 etcd-2 etcd-3";
    for (options, expected) in [
        ("--binary /p", format!("{etcd}; db-1 db-2 /p")),
        ("--nodes 3", format!("{etcd}; db-1 db-2 db-3")),
        ("--hosts a,b,c,d", format!("{etcd}; db")),
        (
            "--group etcd --nodes 1 --binary /e",
            "etcd /e; db-1 db-2".to_owned(),
        ),
    ] {
        let groups = plan(options).expect(options).system.groups().unwrap();
        let groups = groups.iter().map(|it| match &it.binary {
            Some(binary) => format!("{} {}", it.nodes.join(" "), binary.display()),
            None => it.nodes.join(" "),
        });
        assert_eq!(Vec::from_iter(groups).join("; "), expected);
    }
    for (options, expected) in [
        ("--group etc", "did you mean `etcd`"),
        ("--hosts a,b", "2 hosts for 4 nodes"),
        ("--scenarios all", "--group etcd"),
    ] {
        let error = plan(options).expect_err(options);
        assert!(error.contains(expected), "{options}: {error}");
    }
}

#[test]
fn faults_hit_all_groups_unless_one_is_chosen() {
    for (options, expected) in [
        ("--time 30m", "db etcd"),
        ("--group db --time 30m", "db"),
        ("--group etcd --scenarios all", "etcd"),
    ] {
        let plan = plan(options).expect(options);
        let groups = plan
            .schedule
            .faults
            .iter()
            .map(|it| it.reach.group.as_deref().unwrap());
        let groups = std::collections::BTreeSet::from_iter(groups);
        assert_eq!(Vec::from_iter(groups).join(" "), expected);
        // The slowest group says how long a recovery may take.
        assert_eq!(plan.elections_ms(), 100_000);
        assert_eq!(Plan::parse(&plan.to_toml()), Ok(plan));
    }
}
