//! Campaigns in object stores. Their client and TLS are slow to build, so they are a feature.

#[cfg(feature = "cloud")]
pub(crate) use cloud::{download, upload, validate};
#[cfg(not(feature = "cloud"))]
pub(crate) use without::{download, upload, validate};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

pub(crate) fn is_url(source: &str) -> bool {
    source.contains("://")
}

/// Returns whether a build with object stores may take this URL.
pub(crate) fn has_known_scheme(url: &str) -> bool {
    let known = "s3 s3a gs az adl azure abfs abfss file http https";
    url.split_once("://")
        .is_some_and(|(scheme, _)| known.split(' ').any(|it| it == scheme))
}

#[cfg(feature = "cloud")]
mod cloud;

#[cfg(not(feature = "cloud"))]
mod without {
    use std::path::{Path, PathBuf};

    use super::Result;

    pub(crate) fn validate(_: &str) -> Result<()> {
        let error = basics::Error::usage("this build has no object stores");
        Err(error.with_hint("install with `--features cloud`").into())
    }

    pub(crate) fn download(url: &str, folder: &Path, _: &mut Vec<String>) -> Result<PathBuf> {
        validate(url).map(|()| folder.to_owned())
    }

    pub(crate) fn upload(_: &Path, url: &str, _: &str) -> Result<()> {
        validate(url)
    }
}
