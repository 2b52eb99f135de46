//! A connection that behaves alike with and without TLS.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll, Waker, ready};

use basics::Error;
use rustls::AlertDescription as Alert;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;

/// The alerts with which a server ends a handshake. It has then read no request.
const REFUSALS: [Alert; 9] = [
    Alert::HandshakeFailure,
    Alert::BadCertificate,
    Alert::UnsupportedCertificate,
    Alert::CertificateRevoked,
    Alert::CertificateExpired,
    Alert::CertificateUnknown,
    Alert::UnknownCA,
    Alert::DecryptError,
    Alert::CertificateRequired,
];

/// Why the server ended the handshake, once that is known. In TLS 1.3 it judges the client's
/// certificate only after the client has sent its first request.
pub(crate) type Refusal = Arc<OnceLock<Error>>;

/// A connection to a node. Flush it after writing.
#[derive(Debug)]
pub struct Link(Stream);

#[derive(Debug)]
enum Stream {
    Plain(TcpStream),
    Secure(Box<Secure>),
}

#[derive(Debug)]
struct Secure {
    stream: TlsStream<TcpStream>,
    /// Whether data has arrived, which shows that the server accepted the handshake.
    is_accepted: bool,
    refusal: Refusal,
}

impl Link {
    pub(super) fn plain(stream: TcpStream) -> Self {
        Link(Stream::Plain(stream))
    }

    pub(super) fn secure(stream: TlsStream<TcpStream>) -> Self {
        Link(Stream::Secure(Box::new(Secure {
            stream,
            is_accepted: false,
            refusal: Refusal::default(),
        })))
    }

    /// Returns where a late refusal will be noted, or `None` without TLS.
    pub(crate) fn refusal(&self) -> Option<Refusal> {
        match &self.0 {
            Stream::Plain(_) => None,
            Stream::Secure(secure) => Some(secure.refusal.clone()),
        }
    }

    /// Returns whether it is open and has no input. Otherwise it must not be used again.
    pub(crate) fn is_idle(&mut self) -> bool {
        let mut byte = [0];
        match &mut self.0 {
            Stream::Plain(stream) => {
                (stream.try_read(&mut byte)).is_err_and(|it| it.kind() == io::ErrorKind::WouldBlock)
            }
            Stream::Secure(secure) => {
                let context = &mut Context::from_waker(Waker::noop());
                (secure.read(context, &mut ReadBuf::new(&mut byte))).is_pending()
            }
        }
    }
}

impl Secure {
    fn read(&mut self, context: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let read = ready!(Pin::new(&mut self.stream).poll_read(context, into));
        Poll::Ready(match read {
            Ok(()) => {
                self.is_accepted = true;
                Ok(())
            }
            // Many servers close without notice, and a killed one does. The protocols above know
            // whether an answer is whole.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(()),
            Err(error) if !self.is_accepted && is_refusal(&error) => {
                let why = self.refusal.get_or_init(|| failed_handshake(&error));
                Err(io::Error::other(why.to_string()))
            }
            Err(error) => Err(error),
        })
    }

    /// Leaves the error of a first request to the next read, which may find the server's reason.
    fn defer<T>(&self, written: Poll<io::Result<T>>, all: T) -> Poll<io::Result<T>> {
        match written {
            Poll::Ready(Err(_)) if !self.is_accepted => Poll::Ready(Ok(all)),
            written => written,
        }
    }
}

impl AsyncRead for Link {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match &mut self.get_mut().0 {
            Stream::Plain(stream) => Pin::new(stream).poll_read(context, into),
            Stream::Secure(secure) => secure.read(context, into),
        }
    }
}

impl AsyncWrite for Link {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match &mut self.get_mut().0 {
            Stream::Plain(stream) => Pin::new(stream).poll_write(context, bytes),
            Stream::Secure(secure) => {
                let written = Pin::new(&mut secure.stream).poll_write(context, bytes);
                secure.defer(written, bytes.len())
            }
        }
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.get_mut().0 {
            Stream::Plain(stream) => Pin::new(stream).poll_flush(context),
            Stream::Secure(secure) => {
                let flushed = Pin::new(&mut secure.stream).poll_flush(context);
                secure.defer(flushed, ())
            }
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.get_mut().0 {
            Stream::Plain(stream) => Pin::new(stream).poll_shutdown(context),
            Stream::Secure(secure) => Pin::new(&mut secure.stream).poll_shutdown(context),
        }
    }
}

fn cause(error: &io::Error) -> Option<&rustls::Error> {
    error.get_ref()?.downcast_ref()
}

fn is_refusal(error: &io::Error) -> bool {
    matches!(cause(error), Some(rustls::Error::AlertReceived(alert)) if REFUSALS.contains(alert))
}

/// Says why a handshake failed, and what to change.
pub(super) fn failed_handshake(error: &io::Error) -> Error {
    let failed = Error::failed(format!("the TLS handshake failed: {error}"));
    failed.with_hint(match cause(error) {
        Some(rustls::Error::InvalidCertificate(_)) => "see `authority` and `server_name` in [tls]",
        _ if is_refusal(error) => "the node may want another `certificate` in [tls]",
        _ => "the node does not serve, or this port speaks no TLS: see `ports` in [tls]",
    })
}
