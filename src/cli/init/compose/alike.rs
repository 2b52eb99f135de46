//! Joins services such as `etcd1`, `etcd2` and `etcd3` into one group. Only a group has a leader and
//! a majority, and a client that turns to each of its nodes.

use std::collections::{BTreeMap, BTreeSet};

use toml::Value;

use super::service::{Service, plain_name};

/// Returns the groups. Services stay apart if they differ in more than their names and numbers.
pub(crate) fn join(services: Vec<Service>, remarks: &mut BTreeSet<String>) -> Vec<Service> {
    let mut families: BTreeMap<String, Vec<Service>> = BTreeMap::new();
    let hosts = Vec::from_iter(services.iter().flat_map(|service| service.hosts.clone()));
    for service in services {
        let stem = service
            .name
            .trim_end_matches(|it: char| it.is_ascii_digit());
        let stem = Some(stem.trim_end_matches(['-', '_'])).filter(|it| !it.is_empty());
        families
            .entry(stem.unwrap_or(&service.name).to_owned())
            .or_default()
            .push(service);
    }
    let mut groups = Vec::new();
    for (stem, mut family) in families {
        family.sort_by_key(|it| (it.name.len(), it.name.clone()));
        let names = Vec::from_iter(family.iter().map(|service| &*service.name)).join(", ");
        // A group's name leads to all of its nodes, so it must not be one that leads elsewhere.
        let is_shared = family.iter().all(|service| service.hosts.contains(&stem));
        let name = match hosts.contains(&stem) && !is_shared {
            true => plain_name(&format!("{stem}-nodes")),
            false => plain_name(&stem),
        };
        match (family.len() > 1).then(|| joined(name, &family)) {
            Some(Ok(group)) => {
                for port in group
                    .ports
                    .iter()
                    .filter(|port| !is_common(**port, &family))
                {
                    remarks.insert(format!(
                        "only some of {names} name the port {port}; all are taken to listen on it"
                    ));
                }
                groups.push(group);
            }
            Some(Err(field)) => {
                remarks.insert(format!(
                    "{names} differ in `{field}`, so each is a group of its own; as one group they would have a leader and a majority"
                ));
                groups.extend(family);
            }
            None => groups.extend(family),
        }
    }
    for group in groups.iter_mut().filter(|it| !it.nodes.is_empty()) {
        if group.nodes != [group.name.clone()] {
            group
                .fields
                .insert(0, ("names".to_owned(), group.nodes.clone().into()));
        }
        group
            .fields
            .insert(0, ("nodes".to_owned(), (group.nodes.len() as i64).into()));
    }
    groups
}

/// Returns the services as one group, or else a field in which they differ.
fn joined(name: String, family: &[Service]) -> Result<Service, String> {
    let mut group = Service {
        name,
        ..family[0].clone()
    };
    for other in &family[1..] {
        group.services.extend(other.services.clone());
        group.nodes.extend(other.nodes.clone());
        group.needs.extend(other.needs.clone());
        let more = other.ports.iter().filter(|it| !group.ports.contains(it));
        group.ports.extend(Vec::from_iter(more.copied()));
    }
    if group.nodes.len() < family.len() {
        return Err("deploy.replicas".to_owned());
    }
    if have_own_ports(family, &group.ports) {
        return Err("ports".to_owned());
    }
    let keys = family.iter().flat_map(|it| &it.fields).map(|it| &it.0);
    for key in keys.collect::<BTreeSet<_>>() {
        let values = family
            .iter()
            .map(|it| Some(&it.fields.iter().find(|it| it.0 == *key)?.1));
        let common = values
            .collect::<Option<Vec<_>>>()
            .and_then(|it| common(&it, &group.nodes));
        let takes_placeholders = !["image", "program.candidates", "node.user"].contains(&&**key);
        let common = common.filter(|it| {
            takes_placeholders || family[0].fields.contains(&(key.clone(), it.clone()))
        });
        let field = group.fields.iter_mut().find(|it| it.0 == *key);
        let (field, common) = field.zip(common).ok_or(key)?;
        field.1 = common;
    }
    Ok(group)
}

fn is_common(port: u16, family: &[Service]) -> bool {
    family.iter().all(|service| service.ports.contains(&port))
}

/// Whether the services listen on different ones of these ports, which the nodes of a group cannot.
/// Often one service alone publishes a port that all listen on, and then their settings agree on it.
fn have_own_ports(family: &[Service], ports: &[u16]) -> bool {
    let is_set_apart = |port: &u16| {
        let mentions = family.iter().map(|service| service.mentions(*port));
        !is_common(*port, family) && BTreeSet::from_iter(mentions).len() > 1
    };
    family
        .iter()
        .all(|service| service.ports.len() < ports.len())
        || ports.iter().any(is_set_apart)
}

/// Returns the one value whose placeholders give each node its own.
fn common(values: &[&Value], nodes: &[String]) -> Option<Value> {
    if values.iter().all(|it| it == &values[0]) {
        return Some(values[0].clone());
    }
    if let Some(texts) = values
        .iter()
        .map(|it| it.as_str())
        .collect::<Option<Vec<_>>>()
    {
        return template(&texts, nodes).map(Value::from);
    }
    let lists: Vec<_> = values
        .iter()
        .map(|it| it.as_array())
        .collect::<Option<_>>()?;
    let item = |at: usize| {
        common(
            &lists
                .iter()
                .map(|it| it.get(at))
                .collect::<Option<Vec<_>>>()?,
            nodes,
        )
    };
    (0..lists.iter().map(|it| it.len()).max()?)
        .map(item)
        .collect::<Option<Vec<_>>>()
        .map(Value::from)
}

fn template(texts: &[&str], nodes: &[String]) -> Option<String> {
    let numbers = Vec::from_iter((1..=nodes.len()).map(|it| it.to_string()));
    let (mut rests, mut template) = (texts.to_vec(), String::new());
    while let Some(first) = rests[0].chars().next() {
        let same = vec![first.to_string(); nodes.len()];
        let choices = [
            ("{node.name}", nodes),
            ("{node.id}", &numbers),
            (&same[0], &same),
        ];
        let (text, after) = choices.into_iter().find_map(|(text, own)| {
            let after = rests
                .iter()
                .zip(own)
                .map(|(rest, own)| rest.strip_prefix(own.as_str()));
            Some((text, after.collect::<Option<Vec<_>>>()?))
        })?;
        template.push_str(text);
        rests = after;
    }
    rests.iter().all(|it| it.is_empty()).then_some(template)
}
