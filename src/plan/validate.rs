//! Plan validation.

use super::format::Plan;
use super::origin::{self, Origin};
use super::{NetworkBackend, PLAN_VERSION, PlanError, SandboxMode, names};

impl Plan {
    /// Checks that the plan can run. The error names the invalid field.
    pub fn validate(&self) -> Result<(), PlanError> {
        self.validate_from(Origin::File)
    }

    /// Refuses a number of nodes that this kind of run cannot have.
    pub(super) fn bound_nodes(&self, name: &str, nodes: u64) -> Result<(), PlanError> {
        let most = self.maelstrom.as_ref().map_or(31, |_| maelstrom::NODES_MAX);
        origin::bound(name, nodes, 1..=most, origin::count)
    }

    /// Like `validate`, but the error names what the user wrote.
    pub(super) fn validate_from(&self, origin: Origin) -> Result<(), PlanError> {
        if self.version != PLAN_VERSION {
            let found = self.version;
            return Err(PlanError::new(format!(
                "`version` is {found}, this build reads version {PLAN_VERSION}"
            )));
        }
        let nodes = match origin {
            Origin::File => "the length of `system.nodes`",
            _ => "the number of nodes",
        };
        self.bound_nodes(nodes, self.system.nodes.len() as u64)?;
        for group in self.system.groups().unwrap_or_default() {
            group.definition().map_or(Ok(()), |definition| {
                definition.raft_group_names(&group.options)?;
                definition.check_size(group.nodes.len())
            })?;
        }
        let tests = self.tests.clone().unwrap_or_default();
        for (field, value, range) in [
            ("duration_ms", self.duration_ms, 1..=7 * 24 * 3_600_000),
            (
                "system.log_limit_mib",
                self.system.log_limit_mib(),
                1..=1_048_576,
            ),
            (
                "workload.clients",
                self.workload.clients,
                u64::from(self.tests.is_none())..=1_000,
            ),
            ("tests.at_once", tests.at_once, 1..=100),
            ("tests.limit_ms", tests.limit_ms, 1..=86_400_000),
            (
                "workload.rate_per_s",
                self.workload.rate_per_s,
                0..=1_000_000,
            ),
            (
                "workload.rate_thousandths",
                self.workload.rate_thousandths,
                0..=999,
            ),
            ("workload.settle_ms", self.workload.settle_ms, 0..=3_600_000),
            ("workload.keys", self.workload.keys, 0..=100_000),
            (
                "workload.ops_per_key",
                self.workload.ops_per_key,
                0..=1_000_000_000,
            ),
            (
                "workload.mix.read_percent",
                self.workload.mix.read_percent.unwrap_or(0),
                0..=99,
            ),
            (
                "workload.mix.value_bytes",
                self.workload.mix.value_bytes,
                0..=100_000,
            ),
            (
                "workload.large_value_bytes",
                self.workload.large_value_bytes,
                0..=4 << 20,
            ),
            (
                "workload.preload_updates",
                self.workload.preload_updates,
                0..=10_000_000,
            ),
            ("workload.timeout_ms", self.workload.timeout_ms, 1..=600_000),
            (
                "faults.interval_ms",
                self.faults.interval_ms,
                1..=86_400_000,
            ),
            (
                "faults.duration_ms",
                self.faults.duration_ms,
                1..=86_400_000,
            ),
            (
                "faults.overlap_max",
                u64::from(self.faults.overlap_max),
                1..=1_000,
            ),
            (
                "faults.quiet_start_ms",
                self.faults.quiet_start_ms,
                0..=86_400_000,
            ),
            (
                "faults.quiet_end_ms",
                self.faults.quiet_end_ms,
                0..=86_400_000,
            ),
            (
                "faults.recovery_limit_ms",
                self.faults.recovery_limit_ms,
                0..=3_600_000,
            ),
            (
                "check.time_limit_ms",
                self.check.time_limit_ms,
                1..=86_400_000,
            ),
            (
                "check.memory_limit_mib",
                self.check.memory_limit_mib,
                1..=1_048_576,
            ),
        ] {
            origin.bound(field, value, range)?;
        }
        self.network.validate(self.sandbox)?;
        self.validate_deterministic()?;
        self.validate_symptoms()?;
        (self.images.iter()).try_for_each(|_| self.require_images())?;
        self.validate_hosts(origin)?;
        names::validate_names(self, origin)
    }

    /// Checks that a remote run has one host per node, that a container run has no hosts, and that
    /// neither uses sandbox-only features.
    fn validate_hosts(&self, origin: Origin) -> Result<(), PlanError> {
        let (hosts, nodes) = (self.system.hosts.len(), self.system.nodes.len());
        match &self.system.data_dir {
            Some(_) if hosts == 0 => {
                return Err(PlanError::new("--data-dir is for --hosts")
                    .with_hint("on this machine, the data is in the run directory: see --store"));
            }
            // A path on a Linux host, which Windows would call relative for lack of a drive.
            Some(folder) if !folder.has_root() => {
                return Err(PlanError::new("--data-dir must be an absolute path"));
            }
            None if self.system.keep_data => {
                return Err(PlanError::new("--keep-data needs --data-dir"));
            }
            _ => {}
        }
        if self.system.is_here() {
            return Ok(());
        }
        let (place, page) = match &self.system.docker {
            None => ("on hosts", "`whitewater docs hosts` says what works there"),
            Some(_) => (
                "in containers",
                "`whitewater docs hosts` says what works there",
            ),
        };
        if let Some(image) = &self.system.docker
            && (hosts > 0 || image.is_empty() || image.starts_with('-'))
        {
            let why = match hosts {
                0 => format!("{image:?} is not an image name"),
                _ => format!(
                    "{} and an image: a node runs on a host or in a container",
                    origin.name("system.hosts")
                ),
            };
            return Err(PlanError::new(why));
        }
        if hosts > 0 && hosts != nodes {
            let error = PlanError::new(format!(
                "{} has {hosts} hosts for {nodes} nodes, expected one for each",
                origin.name("system.hosts")
            ));
            return Err(error.with_hint("leave out `--nodes`, or `nodes` in the plan"));
        }
        let only_here = [
            (
                "--pcap, --network",
                self.network.backend != NetworkBackend::Switch || (self.network.pcap && hosts == 0),
            ),
            (
                "--disk-faults, or a kind of fault that needs it",
                // That profile reports them as unavailable.
                self.disk_faults && hosts == 0 && self.faults.profile != faults::Profile::Explore,
            ),
            ("--plain", self.sandbox == SandboxMode::Plain),
            (
                "upgrades, --versions, --binary VERSION=FILE",
                !self.system.versions.is_empty(),
            ),
        ];
        match only_here.iter().find(|(_, is_asked)| *is_asked) {
            None => Ok(()),
            Some((option, _)) => Err(PlanError::new(format!(
                "{option}: that is for nodes on this machine, and these run {place}"
            ))
            .with_hint(page)),
        }
    }
}
