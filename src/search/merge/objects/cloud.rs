//! Downloads and uploads with the `object_store` library.

use std::collections::BTreeSet;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use futures_util::TryStreamExt;
use object_store::path::Path as Key;
use object_store::{Error, GetOptions, GetResult, MultipartUpload, ObjectStore, ObjectStoreExt};
use tokio::runtime::Runtime;

use super::Result;
use crate::search::merge::archives::{self, Kind};

/// The library's default is 30 s for a whole request. A download may go on while data comes.
const DOWNLOAD_LIMITS: [(&str, &str); 2] = [("timeout", "24h"), ("read_timeout", "30s")];
/// The time for one part.
const UPLOAD_LIMITS: [(&str, &str); 1] = [("timeout", "5m")];
/// How often a broken download is taken up again.
const RESUMPTIONS_MAX: u32 = 100;
/// S3 takes 10,000 parts of at least 5 MiB. R2 wants them all of one size.
const PART_BYTES: usize = 8 << 20;

/// Opens a store. The providers' variables, such as `AWS_ENDPOINT_URL`, override the limits.
fn open(url: &str, limits: &[(&str, &str)]) -> Result<(Box<dyn ObjectStore>, Key)> {
    let variables = std::env::vars_os().filter_map(|(name, value)| {
        Some((name.to_str()?.to_lowercase(), value.into_string().ok()?))
    });
    let options = variables.filter(|(name, _)| {
        ["aws_", "google_", "azure_"]
            .iter()
            .any(|it| name.starts_with(it))
    });
    let limits = limits
        .iter()
        .map(|&(name, value)| (name.to_owned(), value.to_owned()));
    Ok(object_store::parse_url_opts(
        &url.parse()?,
        limits.chain(options),
    )?)
}

fn runtime() -> io::Result<Runtime> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
}

/// Checks the URL without contacting the store.
pub(crate) fn validate(url: &str) -> Result<()> {
    open(url, &[]).map(drop)
}

/// Copies one object, or all objects under a prefix, into a folder. Returns the file or the folder.
/// Listed objects that the store does not hand out become `problems`.
pub(crate) fn download(url: &str, folder: &Path, problems: &mut Vec<String>) -> Result<PathBuf> {
    let (store, key) = open(url, &DOWNLOAD_LIMITS)?;
    let is_archive = Kind::of(Path::new(key.as_ref())).is_some();
    // To read a named file must not need the right to list.
    let is_file = is_archive || key.extension() == Some("json");
    runtime()?.block_on(async {
        let has_objects = !is_file && download_all(&*store, &key, folder, problems).await?;
        if has_objects || key.is_root() {
            return Ok(folder.to_owned());
        }
        match store.get(&key).await {
            Ok(object) => save(&*store, object, folder).await,
            // As for a prefix: there is nothing yet.
            Err(Error::NotFound { .. }) if !is_archive => Ok(folder.to_owned()),
            Err(Error::PermissionDenied { .. }) if !is_file => Ok(folder.to_owned()),
            Err(error) => Err(error.into()),
        }
    })
}

/// Returns whether there is anything under the prefix.
async fn download_all(
    store: &dyn ObjectStore,
    prefix: &Key,
    folder: &Path,
    problems: &mut Vec<String>,
) -> Result<bool> {
    let objects: Vec<_> = store.list(Some(prefix)).try_collect().await?;
    // Some tools mark a folder by an empty object of its name. The library drops the name's last
    // slash, so it cannot fetch a marker, nor tell that of an empty folder from an empty file.
    let keys = objects.iter().map(|it| Path::new(it.location.as_ref()));
    let folders: BTreeSet<&Path> = keys.flat_map(|it| it.ancestors().skip(1)).collect();
    for object in &objects {
        let name = Path::new(object.location.as_ref());
        if folders.contains(name) {
            continue;
        }
        if object.size == 0 {
            archives::create(&archives::below(folder, name))?;
            continue;
        }
        match store.get(&object.location).await {
            Ok(object) => drop(save(store, object, folder).await?),
            Err(error @ (Error::NotFound { .. } | Error::PermissionDenied { .. })) => {
                problems.push(format!("failed to download {}: {error}", object.location));
            }
            Err(error) => return Err(error.into()),
        }
    }
    Ok(!objects.is_empty())
}

