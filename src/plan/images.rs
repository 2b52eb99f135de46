//! The part of a plan that asks for crash images: the run's disks are recorded, and nodes are then
//! started on what a crash would have left.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use faults::kinds::Kind;
use faults::target::{FileAccess, Reordering};
use serde::{Deserialize, Serialize};
use workloads::Workload;
use workloads::kinds::Draws;

use super::format::Plan;
use super::options::PlanArgs;
use super::{PlanError, SandboxMode};

/// The faults of a tour.
pub(crate) const TOUR_KINDS: [Kind; 4] =
    [Kind::Kill, Kind::Restart, Kind::Partition, Kind::Command];
/// The rate that stands in for an unlimited one, which would fill the recording before the tour ends.
const TOUR_RATE_PER_S: u64 = 500;

/// Which crash images a run boots once it has turned out valid.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImagePlan {
    /// No image is booted after this time, but one always is.
    #[serde(default)]
    pub time_ms: u64,
    /// Whether the run is undecided if its images cannot be judged.
    #[serde(default)]
    pub required: bool,
    /// If set, only the images most like these are booted. A second window lies in the recovery from
    /// the first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub windows: Vec<Window>,
    /// Whether more are booted after a violation, as in a campaign.
    #[serde(skip)]
    pub keeps_going: bool,
    /// Whether the nodes need so much processor time to start that only a few may do so at once.
    #[serde(skip)]
    pub is_heavy: bool,
    /// What the earlier runs of a campaign have booted.
    #[serde(skip)]
    pub earlier: Booted,
}

/// How the node of an image crashed. Its peers are killed.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ImageCrash {
    #[strum(to_string = "a kill")]
    Kill,
    #[strum(to_string = "a power loss")]
    PowerLoss,
    #[strum(to_string = "a torn write")]
    TornWrite,
}

/// The time between two file operations of a node, in terms that fit any recording of the system.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Window {
    pub crash: ImageCrash,
    /// Which unsynced changes survive a power loss. By default none does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reorder: Option<Reordering>,
    /// The change that `all-but-one` loses, counted back from the crash. The last one is 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost: Option<u64>,
    pub after: FileAccess,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<FileAccess>,
    pub activity: Activity,
    /// Whether a fault was in force on another node.
    #[serde(default)]
    pub degraded: bool,
    /// A checksum of the kinds of files in the folder.
    #[serde(default)]
    pub shape: u32,
    /// Whether the node starts before its peers, and must stay up without them.
    #[serde(default)]
    pub alone: bool,
}

/// What a node was doing.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Activity {
    #[strum(to_string = "in its first start")]
    FirstStart,
    #[strum(to_string = "in a clean stop")]
    Stop,
    #[strum(to_string = "after a restart")]
    Restart,
    #[strum(to_string = "during the command `{0}`")]
    Command(String),
    #[strum(to_string = "under a fault")]
    Fault,
    #[strum(to_string = "while it caught up")]
    CatchUp,
    #[strum(to_string = "in an election")]
    Election,
    #[strum(to_string = "while it led")]
    Leading,
    #[strum(to_string = "while it served")]
    Serving,
}

impl fmt::Display for Window {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.crash {
            ImageCrash::TornWrite => write!(f, "a power loss that tears `{}`", self.after)?,
            _ if self.reorder.is_some() => {
                write!(
                    f,
                    "a power loss that reorders writes after `{}`",
                    self.after
                )?;
            }
            crash => write!(f, "{crash} after `{}`", self.after)?,
        }
        (self.before.iter()).try_for_each(|next| write!(f, ", before `{next}`"))?;
        write!(f, ", {}", self.activity)
    }
}

