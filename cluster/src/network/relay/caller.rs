//! A held call: its arguments, its caller's memory and descriptors, and its answer.

use std::ffi::{CString, OsStr};
use std::fs::{self, File};
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV6};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use nix::errno::Errno;

use crate::process::listener::Listener;

/// The size of `sockaddr_storage`.
const ADDRESS_BYTES_MAX: u64 = 128;

/// A system call that waits for its answer.
#[derive(Clone)]
pub(super) struct Call {
    pub listener: Arc<Listener>,
    pub held: libc::seccomp_notif,
    /// The host whose program has made it.
    pub host: usize,
}

/// The thread, the instruction and the arguments of a call. They stay the same if it is restarted.
pub(super) type Site = (u32, u64, [u64; 6]);

/// A socket address that a call names.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Address {
    Ip(SocketAddr),
    /// A path, or an abstract name after `@`.
    Unix(PathBuf),
    Other,
}

impl Call {
    /// Returns an argument of the type `int`.
    pub(crate) fn int(&self, at: usize) -> i32 {
        self.held.data.args[at] as i32
    }

    /// Ends the call with this result. Without one, the kernel makes the call.
    pub(crate) fn answer(&self, result: Option<io::Result<()>>) {
        let errno = |error: io::Error| Errno::from_raw(error.raw_os_error().unwrap_or(libc::EIO));
        // This fails only if the caller is gone, or has its answer.
        let _ = (self.listener).answer(self.held.id, result.map(|it| it.map_err(errno)));
    }

    pub(crate) fn site(&self) -> Site {
        let data = self.held.data;
        (self.held.pid, data.instruction_pointer, data.args)
    }

    pub(crate) fn is_waiting(&self) -> bool {
        self.listener.is_waiting(self.held.id)
    }

    fn in_proc(&self, name: impl AsRef<Path>) -> PathBuf {
        Path::new("/proc")
            .join(self.held.pid.to_string())
            .join(name)
    }

    /// Returns the inode of the socket in the first argument.
    pub(crate) fn inode(&self) -> io::Result<u64> {
        Ok(fs::metadata(self.in_proc(format!("fd/{}", self.int(0))))?.ino())
    }

    /// Returns the kernel's name for the protocol of that socket, such as `UDP`.
    pub(crate) fn protocol(&self) -> io::Result<String> {
        let socket = CString::new(format!("/proc/{}/fd/{}", self.held.pid, self.int(0)))?;
        let (attribute, mut name) = (c"system.sockprotoname", [0_u8; 32]);
        let (into, room) = (name.as_mut_ptr().cast(), name.len());
        // SAFETY: both strings are NUL-terminated, and the call writes at most `room` bytes.
        let length = unsafe { libc::getxattr(socket.as_ptr(), attribute.as_ptr(), into, room) };
        let name = String::from_utf8_lossy(&name[..Errno::result(length)?.unsigned_abs()]);
        Ok(name.trim_end_matches('\0').trim_end_matches("v6").into())
    }

    /// Returns the directory of the caller's descriptors, by a path that outlasts its thread.
    pub(crate) fn descriptors(&self) -> io::Result<PathBuf> {
        let status = fs::read(self.in_proc("status"))?;
        let status = String::from_utf8_lossy(&status);
        let process = status.lines().find_map(|line| line.strip_prefix("Tgid:"));
        let process = process.ok_or(io::ErrorKind::InvalidData)?.trim();
        Ok(format!("/proc/{process}/fd").into())
    }

    pub(crate) fn has_libuv(&self) -> bool {
        let maps = fs::read_to_string(self.in_proc("maps")).unwrap_or_default();
        (maps.lines()).any(|file| file.ends_with("/node") || file.contains("/libuv.so"))
    }

    /// Reads the socket address at which this argument points. The next one has its length.
    pub(crate) fn address_bytes(&self, at: usize) -> io::Result<Vec<u8>> {
        let length = u64::from(self.int(at + 1).cast_unsigned()).min(ADDRESS_BYTES_MAX);
        self.bytes(at, length as usize)
    }

