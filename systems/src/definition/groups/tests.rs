use std::collections::BTreeMap;
use std::path::Path;

use super::*;
use crate::Place;
use crate::layout::Layout;

const TIERS: &str = r#"
name = "tiers"
client_group = "proxy"
client.raft-kv = {}

[groups.proxy]
nodes = 1
after = ["db"]
program.candidates = ["proxy"]
ports.client = 80
node.args = ["{group.db.list.all}", "{group.store.first.ip}:{group.store.port.peer}"]

[groups.db]
nodes = 2
after = ["store"]
program.candidates = ["db"]
ports.client = 5432
lists.all = { each = "{node.id}={node.name}:{port.client}", others = true }
node.args = ["{list.all}", "{first.name}"]
roles = { ask.http.path = "/", leads.pointer = "/leads" }

[groups.store]
names = ["a"]
program.candidates = ["store"]
ports = { client = 2379, peer = 2380 }
roles = { ask.http.path = "/", leads.pointer = "/leads" }
"#;

#[test]
fn groups_start_in_order_and_know_each_other() {
    let definition = Definition::parse(TIERS).unwrap();
    assert_eq!(definition.main_group(), Some("db"));
    let groups = definition.each_group();
    let place = |(at, name): (usize, String)| Place {
        name,
        ip: [10, 0, 0, at as u8 + 1].into(),
        folder: "/".into(),
        data: "/".into(),
    };
    let places = BTreeMap::from_iter(groups.iter().map(|it| {
        let names = it.node_names(it.nodes).into_iter().enumerate();
        (it.group.clone().unwrap(), Vec::from_iter(names.map(place)))
    }));
    let options = BTreeMap::new();
    let describe = |group: &Definition| {
        let nodes = &places[group.group.as_ref().unwrap()];
        let mut layout = Layout::new(group, nodes, Path::new(""), &options);
        layout.groups = &places;
        let names = group.node_names(group.nodes).join(" ");
        format!(
            "{} {names}: {}",
            group.stage(),
            layout.args(0).unwrap().join(" ")
        )
    };
    assert_eq!(
        Vec::from_iter(groups.iter().map(describe)),
        [
            "0 a store-2 store-3: ",
            "1 db-1 db-2: 2=db-2:5432 db-1",
            "2 proxy: 1=db-1:5432,2=db-2:5432 10.0.0.1:2380",
        ]
    );
    let written = toml::to_string(&definition).unwrap();
    assert_eq!(toml::from_str(&written), Ok(definition));
}

#[test]
fn a_mistake_is_shown_in_its_group() {
    for (right, wrong, line, expected) in [
        ("client_group = \"proxy\"", "", None, "the client talks to"),
        (
            "= \"proxy\"\n",
            "= \"proxi\"\n",
            Some(3),
            "did you mean `proxy`",
        ),
        (
            "client.raft-kv",
            "ports.a = 1\nclient.raft-kv",
            Some(4),
            "belongs to a group",
        ),
        (
            "[\"store\"]\npro",
            "[\"stor\"]\npro",
            Some(15),
            "did you mean `store`",
        ),
        (
            "names = [\"a\"]",
            "after = [\"proxy\"]",
            Some(15),
            "in a circle",
        ),
        (
            "[\"a\"]",
            "[\"db-2\"]",
            Some(13),
            "two nodes are named db-2",
        ),
        ("[\"a\"]", "[\"../a\"]", Some(23), "`groups.store.names.0`"),
        ("names = [\"a\"]", "nodes = 29", Some(6), "32 nodes in all"),
        (
            "names = [\"a\"]",
            "workloads = []",
            Some(23),
            "unknown field",
        ),
        (
            "ports.client = 80",
            "ports.web = 80",
            Some(10),
            "a port `client`",
        ),
        (
            "db.list.all",
            "db.list.al",
            Some(11),
            "`groups.proxy.node.args.0`",
        ),
        (
            "{node.id}=",
            "{port.peer}=",
            Some(18),
            "`groups.db.lists.all.each`",
        ),
        (
            "names = [\"a\"]",
            "node.name = 'a'\nbeside = [{ name = 'a', command = ['b'] }]",
            Some(24),
            "two programs",
        ),
    ] {
        assert!(TIERS.contains(right), "{right}");
        let problem = Definition::parse(&TIERS.replacen(right, wrong, 1)).expect_err(wrong);
        assert!(problem.to_string().contains(expected), "{wrong}: {problem}");
        assert_eq!(problem.line, line, "{wrong}: {problem}");
    }
}
