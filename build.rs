//! The manual's pages and the linker options of the executable.

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-changed=docs/SUMMARY.md");
    set_linker_options();
    list_pages()
}

/// Writes the table that `whitewater docs` prints from, in the order of the book's contents.
fn list_pages() -> io::Result<()> {
    let contents = fs::read_to_string("docs/SUMMARY.md")?;
    let links = contents
        .lines()
        .filter_map(|line| line.split_once("](")?.1.strip_suffix(')'));
    let rows = Vec::from_iter(links.map(|link| {
        format!(
            r#"({link:?}, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/", {link:?})))"#
        )
    }));
    let folder = env::var_os("OUT_DIR").unwrap_or_default();
    fs::write(
        Path::new(&folder).join("pages.rs"),
        format!("&[{}]", rows.join(",")),
    )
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
