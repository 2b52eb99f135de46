//! What a run keeps from its files, from other users and from other machines.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

use skips::{Lacks, skip};

use crate::serve::Server;
use crate::support::flawed_store::DEFINITION;
use crate::support::{
    Output, Running, cluster_lock, command, only_run, runs, store, text, there_is,
};

const SHORT: &str = "--faults none --time 1s --rate 50 --nodes 1 --timeout 30s";

/// Writes the flawed store with more lines in its definition.
fn write_system(folder: &Path, more: &str) {
    let program = include_str!("../programs/flawed_store.py");
    fs::write(folder.join("store.py"), program).unwrap();
    fs::write(folder.join("system.toml"), format!("{DEFINITION}{more}")).unwrap();
}

/// Runs a command in a folder, as the user whose home is `home` there.
fn whitewater_in(folder: &Path, home: &str, line: &str) -> Output {
    let mut command = command(&Vec::from_iter(line.split_whitespace()));
    (command.current_dir(folder).env_remove("XDG_STATE_HOME"))
        .env("HOME", folder.join(home))
        .env("CLOUD_SECRET_KEY", "made-up-unnamed")
        .env("NAMED_TOKEN", "made-up-named")
        .env("ORDINARY", "reaches-the-node");
    let _lock = cluster_lock();
    Running::start(command).finish()
}

fn files_with_secrets(folder: &Path) -> Vec<String> {
    let files = walkdir::WalkDir::new(folder).into_iter().flatten();
    let has_one = |bytes: Vec<u8>| memchr::memmem::find(&bytes, b"made-up").is_some();
    let files = files.filter(|it| fs::read(it.path()).is_ok_and(has_one));
    Vec::from_iter(files.map(|it| it.file_name().display().to_string()))
}

#[test]
#[ignore = "slow, in CI"]
fn undeclared_secrets_stay_only_in_data_and_only_their_author_replays_unaided() {
    if !there_is("python3", "--version") {
        return;
    }
    let folder = store();
    let here = folder.path();
    fs::write(here.join("app.env"), "DB_PASSWORD=made-up-file\n").unwrap();
    let more = r#"
login = { user = "me", password = "made-up-login" }
node.env.API_TOKEN = "made-up-env"
logs.failures = ["named="]
beside = [{ command = ["sh", "-c", "echo $API_TOKEN >wal; env; cat {here}/app.env; echo named=$NAMED_TOKEN; exec sleep 600"] }]
options.admin-password = {}
"#;
    write_system(here, more);
    let typed = "--system ./system.toml --system-option admin-password=made-up-typed";
    let short = SHORT.replace("--time ", "--run-time ");
    let campaign = format!("campaign {typed} {short} --runs 1 --fixed --replays 0 --explain 0%");
    let output = whitewater_in(here, "author", &campaign).expect(1);
    assert!(!(output.stdout + &output.stderr).contains("made-up"));
    assert_eq!(files_with_secrets(&here.join("runs")), ["wal"]);

    whitewater_in(here, "author", "merge runs --out merged").expect(1);
    assert_eq!(files_with_secrets(&here.join("merged")), [""; 0]);
    let log = fs::read_to_string(here.join("merged/F1/nodes/n1/stdout.log")).unwrap();
    assert!(log.contains("ORDINARY=reaches-the-node") && log.contains("named=***"));
    assert!(!log.contains("CLOUD_SECRET_KEY"), "{log}");

    whitewater_in(here, "author", "replay merged/F1 --store again").expect(1);
    let wal = runs(&here.join("again"))[0].join("nodes/n1/data/wal");
    assert_eq!(fs::read_to_string(wal).unwrap(), "made-up-env\n");
    let lacking = ["login-password", "WHITEWATER_SECRET_ENV_API_TOKEN"];
    (whitewater_in(here, "other", "replay merged/F1").expect(2)).says(&lacking);
    let given = ["login-password", "env-api-token", "admin-password"]
        .map(|name| format!(" --system-option {name}=made-up-anew"));
    let replay = format!("replay merged/F1 --store again{}", given.concat());
    whitewater_in(here, "other", &replay).expect(1);
}

