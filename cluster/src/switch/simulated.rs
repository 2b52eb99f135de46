//! The switch of a deterministic run. It lives in the supervisor, and takes orders from the controller.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use basics::{Context, Error, Result};
use exact::{Packet, Request};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::state::State;
use super::{CaptureSpec, Loopback, Placed, frame};

/// What the methods of [`Switch`](super::Switch) do in an ordinary run.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Order {
    /// Each port has a name, a number and an address. The number is the seed.
    Start(Vec<(String, u8, Ipv4Addr)>, u64, Option<CaptureSpec>),
    SetRules(Vec<Placed<usize>>),
    Spare(u64, u64),
    Translate(usize, Ipv4Addr, Ipv4Addr, Vec<bool>),
    ShareLoopback(Loopback),
    Traffic,
    Counts(usize, usize),
    RuleCounts(u64),
}

impl Order {
    pub(crate) fn give<T: DeserializeOwned>(&self) -> Result<T> {
        Request::Switch(json!(self)).ask()
    }
}

/// A switch without cables. It forwards nothing until it is told to start.
#[derive(Debug, Default)]
pub struct Simulated {
    state: Option<State>,
    /// The port of each address that a host has had.
    ports: BTreeMap<Ipv4Addr, usize>,
    arrived: Vec<(usize, Packet)>,
}

/// Returns cables that end in this list.
fn into(arrived: &mut Vec<(usize, Packet)>) -> impl FnMut(usize, &[u8]) -> bool {
    |port, frame| {
        arrived.extend(frame::receive(frame).map(|packet| (port, packet)));
        true
    }
}

impl exact::Switch for Simulated {
    fn offer(&mut self, port: usize, packet: &Packet, now_ns: u64) {
        let address = match *packet.to.ip() {
            address if address.is_loopback() => self
                .behind_loopback(port, packet.to.port())
                .unwrap_or(address),
            address => address,
        };
        let to = self.ports.get(&address).filter(|to| **to != port);
        if let (Some(state), Some(to)) = (&mut self.state, to) {
            let frame = frame::build(packet);
            state.offer((port, *to), &frame, now_ns, &mut into(&mut self.arrived));
        }
    }

    fn take(&mut self, now_ns: u64) -> Vec<(usize, Packet)> {
        if let Some(state) = &mut self.state {
            state.release_due(now_ns, &mut into(&mut self.arrived));
        }
        std::mem::take(&mut self.arrived)
    }

    fn next_ns(&self) -> Option<u64> {
        self.state.as_ref()?.table.next_release_ns()
    }

    fn behind_loopback(&self, host: usize, port: u16) -> Option<Ipv4Addr> {
        self.state.as_ref()?.loopback.behind(host, port)
    }

    fn free_ports(&self, host: usize) -> Option<std::ops::Range<u16>> {
        self.state.as_ref()?.loopback.ephemeral(host)
    }

    fn answer(&mut self, request: Value, now_ns: u64) -> Result<Value> {
        let order = serde_json::from_value(request).or_failed("the switch cannot read an order")?;
        match (order, &mut self.state) {
            (Order::Start(ports, seed, capture), _) => {
                self.ports = ports.iter().map(|it| it.2).zip(0..).collect();
                let ports = ports.into_iter().map(|(name, number, _)| (name, number));
                self.state = Some(State::new(ports.collect(), seed, capture.as_ref())?);
            }
            (_, None) => return Err(Error::failed("the switch has not started")),
            (Order::SetRules(rules), Some(state)) => {
                state.set_rules(&rules, now_ns, &mut into(&mut self.arrived));
            }
            (Order::Spare(fault, packets), Some(state)) => {
                state.spared.insert(fault, packets);
            }
            (Order::Translate(port, first, current, is_outsider), Some(state)) => {
                self.ports.insert(current, port);
                state.translation.set(port, first, current, is_outsider);
            }
            (Order::ShareLoopback(loopback), Some(state)) => state.loopback = loopback,
            (Order::Traffic, Some(state)) => return Ok(json!(state.traffic)),
            (Order::Counts(from, to), Some(state)) => {
                return Ok(json!(state.table.counts(from, to)));
            }
            (Order::RuleCounts(fault), Some(state)) => {
                return Ok(json!(state.table.rule_counts(fault)));
            }
        }
        Ok(Value::Null)
    }
}
