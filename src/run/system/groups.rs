//! What concerns all groups of a run: their making, and the order of their start.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, mpsc};
use std::thread;

use basics::{Context, Error, Result};
use cluster::Supervision;
use cluster::network::NameOptions;
use cluster::remote::docker::Image;
use faults::Unavailable;
use systems::Captured;
use systems::definition::Definition;
use workloads::clients::protocol::Setting;

use super::{System, load};
use crate::plan::format::{Plan, SystemPlan};
use crate::run::monitors::exits::Exits;
use crate::store::RunFolder;

/// Makes each group of the plan, in the order of their start, and lists their programs in the run
/// folder.
pub(crate) fn of(
    plan: &Plan,
    folder: &RunFolder,
    make: impl Fn(SystemPlan, &Setting) -> Result<System>,
) -> Result<Vec<System>> {
    let main = plan.system.definition().map_err(Error::failed)?;
    let plans = plan.system.groups().map_err(Error::failed)?;
    // All groups share its list of complaints about the client program.
    let setting = load::setting(plan, folder, Arc::default());
    let mut groups: Vec<System> = plans
        .into_iter()
        .map(|it| make(it, &setting))
        .collect::<Result<_>>()?;
    let places = groups
        .iter()
        .filter_map(|it| Some((it.definition.group.clone()?, it.places.clone())));
    let places = BTreeMap::from_iter(places);
    let captured = Captured::default();
    for group in &mut groups {
        group.is_main = group.definition.group == main.group;
        group.holds_threads = plan.deterministic.is_none()
            && plan
                .schedule
                .faults
                .iter()
                .any(|it| it.action.kind().needs_threads());
        group.groups.clone_from(&places);
        group.raft_groups = group.plan.raft_groups(plan.seed).map_err(Error::failed)?;
        group.programs = group.inventory().map_err(|why| group.problem(why))?;
        group.certificates =
            (group.issue_certificates(folder)).map_err(|why| group.problem(why))?;
        group.counters = group.counters(folder, plan.deterministic.is_some())?;
        group.captured = Some(captured.clone());
    }
    list_programs(&groups, folder)?;
    Ok(groups)
}

pub(crate) fn list_programs(groups: &[System], folder: &RunFolder) -> Result<()> {
    let programs = Vec::from_iter(groups.iter().flat_map(|it| &it.programs));
    let list = serde_json::to_vec_pretty(&programs).map_err(Error::failed)?;
    folder
        .write(crate::store::PROGRAMS, &list)
        .map(drop)
        .map_err(Error::failed)
}

/// Returns the main group, and the one that the clients talk to.
pub(crate) fn main_and_served(groups: &[System]) -> Result<(&System, &System)> {
    let main = groups.iter().find(|it| it.is_main);
    let served = groups.iter().find(|it| it.definition.has_clients());
    main.zip(served)
        .ok_or_else(|| Error::usage("the definition has no group for its client"))
}

/// Collects something of every node, group after group.
pub(crate) fn collect<T: IntoIterator, C: FromIterator<T::Item>>(
    groups: &[System],
    of_group: impl Fn(&System) -> Result<T>,
) -> Result<C> {
    let all: Vec<T> = groups.iter().map(of_group).collect::<Result<_>>()?;
    Ok(all.into_iter().flatten().collect())
}

/// Returns what follows the nodes' starts and exits.
pub(crate) fn supervision(groups: &[System], exits: &Exits) -> Supervision {
    let mut supervision = Supervision::default();
    let callbacks = Vec::from_iter(groups.iter().map(System::on_start));
    let monitor = exits.clone();
    supervision.on_start = Some(Arc::new(move |node, entrance| {
        monitor.note_start(node);
        callbacks.iter().for_each(|it| it(node, entrance));
    }));
    for group in groups {
        for node in group.names() {
            let policy = exits.supervise(node, &group.definition);
            supervision
                .policies
                .extend(policy.map(|policy| (node.clone(), policy)));
        }
    }
    supervision
}

/// Returns how the sandbox serves the nodes' names, if it does.
pub(crate) fn names(groups: &[System], folder: &RunFolder) -> Option<NameOptions> {
    let field = groups
        .iter()
        .find_map(|it| it.definition.fields_with(".ip}").pop());
    let mut fixed = field.map(|field| Unavailable {
        cause: format!("the definition relies on a node's address, in `{field}`"),
        remedy: "write {node.host} and {first.host}, and listen on that name or on 0.0.0.0".into(),
    });
    if groups
        .iter()
        .any(|group| !group.definition.localhost.is_empty())
    {
        fixed = Some(Unavailable {
            cause: "the nodes of [localhost] know each other by port".into(),
            remedy: "use [ports] and {node.host}".into(),
        });
    }
    let scratch = folder.path().to_owned();
    groups
        .iter()
        .all(|it| it.has_names)
        .then_some(NameOptions { scratch, fixed })
}

/// Calls `launch` for each group once those before it are ready. Groups that do not wait for each
/// other start together, since each may need the other to become ready.
pub(crate) fn start(
    groups: &[System],
    launch: impl Fn(&System) -> Result<()> + Sync,
) -> Result<()> {
    for stage in groups.chunk_by(|one, next| one.definition.stage() == next.definition.stage()) {
        let (sender, outcomes) = mpsc::channel();
        thread::scope(|scope| {
            stage.iter().try_for_each(|group| {
                let (sender, launch) = (sender.clone(), &launch);
                let work = move || drop(sender.send(launch(group)));
                let spawned = thread::Builder::new()
                    .name("start".into())
                    .spawn_scoped(scope, work);
                spawned.map(drop).or_failed("failed to start a thread")
            })
        })?;
        // The first error is the likely cause of the others.
        outcomes.try_iter().collect::<Result<()>>()?;
    }
    Ok(())
}

/// Takes from a group's own image what the definition leaves open, as `docker run` would.
pub(super) fn follow_image(definition: &mut Definition, image: &Image) -> Result<()> {
    let Some(name) = definition.image.clone() else {
        return Ok(());
    };
    let literal = |word: &String| word.replace('{', "{{").replace('}', "}}");
    let folder = literal(
        &Path::new("/")
            .join(&image.working_dir)
            .display()
            .to_string(),
    );
    let folder = definition.node.working_dir.get_or_insert(folder).clone();
    if definition.runs_entry_point() {
        let given = std::mem::take(&mut definition.node.args);
        let usual = image.cmd.iter().flatten().filter(|_| given.is_empty());
        let mut words = image
            .entrypoint
            .iter()
            .flatten()
            .chain(usual)
            .map(literal)
            .chain(given.clone());
        let program = words.next().ok_or_else(|| {
            Error::usage(format!(
                "the image {name} has no entry point and no command"
            ))
            .with_hint("name the program: `candidates` under [program]")
        })?;
        definition.program.candidates = vec![program];
        definition.node.args = words.collect();
    }
    for program in definition
        .program
        .candidates
        .iter_mut()
        .filter(|it| it.contains('/') && !it.starts_with('{'))
    {
        *program = Path::new(&folder).join(&*program).display().to_string();
    }
    Ok(())
}
