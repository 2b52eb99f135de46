//! Encrypts the credentials of a stored plan with a key that stays with the user, outside every store.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::{env, fs};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;

/// One half encrypts, and the other derives nonces.
#[derive(Clone, Copy)]
struct Key([u8; 64]);

/// The key with which this process seals.
static OWN: OnceLock<Key> = OnceLock::new();

/// Returns the value in a form that only this user can open. Equal values give equal texts.
pub(super) fn seal(value: &str) -> String {
    let own = OWN.get_or_init(|| {
        let new = Key(super::random_bytes());
        let stored = |file: PathBuf| read(&file).or_else(|_| new.store(&file)).ok();
        // Without a file, replays ask for the secret.
        files().find_map(stored).unwrap_or(new)
    });
    own.seal(value).unwrap_or_default()
}

/// Returns the value, if this user has sealed it on this machine.
pub(super) fn open(sealed: &str) -> Option<String> {
    let stored = files().filter_map(|file| read(&file).ok());
    let mut keys = OWN.get().copied().into_iter().chain(stored);
    keys.find_map(|key| key.open(sealed))
}

impl Key {
    fn cipher(&self) -> Option<LessSafeKey> {
        let key = UnboundKey::new(&CHACHA20_POLY1305, &self.0[..32]);
        key.ok().map(LessSafeKey::new)
    }

    fn seal(&self, value: &str) -> Option<String> {
        let digest = hmac::sign(
            &hmac::Key::new(hmac::HMAC_SHA256, &self.0[32..]),
            value.as_bytes(),
        );
        let start: [u8; NONCE_LEN] = *digest.as_ref().first_chunk()?;
        let (nonce, mut bytes) = (Nonce::assume_unique_for_key(start), Vec::from(value));
        let sealed = (self.cipher()?).seal_in_place_append_tag(nonce, Aad::empty(), &mut bytes);
        sealed.ok()?;
        Some(STANDARD.encode([&start[..], &bytes].concat()))
    }

    fn open(&self, sealed: &str) -> Option<String> {
        let mut bytes = STANDARD.decode(sealed).ok()?;
        let (start, rest) = bytes.split_first_chunk_mut()?;
        let nonce = Nonce::assume_unique_for_key(*start);
        let value = self.cipher()?.open_in_place(nonce, Aad::empty(), rest);
        String::from_utf8(value.ok()?.to_vec()).ok()
    }

    /// Returns the key that the file has afterwards. Another process may have been faster.
    fn store(&self, file: &Path) -> io::Result<Key> {
        let folder = file.parent().unwrap_or(file);
        fs::create_dir_all(folder)?;
        let mut draft = tempfile::NamedTempFile::new_in(folder)?;
        draft.write_all(&self.0)?;
        drop(draft.persist_noclobber(file));
        read(file)
    }
}

/// Returns where the key may be. The user of a service or a container has no home to write to.
fn files() -> impl Iterator<Item = PathBuf> {
    let state = env::var_os("XDG_STATE_HOME").map(PathBuf::from);
    let state = state.filter(|it| it.is_absolute());
    let state = state.or_else(|| Some(env::home_dir()?.join(".local/state")));
    let temporary = env::temp_dir().join(format!(".whitewater-key-{}", user()));
    (state.map(|it| it.join("whitewater/key")).into_iter()).chain([temporary])
}

fn read(file: &Path) -> io::Result<Key> {
    #[cfg(target_os = "linux")]
    if std::os::unix::fs::MetadataExt::uid(&file.symlink_metadata()?) != user() {
        return Err(io::ErrorKind::PermissionDenied.into());
    }
    let bytes = fs::read(file)?.try_into();
    bytes.map(Key).or(Err(io::ErrorKind::InvalidData.into()))
}

#[cfg(target_os = "linux")]
fn user() -> u32 {
    nix::unistd::geteuid().as_raw()
}

/// Other systems give each user a temporary directory.
#[cfg(not(target_os = "linux"))]
fn user() -> u32 {
    0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_key_of_a_file_opens_a_value() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("state/key");
        let (first, second) = (Key([1; 64]), Key([2; 64]));
        let sealed = first.store(&file).unwrap().seal("sesame").unwrap();
        assert_eq!(second.open(&sealed), None);
        let stored = second.store(&file).unwrap();
        assert_eq!(stored.open(&sealed).as_deref(), Some("sesame"));
        assert_eq!(stored.open(""), None);
    }
}
