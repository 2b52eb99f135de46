//! The jobs that `--emit` prints.

use std::fs;
use std::path::Path;

use serde_json::Value;

use super::{QUICK, sh};
use crate::support::{Output, has_namespaces, read_json, store, there_is, whitewater};

fn emit(options: &str) -> Output {
    whitewater(&Vec::from_iter(
        ["campaign", "--emit"].into_iter().chain(options.split(' ')),
    ))
}

pub(super) fn emit_yaml(options: &str) -> Value {
    serde_yaml_ng::from_str(&emit(options).expect(0).stdout).unwrap()
}

#[test]
fn a_job_that_cannot_work_is_refused() {
    for (options, reason) in [
        ("gitlab --time 4h", "after 3 h"),
        ("gitlab --time 1h --shards 50", "at most 49"),
        ("github --time 6h", "after 6 h"),
        ("github --time 6days --self-hosted", "after 120 h"),
        ("github --time 1h --shards 257", "at most 256"),
        ("kubernetes --shards 32", "--runs is 20"),
        ("slurm --runs 0", "--runs is 0"),
        ("slurm --time 5s", "no run of"),
        ("slurm --hosts a,b,c", "the same --hosts"),
        ("github --upload bucket", "expected a URL"),
        ("kubernetes --upload ftp://x/y", "expected a URL"),
        ("gitlab --label a\rb", "line break"),
        ("github --label a\u{2028}b", "line break"),
    ] {
        assert_eq!(emit(options).expect(2).says(&[reason]).stdout, "");
    }
}

#[test]
fn a_job_keeps_within_its_engine() {
    for (options, line) in [
        ("gitlab --time 150m --shards 49", "timeout: 180 minutes"),
        ("gitlab --time 4h --self-hosted", "timeout: 300 minutes"),
        ("github --time 330m --shards 256", "timeout-minutes: 360"),
        ("github --upload s3://b/n", "store's credentials"),
        ("gitlab --against s3://b/n", "store's credentials"),
    ] {
        let job = emit(options).expect(0).says(&[line]).stdout;
        assert!(!job.contains("--self-hosted"), "{job}");
    }
}

#[test]
fn a_job_requires_the_sandbox_unless_it_does_without() {
    for engine in ["github", "gitlab", "kubernetes", "slurm", "parallel"] {
        for (option, required) in [
            ("", Some("partition,power-loss")),
            (" --exclude power-loss", Some("partition")),
            (" --plain", None),
        ] {
            let job = emit(&format!("{engine}{option}")).expect(0).stdout;
            let rest = job.split_once("whitewater doctor --require ");
            let kinds = rest.and_then(|(_, rest)| rest.split(" && ").next());
            assert_eq!(kinds, required, "{job}");
        }
    }
}

#[test]
fn a_github_workflow_has_its_own_cache_and_starts_without_sudo() {
    let job = emit("github --self-hosted").expect(0).stdout;
    let keys = job.matches("whitewater-${{").count();
    let own_keys = job
        .matches("whitewater-${{ github.workflow_ref }}-")
        .count();
    let shared_keys = job.matches("tool-whitewater-${{").count();
    assert!(own_keys > 0 && keys == own_keys + shared_keys, "{job}");

    let step = job.lines().find(|line| line.contains("sysctl")).unwrap();
    let command = step.trim().strip_prefix("- run: ").unwrap();
    sh(store().path(), &format!("PATH=/nowhere; {command}")).expect(0);
}

#[test]
fn only_a_runner_hosted_by_github_has_its_settings_changed() {
    // Without the option too, since `runs-on` can be edited.
    for options in ["github", "github --self-hosted"] {
        let workflow = emit_yaml(options);
        let jobs = workflow["jobs"].as_object().unwrap().values();
        let steps = jobs.flat_map(|job| job["steps"].as_array().unwrap());
        let as_root = steps.filter(|step| step["run"].to_string().contains("sudo"));
        let conditions = Vec::from_iter(as_root.map(|step| &step["if"]));
        assert_eq!(conditions, ["runner.environment == 'github-hosted'"]);
    }
}

