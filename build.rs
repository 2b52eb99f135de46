//! Linker options of the executable.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let target = |key| std::env::var(format!("CARGO_CFG_TARGET_{key}")).unwrap_or_default();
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
