//! Parses rows of JSON on a second thread, while the first interprets them.

use std::sync::mpsc::{channel, sync_channel};
use std::thread;

use super::malformed;
use crate::formats::error::ReadError;
use crate::json::rows::RowParser;
use crate::scanner::{Scanner, SyntaxError};
use crate::value::Value;

/// So many rows stay in the processor's cache.
const BATCH_ROWS: usize = 512;
const BATCHES_AHEAD: usize = 2;

/// A row's line, and its number if all rows are on that line.
pub(super) type Location = (u32, Option<u32>);

/// Takes the rows of a batch, and leaves an empty one.
pub(super) type Flush<'f> = dyn FnMut(&mut Batch) -> Result<(), ReadError> + 'f;

/// Parsed rows. Each batch has its own parser, so that the threads share no reference counts.
#[derive(Default)]
pub(super) struct Batch {
    parser: RowParser,
    /// Those without a location are only kept to be written over.
    rows: Vec<Value>,
    locations: Vec<Location>,
}

impl Batch {
    /// Parses one more row. Returns whether the batch is then full.
    pub(crate) fn parse(
        &mut self,
        scanner: &mut Scanner<'_>,
        location: Location,
    ) -> Result<bool, SyntaxError> {
        let next = self.locations.len();
        if next == self.rows.len() {
            self.rows.push(Value::Nil);
        }
        self.parser.next_into(scanner, &mut self.rows[next], 0)?;
        self.locations.push(location);
        Ok(self.locations.len() == BATCH_ROWS)
    }
}

/// Passes the rows of `produce` to `consume`, and returns the first error in the order of the text.
pub(super) fn each_row<T: Send>(
    is_long: bool,
    produce: impl Fn(&mut Batch, &mut Flush<'_>) -> Result<T, ReadError> + Sync,
    mut consume: impl FnMut(&Value, Location) -> Result<(), ReadError>,
) -> Result<T, ReadError> {
    let mut drain = |batch: &mut Batch| {
        let mut rows = batch.rows.iter().zip(batch.locations.drain(..));
        rows.try_for_each(|(row, location)| consume(row, location))
    };
    let produce_all = &|flush: &mut Flush<'_>| {
        let mut batch = Batch::default();
        let produced = produce(&mut batch, flush);
        flush(&mut batch).and(produced)
    };
    thread::scope(|scope| {
        let ((send_full, full), (send_empty, empty)) = (sync_channel(BATCHES_AHEAD), channel());
        let ahead = move || {
            produce_all(&mut |batch| {
                let sent = send_full.send(std::mem::replace(
                    batch,
                    empty.try_recv().unwrap_or_default(),
                ));
                sent.map_err(|_| malformed("an earlier row was refused"))
            })
        };
        let Some(Ok(producer)) = is_long.then(|| thread::Builder::new().spawn_scoped(scope, ahead))
        else {
            return produce_all(&mut drain);
        };
        for mut batch in full {
            drain(&mut batch)?;
            // The producer may have ended.
            let _ = send_empty.send(batch);
        }
        producer
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

#[cfg(test)]
mod tests {
    use crate::formats::records::{Layout, Mapping, read};

    #[test]
    fn every_row_arrives_and_the_first_error_counts() {
        for count in [600, 6_000] {
            let record = |time| {
                format!(
                    r#"{{"client":0,"op":"put","key":"a","value":{time},"call":{time}0,"return":{time}1}}"#
                )
            };
            let mut lines = Vec::from_iter((1..=count).map(record));
            let read = |lines: &[String]| {
                read(
                    "h",
                    lines.join("\n").as_bytes(),
                    Layout::JsonRecords,
                    &Mapping::default(),
                )
            };
            assert_eq!(read(&lines).expect("records").events.len(), 2 * count);
            for (line, text) in [
                (count - 1, "{]"),
                (count - 2, r#"{"op":"put"}"#),
                (513, "{]"),
                (512, r#"{"op":"put"}"#),
            ] {
                lines[line - 1] = text.to_owned();
                assert_eq!(read(&lines).expect_err("a bad row").line, Some(line as u32));
            }
        }
    }
}
