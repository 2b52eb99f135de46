//! Tests transactions against a scripted server and a real Redis.

use super::real::start;
use super::*;
use crate::clients::testing::{append_together, free_ports, transaction};

const APPEND: &str = r#"[["r","a",null],["append","b",3]]"#;
const OK: &str = "+OK\r\n";
const HELD: &str = "*2\r\n$-1\r\n$2\r\n1\n\r\n";

#[tokio::test]
async fn a_transaction_is_unknown_only_after_its_writes_are_sent() {
    let done = "+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n";
    let readonly = "+OK\r\n-READONLY no\r\n-EXECABORT Transaction discarded\r\n";
    let partly = "+OK\r\n+QUEUED\r\n*1\r\n-OOM no\r\n";
    for (script, expected) in [
        (
            vec![reply(OK), reply(HELD), reply(done)],
            r#"ok [["r" "a" nil] ["append" "b" 3]]"#,
        ),
        (
            vec![reply(OK), reply(HELD), reply("+OK\r\n+QUEUED\r\n*-1\r\n")],
            "fail n1: others have changed a key that it depends on",
        ),
        (
            vec![reply(OK), reply(HELD), reply(readonly)],
            "fail n1: EXECABORT",
        ),
        (
            vec![reply(OK), reply(HELD), reply(partly)],
            "info n1: unexpected answer",
        ),
        (
            vec![
                reply(OK),
                reply(HELD),
                reply("-ERR no\r\n+OK\r\n-EXECABORT discarded\r\n"),
            ],
            "info n1: unexpected answer",
        ),
        (vec![reply(OK), reply(HELD), Step::Close], "info n1: "),
        (vec![reply(OK), Step::Close], "fail n1: "),
        (
            vec![reply(OK), reply("*1\r\n$-1\r\n")],
            "fail n1: unexpected answer",
        ),
        (vec![reply("-ERR no\r\n")], "fail n1: ERR no"),
        (vec![Step::Close], "fail n1: "),
    ] {
        let asked = script.len();
        let (found, requests) = run(test_options(Data::Lists), script, &transaction(APPEND)).await;
        assert!(found.starts_with(expected), "{found}, not {expected}");
        assert_eq!(requests, asked, "nothing is sent twice");
    }
    // A read-only transaction sends no `WATCH`.
    let read = transaction(r#"[["r","a",null],["r","b",null]]"#);
    let (found, requests) = run(test_options(Data::Lists), vec![reply(HELD)], &read).await;
    assert_eq!(
        (found.as_str(), requests),
        (r#"ok [["r" "a" nil] ["r" "b" [1]]]"#, 1)
    );
}

#[tokio::test]
async fn transactions_on_redis_are_serializable() {
    let [port] = free_ports();
    let Some(daemon) = start(port, &[]) else {
        return;
    };
    let address = SocketAddr::from(([127, 0, 0, 1], port));
    let mut registers = client(&[address], test_options(Data::Registers));
    let swap = transaction(r#"[["r","x",null],["w","x",1],["w","y",2],["r","y",null]]"#);
    let expected = r#"ok [["r" "x" nil] ["w" "x" 1] ["w" "y" 2] ["r" "y" 2]]"#;
    daemon
        .until(async || short(&registers.invoke(&swap).await) == expected)
        .await;
    let again = short(&registers.invoke(&swap).await);
    assert_eq!(again, expected.replace("nil", "1"));
    let lists = |_| -> Box<dyn Client> { Box::new(client(&[address], test_options(Data::Lists))) };
    append_together((0..3).map(lists).collect()).await;
}
