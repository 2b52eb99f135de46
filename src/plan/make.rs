//! Builds a plan from command-line options.

use std::path::Path;
use std::sync::Arc;

use faults::Profile;
use faults::kinds::{Action, CrashKind, Kind};
use faults::schedule::{Draw, DrawError, Schedule};
use serde::Deserialize;
use systems::parse;
use workloads::{Workload, kinds};

use super::accepted::Accepted;
use super::format::Plan;
use super::options::{PlanArgs, RunArgs, overlay, set};
use super::origin::Origin;
use super::{PlanError, for_maelstrom, scenarios, versions};
use faults::target::DiskModel;

impl Plan {
    /// Builds a plan from the options, filling in defaults and generating the schedule.
    ///
    /// `fresh_seed` is used when no seed is given. A schedule from `--plan FILE` is kept unless an
    /// option changes its inputs.
    pub(crate) fn make(
        args: &PlanArgs,
        time_ms: Option<u64>,
        fresh_seed: u64,
    ) -> Result<Plan, PlanError> {
        let plan = Plan::make_for_doctor(args, time_ms, fresh_seed)?;
        let definition = plan
            .system
            .definition()
            .ok()
            .filter(|_| plan.maelstrom.is_none());
        let table = definition
            .as_ref()
            .and_then(|definition| definition.client.generic());
        match table.and_then(|table| table.operation_without_rules()) {
            Some(name) => Err(PlanError::new(format!(
                "the client's operation `{name}` has no `answers`, so it could never succeed"
            ))
            .with_hint(
                "`whitewater doctor --system FILE` tries the requests, and prints rules to paste",
            )),
            None => Ok(plan),
        }
    }

    /// Like [`Plan::make`], but the client's requests need no rules for their answers yet.
    pub(crate) fn make_for_doctor(
        args: &PlanArgs,
        time_ms: Option<u64>,
        fresh_seed: u64,
    ) -> Result<Plan, PlanError> {
        let mut plan = match &args.plan {
            Some(file) => Plan::read(file)?,
            None => Plan {
                seed: fresh_seed,
                ..Plan::default()
            },
        };
        let from_file = args.plan.is_some();
        plan.disk_faults |= args.disk_faults;
        plan.stacks |= args.stacks;
        let schedule_inputs = schedule_inputs(&plan);
        overlay(&mut plan, args)?;
        if !from_file {
            plan.follow_declared_disk();
        }
        plan.disk = args.disk.unwrap_or(plan.disk);
        super::explored::narrow(&mut plan);
        exclude_kinds(&mut plan)?;
        set(&mut plan.seed, args.seed);
        let is_drawn_anew = args.schedule.is_none() && (!from_file || args.profile.is_some());
        if is_drawn_anew {
            follow_typed_election(&mut plan, args)?;
        }
        set(&mut plan.duration_ms, time_ms);
        if plan.maelstrom.is_none()
            && plan.check.program.is_none()
            && let Some(workload) = kinds::find(&plan.workload.name)
        {
            plan.check.model = workload.model().unwrap_or_default().to_owned();
        }
        if let Some(file) = &args.schedule {
            plan.schedule = read_schedule(file)?;
            plan.faults.scenarios = None;
            plan.faults.explicit = true;
            complete(&mut plan);
        }
        versions::settle(&mut plan)?;
        let is_explicit = plan.faults.explicit && !plan.schedule.faults.is_empty();
        if is_explicit {
            refuse_rhythm(args)?;
        } else {
            scenarios::overlay(&mut plan, args, time_ms)?;
        }
        if !is_explicit && (!from_file || schedule_inputs != self::schedule_inputs(&plan)) {
            // Discard the stale schedule and validate the rest before generating a new one.
            plan.schedule = Schedule::default();
            plan.validate_from(Origin::Run)?;
            draw(&mut plan)?;
        }
        if !plan.disk_faults && plan.faults.kinds.keys().any(|kind| kind.needs_disk()) {
            plan.disk_faults = true;
            if plan.faults.profile == Profile::Explore && !plan.faults.required {
                plan.enable_disks(args.disk);
            }
        }
        if args.disk.is_some() && !plan.disk_faults {
            let error = PlanError::new("--disk: the nodes have no disks of their own in this run");
            return Err(error.with_hint("add --disk-faults, or --faults with a fault of disks"));
        }
        plan.validate_from(Origin::Run)?;
        plan.refuse_excluded_reordering()?;
        Ok(plan)
    }

