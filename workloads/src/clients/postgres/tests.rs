//! Tests the client against PostgreSQL if it is installed, both directly and through a proxy that
//! cuts connections at critical moments.

use std::net::SocketAddr;
use std::num::NonZeroU8;
use std::path::PathBuf;

use tokio::net::TcpStream;
use tokio_postgres::NoTls;

use super::*;
use crate::clients::sql::{Ids, Lists, ReadBy, Upsert};
use crate::clients::testing::wire::{Server, Step as Act, reply};
use crate::clients::testing::{
    Daemon, Proxy, free_ports, invocation, nodes, pair, program, refusing, short,
};

/// A long but finite timeout: a server that is starting may accept a connection and not answer.
const LONG_MS: u64 = 20_000;

fn test_options(data: Data) -> PostgresOptions {
    PostgresOptions {
        data,
        timeout_ms: LONG_MS,
        fail_pause_ms: 0,
        ..PostgresOptions::default()
    }
}

fn client(addresses: &[SocketAddr], options: PostgresOptions) -> Postgres {
    let mut client = Postgres::new(1, 0, nodes(addresses), options);
    client.open(0);
    client
}

async fn perform_op(client: &mut Postgres, f: &str, value: impl Into<Value>) -> String {
    short(&client.invoke(&invocation(f, value)).await)
}

/// Returns the folder of PostgreSQL's programs, or `None` if it is not installed.
fn programs() -> Option<PathBuf> {
    let versions = std::fs::read_dir("/usr/lib/postgresql").ok();
    let folders = versions
        .into_iter()
        .flatten()
        .flatten()
        .map(|version| version.path().join("bin"));
    let found = folders.filter(|bin| bin.join("postgres").is_file()).max();
    if found.is_none() {
        return program("postgres", "postgresql").and(None);
    }
    found
}

/// Starts a server for one test. PostgreSQL refuses to run as root, so it runs as another user in a
/// user namespace.
fn start() -> Option<(Daemon, SocketAddr)> {
    let bin = programs()?;
    let unshare = program("unshare", "util-linux")?;
    let [port] = free_ports();
    let daemon = Daemon::start(&unshare, |folder| {
        let script = format!(
            "set -e; {bin}/initdb -D data -U postgres -A trust --no-sync >/dev/null; \
             exec {bin}/postgres -D data -p {port} -c listen_addresses=127.0.0.1 \
             -c unix_socket_directories='{folder}' -c fsync=off",
            bin = bin.display(),
            folder = folder.display(),
        );
        let words = [
            "-U",
            "--map-user=1000",
            "--map-group=1000",
            "sh",
            "-c",
            &script,
        ];
        words.map(str::to_owned).into()
    });
    Some((daemon, SocketAddr::from(([127, 0, 0, 1], port))))
}

async fn steps(client: &mut Postgres, steps: &[(&str, Value, &str)]) {
    for (f, value, expected) in steps {
        assert_eq!(perform_op(client, f, value.clone()).await, *expected, "{f}");
    }
}

fn transfer(from: i64, to: i64, amount: i64) -> Value {
    Value::Map(vec![
        ("from".into(), from.into()),
        ("to".into(), to.into()),
        ("amount".into(), amount.into()),
    ])
}

