//! What hosts and containers share: an agent runs each node.

use std::sync::Arc;
use std::time::Instant;

use basics::{Context, Error, Result};
use cluster::Entrance;
use cluster::remote::{HostOptions, NodePlace, Remote, RemoteNode, RemoteNodes};
use faults::Target;
use histories::Recorder;
use systems::definition::Moment;

use super::{Backend, Setup, Started};
use crate::notes::Note;
use crate::notes::incidents::Disturbance;
use crate::run::system::{System, groups};
use crate::store::RunFolder;

/// Has the connected agents start their nodes.
pub(crate) fn start(
    setup: &Setup<'_>,
    mut remote: Remote,
    places: &[NodePlace],
) -> Result<Started> {
    let Setup { plan, folder, .. } = *setup;
    let groups = groups::of(plan, folder, |it, setting| {
        System::remote(it, setting, folder, &remote, places)
    })?;
    let (system, served) = groups::main_and_served(&groups)?;
    if groups
        .iter()
        .any(|it| !it.definition.node.args_of_new_cluster.is_empty())
    {
        return Err(Error::usage(
            "`node.args_of_new_cluster` of the definition is for nodes on this machine: elsewhere every start is alike",
        ));
    }
    groups
        .iter()
        .try_for_each(|it| it.run_steps(Moment::Before))?;
    let network = &plan.network;
    let options = HostOptions {
        teardown: groups::collect(&groups, System::teardown)?,
        programs: groups.iter().flat_map(System::program_names).collect(),
        supervision: groups::supervision(&groups, setup.exits),
        disk_faults: plan.disk_faults && plan.system.docker.is_none(),
        disk_model: plan.disk,
        seed: plan.seed,
        own_data_dir: plan.system.data_dir.is_some(),
        keep_data: plan.system.keep_data,
        capture_bytes: network.pcap.then_some(network.pcap_frame_bytes_max),
    };
    groups::start(&groups, |group| {
        for (at, node) in group.names().iter().enumerate() {
            for (to, from) in group.copies(at)? {
                remote.copy(node, &from, to)?;
            }
        }
        let exits = setup.exits.clone();
        let spec = RemoteNodes {
            nodes: nodes(group, folder)?,
            programs: group.remote_programs(),
            user: group.definition.node.user.clone(),
            one_by_one: group.definition.start.one_by_one,
            ready_limit_ms: group.definition.ready.limit_ms(),
            on_exit: Arc::new(move |exit| exits.report(&exit)),
        };
        let started = remote.start(spec, options.clone());
        started.or_failed("failed to start the cluster")?;
        group.run_steps(Moment::Bootstrap)
    })?;
    remote.interfaces = super::interfaces(system, Entrance::plain(), folder)?;
    Ok(Started {
        load: served.load(plan, folder)?,
        groups,
        backend: Box::new(remote),
    })
}

fn nodes(system: &System, folder: &RunFolder) -> Result<Vec<RemoteNode>> {
    let nodes = system.nodes()?.into_iter().enumerate().map(|(at, spec)| {
        let here = folder.node_path(&spec.name);
        let streams = ["stdout.log", "stderr.log"].map(|name| here.join(name));
        let mut logs = system.own_logs(at)?;
        logs.push(spec.log_dir.join(cluster::sdk::LOG));
        logs.push(spec.log_dir.join(cluster::raft_trace::FILE));
        logs.push(spec.log_dir.join(cluster::DISK_GAPS_LOG));
        let kept = logs.iter().map(|log| system.kept(folder, at, log));
        Ok(RemoteNode {
            fetched: streams.into_iter().chain(kept).collect(),
            spec,
            folder: system.place(at).folder.clone(),
            files: system.files(at)?,
            logs,
        })
    });
    nodes.collect()
}

impl Backend for Remote {
    fn target(&self) -> &dyn Target {
        self
    }

    fn lost(&self) -> Option<Error> {
        Remote::lost(self).map(Error::failed)
    }

    fn record_notes(&self, recorder: &Recorder, zero: Instant, _: u64) {
        for (at, text) in self.disturbances() {
            let text = match at.checked_duration_since(zero) {
                Some(time) => format!("at {:.1} s: {text}", time.as_secs_f64()),
                None => format!("before the run: {text}"),
            };
            Disturbance(text).record(recorder);
        }
    }

    fn stop(self: Box<Self>) -> Result<()> {
        Ok(Remote::stop(*self)?)
    }
}