/// What became of the images of some runs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Booted {
    pub recorded: Classes,
    pub alone: Classes,
    /// Those booted with peers and clients. A single node needs no peers for that.
    pub served: Classes,
    /// Whether one of those, that of a power loss, has passed.
    #[serde(skip)]
    pub has_lost_power: bool,
    /// How many images failed.
    pub failed: u64,
    /// The kinds of files whose unsynced data a failed image needed to lose.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub missing_syncs: BTreeSet<BTreeSet<String>>,
    /// The classes of the failed images, by crash and kind of operation. All reorderings count as one crash.
    /// The ways in which their nodes exited alone are classes too.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub failed_classes: BTreeSet<u32>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unconfirmed: Vec<Unconfirmed>,
    /// What limits the result, as sentences.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub remarks: BTreeSet<String>,
    /// Why no image can be judged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<String>,
    /// Whether that is because boots have failed, and not because there was nothing to boot.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_blocked: bool,
}

/// An image that failed when no time was left for its control or its second try.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Unconfirmed {
    pub window: Window,
    pub why: String,
}

/// Some images, and the checksums of the classes that they fall into.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Classes {
    pub images: u64,
    /// By the kind of operation alone.
    pub kinds: BTreeSet<u32>,
    /// By the crash together with that kind, with the shape, or with kind and activity.
    pub classes: BTreeSet<u32>,
}

impl Classes {
    fn add(&mut self, other: &Classes) {
        self.images = self.images.saturating_add(other.images);
        self.kinds.extend(&other.kinds);
        self.classes.extend(&other.classes);
    }
}

impl Booted {
    pub(crate) fn of_all<'a>(runs: impl Iterator<Item = &'a Booted>) -> Self {
        let mut all = Booted::default();
        runs.for_each(|booted| all.add(booted));
        all
    }

    fn add(&mut self, other: &Booted) {
        self.recorded.add(&other.recorded);
        self.alone.add(&other.alone);
        self.served.add(&other.served);
        self.failed = self.failed.saturating_add(other.failed);
        self.missing_syncs.extend(other.missing_syncs.clone());
        self.failed_classes.extend(&other.failed_classes);
        self.unconfirmed.extend(other.unconfirmed.clone());
        self.remarks.extend(other.remarks.clone());
        self.obstacle = self.obstacle.take().or(other.obstacle.clone());
        self.is_blocked |= other.is_blocked;
    }

    /// Says what went wrong without a verdict, if anything did, and then what to do.
    pub(crate) fn objection(&self) -> Option<(String, String)> {
        if let Some(why) = self.obstacle.as_ref().filter(|_| self.is_blocked) {
            let hint = "to do without crash images, pass --exclude crash-point";
            return Some((
                format!("no crash image could be judged: {why}"),
                hint.to_owned(),
            ));
        }
        let Unconfirmed { window, why } = self.unconfirmed.first()?;
        let count = self.unconfirmed.len();
        let why = format!(
            "crash images: {count} failed too late to be confirmed, the first on {window}: {why}"
        );
        Some((why, "a longer --time".to_owned()))
    }

    /// Says how much was booted, of how much. Says nothing if nothing was recorded.
    pub(crate) fn lines(&self) -> Vec<String> {
        let all = &self.recorded;
        let ways = [("alone", &self.alone), ("with clients", &self.served)];
        let counts = ways.into_iter().filter(|(_, booted)| booted.images > 0);
        let counts = counts.map(|(how, booted)| {
            format!(
                "{} of {} booted {how}, for {} of {} kinds of file operation and {} of {} classes",
                booted.images,
                all.images,
                booted.kinds.len(),
                all.kinds.len(),
                booted.classes.len(),
                all.classes.len()
            )
        });
        let failed = (self.failed > 0).then(|| format!("{} failed", self.failed));
        let obstacle = (self.obstacle.iter()).map(|why| format!("not judged, because {why}"));
        let lines = counts.chain(failed).chain(self.remarks.clone());
        Vec::from_iter((lines.chain(obstacle)).map(|line| format!("crash images: {line}")))
    }
}