/// Writes an object to its name below the folder. The library resumes a broken download only in its
/// first three minutes. This does so whenever the last attempt brought data.
async fn save(store: &dyn ObjectStore, mut object: GetResult, folder: &Path) -> Result<PathBuf> {
    let meta = object.meta.clone();
    let path = archives::below(folder, Path::new(meta.location.as_ref()));
    let (mut file, mut saved) = (archives::create(&path)?, 0);
    for _ in 0..=RESUMPTIONS_MAX {
        let (mut chunks, before) = (object.into_stream(), saved);
        loop {
            match chunks.try_next().await {
                Ok(Some(chunk)) => {
                    file.write_all(&chunk)?;
                    saved += chunk.len() as u64;
                }
                Ok(None) => return Ok(path),
                Err(error) if saved == before => return Err(error.into()),
                Err(_) => break,
            }
        }
        let rest = GetOptions::new().with_range(Some(saved..));
        object = store.get_opts(&meta.location, rest).await?;
        if object.meta != meta {
            return Err(format!("{} was replaced during its download", meta.location).into());
        }
    }
    Err(format!(
        "the download of {} broke off {RESUMPTIONS_MAX} times",
        meta.location
    )
    .into())
}

/// Stores a folder as `NAME.tar.gz` under a prefix. The archive never touches a disk.
pub(crate) fn upload(folder: &Path, url: &str, name: &str) -> Result<()> {
    let ((store, prefix), runtime) = (open(url, &UPLOAD_LIMITS)?, runtime()?);
    let key = prefix.join(format!("{name}.tar.gz"));
    let mut parts = Parts {
        upload: runtime.block_on(store.put_multipart(&key))?,
        runtime,
        part: Vec::new(),
        has_failed: false,
    };
    let Err(error) = archives::pack(folder, name, &mut parts).and_then(|()| parts.complete())
    else {
        return Ok(());
    };
    // The parts of an open upload are invisible, and are paid for.
    Err(match parts.runtime.block_on(parts.upload.abort()) {
        Ok(()) => error.into(),
        Err(why) => format!("{error}; its parts may remain in the store: {why}").into(),
    })
}

/// Sends what is written to it as the parts of an upload.
struct Parts {
    runtime: Runtime,
    upload: Box<dyn MultipartUpload>,
    part: Vec<u8>,
    has_failed: bool,
}

impl Parts {
    fn send(&mut self) -> io::Result<()> {
        let part = std::mem::take(&mut self.part).into();
        let sent = self
            .runtime
            .block_on(async { self.upload.put_part(part).await });
        self.has_failed = sent.is_err();
        Ok(sent?)
    }

    fn complete(&mut self) -> io::Result<()> {
        self.send()?;
        Ok(self.runtime.block_on(self.upload.complete()).map(drop)?)
    }
}

impl Write for Parts {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // The packer writes its rest when it is dropped.
        if self.has_failed {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        if self.part.len() == PART_BYTES {
            self.send()?;
        }
        self.part
            .write(&bytes[..bytes.len().min(PART_BYTES - self.part.len())])
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use object_store::aws::AmazonS3ConfigKey;
    use object_store::azure::AzureConfigKey;
    use object_store::gcp::GoogleConfigKey;

    /// The library ignores a name that it does not know.
    #[test]
    fn the_documented_variables_are_read_and_the_others_are_not() {
        let page = include_str!("../../../../docs/ci.md");
        let (_, section) = page.split_once("## Object stores").expect("the section");
        let (read, others) = section.split_once("are not read").expect("both lists");
        for (text, is_read) in [(read, true), (others, false)] {
            let words = text
                .split(|it: char| !it.is_ascii_uppercase() && !it.is_ascii_digit() && it != '_');
            for name in words.map(str::to_lowercase) {
                let is_known = match name.split_once('_') {
                    Some(("aws", _)) => name.parse::<AmazonS3ConfigKey>().is_ok(),
                    Some(("azure", _)) => name.parse::<AzureConfigKey>().is_ok(),
                    Some(("google", _)) => name.parse::<GoogleConfigKey>().is_ok(),
                    _ => continue,
                };
                assert_eq!(is_known, is_read, "{name}");
            }
        }
    }
}
