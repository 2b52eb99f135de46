//! Systems with groups of nodes, and definitions from Compose files.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::support::docker_engine::Engine;
use crate::support::{cluster_lock, has_namespaces, only_run, run_in, store, text, whitewater};

/// Two clusters of raft-kv, whose terms and digests have nothing to do with each other. Each node of
/// `front` runs a named program, which writes down its own variable at every start.
fn two_groups() -> String {
    let mut nodes: toml::Table = include_str!("../../systems/raft-kv.toml").parse().unwrap();
    let of_groups = [
        "program", "ports", "lists", "node", "roles", "events", "replicas",
    ];
    nodes.retain(|key, _| of_groups.contains(&key));
    let mut front = nodes.clone();
    front.extend(toml::toml! {
        after = ["back"]
        [[beside]]
        name = "guard"
        command = ["sh", "-c", "echo $BACK >>{folder}/starts; exec sleep 600"]
        env = { BACK = "{group.back.first.name}" }
    });
    let groups = toml::toml! {
        name = "two"
        client_group = "front"
        client.raft-kv = {}
        groups.back = nodes
        groups.front = front
    };
    groups.to_string()
}

/// Returns the last event of each fault.
fn healings(run: &Path) -> Vec<Value> {
    let history = fs::read_to_string(run.join("history.jsonl")).unwrap();
    let events = history
        .lines()
        .map(|it| serde_json::from_str::<Value>(it).unwrap()["value"].take());
    events.filter(|it| it["phase"] == "heal").collect()
}

#[test]
#[ignore = "slow, in CI"]
fn faults_hit_one_group_or_one_program_and_each_group_is_checked() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let [system, schedule] = ["two.toml", "schedule.toml"].map(|it| store.path().join(it));
    fs::write(&system, two_groups()).unwrap();
    let faults = r#"
        schedule = [
          { at = "100ms", fault = "kill", program = "guard", order = ["front-2"], for = "300ms" },
          { at = "100ms", fault = "pause", program = "guard", order = ["front-3"], for = "300ms" },
          { at = "200ms", fault = "partition", group = "back", shape = "leader-alone", for = "3s", until = "leader elected" },
        ]"#;
    fs::write(&schedule, faults).unwrap();
    let args = [
        "--system",
        text(&system),
        "--schedule",
        text(&schedule),
        "--time",
        "4s",
        "--rate",
        "200",
        "--json",
    ];
    let report = run_in(store.path(), &args).expect(0).json().to_string();
    for group in ["back", "front"] {
        let equal = format!("{group}: the digests of {group}-1, {group}-2 and {group}-3 are equal");
        assert!(report.contains(&equal), "{equal}: {report}");
    }
    let run = only_run(store.path());
    let healed = healings(&run);
    assert!(
        healed.len() == 3 && healed.iter().all(|it| it["effective"] == true),
        "{healed:?}"
    );
    let cut = healed.iter().find(|it| it["id"] == 3).unwrap();
    let leader = cut["targets"][0].as_str().unwrap();
    assert!(leader.starts_with("back-"), "{cut}");
    assert!(
        cut["parameters"]["cut"]
            .as_array()
            .unwrap()
            .contains(&json!([leader, "front-1"])),
        "{cut}"
    );
    for (node, starts) in [("front-2", 2), ("front-3", 1)] {
        let written = fs::read_to_string(run.join("nodes").join(node).join("starts"));
        assert_eq!(written.unwrap(), "back-1\n".repeat(starts), "{node}");
    }
}

#[test]
fn a_compose_file_is_no_definition_and_says_how_to_get_one() {
    let says = ["whitewater init --compose docker-compose.yml"];
    whitewater(&["run", "--system", "docker-compose.yml"])
        .expect(2)
        .says(&says);
}

/// Covers the image's entry point, host names, a health check, a copied file and the order of starts.
#[test]
#[ignore = "slow"]
fn the_services_of_a_compose_file_run_in_containers() {
    let Some(engine) = Engine::start() else {
        return;
    };
    let programs = ["/usr/bin/etcd", "/usr/bin/etcdctl", "/bin/sh", "/bin/sleep"];
    let Some(image) = engine.image_of("etcd", &programs, "etcd-server and etcd-client") else {
        return;
    };
    let (_lock, store) = (cluster_lock(), store());
    let etcd = engine.with(&image, r#"ENTRYPOINT ["/usr/bin/etcd"]"#);
    let member = |n| {
        format!(
            "  etcd{n}:\n    <<: *etcd\n    container_name: my-etcd{n}\n    command: --name etcd{n} \
         --advertise-client-urls http://etcd{n}:2379 --initial-advertise-peer-urls http://etcd{n}:2380\n"
        )
    };
    let compose = format!(
        "x-etcd: &etcd
  image: {etcd}
  healthcheck: {{ test: [CMD, etcdctl, endpoint, health] }}
  environment:
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
services:
  worker:
    image: {image}
    working_dir: /work
    command: /bin/sh work.sh
    volumes: [./work.sh:/work/work.sh]
    depends_on: {{ etcd1: {{ condition: service_healthy }} }}
{}",
        String::from_iter((1..=3).map(member))
    );
    let [file, script, system] =
        ["compose.yaml", "work.sh", "mine.toml"].map(|it| store.path().join(it));
    fs::write(&file, compose).unwrap();
    fs::write(
        script,
        "etcdctl --endpoints my-etcd2:2379 member list && exec /bin/sleep 600",
    )
    .unwrap();
    whitewater(&[
        "init",
        "mine",
        "--compose",
        text(&file),
        "--dir",
        text(store.path()),
    ])
    .expect(0);
    let args = [
        "run",
        "--system",
        text(&system),
        "--store",
        text(store.path()),
        "--faults",
        "none",
        "--time",
        "2s",
        "--rate",
        "50",
    ];
    engine
        .whitewater(&args)
        .expect(0)
        .says(&["group etcd (etcd1 etcd2 etcd3)", "VALID"]);
    let said = fs::read_to_string(only_run(store.path()).join("nodes/worker/stdout.log")).unwrap();
    assert!(said.contains("http://etcd3:2380"), "{said}");
    engine.assert_nothing_left();
}
