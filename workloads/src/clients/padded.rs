//! Makes some values large on their way to the system. The history keeps the short ones, so that it
//! stays small and its checks stay the same.
//!
//! The value `17` may be sent as `17_` and a megabyte of letters. Whether a value is padded, and with
//! what, follows from the value alone. So a `cas` expects exactly what was written, and a read can
//! verify every byte.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use histories::{Position, Value};
use seeds::{Purpose, Stream};

use super::Factory;
use super::text::{number_in, text_of};
use crate::client::Client;
use crate::operation::{Completion, Invocation, Outcome};

/// No value that a workload writes has this character.
const SEPARATOR: char = '_';
/// They spell no word, such as "nil" or "err", that a definition looks for in answers or logs.
const LETTERS: &[u8] = b"bfghjmqwxzBFGHJMQWXZ";
/// By what factors large values are smaller than the largest. Systems differ in their limits, and
/// many of the largest would only flood the network.
const DIVISORS: [usize; 8] = [1, 4, 16, 16, 64, 64, 64, 64];
/// Limits are mostly powers of two, and a value that just fits may not fit with a header. So half of the
/// paddings end less than this many bytes below one.
const HEADER_BYTES: usize = 256;
/// Paddings begin at different places of one text, so that a mix of two shows.
const OFFSETS: usize = 4_096;
/// The operations of the workload `kv` that stand for those of `register`.
const OF_REGISTER: [(&str, &str); 2] = [("read", "get"), ("write", "put")];

/// Which values are large.
#[derive(Debug, Clone)]
pub struct Padding {
    one_in: u64,
    /// Random, so that a system cannot compress them away.
    letters: Arc<str>,
    /// Whether the values go by the operations of `kv`, which are made for text.
    pub is_over_kv: bool,
    read_back: Arc<ReadBack>,
}

/// The padded values that the clients have read intact.
#[derive(Debug, Default)]
struct ReadBack {
    count: AtomicU64,
    bytes_max: AtomicU64,
}

/// Returns whether a text begins like a padded number. The rest may be damaged, but an answer such as
/// `503_busy` must not pass for a value.
pub(super) fn is_padded_number(text: &str) -> bool {
    const LETTERS_CHECKED: usize = 8;
    text.split_once(SEPARATOR).is_some_and(|(word, padding)| {
        let mut first = padding.bytes().take(LETTERS_CHECKED);
        number_in(word).is_some()
            && !padding.is_empty()
            && first.all(|byte| LETTERS.contains(&byte))
    })
}

impl Padding {
    /// Pads one value in so many, with up to `bytes_max`.
    pub fn new(one_in: u64, bytes_max: usize) -> Self {
        let mut stream = Stream::new(0, Purpose::Client, 0);
        let bytes = std::iter::repeat_with(|| stream.next_u64().to_le_bytes()).flatten();
        let letters = bytes
            .take(bytes_max + OFFSETS)
            .map(|byte| char::from(LETTERS[usize::from(byte) % LETTERS.len()]));
        Padding {
            one_in: one_in.max(1),
            letters: String::from_iter(letters).into(),
            is_over_kv: false,
            read_back: Arc::default(),
        }
    }

    /// Returns how many padded values were read intact, and the bytes of the longest padding.
    pub fn read_back(&self) -> (u64, u64) {
        let ReadBack { count, bytes_max } = &*self.read_back;
        (
            count.load(Ordering::Relaxed),
            bytes_max.load(Ordering::Relaxed),
        )
    }

