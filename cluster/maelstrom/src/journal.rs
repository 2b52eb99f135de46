//! The message log, `messages.jsonl`. It has one line per send, receive or drop.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

use serde_json::json;

use crate::exact::Exact;
use crate::message::Message;
use crate::print::Print;

/// Logging stops at this size, with a final "log full" line.
const BYTES_MAX: u64 = 512 << 20;

/// Optional callbacks that print each message as a line.
#[derive(Debug, Clone, Default)]
pub struct Shown {
    /// Called for each sent message.
    pub sent: Option<Print>,
    /// Called for each received message.
    pub received: Option<Print>,
}

/// The message log's writer.
#[derive(Debug)]
pub(crate) struct Journal {
    file: Option<BufWriter<File>>,
    bytes: u64,
    shown: Shown,
}

impl Journal {
    pub(crate) fn create(path: &Path, shown: Shown) -> io::Result<Self> {
        Ok(Journal {
            file: Some(BufWriter::with_capacity(64 << 10, File::create(path)?)),
            bytes: 0,
            shown,
        })
    }

    /// Creates a journal that discards everything.
    #[cfg(test)]
    pub(crate) fn none() -> Self {
        Journal {
            file: None,
            bytes: 0,
            shown: Shown::default(),
        }
    }

    pub(crate) fn sent(&mut self, time_ns: i64, message: &Message) {
        if let Some(show) = &self.shown.sent {
            show.line(&format!("sent {}", message.to_line().trim_end()));
        }
        self.write(time_ns, "send", None, message);
    }

    pub(crate) fn received(&mut self, time_ns: i64, message: &Message) {
        if let Some(show) = &self.shown.received {
            show.line(&format!("received {}", message.to_line().trim_end()));
        }
        self.write(time_ns, "recv", None, message);
    }

    pub(crate) fn dropped(&mut self, time_ns: i64, why: &str, message: &Message) {
        self.write(time_ns, "drop", Some(why), message);
    }

    /// Flushes buffered lines to the operating system.
    pub(crate) fn flush(&mut self) {
        if let Some(file) = &mut self.file {
            // The log is only a debugging aid, so a failure must not stop the run.
            let _ = file.flush();
        }
    }

    fn write(&mut self, time_ns: i64, event: &str, why: Option<&str>, message: &Message) {
        let Some(file) = &mut self.file else {
            return;
        };
        let mut line = json!({
            "time": time_ns,
            "event": event,
            "id": message.id,
            "src": &*message.src,
            "dest": &*message.dest,
            "body": &message.body,
        });
        if message.sender != message.src {
            line["sender"] = (*message.sender).into();
        }
        if let Some(why) = why {
            line["why"] = why.into();
        }
        let line = format!("{}\n", Exact(&line));
        self.bytes += line.len() as u64;
        let is_full = self.bytes > BYTES_MAX;
        let line = match is_full {
            true => format!("{}\n", json!({"time": time_ns, "event": "log full"})),
            false => line,
        };
        if file.write_all(line.as_bytes()).is_err() || is_full {
            self.flush();
            self.file = None;
        }
    }
}
