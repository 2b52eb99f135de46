//! Examines a Docker engine's capabilities and removes the leftovers of dead runs.

use std::collections::BTreeMap;
use std::time::Duration;

use basics::Error;

use super::super::error::RemoteError;
use super::super::survey::{HostFacts, facts};
use super::super::wire::{Ask, Examined, Healed};
use super::client::docker;
use super::lease::{CONTROLLER, Lease, RUN, is_controller_alive, remove};

/// An engine and its capabilities.
#[derive(Debug)]
pub struct EngineFacts {
    /// A description of its version and platform.
    pub engine: String,
    /// Each feature, and whether its containers support it.
    pub facts: HostFacts,
}

/// Starts a trial container with an agent, and checks its capabilities and reachability.
///
/// # Errors
/// Fails if there is no engine or it cannot provide a container.
pub fn examine() -> Result<EngineFacts, RemoteError> {
    let format =
        "Docker {{.ServerVersion}} on {{.OperatingSystem}} ({{.OSType}} {{.Architecture}})";
    let engine = docker(
        "ask the engine for its version",
        &["info", "--format", format],
    )?;
    let node = "doctor";
    let lease = Lease::take_own(node)?;
    let (session, address) = lease.open(node, Box::new(|_| {}))?;
    let examined: Examined = session.ask(Ask::Examine, Duration::ZERO)?;
    let reachable = super::check_reachable(&session, address);
    session.leave()?;
    lease.end()?;
    let mut facts = facts(examined);
    facts.insert(
        0,
        (
            "clients here reach nodes in containers by their addresses",
            reachable,
        ),
    );
    Ok(EngineFacts { engine, facts })
}

/// Removes the leftovers of dead runs from the engine. Idempotent.
///
/// # Errors
/// There is no engine.
pub fn heal() -> Result<Vec<Healed>, RemoteError> {
    Ok(runs()?
        .into_iter()
        .map(|(token, run)| match run.owner() {
            Some(why) => Healed {
                folder: format!("run {token}"),
                problems: vec![why.within("left alone").into()],
                ..Healed::default()
            },
            None => remove(&token),
        })
        .collect())
}

/// A run's state, inferred from its Docker resources.
#[derive(Debug, Default)]
struct Run {
    controller: String,
    has_running: bool,
}

impl Run {
    /// Says who controls the run, if it may still be active.
    fn owner(&self) -> Option<Error> {
        match is_controller_alive(&self.controller) {
            Some(false) => None,
            Some(true) => {
                let pid = self.controller.split('.').nth(1).unwrap_or_default();
                Some(Error::failed(format!(
                    "a run is under way (controlled by process {pid})"
                )))
            }
            // Agents do not outlive their controller for long.
            None => self.has_running.then(|| {
                Error::failed("a run is under way, controlled from another machine").with_hint(
                    "a container that loses its controller ends by itself within a minute",
                )
            }),
        }
    }
}

/// Returns the runs that have resources on the engine, by token.
fn runs() -> Result<BTreeMap<String, Run>, RemoteError> {
    let label = |name: &str| format!("{{{{.Label \"{name}\"}}}}");
    let (run, by) = (label(RUN), label(CONTROLLER));
    let filter = format!("label={RUN}");
    let mut runs: BTreeMap<String, Run> = BTreeMap::new();
    for (what, list, state) in [
        ("containers", &["ps", "--all"][..], "{{.State}}"),
        ("networks", &["network", "ls"], "-"),
        ("volumes", &["volume", "ls"], "-"),
    ] {
        let format = format!("{run} {state} {by}");
        let args = [list, &["--filter", &filter, "--format", &format]].concat();
        for line in docker(&format!("list {what}"), &args)?.lines() {
            let mut words = line.splitn(3, ' ').map(str::to_owned);
            let (token, state) = (words.next().unwrap_or_default(), words.next());
            let found = runs.entry(token).or_default();
            found.has_running |= state.is_some_and(|state| state == "running");
            found.controller = words.next().unwrap_or_default();
        }
    }
    // `docker image ls` cannot format labels.
    let args = ["image", "ls", "--quiet", "--filter", &filter];
    for image in docker("list images", &args)?.lines() {
        let format = format!(
            "{{{{index .Config.Labels \"{RUN}\"}}}} {{{{index .Config.Labels \"{CONTROLLER}\"}}}}"
        );
        let found = docker(
            "look at an image",
            &["image", "inspect", "--format", &format, image],
        );
        // It may be gone by now.
        if let Some((token, controller)) = found.unwrap_or_default().split_once(' ') {
            runs.entry(token.to_owned()).or_default().controller = controller.to_owned();
        }
    }
    Ok(runs)
}

#[cfg(test)]
mod tests {
    use super::super::lease::controller;
    use super::*;

    #[test]
    fn a_run_is_left_alone_while_its_controller_may_be_alive() {
        let ours = controller();
        let gone = ours.rsplit_once('.').unwrap().0.to_owned() + ".1";
        let rows = [
            (ours.as_str(), false, Some("process")),
            (&gone, true, None),
            ("elsewhere.1.2", true, Some("another machine")),
            ("elsewhere.1.2", false, None),
        ];
        for (controller, has_running, expected) in rows {
            let controller = controller.to_owned();
            let run = Run {
                controller,
                has_running,
            };
            let owner = run.owner().map(String::from);
            assert_eq!(owner.is_some(), expected.is_some(), "{run:?}");
            assert!(
                owner
                    .unwrap_or_default()
                    .contains(expected.unwrap_or_default())
            );
        }
    }
}
