//! The store in a browser: a read-only HTTP server for the files below one folder.

mod listing;

use std::convert::Infallible;
use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{IpAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::time::Duration;

use http_body_util::StreamBody;
use hyper::body::{Bytes, Frame};
use hyper::header::{
    CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, HeaderValue, X_CONTENT_TYPE_OPTIONS,
};
use hyper::http::uri::Authority;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use percent_encoding::percent_decode_str;

use crate::reports::html::POLICY;

const CHUNK_BYTES: u64 = 64 << 10;
const HTML: &str = "text/html; charset=utf-8";
const TEXT: &str = "text/plain; charset=utf-8";

type Content = Box<dyn Read + Send>;

/// Serves the store until the process ends.
///
/// # Errors
/// Fails if the store does not exist or the listener cannot be used.
pub fn serve(store: &Path, listener: TcpListener) -> io::Result<Infallible> {
    let store = store.canonicalize()?;
    let is_local = listener.local_addr()?.ip().is_loopback();
    listener.set_nonblocking(true)?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let listener = tokio::net::TcpListener::from_std(listener)?;
        loop {
            let Ok((stream, _)) = listener.accept().await else {
                // Out of file descriptors. Wait for a connection to close.
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            };
            let store = store.clone();
            let service = service_fn(move |request| {
                let response = answer(&store, is_local, &request)
                    .map(|content| StreamBody::new(futures_util::stream::iter(chunks(content))));
                std::future::ready(Ok::<_, Infallible>(response))
            });
            tokio::spawn(
                http1::Builder::new()
                    .timer(TokioTimer::new())
                    .serve_connection(TokioIo::new(stream), service),
            );
        }
    })
}

fn answer<B>(store: &Path, is_local: bool, request: &Request<B>) -> Response<Content> {
    let refuse = |status, why: &'static str| response(status, TEXT, Box::new(why.as_bytes()));
    if ![Method::GET, Method::HEAD].contains(request.method()) {
        return refuse(StatusCode::METHOD_NOT_ALLOWED, "the store is read-only\n");
    }
    if is_local && !names_this_machine(request) {
        return refuse(
            StatusCode::FORBIDDEN,
            "ask for localhost or an IP address\n",
        );
    }
    match locate(store, request.uri().path())
        .and_then(|path| open(store, &path, request.uri().query().unwrap_or("")).ok())
    {
        Some((kind, content)) => response(StatusCode::OK, kind, content),
        None => refuse(StatusCode::NOT_FOUND, "the store has no such file\n"),
    }
}

/// Checks the `Host` header, so that a web page cannot read the store through DNS rebinding.
fn names_this_machine<B>(request: &Request<B>) -> bool {
    let host = request
        .headers()
        .get(HOST)
        .and_then(|host| Authority::try_from(host.as_bytes()).ok());
    host.is_some_and(|it| {
        it.host() == "localhost" || it.host().trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
    })
}

/// Resolves a URL path, following symlinks. Returns `None` unless the result is inside the store.
fn locate(store: &Path, url_path: &str) -> Option<PathBuf> {
    let decoded = percent_decode_str(url_path).decode_utf8().ok()?;
    // A drive or a share would replace the store, and resolving a share connects to its host.
    if cfg!(windows) && decoded.contains(['\\', ':']) {
        return None;
    }
    let path = store
        .join(decoded.trim_start_matches('/'))
        .canonicalize()
        .ok()?;
    (path.starts_with(store) && (path.is_dir() || path.is_file())).then_some(path)
}

fn open(store: &Path, path: &Path, query: &str) -> io::Result<(&'static str, Content)> {
    if path.is_dir() && query == "archive" {
        return Ok(("application/x-tar", archive(path)?));
    }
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

/// Streams a folder as a tar archive. Links stay links, and sockets and pipes are left out.
fn archive(folder: &Path) -> io::Result<Content> {
    fn add(tar: &mut tar::Builder<io::PipeWriter>, path: &Path, name: &Path) -> io::Result<()> {
        match path.symlink_metadata()?.file_type() {
            kind if kind.is_dir() => path
                .read_dir()?
                .flatten()
                .try_for_each(|entry| add(tar, &entry.path(), &name.join(entry.file_name()))),
            kind if kind.is_file() || kind.is_symlink() => tar.append_path_with_name(path, name),
            _ => Ok(()),
        }
    }
    let ((reader, writer), folder) = (io::pipe()?, folder.to_owned());
    std::thread::Builder::new()
        .name("archive".to_owned())
        .spawn(move || {
            let mut tar = tar::Builder::new(writer);
            tar.follow_symlinks(false);
            // A broken header makes tar report that the archive is incomplete.
            add(
                &mut tar,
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
        // Nodes write into the store, so only the report's own script may run.
        (CONTENT_SECURITY_POLICY, POLICY.as_str()),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ] {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
    }
    response
}

/// Streams content in chunks, because a history may be larger than memory.
fn chunks(mut content: Content) -> impl Iterator<Item = io::Result<Frame<Bytes>>> {
    std::iter::from_fn(move || {
        let mut chunk = Vec::new();
        match content.by_ref().take(CHUNK_BYTES).read_to_end(&mut chunk) {
            Ok(0) => None,
            read => Some(read.map(|_| Frame::data(chunk.into()))),
        }
    })
}
