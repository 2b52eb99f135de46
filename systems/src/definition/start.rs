//! How a cluster is started, and how its nodes are started again.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Extract, On, Probe, Test};

/// How the cluster is started. Each step is a table, or just a command as an array of strings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Start {
    /// Whether each node must be ready before the next is prepared and started.
    pub one_by_one: bool,
    /// Steps that run once, before any node's files are written.
    #[serde(with = "listed", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(with = "Vec<listed::Listed>"))]
    pub(crate) before: Vec<StartStep>,
    /// Steps that run after every start of a node. The node is ready only once they have succeeded.
    /// A step that fails is retried.
    #[serde(with = "listed", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(with = "Vec<listed::Listed>"))]
    pub each: Vec<StartStep>,
    /// Steps that run once when all nodes are ready.
    #[serde(with = "listed", skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(with = "Vec<listed::Listed>"))]
    pub bootstrap: Vec<StartStep>,
}

/// When a step runs, in the order of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Moment {
    /// `start.before`.
    Before,
    /// `start.each`.
    Each,
    /// `start.bootstrap`.
    Bootstrap,
}

impl Moment {
    pub(crate) const ALL: [Moment; 3] = [Moment::Before, Moment::Each, Moment::Bootstrap];

    /// Returns its field in `[start]`.
    pub fn name(self) -> &'static str {
        match self {
            Moment::Before => "before",
            Moment::Each => "each",
            Moment::Bootstrap => "bootstrap",
        }
    }
}

impl Start {
    /// Returns the steps of one moment.
    pub fn steps(&self, moment: Moment) -> &[StartStep] {
        match moment {
            Moment::Before => &self.before,
            Moment::Each => &self.each,
            Moment::Bootstrap => &self.bootstrap,
        }
    }

    /// Returns all steps in the order of a run, each with its moment and its index there.
    pub fn all_steps(&self) -> impl Iterator<Item = (Moment, usize, &StartStep)> {
        Moment::ALL.into_iter().flat_map(|moment| {
            let steps = self.steps(moment).iter().enumerate();
            steps.map(move |(at, step)| (moment, at, step))
        })
    }
}

/// A step of the start. It has either `command` or `ask`, and runs where probes do.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct StartStep {
    /// A program and its arguments (templates). It must exit with status 0.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub command: Vec<String>,
    /// A request, instead of `command`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) ask: Option<Probe>,
    /// The nodes to run the step for. Defaults to all nodes in `each`, and otherwise to the first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) on: Option<On>,
    /// Only in `each`: whether to skip the step once it has succeeded for the node.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub once: bool,
    /// The step is repeated until its response passes this test.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<Test>,
    /// Parts of the response to save as `{captured.NAME}`. If the step runs for the first node
    /// only, all nodes and the client share the value. Otherwise each node gets its own.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub capture: BTreeMap<String, Extract>,
    /// The step's timeout, in milliseconds. Defaults to one minute. In `each`, it applies to each
    /// attempt.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub limit_ms: Option<u64>,
}

impl StartStep {
    pub(crate) fn of_words(command: Vec<String>) -> Self {
        StartStep {
            command,
            ..StartStep::default()
        }
    }

    /// Returns its command, if it has nothing else.
    pub(crate) fn only_words(&self) -> Option<Vec<String>> {
        let plain = StartStep::of_words(self.command.clone());
        (plain == *self).then_some(plain.command)
    }

    /// Returns its request, in whichever field it is given.
    pub fn probe(&self) -> Probe {
        let program = || Probe::Command(self.command.clone());
        self.ask.clone().unwrap_or_else(program)
    }

    /// Returns the nodes that it runs for.
    pub fn nodes(&self, moment: Moment) -> On {
        self.on.unwrap_or(match moment {
            Moment::Each => On::All,
            _ => On::First,
        })
    }
}

/// Reads and writes a step that has only a command as its words.
mod listed {
    use std::fmt;

    use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
    use serde::de::{MapAccess, SeqAccess, Visitor};
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::StartStep;

    /// A step, or only the words of its command.
    #[derive(Serialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    #[serde(untagged)]
    pub(super) enum Listed {
        Words(Vec<String>),
        Table(Box<StartStep>),
    }

    /// An untagged enum would not say which field of a table is wrong.
    struct Either(StartStep);

    impl<'de> Visitor<'de> for Either {
        type Value = Self;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a program and its arguments, or a table with `command` or `ask`")
        }

        fn visit_seq<A: SeqAccess<'de>>(self, words: A) -> Result<Self, A::Error> {
            let words = Vec::deserialize(SeqAccessDeserializer::new(words))?;
            Ok(Either(StartStep::of_words(words)))
        }

        fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<Self, A::Error> {
            StartStep::deserialize(MapAccessDeserializer::new(table)).map(Either)
        }
    }

    impl<'de> Deserialize<'de> for Either {
        fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
            from.deserialize_any(Either(StartStep::default()))
        }
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Vec<StartStep>, D::Error> {
        let steps = Vec::<Either>::deserialize(from)?;
        Ok(steps.into_iter().map(|step| step.0).collect())
    }

    pub(super) fn serialize<S: Serializer>(steps: &[StartStep], to: S) -> Result<S::Ok, S::Error> {
        to.collect_seq(steps.iter().map(|step| match step.only_words() {
            Some(words) => Listed::Words(words),
            None => Listed::Table(Box::new(step.clone())),
        }))
    }
}

/// A supervisor's policy: the node is started again after it has exited on its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Restart {
    /// Which exits cause a restart.
    pub when: RestartWhen,
    /// The time between the exit and the start, in milliseconds.
    #[cfg_attr(test, schemars(range(min = 10)))]
    pub delay_ms: u64,
    /// The number of consecutive exits that counts as a crash loop and fails the run.
    #[cfg_attr(test, schemars(range(min = 2)))]
    pub loop_exits: u64,
    /// The count of consecutive exits is reset once the node has run for this many milliseconds.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub stable_ms: u64,
}

/// Which exits cause a restart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum RestartWhen {
    /// An exit by a signal, or with a status other than 0.
    OnFailure,
    /// Every exit.
    Always,
}

impl Default for Restart {
    fn default() -> Self {
        Restart {
            when: RestartWhen::OnFailure,
            delay_ms: 500,
            loop_exits: 5,
            stable_ms: 10_000,
        }
    }
}
