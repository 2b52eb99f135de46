//! Gives the nodes of a network their names, and lets faults spoil lookups and addresses.

use std::iter::Cycle;
use std::net::{Ipv4Addr, SocketAddr, ToSocketAddrs};
use std::ops::RangeInclusive;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::Arc;

use faults::{TargetError, Unavailable};
use parking_lot::Mutex;

use super::links::{self, Host};
use super::{CONTROL, Entrance, Fabric, Network, names};
use crate::error::SystemCall;
use crate::switch::{Order, Switch};

/// The last bytes of the addresses that nodes move to, in turn. No host begins with one of them.
const SPARE_NUMBERS: RangeInclusive<u8> = 203..=254;

/// Asks for nodes that resolve each other by name. It changes the mounts of the calling process,
/// which must be in a sandbox.
#[derive(Debug, Clone, Default)]
pub struct NameOptions {
    /// A folder for files that exist only for a moment.
    pub scratch: PathBuf,
    /// Why no node may change its address, if none may.
    pub fixed: Option<Unavailable>,
}

/// The running name servers.
#[derive(Debug)]
pub(super) struct Naming {
    fixed: Option<Unavailable>,
    spare: Mutex<Cycle<RangeInclusive<u8>>>,
    _servers: UnixStream,
}

impl Network {
    /// Starts the name servers.
    pub(crate) fn name_nodes(&mut self, options: NameOptions) -> Result<(), SystemCall> {
        let servers = names::serve(&self.hosts, Arc::clone(&self.directory))?;
        names::cover_etc(&self.hosts, &options.scratch)?;
        self.naming = Some(Naming {
            fixed: options.fixed,
            spare: Mutex::new(SPARE_NUMBERS.cycle()),
            _servers: servers,
        });
        Ok(())
    }

    /// Checks that a lookup by the C library reaches the name servers.
    pub(crate) fn try_lookup(&self) -> Result<(), Unavailable> {
        let node = self.hosts.first().filter(|_| self.naming.is_some());
        let is_found = node
            .zip(self.entrance(CONTROL))
            .is_some_and(|(node, control)| {
                let found = control.run(|| (&*node.name, 0).to_socket_addrs());
                let expected = SocketAddr::from((node.address, 0));
                found.is_ok_and(|found| found.is_ok_and(|mut all| all.any(|it| it == expected)))
            });
        is_found.then_some(()).ok_or_else(|| Unavailable {
            cause: "lookups do not reach the sandbox's name server".into(),
            remedy: "leave port 53 to it, and stop nscd if that runs".into(),
        })
    }

    /// Returns `None` for the supervisor's.
    fn translating_switch(&self) -> Result<Option<&Switch>, Unavailable> {
        match &self.fabric {
            Fabric::Switch(switch) => Ok(Some(switch)),
            Fabric::Simulated => Ok(None),
            Fabric::Bridge(_) => Err(Unavailable {
                cause: "the network's back end `bridge` cannot lead clients to a new address"
                    .into(),
                remedy: "use `--network switch`".into(),
            }),
        }
    }
}

impl faults::target::Names for Network {
    fn fail_lookups(&self, node: &str, fault: u64) -> Result<(), TargetError> {
        let (at, _) = self.fault_target(node)?;
        self.directory.lock()[at].failed.entry(fault).or_default();
        Ok(())
    }

    fn restore_lookups(&self, node: &str, fault: u64) -> Result<u64, TargetError> {
        let (at, _) = self.fault_target(node)?;
        let failed = self.directory.lock()[at].failed.remove(&fault);
        Ok(failed.unwrap_or_default())
    }

    fn can_move(&self) -> Result<(), Unavailable> {
        self.translating_switch()?;
        let fixed = self.naming.as_ref().and_then(|it| it.fixed.clone());
        fixed.map_or(Ok(()), Err)
    }

    fn move_node(&self, node: &str) -> Result<(Ipv4Addr, Ipv4Addr), TargetError> {
        let failed =
            |why: String| TargetError(format!("cannot change the address of {node}: {why}"));
        let (switch, (at, host)) = (self.translating_switch()?, self.fault_target(node)?);
        let taken = Vec::from_iter(self.directory.lock().iter().map(|it| it.current));
        let new = self.naming.as_ref().and_then(|it| it.next_address(&taken));
        let new = new.ok_or_else(|| failed("no address is free".into()))?;
        let moved = Host {
            address: new,
            ..host.clone()
        };
        let mut all = self.hosts.clone();
        (all.iter_mut().zip(&taken)).for_each(|(host, current)| host.address = *current);
        links::change_address(&moved, taken[at], &all)
            .map_err(|error| failed(error.to_string()))?;
        let outsiders = Vec::from_iter(self.hosts.iter().map(|it| !names::is_node(&it.name)));
        if let Some(switch) = switch {
            let fitted = links::fit_to_switch(&[moved], switch.buffer_bytes());
            fitted.map_err(|error| failed(error.to_string()))?;
            switch.translate(at, host.address, new, outsiders);
        } else {
            super::plug(at, &moved)?;
            Order::Translate(at, host.address, new, outsiders).give::<()>()?;
        }
        self.directory.lock()[at].current = new;
        let control = self.hosts.last().map_or(new, |it| it.address);
        let inside = Entrance::to(Arc::clone(&host.namespace));
        let shown = inside.run(|| links::source_towards(control));
        let shown = shown.map_err(|error| failed(error.to_string()))?;
        Ok((taken[at], shown.map_err(|error| failed(error.to_string()))?))
    }
}

impl Naming {
    /// Returns the next spare address that no host has.
    fn next_address(&self, taken: &[Ipv4Addr]) -> Option<Ipv4Addr> {
        let [a, b, c, _] = taken.first()?.octets();
        let mut spare = self.spare.lock();
        let turn = spare.by_ref().take(SPARE_NUMBERS.len());
        let mut turn = turn.map(|number| Ipv4Addr::new(a, b, c, number));
        turn.find(|it| !taken.contains(it))
    }
}
