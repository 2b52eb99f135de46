//! Turns a Compose file into a definition whose nodes run in containers.
//!
//! `file` reads the project, with its `variables` and a `layer` for each document. `service` turns each
//! service into the fields of a group, `alike` joins numbered services, and `client` chooses the
//! group and the client that talks to it. Whatever differs from Compose gets a remark.

mod alike;
mod client;
mod file;
mod layer;
mod secrets;
mod service;
#[cfg(test)]
mod tests;
mod variables;
mod words;

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::Path;

use basics::{Error, Result};
use toml::Value;

pub(super) use file::Compose;
use service::Service;

/// A list that makes a longer line gets a line for each item.
const LINE_CHARS_MAX: usize = 110;

/// A definition, without its client's table if the system is not a known one.
pub(super) struct Converted {
    pub text: String,
    pub has_client: bool,
    /// What was not carried over, or needs a look.
    pub remarks: BTreeSet<String>,
}

/// Converts a file for a definition in the folder `dir`. The clients get `port`, if it is given.
pub(super) fn convert(
    compose: &Compose,
    name: &str,
    dir: &Path,
    port: Option<u16>,
    is_client_chosen: bool,
) -> Result<Converted> {
    let mut remarks = compose.remarks.clone();
    let services = service::all(compose, dir, &mut remarks)?;
    let mut groups = alike::join(services, &mut remarks);
    if groups.is_empty() {
        let why = Vec::from_iter(remarks).join("; ");
        return Err(Error::usage(why).within("it has no service that can be a node"));
    }
    let (served, client) = client::choose(&mut groups, port, &mut remarks)?;
    let client = client.filter(|_| !is_client_chosen);
    if groups.len() > 1 && client.is_some() {
        remarks.insert(format!(
            "the client talks to {served}; `client_group` names another"
        ));
    } else if client.is_none() {
        remarks.insert(format!(
            "the client is only a sample: fit it to the interface of {served}"
        ));
    }
    remarks.extend(groups.iter().filter_map(|group| lost_order(group, &groups)));
    let mut text = String::from(
        "# From a Compose file. See `whitewater docs starting` and `whitewater docs hosts`.\n",
    );
    for remark in &remarks {
        _ = writeln!(text, "# - {}", remark.replace(char::is_control, " "));
    }
    _ = writeln!(
        text,
        "name = {}\nclient_group = {}",
        Value::from(name),
        Value::from(served)
    );
    for group in &groups {
        _ = writeln!(text, "\n[groups.{}]", group.name);
        let after = waits_for(group, &groups);
        let after = (!after.is_empty()).then(|| ("after".to_owned(), after.into()));
        let ports = (group.ports.iter().enumerate()).map(|(at, port)| match at {
            0 => ("ports.client".to_owned(), Value::from(i64::from(*port))),
            _ => (format!("ports.p{port}"), Value::from(i64::from(*port))),
        });
        for (key, value) in after.into_iter().chain(ports).chain(group.fields.clone()) {
            text.push_str(&line(&key, &value));
        }
    }
    text.extend(client.iter().flat_map(|client| ["\n", client]));
    let options = compose.secrets.declare(&mut text, dir);
    Ok(Converted {
        has_client: client.is_some(),
        text: text + &options + if client.is_some() { "" } else { "\n" },
        remarks,
    })
}

/// Returns the groups that must be ready before this one starts. A peer that need only have started
/// is not among them, since it may need this one to become ready.
fn waits_for(group: &Service, all: &[Service]) -> Vec<String> {
    let is_awaited = |other: &&Service| {
        let mut needs = group
            .needs
            .iter()
            .filter(|it| other.services.contains(&it.service));
        other.name != group.name && needs.any(|it| it.is_healthy || other.image != group.image)
    };
    // Joining services can close a circle that they did not have. The first by name then leads.
    let is_mutual = |other: &Service| {
        other.name > group.name
            && other
                .needs
                .iter()
                .any(|it| group.services.contains(&it.service))
    };
    all.iter()
        .filter(is_awaited)
        .filter(|it| !is_mutual(it))
        .map(|it| it.name.clone())
        .collect()
}

/// Says which of the services that a group depends on it does not wait for.
fn lost_order(group: &Service, all: &[Service]) -> Option<String> {
    let awaited = waits_for(group, all);
    let others = all.iter().filter(|other| !awaited.contains(&other.name));
    let services = others.flat_map(|other| &other.services);
    let needed = services.filter(|name| group.needs.iter().any(|need| need.service == **name));
    let needed = Vec::from_iter(needed.cloned()).join(", ");
    (!needed.is_empty()).then(|| format!("{}: it starts without waiting for {needed}", group.name))
}

fn line(key: &str, value: &Value) -> String {
    let whole = format!("{key} = {value}\n");
    match value.as_array().filter(|_| whole.len() > LINE_CHARS_MAX) {
        Some(items) => {
            let items = String::from_iter(items.iter().map(|it| format!("  {it},\n")));
            format!("{key} = [\n{items}]\n")
        }
        None => whole,
    }
}
