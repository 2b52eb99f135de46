//! The file to which a node appends its Raft trace. It lies beside the logs, so no disk fault reaches it.

use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;
use std::process::Command;

use crate::process::bundled::is_bundled;
use crate::sdk;

/// The file's name.
pub const FILE: &str = "raft-trace.jsonl";

/// Tells a program the file, if this init knows the folder of the logs. The main program's last
/// start may have left a torn line, which is ended here.
pub(crate) fn offer(program: &mut Command, is_main: bool) -> io::Result<()> {
    let Some(home) = std::env::var_os(sdk::HOME) else {
        return Ok(());
    };
    let path = Path::new(&home).join(FILE);
    program.env("WHITEWATER_RAFT_TRACE", &path);
    let opened = File::options()
        .read(true)
        .append(true)
        .create(is_bundled())
        .custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK)
        .open(path);
    let mut file = match opened {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        opened => opened?,
    };
    if is_bundled() {
        // The container is private, and its program may run as any user.
        file.set_permissions(Permissions::from_mode(0o666))?;
    }
    let mut last = *b"\n";
    file.read_at(&mut last, file.metadata()?.len().saturating_sub(1))?;
    match is_main && last != *b"\n" {
        true => file.write_all(b"\n"),
        false => Ok(()),
    }
}
