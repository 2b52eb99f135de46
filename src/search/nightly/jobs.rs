//! Job definitions that spread a campaign over the machines of an array engine.

use std::fmt::Display;

use basics::{Error, Result};
use faults::kinds::Kind;

use crate::notice::ESSENTIAL_KINDS;
use crate::plan::SandboxMode;
use crate::plan::secrets::spotting::starred;
use crate::search::campaign::Cell;
use crate::search::campaign::options::{CampaignArgs, Engine};
use crate::search::merge::objects;
use crate::terminal::{harmless, one_line};

const SHARDS_DEFAULT: u64 = 8;
/// The time that a job gets beyond the campaign's, to install, build and upload.
const MARGIN_MINUTES: u64 = 60;
/// The least such time, where the engine allows no more.
const MARGIN_MINUTES_MIN: u64 = 15;
/// The options that a job sets itself. Each takes a value.
const SET_BY_JOB: [&str; 4] = ["--emit", "--shard", "--shards", "--store"];
const CREDENTIALS: &str = "# The shards need the object store's credentials in their environment. If you build Whitewater, add `--features cloud`.\n";
/// Stops a job that does not install Whitewater itself, if it finds another version.
const PIN: &str = concat!(
    "pinned=",
    env!("CARGO_PKG_VERSION"),
    r#"; whitewater --version | grep -qxF "whitewater $pinned" || { echo "This job is pinned to Whitewater $pinned. Install that, or change the version in the job." >&2; exit 4; }"#
);

/// Says why the job would not work.
fn refusal(why: impl Display) -> Error {
    Error::usage(why).within("--emit")
}

/// Checks that each shard gets a run.
pub(super) fn validate_runs(runs: u64, shards: u64) -> Result<()> {
    match runs {
        0 => Err(Error::usage("--runs is 0, expected at least 1")),
        _ if runs < shards => Err(Error::usage(format!(
            "--runs is {runs} for all shards together, expected at least {shards}"
        ))),
        _ => Ok(()),
    }
}

/// Returns a job that runs the typed campaign in shards.
pub(super) fn emit(
    engine: Engine,
    args: &CampaignArgs,
    typed: &[String],
    cells: &[Cell],
) -> Result<String> {
    let template = match engine {
        Engine::Kubernetes => include_str!("jobs/kubernetes.yaml"),
        Engine::Slurm => include_str!("jobs/slurm.sh"),
        Engine::Github => include_str!("jobs/github.yaml"),
        Engine::Gitlab => include_str!("jobs/gitlab.yaml"),
        Engine::Parallel => include_str!("jobs/parallel.sh"),
    };
    let is_declared = |word: &str| cells.iter().any(|it| it.plan.system.is_secret_word(word));
    if (typed.iter()).any(|word| is_declared(word) || starred(word) != *word) {
        let hint = "leave it out, and give the job the variable WHITEWATER_SECRET_NAME for an option with `secret = true`";
        return Err(refusal("the job would contain a secret option").with_hint(hint));
    }
    let spread = &args.spread;
    let shards = spread.shards.or(spread.shard.map(|it| it.count));
    let shards = shards.unwrap_or(SHARDS_DEFAULT);
    validate_work(args, shards, cells)?;
    validate_shards(engine, shards)?;
    if spread.shard.is_some() && without(typed, &["--shard"]).len() == typed.len() {
        return Err(
            refusal("every job would make the shard that the file names")
                .with_hint("remove `shard`"),
        );
    }
    let minutes = minutes(engine, args)?;
    let needs_cloud = needs_cloud(engine, args)?;

    // Shards that share a file system would overwrite each other's reports, so the merge writes them.
    let is_shared = !matches!(engine, Engine::Github | Engine::Gitlab);
    let (mut words, mut reports) = (without(typed, &SET_BY_JOB), String::new());
    words.retain(|it| it != "--self-hosted");
    for (option, path) in [
        ("--junit", &args.junit),
        ("--summary", &args.results.summary),
    ] {
        if let Some(path) = path.as_ref().filter(|_| is_shared) {
            reports += &format!(" {option}={}", quoted(&path.to_string_lossy())?);
            words = without(&words, &[option]);
            // The file may name one too.
            words.extend(args.file.as_ref().map(|_| format!("{option}=/dev/null")));
        }
    }
    let mut campaign = "whitewater campaign".to_owned();
    for word in &words {
        campaign += &format!(" {}", quoted(word)?);
    }
    // All shards need one seed, and each night another.
    if args.plan.seed.is_none() {
        campaign += " --seed \"$seed\"";
    }
    // Only a shard has the system, and so can run the plans of last night's problems.
    if !is_shared && args.results.against.is_none() {
        campaign += " --against last-night";
    }
    // The campaign would be undecided without these, but only after hours.
    let is_needed = |kind: &Kind| {
        let mut plans = cells.iter().map(|cell| &cell.plan);
        plans.any(|plan| {
            let has_sandbox = plan.system.is_here() && plan.sandbox != SandboxMode::Plain;
            has_sandbox && plan.faults.kinds.contains_key(kind)
        })
    };
    let needed = ESSENTIAL_KINDS.into_iter().filter(is_needed);
    let doctor = match Vec::from_iter(needed.map(Kind::name)).join(",") {
        kinds if kinds.is_empty() => kinds,
        kinds => format!("whitewater doctor --require {kinds} && "),
    };
    let credentials = if needs_cloud { CREDENTIALS } else { "" };
    let runner = match spread.self_hosted {
        true => "[self-hosted, linux]",
        false => "ubuntu-24.04",
    };
    let fields = [
        ("SHARDS", shards.to_string()),
        ("INDEXES", format!("{:?}", Vec::from_iter(1..=shards))),
        ("MINUTES", minutes.to_string()),
        ("SECONDS", (minutes * 60).to_string()),
        ("RUNNER", runner.to_owned()),
        ("VERSION", env!("CARGO_PKG_VERSION").to_owned()),
        ("REVISION", env!("WHITEWATER_REVISION").to_owned()),
        ("PIN", PIN.to_owned()),
        ("CREDENTIALS", credentials.to_owned()),
        ("STORE", quoted(&args.store.store.to_string_lossy())?),
        ("REPORTS", reports),
        ("CAMPAIGN", campaign),
        ("DOCTOR", doctor),
    ];
    Ok(filled(template, &fields))
}

