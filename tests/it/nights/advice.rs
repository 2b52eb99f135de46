//! Follows the advice and the commands of a campaign's reports.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use nix::sys::signal::Signal;
use regex::Regex;
use serde_json::Value;

use super::{sh, start};
use crate::support::flawed_store::{DEFINITION, FlawedStore, KILL_AND_END, without};
use crate::support::{cluster_lock, has_namespaces, read_json, store};

/// One node without faults. No option of the campaign leaves anything out, since the plan says all.
const CALM: &str = "echo 'system.nodes = [\"n1\"]\nfaults.kinds = {}' > p.toml; \
                    exec whitewater campaign --plan p.toml --run-time 1s --rate 200 --jobs 1 --seed 1";

/// What a campaign has left in the directory `name`.
struct Results(PathBuf);

impl Results {
    fn of(here: &Path, line: &str, name: &str) -> Self {
        sh(here, &format!("{line} --store {name}"));
        Results(here.join(name).join("campaign-1"))
    }

    fn advice(&self) -> String {
        let page = fs::read_to_string(self.0.join("report.html")).unwrap();
        let step = Regex::new(r#"<dd id="step">(.*?)</dd>"#).unwrap();
        step.captures(&page).unwrap()[1].to_owned()
    }

    /// Returns the options that the advice names, if it begins like this.
    #[track_caller]
    fn options(&self, start: &str) -> String {
        let (advice, code) = (self.advice(), Regex::new("<code>(.*?)</code>").unwrap());
        assert!(advice.starts_with(start), "{advice}");
        Vec::from_iter(code.captures_iter(&advice).map(|it| it[1].to_owned())).join(" ")
    }

    fn runs(&self) -> Vec<Value> {
        let mut summary = read_json(&self.0.join("campaign.json"));
        serde_json::from_value(summary["runs"].take()).unwrap()
    }

    fn valid_runs(&self) -> usize {
        self.runs()
            .iter()
            .filter(|run| run["verdict"] == "valid")
            .count()
    }
}

fn follow_limit(limit: &str) {
    let (_lock, store) = (cluster_lock(), store());
    let first = Results::of(store.path(), &format!("{CALM} {limit}"), "1");
    let options = first.options("Run it with <code>");
    assert_eq!(options.split(' ').next(), limit.split(' ').next());
    let second = Results::of(store.path(), &format!("{CALM} {options}"), "2");
    assert!(second.valid_runs() > first.valid_runs());
}

#[test]
#[ignore = "slow, in CI"]
fn a_campaign_that_made_all_its_runs_asks_for_more_runs() {
    follow_limit("--runs 1");
}

#[test]
#[ignore = "slow"]
fn a_campaign_that_ran_out_of_time_asks_for_more_time() {
    follow_limit("--time 15s");
}

#[test]
#[ignore = "slow, in CI"]
fn what_left_a_merge_incomplete_is_named() {
    let (_lock, store) = (cluster_lock(), store());
    let here = store.path();
    sh(here, &format!("{CALM} --runs 1"));
    sh(
        here,
        "mkdir torn; head -c 99 runs/*/campaign.json > torn/campaign.json",
    );
    sh(here, "whitewater merge runs torn --out first").expect(4);
    let advice = Results(here.join("first")).advice();
    let is_named = advice.starts_with("Mend what left it incomplete") && advice.contains("torn");
    assert!(is_named, "{advice}");

    let again = CALM.replace("--seed 1", "--seed 2 --runs 1 --store torn");
    sh(here, &format!("rm -r torn; {again}"));
    sh(here, "whitewater merge runs torn").says(&["2 runs made"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_campaign_that_an_option_limits_asks_to_drop_that() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let line = "whitewater campaign --runs 1 --run-time 8s --rate 200 --seed 1";
    let first = Results::of(store.path(), &format!("{line} --faults none"), "1");
    assert_eq!(first.options("Run it without"), "--faults");
    let second = Results::of(store.path(), line, "2");
    let played = |it: &Results| it.runs()[0]["scenarios"].as_array().unwrap().len();
    assert!(played(&first) == 0 && played(&second) > 0);
}

#[test]
#[ignore = "slow, in CI"]
fn what_kept_runs_from_a_verdict_or_from_their_faults_is_named() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let line = "whitewater campaign --runs 3 --jobs 3 --run-time 9s --rate 100 --nodes 3 --scenarios none \
                --undecided 100% --seed 1";
    let [missing, plain, whole] = [
        ("1", "--plain --binary ./none"),
        ("2", "--plain"),
        ("3", ""),
    ]
    .map(|(name, options)| Results::of(store.path(), &format!("{line} {options}"), name));
    let advice = missing.advice();
    assert!(
        advice.starts_with("Get a verdict from every run") && advice.contains("none"),
        "{advice}"
    );
    assert!(plain.valid_runs() > missing.valid_runs());

    let advice = plain.advice();
    assert!(
        advice.starts_with("The fault partition is unavailable: "),
        "{advice}"
    );
    let refused = |it: &Results| {
        it.runs()
            .iter()
            .map(|run| run["unavailable"].as_array().unwrap().len())
            .sum::<usize>()
    };
    assert!(refused(&whole) < refused(&plain));
}

#[test]
#[ignore = "slow, in CI"]
fn a_campaign_that_was_cut_short_is_resumed_and_its_merge_completed() {
    let (_lock, store) = (cluster_lock(), store());
    let (here, line) = (store.path(), format!("{CALM} --runs 6"));
    let mut running = start(here, &format!("{line} --shard 1/2"));
    running.await_said(": valid\n");
    let shard = Results(here.join("runs/campaign-1"));
    // The campaign's own process is held, so that it does not end before it is killed.
    running.signal(Signal::SIGSTOP);
    assert_eq!(shard.options("Let it finish"), "--resume");
    sh(here, "whitewater runs --verdict running").says(&["running, after"]);
    running.signal(Signal::SIGKILL);
    running.finish();
    sh(here, "whitewater runs").says(&["cut short, after"]);

    let mut made = 0;
    for (round, lacking) in [(1, "1/2, 2/2"), (2, "2/2")] {
        sh(here, &format!("whitewater merge runs --out m{round}")).expect(4);
        let merged = Results(here.join(format!("m{round}")));
        assert!(std::mem::replace(&mut made, merged.valid_runs()) < made);
        let options = merged.options(&format!("Run shard {lacking} to the end"));
        sh(here, &format!("{line} {options}")).expect(0);
    }
    sh(here, "whitewater merge runs")
        .expect(0)
        .says(&["6 runs made"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_check_that_is_off_is_turned_on_and_an_offered_acceptance_covers_its_problem() {
    if !has_namespaces() {
        return;
    }
    let store = FlawedStore::new(&without(&["roles"]), KILL_AND_END);
    let here = store.0.path();
    let line = "echo 'faults.kinds = {}' > p.toml; whitewater campaign --plan p.toml \
                --system ./flawed.toml --runs 1 --run-time 2s --rate 200 --seed 1";
    let first = Results::of(here, line, "1");
    assert!(first.advice().contains("[roles]"), "{}", first.advice());
    fs::write(here.join("flawed.toml"), DEFINITION).unwrap();
    let off = |it: &Results| it.runs()[0]["checks_off"].as_array().map_or(0, Vec::len);
    assert!(off(&Results::of(here, line, "2")) < off(&first));

    let line = "campaign --runs 1 --run-time 60s --explain 0% --store";
    store.test(&format!("{line} 3"), "crashes-once").expect(1);
    let failed = Results(store.campaign_in("3"));
    assert_eq!(failed.options("Fix the first problem"), "--accepted");
    let text = fs::read_to_string(failed.0.join("summary.txt")).unwrap();
    let entry = Regex::new(r"(?s)\[\[accepted\]\].*reason = [^\n]*").unwrap();
    fs::write(here.join("ours.toml"), entry.find(&text).unwrap().as_str()).unwrap();
    let accepted = store.test(&format!("{line} 4 --accepted ours.toml"), "crashes-once");
    accepted.expect(0).says(&["ACCEPTED: "]);
}

#[test]
#[ignore = "slow, in CI"]
fn each_command_of_a_merge_works_in_its_directory_under_another_name() {
    let (_lock, store) = (cluster_lock(), store());
    let here = store.path();
    let line = "whitewater campaign --bug position-of-key --fixed --nodes 3 --faults none --clients 4 \
                --run-time 1s --runs 1 --jobs 2 --time 10m";
    let command = Regex::new(r"whitewater (replay|explain|regress|docs) [\w./ -]*\w").unwrap();
    let mut names = BTreeSet::new();
    for explain in ["0%", "50%"] {
        let moved = here.join(format!("moved {explain}"));
        sh(here, &format!("{line} --explain {explain}")).expect(1);
        sh(here, "whitewater merge runs --summary merged.md").expect(1);
        sh(
            here,
            &format!("rm -r runs; mv merged.md merged; mv merged 'moved {explain}'"),
        )
        .expect(0);
        let files = ["summary.txt", "report.html", "junit.xml", "merged.md"];
        let texts = files.map(|name| fs::read_to_string(moved.join(name)).unwrap());
        assert!(texts.iter().all(|text| command.is_match(text)), "{texts:?}");
        let found = texts.iter().flat_map(|text| command.captures_iter(text));
        for (line, name) in
            BTreeSet::from_iter(found.map(|it| (it[0].to_owned(), it[1].to_owned())))
        {
            match &*name {
                "docs" => sh(&moved, &line).expect(0),
                "explain" => sh(&moved, &format!("{line} --runs 2 --jobs 2")).expect(0),
                _ => sh(&moved, &line).expect(1),
            };
            names.insert(name);
        }
    }
    assert_eq!(
        Vec::from_iter(names),
        ["docs", "explain", "regress", "replay"]
    );
}
