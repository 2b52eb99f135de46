//! Measures the time and memory of `whitewater check` on `list-append` transactions in Jepsen's EDN.
//!
//! Run `cargo bench --bench transactions -- [THOUSANDS] [stale]`. The default is a million
//! transactions, which are strictly serializable. With `stale`, read-only ones see an older state.

use std::error::Error;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::process::{Command, Stdio};
use std::time::Instant;

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use seeds::{Purpose, Stream};

const CLIENTS: u64 = 10;
const ACTIVE_KEYS: usize = 10;
const APPENDS_PER_KEY: u64 = 32;
const STEPS_MAX: u64 = 4;

/// The appends to each slot so far. They determine its current key and that key's list.
type State = [u64; ACTIVE_KEYS];

fn main() -> Result<(), Box<dyn Error>> {
    let thousands: u64 = std::env::args()
        .find_map(|arg| arg.parse().ok())
        .unwrap_or(1_000);
    let is_stale = std::env::args().any(|arg| arg == "stale");
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("history.edn");
    let file = BufWriter::new(File::create(&path)?);
    generate(file, thousands * 1_000 / CLIENTS, is_stale)?;
    let start = Instant::now();
    let status = Command::new(env!("CARGO_BIN_EXE_whitewater"))
        .args(["check", "--check", "list-append"])
        .args(["--consistency-model", "strict-serializable"])
        .args(["--check-time", "10m", "--check-memory", "16000"])
        .arg(&path)
        .stdout(Stdio::null())
        .status()?;
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    println!(
        "{thousands} thousand transactions in {} MB: {:.1} s, {:.1} s of CPU, at most {} MiB",
        path.metadata()?.len() / 1_000_000,
        start.elapsed().as_secs_f64(),
        (usage.user_time() + usage.system_time()).num_milliseconds() as f64 / 1e3,
        usage.max_rss() / 1024
    );
    (status.code() == Some(is_stale.into()))
        .then_some(())
        .ok_or(format!("wrong verdict: {status}").into())
}

/// Writes rounds in which all clients overlap, and take effect in the order of their numbers.
fn generate(mut file: impl Write, rounds: u64, is_stale: bool) -> io::Result<()> {
    let mut stream = Stream::new(1, Purpose::Client, 0);
    let (mut state, mut round_before) = (State::default(), State::default());
    for _ in 0..rounds {
        let old = std::mem::replace(&mut round_before, state);
        let mut completions = String::new();
        for client in 0..CLIENTS {
            let steps: Vec<(bool, usize)> = (0..=stream.below(STEPS_MAX))
                .map(|_| {
                    (
                        stream.chance(1, 2),
                        stream.below(ACTIVE_KEYS as u64) as usize,
                    )
                })
                .collect();
            let [invoked, completed] = match is_stale && steps.iter().all(|(appends, _)| !appends) {
                true => execute(&steps, &mut { old }),
                false => execute(&steps, &mut state),
            };
            let line = |kind, steps| {
                format!("{{:type :{kind}, :f :txn, :value [{steps}], :process {client}}}\n")
            };
            file.write_all(line("invoke", invoked).as_bytes())?;
            completions += &line("ok", completed);
        }
        file.write_all(completions.as_bytes())?;
    }
    file.flush()
}

/// Applies the steps, and returns them as invoked and as completed.
fn execute(steps: &[(bool, usize)], state: &mut State) -> [String; 2] {
    let (mut invoked, mut completed) = (Vec::new(), Vec::new());
    for &(appends, slot) in steps {
        let key = state[slot] / APPENDS_PER_KEY * ACTIVE_KEYS as u64 + slot as u64;
        let length = state[slot] % APPENDS_PER_KEY;
        if appends {
            state[slot] += 1;
            invoked.push(format!("[:append {key} {length}]"));
            completed.extend(invoked.last().cloned());
        } else {
            let list: Vec<String> = (0..length).map(|it| it.to_string()).collect();
            invoked.push(format!("[:r {key} nil]"));
            completed.push(format!("[:r {key} [{}]]", list.join(" ")));
        }
    }
    [invoked.join(" "), completed.join(" ")]
}
