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
        let error = fs::write("probe", "x").err().map(|error| error.to_string());
        let details = json!({ "error": error });
        assert_always!(error.is_none(), "writes succeed", &details);
        if error.is_some() && reaction == "exit" {
            return eprintln!("{details}");
        }
        thread::sleep(Duration::from_millis(20));
    }
}
