//! Infers what a line is from the names of its fields, and remembers that for the lines like it.

use std::cell::RefCell;
use std::rc::Rc;

use rustc_hash::FxHashMap;

use crate::envelope::{DATE, Datum, Entry, Members, WRITER, ZONE};
use crate::formats::records::columns::follow;
use crate::formats::records::mapping::Mapping;
use crate::formats::records::names::{self, Role};
use crate::formats::records::outcomes;
use crate::formats::records::shape::{self, Phase};
use crate::json;

/// With more layouts or names than this, the earlier ones are forgotten.
const LAYOUTS_MAX: usize = 64;
const NAMES_MAX: usize = 4_096;

/// What all operations of a file show. Each line must be read in the same way.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Habits {
    /// The labels that are not the same in all of them. The others tell no operations apart.
    pub varying: Vec<String>,
    /// Whether their messages are the types of the events.
    pub has_typed_messages: bool,
    /// How many stamps a line has if it has the time that counts.
    pub stamps: Option<usize>,
}

/// Where a line has a value outside the program's fields.
#[derive(Clone, Copy)]
enum Source {
    Span(usize),
    Label(usize),
    Message,
}

/// What holds for all lines with the same names, and the same words where a type may be.
pub(super) struct Layout {
    sample: Entry,
    /// The places of those words among all members.
    words: Vec<usize>,
    is_operation: bool,
    /// The name under which the message is the type of the event.
    pub type_in_message: Option<String>,
    pub has_own_times: bool,
    pub has_own_client: bool,
    /// Whether it has only Jepsen's names.
    pub is_standard: bool,
    /// The place of the client among all members.
    client: Option<usize>,
    /// What a row gets beside the program's fields, because they do not say it.
    additions: Vec<(String, Source)>,
}

fn members(entry: &Entry) -> impl Iterator<Item = &(String, Datum)> {
    entry.fields.iter().chain(&entry.spans).chain(&entry.labels)
}

/// Returns the message if it is one word, which may be a type.
fn message_word(entry: &Entry) -> Option<&str> {
    entry.message.as_deref().filter(|text| !text.contains(' '))
}

impl Layout {
    fn fits(&self, entry: &Entry) -> bool {
        let sample = &self.sample;
        let sizes = |it: &Entry| {
            (
                it.fields.len(),
                it.spans.len(),
                it.labels.len(),
                it.message.is_some(),
            )
        };
        let has_word = |at: &usize| {
            let words = [sample, entry].map(|it| members(it).nth(*at).map(|it| &it.1));
            // A time in `t` is never the same again.
            let is_time = |word: &str| word.len() > 3 && word.starts_with(char::is_numeric);
            words[0] == words[1]
                || words
                    .iter()
                    .all(|it| it.and_then(Datum::word).is_some_and(is_time))
        };
        sizes(sample) == sizes(entry)
            && self.words.iter().all(has_word)
            && message_word(sample) == message_word(entry)
            && members(sample)
                .zip(members(entry))
                .all(|(one, other)| one.0 == other.0)
    }

    pub(crate) fn client<'e>(&self, entry: &'e Entry) -> Option<&'e str> {
        members(entry).nth(self.client?)?.1.word()
    }
}

/// The layouts of one file.
pub(super) struct Layouts<'m> {
    pub mapping: &'m Mapping,
    habits: Habits,
    known: RefCell<Vec<Rc<Layout>>>,
    roles: RefCell<FxHashMap<String, Option<Role>>>,
}

impl<'m> Layouts<'m> {
    pub(crate) fn new(mapping: &'m Mapping, habits: Habits) -> Self {
        let (known, roles) = Default::default();
        Layouts {
            mapping,
            habits,
            known,
            roles,
        }
    }

    pub(crate) fn role(&self, name: &str) -> Option<Role> {
        let mut roles = self.roles.borrow_mut();
        roles.get(name).copied().unwrap_or_else(|| {
            if roles.len() == NAMES_MAX {
                roles.clear();
            }
            *roles
                .entry(name.to_owned())
                .or_insert(self.mapping.role_in_event(name))
        })
    }

    pub(crate) fn is_operation(&self, entry: &Entry) -> bool {
        // A layout does not tell what is inside a field.
        let nested = self
            .mapping
            .fields
            .iter()
            .filter(|(_, path)| path.contains('.'));
        let has_nested = |(_, path): &(Role, String)| {
            let row = Datum::map_to_value(&members(entry).cloned().collect());
            follow(&row, path).is_some()
        };
        members(entry).next().is_some()
            && (self.of(entry).is_operation || { nested }.any(has_nested))
    }

    pub(crate) fn of(&self, entry: &Entry) -> Rc<Layout> {
        let mut known = self.known.borrow_mut();
        if let Some(layout) = known.iter().find(|layout| layout.fits(entry)) {
            return layout.clone();
        }
        if known.len() == LAYOUTS_MAX {
            known.clear();
        }
        let layout = Rc::new(self.infer(entry));
        known.push(layout.clone());
        layout
    }