    fn of(&self, word: &str) -> Option<&str> {
        let mut hasher = DefaultHasher::new();
        word.hash(&mut hasher);
        let hash = hasher.finish();
        // Some systems give 0 for a key that was never written.
        if matches!(word, "" | "0") || !hash.is_multiple_of(self.one_in) {
            return None;
        }
        let mut stream = Stream::new(hash, Purpose::Client, 0);
        let mut below = |limit: usize| stream.below(limit as u64) as usize;
        let mut bytes = (self.letters.len() - OFFSETS) / DIVISORS[below(DIVISORS.len())];
        if bytes > 2 * HEADER_BYTES && below(2) == 0 {
            bytes = (1 << bytes.ilog2()) - below(HEADER_BYTES);
        }
        Some(&self.letters[below(OFFSETS)..][..bytes])
    }

    /// Pads each word of a value. The texts of the workload `kv` are words that were appended.
    fn add(&self, value: &Value) -> Value {
        if let Some(values) = value.as_list() {
            return Value::List(values.iter().map(|value| self.add(value)).collect());
        }
        let pad = |word: &str| match self.of(word) {
            Some(padding) => format!("{word}{SEPARATOR}{padding}"),
            None => word.to_owned(),
        };
        let padded = text_of(value).map(|text| Vec::from_iter(text.split(' ').map(pad)).join(" "));
        // The operations of `register` give a short value back as a number, and a `cas` compares that.
        let padded = padded.filter(|text| self.is_over_kv || text.contains(SEPARATOR));
        padded.map_or_else(|| value.clone(), Value::from)
    }

    /// Undoes `add`. A word whose padding is wrong becomes one that no client has written.
    fn remove(&self, text: &str) -> String {
        let strip = |padded: &str| {
            let parts = padded.split_once(SEPARATOR);
            let (word, padding) =
                parts.map_or((padded, None), |(word, padding)| (word, Some(padding)));
            if padding != self.of(word) {
                let bytes = padded.len();
                return format!("{word:.40}{SEPARATOR}damaged{SEPARATOR}{bytes}{SEPARATOR}bytes");
            }
            if let Some(padding) = padding {
                let ReadBack { count, bytes_max } = &*self.read_back;
                count.fetch_add(1, Ordering::Relaxed);
                bytes_max.fetch_max(padding.len() as u64, Ordering::Relaxed);
            }
            word.to_owned()
        };
        Vec::from_iter(text.split(' ').map(strip)).join(" ")
    }

    fn of_store<'f>(&self, f: &'f str) -> &'f str {
        let renamed = OF_REGISTER
            .iter()
            .find(|(own, _)| self.is_over_kv && *own == f);
        renamed.map_or(f, |(_, of_store)| of_store)
    }
}

/// Pads the values of clients that lack these operations, for the workload `register` or `kv`.
pub(super) fn adapt_all(
    stores: Box<dyn Factory>,
    lacking: Vec<&'static str>,
    padding: Padding,
) -> Box<dyn Factory> {
    Box::new(move |number| -> Box<dyn Client> {
        Box::new(Padded {
            store: stores.client(number),
            lacking: lacking.clone(),
            padding: padding.clone(),
        })
    })
}

struct Padded {
    store: Box<dyn Client>,
    lacking: Vec<&'static str>,
    padding: Padding,
}

impl Client for Padded {
    fn open(&mut self, process: u64) {
        self.store.open(process);
    }

