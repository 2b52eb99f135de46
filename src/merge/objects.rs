//! Campaigns in object stores. Their client and TLS are slow to build, so they are a feature.

#[cfg(feature = "cloud")]
pub(crate) use cloud::{download, upload, validate};
#[cfg(not(feature = "cloud"))]
pub(crate) use without::{download, upload, validate};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

pub(crate) fn is_url(source: &str) -> bool {
    source.contains("://")
}

#[cfg(feature = "cloud")]
mod cloud {
    use std::io::{Read, Seek, Write};
    use std::path::{Component, Path};

    use futures_util::TryStreamExt;
    use object_store::path::Path as Key;
    use object_store::{ObjectStore, ObjectStoreExt, WriteMultipart};

    use super::Result;
    use crate::merge::archives;

    /// Opens a store with the providers' usual variables, such as `AWS_ENDPOINT_URL`.
    fn open(url: &str) -> Result<(Box<dyn ObjectStore>, Key)> {
        let variables = std::env::vars_os().filter_map(|(name, value)| {
            Some((name.to_str()?.to_lowercase(), value.into_string().ok()?))
        });
        let options = variables.filter(|(name, _)| {
            ["aws_", "google_", "azure_"]
                .iter()
                .any(|it| name.starts_with(it))
        });
        Ok(object_store::parse_url_opts(&url.parse()?, options)?)
    }

    fn block_on(work: impl Future<Output = Result<()>>) -> Result<()> {
        tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?
            .block_on(work)
    }

    /// Checks the URL without contacting the store.
    pub fn validate(url: &str) -> Result<()> {
        open(url).map(drop)
    }

    /// Copies one archive, or all objects under a prefix, into a folder.
    pub fn download(url: &str, folder: &Path) -> Result<()> {
        let (store, prefix) = open(url)?;
        block_on(async {
            let keys: Vec<Key> = match archives::Kind::of(Path::new(prefix.as_ref())) {
                Some(_) => vec![prefix],
                None => {
                    store
                        .list(Some(&prefix))
                        .map_ok(|it| it.location)
                        .try_collect()
                        .await?
                }
            };
            // Some tools mark a folder by an empty object of its name.
            let is_folder = |key: &Key| keys.iter().any(|it| it != key && it.prefix_matches(key));
            for key in keys.iter().filter(|it| !is_folder(it)) {
                let mut path = folder.to_owned();
                path.extend(
                    Path::new(key.as_ref())
                        .components()
                        .filter(|it| matches!(it, Component::Normal(_))),
                );
                let (mut file, mut chunks) = (
                    archives::create(&path)?,
                    store.get(key).await?.into_stream(),
                );
                while let Some(chunk) = chunks.try_next().await? {
                    file.write_all(&chunk)?;
                }
            }
            Ok(())
        })
    }

    /// Stores a folder as `NAME.tar.gz` under a prefix.
    pub fn upload(folder: &Path, url: &str, name: &str) -> Result<()> {
        let (store, prefix) = open(url)?;
        let mut file = tempfile::tempfile_in(folder)?;
        archives::pack(folder, name, &file)?;
        file.rewind()?;
        block_on(async {
            let key = prefix.join(format!("{name}.tar.gz"));
            let (mut writer, mut block) = (
                WriteMultipart::new(store.put_multipart(&key).await?),
                vec![0; 1 << 20],
            );
            while let length @ 1.. = file.read(&mut block)? {
                writer.wait_for_capacity(4).await?;
                writer.write(&block[..length]);
            }
            writer.finish().await?;
            Ok(())
        })
    }
}

#[cfg(not(feature = "cloud"))]
mod without {
    use std::path::Path;

    use super::Result;

    pub fn validate(_: &str) -> Result<()> {
        Err("this build has no object stores (hint: install with `--features cloud`)".into())
    }

    pub fn download(url: &str, _: &Path) -> Result<()> {
        validate(url)
    }

    pub fn upload(_: &Path, url: &str, _: &str) -> Result<()> {
        validate(url)
    }
}
