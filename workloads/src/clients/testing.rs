//! Test utilities shared by all clients.

mod daemon;
mod proxy;
pub(crate) mod wire;

pub(crate) use daemon::{Daemon, free_ports, program};
pub(crate) use proxy::Proxy;

use std::net::SocketAddr;
use std::sync::Arc;

use histories::Value;
use tokio::net::TcpSocket;

use crate::client::Client;
use crate::clients::Node;
use crate::operation::{Completion, Invocation, Outcome};

/// A timeout that no test reaches.
pub(crate) const NEVER_MS: u64 = 60_000;

/// Nodes n1, n2, … at these addresses.
pub(crate) fn nodes(addresses: &[SocketAddr]) -> Arc<[Node]> {
    let node = |(place, &address): (usize, &SocketAddr)| {
        let name = format!("n{}", place + 1).into();
        Node { name, address }
    };
    addresses.iter().enumerate().map(node).collect()
}

/// An operation on the key `k`.
pub(crate) fn invocation(f: &str, value: impl Into<Value>) -> Invocation {
    Invocation {
        f: f.into(),
        key: Some("k".into()),
        value: value.into(),
    }
}

/// A transaction of these steps, as JSON.
pub(crate) fn transaction(steps: &str) -> Invocation {
    Invocation {
        f: "txn".into(),
        key: None,
        value: serde_json::from_str(steps).expect(steps),
    }
}

/// Runs concurrent transactions that each read a list and append to it. Checks that the final list
/// has every acknowledged element exactly once, and no failed one.
pub(crate) async fn append_together(mut clients: Vec<Box<dyn Client>>) {
    const EACH: usize = 30;
    let count = clients.len();
    let append = async |client: &mut Box<dyn Client>, number: usize| {
        let mut acknowledged = Vec::new();
        for element in (0..EACH).map(|step| step * count + number) {
            let steps =
                format!(r#"[["r","k",null],["append","k",{element}],["append","l",{element}]]"#);
            match client.invoke(&transaction(&steps)).await.outcome {
                Outcome::Ok(_) => acknowledged.push(Value::from(element as i64)),
                Outcome::Fail => {}
                Outcome::Info => panic!("an unknown outcome without faults"),
            }
        }
        acknowledged
    };
    let [first, second, third] = &mut clients[..] else {
        panic!("three clients");
    };
    let (first, second, third) =
        tokio::join!(append(first, 0), append(second, 1), append(third, 2));
    let mut expected = [first, second, third].concat();
    assert!(expected.len() > EACH / 2, "{expected:?}");
    let read = transaction(r#"[["r","k",null],["r","l",null]]"#);
    let Outcome::Ok(found) = clients[0].invoke(&read).await.outcome else {
        panic!("the final read failed");
    };
    let list = |at: usize| {
        found.as_list()?.get(at)?.as_list()?[2]
            .as_list()
            .map(<[_]>::to_vec)
    };
    let mut elements = list(0).expect("a list");
    assert_eq!(list(1), Some(elements.clone()), "both lists grow alike");
    elements.sort();
    expected.sort();
    assert_eq!(elements, expected);
}

/// Builds the argument of a compare-and-set.
pub(crate) fn pair(old: impl Into<Value>, new: impl Into<Value>) -> Value {
    Value::List(vec![old.into(), new.into()])
}

/// Returns an address that refuses connections.
pub(crate) async fn refusing() -> SocketAddr {
    let socket = TcpSocket::new_v4().expect("a socket");
    (socket.bind(([127, 0, 0, 1], 0).into())).expect("a free loopback port");
    let address = socket.local_addr().expect("it is bound");
    // It keeps its port, so that no other test comes to listen there.
    std::mem::forget(socket);
    address
}

/// Formats a completion as `ok VALUE`, `fail WHY` or `info WHY`, followed by its path, if any.
pub(crate) fn short(completion: &Completion) -> String {
    let error = completion.error.as_deref().unwrap_or_default();
    let path = completion.path.join(" ");
    let path = if path.is_empty() {
        path
    } else {
        format!(" via {path}")
    };
    match &completion.outcome {
        Outcome::Ok(value) => format!("ok {value}{path}"),
        Outcome::Fail => format!("fail {error}{path}"),
        Outcome::Info => format!("info {error}{path}"),
    }
}
