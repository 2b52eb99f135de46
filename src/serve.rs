//! The store in a browser: a read-only HTTP server for the files below one folder.

mod listing;
mod nights;
mod visitors;

use std::convert::Infallible;
use std::fs::File;
use std::io::{self, Read, Write};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use futures_util::{Stream, StreamExt, stream};
use http_body_util::StreamBody;
use hyper::body::{Bytes, Frame};
use hyper::header::{
    CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderName, HeaderValue, REFERRER_POLICY, SET_COOKIE,
    X_CONTENT_TYPE_OPTIONS,
};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use percent_encoding::percent_decode_str;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

use crate::peer::is_own_user;
use crate::report::catalog::{Cache, Catalog, Stamp};
use crate::report::html::{POLICY, href};
use crate::store::Withheld;
use nights::Night;
use visitors::Visitor;

const CHUNK_BYTES: u64 = 64 << 10;
/// A connection is closed once it has taken no chunk for this long.
const STALL_LIMIT: Duration = Duration::from_secs(30);
/// Further connections wait.
const CONNECTIONS_MAX: usize = 128;
/// Each archive has a thread. Further ones are refused.
const ARCHIVES_MAX: usize = 8;
const HTML: &str = "text/html; charset=utf-8";
const TEXT: &str = "text/plain; charset=utf-8";

/// The SHA-256 of the script in the reports of each release since 0.1.1.
const RELEASED_SCRIPTS: [&str; 4] = [
    "ty7jbUFoADGEoac1bAHYxpvHNfDmJnEdEAS7s/C1LmQ=",
    "ZxI939inaPsZvXVb9+JZhaO9oOXzxexjlYU/QUwteDA=",
    "R9Vi4sT4zS3Y7SQSgApKCsCMhRgVBrDCPNJOS2IMJcI=",
    "d/GQ4wVqmZMzcDHRDMs213CGJn6fE21lX5Bp9GqhPqc=",
];
/// Nodes write into the store, so only the scripts of our own reports may run.
static STORE_POLICY: LazyLock<String> = LazyLock::new(|| {
    POLICY.clone() + &String::from_iter(RELEASED_SCRIPTS.map(|hash| format!(" 'sha256-{hash}'")))
});

type Content = Box<dyn Read + Send>;

/// What all requests share.
struct Store {
    root: PathBuf,
    catalog: Catalog,
    nights: Cache<Vec<PathBuf>, Vec<Stamp>, Option<Arc<Night>>>,
    archives: Arc<Semaphore>,
}

impl Store {
    fn url(&self, path: &Path) -> String {
        format!("/{}", href(path.strip_prefix(&self.root).unwrap_or(path)))
    }

    /// Returns whether a run is under way in, below or around a folder.
    fn is_changing(&self, folder: &Path) -> bool {
        let around = folder
            .ancestors()
            .take_while(|it| it.starts_with(&self.root));
        let runs = around
            .filter_map(|it| self.catalog.entry(it))
            .filter(|it| it.campaign.is_none());
        runs.chain(self.catalog.below(folder))
            .any(|it| it.stamp.is_running)
    }
}

/// Serves the store until the process ends, to our own user and to those who have the token.
///
/// # Errors
/// Fails if the store does not exist or the listener cannot be used.
pub(crate) fn serve(store: &Path, listener: TcpListener, token: &str) -> io::Result<Infallible> {
    serve_within(store, listener, token, STALL_LIMIT)
}

