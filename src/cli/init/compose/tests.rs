use systems::definition::Definition;

use super::*;

/// Converts a file in a folder that has `db.conf`, and returns the definition with the remarks.
fn converted(yaml: &str) -> Result<(Definition, String)> {
    let variables = "A='1 2' # a comment\nexport B=3\n# C=4\n";
    project(&[("compose.yml", yaml), ("db.conf", variables)])
}

/// Converts the first of these files, in the folder `_My.Site`.
fn project(files: &[(&str, &str)]) -> Result<(Definition, String)> {
    let folder = tempfile::tempdir().unwrap();
    let folder = &folder.path().join("_My.Site");
    std::fs::create_dir(folder).unwrap();
    for (name, text) in files {
        std::fs::write(folder.join(name), text).unwrap();
    }
    let environment =
        [("TAG", "7"), ("EMPTY", "")].map(|(name, value)| (name.into(), value.into()));
    let compose = Compose::read_in(&folder.join(files[0].0), environment.into())?;
    let converted = convert(&compose, "mine", folder, None, false)?;
    let client = if converted.has_client {
        ""
    } else {
        "[client.etcd]"
    };
    let definition = Definition::parse(&(converted.text.clone() + client));
    let definition = definition.unwrap_or_else(|why| panic!("{why}\n{}", converted.text));
    Ok((definition, Vec::from_iter(converted.remarks).join("\n")))
}

