//! Asks for the secret options that a plan lacks.

use basics::Result;

use crate::plan::format::Plan;

/// Finds each secret of a plan. On a terminal, it asks for one that is nowhere else.
pub(super) fn find(plan: &mut Plan) -> Result<()> {
    ask_for_sealed(plan)?;
    plan.system.find_secrets(&ask)
}

/// On a terminal, asks for the credentials that another user has sealed.
pub(super) fn ask_for_sealed(plan: &mut Plan) -> Result<()> {
    plan.unseal(&ask)
}

#[cfg(target_os = "linux")]
fn ask(option: &str) -> Option<String> {
    use nix::sys::termios::{LocalFlags, SetArg, tcgetattr, tcsetattr};
    let stdin = std::io::stdin();
    let usual = tcgetattr(&stdin).ok()?;
    let mut silent = usual.clone();
    silent.local_flags.remove(LocalFlags::ECHO);
    silent.local_flags.insert(LocalFlags::ECHONL);
    tcsetattr(&stdin, SetArg::TCSANOW, &silent).ok()?;
    crate::report::progress::say(format_args!("type the secret {option}:"));
    let line = std::io::stdin().lines().next();
    let _ = tcsetattr(&stdin, SetArg::TCSANOW, &usual);
    line?.ok()
}

#[cfg(not(target_os = "linux"))]
fn ask(_: &str) -> Option<String> {
    None
}