fn serve_within(
    store: &Path,
    listener: TcpListener,
    token: &str,
    stall_limit: Duration,
) -> io::Result<Infallible> {
    let root = store.canonicalize()?;
    let store = Arc::new(Store {
        catalog: Catalog::within(&root),
        nights: Cache::default(),
        archives: Arc::new(Semaphore::new(ARCHIVES_MAX)),
        root,
    });
    let port = listener.local_addr()?.port();
    listener.set_nonblocking(true)?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let connections = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        loop {
            let place = connections.clone().acquire_owned().await;
            let Ok((stream, peer)) = listener.accept().await else {
                // Out of file descriptors. Wait for a connection to close.
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            };
            let visitor = Arc::new(Visitor {
                is_owner: stream.local_addr().is_ok_and(|own| is_own_user(peer, own)),
                token: token.to_owned(),
                cookie: format!("whitewater-{port}"),
            });
            let progress = Arc::new(Notify::new());
            let (store, sent) = (store.clone(), progress.clone());
            let service = service_fn(move |request| {
                let (store, visitor, sent) = (store.clone(), visitor.clone(), sent.clone());
                // Reading the store blocks, and no other request may wait for that.
                tokio::task::spawn_blocking(move || {
                    let mut response = answer(&store, &visitor, &request);
                    if let Some(Ok(cookie)) = visitor.welcome(&request).map(HeaderValue::try_from) {
                        response.headers_mut().insert(SET_COOKIE, cookie);
                    }
                    response
                        .map(|it| StreamBody::new(chunks(it).inspect(move |_| sent.notify_one())))
                })
            });
            let connection = http1::Builder::new()
                .timer(TokioTimer::new())
                .max_buf_size(CHUNK_BYTES as usize)
                .serve_connection(TokioIo::new(stream), service);
            tokio::spawn(async move {
                let _place = place;
                let stalled = async {
                    while tokio::time::timeout(stall_limit, progress.notified())
                        .await
                        .is_ok()
                    {}
                };
                futures_util::future::select(pin!(connection), pin!(stalled)).await;
            });
        }
    })
}

fn answer<B>(store: &Store, visitor: &Visitor, request: &Request<B>) -> Response<Content> {
    let refuse = |status, why: &'static str| response(status, TEXT, Box::new(why.as_bytes()));
    if ![Method::GET, Method::HEAD].contains(request.method()) {
        return refuse(StatusCode::METHOD_NOT_ALLOWED, "the store is read-only\n");
    }
    if let Some(why) = visitor.refusal(request) {
        return refuse(StatusCode::FORBIDDEN, why);
    }
    let query = request.uri().query().unwrap_or("");
    let opened = match locate(&store.root, request.uri().path()) {
        Some(path) if path.is_dir() && query.split('&').any(|it| it == "archive") => {
            // Its files would change while they are packed.
            if store.is_changing(&path) {
                return refuse(
                    StatusCode::CONFLICT,
                    "a run is under way here: try again when it has ended\n",
                );
            }
            let place = store.archives.clone().try_acquire_owned().ok();
            match place.and_then(|place| archive(&path, place).ok()) {
                Some(content) => Some(("application/x-tar", content)),
                None => {
                    return refuse(
                        StatusCode::SERVICE_UNAVAILABLE,
                        "too many archives are being downloaded: try again later\n",
                    );
                }
            }
        }
        path => path.and_then(|path| open(store, &path, query).ok()),
    };
    match opened {
        Some((kind, content)) => response(StatusCode::OK, kind, content),
        None => refuse(StatusCode::NOT_FOUND, "the store has no such file\n"),
    }
}

/// Resolves a URL path, following symlinks. Returns `None` unless every step is inside the store:
/// a way out and back in would show which folders exist on it.
fn locate(store: &Path, url_path: &str) -> Option<PathBuf> {
    let decoded = Vec::from_iter(percent_decode_str(url_path));
    // A drive or a share would replace the store, and resolving a share connects to its host.
    if cfg!(windows) && decoded.iter().any(|byte| b"\\:".contains(byte)) {
        return None;
    }
    let mut steps = decoded
        .split(|byte| *byte == b'/')
        .filter(|it| !it.is_empty());
    let path = steps.try_fold(store.to_owned(), |path, step| {
        let next = match str::from_utf8(step) {
            Ok(name) => path.join(name),
            Err(_) => path
                .read_dir()
                .ok()?
                .flatten()
                .find(|it| it.file_name().as_encoded_bytes() == step)?
                .path(),
        };
        next.canonicalize().ok().filter(|it| it.starts_with(store))
    })?;
    (path.is_dir() || path.is_file()).then_some(path)
}

fn open(store: &Store, path: &Path, query: &str) -> io::Result<(&'static str, Content)> {
    if path.is_dir() {
        return Ok((
            HTML,
            Box::new(io::Cursor::new(listing::page(store, path, query)?)),
        ));
    }
    let kind = match path.extension().and_then(|it| it.to_str()) {
        Some("html") => HTML,
        Some("svg") => "image/svg+xml",
        Some("json" | "jsonl" | "log" | "toml" | "txt" | "times" | "xml" | "py") => TEXT,
        _ => "application/octet-stream",
    };
    Ok((kind, Box::new(File::open(path)?)))
}

