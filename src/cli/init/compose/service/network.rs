//! How others reach a service: its names, addresses and ports.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use indexmap::IndexSet;
use serde_json::Value as Json;

use super::{Reader, entries, fields, literal, plain_name, replicas};

/// How many ports of a range are kept.
const RANGE_PORTS_MAX: usize = 8;

impl Reader<'_> {
    pub(super) fn remark_on_the_network(&mut self) {
        let service = self.service;
        if self
            .all
            .values()
            .any(|other| networks(other) != networks(service))
        {
            self.remarks
                .insert("all nodes share one network".to_owned());
        }
        if fixed_addresses(service).next().is_some() {
            self.remark(
                "its fixed address is replaced in commands and variables, but not in files",
            );
        }
        if let Some(host) = service["hostname"].as_str()
            && (replicas(service) > 1 || host != self.node_name(self.name))
        {
            self.remark(format!(
                "{host} is only an alias, and `hostname` prints the node's name"
            ));
        }
        for (target, alias) in links(service).filter(|(target, alias)| target != alias) {
            let mut all_links = self.all.values().flat_map(links);
            if self.all.contains_key(alias)
                || all_links.any(|(other, name)| name == alias && other != target)
            {
                self.remark(format!(
                    "{alias} leads not only to {target}, since every node sees the aliases of all `links`"
                ));
            }
        }
    }

    /// Returns the name of a service's node. It is also its host name, and must be unique.
    pub(super) fn node_name(&self, name: &str) -> String {
        let is_free = |host: &&str| {
            let users = self
                .all
                .iter()
                .filter(|(other, service)| other == host || service["hostname"] == *host);
            plain_name(host) == *host && users.count() == 1
        };
        let host = self.compose.top["services"][name]["hostname"].as_str();
        plain_name(host.filter(is_free).unwrap_or(name))
    }

    /// Returns every name by which others reach this service, as templates. They are in the order of
    /// their origins, so that those of numbered services line up.
    pub(super) fn hosts(&self) -> Vec<String> {
        let service = self.service;
        let in_networks =
            fields(&service["networks"]).flat_map(|(_, network)| entries(&network["aliases"]));
        let own = [&service["hostname"], &service["container_name"]];
        let own = own.into_iter().chain(in_networks).filter_map(Json::as_str);
        let linked = self.all.values().flat_map(links);
        let linked = linked.filter_map(|(target, alias)| (target == self.name).then_some(alias));
        let hosts = [self.name].into_iter().chain(own).chain(linked);
        let mut hosts: IndexSet<_> = hosts.filter(|host| !host.is_empty()).map(literal).collect();
        if service["container_name"].is_null() {
            let number = if replicas(service) > 1 {
                "{node.id}"
            } else {
                "1"
            };
            hosts.insert(format!(
                "{}-{}-{number}",
                self.compose.project,
                literal(self.name)
            ));
        }
        Vec::from_iter(hosts)
    }

    /// Makes a template of a text. A run chooses the addresses, so a node's own fixed one becomes a
    /// placeholder, and in a list of peers each becomes its node's name.
    pub(super) fn template(&self, text: &str) -> String {
        let text = literal(text);
        let ends_address = |letter: char| !letter.is_ascii_digit() && letter != '.';
        let owner = |word: &str| {
            let has_address =
                |name: &&String| fixed_addresses(&self.all[*name]).any(|own| own == word);
            self.all.keys().find(has_address)
        };
        let mut owners = text.split(ends_address).filter_map(owner);
        let is_only_own = owners.all(|name| name == self.name);
        let replace = |piece: &str| {
            let (word, rest) = piece.split_at(piece.find(ends_address).unwrap_or(piece.len()));
            match owner(word) {
                Some(_) if is_only_own => format!("{{node.ip}}{rest}"),
                Some(name) => self.node_name(name) + rest,
                None => piece.to_owned(),
            }
        };
        text.split_inclusive(ends_address).map(replace).collect()
    }

    /// Returns the TCP ports inside the container.
    pub(super) fn ports(&mut self) -> Vec<u16> {
        let service = self.service;
        let mut ports = IndexSet::new();
        for entry in entries(&service["ports"])
            .iter()
            .chain(entries(&service["expose"]))
        {
            let text = entry
                .as_str()
                .or(entry["target"].as_str())
                .unwrap_or_default();
            let inner = text.rsplit(':').next().unwrap_or(text);
            let usual = entry["protocol"].as_str().unwrap_or("tcp");
            let (numbers, protocol) = inner.split_once('/').unwrap_or((inner, usual));
            let range = port_range(numbers).filter(|_| protocol.eq_ignore_ascii_case("tcp"));
            if range
                .as_ref()
                .is_none_or(|range| range.len() > RANGE_PORTS_MAX)
            {
                self.remark(format!(
                    "{numbers}/{protocol} stays reachable, but `ports` lists only TCP, and {RANGE_PORTS_MAX} ports of a range"
                ));
            }
            ports.extend(range.into_iter().flatten().take(RANGE_PORTS_MAX));
        }
        Vec::from_iter(ports)
    }
}

fn port_range(numbers: &str) -> Option<RangeInclusive<u16>> {
    let (first, last) = numbers.split_once('-').unwrap_or((numbers, numbers));
    Some(first.parse::<u16>().ok()?.max(1)..=last.parse().ok()?)
}

/// Returns each service that this one links to, with the name that it uses for it.
pub(crate) fn links(service: &Json) -> impl Iterator<Item = (&str, &str)> {
    let links = entries(&service["links"]).iter().filter_map(Json::as_str);
    links.map(|link| link.split_once(':').unwrap_or((link, link)))
}

fn networks(service: &Json) -> BTreeSet<&str> {
    let names = BTreeSet::from_iter(fields(&service["networks"]).map(|(name, _)| name.as_str()));
    match names.is_empty() {
        true => ["default"].into(),
        false => names,
    }
}

fn fixed_addresses(service: &Json) -> impl Iterator<Item = &str> {
    fields(&service["networks"]).filter_map(|(_, network)| network["ipv4_address"].as_str())
}
