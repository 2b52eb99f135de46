//! Transactions per second of `run --system postgresql`, beside `pgbench` with the same
//! statements, number of clients, distribution of steps and keys, and server settings.
//!
//! `cargo bench --bench pgbench`. Needs PostgreSQL with `pgbench`, and user namespaces.

use std::error::Error;
use std::fs;
use std::path::Path;
use std::process::Command;

use histories::{Outcome, Value};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const ROUNDS: usize = 5;
const SECONDS: u32 = 10;
const CLIENTS: u32 = 10;
/// The default of the workload.
const STEPS_MAX: u32 = 4;

/// Run options, each with the equivalent pgbench key expression. pgbench clients share no counter,
/// so keys are never retired. The hot-key load therefore uses registers, which do not grow.
const LOADS: [(&str, &str); 2] = [
    (
        "--workload list-append --keys 1000 --txn-keys uniform",
        "random(0, 999)",
    ),
    (
        "--workload rw-register --keys 10 --txn-keys skewed",
        "random_exponential(0, 9, 10 * ln(2))",
    ),
];

/// Starts a server with the system definition's settings, and runs pgbench over loopback.
const BASELINE: &str = r#"
set -e
PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
export PGHOST=127.0.0.1 PGUSER=postgres
initdb -D data -U postgres -A trust --no-sync >/dev/null
pg_ctl -s -D data -l log start -o "-c listen_addresses=127.0.0.1 -c unix_socket_directories= \
  -c dynamic_shared_memory_type=mmap -c shared_buffers=32MB -c deadlock_timeout=20ms"
trap 'pg_ctl -s -D data -m immediate stop' EXIT
psql -Xqc "$1"
pgbench -n -M prepared -c "$2" -T "$3" -D turn=0 -f script
"#;

/// Committed and attempted transactions per second.
type Rates = [f64; 2];

fn main() -> Result<()> {
    println!(
        "{CLIENTS} clients, {SECONDS} s, one server; medians (range) of {ROUNDS}, transactions per second"
    );
    LOADS.into_iter().try_for_each(compare)
}

fn compare((options, slot): (&str, &str)) -> Result<()> {
    let mut rounds = Vec::new();
    for _ in 0..ROUNDS {
        let folder = tempfile::tempdir()?;
        let (ours, sql) = whitewater(folder.path(), options)?;
        rounds.push([ours, pgbench(folder.path(), slot, &sql)?]);
    }
    println!("{options}");
    for (column, name) in ["committed", "tried"].into_iter().enumerate() {
        let [ours, theirs] = [0, 1].map(|side| {
            let mut rates: Vec<f64> = rounds.iter().map(|round| round[side][column]).collect();
            rates.sort_by(f64::total_cmp);
            let median = rates[ROUNDS / 2];
            (
                median,
                format!("{median:.0} ({:.0}–{:.0})", rates[0], rates[ROUNDS - 1]),
            )
        });
        let percent = 100.0 * ours.0 / theirs.0;
        println!(
            "{name:<10} whitewater {}, pgbench {}: {percent:.0} %",
            ours.1, theirs.1
        );
    }
    Ok(())
}

/// Runs Whitewater, and returns its rates and the SQL recorded in its history.
fn whitewater(folder: &Path, options: &str) -> Result<(Rates, Value)> {
    // Use numeric IDs, because pgbench variables are numbers.
    let options = format!(
        "run --system postgresql {options} --ops-per-key 1000000 --nodes 1 --faults none --json \
         --client-option shape.ids=number --clients {CLIENTS} --time {SECONDS}s"
    );
    let mut run = Command::new(env!("CARGO_BIN_EXE_whitewater"));
    let verdict = output(run.args(options.split_whitespace()).current_dir(folder))?;
    let verdict: serde_json::Value = serde_json::from_str(&verdict)?;
    let run = verdict["run"]["folder"].as_str().ok_or("no run folder")?;
    let history = histories::read_file(&folder.join(run).join("history.jsonl"), None)?;
    let operations = history.operations().to_vec();
    // Exclude the final reads.
    let end_ns = operations[0].invoked.time_ns + u64::from(SECONDS) * 1_000_000_000;
    let tried = operations.iter().filter(|it| it.invoked.time_ns < end_ns);
    let committed = tried.clone().filter(|it| it.outcome == Outcome::Ok);
    let rates = [committed.count(), tried.count()].map(|count| count as f64 / f64::from(SECONDS));
    let sql = history.events.nemesis().find(|event| &*event.f == "sql");
    Ok((rates, sql.ok_or("no SQL in the history")?.value))
}

fn pgbench(folder: &Path, slot: &str, sql: &Value) -> Result<Rates> {
    let sql = serde_json::to_value(sql)?;
    let text = |pointer| {
        sql.pointer(pointer)
            .and_then(|it| it.as_str())
            .ok_or(pointer)
    };
    let statement = |pointer| {
        text(pointer).map(|it| {
            it.replace("$1", ":id::bigint")
                .replace("$2", ":turn::bigint")
        })
    };
    let (read, write) = (
        statement("/tables/0/read")?,
        statement("/tables/0/write/0")?,
    );
    fs::write(
        folder.join("script"),
        script(slot, text("/begin")?, &read, &write),
    )?;
    let port = std::net::TcpListener::bind("127.0.0.1:0")?
        .local_addr()?
        .port();
    // PostgreSQL refuses to run as root.
    let mut command = Command::new("unshare");
    command.args([
        "-U",
        "--map-user=1000",
        "--map-group=1000",
        "sh",
        "-c",
        BASELINE,
        "sh",
    ]);
    command
        .arg(text("/tables/0/create")?)
        .args([CLIENTS, SECONDS].map(|it| it.to_string()));
    let said = output(command.env("PGPORT", port.to_string()).current_dir(folder))?;
    let rate = |label: &'static str| -> Result<f64> {
        let rest = said.split_once(label).ok_or(label)?.1;
        let count: f64 = rest.split_whitespace().next().ok_or(label)?.parse()?;
        Ok(count / f64::from(SECONDS))
    };
    let committed = rate("transactions actually processed:")?;
    Ok([
        committed,
        committed + rate("number of failed transactions:")?,
    ])
}

/// Builds the pgbench script for the workload.
fn script(slot: &str, begin: &str, read: &str, write: &str) -> String {
    let steps = (1..=STEPS_MAX).map(|step| {
        format!(
            "\\if :steps >= {step}
             \\set id {slot}
             \\if random(0, 1)
             {read};
             \\else
             {write};
             \\endif
             \\endif\n"
        )
    });
    let steps: String = steps.collect();
    format!("\\set turn :turn + 1\n\\set steps random(1, {STEPS_MAX})\n{begin};\n{steps}COMMIT;\n")
}

fn output(command: &mut Command) -> Result<String> {
    let output = command.output()?;
    match output.status.success() {
        true => Ok(String::from_utf8(output.stdout)?),
        false => Err(String::from_utf8_lossy(&output.stderr).into()),
    }
}
