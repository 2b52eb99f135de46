//! Runs `tests/programs/flawed_store.py`, with a definition that a test can change.

use std::fs;
use std::path::PathBuf;

use tempfile::TempDir;

use super::{Output, Running, cluster_lock, command, store};

/// Each line with a comment can be left out.
pub(crate) const DEFINITION: &str = r#"
name = "flawed"
nodes = 3
workloads = ["register"]
program.candidates = ["python3"]
ports.client = 8080
options.flaw.default = "none"
node.args = ["{here}/store.py", "{option.flaw}", "{node.name}", "{node.ip}", "{data}/../../shared"]
ready = { ask.http.path = "/digest", limit_ms = 60000 } # ready
roles = { ask.http.path = "/status", leads = { pointer = "/role", equals = "leader" }, term.pointer = "/term", term_is_kept = true } # roles
replicas.ask.http.path = "/digest" # replicas
client.http.answers = [{ status = 503, is = "fail" }] # refusal
client.http.operations.write.method = "PUT"
client.http.operations.write.path = "/{key}"
client.http.operations.write.body = "{value}"
client.http.operations.write.answers = [
  { status = 200, ok = "nil" }, # written
  { status = 204, ok = "nil" },
]
client.http.operations.read.path = "/{key}"
client.http.operations.read.answers = [
  { status = 200, ok = "body" }, # found
  { status = 404, ok = "nil" }, # not-found
  { status = 500, is = "fail" }, # error
]
"#;

/// Kills the leader, and starts it again.
pub(crate) const KILL: &str = "fault = 'kill'\nat = '500ms'\nfor = '300ms'";
/// The same for a run that must pass, whose time is then only a limit. On a slow machine the restart
/// can take the rest of a short run, which leaves too few acknowledged operations for a verdict.
pub(crate) const KILL_AND_END: &str =
    "fault = 'kill'\nafter = ['100 ok operations']\nfor = '300ms'\nends_run = true";

/// A directory with the program, its definition and a schedule.
pub(crate) struct FlawedStore(pub TempDir);

/// Returns the definition without the lines that have these comments.
pub(crate) fn without(parts: &[&str]) -> String {
    let is_kept = |line: &&str| {
        line.split_once(" # ")
            .is_none_or(|(_, part)| !parts.contains(&part))
    };
    Vec::from_iter(DEFINITION.lines().filter(is_kept)).join("\n")
}

impl FlawedStore {
    /// `fault` has the fields of the only fault, which hits n1.
    pub(crate) fn new(definition: &str, fault: &str) -> Self {
        let folder = store();
        for (name, text) in [
            ("store.py", include_str!("../../programs/flawed_store.py")),
            ("flawed.toml", definition),
            (
                "schedule.toml",
                &format!("[[schedule]]\norder = ['n1']\n{fault}"),
            ),
        ] {
            fs::write(folder.path().join(name), text).unwrap();
        }
        FlawedStore(folder)
    }

    /// Runs a command line in its directory.
    pub(crate) fn whitewater(&self, line: &str) -> Output {
        let (_lock, mut command) = (cluster_lock(), command(&Vec::from_iter(line.split(' '))));
        command
            .current_dir(self.0.path())
            .env("GITHUB_ACTIONS", "true");
        Running::start(command).finish()
    }

    /// Runs `run` or `campaign`, with their options, on the store with this flaw.
    pub(crate) fn test(&self, line: &str, flaw: &str) -> Output {
        self.whitewater(&format!(
            "{line} --system ./flawed.toml --system-option flaw={flaw} --schedule schedule.toml --rate 200 --seed 1"
        ))
    }

    /// Returns the directory of the campaign in a store.
    pub(crate) fn campaign_in(&self, store: &str) -> PathBuf {
        let mut campaigns = fs::read_dir(self.0.path().join(store))
            .unwrap()
            .map(|entry| entry.unwrap().path());
        campaigns
            .find(|path| path.join("campaign.json").exists())
            .unwrap()
    }

    /// Runs a campaign of one run into the directory `flaw`. Asserts that each of its files has `text`.
    /// The fault must end the run.
    pub(crate) fn campaign_says(&self, options: &str, flaw: &str, text: &str) -> Output {
        let line = format!(
            "campaign --runs 1 --run-time 60s --replays 0 --store {flaw} --summary summary.md{options}"
        );
        let output = self.test(&line, flaw);
        let campaign = self.campaign_in(flaw);
        for name in [
            "campaign.json",
            "summary.txt",
            "report.html",
            "junit.xml",
            "../../summary.md",
        ] {
            let file = fs::read_to_string(campaign.join(name)).unwrap();
            assert!(file.contains(text), "{name} lacks {text:?}: {output}");
        }
        output
    }
}