#[tokio::test]
async fn operations_work_on_postgresql() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let client = |data| client(&[address], test_options(data));
    let mut register = client(Data::Register);
    daemon
        .until(async || perform_op(&mut register, "read", Value::Nil).await == "ok nil")
        .await;
    let rows = [
        ("cas", pair(Value::Nil, 7), "ok true"),
        ("cas", pair(Value::Nil, 8), "ok false"),
        ("cas", pair(8, 9), "ok false"),
        ("cas", pair(7, 9), "ok true"),
        ("read", Value::Nil, "ok 9"),
        ("write", 5.into(), "ok nil"),
        ("read", Value::Nil, "ok 5"),
    ];
    steps(&mut register, &rows).await;
    let (read, list) = (|key| step("r", key, Value::Nil), Value::List);
    let mut lists = client(Data::Lists);
    let rows = [
        (
            "txn",
            list(vec![read("a"), step("append", "a", 5.into()), read("a")]),
            r#"ok [["r" "a" nil] ["append" "a" 5] ["r" "a" [5]]]"#,
        ),
        (
            "txn",
            list(vec![step("append", "a", 7.into()), read("a"), read("b")]),
            r#"ok [["append" "a" 7] ["r" "a" [5 7]] ["r" "b" nil]]"#,
        ),
        // The steps before an invalid one are rolled back.
        (
            "txn",
            list(vec![
                step("append", "a", 8.into()),
                step("w", "a", "x".into()),
            ]),
            r#"fail n1: ["w" "a" "x"] is not a step of a transaction"#,
        ),
        ("txn", list(vec![read("a")]), r#"ok [["r" "a" [5 7]]]"#),
    ];
    steps(&mut lists, &rows).await;
    let mut registers = client(Data::Registers);
    let rows = [(
        "txn",
        list(vec![step("w", "c", 3.into()), read("c"), read("d")]),
        r#"ok [["w" "c" 3] ["r" "c" 3] ["r" "d" nil]]"#,
    )];
    steps(&mut registers, &rows).await;
    let rows = [
        ("get", Value::Nil, "ok nil"),
        ("append", "a ".into(), "ok nil"),
        ("append", "b ".into(), "ok nil"),
        ("cas", pair("a b ", "c "), "ok true"),
        ("get", Value::Nil, "ok \"c \""),
        ("delete", Value::Nil, "ok true"),
        ("delete", Value::Nil, "ok false"),
        ("put", "d ".into(), "ok nil"),
        ("delete", Value::Nil, "ok true"),
    ];
    steps(&mut client(Data::Kv), &rows).await;
    let rows = [
        ("append", 1.into(), "ok nil"),
        ("append", "x".into(), "ok nil"),
        ("read", Value::Nil, "ok [1 \"x\"]"),
    ];
    steps(&mut client(Data::List), &rows).await;
    let rows = [
        ("add", 3.into(), "ok nil"),
        ("add", 3.into(), "ok nil"),
        ("read", Value::Nil, "ok [3]"),
    ];
    steps(&mut client(Data::Set), &rows).await;
    let untouched = "ok {0 10, 1 10, 2 10, 3 10, 4 10, 5 10, 6 10, 7 10}";
    let rows = [
        ("read", Value::Nil, untouched),
        ("transfer", transfer(0, 1, 11), "ok false"),
        ("transfer", transfer(0, 1, 4), "ok true"),
        ("transfer", transfer(1, 7, 14), "ok true"),
        ("transfer", transfer(1, 7, 1), "ok false"),
        (
            "transfer",
            transfer(0, 9, 1),
            "fail n1: there is no account 0 or 9",
        ),
        (
            "read",
            Value::Nil,
            "ok {0 6, 1 0, 2 10, 3 10, 4 10, 5 10, 6 10, 7 24}",
        ),
    ];
    steps(&mut client(Data::Bank), &rows).await;
}

fn step(f: &str, key: &str, value: Value) -> Value {
    Value::List(vec![f.into(), key.into(), value])
}

/// A client whose tables are in a schema of their own.
fn shaped(address: SocketAddr, schema: &str, shape: Shape, data: Data) -> Postgres {
    let dialect = Dialect {
        session: vec![
            format!("CREATE SCHEMA IF NOT EXISTS {schema}"),
            format!("SET search_path = {schema}"),
        ],
        ..Dialect::default()
    };
    let options = PostgresOptions {
        shape,
        dialect,
        ..test_options(data)
    };
    client(&[address], options)
}

