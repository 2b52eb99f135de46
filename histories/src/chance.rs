//! Pseudo-random choices for tests.

use seeds::{Purpose, Stream};

pub(crate) struct Chance(Stream);

impl Chance {
    pub(crate) fn new(seed: u64) -> Self {
        Chance(Stream::new(seed, Purpose::Client, 0))
    }

    pub(crate) fn below(&mut self, bound: usize) -> usize {
        self.0.below(bound.max(1) as u64) as usize
    }

    pub(crate) fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    pub(crate) fn pick<T: Clone>(&mut self, of: &[T]) -> T {
        of[self.below(of.len())].clone()
    }

    /// Applies a few random edits.
    pub(crate) fn mutate(&mut self, bytes: &mut Vec<u8>) {
        for _ in 0..=self.below(3) {
            let at = self.below(bytes.len());
            let end = (at + self.below(24)).min(bytes.len());
            match self.below(7) {
                0 => bytes.truncate(at),
                1 => drop(bytes.drain(at..end)),
                2 => {
                    let copied = bytes[at..end].to_vec();
                    let to = self.below(bytes.len());
                    drop(bytes.splice(to..to, copied));
                }
                3 if at < bytes.len() => bytes[at] ^= 1 << self.below(8),
                4 if at < bytes.len() => bytes[at] = [0, 0x7f, 0x80, 0xff][self.below(4)],
                5 => bytes.insert(at, b"{}[]()\"\\:,;#\n\t 09-e"[self.below(19)]),
                _ => {
                    let long = b"[({\"9#"[self.below(6)];
                    let count = self.below(3_000);
                    drop(bytes.splice(at..at, std::iter::repeat_n(long, count)));
                }
            }
        }
    }
}
