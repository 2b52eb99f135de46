//! The system under test: stacks in memory, which a kill empties.

use std::collections::HashMap;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Mutex;
use std::thread;

type Stacks = Mutex<HashMap<String, Vec<String>>>;

/// Answers the lines `push KEY NUMBER` and `pop KEY nil`.
pub(crate) fn serve(address: &str) -> io::Result<()> {
    let (listener, stacks) = (TcpListener::bind(address)?, &Stacks::default());
    thread::scope(|scope| {
        loop {
            let (stream, _) = listener.accept()?;
            scope.spawn(move || answer(&stream, stacks));
        }
    })
}

fn answer(mut stream: &TcpStream, stacks: &Stacks) -> io::Result<()> {
    for line in BufReader::new(stream).lines() {
        let line = line?;
        let mut stacks = stacks.lock().expect("no thread panics");
        let popped = match Vec::from_iter(line.split(' '))[..] {
            ["push", key, number] => {
                stacks.entry(key.into()).or_default().push(number.into());
                None
            }
            ["pop", key, _] => stacks.get_mut(key).and_then(Vec::pop),
            _ => break,
        };
        drop(stacks);
        stream.write_all(format!("{}\n", popped.as_deref().unwrap_or("nil")).as_bytes())?;
    }
    Ok(())
}
