//! Asserts with the real SDK that its writes succeed. With the argument `exit`, it stops if one fails.

use std::time::Duration;
use std::{env, fs, thread};

use antithesis_sdk::{antithesis_init, assert_always, assert_reachable};
use serde_json::json;

fn main() {
    antithesis_init();
    let Some(reaction) = env::args().nth(1) else {
        assert_reachable!("it has no argument", &json!({}));
        return;
    };
    loop {
        let is_written = fs::write("probe", "x").is_ok();
        assert_always!(is_written, "writes succeed", &json!({}));
        if !is_written && reaction == "exit" {
            return;
        }
        thread::sleep(Duration::from_millis(20));
    }
}
