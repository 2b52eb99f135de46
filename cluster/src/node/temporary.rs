//! Lists what a node's programs create in the [temporary folders](exact::temporary). This runs in
//! the node's init.

use std::fs::{self, File};
use std::io::Read;

use exact::temporary::{Creating, Creation, VARIABLE, Watch};
use libc::{O_CREAT, c_long, seccomp_notif};
use procfs::KernelVersion;

use crate::disk::relay::Caller;
use crate::disk::relay::listener::Selector;
use crate::trace::OrWarn;

/// The calls that create files and folders.
pub(super) const CALLS: &[Selector] = &[
    (libc::SYS_openat, Some((2, O_CREAT))),
    (libc::SYS_mkdirat, None),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_open, Some((1, O_CREAT))),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_creat, None),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_mkdir, None),
];

/// A name with so many hexadecimal digits in a row was made up at random.
const RANDOM_DIGITS_MIN: usize = 8;

/// Returns what this init is to list, if the kernel can let a held call go on.
pub(super) fn watch() -> Option<Watch> {
    let watch = Watch::from_value(&std::env::var_os(VARIABLE)?)?;
    (KernelVersion::current().ok()? >= KernelVersion::new(5, 5, 0)).then_some(watch)
}

/// Lists what a held call is about to create. Returns `false` if it is not one of [`CALLS`].
pub(super) fn note(watch: &Watch, call: &seccomp_notif) -> bool {
    let [first, second, third, ..] = call.data.args;
    let (folder, address, creating) = match c_long::from(call.data.nr) {
        libc::SYS_openat => (first, second, Creating::File(third as i32)),
        libc::SYS_mkdirat => (first, second, Creating::Folder(third as u32)),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_open => (libc::AT_FDCWD as u64, first, Creating::File(second as i32)),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_creat => (libc::AT_FDCWD as u64, first, Creating::File(O_CREAT)),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_mkdir => (
            libc::AT_FDCWD as u64,
            first,
            Creating::Folder(second as u32),
        ),
        _ => return false,
    };
    if matches!(creating, Creating::File(flags) if flags & O_CREAT == 0) {
        return false;
    }
    if let Some(path) = Caller(call.pid).absolute_path(folder, address) {
        watch.note(&path, creating).or_warn("list a temporary file");
    }
    true
}

/// Removes the native libraries that the node's earlier starts have unpacked under random names, as
/// a JVM does at each start. Other files stay until the run ends, since the node may need them.
pub(super) fn remove_unpacked_libraries(watch: &Watch) {
    for creation in Creation::read_all(&watch.list()) {
        let name = creation.path.file_name().unwrap_or_default();
        let mut digits = (name.as_encoded_bytes()).split(|byte| !byte.is_ascii_hexdigit());
        let mut magic = [0; 4];
        if creation.is_outermost
            && digits.any(|run| run.len() >= RANDOM_DIGITS_MIN)
            && creation.find().is_some()
            && (File::open(&creation.path).and_then(|mut file| file.read_exact(&mut magic))).is_ok()
            && magic == *b"\x7fELF"
        {
            fs::remove_file(&creation.path).or_warn("remove an unpacked library");
        }
    }
}
