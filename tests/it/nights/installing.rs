//! How a job gets Whitewater: the install script, the pinned jobs and the GitHub Action.

use std::fs;
use std::path::Path;

use serde_json::Value;
use tempfile::TempDir;

use super::jobs::emit_yaml;
use super::sh;
use crate::support::{Output, cluster_lock, has_namespaces, store, there_is};

const SOURCE: &str = env!("CARGO_MANIFEST_DIR");
const VERSION: &str = env!("CARGO_PKG_VERSION");
const INSTALL: &str = concat!(
    r#"sh repository/release/install.sh --releases "file://$PWD/releases/" --to 'my bin' --version v"#,
    env!("CARGO_PKG_VERSION")
);

/// Makes a repository whose last commit but one is released, and a `cargo` that only says what it would build.
fn published() -> Option<TempDir> {
    if !there_is("curl", "--version") || !there_is("git", "--version") {
        return None;
    }
    let store = store();
    let script = format!(
        r#"name=whitewater-{VERSION}-$(uname -m)-unknown-linux-gnu
        mkdir -p repository fake $name releases/v{VERSION}
        cp -r '{SOURCE}/release' '{SOURCE}/Cargo.toml' repository
        git() {{ command git -C repository -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false "$@"; }}
        git init -q; git add .; git commit -qm released
        git rev-parse HEAD >releases/v{VERSION}/COMMIT
        git commit -qm later --allow-empty
        printf '#!/bin/sh\nexec "%s" "$@"' "$(command -v whitewater)" >$name/whitewater
        printf '#!/bin/sh\necho "cargo 9.0.0 $1 of $(git log -1 --format=%%s)"' >fake/cargo
        chmod +x $name/whitewater fake/cargo
        tar czf releases/v{VERSION}/$name.tar.gz $name
        cd releases/v{VERSION}; sha256sum $name.tar.gz >SHA256SUMS"#
    );
    sh(store.path(), &script).expect(0);
    Some(store)
}

#[test]
fn a_failed_installation_leaves_the_installed_program() {
    let Some(store) = published() else { return };
    let here = store.path();
    sh(here, INSTALL)
        .expect(0)
        .says(&["Add my bin to your PATH"]);
    let repack =
        "name=$(echo whitewater-*); echo 'exit 1' >$name/whitewater; tar czf releases/*/*.gz $name";
    let sum_again = "(cd releases/*; sha256sum *.gz >SHA256SUMS)";
    let on_a_mac = "echo 'echo Darwin arm64' >fake/uname; chmod +x fake/uname; PATH=fake:$PATH";
    for (preparation, options, code, reason) in [
        (":", "--version 0.0.0", 1, "failed to download"),
        (":", "--releases ''", 2, "pass --releases"),
        (":", "--to", 2, "needs a value"),
        (":", "--to /dev/null/bin", 1, "cannot write"),
        (on_a_mac, "", 1, "not for Darwin arm64"),
        (repack, "", 1, "does not match"),
        (sum_again, "", 1, "does not run here"),
    ] {
        let line = format!("{preparation}; {INSTALL} {options}");
        sh(here, &line).expect(code).says(&[reason]);
        let left = sh(here, "ls -A 'my bin'; 'my bin/whitewater' --version");
        assert_eq!(left.stdout, format!("whitewater\nwhitewater {VERSION}\n"));
    }
}

/// Runs a job's script, pinned to a commit of the `published` repository.
fn run_pinned(here: &Path, commit: &str, script: &str) -> Output {
    let settings = format!(
        r#"mkdir -p temporary
        export TMPDIR="$PWD/temporary" PATH="$PWD/fake:$PATH" WHITEWATER_RELEASES="file://$PWD/releases"
        WHITEWATER_GIT=$PWD/repository WHITEWATER_REVISION=$(git -C repository rev-parse {commit})"#
    );
    sh(here, &format!("{settings}\n{script}"))
}

#[test]
fn a_job_installs_its_revision_once_and_downloads_only_a_released_one() {
    for (engine, variables, script) in [
        ("github", "/env", "/jobs/install/steps/1/run"),
        (
            "gitlab",
            "/.whitewater/variables",
            "/.whitewater/before_script/0",
        ),
    ] {
        let Some(store) = published() else { return };
        let here = store.path();
        let job = emit_yaml(engine);
        let pinned = &job.pointer(variables).unwrap()["WHITEWATER_REVISION"];
        assert_eq!(pinned, env!("WHITEWATER_REVISION"));
        let script = job.pointer(script).unwrap().as_str().unwrap();
        let install = |commit: &str| run_pinned(here, commit, script).expect(0);
        install("HEAD").says(&["install of later"]);
        assert!(!here.join("tool").exists());
        sh(here, "mv releases gone").expect(0);
        install("HEAD~").says(&["install of released"]);
        sh(here, "mv gone releases").expect(0);
        install("HEAD~").says(&["Installed whitewater"]);
        assert_eq!(install("HEAD~").stdout, "");
    }
}

