//! How clients and probes connect to nodes, with or without TLS.

mod authority;
mod link;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use basics::{Context, Error, Result};
use mysql_async::{ClientIdentity, SslOpts};
use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

pub use authority::{Authority, Identity};
pub use link::Link;
pub(crate) use link::Refusal;

/// What a client trusts and shows. Certificates and keys are in PEM.
#[derive(Clone, Default)]
pub struct Trust {
    /// The certificates of the authorities. With `None`, any server is accepted.
    pub authority: Option<String>,
    /// The client's certificate chain and key.
    pub identity: Option<Identity>,
    /// The name in each node's certificate. A node that is not listed has its address there.
    pub names: BTreeMap<IpAddr, String>,
    /// The ports that speak TLS. With `None`, all do.
    pub ports: Option<BTreeSet<u16>>,
}

/// Opens connections to nodes. The default one uses no TLS.
#[derive(Clone, Default)]
pub struct Connector(Option<Arc<Tls>>);

struct Tls {
    trust: Trust,
    connector: TlsConnector,
}

impl fmt::Debug for Connector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.as_ref().map_or("plain", |_| "TLS"))
    }
}

impl Connector {
    /// Creates a connector that speaks TLS.
    ///
    /// # Errors
    /// Fails on an invalid certificate, key or name.
    pub fn new(trust: Trust) -> Result<Self> {
        // MySQL's driver uses the provider of the process, and a build may have two.
        let _ = provider().install_default();
        let builder = ClientConfig::builder_with_provider(provider().into());
        let builder = builder
            .with_safe_default_protocol_versions()
            .or_failed("no TLS")?;
        let builder = match &trust.authority {
            Some(pem) => {
                let mut roots = RootCertStore::empty();
                for certificate in certificates(pem).map_err(|why| why.within("the authority"))? {
                    roots.add(certificate).or_usage("the authority")?;
                }
                builder.with_root_certificates(roots)
            }
            None => (builder.dangerous()).with_custom_certificate_verifier(Arc::new(Unverified)),
        };
        let mut config = match &trust.identity {
            Some(Identity { certificate, key }) => {
                let what = "the client's certificate";
                let chain = certificates(certificate).map_err(|why| why.within(what))?;
                let key = PrivateKeyDer::from_pem_slice(key.as_bytes());
                let key = key.or_usage("the client's key is not an unencrypted key in PEM")?;
                builder.with_client_auth_cert(chain, key).or_usage(what)?
            }
            None => builder.with_no_client_auth(),
        };
        // Sessions are kept by name, which nodes may share. Each must show its own certificate.
        config.resumption = Resumption::disabled();
        for name in trust.names.values() {
            server_name(name)?;
        }
        let connector = Arc::new(config).into();
        Ok(Connector(Some(Arc::new(Tls { trust, connector }))))
    }

    /// Returns a connector that offers HTTP/2 in the handshake, as gRPC servers require.
    pub(crate) fn for_http2(&self) -> Self {
        Connector(self.0.as_ref().map(|tls| {
            let mut config = ClientConfig::clone(tls.connector.config());
            config.alpn_protocols = vec![b"h2".to_vec()];
            Arc::new(Tls {
                trust: tls.trust.clone(),
                connector: Arc::new(config).into(),
            })
        }))
    }

    /// Connects, and shakes hands if the port speaks TLS. The caller limits the time.
    ///
    /// # Errors
    /// Fails with the reason. No request was sent in that case.
    pub async fn connect(&self, address: SocketAddr) -> Result<Link> {
        self.secure(dial(address).await?, address).await
    }

    /// Shakes hands on an open connection, if the port speaks TLS.
    pub(crate) async fn secure(&self, stream: TcpStream, address: SocketAddr) -> Result<Link> {
        let Some(tls) = self.at(address) else {
            return Ok(Link::plain(stream));
        };
        let name = server_name(&tls.name(address))?;
        match tls.connector.connect(name, stream).await {
            Ok(stream) => Ok(Link::secure(stream)),
            Err(error) => Err(link::failed_handshake(&error)),
        }
    }

    /// Returns whether this port speaks TLS.
    pub fn is_secure(&self, address: SocketAddr) -> bool {
        self.at(address).is_some()
    }

    /// Returns the value of HTTP's header `Host`, which servers compare with the handshake's name.
    pub(crate) fn host(&self, address: SocketAddr) -> String {
        match self.at(address) {
            Some(tls) => format!("{}:{}", tls.name(address), address.port()),
            None => address.to_string(),
        }
    }

    /// Returns the same settings for MySQL's driver, which opens its connections itself.
    pub(crate) fn for_mysql(&self, address: SocketAddr) -> Option<SslOpts> {
        let tls = self.at(address)?;
        let bytes = |pem: &String| pem.clone().into_bytes().into();
        let (authority, identity) = (&tls.trust.authority, tls.trust.identity.as_ref());
        let identity =
            identity.map(|it| ClientIdentity::new(bytes(&it.certificate), bytes(&it.key)));
        let options = SslOpts::default()
            .with_root_certs(authority.iter().map(bytes).collect())
            // The driver needs some authority even if it verifies nothing.
            .with_disable_built_in_roots(authority.is_some())
            .with_danger_accept_invalid_certs(authority.is_none())
            .with_danger_tls_hostname_override(Some(tls.name(address)))
            .with_client_identity(identity);
        Some(options)
    }

    fn at(&self, address: SocketAddr) -> Option<&Tls> {
        let tls = self.0.as_deref()?;
        let ports = tls.trust.ports.as_ref();
        (ports.is_none_or(|it| it.contains(&address.port()))).then_some(tls)
    }
}

impl Tls {
    fn name(&self, address: SocketAddr) -> String {
        let name = self.trust.names.get(&address.ip()).cloned();
        name.unwrap_or_else(|| address.ip().to_string())
    }
}

#[allow(
    deprecated,
    reason = "it lacks post-quantum key exchange, which a test can do without"
)]
fn provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// Opens a TCP connection.
pub(crate) async fn dial(address: SocketAddr) -> Result<TcpStream> {
    let stream = TcpStream::connect(address).await;
    let stream = stream.or_failed("cannot connect")?;
    stream.set_nodelay(true).or_failed("cannot connect")?;
    Ok(stream)
}

fn server_name(name: &str) -> Result<ServerName<'static>> {
    ServerName::try_from(name.to_owned()).or_usage(format!("the server name {name:?}"))
}

fn certificates(pem: &str) -> Result<Vec<CertificateDer<'static>>> {
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    let all = all.ok().filter(|all| !all.is_empty());
    all.ok_or_else(|| Error::usage("it is not a certificate in PEM"))
}

/// Accepts any server, for systems that make their own certificates.
#[derive(Debug)]
struct Unverified;

impl ServerCertVerifier for Unverified {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.verify_tls12_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        let algorithms = provider().signature_verification_algorithms;
        algorithms.supported_schemes()
    }
}
