//! The manual's pages, the source's revision, and the linker options of the executable.

use std::path::Path;
use std::process::Command;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-changed=docs/SUMMARY.md");
    set_linker_options();
    // Generated jobs install this revision. Without a commit, the version's tag is the closest.
    let commit = packaged_commit().or_else(checked_out_commit);
    let revision = commit.unwrap_or(concat!("v", env!("CARGO_PKG_VERSION")).to_owned());
    println!("cargo::rustc-env=WHITEWATER_REVISION={revision}");
    list_pages()
}

/// Returns the commit that `cargo package` recorded.
fn packaged_commit() -> Option<String> {
    let record = fs::read_to_string(".cargo_vcs_info.json").ok()?;
    let (_, value) = record.split_once(r#""sha1""#)?;
    value.split('"').nth(1).map(str::to_owned)
}

fn checked_out_commit() -> Option<String> {
    let ask_git = |question: &[&str]| {
        // With --git-dir, a copy inside another project does not take that project's commit.
        let mut git = Command::new("git");
        git.args(["--git-dir=.git", "rev-parse"]).args(question);
        let answer = git.output().ok().filter(|answer| answer.status.success())?;
        Some(String::from_utf8(answer.stdout).ok()?.trim().to_owned())
    };
    // This file grows whenever HEAD moves. Cargo would take a missing one for always changed.
    let reflog = ask_git(&["--git-path", "logs/HEAD"])?;
    if Path::new(&reflog).exists() {
        println!("cargo::rerun-if-changed={reflog}");
    }
    ask_git(&["HEAD"])
}

/// Writes the table that `whitewater docs` prints from, in the order of the book's contents.
fn list_pages() -> io::Result<()> {
    let contents = fs::read_to_string("docs/SUMMARY.md")?;
    let links = contents
        .lines()
        .filter_map(|line| line.split_once("](")?.1.strip_suffix(')'));
    let rows = Vec::from_iter(links.map(|link| {
        let path = page_path(link);
        format!(r#"({link:?}, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", {path:?})))"#)
    }));
    let folder = env::var_os("OUT_DIR").unwrap_or_default();
    fs::write(
        Path::new(&folder).join("pages.rs"),
        format!("&[{}]", rows.join(",")),
    )
}

/// Returns the path of a page. Cargo leaves each folder with a manifest of its own out of a package, but
/// follows symbolic links, so `release/pages/` has one to each page in such a folder.
fn page_path(link: &str) -> String {
    let own = format!("docs/{link}");
    if Path::new(&own).exists() {
        return own;
    }
    let flattened = link.trim_start_matches("../").replace('/', "-");
    format!("release/pages/{flattened}")
}

fn set_linker_options() {
    let target = |key| env::var(format!("CARGO_CFG_TARGET_{key}")).unwrap_or_default();
    let option = match (&*target("OS"), &*target("ENV")) {
        // In a container, the program's libraries lie beside it (`cluster/src/remote/docker/bundle.rs`).
        ("linux", _) if !target("FEATURE").contains("crt-static") => "-Wl,-rpath,$ORIGIN",
        // The main thread gets 8 MiB of stack, as on Linux, instead of 1 MiB.
        ("windows", "msvc") => "/STACK:8388608",
        ("windows", _) => "-Wl,--stack,8388608",
        _ => return,
    };
    println!("cargo::rustc-link-arg-bins={option}");
}