#[test]
fn numbered_services_become_one_group_under_the_server_that_needs_them() {
    let (definition, remarks) = converted(
        r#"
x-store: &store
  image: example/etcd:${TAG}
  ulimits: { nofile: 99 }
services:
  store0: { <<: *store, container_name: my-1, command: "--name store0 --peers 'store0 store1'", ports: ["12379:2379"] }
  store1: { <<: *store, container_name: my-2, command: "--name store1 --peers 'store0 store1'", depends_on: [store0] }
  db:
    image: postgres
    entrypoint: [postgres, "{json}"]
    env_file: db.conf
    environment: { POSTGRES_PASSWORD: secret, B: 4, TAG: , UNSET: }
    volumes: ["./db.conf:/etc/db.conf:ro", "data:/data", "/dev:/dev"]
    healthcheck: { test: [CMD-SHELL, "ready $$HOME"] }
    working_dir: /srv
    depends_on: { store1: { condition: service_healthy }, schema: { condition: service_completed_successfully } }
  schema: { image: postgres }
  worker: { extends: db, deploy: { replicas: 2 }, image: worker, environment: [B=5] }
"#,
    )
    .unwrap();
    assert_eq!(definition.client_group.as_deref(), Some("db"));
    let [db, store, worker] = ["db", "store", "worker"].map(|it| &definition.groups[it]);
    assert_eq!(store.names, ["store0", "store1"]);
    assert_eq!(store.aliases, ["my-{node.id}"]);
    assert_eq!(
        store.node.args,
        ["--name", "{node.name}", "--peers", "store0 store1"]
    );
    assert_eq!(
        (store.image.as_deref(), store.ports["client"]),
        (Some("example/etcd:7"), 2379)
    );
    assert!(store.roles.is_some() && store.after.is_empty());
    assert_eq!(
        (&db.after[..], &db.node.args[..]),
        (&["store".to_owned()][..], &["{{json}}".to_owned()][..])
    );
    assert_eq!(db.node.working_dir.as_deref(), Some("/srv"));
    let env = Vec::from_iter(db.node.env.iter().map(|(name, it)| format!("{name}={it}")));
    assert_eq!(env, ["A=1 2", "B=4", "POSTGRES_PASSWORD=secret", "TAG=7"]);
    assert_eq!(
        db.copy,
        [("/etc/db.conf".into(), "{here}/db.conf".into())].into()
    );
    assert!(format!("{:?}", db.ready.ask).contains(r#""-c", "ready $HOME""#));
    assert_eq!(
        (
            worker.nodes,
            &*worker.node.env["B"],
            &*worker.node.env["TAG"]
        ),
        (2, "5", "7")
    );
    for expected in [
        "store0: not carried over: ulimits",
        "schema: left out",
        "the mount of /dev",
        "data is not shared",
    ] {
        assert!(remarks.contains(expected), "{expected}: {remarks}");
    }
}

#[test]
fn services_that_differ_in_more_than_their_number_stay_apart() {
    let yaml = "services:\n  a1: { image: a, command: found, expose: [80] }\n  a2: { image: a, command: join }";
    let (definition, remarks) = converted(yaml).unwrap();
    assert_eq!(Vec::from_iter(definition.groups.keys()), ["a1", "a2"]);
    assert!(
        remarks.contains("a1, a2 differ in `node.args`"),
        "{remarks}"
    );
}

#[test]
fn a_servers_image_with_another_command_is_no_server() {
    for (command, is_server) in [
        ("-c fsync=on", true),
        ("sh -c 'exec postgres'", true),
        ("psql -f job.sql", false),
    ] {
        let yaml = format!(
            "services:\n  a: {{ image: postgres, command: {command} }}\n  b: {{ image: b, expose: [80] }}"
        );
        let (definition, _) = converted(&yaml).unwrap();
        let has_port = !definition.groups["a"].ports.is_empty();
        assert_eq!(has_port, is_server, "{command}");
    }
}

#[test]
fn texts_are_filled_in_as_compose_does() {
    for (text, expected) in [
        ("$TAG/${TAG}$$TAG $1 $", Ok("7/7$TAG $1 $")),
        (
            "${EMPTY:-a}${EMPTY-b}${UNSET-${TAG}}${TAG:+c}${UNSET:+d}${UNSET}",
            Ok("a7c"),
        ),
        ("10.0.0.1:80 10.0.0.11", Ok("{node.ip}:80 10.0.0.11")),
        ("10.0.0.1,10.0.0.2", Ok("a,b")),
        ("${UNSET:?name it}", Err("UNSET is not set: name it")),
        ("${TAG/7/8}", Err("no form such as")),
        ("${TAG", Err("not closed")),
    ] {
        let service = |name, at| {
            format!(
                "{name}: {{ image: i, expose: [1], command: ['{text}'], networks: {{ n: {{ ipv4_address: 10.0.0.{at} }} }} }}"
            )
        };
        let found = converted(&format!(
            "services:\n  {}\n  {}",
            service("a", 1),
            service("b", 2)
        ));
        match (found, expected) {
            (Ok((found, _)), Ok(expected)) => assert_eq!(found.groups["a"].node.args, [expected]),
            (Err(error), Err(expected)) => assert!(error.to_string().contains(expected), "{error}"),
            (found, _) => panic!("{text}: {found:?}"),
        }
    }
}

fn env_of(definition: &Definition, group: &str) -> Vec<String> {
    let env = definition.groups[group].node.env.iter();
    Vec::from_iter(env.map(|(name, value)| format!("{name}={value}")))
}

#[test]
fn files_of_variables_are_read_as_compose_does() {
    let yaml = "services: { a: { image: '$IMAGE', expose: [1], env_file: [a.env, a.env], environment: [OWN=o, GONE] } }";
    let read = |text| {
        let dot_env = "TAG=1\nREPO=db\nIMAGE=${REPO}:${TAG}";
        project(&[("compose.yml", yaml), (".env", dot_env), ("a.env", text)])
    };
    for (text, expected) in [
        ("H=h\nV=$H/$OWN/${UNSET:-d}", "h/o/d"),
        ("V=${V:-}x", "x"),
        ("REPO=other\nV=$REPO", "db"),
        ("V='$TAG\\n' # it's text", "$TAG\\n"),
        (r#"V="a\n\"$TAG\" \$TAG \x""#, "a\n\"7\" $TAG \\x"),
        ("V=\"two\nlines\"", "two\nlines"),
        ("\u{feff}V: a#b   # c\r\nGONE=1\r\n", "a#b"),
        ("V=\nW=1", ""),
    ] {
        let (definition, _) = read(text).unwrap();
        let group = &definition.groups["a"];
        assert_eq!(group.image.as_deref(), Some("db:7"));
        assert_eq!(group.node.env["V"], expected, "{text}");
        assert!(!group.node.env.contains_key("GONE"));
    }
    assert_eq!(
        env_of(&read("TAG\nUNSET").unwrap().0, "a"),
        ["OWN=o", "TAG=7"]
    );
    let error = read("A=1\nV='open").unwrap_err().to_string();
    assert!(
        error.contains("a.env") && error.contains("line 2"),
        "{error}"
    );
}

#[test]
fn the_project_is_named_by_its_variable_its_file_or_its_folder() {
    for (dot_env, head, name) in [
        ("COMPOSE_PROJECT_NAME=set", "name: given", "set"),
        ("", "name: v${TAG}", "v7"),
        ("", "", "mysite"),
    ] {
        let yaml = format!(
            "{head}\nservices: {{ a: {{ build: ., expose: [1], command: $COMPOSE_PROJECT_NAME }} }}"
        );
        let (definition, _) = project(&[("compose.yml", &yaml), (".env", dot_env)]).unwrap();
        let group = &definition.groups["a"];
        assert_eq!(group.image, Some(format!("{name}-a")));
        assert_eq!(group.node.args, [name]);
        assert_eq!(group.aliases, [format!("{name}-a-1")]);
    }
}

#[test]
fn overrides_and_extends_merge_alike() {
    let base = "image: i, user: u, expose: [1], ports: [2], command: [old], environment: [A=1, B=1], \
        healthcheck: { test: [CMD, probe] }, volumes: ['.:/data']";
    let over = "user: !reset null, expose: [3], ports: !override [4], command: [new], environment: { B: 2.0 }, \
        healthcheck: { retries: 1 }, volumes: ['data:/data']";
    let extending = format!("services: {{ b: {{ {base} }}, a: {{ extends: b, {over} }} }}");
    let [base, over] = [base, over].map(|fields| format!("services: {{ a: {{ {fields} }} }}"));
    for files in [
        &[("compose.yml", &*extending)][..],
        &[("compose.yml", &base), ("compose.override.yml", &over)],
        &[
            ("x.yml", &base),
            ("y.yml", &over),
            (".env", "COMPOSE_FILE=x.yml:y.yml"),
        ],
        &[("x.yml", &format!("{base}\n---\n{over}"))],
    ] {
        let (definition, _) = project(files).unwrap();
        let group = &definition.groups["a"];
        assert_eq!(env_of(&definition, "a"), ["A=1", "B=2"]);
        assert_eq!(group.node.args, ["new"]);
        assert_eq!(Vec::from_iter(group.ports.values().copied()), [4, 1, 3]);
        assert!(group.node.user.is_none() && group.copy.is_empty());
        assert!(format!("{:?}", group.ready.ask).contains("probe"));
    }
    let (alone, _) = project(&[("x.yml", &base), ("compose.override.yml", &over)]).unwrap();
    assert_eq!(alone.groups["a"].node.args, ["old"]);
}

#[test]
fn the_chosen_profiles_start() {
    let yaml =
        "services: { a: { image: i, expose: [1], profiles: [x] }, b: { image: i, profiles: [y] } }";
    let (definition, _) =
        project(&[("compose.yml", yaml), (".env", "COMPOSE_PROFILES=w,x")]).unwrap();
    assert_eq!(Vec::from_iter(definition.groups.keys()), ["a"]);
}

#[test]
fn each_name_leads_to_the_nodes_that_it_does_in_compose() {
    let (definition, _) = converted(
        "services:
  db: { image: i, expose: [1], networks: { default: { aliases: [main] } } }
  db2: { image: i, expose: [1], networks: { default: { aliases: [main] } } }
  log: { image: i }
  web: { image: i, scale: 2, hostname: front, links: ['log:sink'] }",
    )
    .unwrap();
    let aliases = |group: &str| &definition.groups[group].aliases[..];
    assert_eq!(aliases("db-nodes"), ["main", "mysite-{node.name}-1"]);
    assert_eq!(aliases("log"), ["sink", "mysite-log-1"]);
    assert_eq!(aliases("web"), ["front", "mysite-web-{node.id}"]);
}

#[test]
fn services_that_listen_on_different_ports_stay_apart() {
    for (first, second, groups, remark) in [
        ("ports: [71, 9]", "ports: [72, 9]", 2, "differ in `ports`"),
        (
            "ports: [71], command: -p 71",
            "command: -p 72",
            2,
            "differ in `ports`",
        ),
        (
            "ports: [71], command: -p 71",
            "command: -p 71",
            1,
            "only some of a1, a2 name the port 71",
        ),
        (
            "ports: ['71:71'], command: -a 71",
            "ports: ['72:71'], command: -a 72",
            1,
            "",
        ),
    ] {
        let yaml =
            format!("services: {{ a1: {{ image: i, {first} }}, a2: {{ image: i, {second} }} }}");
        let (definition, remarks) = converted(&yaml).unwrap();
        assert_eq!(definition.groups.len(), groups, "{yaml}");
        assert!(remarks.contains(remark), "{yaml}: {remarks}");
    }
}

#[test]
fn commands_are_split_as_compose_does() {
    for (line, expected) in [
        (
            r#"a #b '' c\ d "e\.\nf" 'g\h'"#,
            &["a", "#b", "", "c d", "e.\nf", r"g\h"][..],
        ),
        ("a `b c` $(d e) '&' && f", &["a", "`b c`", "$(d e)", "&"]),
        ("a 2>log", &["a"]),
    ] {
        let yaml = format!("services: {{ a: {{ image: i, expose: [1], command: {line:?} }} }}");
        assert_eq!(converted(&yaml).unwrap().0.groups["a"].node.args, expected);
    }
}

#[test]
fn what_differs_from_compose_gets_a_remark() {
    for (fields, expected) in [
        ("user: '10:20'", "the group of `user: 10:20`"),
        ("hostname: a.example", "a.example is only an alias"),
        ("hostname: b", "b is only an alias"),
        ("links: ['b:redis']", "redis leads not only to b"),
        ("tty: true, platform: linux/arm64", "platform, tty"),
        ("restart: 'on-failure:3'", "attempts in `restart`"),
        ("entrypoint: []", "`entrypoint` is empty"),
        ("command: a; b", "ends before \"; b\""),
        ("environment: { UMASK: 022 }", "`UMASK: 022`"),
        ("environment: { A: !reset null }", "`!reset` removes A"),
        ("ports: [53/udp]", "53/udp"),
        ("expose: [100-200]", "100-200/tcp"),
        ("networks: [back]", "share one network"),
        (
            "networks: { default: { ipv6_address: '::2' } }",
            "ipv6_address",
        ),
        ("volumes: [{ type: tmpfs, target: /t }]", "the tmpfs at /t"),
        ("scale: 2, volumes: ['old:/d']", "old is not shared"),
        ("secrets: [{ source: s, mode: 256 }]", "secrets.mode"),
        ("healthcheck: { retries: 9 }", "retries of health checks"),
        ("depends_on: [b]", "without waiting for b"),
        (
            "depends_on: { b: { condition: service_healthy } }",
            "HEALTHCHECK",
        ),
        ("", "volumes.old.external"),
        ("", "6379 is assumed"),
    ] {
        let (_, remarks) = converted(&format!(
            "services: {{ a: {{ image: i, {fields} }}, b: {{ image: i }}, redis: {{ image: r }} }}\n\
             volumes: {{ old: {{ external: true }} }}"
        ))
        .unwrap();
        assert!(remarks.contains(expected), "{fields}: {remarks}");
    }
}

#[test]
fn variables_with_credentials_become_secret_options() {
    let yaml = r#"
services:
  db:
    image: postgres:${TAG}
    env_file: db.env
    environment: { POSTGRES_PASSWORD: "${P}", PEER: "db://me:${DB_PASSWORD}@peer" }
"#;
    let (definition, _) = project(&[
        ("compose.yml", yaml),
        (".env", "P='made-up-1'\nDB_PASSWORD=made-up-2\n"),
        ("db.env", "API_TOKEN=made-up-3\nLEVEL=debug\n"),
    ])
    .unwrap();
    let text = toml::to_string(&definition).unwrap();
    assert!(!text.contains("made-up"), "{text}");
    for expected in [
        r#"password = "{option.p}""#,
        r#"PEER = "db://me:{option.db-password}@peer""#,
        r#"LEVEL = "debug""#,
    ] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
    let option = &definition.options["api-token"];
    assert_eq!(option.env.as_deref(), Some("API_TOKEN"));
    assert_eq!(option.file.as_deref(), Some("{here}/db.env"));
}

#[test]
fn deep_nesting_is_refused_before_it_is_parsed() {
    let nested = |depth: usize| {
        let (open, close) = ("[".repeat(depth), "]".repeat(depth));
        converted(&format!(
            "services:\n  db:\n    image: redis\nx-a: {open}{close}\n"
        ))
    };
    nested(20).unwrap();
    let error = nested(40_000).unwrap_err().to_string();
    assert!(error.contains("more than 1000 brackets"), "{error}");
}