/// Checks that every shape stores the same data, in the expected tables. Runs the same transactions
/// on each, then inspects the tables from a separate session.
#[tokio::test]
async fn lists_and_registers_are_the_same_in_every_shape() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let usual = Shape::default;
    let three = NonZeroU8::new(3).expect("it is not 0");
    let rows = [
        ("usual", usual(), "k1-2 1,2"),
        (
            "arrays",
            Shape {
                lists: Lists::Array,
                read_by: ReadBy::SecondaryIndex,
                ..usual()
            },
            "k1-2 {1,2}",
        ),
        (
            "elements",
            Shape {
                lists: Lists::Rows,
                ids: Ids::Number,
                for_update: true,
                ..usual()
            },
            "200001 1; 200001 2",
        ),
        (
            "updates",
            Shape {
                lists: Lists::Array,
                read_by: ReadBy::Predicate,
                upsert: Upsert::UpdateFirst,
                ids: Ids::Number,
                ..usual()
            },
            "200001 {1,2}",
        ),
        // The other key is in another table.
        (
            "spread",
            Shape {
                upsert: Upsert::UpdateFirst,
                tables: three,
                ..usual()
            },
            "k1-2 1,2",
        ),
    ];
    let read = |key| step("r", key, Value::Nil);
    for (schema, shape, held) in rows {
        let mut lists = shaped(address, schema, shape.clone(), Data::Lists);
        let list = Value::List;
        let empty = list(vec![read("k1-2")]);
        daemon
            .until(async || {
                perform_op(&mut lists, "txn", empty.clone()).await == r#"ok [["r" "k1-2" nil]]"#
            })
            .await;
        let append = |element: i64| step("append", "k1-2", element.into());
        let rows = [
            (
                "txn",
                list(vec![append(1), read("k1-2")]),
                r#"ok [["append" "k1-2" 1] ["r" "k1-2" [1]]]"#,
            ),
            (
                "txn",
                list(vec![append(2), read("k1-2"), read("k2-2")]),
                r#"ok [["append" "k1-2" 2] ["r" "k1-2" [1 2]] ["r" "k2-2" nil]]"#,
            ),
        ];
        steps(&mut lists, &rows).await;
        let mut registers = shaped(address, schema, shape.clone(), Data::Registers);
        let write = |number: i64| step("w", "k1-2", number.into());
        let rows = [(
            "txn",
            list(vec![read("k1-2"), write(5), write(6), read("k1-2")]),
            r#"ok [["r" "k1-2" nil] ["w" "k1-2" 5] ["w" "k1-2" 6] ["r" "k1-2" 6]]"#,
        )];
        steps(&mut registers, &rows).await;

        let stream = TcpStream::connect(address).await.expect("it listens");
        let mut config = tokio_postgres::Config::new();
        let config = config.user("postgres");
        let (own, connection) = config.connect_raw(stream, NoTls).await.expect("a session");
        let connection = tokio::spawn(connection);
        let ask = async |question: String| -> String {
            let row = own.query_one(&question, &[]).await.expect("an answer");
            row.get(0)
        };
        let table = format!(
            "{schema}.ww_lists{}",
            if shape.tables == three { 2 } else { 0 }
        );
        let question =
            format!("SELECT string_agg(concat_ws(' ', id, val), '; ' ORDER BY val) FROM {table}");
        assert_eq!(ask(question).await, held, "{schema}");
        let question = format!(
            "SELECT count(*)::text FROM pg_indexes WHERE schemaname = '{schema}' AND indexname = 'ww_lists0_sk'"
        );
        let has_index = shape.read_by == ReadBy::SecondaryIndex;
        assert_eq!(ask(question).await == "1", has_index, "{schema}");
        // `SELECT … FOR UPDATE` waits for another session's row lock.
        let lock = format!("BEGIN; SELECT FROM {table} FOR UPDATE");
        own.batch_execute(&lock).await.expect("it is locked");
        lists.options.timeout_ms = 300;
        let found = perform_op(&mut lists, "txn", list(vec![read("k1-2")])).await;
        assert_eq!(
            found.contains("no answer in time"),
            shape.for_update,
            "{found}"
        );
        connection.abort();
    }
}

