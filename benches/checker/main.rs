//! Measures the time and memory of verdicts and counterexamples: `cargo bench --bench checker`.
//!
//! Each row generates and checks a seeded history in its own process. Engines and full checks run
//! on one thread, and report the median of several runs. The end-to-end command uses all CPUs, as
//! it does for a user, and is compared with `grep -c foo` on the same file. Add `-- WORD` to run
//! only the rows whose name contains that word.

mod rows;
mod simulate;
mod whole;

use std::process::{Command, ExitCode};

use hugepages::HugePages;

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
    if let ["row", number] = words[..]
        && let Some(row) = number
            .parse()
            .ok()
            .and_then(|number: usize| rows::ROWS.get(number))
    {
        println!("{}", rows::measure(row));
        return ExitCode::SUCCESS;
    }
    let wanted = |name: &str| words.iter().all(|word| name.contains(word));
    println!("{}", rows::TITLE);
    for (number, row) in rows::ROWS.iter().enumerate() {
        if wanted(row.name) && !in_own_process(number) {
            eprintln!("{}: failed", row.name);
            return ExitCode::FAILURE;
        }
    }
    if wanted(whole::NAME)
        && let Err(error) = whole::measure()
    {
        eprintln!("{}: {error}", whole::NAME);
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// Runs a row in a child process to isolate its memory use. Returns true on success.
fn in_own_process(number: usize) -> bool {
    let Ok(program) = std::env::current_exe() else {
        return false;
    };
    let status = Command::new(program)
        .args(["row", &number.to_string()])
        .status();
    status.is_ok_and(|status| status.success())
}
