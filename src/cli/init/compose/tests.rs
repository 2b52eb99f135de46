use std::collections::BTreeMap;

use systems::definition::Definition;

use super::*;

/// Converts a file in a folder that has `db.conf`, and returns the definition with the remarks.
fn converted(yaml: &str) -> Result<(Definition, String)> {
    let folder = tempfile::tempdir().unwrap();
    let folder = &folder.path().canonicalize().unwrap();
    std::fs::write(
        folder.join("db.conf"),
        "A='1 2' # a comment\nexport B=3\n# C=4\n",
    )
    .unwrap();
    let variables =
        BTreeMap::from([("TAG", "7"), ("EMPTY", "")].map(|(name, it)| (name.into(), it.into())));
    let converted = convert(
        &Compose::parse(yaml, folder, variables)?,
        "mine",
        folder,
        None,
        false,
    )?;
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