    /// Reads the memory at which this argument points.
    pub(crate) fn bytes(&self, at: usize, length: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        File::open(self.in_proc("mem"))?.read_exact_at(&mut bytes, self.held.data.args[at])?;
        Ok(bytes)
    }

    /// Returns the same name for a Unix socket, however a program spells its path.
    pub(crate) fn canonical(&self, socket: PathBuf) -> PathBuf {
        let path = self.in_proc("cwd").join(&socket);
        let unborn = || Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?));
        match socket.as_os_str().as_bytes() {
            [] | [b'@', ..] => socket,
            _ => path.canonicalize().ok().or_else(unborn).unwrap_or(socket),
        }
    }

    /// Fills the buffer of a call such as getpeername(2) with an address.
    pub(crate) fn return_address(&self, address: &[u8]) -> io::Result<()> {
        let [_, buffer, length, ..] = self.held.data.args;
        let memory = (File::options().read(true).write(true)).open(self.in_proc("mem"))?;
        // Otherwise the number may belong to another process by now.
        if !self.is_waiting() {
            return Err(io::ErrorKind::NotFound.into());
        }
        let mut room = [0; 4];
        memory.read_exact_at(&mut room, length)?;
        let fitting = address.len().min(u32::from_ne_bytes(room) as usize);
        memory.write_all_at(&address[..fitting], buffer)?;
        memory.write_all_at(&(address.len() as u32).to_ne_bytes(), length)
    }
}

impl Address {
    pub(crate) fn parse(bytes: &[u8]) -> Self {
        Self::try_parse(bytes).unwrap_or(Address::Other)
    }

    fn try_parse(bytes: &[u8]) -> Option<Self> {
        let (family, rest) = bytes.split_first_chunk()?;
        let port = || Some(u16::from_be_bytes(*rest.first_chunk()?));
        Some(match i32::from(u16::from_ne_bytes(*family)) {
            libc::AF_INET if bytes.len() >= size_of::<libc::sockaddr_in>() => {
                Address::Ip((Ipv4Addr::from(*bytes[4..].first_chunk::<4>()?), port()?).into())
            }
            libc::AF_INET6 => {
                let ip = Ipv6Addr::from(*bytes.get(8..)?.first_chunk::<16>()?);
                let scope = (bytes[24..].first_chunk()).map_or(0, |it| u32::from_ne_bytes(*it));
                Address::Ip(SocketAddrV6::new(ip, port()?, 0, scope).into())
            }
            libc::AF_UNIX => {
                let name = match rest {
                    [0, name @ ..] => [b"@", name].concat(),
                    path => path.split(|byte| *byte == 0).next()?.to_vec(),
                };
                Address::Unix(OsStr::from_bytes(&name).into())
            }
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_read_and_short_ones_are_left_to_the_kernel() {
        let of = |family: i32, rest: &[u8]| [&(family as u16).to_ne_bytes(), rest].concat();
        let ip = |text: &str| Address::Ip(text.parse().unwrap());
        let v4 = of(
            libc::AF_INET,
            &[0x1f, 0x40, 127, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0],
        );
        let loopback = Ipv6Addr::LOCALHOST.octets();
        let v6 = of(
            libc::AF_INET6,
            &[&[0, 80, 0, 0, 0, 0], &loopback[..]].concat(),
        );
        for (bytes, expected) in [(v4, ip("127.0.0.1:8000")), (v6, ip("[::1]:80"))] {
            assert_eq!(Address::parse(&bytes), expected);
            for length in 0..bytes.len() {
                assert_eq!(Address::parse(&bytes[..length]), Address::Other);
            }
        }
        let unix = |name: &[u8]| Address::parse(&of(libc::AF_UNIX, name));
        assert_eq!(unix(b"db.sock\0rest"), Address::Unix("db.sock".into()));
        assert_eq!(unix(b"\0db"), Address::Unix("@db".into()));
        assert_eq!(
            Address::parse(&of(libc::AF_NETLINK, &[0; 10])),
            Address::Other
        );
    }
}
