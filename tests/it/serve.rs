//! `whitewater serve`: the store, and nothing else.

mod nights;

use std::ffi::OsStr;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::ffi::OsStrExt;
use std::process::{Child, Stdio};

use serde_json::json;

use crate::browser::Browser;
use crate::released::{RELEASES, unpacked};
use crate::support::{command, store, text, whitewater};

pub(crate) struct Server(pub Child);

impl Server {
    /// Starts `serve`, and returns it with the address that it names.
    pub(crate) fn start(args: &[&str]) -> (Self, String) {
        let mut server = Server(command(args).stderr(Stdio::piped()).spawn().unwrap());
        let mut said = BufReader::new(server.0.stderr.take().unwrap()).lines();
        let said = said.next().unwrap().unwrap();
        let address = said.split_once("http://").unwrap().1.split('/').next();
        (server, address.unwrap().to_owned())
    }
}

/// Returns the whole answer to a request, such as `GET /`.
fn ask(address: &str, request: &str, host: &str) -> String {
    let (mut stream, mut answer) = (TcpStream::connect(address).unwrap(), Vec::new());
    // This version has no chunks, whose sizes would stand amid the text.
    write!(stream, "{request} HTTP/1.0\r\nhost: {host}\r\n\r\n").unwrap();
    stream.read_to_end(&mut answer).unwrap();
    String::from_utf8_lossy(&answer).into_owned()
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn it_serves_the_store_and_no_path_leads_out_of_it() {
    let outside = store();
    let (inside, secret) = (
        outside.path().join("runs"),
        outside.path().join("secret.txt"),
    );
    whitewater(&["serve", "--store", text(&inside)])
        .expect(2)
        .says(&["there is no directory"]);
    let run = inside.join("a run");
    fs::create_dir_all(&run).unwrap();
    fs::write(&secret, "secret").unwrap();
    fs::write(run.join("report.html"), "the report").unwrap();
    fs::write(
        run.join("verdict.json"),
        r#"{"verdict":"invalid","reason":"<b>","operations":7}"#,
    )
    .unwrap();
    std::os::unix::fs::symlink(&secret, run.join("link.txt")).unwrap();
    std::os::unix::fs::symlink(outside.path(), run.join("up")).unwrap();
    let (_server, address) = Server::start(&[
        "maelstrom",
        "serve",
        "--port",
        "0",
        "--store",
        text(&inside),
    ]);
    let address = &*address;
    assert!(address.starts_with("127.0.0.1:"), "{address}");
    let live = run.with_file_name("live");
    fs::create_dir_all(live.join("nodes")).unwrap();
    let odd = inside.join(OsStr::from_bytes(b"\xff"));
    fs::create_dir(&odd).unwrap();
    fs::write(odd.join("it.txt"), "not UTF-8").unwrap();
    fs::write(run.join("plan.toml"), "seed = 5").unwrap();
    std::os::unix::fs::symlink(&run, inside.join("linked")).unwrap();
    fs::write(live.join("plan.toml"), "").unwrap();
    fs::write(live.join("progress.txt"), "1.5 of 30.0 s").unwrap();
    let claim = fs::File::open(&live).unwrap();
    claim.lock().unwrap();
    let absolute = format!("GET /{}", text(&secret));
    for (request, host, status, part) in [
        ("GET /", address, 200, "/a%20run/report.html"),
        ("GET /", "localhost:1", 200, "&lt;b&gt;"),
        ("GET /a%20run/report.html", address, 200, "the report"),
        (
            "GET /?verdict=valid&sort=seed",
            address,
            200,
            "No run or campaign passes",
        ),
        ("GET /?verdict=running", address, 200, "1.5 of 30.0 s"),
        ("GET /a%20run?archive", address, 200, "the report"),
        ("GET /live?archive", address, 409, "under way"),
        ("GET /live/nodes?archive", address, 409, "under way"),
        ("GET /?archive", address, 409, "under way"),
        ("GET /", address, 200, r#"<a href="/%FF">"#),
        ("GET /%FF/it.txt", address, 200, "not UTF-8"),
        ("GET /?seed=5", address, 200, "<strong>linked/</strong>"),
        ("GET /a%20run", address, 200, "leads out of the store"),
        ("GET /../secret.txt", address, 404, "no such"),
        ("GET /%2e%2e%2fsecret.txt", address, 404, "no such"),
        ("GET /../runs/a%20run/report.html", address, 404, "no such"),
        ("GET /a%20run/up/runs/live", address, 404, "no such"),
        (
            "GET /live/../a%20run/report.html",
            address,
            200,
            "the report",
        ),
        (&absolute, address, 404, "no such"),
        ("GET /a%20run/link.txt", address, 404, "no such"),
        ("GET /", "other.example", 403, "localhost"),
        ("DELETE /a%20run", address, 405, "read-only"),
    ] {
        let answer = ask(address, request, host);
        assert!(
            answer.starts_with(&format!("HTTP/1.0 {status}")) && answer.contains(part),
            "{request}: {answer}"
        );
    }
}

#[test]
#[ignore = "slow, in CI"]
fn the_scripts_of_released_reports_run_and_that_of_a_node_does_not() {
    let Some(mut browser) = Browser::start() else {
        return;
    };
    for store in RELEASES.map(unpacked) {
        let page = "<title>quiet</title><script>document.title = 'ran'</script>";
        fs::write(store.path().join("run/of-a-node.html"), page).unwrap();
        let (_server, address) =
            Server::start(&["serve", "--port", "0", "--store", text(store.path())]);
        browser.go(&format!("http://{address}/run/report.html"));
        browser.until("document.querySelectorAll('#operations tbody tr').length > 0");
        // The browser's complaint about the page would fail the test.
        browser.call("Log.disable", json!({}));
        browser.go(&format!("http://{address}/run/of-a-node.html"));
        assert_eq!(browser.eval("document.title"), "quiet");
    }
}

#[test]
fn downloads_that_nobody_reads_hold_up_no_other_request() {
    let store = store();
    fs::create_dir(store.path().join("big")).unwrap();
    fs::write(store.path().join("big/file"), vec![1; 48 << 20]).unwrap();
    fs::write(store.path().join("small"), "a few bytes").unwrap();
    let (_server, address) =
        Server::start(&["serve", "--port", "0", "--store", text(store.path())]);
    let begin = |path: &str| {
        let (mut stream, mut status) = (TcpStream::connect(&address).unwrap(), [0; 12]);
        write!(stream, "GET {path} HTTP/1.0\r\nhost: {address}\r\n\r\n").unwrap();
        stream.read_exact(&mut status).unwrap();
        assert_eq!(&status, b"HTTP/1.0 200");
        stream
    };
    let held = Vec::from_iter(
        [["/big?archive"; 8], ["/big/file"; 8]]
            .concat()
            .into_iter()
            .map(begin),
    );

    let get = |request| ask(&address, request, &address);
    assert!(get("GET /small").ends_with("a few bytes"));
    assert!(get("GET /").starts_with("HTTP/1.0 200"));
    assert!(get("GET /big?archive").starts_with("HTTP/1.0 503"));
    // Had those answers waited until the server gave a download up, the oldest would end early.
    let more = std::io::copy(&mut (&held[0]).take(32 << 20), &mut std::io::sink());
    assert_eq!(more.unwrap(), 32 << 20);
}
