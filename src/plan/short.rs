//! A plan as TOML without its defaults, for people to read and edit.

use std::collections::BTreeMap;

use toml::{Table, Value};

use super::format::Plan;

/// The fields whose defaults depend on the system or may change.
const ALWAYS: [&str; 3] = ["version", "name", "nodes"];

impl Plan {
    pub(crate) fn to_short_toml(&self) -> String {
        let short = || {
            let (mut own, usual) = (
                Table::try_from(self.sealed().0).ok()?,
                Table::try_from(Plan::default()).ok()?,
            );
            own.remove("schedule");
            own.retain(|key, value| match (value, usual.get(key)) {
                (Value::Table(section), Some(Value::Table(usual))) => {
                    // An explicit schedule implies its kinds.
                    let is_implied = |key: &str| {
                        self.faults.explicit
                            && !self.schedule.faults.is_empty()
                            && ["kinds", "required"].contains(&key)
                    };
                    section.retain(|key, value| {
                        ALWAYS.contains(&key) || usual.get(key) != Some(value) && !is_implied(key)
                    });
                    !section.is_empty()
                }
                (value, usual) => ALWAYS.contains(&key) || usual != Some(value),
            });
            let schedule = toml::to_string(&BTreeMap::from([("schedule", &self.schedule)])).ok()?;
            // An empty list is a plain key, which must come before the tables.
            Some(if self.schedule.faults.is_empty() {
                format!("{schedule}{own}")
            } else {
                format!("{own}\n{schedule}")
            })
        };
        short().unwrap_or_else(|| self.to_toml())
    }
}
