//! How clients and probes get into the nodes, and the run's throw-away certificates.

use std::fs;
use std::path::{Path, PathBuf};

use basics::{Context, Result};
use systems::Scope;
use systems::definition::Tls;
use systems::tls::{FOLDER, PREFIX};
use workloads::clients::Login;
use workloads::clients::tls::{Authority, Connector, Identity, Trust};

use super::System;
use crate::store::RunFolder;

/// The throw-away certificates of a system's nodes.
#[derive(Clone, Default)]
pub(super) struct Certificates {
    /// The folder of this machine that has those of the clients.
    pub folder: PathBuf,
    /// The path and the text of each node's files. Empty if the definition uses none.
    pub files: Vec<Vec<(PathBuf, String)>>,
}

impl System {
    /// Issues the certificates, if the definition uses any.
    pub(super) fn issue_certificates(&self, run: &RunFolder) -> Result<Certificates> {
        let mut overrides = self.plan.client_options.values();
        let is_used = self.tls().is_some_and(Tls::is_throw_away)
            || overrides.any(|it| it.contains(PREFIX))
            || !self.definition.fields_with(PREFIX).is_empty();
        let mut issued = Certificates::default();
        if !is_used {
            return Ok(issued);
        }
        let (authority, tls) = (authority(run)?, self.tls().cloned().unwrap_or_default());
        let common_name = tls.client_common_name.unwrap_or_default();
        let common_name = self.layout().common_scope().fill_text(&common_name)?;
        let client = authority.issue(&common_name, Vec::new())?;
        for (at, place) in self.places.iter().enumerate() {
            let scope = self.scope(at)?;
            let mut names = vec![place.name.clone(), place.ip.to_string()];
            names.extend(["localhost", "127.0.0.1"].map(String::from));
            names.extend(
                tls.server_name
                    .as_ref()
                    .map(|it| scope.expand(it))
                    .transpose()?,
            );
            let common_name = scope.expand(tls.common_name.as_deref().unwrap_or("{node.name}"))?;
            let node = authority.issue(&common_name, names)?;
            let files = systems::tls::files(&authority.own.certificate, &client, &node);
            if at == 0 {
                issued.folder = run.node_path(&place.name).join(FOLDER);
                (files.iter())
                    .try_for_each(|(name, text)| write(&issued.folder.join(name), text))?;
            }
            let placed = |(name, text)| (place.folder.join(FOLDER).join(name), text);
            issued.files.push(files.into_iter().map(placed).collect());
        }
        Ok(issued)
    }

    /// Returns what connects to the nodes. It reads the files of `[tls]` only now, since a step of
    /// the run may make them.
    pub(super) fn connector(&self) -> Result<Connector> {
        let Some(tls) = self.tls() else {
            return Ok(Connector::default());
        };
        let scope = self.layout().common_scope();
        let mut trust = Trust::default();
        if tls.verify != Some(false) {
            let file = tls.authority.as_deref().unwrap_or("{tls.authority}");
            trust.authority = Some(read(&scope, file)?);
        }
        let usual = tls.is_throw_away().then_some("{tls.client.bundle}");
        if let Some(file) = tls.certificate.as_deref().or(usual) {
            let key = read(&scope, tls.key.as_deref().unwrap_or(file))?;
            trust.identity = Some(Identity::new(read(&scope, file)?, key));
        }
        if let Some(name) = &tls.server_name {
            for (at, place) in self.places.iter().enumerate() {
                trust
                    .names
                    .insert(place.ip.into(), self.scope(at)?.expand(name)?);
            }
        }
        let numbers = |names: &Vec<String>| {
            (0..self.places.len())
                .flat_map(|at| {
                    names
                        .iter()
                        .map(move |name| self.definition.port_of(name, at))
                })
                .collect()
        };
        trust.ports = tls.ports.as_ref().map(numbers);
        Connector::new(trust).map_err(|why| why.within("[tls]"))
    }

    /// Returns the credentials of the clients.
    pub(super) fn login(&self) -> Result<Option<Login>> {
        let login = self.definition.login.as_ref();
        login.map_or(Ok(None), |it| it.filled(&self.layout().common_scope()))
    }

    fn tls(&self) -> Option<&Tls> {
        self.definition.tls_with(&self.plan.options)
    }
}

/// Returns the run's authority. It is kept in the run folder, so that all groups have the same.
fn authority(run: &RunFolder) -> Result<Authority> {
    let [certificate, key] =
        ["authority.crt", "authority.key"].map(|it| run.path().join(FOLDER).join(it));
    if let (Ok(certificate), Ok(key)) = (fs::read_to_string(&certificate), fs::read_to_string(&key))
    {
        return Ok(Authority::restore(Identity::new(certificate, key)));
    }
    let authority = Authority::generate()?;
    write(&certificate, &authority.own.certificate)?;
    write(&key, &authority.own.key)?;
    Ok(authority)
}

fn write(path: &Path, text: &str) -> Result<()> {
    cluster::write_file(path, text).or_failed(format!("failed to write {}", path.display()))
}

fn read(scope: &Scope, file: &str) -> Result<String> {
    let path = scope.fill_text(file)?;
    fs::read_to_string(&path).or_usage(format!("[tls]: failed to read {path}"))
}
