//! Shared code for packet faults: their common parameters, and installing network rules.

use histories::Value;

use super::{Draws, Effect, FaultKind, Site, Undo};
use crate::aim::{Aim, Direction, Peers, Prepared, Role, Scope};
use crate::target::{Name, Network, Rule, RuleCounts, Target, TargetError, Treatment};

/// The most TCP or UDP ports that a fault may name.
const PORTS_MAX: usize = 64;

/// Declares the struct of a packet fault: the common fields, then its own with their defaults.
macro_rules! packet_fault {
    ($(#[$about:meta])* $name:ident $(for $peers:ident)? {
        $($(#[$field_about:meta])* $field:ident: $type:ty = $default:expr),* $(,)?
    }) => {
        $(#[$about])*
        #[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        #[serde(default, deny_unknown_fields)]
        pub struct $name {
            /// The target nodes.
            pub target: $crate::aim::Role,
            /// The peers whose traffic with the targets is affected.
            pub peers: $crate::aim::Peers,
            /// Whether to affect packets to the targets, from them, or both.
            pub direction: $crate::aim::Direction,
            /// Explicit directed links, which override the fields above. Each is `[from, to]`, with
            /// node names or `clients`.
            #[serde(skip_serializing_if = "Vec::is_empty")]
            pub links: Vec<($crate::target::Name, $crate::target::Name)>,
            /// Affects only packets to or from these TCP or UDP ports. Empty means all packets.
            #[serde(skip_serializing_if = "Vec::is_empty")]
            pub ports: Vec<u16>,
            $($(#[$field_about])* pub $field: $type,)*
        }

        impl Default for $name {
            fn default() -> Self {
                Self {
                    target: $crate::aim::Role::default(),
                    // Use the macro's `for` argument if given, otherwise the default.
                    peers: [$($crate::aim::Peers::$peers,)? $crate::aim::Peers::default()][0],
                    direction: $crate::aim::Direction::default(),
                    links: Vec::new(),
                    ports: Vec::new(),
                    $($field: $default,)*
                }
            }
        }

        impl $crate::kinds::common::packets::Scoped for $name {
            fn scope(&self) -> $crate::aim::Scope<'_> {
                $crate::aim::Scope {
                    target: self.target,
                    peers: self.peers,
                    direction: self.direction,
                    links: &self.links,
                    ports: &self.ports,
                }
            }
        }

        impl $name {
            /// Creates a fault with this scope and default parameters.
            fn drawn(scope: $crate::kinds::common::packets::DrawnScope) -> Self {
                Self {
                    target: scope.target,
                    peers: scope.peers,
                    direction: scope.direction,
                    links: scope.links,
                    ..Self::default()
                }
            }
        }
    };
}
pub(crate) use packet_fault;

/// A randomly drawn scope.
#[derive(Debug, Clone)]
pub(crate) struct DrawnScope {
    pub target: Role,
    pub peers: Peers,
    pub direction: Direction,
    pub links: Vec<(Name, Name)>,
}

impl DrawnScope {
    /// Draws a scope from the kind's own decks. Returns `None` with fewer than two nodes.
    pub(crate) fn draw(draws: &mut Draws<'_>, decks: [&'static str; 3]) -> Option<Self> {
        use Role::{All, Follower, Leader, Minority, One};
        if draws.nodes.len() < 2 {
            return None;
        }
        let [targets, peers, directions] = decks;
        let mut links = Vec::new();
        // With three nodes, no target hits one link alone.
        if draws.election_ms.is_some() && draws.fixed_target.is_none() && draws.stream.chance(1, 5)
        {
            let mut ends = draws.nodes.to_vec();
            draws.stream.shuffle(&mut ends);
            links.push((ends[0].clone(), ends[1].clone()));
        }
        Some(DrawnScope {
            links,
            target: draws.target_among(targets, &[Leader, Leader, Follower, One, Minority, All])?,
            peers: draws.deal(peers, &[Peers::Nodes, Peers::Nodes, Peers::All])?,
            direction: draws.deal(
                directions,
                &[
                    Direction::Both,
                    Direction::Both,
                    Direction::In,
                    Direction::Out,
                ],
            )?,
        })
    }
}

pub(crate) fn ports_problem(ports: &[u16]) -> Option<(&'static str, String)> {
    if ports.contains(&0) {
        return Some(("ports", "0 is not a valid port".to_owned()));
    }
    let count = ports.len();
    (count > PORTS_MAX).then(|| ("ports", format!("{count} are more than {PORTS_MAX}")))
}

/// Rejects a rate outside 1 to 1000.
pub(crate) fn permille_problem(permille: u32) -> Option<(&'static str, String)> {
    let is_share = (1..=1000).contains(&permille);
    (!is_share).then(|| ("permille", format!("{permille}, expected 1 to 1000")))
}

/// Rejects a correlation that would repeat one outcome forever.
pub(crate) fn correlation_problem(permille: u32) -> Option<(&'static str, String)> {
    (permille > 999).then(|| {
        let why = format!("{permille}, expected 0 to 999");
        ("correlation_permille", why)
    })
}

/// Rejects a duration longer than an hour.
pub(crate) fn time_problem(field: &'static str, ms: u64) -> Option<(&'static str, String)> {
    (ms > 3_600_000).then(|| (field, format!("{ms} ms is more than an hour")))
}

/// Implemented by `packet_fault!`.
pub(crate) trait Scoped {
    /// Returns the packets that the fault affects.
    fn scope(&self) -> Scope<'_>;
}

/// A fault that consists of one packet rule.
pub(crate) trait PacketFault: Scoped {
    /// Draws random parameters.
    fn draw(draws: &mut Draws<'_>) -> Option<Self>
    where
        Self: Sized;

    /// Validates the parameters specific to this kind.
    fn problem(&self) -> Option<(&'static str, String)>;

    /// Returns the action for those packets.
    fn treatment(&self) -> Treatment;

    /// Returns how many packets with payload each link delivers before a cut applies.
    fn spared_packets(&self) -> Option<u64> {
        None
    }

    /// Runs any extra action after the rule is installed, and returns its evidence.
    fn after_install(&self, _: &Prepared, _: &dyn Target) -> Vec<(Value, Value)> {
        Vec::new()
    }

    /// Returns the named counters to record as evidence.
    fn evidence(&self, counts: &RuleCounts) -> Vec<(&'static str, u64)>;

    /// Returns whether the counters show an effect.
    fn was_effective(&self, counts: &RuleCounts) -> bool {
        counts.affected > 0
    }
}

impl<T: PacketFault> FaultKind for T {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        <T as PacketFault>::draw(draws)
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        let own = PacketFault::problem(self);
        own.or_else(|| ports_problem(self.scope().ports))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Packets(self.scope())
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Clear(prepared.links.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let spare = |packets| {
            site.target
                .network()?
                .counted_cuts()?
                .spare(site.id, packets)
        };
        if let Some(Err(error)) = self.spared_packets().map(spare) {
            return not_installed(error);
        }
        let mut effect = site.impose_on_links(self.scope().ports, self.treatment());
        if let (Value::Map(evidence), true) = (&mut effect.evidence, effect.errors.is_empty()) {
            evidence.extend(self.after_install(site.prepared, site.target));
        }
        effect
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_from_links(|counts| (self.evidence(counts), self.was_effective(counts)))
    }
}

impl<'a> Site<'a> {
    /// Adds a rule for the fault's links. Its effect is unknown until packets match it.
    pub(crate) fn impose_on_links(&mut self, ports: &[u16], treatment: Treatment) -> Effect {
        let rule = Rule {
            fault: self.id,
            links: self.prepared.links.clone(),
            ports: ports.to_vec(),
            treatment,
        };
        self.holds.rules.insert(self.id, rule);
        match self.set_rules() {
            Ok(_) => Effect {
                evidence: numbers(&[("links", self.prepared.links.len() as u64)]),
                ..Effect::default()
            },
            Err(error) => {
                // The rule was not installed, and another fault's update must not install it.
                self.holds.rules.remove(&self.id);
                not_installed(error)
            }
        }
    }

    /// Removes this fault's rule. `report` names its counters and says if they show an effect.
    pub(crate) fn lift_from_links(
        &mut self,
        report: impl FnOnce(&RuleCounts) -> (Vec<(&'static str, u64)>, bool),
    ) -> Effect {
        self.holds.rules.remove(&self.id);
        match self.set_rules() {
            Ok(network) => {
                let (evidence, was_effective) = report(&network.counts(self.id));
                Effect {
                    evidence: numbers(&evidence),
                    effective: Some(was_effective),
                    errors: Vec::new(),
                }
            }
            Err(error) => Effect {
                errors: vec![error],
                ..Effect::default()
            },
        }
    }

    fn set_rules(&self) -> Result<&'a dyn Network, TargetError> {
        let network = self.target.network()?;
        let rules: Vec<Rule> = self.holds.rules.values().cloned().collect();
        network.set_rules(&rules)?;
        Ok(network)
    }
}

fn not_installed(error: TargetError) -> Effect {
    Effect {
        effective: Some(false),
        errors: vec![error],
        ..Effect::default()
    }
}

fn numbers(numbers: &[(&str, u64)]) -> Value {
    let entry = |(name, number): &(&str, u64)| {
        let number = i64::try_from(*number).unwrap_or(i64::MAX);
        ((*name).into(), number.into())
    };
    Value::Map(numbers.iter().map(entry).collect())
}

#[cfg(test)]
mod tests {
    use crate::kinds::Action;

    #[test]
    fn invalid_parameters_are_rejected_by_field() {
        let rows = [
            ("fault = 'loss'", None),
            ("fault = 'loss'\npermille = 0", Some("permille")),
            ("fault = 'loss'\npermille = 1001", Some("permille")),
            (
                "fault = 'loss'\ncorrelation_permille = 1000",
                Some("correlation_permille"),
            ),
            ("fault = 'loss'\nports = [0]", Some("ports")),
            (
                "fault = 'delay'\nmean_ms = 0\njitter_ms = 0",
                Some("mean_ms"),
            ),
            (
                "fault = 'delay'\nmean_ms = 5\njitter_ms = 6",
                Some("jitter_ms"),
            ),
            (
                "fault = 'delay'\nmean_ms = 5\njitter_ms = 6\ndistribution = 'normal'",
                None,
            ),
            ("fault = 'delay'\nmean_ms = 3600001", Some("mean_ms")),
            ("fault = 'duplicate'\napart_ms = 3600001", Some("apart_ms")),
            ("fault = 'reorder'\nhold_ms = 0", Some("hold_ms")),
            ("fault = 'corrupt'\npermille = 0", Some("permille")),
            ("fault = 'rate-limit'\nkbit_per_s = 0", Some("kbit_per_s")),
            ("fault = 'rate-limit'\nqueue_ms = 3600001", Some("queue_ms")),
            (
                "fault = 'refuse-connections'\npermille = 0",
                Some("permille"),
            ),
            ("fault = 'reset-connections'\nports = [0]", Some("ports")),
            ("fault = 'partition'\nports = [0]", Some("ports")),
            (
                "fault = 'partition'\nflap_period_ms = 3600001",
                Some("flap_period_ms"),
            ),
            ("fault = 'partition'\nshape = 'bridge'\npeers = 'all'", None),
            (
                "fault = 'partition'\nshape = 'majorities-ring'\npeers = 'all'",
                Some("peers"),
            ),
        ];
        for (text, expected) in rows {
            let action: Action = toml::from_str(text).expect(text);
            let problem = action.fault().problem();
            assert_eq!(problem.map(|(field, _)| field), expected, "{text}");
        }
        let typo = "fault = 'delay'\nmaen_ms = 5";
        let error = toml::from_str::<Action>(typo).expect_err("a typo");
        assert!(error.to_string().contains("maen_ms"), "{error}");
    }
}
