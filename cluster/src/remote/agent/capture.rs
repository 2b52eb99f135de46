//! Captures packets on a host with its `tcpdump`.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use basics::{Context, Error, Result};

use super::Agent;
use crate::programs;
use crate::remote::ledger::TOKEN;

/// The capture ends after this many packets.
const PACKETS_MAX: u32 = 5_000_000;

/// A running capture, killed on drop. Packets are written unbuffered.
pub(super) struct Capture(Child);

impl Capture {
    /// Captures the packets to and from these peers, except those of ssh. Returns once it listens.
    pub(crate) fn start(
        agent: &Agent,
        file: &Path,
        frame_bytes: u32,
        peers: &[Ipv4Addr],
    ) -> Result<Self> {
        const FAILED: &str = "failed to start tcpdump";
        let hosts: Vec<String> = peers.iter().map(|peer| format!("host {peer}")).collect();
        let filter = format!(
            "({}) and not tcp port {}",
            hosts.join(" or "),
            agent.ssh_port.unwrap_or(0)
        );
        let program = programs::find("tcpdump")
            .ok_or_else(|| Error::failed("--pcap needs the program tcpdump there"))?;
        let child = Command::new(program)
            .args(["-i", "any", "-p", "-U", "--immediate-mode", "-w", "-"])
            .args([
                "-s",
                &frame_bytes.to_string(),
                "-c",
                &PACKETS_MAX.to_string(),
                &filter,
            ])
            .env(TOKEN, &agent.token)
            .stdin(Stdio::null())
            .stdout(File::create(file).or_failed(FAILED)?)
            .stderr(Stdio::piped())
            .spawn();
        let mut capture = Capture(child.or_failed(FAILED)?);
        let mut messages = Vec::new();
        let mut lines = capture
            .0
            .stderr
            .iter_mut()
            .flat_map(|stderr| BufReader::new(stderr).lines().map_while(Result::ok));
        let listens = lines.any(|line| {
            messages.push(line.clone());
            line.contains("listening on")
        });
        match listens {
            true => Ok(capture),
            false => Err(Error::failed(format!(
                "failed to capture packets: {}",
                messages.join(" ")
            ))),
        }
    }
}

impl Drop for Capture {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