/// Checks that a multi-primary database needs only configuration. The first of two nodes is down.
#[tokio::test]
async fn a_multi_primary_client_writes_to_any_node() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let mut direct = client(&[address], test_options(Data::Register));
    daemon
        .until(async || perform_op(&mut direct, "read", Value::Nil).await == "ok nil")
        .await;
    for (any_node_writes, expected) in [(true, "ok nil"), (false, "fail n1: cannot connect")] {
        let options = PostgresOptions {
            dialect: Dialect {
                any_node_writes,
                ..Dialect::default()
            },
            ..test_options(Data::Register)
        };
        // The second client's home is the second node.
        let mut second = Postgres::new(1, 1, nodes(&[refusing().await, address]), options);
        let found = perform_op(&mut second, "write", 7).await;
        assert!(found.starts_with(expected), "{found}");
    }
}

#[tokio::test]
async fn a_disconnect_is_unknown_at_commit_and_a_failure_before() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let mut direct = client(&[address], test_options(Data::Bank));
    daemon
        .until(async || {
            perform_op(&mut direct, "read", Value::Nil)
                .await
                .starts_with("ok ")
        })
        .await;
    // Columns: the SQL to cut at, whether it reaches the server, the outcome, the total moved.
    let rows = [
        ("COMMIT", false, "info n1: ", 0),
        ("COMMIT", true, "info n1: ", 1),
        ("held.balance", true, "fail n1: ", 1),
        ("BEGIN ISOLATION", true, "fail n1: ", 1),
    ];
    for (at, reaches, expected, moved) in rows {
        let proxy = Proxy::start(address, at, reaches).await;
        let mut cut = client(&[proxy.address], test_options(Data::Bank));
        let found = perform_op(&mut cut, "transfer", transfer(0, 1, 1)).await;
        assert!(found.starts_with(expected), "{at}: {found}");
        // A commit that reached the server takes effect soon. Any other transfer never does.
        let balances = format!("ok {{0 {}, 1 {}, ", 10 - moved, 10 + moved);
        daemon
            .until(async || {
                perform_op(&mut direct, "read", Value::Nil)
                    .await
                    .starts_with(&balances)
            })
            .await;
    }
    // An autocommit statement.
    let proxy = Proxy::start(address, "INSERT INTO ww_number", true).await;
    let mut cut = client(&[proxy.address], test_options(Data::Register));
    let found = perform_op(&mut cut, "write", 7).await;
    assert!(found.starts_with("info n1: "), "{found}");
    let proxy = Proxy::start(address, "SELECT value", true).await;
    let mut cut = client(&[proxy.address], test_options(Data::Register));
    let found = perform_op(&mut cut, "read", Value::Nil).await;
    assert!(found.starts_with("fail n1: "), "{found}");
}

#[tokio::test]
async fn an_operation_fails_without_a_session() {
    let closing = Server::start([Act::Close]).await;
    for (address, expected) in [
        (refusing().await, "fail n1: cannot connect: "),
        (closing.address, "fail n1: no session: "),
    ] {
        let mut client = client(&[address], test_options(Data::Register));
        let found = perform_op(&mut client, "write", 7).await;
        assert!(found.starts_with(expected), "{found}");
    }
    // Garbage may look like the beginning of a long message.
    for act in [Act::Hang, reply("what is this?")] {
        let server = Server::start([act]).await;
        let options = PostgresOptions {
            timeout_ms: 300,
            ..test_options(Data::Register)
        };
        let found = perform_op(&mut client(&[server.address], options), "write", 7).await;
        assert_eq!(found, "fail n1: no session in time");
    }
    let mut none = client(&[], test_options(Data::Register));
    assert_eq!(perform_op(&mut none, "write", 7).await, "fail no nodes");
}
