//! Makes some values large on their way to the system. The history keeps the short ones, so that it
//! stays small and its checks stay the same.
//!
//! The value `17` may be sent as `17_` and a megabyte of letters. Whether a value is padded, and with
//! what, follows from the value alone. So a `cas` expects exactly what was written, and a read can
//! verify every byte.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::pin::Pin;
use std::sync::Arc;

use histories::{Position, Value};
use seeds::{Purpose, Stream};

use super::Factory;
use super::text::{number_in, text_of};
use crate::client::Client;
use crate::operation::{Completion, Invocation, Outcome};

/// No value that a workload writes has this character.
const SEPARATOR: char = '_';
/// By what factors large values are smaller than the largest. Systems differ in their limits, and
/// many of the largest would only flood the network.
const DIVISORS: [usize; 8] = [1, 4, 16, 16, 64, 64, 64, 64];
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
}

impl Padding {
    /// Pads one value in so many, with up to `bytes_max`.
    pub fn new(one_in: u64, bytes_max: usize) -> Self {
        let mut stream = Stream::new(0, Purpose::Client, 0);
        let bytes = std::iter::repeat_with(|| stream.next_u64().to_le_bytes()).flatten();
        let letters = bytes
            .take(bytes_max + OFFSETS)
            .map(|byte| char::from(b'a' + byte % 26));
        Padding {
            one_in: one_in.max(1),
            letters: String::from_iter(letters).into(),
        }
    }

    fn of(&self, word: &str) -> Option<&str> {
        let mut hasher = DefaultHasher::new();
        word.hash(&mut hasher);
        let hash = hasher.finish();
        let choice = (hash >> 32) as usize;
        let bytes = (self.letters.len() - OFFSETS) / DIVISORS[choice / OFFSETS % DIVISORS.len()];
        let is_large = !word.is_empty() && u64::from(hash as u32).is_multiple_of(self.one_in);
        is_large.then(|| &self.letters[choice % OFFSETS..][..bytes])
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
        padded.map_or_else(|| value.clone(), Value::from)
    }

    /// Undoes `add`. A word whose padding is wrong becomes one that no client has written.
    fn remove(&self, text: &str) -> String {
        let strip = |padded: &str| {
            let parts = padded.split_once(SEPARATOR);
            let (word, padding) =
                parts.map_or((padded, None), |(word, padding)| (word, Some(padding)));
            match padding == self.of(word) {
                true => word.to_owned(),
                false => format!(
                    "{word:.40}{SEPARATOR}damaged{SEPARATOR}{}{SEPARATOR}bytes",
                    padded.len()
                ),
            }
        };
        Vec::from_iter(text.split(' ').map(strip)).join(" ")
    }
}

/// Adapts key-value clients, which lack these operations, to the workload `register` or `kv`.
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

fn of_store(f: &str) -> &str {
    let renamed = OF_REGISTER.iter().find(|(own, _)| *own == f);
    renamed.map_or(f, |(_, of_store)| of_store)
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
        !self.lacking.contains(&f) && self.store.has(of_store(f))
    }

    fn invoke<'a>(
        &'a mut self,
        invocation: &'a Invocation,
    ) -> Pin<Box<dyn Future<Output = Completion> + Send + 'a>> {
        Box::pin(async move {
            let padded = Invocation {
                f: of_store(&invocation.f).into(),
                key: invocation.key.clone(),
                value: self.padding.add(&invocation.value),
            };
            let mut completion = self.store.invoke(&padded).await;
            if let Outcome::Ok(result) = &mut completion.outcome
                && let Some(text) = result.as_text().map(|text| self.padding.remove(text))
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

    fn keep_to(&mut self, node: Option<&str>, stale: bool) -> bool {
        self.store.keep_to(node, stale)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn some_values_get_each_size_and_all_come_back() {
        let (padding, mut counts) = (Padding::new(8, 6_400), BTreeMap::new());
        for number in 0..4_000 {
            let sent = padding.add(&Value::Int(number));
            let sent = sent.as_text().unwrap();
            assert_eq!(padding.remove(sent), number.to_string());
            *counts.entry(sent.len() / 100 * 100).or_insert(0) += 1;
        }
        assert_eq!(counts.remove(&0).map(|short| short / 200), Some(17));
        assert!(counts.keys().eq(&[100, 400, 1_600, 6_400]));
        assert!(
            counts[&100] > 3 * counts[&6_400] && counts[&6_400] > 30,
            "{counts:?}"
        );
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
    }
}
