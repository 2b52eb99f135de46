//! Nodes whose programs have versions.

use std::collections::BTreeMap;
use std::fs;
use std::sync::mpsc::channel;
use std::sync::{Arc, Mutex};

use cluster::{Mode, NodeCommand, Readiness, VersionSpec};
use faults::Target;
use histories::Value;

use crate::support::{Started, args};

/// A node runs the chosen version from its next start on, and other nodes are unaffected. The
/// versions are two test programs, distinguished by their command lines in /proc.
pub(crate) fn check_chosen_version(mode: Mode) {
    let mut started = Started::new(mode, &["n1", "n2"], &["park"], &Readiness::Started);
    let (sender, starts) = channel();
    let sender = Mutex::new(sender);
    let version = |name: &str, program: &str| {
        let command = NodeCommand::own(args(&["program", program]));
        let commands = ["n1", "n2"].map(|node| (node.into(), vec![command.clone()]));
        VersionSpec {
            name: name.to_owned(),
            commands: BTreeMap::from(commands),
        }
    };
    let cluster = started.cluster.as_mut().unwrap();
    assert!(cluster.versions().is_err(), "there is one version so far");
    let all = [version("old", "park"), version("new", "end-when-asked")];
    let on_start = move |node: &faults::Name, version: &str| {
        let line = format!("{node} {version}");
        sender.lock().unwrap().send(line).unwrap();
    };
    cluster
        .set_versions(&all, &(Arc::new(on_start) as _))
        .unwrap();

    let versions = cluster.versions().unwrap();
    assert_eq!(versions.names(), ["old", "new"]);
    let runs = |node: &str| {
        let running = versions.running(node, 0).unwrap();
        let pid = running.get("pid")?.as_int().unwrap();
        let command = fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap();
        let program = command.trim_end_matches('\0').rsplit('\0').next().unwrap();
        let version = running.get("version").and_then(Value::as_text).unwrap();
        Some(format!("{version}: {program}"))
    };
    assert_eq!(runs("n1").as_deref(), Some("old: park"));
    versions.choose("n1", "new").unwrap();
    assert_eq!(runs("n1").as_deref(), Some("old: park"), "not started yet");
    cluster.kill("n1").unwrap();
    assert_eq!(runs("n1"), None);
    cluster.start("n1").unwrap();
    assert_eq!(runs("n1").as_deref(), Some("new: end-when-asked"));
    assert_eq!(runs("n2").as_deref(), Some("old: park"));
    assert_eq!(starts.try_iter().collect::<Vec<_>>(), ["n1 new"]);
    let error = versions.choose("n1", "newest").unwrap_err();
    assert_eq!(error.to_string(), "n1 has no version newest");
}
