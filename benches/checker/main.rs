//! Measures the time and memory of verdicts and counterexamples: `cargo bench --bench checker`.
//!
//! Each row generates and checks a seeded history in its own process. Engines and full checks run
//! on one thread, and report the median of several runs. With `--features peer`, the crate
//! `porcupine-rs` judges every history too, and all rows are repeated at sizes that it can finish.
//! The end-to-end command uses all CPUs, as it does for a user, and is compared with `grep -c foo`
//! on the same file. Add `-- WORD` to run only the rows whose name contains that word.

mod measure;
#[cfg(feature = "peer")]
mod peer;
mod rows;
mod simulate;
mod table;
mod whole;

use std::process::{Command, ExitCode, Stdio};

use hugepages::HugePages;

use measure::Measured;
use rows::ROWS;

/// The rows run at their own size, and then with these numbers of operations.
const SMALLER: &[usize] = match cfg!(feature = "peer") {
    true => &[10_000, 1_000],
    false => &[],
};

/// The same allocator as the `whitewater` command.
#[global_allocator]
static ALLOCATOR: HugePages = HugePages;

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = args
        .iter()
        .map(String::as_str)
        .filter(|arg| !arg.starts_with("--"))
        .collect();
    if let ["row", number, operations] = words[..]
        && let (Ok(number), Ok(operations)) = (number.parse::<usize>(), operations.parse())
    {
        let measured = measure::measure(&ROWS[number], operations);
        println!("{}", serde_json::json!(measured));
        return ExitCode::SUCCESS;
    }
    let wanted = |name: &str| words.iter().all(|word| name.contains(word));
    let mut all = Vec::new();
    for size in [None].into_iter().chain(SMALLER.iter().copied().map(Some)) {
        println!("{}", table::title(size));
        for (number, row) in ROWS.iter().enumerate().filter(|(_, row)| wanted(row.name)) {
            let Some(measured) = in_own_process(number, size.unwrap_or(row.load.operations)) else {
                eprintln!("{}: failed", row.name);
                return ExitCode::FAILURE;
            };
            println!("{}", table::line(row, &measured));
            all.push(measured);
        }
    }
    println!("{}", table::summary(&all));
    if wanted(whole::NAME)
        && let Err(error) = whole::measure()
    {
        eprintln!("{}: {error}", whole::NAME);
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// Runs a row in a child process, which isolates its memory use and ends a peer that gave no answer.
fn in_own_process(number: usize, operations: usize) -> Option<Measured> {
    let output = Command::new(std::env::current_exe().ok()?)
        .args(["row", &number.to_string(), &operations.to_string()])
        .stderr(Stdio::inherit())
        .output();
    serde_json::from_slice(&output.ok()?.stdout).ok()
}
