//! The network rules of the agent's host: cuts and duplicates by nf_tables, the rest by netem.

use std::collections::BTreeSet;
use std::sync::Arc;

use basics::{Error, Result};
use faults::{Rule, RuleCounts, Treatment, Unavailable};

use super::{Agent, send_message};
use crate::network::bridge::{Bridge, Nft, Table};
use crate::network::entrance::Entrance;
use crate::process::bundled::is_bundled;
use crate::remote::duplicates::{self, Duplicates};
use crate::remote::ledger::{self, Note};
use crate::remote::netem::Netem;
use crate::remote::wire::{AgentMessage, Cut, HostRules};
use crate::trace::OrWarn;

/// The rules in force.
#[derive(Default)]
pub(super) struct Network {
    /// Set up at its first use.
    filter: Option<Bridge>,
    cuts: Vec<Cut>,
    duplicates: Duplicates,
    netem: Netem,
    /// The faults whose rules another program removed. They are not put back.
    ended_early: BTreeSet<u64>,
}

impl Agent {
    /// Checks that links can be cut.
    pub(super) fn try_filter(&self) -> Result<(), Unavailable> {
        self.filter(&mut self.network.lock()).map(drop)
    }

    pub(super) fn set_rules(&self, mut rules: HostRules) -> Result<()> {
        let network = &mut *self.network.lock();
        self.verify(network);
        rules
            .cuts
            .retain(|cut| !network.ended_early.contains(&cut.fault));
        rules
            .shapings
            .retain(|shaping| !network.ended_early.contains(&shaping.fault));
        if rules.cuts != network.cuts {
            let placed: Vec<_> = rules
                .cuts
                .iter()
                .map(|cut| (rule_of(cut), cut.pairs.clone()))
                .collect();
            let filter = self.filter(network)?;
            filter.set_rules(&placed)?;
            network.cuts = rules.cuts;
        }
        let shapings = rules.shapings.into_iter();
        let (copies, others) = shapings.partition(|it| duplicates::supports(it.treatment));
        let table = self.table_of_duplicates();
        network.duplicates.set(&table, copies, self.ssh_port, || {
            self.note(&Note::Table {
                name: table.clone(),
            })
        })?;
        network.netem.set(others, self.ssh_port, |device| {
            self.note(&Note::Qdisc {
                device: device.to_owned(),
            })
        })
    }

    pub(super) fn counts(&self, fault: u64) -> RuleCounts {
        let network = self.network.lock();
        let of_cut = || {
            network
                .filter
                .as_ref()
                .map(|filter| filter.rule_counts(fault))
        };
        let mut of_packets = network.netem.counts();
        of_packets.extend(network.duplicates.counts(&self.table_of_duplicates()));
        of_packets
            .remove(&fault)
            .or_else(of_cut)
            .unwrap_or_default()
    }

    /// Reports the faults whose rules are gone, as after a reload of the host's firewall.
    fn verify(&self, network: &mut Network) {
        let mut ended = network.netem.ended_early();
        ended.extend(network.duplicates.ended_early(&self.table_of_duplicates()));
        if network
            .filter
            .take_if(|filter| !filter.is_intact())
            .is_some()
        {
            // If parts of the table stay, the next cut fails and says why.
            ledger::remove_table(&self.table().name).or_warn("remove a table");
            ended.extend(network.cuts.drain(..).map(|cut| cut.fault));
        }
        for fault in ended
            .into_iter()
            .filter(|fault| network.ended_early.insert(*fault))
        {
            send_message(&AgentMessage::Disturbance(format!(
                "fault {fault} had ended early: another program removed its rules"
            )));
        }
    }

    fn table(&self) -> Table {
        Table::of_host(&self.token.replace('-', "_"), self.ssh_port)
    }

    /// The family `inet` of the other table cannot duplicate.
    fn table_of_duplicates(&self) -> String {
        format!("ip {}", self.token.replace('-', "_"))
    }

    fn filter<'a>(&self, network: &'a mut Network) -> Result<&'a Bridge, Unavailable> {
        let filter = network
            .filter
            .take()
            .map_or_else(|| self.start_filter(), Ok)?;
        Ok(network.filter.insert(filter))
    }

    fn start_filter(&self) -> Result<Bridge, Unavailable> {
        let nft = Nft::find().map_err(|_| Unavailable {
            cause: "there is no program nft, by which links are cut".into(),
            remedy: match is_bundled() {
                true => "install it here, from where containers get it (package nftables)".into(),
                false => "install it there (Debian, Ubuntu, Fedora: package nftables)".into(),
            },
        })?;
        let unavailable = |cause: Error| Unavailable {
            cause: cause.into(),
            remedy: "a kernel with nf_tables, and a program nft that is as new".into(),
        };
        self.note(&Note::Table {
            name: self.table().name,
        })
        .map_err(unavailable)?;
        Bridge::start_in(self.table(), nft, Entrance::plain())
            .map_err(|error| unavailable(error.into()))
    }
}

fn rule_of(cut: &Cut) -> Arc<Rule> {
    Arc::new(Rule {
        fault: cut.fault,
        links: Vec::new(),
        ports: cut.ports.clone(),
        treatment: Treatment::Cut {
            flap_period_ms: cut.flap_period_ms,
        },
    })
}