    fn infer(&self, entry: &Entry) -> Layout {
        let (mapping, type_in_message) = (self.mapping, self.type_in_message(entry));
        let mut all = Members::from_iter(members(entry).cloned());
        all.extend(
            type_in_message
                .clone()
                .zip(entry.message.clone().map(Datum::Text)),
        );
        let row = Datum::map_to_value(&all);
        let has = |role| mapping.name_in(&row, role).is_some();
        let has_type = shape::type_of(&row, mapping)
            .is_some_and(|path| row.get(path).is_some() || !path.contains('.'));
        let places = |test: &dyn Fn(&str) -> bool| {
            let named = members(entry)
                .enumerate()
                .filter(|(_, (name, _))| test(name));
            Vec::from_iter(named.map(|(at, _)| at))
        };
        let clients = places(&|name| self.role(name) == Some(Role::Client));
        let roles = Vec::from_iter(entry.fields.iter().filter_map(|(name, _)| self.role(name)));
        Layout {
            sample: entry.clone(),
            words: places(&names::may_be_type),
            is_operation: has_type || has(Role::Call) && (has(Role::Op) || has(Role::Input)),
            has_own_times: [Role::Time, Role::Call, Role::Return]
                .iter()
                .any(|it| roles.contains(it)),
            has_own_client: roles.contains(&Role::Client),
            is_standard: entry
                .fields
                .iter()
                .all(|(name, _)| names::is_standard(name)),
            client: clients.first().copied(),
            additions: self.additions(entry, type_in_message.as_deref(), roles),
            type_in_message,
        }
    }

    /// Reads the message of a line such as `INFO call client=1` as the type of its event.
    fn type_in_message(&self, entry: &Entry) -> Option<String> {
        let (word, mapping) = (message_word(entry)?, self.mapping);
        let name = mapping
            .path(Role::Event)
            .filter(|path| ["msg", "message"].contains(path));
        let is_word = |word: &str| {
            shape::phase(&word.into(), mapping) != Phase::Outcome || outcomes::is_word(word)
        };
        let has_type = entry.fields.iter().any(|(name, value)| {
            names::may_be_type(name)
                && value.text().is_some_and(is_word)
                && !mapping.gives(name, Role::Status)
                || mapping.gives(name, Role::Call)
        });
        (name.is_some() || is_word(word) && !has_type).then(|| name.unwrap_or("event").to_owned())
    }

    /// `roles` are those that the program's fields have taken.
    fn additions(
        &self,
        entry: &Entry,
        type_name: Option<&str>,
        mut roles: Vec<Role>,
    ) -> Vec<(String, Source)> {
        let (habits, is_named) = (&self.habits, |name: &str| self.mapping.names(name));
        let spans = (0..)
            .zip(&entry.spans)
            .map(|(at, (name, _))| (&**name, Source::Span(at)));
        let spans = spans.filter(|(name, _)| {
            is_named(name)
                || matches!(
                    self.role(name),
                    Some(Role::Client | Role::Id | Role::Key | Role::Op)
                )
        });
        let labels = (0..)
            .zip(&entry.labels)
            .map(|(at, (name, _))| (&**name, Source::Label(at)));
        let message = if is_named("message") {
            "message"
        } else {
            "msg"
        };
        let message = (entry.message.is_some() && !habits.has_typed_messages).then_some(message);
        let mut labels = Vec::from_iter(labels.chain(message.map(|name| (name, Source::Message))));
        labels.retain(|(name, _)| match *name {
            _ if is_named(name) => true,
            // Jepsen's events need it, even if there is only one.
            "process" if entry.field("f").is_some() => true,
            ZONE | DATE if self.mapping.path(Role::Time) == Some("") => false,
            // Another file may have another.
            ZONE | DATE => habits.stamps.is_some() || *name == ZONE && roles.contains(&Role::Time),
            WRITER => false,
            _ => habits.varying.iter().any(|own| own == name),
        });
        // Of several that may be the client, the first counts.
        labels.sort_by_key(|(name, _)| (*name != "process", *name == "pid"));
        let typed = type_name
            .filter(|_| habits.has_typed_messages)
            .map(|name| (name, Source::Message));
        let added = typed
            .into_iter()
            .chain(spans)
            .chain(labels)
            .filter(|(name, _)| {
                let role = self.role(name).filter(|role| !role.is_shared());
                let is_taken = role.is_some_and(|role| roles.contains(&role));
                roles.extend(role);
                !is_taken
            });
        added
            .map(|(name, source)| (name.to_owned(), source))
            .collect()
    }

    /// Writes a line as an object of JSON.
    pub(crate) fn write(&self, entry: &Entry, layout: &Layout, out: &mut Vec<u8>) {
        let mut mark = b'{';
        let mut put = |name: &str, value: &Datum| {
            out.push(std::mem::replace(&mut mark, b','));
            json::write(name, out);
            out.push(b':');
            value.write(out);
        };
        entry
            .fields
            .iter()
            .for_each(|(name, value)| put(name, value));
        for (name, source) in &layout.additions {
            match *source {
                Source::Span(at) => put(name, &entry.spans[at].1),
                Source::Label(at) => put(name, &entry.labels[at].1),
                Source::Message => put(
                    name,
                    &Datum::Text(entry.message.clone().unwrap_or_default()),
                ),
            }
        }
        let mut stamps = entry.unread_times.iter().chain(&entry.stamps);
        let named = stamps.rfind(|stamp| self.mapping.names(&stamp.name));
        let usual = entry
            .time()
            .filter(|_| self.habits.stamps == Some(entry.stamps.len()));
        if let Some(stamp) = named.or(usual) {
            let name = match &*stamp.name {
                name if named.is_some() => name,
                _ if stamp.is_in_ms => "time_ms",
                "fields.time" => "time",
                name => name,
            };
            put(name, &stamp.value);
        }
        // A warning may be all that tells of a failure.
        if entry.is_alarming || self.mapping.names("level") {
            let level = if entry.is_alarming { "warn" } else { "info" };
            put("level", &Datum::Text(level.to_owned()));
        }
        out.extend(if mark == b'{' { &b"{}"[..] } else { b"}" });
    }
}