    /// Returns why the user rules a kind of fault out, if so. Scenarios and the first failover hit the
    /// main group with any kind of the run.
    pub(super) fn why_excluded(&self, kind: Kind) -> Option<String> {
        if self.faults.excluded.contains(&kind) {
            return Some("--exclude names it".to_owned());
        }
        let definition = self.system.definition().ok()?;
        let of_group = || definition.as_group()?.faults.exclude.get(&kind);
        definition
            .faults
            .exclude
            .get(&kind)
            .or_else(of_group)
            .cloned()
    }

    /// Like [`Plan::why_excluded`], but any group's exclusion counts.
    pub(crate) fn why_excluded_anywhere(&self, kind: Kind) -> Option<String> {
        self.why_excluded(kind).or_else(|| {
            let definition = self.system.definition().ok()?;
            let mut groups = definition.groups.values();
            groups.find_map(|group| group.faults.exclude.get(&kind).cloned())
        })
    }

    /// Disables fault-injecting disks unless the schedule or a required fault needs them.
    pub(crate) fn drop_unused_disks(&mut self) {
        let drawn = self.schedule.faults.iter().map(|fault| fault.action.kind());
        let mut kinds = drawn.chain(self.faults.must_have.iter().copied());
        if !kinds.any(|kind| kind.needs_disk())
            && self.schedule.awaited_operations().is_empty()
            && self.images.is_none()
        {
            self.disk_faults = false;
            self.disk = DiskModel::default();
            self.faults.kinds.retain(|kind, _| !kind.needs_disk());
        }
    }

    /// Replaces the plan's schedule with an explicit one, given as TOML.
    ///
    /// # Errors
    /// Fails if the schedule is malformed or the resulting plan is invalid.
    pub fn set_schedule(&mut self, text: &str) -> Result<(), PlanError> {
        let read: ScheduleFile = parse::toml(text)?;
        self.schedule = read.schedule;
        self.faults.scenarios = None;
        self.faults.explicit = true;
        complete(self);
        self.disk_faults |= self.faults.kinds.keys().any(|kind| kind.needs_disk());
        versions::settle(self)?;
        self.validate()
    }

    /// Copies the plan with a new seed. Regenerates the schedule unless it is explicit.
    pub fn reseed(&self, seed: u64) -> Result<Plan, PlanError> {
        let mut plan = Plan {
            seed,
            ..self.clone()
        };
        if !plan.faults.explicit || plan.schedule.faults.is_empty() {
            draw(&mut plan)?;
        }
        Ok(plan)
    }
}

/// Resolves the system that a plan file names and applies its defaults.
pub(super) fn follow_system(plan: &mut Plan, text: &str, file: &Path) -> Result<(), PlanError> {
    if plan.maelstrom.is_some() {
        // Maelstrom programs have no system definition.
        return Ok(());
    }
    if let Some(definition) = &mut plan.system.definition {
        Arc::make_mut(definition).offer_workloads();
    } else {
        let name = plan.system.name.clone();
        let base = file.parent().unwrap_or(Path::new(""));
        plan.system.choose(&name, base)?;
        if plan.system.here.is_some() && plan.check.accepted.is_empty() {
            plan.check.accepted = Accepted::beside(&base.join(name))?;
        }
    }
    let Ok(definition) = plan.system.definition() else {
        // `validate` reports the unknown system.
        return Ok(());
    };
    if !parse::has_field(text, "system.nodes") {
        match plan.system.hosts.len() {
            0 => plan.system.set_nodes(None),
            _ => plan.system.fit_nodes_to_hosts(),
        }
    }
    // A stored plan leaves the strict model out.
    if !parse::has_field(text, "disk") && !plan.disk_faults {
        plan.follow_declared_disk();
    }
    plan.system.docker = plan.system.docker.take().or(definition.image.clone());
    if !parse::has_field(text, "workload.name") {
        plan.workload.name = definition.usual_workload().to_owned();
    }
    if let Some(tests) = &mut plan.tests {
        let folder = file.with_file_name("").join(&tests.folder);
        tests.folder = std::path::absolute(Path::new(".").join(&folder)).unwrap_or(folder);
        if plan.workload.clients == 0 || !parse::has_field(text, "workload") {
            plan.leave_out_clients();
        }
    }
    Ok(())
}

