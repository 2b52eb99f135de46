use std::collections::BTreeMap;

use systems::Place;
use systems::definition::Definition;
use systems::layout::Layout;

use super::*;

/// Converts a Procfile beside a `server.py`. Returns the tables, and the commands that they give.
fn convert(procfile: &str) -> Result<(String, Vec<String>)> {
    let folder = tempfile::tempdir().unwrap();
    for name in ["Procfile", "server.py", "n1.db"] {
        std::fs::write(folder.path().join(name), procfile).unwrap();
    }
    let converted = Commands::read(&folder.path().join("Procfile"), folder.path())?.convert(None);
    let definition = Definition::parse(&format!(
        "name = 'a'\nnodes = {}\n{}",
        converted.nodes, converted.text
    ))
    .expect(&converted.text);
    let place = Place {
        name: "n".into(),
        ip: [10, 0, 0, 1].into(),
        folder: "F".into(),
        data: "DATA".into(),
    };
    let (places, options) = (vec![place; converted.nodes], BTreeMap::new());
    let layout = Layout::new(&definition, &places, Path::new("."), &options);
    let command = |at| {
        let variables = definition
            .node
            .env
            .iter()
            .map(|(name, value)| format!("{name}={value}"));
        let head = layout
            .scope(at)
            .unwrap()
            .expand_all(variables.chain(definition.program.candidates.clone()))
            .unwrap();
        [head, layout.args(at).unwrap()]
            .concat()
            .join(" ")
            .replace("env ", "")
    };
    Ok((converted.text, (0..converted.nodes).map(command).collect()))
}

#[test]
fn each_node_gets_its_own_command_back_and_the_ports_are_found() {
    let numbered = |command: &str| ["1", "2", "3"].map(|number| command.replace('#', number));
    for (commands, parts) in [
        (
            numbered(
                "./kv --id # --cluster http://127.0.0.1:12379,http://127.0.0.1:22379,http://127.0.0.1:32379 --port #2380",
            ),
            &[
                "client = [12380, 22380, 32380]",
                "peer = [12379, 22379, 32379]",
                "{list.peers}",
                "{node.id}",
            ][..],
        ),
        (
            numbered("ID=node# kv --raft=:700# --http=:800# --timeout 5000 {x}"),
            &["client = 8001", "peer = 7001", "env.ID"],
        ),
        (numbered("./start#.sh"), &["client = 8080"]),
        (
            [
                "kv 0 9000 9001,9002",
                "kv 1 9001 9000,9002",
                "kv 2 9002 9000,9001",
            ]
            .map(String::from),
            &["client = 9000", "others = true", "{node.index}"],
        ),
        (
            [
                "kv -id ash",
                "kv -id elm -api :11001 -raft :12001 -join :11000",
                "kv -id oak -api :11002 -raft :12002 -join :11000",
            ]
            .map(String::from),
            &[
                "client = 11000",
                "peer = 12000",
                "args_of_each",
                "one_by_one",
            ],
        ),
    ] {
        let lines = commands
            .iter()
            .map(|command| format!("node: {command} > out.log &\r\n"));
        let (text, found) = convert(&format!(
            "\u{feff}# three nodes\n\n{}web: proxy --port 9999",
            String::from_iter(lines)
        ))
        .unwrap();
        assert_eq!(found, commands, "{text}");
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
    }
}

#[test]
fn state_goes_into_the_nodes_folder_and_inputs_stay_in_the_project() {
    let lines = (1..=3).map(|node| {
        format!("n{node}: python3 server.py $PORT n{node}.db /tmp/raft/{node} --wal=~/wal/{node} -cp a.jar:lib/*\n")
    });
    let (_, found) = convert(&String::from_iter(lines)).unwrap();
    assert_eq!(
        found[0],
        "python3 ./server.py 5000 n1.db DATA/tmp-raft-1 --wal=DATA/wal-1 -cp ./a.jar:./lib/*"
    );
}

#[test]
fn what_cannot_be_converted_is_refused() {
    for (procfile, why) in [
        ("", "no command"),
        ("a: kv\nkv --port :80", "Procfile:2: expected"),
        ("a: kv 'b", "not closed"),
        ("a:", "no program"),
        ("a: cd b && kv", "needs a shell"),
        ("a: tail -f x | kv", "needs a shell"),
        ("a: kv 127.0.0.2:8000", "{node.ip}"),
        ("a: kv $HOME", "needs a shell"),
    ] {
        let error = convert(procfile).expect_err(procfile).to_string();
        assert!(error.contains(why), "{error}");
    }
}