    fn get_ready<'a>(&'a mut self) -> Pin<Box<dyn Future<Output = ()> + Send + 'a>> {
        self.store.get_ready()
    }

    fn idle<'a>(&'a mut self) -> Pin<Box<dyn Future<Output = ()> + Send + 'a>> {
        self.store.idle()
    }

    fn has(&self, f: &str) -> bool {
        !self.lacking.contains(&f) && self.store.has(self.padding.of_store(f))
    }

    fn invoke<'a>(
        &'a mut self,
        invocation: &'a Invocation,
    ) -> Pin<Box<dyn Future<Output = Completion> + Send + 'a>> {
        Box::pin(async move {
            let padded = Invocation {
                f: self.padding.of_store(&invocation.f).into(),
                key: invocation.key.clone(),
                value: self.padding.add(&invocation.value),
            };
            let mut completion = self.store.invoke(&padded).await;
            // A number that lacks its padding is damaged too.
            if let Outcome::Ok(result) = &mut completion.outcome
                && matches!(&*padded.f, "read" | "get")
                && let Some(text) = text_of(result).map(|text| self.padding.remove(&text))
            {
                let number = number_in(&text).filter(|_| &*invocation.f == "read");
                *result = number.unwrap_or_else(|| text.into());
            }
            completion
        })
    }

    fn position(&self) -> Position {
        self.store.position()
    }

    fn was_redirected(&self) -> bool {
        self.store.was_redirected()
    }

    fn keep_to(&mut self, node: Option<&str>, stale: bool) -> bool {
        self.store.keep_to(node, stale)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn some_values_get_each_size_or_nearly_a_power_of_two_and_all_come_back() {
        let (padding, mut sizes) = (Padding::new(8, 40_000), Vec::new());
        for number in 0..8_000 {
            let sent = padding.add(&Value::Int(number));
            assert_eq!(
                sent.as_text().is_some_and(is_padded_number),
                sent != Value::Int(number)
            );
            let sent = text_of(&sent).unwrap();
            assert_eq!(padding.remove(&sent), number.to_string());
            sizes.extend(sent.split_once(SEPARATOR).map(|(_, letters)| letters.len()));
        }
        assert!((900..1_100).contains(&sizes.len()));
        assert_eq!(padding.read_back(), (sizes.len() as u64, 40_000));
        let (near, exact): (Vec<_>, Vec<_>) =
            (sizes.iter()).partition(|size| size.next_power_of_two() - **size < HEADER_BYTES);
        assert_eq!(
            BTreeSet::<usize>::from_iter(exact),
            [625, 2_500, 10_000, 40_000].into()
        );
        assert!(BTreeSet::<usize>::from_iter(near).len() > 300);
    }

    #[test]
    fn nothing_that_may_stand_for_a_missing_key_is_padded_or_in_a_padding() {
        let padding = Padding::new(1, 1 << 20);
        assert_eq!([padding.remove(""), padding.remove("0")], ["", "0"]);
        let letters = padding.letters.to_lowercase();
        assert!(
            !["nil", "null", "no", "err", "ok"]
                .iter()
                .any(|word| letters.contains(word))
        );
    }

    #[test]
    fn a_damaged_value_is_a_value_and_an_error_with_a_number_is_not() {
        for (text, is_value) in [
            ("17_b", true),
            ("17_bfghjmqw\0\0\0", true),
            ("503_busy", false),
            ("503_", false),
            ("key_bfgh", false),
        ] {
            assert_eq!(is_padded_number(text), is_value, "{text}");
        }
    }

    #[test]
    fn appended_words_and_both_halves_of_a_cas_are_padded_alike() {
        let padding = Padding::new(1, 640);
        let [first, second] =
            ["0.1 ", "2.7 "].map(|text| text_of(&padding.add(&text.into())).unwrap());
        let appended = first + &second;
        assert_eq!(padding.remove(&appended), "0.1 2.7 ");
        let cas = Value::List(vec![Value::Nil, "0.1 2.7 ".into()]);
        assert_eq!(
            padding.add(&cas),
            Value::List(vec![Value::Nil, appended.into()])
        );
    }

    #[test]
    fn any_damage_to_a_padding_shows() {
        let padding = Padding::new(1, 640);
        let [own, other] = [1, 2].map(|number| text_of(&padding.add(&Value::Int(number))).unwrap());
        let shorter = &own[..own.len() - 1];
        for damaged in [
            "1",
            shorter,
            &format!("{shorter}?"),
            &other.replacen('2', "1", 1),
        ] {
            assert_eq!(
                padding.remove(damaged),
                format!("1_damaged_{}_bytes", damaged.len())
            );
        }
        assert_eq!(padding.read_back(), (0, 0));
    }
}