/// Draws the schedule of a plan file that has none. Its faults would otherwise be skipped silently.
pub(super) fn draw_for_file(plan: &mut Plan, text: &str) -> Result<(), PlanError> {
    if !parse::has_field(text, "faults.kinds") {
        plan.faults.kinds = Kind::of_profile(plan.faults.profile);
    }
    super::explored::narrow(plan);
    exclude_kinds(plan)?;
    let is_timed = |field: &&str| parse::has_field(text, field);
    let timed = ["duration_ms", "faults.interval_ms", "faults.duration_ms"];
    if let Some(election_ms) = plan.election_ms().filter(|_| !timed.iter().any(is_timed)) {
        plan.follow_election(election_ms);
    }
    draw(plan)
}

/// Fits the times to the election timeout, except those that the user typed.
fn follow_typed_election(plan: &mut Plan, args: &PlanArgs) -> Result<(), PlanError> {
    let typed = args.scenarios.election_timeout;
    typed.map_or(Ok(()), scenarios::validate_typed_election)?;
    let Some(election_ms) = typed.or(plan.election_ms()) else {
        return Ok(());
    };
    let duration_ms = plan.duration_ms;
    plan.follow_election(election_ms);
    if args.plan.is_some() {
        plan.duration_ms = duration_ms;
    }
    set(&mut plan.faults.interval_ms, args.fault_interval);
    set(&mut plan.faults.duration_ms, args.fault_duration);
    Ok(())
}

/// Fills in the unspecified parts of an explicit schedule and records its fault kinds.
pub(super) fn complete(plan: &mut Plan) {
    if let Some(program) = plan.check.program.take() {
        plan.check.set_program(program);
    }
    plan.schedule
        .complete(plan.seed, &plan.system.fault_groups());
    if plan.faults.explicit && !plan.schedule.faults.is_empty() {
        let kinds = plan.schedule.faults.iter().map(|fault| fault.action.kind());
        plan.faults.kinds = kinds.map(|kind| (kind, 1)).collect();
        plan.faults.required = true;
    }
    plan.disk_faults |= !plan.schedule.awaited_operations().is_empty() || plan.images.is_some();
}

/// `[[schedule]]` tables, and nothing else.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ScheduleFile {
    schedule: Schedule,
}

/// Builds a recipe's plan from options of `run`. A non-empty `schedule` replaces the generated one,
/// and `time_ms` overrides the duration.
///
/// # Errors
/// Fails if the options or the schedule are invalid.
pub(crate) fn of_options(
    options: &[&str],
    schedule: &str,
    time_ms: Option<u64>,
    seed: u64,
) -> basics::Result<Plan> {
    let args = parse_options(options)?;
    let mut plan = Plan::make(&args.plan, time_ms.or(args.time), seed)?;
    if !schedule.is_empty() {
        plan.set_schedule(schedule)?;
    }
    Ok(plan)
}

/// Parses options of `run`.
pub(crate) fn parse_options(options: &[&str]) -> basics::Result<RunArgs> {
    crate::options::parse("run", options.iter().copied())
}

/// Reads a file of `[[schedule]]` tables.
fn read_schedule(file: &Path) -> Result<Schedule, PlanError> {
    let text = basics::read_text(file).map_err(|error| {
        PlanError::new(format!("failed to read the schedule: {error}")).in_file(file, None)
    })?;
    let read: ScheduleFile = parse::toml(&text).map_err(|error| {
        let line = error.line;
        error.in_file(file, line)
    })?;
    Ok(read.schedule)
}

/// Rejects fault generation options, which have no effect on an explicit schedule.
fn refuse_rhythm(args: &PlanArgs) -> Result<(), PlanError> {
    let typed = [
        ("--profile", args.profile.is_some()),
        ("--scenarios", args.scenarios.scenarios.is_some()),
        (
            "--election-timeout",
            args.scenarios.election_timeout.is_some(),
        ),
        ("--faults", args.faults.is_some()),
        ("--fault-interval", args.fault_interval.is_some()),
        ("--fault-duration", args.fault_duration.is_some()),
        ("--fault-overlap", args.fault_overlap.is_some()),
    ];
    match typed.iter().find(|(_, typed)| *typed) {
        None => Ok(()),
        Some((option, _)) => Err(PlanError::new(format!(
            "{option} controls how faults are generated, but the schedule is written by hand"
        ))
        .with_hint(
            "leave the option out, or the schedule; `explicit = false` under [faults] in a plan \
             file lets its schedule be regenerated",
        )),
    }
}

