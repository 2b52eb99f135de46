//! `whitewater serve`: the store, and nothing else.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Stdio};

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
    fs::create_dir(&live).unwrap();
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
            "<th>cause</th></tr></table>",
        ),
        ("GET /?verdict=running", address, 200, "1.5 of 30.0 s"),
        ("GET /a%20run?archive", address, 200, "the report"),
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
        let (mut stream, mut answer) = (TcpStream::connect(address).unwrap(), String::new());
        write!(
            stream,
            "{request} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n"
        )
        .unwrap();
        stream.read_to_string(&mut answer).unwrap();
        assert!(
            answer.starts_with(&format!("HTTP/1.1 {status}")) && answer.contains(part),
            "{request}: {answer}"
        );
    }
}
