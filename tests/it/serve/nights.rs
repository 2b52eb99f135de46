//! Which nights `serve` finds in a store, and what it says of them while the store changes.

use std::fs;
use std::path::Path;

use regex::Regex;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{Server, ask};
use crate::pages::nights::{shard, two_nights};
use crate::support::{command, read_json, store, text};

struct Served {
    store: TempDir,
    address: String,
    _server: Server,
}

impl Served {
    fn new() -> Self {
        let store = store();
        let (_server, address) =
            Server::start(&["serve", "--port", "0", "--store", text(store.path())]);
        Served {
            store,
            address,
            _server,
        }
    }

    fn path(&self) -> &Path {
        self.store.path()
    }

    fn get(&self, path: &str) -> String {
        ask(&self.address, &format!("GET {path}"), &self.address)
    }

    /// Returns the text of each such element in a section of the first page.
    fn all(&self, section: &str, tag: &str) -> Vec<String> {
        let (page, tags) = (self.get("/"), Regex::new("<[^>]*>").unwrap());
        let rest = page
            .split(&format!("id=\"{section}\""))
            .nth(1)
            .unwrap_or_default();
        let elements = rest.split("</section>").next().unwrap().split(tag).skip(1);
        let words = |it| Vec::from_iter(tags.replace_all(it, " ").split_whitespace()).join(" ");
        elements.map(words).collect()
    }

    #[track_caller]
    fn has_nights(&self, expected: &[&str]) {
        let nights = self.all("nights", "<li>");
        let fits = nights
            .iter()
            .zip(expected)
            .all(|(night, part)| night.contains(part));
        assert!(fits && nights.len() == expected.len(), "{nights:#?}");
    }

    fn merge(&self, words: &str) {
        let mut merge = command(&Vec::from_iter(
            ["merge"].into_iter().chain(words.split(' ')),
        ));
        assert_ne!(
            merge
                .current_dir(self.path())
                .output()
                .unwrap()
                .status
                .code(),
            Some(2)
        );
    }

    /// Writes a campaign without shards, with these fields changed.
    fn whole(&self, day: u64, causes: &[&str], fields: Value) {
        shard(self.path(), day, 1, causes);
        let file = self
            .path()
            .join(format!("{day}/campaign-{day}-1/campaign.json"));
        let mut summary = read_json(&file);
        summary["shard"] = Value::Null;
        (summary.as_object_mut().unwrap()).extend(fields.as_object().unwrap().clone());
        fs::write(file, summary.to_string()).unwrap();
    }
}

#[test]
fn shards_and_their_merges_are_one_night() {
    let served = Served::new();
    shard(served.path(), 10, 1, &["restart"]);
    served.merge("10");
    served.has_nights(&["2 runs cut short"]);
    shard(served.path(), 10, 2, &["race"]);
    served.has_nights(&["4 runs 2 problems: 2 NEW"]);
    served.merge("10");
    served.has_nights(&["4 runs 2 problems: 2 NEW"]);
    // The late shard needs only the first merge, and not its shard.
    for folder in ["merged-2", "10/campaign-10-1"] {
        fs::remove_dir_all(served.path().join(folder)).unwrap();
    }
    served.has_nights(&["4 runs 2 problems: 2 NEW"]);
}

#[test]
fn one_seed_that_ran_twice_is_two_nights_with_one_problem() {
    let served = Served::new();
    served.whole(10, &["restart"], json!({}));
    let cells = read_json(&served.path().join("10/campaign-10-1/campaign.json"))["cells"].take();
    served.whole(
        11,
        &["restart"],
        json!({ "seed": 10, "cells": cells, "began": "2026-01-10T01:00:00Z" }),
    );
    served.has_nights(&["1 NEW", "1 NEW"]);
    let rows = served.all("history", "<tr>");
    assert_eq!(
        rows[1..],
        ["NEW &lt;b&gt;restart first seen 2026-01-10 NEW 1 of 2 NEW 1 of 2"]
    );
}

#[test]
fn a_night_that_has_not_tested_a_problem_leaves_its_status() {
    let served = Served::new();
    two_nights(served.path());
    let merged = read_json(&served.path().join("merged/campaign.json"));
    let mut other = merged["runs"][0].clone();
    other["workload"] = "set".into();
    served.whole(12, &[], json!({ "runs": [other] }));
    let known = merged["groups"][1].clone();
    served.whole(13, &[], json!({ "unfinished": true, "verdict": "unknown", "runs": [], "inherited": [{ "problem": known }] }));
    let rows = served.all("history", "<tr>");
    assert!(
        rows[2].starts_with("KNOWN &lt;b&gt;restart first seen 2026-01-10 – KNOWN 2 of 5"),
        "{rows:#?}"
    );
}

#[test]
fn running_cut_short_and_damaged_campaigns_say_so() {
    let served = Served::new();
    served.whole(10, &["restart"], json!({ "unfinished": true }));
    let folder = served.path().join("10/campaign-10-1");
    let claim = fs::File::open(&folder).unwrap();
    claim.lock().unwrap();
    served.has_nights(&["invalid running"]);
    // A process that another test starts meanwhile has the descriptor for a moment.
    claim.unlock().unwrap();
    served.has_nights(&["invalid cut short"]);
    let whole = fs::read_to_string(folder.join("campaign.json")).unwrap();
    for (text, why) in [
        (&whole[..99], "EOF while parsing"),
        (
            &whole.replace("\"version\":1", "\"version\":2"),
            "it has version 2",
        ),
    ] {
        fs::write(folder.join("campaign.json"), text).unwrap();
        let page = served.get("/");
        assert!(
            page.contains("A campaign is left out: failed to read") && page.contains(why),
            "{page}"
        );
    }
}

#[test]
fn a_merges_example_has_one_time_and_an_archive_of_its_own_name() {
    let served = Served::new();
    two_nights(served.path());
    for page in ["/merged/F1", "/merged"].map(|it| served.get(it)) {
        assert!(
            page.contains("time 2026-01-11T04:00:00Z")
                && page.contains("download=\"merged-F1.tar\""),
            "{page}"
        );
    }
}
