//! The files of a run's throw-away certificates, and their placeholders.

use std::path::Path;

use workloads::clients::tls::Identity;

use crate::scope::Scope;

/// The folder of the files, inside each node's folder.
pub const FOLDER: &str = "tls";
/// What their placeholders begin with.
pub const PREFIX: &str = "{tls.";

/// A placeholder and its file.
type File = (&'static str, &'static str);

pub(crate) const OF_CLIENTS: &[File] = &[
    ("tls.authority", "authority.crt"),
    ("tls.client.certificate", "client.crt"),
    ("tls.client.key", "client.key"),
    ("tls.client.bundle", "client.pem"),
];
pub(crate) const OF_NODES: &[File] = &[
    ("tls.certificate", "node.crt"),
    ("tls.key", "node.key"),
    ("tls.bundle", "node.pem"),
];

/// Returns the name and the text of each file of one node.
pub fn files(authority: &str, client: &Identity, node: &Identity) -> Vec<(&'static str, String)> {
    let of = |it: &Identity| {
        [
            it.certificate.clone(),
            it.key.clone(),
            it.key.clone() + &it.certificate,
        ]
    };
    let texts = [authority.to_owned()]
        .into_iter()
        .chain(of(client))
        .chain(of(node));
    let names = OF_CLIENTS.iter().chain(OF_NODES).map(|(_, name)| *name);
    names.zip(texts).collect()
}

impl Scope {
    /// Takes the authority and the clients' certificate from this folder, for a command that does
    /// not run where its node does.
    pub fn with_certificates_in(mut self, folder: &Path) -> Self {
        self.set_files(folder, OF_CLIENTS);
        self
    }

    pub(crate) fn set_files<'a>(
        &mut self,
        folder: &Path,
        files: impl IntoIterator<Item = &'a File>,
    ) {
        for (placeholder, file) in files {
            self.set(
                (*placeholder).to_owned(),
                folder.join(file).display().to_string(),
            );
        }
    }
}