/// Returns the inputs of schedule generation.
fn schedule_inputs(plan: &Plan) -> impl PartialEq + use<> {
    (
        plan.seed,
        plan.duration_ms,
        plan.system.nodes.clone(),
        plan.system.group.clone(),
        plan.system.versions.len(),
        plan.faults.clone(),
        plan.schedule
            .faults
            .iter()
            .any(|fault| fault.targets_get.is_some())
            && plan.steers_clients(),
        (plan.schedule.faults.iter()).any(|fault| fault.operations.is_some())
            && plan.has_independent_operations(),
    )
}

/// Generates the plan's schedule. Skips fault kinds that need more nodes, unless the user requested
/// them.
pub(crate) fn draw(plan: &mut Plan) -> Result<(), PlanError> {
    plan.require_faults_of_files()?;
    let (ways, undrawn) = (plan.ways_to_fail_over(), plan.clone());
    let groups = plan.system.fault_groups();
    let main = groups.iter().find(|it| it.is_main);
    plan.schedule = loop {
        let mut kinds = plan.faults.kinds.clone();
        let is_upgraded = kinds.remove(&Kind::Upgrade).is_some();
        let (nodes, rhythm) = (main.map_or(&[][..], |it| &it.nodes), plan.faults.rhythm());
        let mut draw = Draw::new(plan.seed, &kinds, nodes, plan.duration_ms, rhythm);
        draw.groups = &groups;
        draw.rejoins_empty = undrawn.rejoins_empty();
        let mut drawn = match &mut plan.faults.scenarios {
            Some(scenarios) => scenarios.draw(&draw, &undrawn),
            None => Schedule::draw_with_failover(&draw, ways),
        };
        if let (Ok(schedule), true) = (&mut drawn, is_upgraded) {
            // One upgrade for each later version.
            let upgrades = plan.system.versions.len().saturating_sub(1);
            schedule
                .add_upgrades(&draw, upgrades as u64)
                .map_err(|error| PlanError::new(error.to_string()))?;
        }
        match drawn {
            Err(DrawError::Impossible { kind, .. }) if !plan.faults.are_asked_for() => {
                plan.faults.kinds.remove(&kind);
            }
            drawn => break drawn.map_err(|error| PlanError::new(error.to_string()))?,
        }
    };
    plan.schedule.complete(plan.seed, &groups);
    let (spares_history, mut offers) = (
        plan.spares_history(),
        plan.drawn_commands().into_iter().cycle(),
    );
    let crashes = plan.crashes();
    let lacks_learners = plan.system.definition().is_ok_and(|it| !it.has_learners());
    for fault in &mut plan.schedule.faults {
        match &mut fault.action {
            Action::CrashPoint(point) if !crashes.contains(&point.crash) => {
                (point.crash, point.reorder) = (CrashKind::Kill, None);
            }
            Action::MemberChange(change) if lacks_learners => change.learner = false,
            // Without a name it would take its turn among all commands.
            Action::Command(command) if spares_history && command.name.is_empty() => {
                command.name.extend(offers.next().map(|offer| offer.name));
            }
            _ => {}
        }
    }
    if let Some(options) = &plan.maelstrom {
        for_maelstrom::shape_partitions(&mut plan.schedule, options.partitions);
    }
    plan.faults.explicit = false;
    Ok(())
}

/// Removes the fault kinds that the system definition excludes. Fails if one was requested by name.
fn exclude_kinds(plan: &mut Plan) -> Result<(), PlanError> {
    let Ok(definition) = plan.system.definition() else {
        // `validate` reports the unknown system.
        return Ok(());
    };
    for kind in &Vec::from_iter(plan.faults.kinds.keys().copied()) {
        if let Some(reason) = plan.why_excluded(*kind)
            && plan.faults.kinds.remove(kind).is_some()
            && plan.faults.required
        {
            let name = &definition.name;
            let error = PlanError::new(format!("{name} takes no fault {kind}: {reason}"));
            return Err(error.with_hint(format!("leave out {kind}")));
        }
    }
    let faults = &plan.faults;
    let lacks = |kind: &&Kind| !faults.kinds.contains_key(kind);
    match faults.must_have.iter().find(lacks) {
        None => Ok(()),
        Some(kind) => {
            let why = kind
                .why_left_out()
                .map_or_else(String::new, |why| format!(", since {why}"));
            let error = PlanError::new(format!("--require {kind}: the run has no such fault{why}"));
            Err(error.with_hint("--faults or --profile say which it has"))
        }
    }
}