/// The node is ready only once it has told where its sockets are.
#[test]
fn plain_mode_confines_wildcard_binds_without_network_faults() {
    let doctor = crate::support::whitewater(&["doctor"]).stdout;
    if doctor.contains("no   seccomp listener") {
        return skip(Lacks::Relay, "the machine refuses seccomp listeners");
    }
    if !there_is("python3", "--version") {
        return;
    }
    let folder = store();
    write_system(folder.path(), "");
    let binds = r#"
import socket
kept = []
for kind, port in (socket.SOCK_STREAM, 7101), (socket.SOCK_DGRAM, 7102), (socket.SOCK_STREAM, 0):
    kept.append(socket.socket(type=kind))
    kept[-1].bind(("", port))
    if kind == socket.SOCK_STREAM:
        kept[-1].listen()
    device = kept[-1].getsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, 16)
    print("bound", kept[-1].getsockname()[0][:7], device[:2].decode(), flush=True)
"#;
    let program = folder.path().join("store.py");
    fs::write(
        &program,
        binds.to_owned() + &fs::read_to_string(&program).unwrap(),
    )
    .unwrap();
    let line = format!("run --plain --system ./system.toml {SHORT}");
    whitewater_in(folder.path(), "home", &line);
    let run = only_run(&folder.path().join("runs"));
    let log = fs::read_to_string(run.join("nodes/n1/stdout.log")).unwrap();
    let expected = "bound 127.77. \nbound 127.77. \nbound 0.0.0.0 lo\n";
    assert!(log.starts_with(expected), "{log}");
}

/// Without the password, each server's own client is refused on the node's address.
#[test]
#[ignore = "slow"]
fn built_in_servers_want_a_password_in_plain_mode() {
    for (system, server, client, refusal) in [
        (
            "postgresql",
            "psql",
            "psql -w -U postgres -c '' -h",
            "no password supplied",
        ),
        (
            "mariadb",
            "mariadbd",
            "mariadb --no-defaults -u root -e 'select 1' -h",
            "Access denied",
        ),
        (
            "redis",
            "redis-server",
            "echo ping | redis-cli -h",
            "NOAUTH",
        ),
        (
            "redis",
            "redis-server",
            "echo sentinel masters | redis-cli -p 26379 -h",
            "NOAUTH",
        ),
    ] {
        if !there_is(server, "--version") {
            continue;
        }
        let folder = store();
        let ask = format!(
            "ip={{node.ip}}; {client} $ip 2>&1 | cat >{}/answer",
            text(folder.path())
        );
        let ask = toml::Value::from(ask);
        let definition = systems::built_in::text(system).unwrap();
        let step = format!("\n[[start.bootstrap]]\ncommand = ['sh', '-c', {ask}]\n");
        fs::write(
            folder.path().join("copy.toml"),
            definition.into_owned() + &step,
        )
        .unwrap();
        let line =
            "run --plain --system ./copy.toml --faults none --time 2s --rate 50 --timeout 30s";
        whitewater_in(folder.path(), "home", line).expect(0);
        let answer = fs::read_to_string(folder.path().join("answer")).unwrap();
        assert!(answer.contains(refusal), "{system}: {answer}");
    }
}

#[test]
fn serve_refuses_another_user_without_the_token() {
    if !nix::unistd::geteuid().is_root() {
        return skip(Lacks::Root, "only root can act as another user");
    }
    let folder = store();
    fs::write(folder.path().join("a.txt"), "private").unwrap();
    let mut serve = command(&["serve", "--port", "0", "--store", text(folder.path())]);
    let mut server = Server(serve.stderr(Stdio::piped()).spawn().unwrap());
    let said = BufReader::new(server.0.stderr.take().unwrap()).lines();
    let said = said
        .map(Result::unwrap)
        .find(|it| it.contains("?token="))
        .unwrap();
    let (port, query) = said.rsplit(':').next().unwrap().split_once('/').unwrap();
    let ask = |user: u32, query: &str| {
        let request = format!("GET /a.txt{query} HTTP/1.0\r\nhost: localhost\r\n\r\n");
        let script = r#"exec 3<>/dev/tcp/127.0.0.1/$0; printf %s "$1" >&3; cat <&3"#;
        let mut bash = Command::new("bash");
        bash.args(["-c", script, port, &request])
            .current_dir("/")
            .uid(user);
        String::from_utf8(bash.output().unwrap().stdout).unwrap()
    };
    assert!(ask(0, "").contains("private"));
    assert!(ask(65_533, "").starts_with("HTTP/1.0 403"));
    assert!(ask(65_533, query).contains("private"));
}