/// Returns what a shard runs before its campaign on any runner, and the folder of the binary that it is handed.
fn shard_setup(engine: &str) -> (String, String) {
    let job = emit_yaml(&format!("{engine} --self-hosted"));
    let (commands, folder): (Vec<_>, _) = if engine == "github" {
        let steps = job["jobs"]["shard"]["steps"].as_array().unwrap().iter();
        let mut steps = steps.take_while(|step| step["name"] != "Campaign");
        let download = steps.find(|step| step["with"]["name"] == "tool").unwrap();
        let unconditional = steps.filter(|step| step["if"].is_null());
        let commands = unconditional.filter_map(|step| step["run"].as_str());
        // Whatever the job says, a test must not change this machine.
        let commands = ["sudo() { false; }"].into_iter().chain(commands);
        let commands = commands.chain([r#"PATH=$(cat "$GITHUB_PATH"):$PATH"#]);
        let folder = download["with"]["path"].as_str().unwrap();
        (commands.collect(), folder)
    } else {
        let commands = job[".whitewater"]["before_script"].as_array().unwrap();
        let commands = commands.iter().filter_map(Value::as_str);
        (commands.collect(), "tool/bin")
    };
    (commands.join("\n"), folder.to_owned())
}

#[test]
fn a_shard_installs_its_own_binary_only_if_the_shared_one_does_not_start() {
    let released = format!("whitewater {VERSION}");
    for engine in ["github", "gitlab"] {
        let (setup, folder) = shard_setup(engine);
        for (shared_binary, version) in [
            (r"#!/bin/sh\necho shared", "shared"),
            (
                r"#!/bin/sh\necho GLIBC_2.39 not found >&2; exit 1",
                released.as_str(),
            ),
            (r"\177ELF\0\0 for another processor", released.as_str()),
        ] {
            let Some(store) = published() else { return };
            let here = store.path();
            let shard = format!(
                r#"mkdir -p {folder}; printf '{shared_binary}' >{folder}/whitewater; chmod +x {folder}/whitewater
                RUNNER_ARCH=ARM64 GITHUB_PATH=$PWD/path GITHUB_OUTPUT=$PWD/output; : >output
                {setup}
                # By its path, or the shell would go on to the next program of that name.
                "$(command -v whitewater)" --version"#
            );
            let output = run_pinned(here, "HEAD~", &shard).expect(0);
            assert_eq!(output.stdout.lines().last(), Some(version), "{output}");
            assert_eq!(sh(here, "ls -A temporary").stdout, "");
            if engine == "github" {
                // The key of the cache, which only a shard with its own binary uses.
                let outputs = fs::read_to_string(here.join("output")).unwrap();
                let has_key = outputs.starts_with("platform=ARM64-glibc2.");
                assert_eq!(has_key, version == released, "{outputs}");
            }
        }
    }
}

#[test]
fn a_job_that_installs_nothing_refuses_another_version() {
    for engine in ["kubernetes", "slurm", "parallel"] {
        let store = store();
        let mut job = sh(
            store.path(),
            &format!("whitewater campaign --emit {engine}"),
        )
        .stdout;
        if engine == "kubernetes" {
            let manifest: Value = serde_yaml_ng::from_str(&job).unwrap();
            let script = manifest.pointer("/spec/template/spec/containers/0/command/2");
            job = script.unwrap().as_str().unwrap().to_owned();
        }
        let other = format!("whitewater() {{ echo whitewater {VERSION}0; }}\n{job}");
        let refusal = format!("pinned to Whitewater {VERSION}.");
        sh(store.path(), &other).expect(4).says(&[&refusal]);
    }
}

/// Runs the action's own scripts as a runner would, and prints its outputs and summary.
fn action(here: &Path, inputs: &str) -> Output {
    let action = fs::read_to_string(Path::new(SOURCE).join("action.yml")).unwrap();
    let action: Value = serde_yaml_ng::from_str(&action).unwrap();
    let [identify, install, test] = ["Identify the version", "Install", "Test"].map(|name| {
        let mut steps = action["runs"]["steps"].as_array().unwrap().iter();
        let step = steps.find(|step| step["name"] == name).unwrap();
        step["run"].as_str().unwrap()
    });
    let job = format!(
        r#"set -a; rm -f output path; : >summary; trap 'cat output summary' EXIT
        RUNNER_OS=Linux RUNNER_ARCH=X64 RUNNER_TEMP=$PWD GITHUB_ACTION_PATH=$PWD/repository
        GITHUB_OUTPUT=$PWD/output GITHUB_PATH=$PWD/path GITHUB_STEP_SUMMARY=$PWD/summary
        REVISION=v{VERSION} RELEASES=file://$PWD/releases REQUIRE=partition {inputs}
        ({identify})
        . ./output; ROOT=$root WHITEWATER_RELEASES=$releases PATH=$(cat path):/usr/bin:/bin
        {install}
        ({test}) >log"#
    );
    sh(here, &job)
}

#[test]
#[ignore = "slow, in CI"]
fn the_action_fails_as_whitewater_does_and_says_why() {
    let Some(store) = published().filter(|_| has_namespaces()) else {
        return;
    };
    let here = store.path();
    action(here, "").expect(0).says(&["exit-code=0"]);
    action(here, r#"CAMPAIGN='--label "a'"#).expect(2);
    action(here, "REQUIRE=flood CAMPAIGN=x")
        .expect(2)
        .says(&["## whitewater doctor: exit code 2"]);
    action(here, r#"REGRESS='"no $(plans)"'"#)
        .expect(2)
        .says(&["## whitewater regress", "no $(plans)"]);
    action(here, "CAMPAIGN='--binary ./none\n--runs 2'")
        .expect(4)
        .says(&["exit-code=4"]);
}

#[test]
#[ignore = "slow, in CI"]
fn the_action_posts_a_violation_and_archives_its_run() {
    let Some(store) = published().filter(|_| has_namespaces()) else {
        return;
    };
    let _lock = cluster_lock();
    let inputs = "REGRESS=missing CAMPAIGN='--bug follower-read --nodes 3 --rate 200 --fail-fast --replays 0 --jobs 1 --seed 1'";
    action(store.path(), inputs).expect(1).says(&[
        "exit-code=1",
        "## whitewater regress",
        // The bug may first show as a stale read, or as a log position that goes back.
        "## Whitewater: invalid",
        "### **NEW**",
    ]);
    sh(store.path(), r#"tar tzf "$(sed -n s/^archive=//p output)""#)
        .says(&["campaign.json", "verdict.json"]);
}
