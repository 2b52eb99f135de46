//! Recognises well-known servers, and chooses the group that the client talks to.

use std::collections::BTreeSet;

use basics::{Error, Result};
use toml::Value;

use super::service::Service;

/// A server that a built-in client speaks to.
struct Known {
    /// Words in the names of its services and images.
    words: &'static [&'static str],
    port: u16,
    client: &'static str,
    /// The client's options, each with a variable of the usual images that sets it.
    options: &'static [(&'static str, &'static str)],
    /// The built-in system whose probe of roles works on any installation.
    roles_of: Option<&'static str>,
}

/// Those that others rest on come last.
const KNOWN: [Known; 5] = [
    Known {
        words: &["postgres", "patroni", "spilo"],
        port: 5432,
        client: "postgres",
        options: &[
            ("user", "POSTGRES_USER"),
            ("password", "POSTGRES_PASSWORD"),
            ("password", "PATRONI_SUPERUSER_PASSWORD"),
            ("password", "POSTGRESQL_PASSWORD"),
            ("database", "POSTGRES_DB"),
        ],
        roles_of: None,
    },
    Known {
        words: &["mysql", "mariadb", "galera"],
        port: 3306,
        client: "mysql",
        options: &[
            ("password", "MYSQL_ROOT_PASSWORD"),
            ("password", "MARIADB_ROOT_PASSWORD"),
            ("database", "MYSQL_DATABASE"),
            ("database", "MARIADB_DATABASE"),
        ],
        roles_of: None,
    },
    Known {
        words: &["redis", "valkey"],
        port: 6379,
        client: "redis",
        options: &[],
        roles_of: None,
    },
    Known {
        words: &["zookeeper"],
        port: 2181,
        client: "zookeeper",
        options: &[],
        roles_of: Some("zookeeper"),
    },
    Known {
        words: &["etcd"],
        port: 2379,
        client: "etcd",
        options: &[],
        roles_of: Some("etcd"),
    },
];
/// Words in the names of services that only accompany a server, or take no writes.
const COMPANIONS: [&str; 10] = [
    "sentinel",
    "replica",
    "slave",
    "standby",
    "exporter",
    "admin",
    "insight",
    "commander",
    "-ui",
    "proxy",
];

/// Returns the place in `KNOWN` of the server that a group runs. Its name tells more than its image.
fn recognise(group: &Service) -> Option<usize> {
    let image = group.image.rsplit('/').next().unwrap_or_default();
    let names = [&group.name, image].map(str::to_lowercase);
    if COMPANIONS
        .iter()
        .any(|word| names.iter().any(|it| it.contains(word)))
    {
        return None;
    }
    let place = |name: &String| {
        KNOWN
            .iter()
            .position(|it| it.words.iter().any(|word| name.contains(word)))
    };
    // A server's image also serves to run its tools. Such a service has no ports, and its own command.
    let field = |key: &str| group.fields.iter().find(|it| it.0 == key);
    let command = ["program.candidates", "node.args"]
        .into_iter()
        .filter_map(field);
    let words = command.filter_map(|it| it.1.as_array()).flatten();
    let command = Vec::from_iter(words.filter_map(Value::as_str)).join(" ");
    let is_server = |at: &usize| {
        let is_usual = command.is_empty() || command.starts_with('-');
        is_usual || !group.ports.is_empty() || place(&command) == Some(*at)
    };
    let [name, image] = &names;
    place(name).or_else(|| place(image).filter(is_server))
}

/// Returns the name of the clients' group, and the client's table if its server is known. Puts each
/// group's port for clients first, and adds what is known of its roles.
pub(crate) fn choose(
    groups: &mut [Service],
    port: Option<u16>,
    remarks: &mut BTreeSet<String>,
) -> Result<(String, Option<String>)> {
    for group in groups.iter_mut() {
        let Some(known) = recognise(group).map(|at| &KNOWN[at]) else {
            continue;
        };
        if group.ports.is_empty() {
            remarks.insert(format!(
                "{}: it names no port, so {} is assumed",
                group.name, known.port
            ));
        }
        if group.ports.is_empty() || group.ports.contains(&known.port) {
            put_first(&mut group.ports, known.port);
        }
        let built_in = known
            .roles_of
            .and_then(|it| systems::built_in::named(it).ok());
        let roles = built_in.and_then(|it| toml::Table::try_from(it.roles.as_ref()?).ok());
        let roles = roles
            .into_iter()
            .flatten()
            .filter(|_| group.nodes.len() > 1);
        group
            .fields
            .extend(roles.map(|(key, value)| (format!("roles.{key}"), value)));
    }
    let needed = Vec::from_iter(
        groups
            .iter()
            .flat_map(|it| &it.needs)
            .map(|it| it.service.clone()),
    );
    let rank = |it: &Service| {
        // Clients usually enter at the top of what depends on each other.
        let is_needed = it.services.iter().any(|it| needed.contains(it));
        let lacks_port = port.is_some_and(|port| !it.ports.contains(&port));
        (
            lacks_port,
            recognise(it).unwrap_or(KNOWN.len()),
            it.ports.is_empty(),
            it.needs.is_empty(),
            is_needed,
            std::cmp::Reverse(it.nodes.len()),
        )
    };
    let served = groups.iter_mut().min_by_key(|it| rank(it));
    let served = served
        .filter(|it| port.is_some() || !it.ports.is_empty())
        .ok_or_else(|| {
            Error::usage("no service names a port")
                .with_hint("--port says on which one clients are served")
        })?;
    port.into_iter()
        .for_each(|port| put_first(&mut served.ports, port));
    let client = recognise(served).map(|at| {
        let options = KNOWN[at].options.iter();
        let options = options.filter_map(|(option, variable)| {
            Some((
                (*option).to_owned(),
                Value::from(served.env.get(*variable)?.as_str()),
            ))
        });
        format!(
            "[client.{}]\n{}",
            KNOWN[at].client,
            toml::Table::from_iter(options)
        )
    });
    Ok((served.name.clone(), client))
}

fn put_first(ports: &mut Vec<u16>, port: u16) {
    ports.retain(|it| *it != port);
    ports.insert(0, port);
}
