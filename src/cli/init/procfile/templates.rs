//! Finds the template that gives each node its own form of a word.

use systems::List;

use super::ports::Ports;
use super::split_value;

pub(super) struct Templates<'a> {
    ports: &'a Ports,
    /// The lists that the templates so far refer to.
    pub lists: Vec<(String, List)>,
}

impl<'a> Templates<'a> {
    pub(crate) fn new(ports: &'a Ports) -> Self {
        Templates {
            ports,
            lists: Vec::new(),
        }
    }

    /// Takes one word of each node. Returns `None` if they follow no pattern.
    pub(crate) fn of(&mut self, words: &[&str]) -> Option<String> {
        let flag = split_value(words[0]).0;
        let values: Option<Vec<&str>> = words.iter().map(|word| word.strip_prefix(flag)).collect();
        let Some(list) = values.and_then(|values| {
            [",", ";", " "]
                .iter()
                .find_map(|separator| self.list(&values, separator))
        }) else {
            return self.common(&Vec::from_iter(words.iter().copied().enumerate()));
        };
        let name = match self.lists.len() {
            0 => "peers".to_owned(),
            count => format!("peers{}", count + 1),
        };
        let template = format!("{flag}{{list.{name}}}");
        self.lists.push((name, list));
        Some(template)
    }

    /// Reads the words as lists of all nodes, or of all others.
    fn list(&self, words: &[&str], separator: &str) -> Option<List> {
        let others = words[0].split(separator).count() < words.len();
        let mut entries = Vec::new();
        for (reader, word) in words.iter().enumerate() {
            let nodes = (0..words.len()).filter(|node| !others || *node != reader);
            if !word.contains(separator) || nodes.clone().count() != word.split(separator).count() {
                return None;
            }
            entries.extend(nodes.zip(word.split(separator)));
        }
        Some(List {
            each: self.common(&entries)?,
            separator: separator.to_owned(),
            others,
        })
    }

    /// Takes texts, each after the index of the node that it is about.
    fn common(&self, texts: &[(usize, &str)]) -> Option<String> {
        let texts = Vec::from_iter(texts.iter().map(|(node, text)| (*node, pieces(text))));
        let first = &texts[0].1;
        let template = |at: usize| {
            let is = |value: &dyn Fn(usize) -> String| {
                texts
                    .iter()
                    .all(|(node, pieces)| pieces[at] == value(*node))
            };
            let port = self.ports.iter().find(|(_, ports)| {
                is(&|node| ports.get(node).map(u16::to_string).unwrap_or_default())
            });
            match port {
                Some((name, _)) => Some(format!("{{port.{name}}}")),
                None if is(&|_| first[at].to_owned()) => Some(first[at].to_owned()),
                None if is(&|node| (node + 1).to_string()) => Some("{node.id}".to_owned()),
                None => is(&|node| node.to_string()).then(|| "{node.index}".to_owned()),
            }
        };
        texts
            .iter()
            .all(|(_, pieces)| pieces.len() == first.len())
            .then(|| (0..first.len()).map(template).collect())?
    }
}

/// Splits a word into its numbers and the text between them.
pub(super) fn pieces(word: &str) -> Vec<&str> {
    let runs = word
        .as_bytes()
        .chunk_by(|one, next| one.is_ascii_digit() == next.is_ascii_digit());
    runs.flat_map(str::from_utf8).collect()
}
