//! Job definitions that spread a campaign over the machines of an array engine.

use crate::cli::args::{CampaignArgs, Engine};

const SHARDS_DEFAULT: u64 = 8;
/// The time that a job gets beyond the campaign's, to install, build and upload.
const MARGIN_MINUTES: u64 = 60;
/// The options that a job sets itself. Each takes a value.
const SET_BY_JOB: [&str; 4] = ["--emit", "--shard", "--shards", "--store"];

/// Returns a job that runs the typed campaign in shards.
pub(crate) fn emit(
    engine: Engine,
    args: &CampaignArgs,
    typed: &[String],
) -> Result<String, String> {
    let template = match engine {
        Engine::Kubernetes => include_str!("jobs/kubernetes.yaml"),
        Engine::Slurm => include_str!("jobs/slurm.sh"),
        Engine::Github => include_str!("jobs/github.yaml"),
        Engine::Gitlab => include_str!("jobs/gitlab.yaml"),
        Engine::Parallel => include_str!("jobs/parallel.sh"),
    };
    let (mut words, mut rest) = (vec!["whitewater", "campaign"], typed.iter());
    while let Some(word) = rest.next() {
        match word.split_once('=') {
            Some((option, _)) if SET_BY_JOB.contains(&option) => {}
            None if SET_BY_JOB.contains(&word.as_str()) => drop(rest.next()),
            _ => words.push(word),
        }
    }
    let quoted = |words: &[&str]| {
        let line = shlex::try_join(words.iter().copied()).ok();
        line.filter(|it| !it.contains('\n'))
            .ok_or("--emit: an option contains a line break")
    };
    // All shards need one seed, and each night another.
    let seed = if args.plan.seed.is_some() {
        ""
    } else {
        " --seed \"$seed\""
    };
    let shards = args
        .spread
        .shards
        .or(args.spread.shard.map(|it| it.count))
        .unwrap_or(SHARDS_DEFAULT);
    let minutes = args.total_time.div_ceil(60_000) + MARGIN_MINUTES;
    let fields = [
        ("@SHARDS@", shards.to_string()),
        ("@INDEXES@", format!("{:?}", Vec::from_iter(1..=shards))),
        ("@MINUTES@", minutes.to_string()),
        ("@SECONDS@", (minutes * 60).to_string()),
        ("@STORE@", quoted(&[&args.store.store.to_string_lossy()])?),
        ("@CAMPAIGN@", quoted(&words)? + seed),
    ];
    Ok(fields
        .iter()
        .fold(template.to_owned(), |text, (name, value)| {
            text.replace(name, value)
        }))
}
