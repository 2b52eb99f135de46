//! Checks the history of a whole night, and measures the time and memory of `whitewater check`.
//!
//! Run `cargo bench --bench night -- [MILLIONS]`. The default is 350 million operations, in a
//! temporary file. The last read is stale, so the check must process everything to find it.

use std::error::Error;
use std::fs::File;
use std::io::Write;
use std::process::Command;
use std::sync::Arc;
use std::time::Instant;

use histories::{Event, EventType, History, Process, Value, write_binary};
use nix::sys::resource::{UsageWho, getrusage};

const CLIENTS: u64 = 10;
/// In a round, all clients work on one key at once. The key is retired after this many.
const ROUNDS_PER_KEY: u64 = 100;
const ROUNDS_PER_WRITE: u64 = 1_000;

fn main() -> Result<(), Box<dyn Error>> {
    let millions: u64 = std::env::args()
        .find_map(|arg| arg.parse().ok())
        .unwrap_or(350);
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("history.bin");
    generate(&mut File::create(&path)?, millions * 1_000_000 / CLIENTS)?;
    let start = Instant::now();
    let status = Command::new(env!("CARGO_BIN_EXE_whitewater"))
        .args(["check", "--model", "register"])
        .arg(&path)
        .status()?;
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
    println!(
        "{millions} million operations in {} MB: {} s, {} s of CPU, at most {} MiB",
        path.metadata()?.len() / 1_000_000,
        start.elapsed().as_secs(),
        (usage.user_time() + usage.system_time()).tv_sec(),
        usage.max_rss() / 1024
    );
    (status.code() == Some(1))
        .then_some(())
        .ok_or("the stale read was not found".into())
}

/// Writes rounds in which each even client writes and the next one reads that value.
fn generate(file: &mut File, rounds: u64) -> std::io::Result<()> {
    let names: [Arc<str>; 2] = ["write".into(), "read".into()];
    let (mut header, mut index) = (Vec::new(), 0);
    write_binary(&History::default(), &mut header)?;
    file.write_all(&header)?;
    let mut history = History::default();
    for round in 0..rounds {
        for kind in [EventType::Invoke, EventType::Ok] {
            for client in 0..CLIENTS {
                let is_stale = (round, client) == (rounds - 1, CLIENTS - 1);
                let value = if is_stale {
                    0
                } else {
                    round % ROUNDS_PER_KEY * CLIENTS + client / 2
                };
                let is_asking = client % 2 == 1 && kind == EventType::Invoke;
                history.events.push(Event {
                    index,
                    time_ns: index * 50_000,
                    process: Process::Client(client),
                    kind,
                    f: names[client as usize % 2].clone(),
                    key: Some((round / ROUNDS_PER_KEY).cast_signed().into()),
                    value: if is_asking {
                        Value::Nil
                    } else {
                        value.cast_signed().into()
                    },
                    node: None,
                    error: None,
                    path: Vec::new(),
                });
                index += 1;
            }
        }
        if (round + 1) % ROUNDS_PER_WRITE == 0 {
            // Chunks are independent, so those of several histories can share one header.
            let mut bytes = Vec::new();
            write_binary(&std::mem::take(&mut history), &mut bytes)?;
            file.write_all(&bytes[header.len()..])?;
        }
    }
    Ok(())
}
