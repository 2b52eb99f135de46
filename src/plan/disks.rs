//! The model that the nodes' disks follow, and whether a power loss may reorder their writes.

use faults::kinds::{Action, CrashKind, Kind};
use faults::target::{DiskModel, Reordering};
use seeds::{Purpose, Stream};
use systems::definition::Disk;

use super::PlanError;
use super::format::Plan;

impl Plan {
    /// Returns the disks that the definition says its system must survive.
    pub(crate) fn declared_disk(&self) -> Option<DiskModel> {
        Some(match self.system.definition().ok()?.disk? {
            Disk::Ext4 => DiskModel::Ext4,
            _ => DiskModel::Strict,
        })
    }

    /// Gives the nodes disks that no option asks for. Unless the user has chosen a model, they are
    /// no stricter than a common file system.
    pub(super) fn enable_disks(&mut self, typed: Option<DiskModel>) {
        self.disk_faults = true;
        self.disk = typed.or(self.declared_disk()).unwrap_or(DiskModel::Ext4);
    }

    /// Follows the definition, if it declares a model.
    pub(crate) fn follow_declared_disk(&mut self) {
        self.disk = self.declared_disk().unwrap_or(self.disk);
    }

    /// Returns the exclusion that rules out reordered writes, and its reason. They need a power loss,
    /// and can leave a write in part.
    pub(crate) fn why_no_reordering(&self) -> Option<(Kind, String)> {
        let excluded = |kind| Some((kind, self.why_excluded_anywhere(kind)?));
        excluded(Kind::PowerLoss).or_else(|| excluded(Kind::TornWrite))
    }

    /// Refuses a schedule that reorders the writes of a system that excludes that.
    pub(super) fn refuse_excluded_reordering(&self) -> Result<(), PlanError> {
        let reorders = (self.schedule.faults.iter()).any(
            |fault| matches!(&fault.action, Action::CrashPoint(point) if point.reorder.is_some()),
        );
        match reorders.then(|| self.why_no_reordering()).flatten() {
            None => Ok(()),
            Some((kind, reason)) => {
                let name = &self.system.name;
                let error =
                    format!("{name} takes no reordered writes, since it excludes {kind}: {reason}");
                Err(PlanError::new(error).with_hint("leave out `reorder`"))
            }
        }
    }

    /// Lets half of the crash points that cut the power reorder the writes.
    pub(crate) fn draw_reorderings(&mut self) {
        if self.why_no_reordering().is_some() {
            return;
        }
        let mut stream = Stream::new(self.seed, Purpose::Campaign, 6);
        for fault in &mut self.schedule.faults {
            if let Action::CrashPoint(point) = &mut fault.action
                && point.crash == CrashKind::PowerLoss
                && stream.chance(1, 2)
            {
                point.reorder = stream.pick(Reordering::ALL).copied();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn read(text: &str) -> Plan {
        toml::from_str(text).unwrap()
    }

    #[test]
    fn each_model_is_stored_under_its_name() {
        for (line, kind) in [
            ("disk = \"ext4\"\n", DiskModel::Ext4),
            ("disk = \"ordered\"\n", DiskModel::Ordered),
            ("", DiskModel::Strict),
        ] {
            let plan = read(line);
            let stored = plan.to_toml();
            let lines = stored.split_inclusive('\n');
            assert_eq!(
                String::from_iter(lines.filter(|line| line.starts_with("disk ="))),
                line
            );
            assert_eq!((plan.disk, read(&stored)), (kind, plan));
        }
    }

    #[test]
    fn the_definition_chooses_the_model_unless_an_option_does() {
        use DiskModel::{Ext4, Strict};
        let undeclared = "--system examples/rafts/pysyncobj/system.toml";
        for (options, expected) in [
            ("--system etcd --faults power-loss", Ext4),
            ("--system etcd --faults power-loss --disk strict", Strict),
            ("--profile explore", Strict),
            ("--profile explore --disk ext4", Ext4),
            (&format!("{undeclared} --faults disk-full"), Strict),
            (&format!("{undeclared} --profile explore"), Ext4),
        ] {
            let words = Vec::from_iter(options.split(' '));
            let plan = crate::plan::of_options(&words, "", None, 1).unwrap();
            assert_eq!(plan.disk, expected, "{options}");
        }
    }

    #[test]
    fn a_plan_file_that_has_disks_keeps_its_model() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let words = ["--plan", file.path().to_str().unwrap(), "--disk-faults"];
        for (line, expected) in [
            ("disk_faults = true", DiskModel::Strict),
            ("disk = 'strict'", DiskModel::Strict),
            ("disk_faults = false", DiskModel::Ext4),
        ] {
            std::fs::write(&file, format!("{line}\nsystem.name = 'etcd'")).unwrap();
            let plan = crate::plan::of_options(&words, "", None, 1).unwrap();
            assert_eq!(plan.disk, expected, "{line}");
        }
    }

    #[test]
    fn power_losses_are_reordered_in_every_way_unless_the_system_excludes_it() {
        let point = "{ fault = 'crash-point', at = '1s', for = '1s' }, ";
        let mut plan = read(&format!("schedule = [{}]", point.repeat(200)));
        let drawn = |mut plan: Plan| {
            plan.draw_reorderings();
            let patterns = plan
                .schedule
                .faults
                .iter()
                .map(|fault| match &fault.action {
                    Action::CrashPoint(point) => point.reorder,
                    _ => unreachable!(),
                });
            (BTreeSet::from_iter(patterns), plan)
        };
        let (patterns, mut reordered) = drawn(plan.clone());
        assert_eq!(patterns.len(), Reordering::ALL.len() + 1);
        assert!(reordered.refuse_excluded_reordering().is_ok());
        for kind in [Kind::PowerLoss, Kind::TornWrite] {
            let mut definition = (*Plan::default().system.definition().unwrap()).clone();
            definition.faults.exclude.insert(kind, "no reason".into());
            plan.system.definition = Some(definition.into());
            assert_eq!(drawn(plan.clone()).0, [None].into());
            reordered.system = plan.system.clone();
            let refusal = reordered.refuse_excluded_reordering().unwrap_err();
            assert!(refusal.to_string().contains("no reason"), "{refusal}");
        }
    }
}
