//! Tests the client against a real ZooKeeper on loopback.

use super::*;
use crate::clients::testing::{Daemon, free_ports, program};

/// Debian's ZooKeeper jar, which pulls in its dependencies.
const CLASSES: &str = "/usr/share/java/zookeeper.jar";

/// Starts a server for one test. Returns `None` if ZooKeeper is not installed.
fn start() -> Option<(Daemon, SocketAddr)> {
    let java = program("java", "zookeeper")?;
    if !std::path::Path::new(CLASSES).is_file() {
        return program("zookeeper", "zookeeper").and(None);
    }
    let [port] = free_ports();
    let daemon = Daemon::start(&java, |folder| {
        let settings = format!(
            "tickTime=500\ndataDir={}\nclientPort={port}\nclientPortAddress=127.0.0.1\n\
             admin.enableServer=false\n",
            folder.join("data").display()
        );
        let file = folder.join("zoo.cfg");
        std::fs::write(&file, settings).expect("the folder can be written");
        let file = file.display().to_string();
        // With a logger, so that a server that does not start says why.
        let classes = format!("{CLASSES}:/usr/share/java/slf4j-simple.jar");
        let main = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
        ["-Xmx128m", "-cp", &classes, main, &file]
            .map(str::to_owned)
            .into()
    });
    Some((daemon, SocketAddr::from(([127, 0, 0, 1], port))))
}

async fn perform_op(client: &mut Zookeeper, f: &str, value: impl Into<Value>) -> String {
    short(&client.invoke(&invocation(f, value)).await)
}

async fn steps(client: &mut Zookeeper, steps: &[(&str, Value, &str)]) {
    for (f, value, expected) in steps {
        assert_eq!(perform_op(client, f, value.clone()).await, *expected, "{f}");
    }
}

#[tokio::test]
#[ignore = "slow, in CI"]
async fn positions_are_zookeeper_zxids() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let options = |sync| ZookeeperOptions {
        sync,
        timeout_ms: 5_000,
        ..test_options(Data::Kv)
    };
    let mut kv = client(&[address], options(true));
    daemon
        .until(async || perform_op(&mut kv, "get", Value::Nil).await == "ok nil")
        .await;
    assert_eq!(kv.position(), Position::default());
    perform_op(&mut kv, "put", "a").await;
    let first = kv.position();
    assert!(first.change.is_some() && first.as_of == first.change);
    let mut other = client(&[address], options(false));
    perform_op(&mut other, "get", Value::Nil).await;
    assert_eq!(other.position(), log_position(first.change, None, true));
    perform_op(&mut kv, "cas", pair("x", "y")).await;
    assert_eq!((kv.position().change, kv.position().stale), (None, false));
    // After concurrent writes, each read reports the position of the write that it saw.
    let mut clients = [(); 4].map(|()| client(&[address], options(true)));
    let mut last = first.change;
    for round in 0..20 {
        let [a, b, c, d] = &mut clients;
        let write = |key: &str| Invocation {
            key: Some(key.into()),
            ..invocation("put", round)
        };
        let (x, y, z, w) = (write("x"), write("y"), write("z"), write("w"));
        tokio::join!(a.invoke(&x), b.invoke(&y), c.invoke(&z), d.invoke(&w));
        let mut changes: Vec<_> = clients.iter().map(|it| it.position().change).collect();
        for (key, change) in ["x", "y", "z", "w"].iter().zip(&changes) {
            let look = Invocation {
                key: Some((*key).into()),
                ..invocation("get", Value::Nil)
            };
            kv.invoke(&look).await;
            assert_eq!(kv.position().change, *change, "{key}");
        }
        changes.sort();
        assert!(changes[0] > last && changes.is_sorted_by(|a, b| a < b));
        last = changes[3];
    }
}

#[tokio::test]
#[ignore = "slow, in CI"]
async fn operations_work_on_zookeeper() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let client = |data| {
        let options = ZookeeperOptions {
            sync: true,
            session_timeout_ms: 1_000,
            // A server that is starting may take a connection and never answer on it.
            timeout_ms: 5_000,
            ..test_options(data)
        };
        client(&[address], options)
    };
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
    let rows = [
        ("append", "6".into(), "ok nil"),
        ("get", Value::Nil, "ok \"56\""),
        ("delete", Value::Nil, "ok true"),
        ("delete", Value::Nil, "ok false"),
        ("put", "a ".into(), "ok nil"),
        ("delete", Value::Nil, "ok true"),
    ];
    steps(&mut client(Data::Kv), &rows).await;
    let mut set = client(Data::Set);
    let rows = [
        ("read", Value::Nil, "ok []"),
        ("add", "a/b".into(), "ok nil"),
        ("add", "a/b".into(), "ok nil"),
        ("read", Value::Nil, "ok [\"a/b\"]"),
    ];
    steps(&mut set, &rows).await;
    let (mut holder, mut other) = (client(Data::Lock), client(Data::Lock));
    let key = |f: &str| Invocation {
        key: Some("lock".into()),
        ..invocation(f, Value::Nil)
    };
    for (who, f, expected) in [
        (0, "acquire", "ok true"),
        (1, "acquire", "ok false"),
        (1, "release", "ok false"),
        (0, "release", "ok true"),
        (0, "acquire", "ok true"),
    ] {
        let client = if who == 0 { &mut holder } else { &mut other };
        assert_eq!(short(&client.invoke(&key(f)).await), expected, "{who} {f}");
    }
    // A disconnected holder keeps the lock until its session expires.
    drop(holder);
    daemon
        .until(async || short(&other.invoke(&key("acquire")).await) == "ok true")
        .await;
}