/// Checks that the campaign can pass on any engine.
fn validate_work(args: &CampaignArgs, shards: u64, cells: &[Cell]) -> Result<()> {
    let runs = args.runs;
    validate_runs(runs, shards)?;
    if runs < cells.len() as u64 {
        let cells = cells.len();
        return Err(refusal(format!(
            "--runs is {runs}, so some of the {cells} cells would have no run"
        )));
    }
    if shards > 1 && cells.iter().any(|it| !it.plan.system.hosts.is_empty()) {
        return Err(
            refusal("all shards would use the same --hosts at once").with_hint("--shards 1")
        );
    }
    match cells.iter().find(|it| it.least_ms() > args.total_time) {
        Some(cell) => Err(
            refusal(format!("no run of {} fits into --time", cell.summary.name))
                .with_hint("--run-time, --time"),
        ),
        None => Ok(()),
    }
}

fn validate_shards(engine: Engine, shards: u64) -> Result<()> {
    let (why, max) = match engine {
        Engine::Github => ("a matrix on GitHub has at most 256 jobs", 256),
        Engine::Gitlab => (
            "a job on GitLab may need 50 others, and the merge needs the installation too",
            49,
        ),
        _ => return Ok(()),
    };
    match shards > max {
        true => Err(refusal(format!("{why}, so --shards must be at most {max}"))),
        false => Ok(()),
    }
}

/// Returns the time limit of a shard's job.
fn minutes(engine: Engine, args: &CampaignArgs) -> Result<u64> {
    let minutes = args.total_time.div_ceil(60_000);
    let (who, hours) = match (engine, args.spread.self_hosted) {
        (Engine::Github, false) => ("a runner hosted by GitHub", 6),
        (Engine::Github, true) => ("GitHub", 5 * 24),
        (Engine::Gitlab, false) => ("a runner of GitLab.com", 3),
        _ => return Ok(minutes + MARGIN_MINUTES),
    };
    match minutes + MARGIN_MINUTES_MIN > hours * 60 {
        true => Err(refusal(format!("{who} ends a job after {hours} h, and --time must leave {MARGIN_MINUTES_MIN} minutes of that")).with_hint("less --time and more --shards; --self-hosted is for your own runners")),
        false => Ok((minutes + MARGIN_MINUTES).min(hours * 60)),
    }
}

/// Returns whether the shards use an object store, and checks that they can.
fn needs_cloud(engine: Engine, args: &CampaignArgs) -> Result<bool> {
    let against = args.results.against.iter().filter(|it| objects::is_url(it));
    let urls: Vec<&String> = against.chain(&args.results.upload).collect();
    // The other engines get another build, and their credentials later.
    let runs_this_build = matches!(engine, Engine::Slurm | Engine::Parallel);
    for url in &urls {
        if !objects::has_known_scheme(url) {
            let expected = "expected a URL of an object store, e.g. s3://bucket/night";
            return Err(refusal(format!("{url}: {expected}")));
        }
        if runs_this_build {
            objects::validate(url).map_err(|why| refusal(format!("{url}: {why}")))?;
        }
    }
    Ok(!urls.is_empty())
}

/// Returns the words without these options and their values.
fn without(words: &[String], options: &[&str]) -> Vec<String> {
    let (mut kept, mut rest) = (Vec::new(), words.iter());
    while let Some(word) = rest.next() {
        match word.split_once('=') {
            Some((option, _)) if options.contains(&option) => {}
            None if options.contains(&word.as_str()) => drop(rest.next()),
            _ => kept.push(word.clone()),
        }
    }
    kept
}

/// Quotes a word for a shell, and closes the quotes after each `$` and `#`. So the engines, which
/// read the line first, see no `${{ }}` or `##[ ]` (GitHub), `$[[ ]]` (GitLab), `$( )` or `$$`
/// (Kubernetes).
fn quoted(word: &str) -> Result<String> {
    let unprintable = || {
        refusal(format!(
            "`{}` contains a line break or another character that a job cannot hold",
            one_line(word)
        ))
    };
    if harmless(word) != word || word.contains(['\n', '\u{feff}', '\u{fffe}', '\u{ffff}']) {
        return Err(unprintable());
    }
    let pieces = word
        .split_inclusive(['$', '#'])
        .chain(word.is_empty().then_some(""));
    let quoted: Result<String, _> = pieces.map(shlex::try_quote).collect();
    quoted.map_err(|_| unprintable())
}

/// Replaces each `@NAME@` of the template. Values are not searched for further names.
fn filled(template: &str, fields: &[(&str, String)]) -> String {
    let (mut text, mut rest) = (String::new(), template);
    while let Some((before, after)) = rest.split_once('@') {
        let field = fields.iter().find_map(|(name, value)| {
            Some((value.as_str(), after.strip_prefix(name)?.strip_prefix('@')?))
        });
        let (value, after) = field.unwrap_or(("@", after));
        text.extend([before, value]);
        rest = after;
    }
    text + rest
}
