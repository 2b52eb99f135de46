//! Runs `first` only until its first kill, and `again` only afterwards. Usage: node FOLDER

use std::path::PathBuf;

fn first() -> &'static str {
    "first"
}

fn again() -> &'static str {
    "again"
}

fn small<T: std::fmt::Debug>(value: T) {
    println!("never {value:?}");
}

fn large() {
    let closure = || {
        println!("never");
    };
    closure();
    small(1);
    small("instance");
}

fn main() {
    if std::env::args().count() > 2 {
        large();
    }
    let folder = PathBuf::from(std::env::args().nth(1).unwrap());
    let is_first = !folder.join("first").exists();
    let name = if is_first { first() } else { again() };
    std::fs::write(folder.join(name), "").unwrap();
    std::thread::sleep(std::time::Duration::from_hours(1));
}