impl Plan {
    /// Returns why no node could be started on the data of another run, if so.
    pub(crate) fn why_no_images(&self) -> Option<&'static str> {
        let Some(definition) = self.local_definition() else {
            return Some("its nodes are not those of a definition on this machine");
        };
        let reads_keys_back = self.workload_kind().is_some_and(|workload| {
            let has_keys = matches!(
                workload.draws,
                Draws::Mixed(_) | Draws::KvAll | Draws::ByWeight { has_keys: true, .. }
            );
            has_keys && workload.has_pure_reads()
        });
        let obstacles = [
            (
                self.sandbox == SandboxMode::Plain,
                "plain mode has no disks of its own",
            ),
            (self.deterministic.is_some(), "the run is deterministic"),
            (self.tests.is_some(), "the run has tests of its own"),
            (
                self.system.versions.len() > 1,
                "the run has several versions",
            ),
            (!definition.groups.is_empty(), "the system has groups"),
            (
                self.why_excluded(Kind::Kill).is_some(),
                "the system takes no kills",
            ),
            (
                self.captures_at_start(),
                "the clients need what the steps of [start] capture",
            ),
            (
                definition.start.one_by_one && self.system.nodes.len() > 1,
                "the nodes start one by one (hint: --nodes 1)",
            ),
            (
                !reads_keys_back,
                "the workload cannot go on with new keys (hint: --workload register, kv, set, append or counter)",
            ),
        ];
        (obstacles.into_iter()).find_map(|(is_there, why)| is_there.then_some(why))
    }

    /// Returns the seed of the preload, if the run can start on one that another has made.
    pub(crate) fn shared_preload(&self) -> Option<u64> {
        (self.workload.preload_seed).filter(|_| {
            self.workload.preload_updates > 0
                && self.why_no_images().is_none()
                // These need the first start.
                && self.images.is_none()
                && !self.schedule.disturbs_first_start()
        })
    }

    /// Makes the run end as soon as the cluster has served, without any fault.
    pub(crate) fn only_serve(&mut self) {
        (self.schedule, self.duration_ms) = (Default::default(), 1);
        self.faults.kinds.clear();
        self.faults.must_have.clear();
        // Faults that it copies with a history were judged in their own run.
        self.faults.liveness_limit_ms = Some(0);
        self.check.availability = None;
    }

    pub(super) fn require_images(&self) -> Result<(), PlanError> {
        let refusal = |why| {
            Err(PlanError::new(format!(
                "no crash images can be made: {why}"
            )))
        };
        self.why_no_images().map_or(Ok(()), refusal)
    }

    /// Returns how the node of an image may crash.
    pub(crate) fn image_crashes(&self) -> Vec<ImageCrash> {
        let kinds = [
            (ImageCrash::Kill, Kind::Kill),
            (ImageCrash::PowerLoss, Kind::PowerLoss),
            (ImageCrash::TornWrite, Kind::TornWrite),
        ];
        let allowed =
            (kinds.into_iter()).take_while(|(_, kind)| self.why_excluded(*kind).is_none());
        allowed.map(|(crash, _)| crash).collect()
    }

    /// Makes the run record its disks, and boot images for so long afterwards.
    pub(crate) fn boot_images(&mut self, images: ImagePlan, typed: &PlanArgs) {
        if !self.disk_faults {
            self.enable_disks(typed.disk);
        }
        if self.workload.rate_per_s == 0 && typed.rate.is_none() {
            self.workload.rate_per_s = TOUR_RATE_PER_S;
        }
        self.images = Some(images);
    }

    /// Refuses `--scenarios crash-images` where it is impossible. If that is all that was asked for, the
    /// run gets the faults of a tour.
    pub(crate) fn prepare_tour(
        &mut self,
        typed: &PlanArgs,
        is_only_one: bool,
    ) -> Result<(), PlanError> {
        self.require_images()?;
        if is_only_one && typed.faults.is_none() && typed.profile.is_none() && typed.plan.is_none()
        {
            let is_possible = |kind: &Kind| match kind {
                _ if self.why_excluded(*kind).is_some() => false,
                Kind::Command => !self.drawn_commands().is_empty(),
                Kind::Partition => self.system.nodes.len() > 1,
                _ => true,
            };
            let kinds = TOUR_KINDS.into_iter().filter(is_possible);
            self.faults.kinds = BTreeMap::from_iter(kinds.map(|kind| (kind, 1)));
            // At fixed times, a restart would often find its node killed.
            self.faults.overlap_max = 1;
        }
        Ok(())
    }
}