#[test]
fn a_github_merge_finds_one_shard_or_several() {
    let workflow = emit_yaml("github");
    let steps = workflow["jobs"]["merge"]["steps"].as_array().unwrap();
    let download = steps
        .iter()
        .find(|step| step["with"]["pattern"] == "shard-*");
    let folder = download.unwrap()["with"]["path"].as_str().unwrap();
    let merge = steps.iter().find(|step| step["name"] == "Merge");
    let merge = merge.unwrap()["run"].as_str().unwrap();
    // download-artifact gives each artifact a folder, unless there is only one.
    for (shards, artifact) in [(1, "."), (2, "shard-$index")] {
        let night = format!(
            "for index in $(seq {shards}); do
              {QUICK} --seed 1 --shard $index/{shards} --store runs-$index >/dev/null || true
              mkdir -p {folder}/{artifact}; tar czf {folder}/{artifact}/shard.tar.gz runs-$index
            done
            GITHUB_RUN_ID=1 GITHUB_RUN_ATTEMPT=1 GITHUB_STEP_SUMMARY=s.md
            {merge}"
        );
        sh(store().path(), &night).says(&["2 runs made"]);
    }
}

const LABEL: &str = r##"{= 1+1 =} {} {#} ##[error] ${{ github.token }} $[[ inputs.x ]] $(JOB) $$ `id` 'a" \n @SHARDS@ @CAMPAIGN@ $"##;

/// Prints a job with `LABEL` as the label and as the store.
fn hostile_job(here: &Path, engine: &str) -> String {
    fs::write(here.join("label"), LABEL).unwrap();
    let line = format!(
        r#"{QUICK} --seed 1 --label "$(cat label)" --store "$(cat label)" --junit j.xml --shards 2 --emit {engine}"#
    );
    sh(here, &line).expect(0).stdout
}

#[test]
fn no_engine_reads_a_label_as_code() {
    for engine in ["github", "gitlab", "kubernetes", "slurm"] {
        let store = store();
        let job = hostile_job(store.path(), engine);
        let line = job.lines().find(|it| it.contains("--label")).unwrap();
        for code in ["${{", "$[[", "$(", "$$", "##["] {
            assert!(!line.contains(code), "{line}");
        }
        let line = line.replace("exec whitewater", "whitewater");
        sh(
            store.path(),
            &format!("whitewater() {{ printf '%s\\n' \"$@\"; }}; {line}"),
        )
        .says(&[&format!("--label\n{LABEL}\n")]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn parallel_reads_no_label_or_store_as_code() {
    if !there_is("parallel", "--version") || !has_namespaces() {
        return;
    }
    let store = store();
    let here = store.path();
    fs::write(here.join("job"), hostile_job(here, "parallel")).unwrap();
    sh(here, "sh job 7").expect(4);
    let merged = read_json(&here.join(LABEL).join("night-7/merged/campaign.json"));
    assert_eq!(merged["cells"][0]["version"], LABEL);
    assert_eq!(merged["merged"], 2);
    // It is the merge's, not that of the last shard.
    sh(here, "cat j.xml").says(&[">2 runs"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_rerun_is_compared_with_the_night_before() {
    for (engine, id) in [("github", "GITHUB_RUN_ID"), ("gitlab", "CI_PIPELINE_ID")] {
        let store = store();
        let job = emit(engine).expect(0).stdout;
        let steps = job.lines().filter_map(|line| {
            let step = line
                .trim()
                .trim_start_matches("- ")
                .trim_start_matches("run: ");
            let is_command = ["mkdir ", "find ", "whitewater merge ", "cp ", "install -D "];
            is_command
                .iter()
                .any(|it| step.starts_with(it))
                .then_some(step)
        });
        let steps = Vec::from_iter(steps).join("; ");
        for (run, attempt, before) in [(1, 1, None), (1, 2, None), (2, 1, Some(1)), (2, 2, Some(1))]
        {
            // Only the cache outlives a job.
            let line = format!(
                "set +e; rm -rf shard* night merged*; {QUICK} --label v{run} --store shards >/dev/null
                 {id}={run} GITHUB_RUN_ATTEMPT={attempt} GITHUB_STEP_SUMMARY=s.md; {steps}"
            );
            let output = sh(store.path(), &line).says(&["2 runs made"]);
            let compared = output.stdout.split("compared with raft-kv v").nth(1);
            assert_eq!(
                compared.map(|it| it[..1].parse().unwrap()),
                before,
                "{output}"
            );
        }
    }
}

#[test]
fn the_workflow_and_the_guide_name_the_same_file() {
    let workflow = emit("github").expect(0).stdout;
    let file = workflow.lines().next().unwrap().strip_prefix("# Save as ");
    let file = file.unwrap().trim_end_matches('.');
    assert!(
        include_str!("../../../docs/nightly.md").contains(file),
        "{file}"
    );
}
