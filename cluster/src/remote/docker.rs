//! Runs each node in its own container of a given image.
//!
//! The user's `docker` command talks to the engine, with their contexts and credentials. The agent
//! is a container's first process. A volume provides it, its libraries and `nft`, so the image
//! needs only the node's program. The agent acts on the node from inside the container's
//! namespaces, as it does on a host.
//!
//! When its connection closes, an agent exits and its container is removed. The run's network and
//! volume are labelled with its token. A guardian process removes them if the controller dies, and
//! [`heal`] does if the guardian dies too.

mod bundle;
mod client;
mod lease;
mod survey;

use std::ffi::OsString;
use std::io::{self, Read};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::time::Duration;

use faults::Unavailable;
use serde::Deserialize;

use super::error::RemoteError;
use super::session::Session;
use super::wire::Ask;
use crate::process::stage::StageError;
use client::docker;
pub use lease::Container;
pub(super) use lease::Lease;
pub use survey::{EngineFacts, examine, heal};

/// The time limit for reaching a container at its address.
const REACH_LIMIT: Duration = Duration::from_secs(5);

/// An upper bound on the length of an agent's token.
const TOKEN_BYTES_MAX: u64 = 256;

/// The hint for when clients cannot reach containers.
pub(super) const NOT_REACHED: &str = "the engine must run on this machine, not in a virtual machine of its own \
     (Docker Desktop) and not rootless, so that the addresses of containers are reached from here";

/// Checks that this session's agent answers at its container's address. If the engine is remote, an
/// unrelated machine may have that address here.
pub(super) fn check_reachable(session: &Session, address: Ipv4Addr) -> Result<(), Unavailable> {
    let read = || -> io::Result<String> {
        let port = session.ask(Ask::Meet, Duration::ZERO);
        let port: u16 = port.map_err(io::Error::other)?;
        let address = SocketAddr::from((address, port));
        let peer = TcpStream::connect_timeout(&address, REACH_LIMIT)?;
        peer.set_read_timeout(Some(REACH_LIMIT))?;
        let mut text = String::new();
        peer.take(TOKEN_BYTES_MAX).read_to_string(&mut text)?;
        Ok(text)
    };
    let why = match read() {
        Ok(text) if session.folder.strip_prefix('/') == Some(&text) => return Ok(()),
        Ok(_) => "another program answers there".to_owned(),
        Err(error) => error.to_string(),
    };
    let place = &session.place.name;
    Err(Unavailable {
        cause: format!("{place} is not reached from here at its address {address}: {why}"),
        remedy: NOT_REACHED.into(),
    })
}

/// Waits until the controller is gone, and removes what it left.
pub(crate) fn run_guardian(args: &[OsString]) -> Result<u8, StageError> {
    let token = args.first().and_then(|token| token.to_str());
    lease::guard(token.ok_or_else(|| StageError::usage("the token of a run"))?)
}

/// What a container of an image would run, if the agent did not take its place.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct Image {
    /// The first words of its command.
    pub entrypoint: Option<Vec<String>>,
    /// The other words, unless the user gives them.
    pub cmd: Option<Vec<String>>,
    /// Its working directory, or empty for the root.
    pub working_dir: String,
    user: String,
}

impl Image {
    /// Returns its user, unless that is root. A group is ignored in favour of the user's own.
    pub(super) fn user(&self) -> Option<&str> {
        let user = self.user.split(':').next();
        user.filter(|it| !["", "0", "root"].contains(it))
    }
}

/// Checks that the engine has the image for this platform.
fn inspect(image: &str) -> Result<Image, RemoteError> {
    let no = |why: String, hint: String| RemoteError::NoImage {
        image: image.to_owned(),
        why,
        hint,
    };
    let format = "{{.Os}} {{.Architecture}},{{json .Config}}";
    let found = docker(
        "look at the image",
        &["image", "inspect", "--format", format, "--", image],
    );
    let found = found.map_err(|error| match &error {
        RemoteError::Docker { said, .. } if said.contains("No such image") => no(
            "the engine does not have it".to_owned(),
            format!("`docker pull {image}`; `docker image ls` lists those that it has"),
        ),
        _ => error,
    })?;
    let machine = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    let (found, config) = found.split_once(',').unwrap_or((&found, ""));
    match found.split_once(' ') {
        Some(("linux", architecture)) if architecture == machine || architecture.is_empty() => {
            let read = serde_json::from_str::<Option<Image>>(config).map(Option::unwrap_or_default);
            read.map_err(|error| {
                no(
                    format!("its settings cannot be read: {error}"),
                    format!("`docker image inspect {image}`"),
                )
            })
        }
        _ => Err(no(
            format!("it is for {found}, and this program for linux {machine}"),
            format!("`docker pull --platform linux/{machine} {image}`"),
        )),
    }
}
