//! Turns the variables that hold credentials into secret options.
//!
//! While a project is converted, one character stands for each such value.

use std::cell::RefCell;
use std::fmt::Write;
use std::path::{Path, PathBuf};

use serde_json::Value as Json;
use toml::Value;

use crate::plan::secrets::spotting::{is_common, is_distinctive, spot};
use crate::plan::secrets::value_in;

/// The characters that Unicode leaves to private use.
const STAND_INS: std::ops::RangeInclusive<char> = '\u{f0000}'..='\u{ffffd}';

#[derive(PartialEq)]
struct Secret {
    variable: String,
    value: String,
    /// The file from which a run can read it.
    file: Option<PathBuf>,
}

#[derive(Default)]
pub(crate) struct Secrets(RefCell<Vec<Secret>>);

impl Secrets {
    /// Replaces the value of a variable, if it has a credential or is among the `used` ones. It may come from `file`.
    pub(crate) fn take(&self, variable: &str, value: &mut String, file: &Path, used: &[&str]) {
        let is_used = is_distinctive(value) && used.contains(&value.as_str());
        let is_taken = value.contains(|it| STAND_INS.contains(&it));
        if is_taken || is_common(value) || spot(variable, value).is_empty() && !is_used {
            return;
        }
        let text = std::fs::read_to_string(file).unwrap_or_default();
        let secret = Secret {
            variable: variable.to_owned(),
            file: (value_in(&text, variable) == Some(value.as_str())).then(|| file.to_owned()),
            value: std::mem::take(value),
        };
        let mut all = self.0.borrow_mut();
        let at = all.iter().position(|it| *it == secret);
        let at = at.unwrap_or_else(|| {
            all.push(secret);
            all.len() - 1
        });
        value.extend(STAND_INS.clone().nth(at));
    }

    /// Puts placeholders into a definition for the folder `dir`, and returns the tables of their options.
    pub(crate) fn declare(&self, text: &mut String, dir: &Path) -> String {
        let (mut tables, dir) = (String::new(), std::path::absolute(dir).unwrap_or_default());
        for (stand_in, secret) in STAND_INS.zip(&*self.0.borrow()) {
            if !text.contains(stand_in) {
                continue;
            }
            let name = secret.variable.to_lowercase();
            let mut name = name.replace(|it: char| !it.is_ascii_alphanumeric(), "-");
            if tables.contains(&format!("[options.{name}]")) {
                name += &format!("-{}", tables.matches("[options.").count() + 1);
            }
            *text = text.replace(stand_in, &format!("{{option.{name}}}"));
            let variable = Value::from(&*secret.variable);
            _ = writeln!(tables, "\n[options.{name}]\nenv = {variable}");
            if let Some(file) = &secret.file {
                let below = file.strip_prefix(&dir);
                let file = below.map_or(file.clone(), |it| Path::new("{here}").join(it));
                _ = writeln!(tables, "file = {}", Value::from(&*file.to_string_lossy()));
            }
        }
        tables
    }
}

/// Returns the credentials in a part of a project, whatever variables they come from.
pub(crate) fn used_in<'a>(name: &str, part: &'a Json) -> Vec<&'a str> {
    match part {
        Json::String(text) => {
            Vec::from_iter(spot(name, text).into_iter().map(|it| &text[it.place]))
        }
        Json::Object(fields) => Vec::from_iter(fields.iter().flat_map(|it| used_in(it.0, it.1))),
        Json::Array(items) => {
            let flags = items.iter().map(|it| it.as_str().unwrap_or_default());
            let names = [""].into_iter().chain(flags);
            Vec::from_iter(names.zip(items).flat_map(|(name, it)| used_in(name, it)))
        }
        _ => Vec::new(),
    }
}