/// Streams a folder as a tar archive. Links stay links. Sockets, pipes and withheld files are left out.
fn archive(folder: &Path, place: OwnedSemaphorePermit) -> io::Result<Content> {
    fn add(
        tar: &mut tar::Builder<io::PipeWriter>,
        withheld: &mut Withheld,
        path: &Path,
        name: &Path,
    ) -> io::Result<()> {
        match path.symlink_metadata()?.file_type() {
            kind if kind.is_dir() => path.read_dir()?.flatten().try_for_each(|entry| {
                add(tar, withheld, &entry.path(), &name.join(entry.file_name()))
            }),
            _ if withheld.has(path) => Ok(()),
            kind if kind.is_file() || kind.is_symlink() => tar.append_path_with_name(path, name),
            _ => Ok(()),
        }
    }
    let ((reader, writer), folder) = (io::pipe()?, folder.to_owned());
    std::thread::Builder::new()
        .name("archive".to_owned())
        .spawn(move || {
            let _place = place;
            let mut tar = tar::Builder::new(writer);
            tar.follow_symlinks(false);
            // A broken header makes tar report that the archive is incomplete.
            add(
                &mut tar,
                &mut Withheld::default(),
                &folder,
                Path::new(folder.file_name().unwrap_or_default()),
            )
            .or_else(|_| tar.get_mut().write_all(&[0xff; 512]))
        })?;
    Ok(Box::new(reader))
}

fn response(status: StatusCode, kind: &'static str, content: Content) -> Response<Content> {
    let mut response = Response::new(content);
    *response.status_mut() = status;
    for (name, value) in [
        (CONTENT_TYPE, kind),
        (CONTENT_SECURITY_POLICY, STORE_POLICY.as_str()),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        // Another page in the owner's browser may embed no file, and learn no token.
        (
            HeaderName::from_static("cross-origin-resource-policy"),
            "same-origin",
        ),
        (REFERRER_POLICY, "no-referrer"),
    ] {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
    }
    response
}

/// Streams content in chunks, because a history may be larger than memory.
fn chunks(content: Content) -> impl Stream<Item = io::Result<Frame<Bytes>>> {
    let read = |mut content: Content| {
        let mut chunk = Vec::new();
        let count = content.by_ref().take(CHUNK_BYTES).read_to_end(&mut chunk)?;
        Ok((count > 0).then(|| (Frame::data(chunk.into()), content)))
    };
    stream::try_unfold(content, move |content| async move {
        tokio::task::spawn_blocking(move || read(content)).await?
    })
}

#[cfg(test)]
mod tests {
    use std::net::TcpStream;

    use super::*;

    /// Serves a file larger than all buffers. Returns a way to ask for the archive and its status.
    fn start(store: &Path, stall_limit: Duration) -> impl Fn() -> (TcpStream, String) {
        std::fs::write(store.join("large"), vec![1; 32 << 20]).expect("writable");
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let (address, store) = (listener.local_addr().expect("bound"), store.to_owned());
        std::thread::spawn(move || serve_within(&store, listener, "t", stall_limit));
        move || {
            let (mut stream, mut status) =
                (TcpStream::connect(address).expect("listening"), [0; 12]);
            stream
                .write_all(b"GET /?archive&token=t HTTP/1.1\r\nhost: localhost\r\n\r\n")
                .expect("open");
            stream.read_exact(&mut status).expect("an answer");
            (stream, String::from_utf8_lossy(&status[9..]).into_owned())
        }
    }

    #[test]
    fn only_so_many_archives_are_made_at_once() {
        let store = tempfile::tempdir().expect("a temporary folder");
        let ask = start(store.path(), Duration::from_secs(3_600));
        let stalled: Vec<_> = (0..ARCHIVES_MAX).map(|_| ask()).collect();
        assert!(stalled.iter().all(|(_, status)| status == "200"));
        assert_eq!(ask().1, "503");
    }

    #[test]
    #[ignore = "slow, in CI"]
    fn stalled_downloads_give_way() {
        let store = tempfile::tempdir().expect("a temporary folder");
        let ask = start(store.path(), Duration::from_secs(3));
        let (mut stalled, begun) = (Vec::new(), std::time::Instant::now());
        while stalled.len() <= ARCHIVES_MAX {
            assert!(begun.elapsed().as_secs() < 180, "none was closed");
            match ask() {
                (stream, status) if status == "200" => stalled.push(stream),
                _ => std::thread::sleep(Duration::from_millis(50)),
            }
        }
    }
}
