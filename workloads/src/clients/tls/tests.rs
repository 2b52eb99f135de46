use rustls::ServerConfig;
use rustls::server::WebPkiClientVerifier;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::*;
use crate::clients::protocol::Setting;
use crate::clients::testing::{NEVER_MS, invocation, nodes, short};
use crate::clients::tests::clients;
use crate::operation::Outcome;

/// Starts a server named `db.test` that demands a certificate, and hangs up after the first
/// request. PostgreSQL's clients ask in plain text first.
async fn server(authority: &Authority, is_postgres: bool) -> SocketAddr {
    let own = authority.issue("n1", vec!["db.test".to_owned()]).unwrap();
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates(&authority.own.certificate).unwrap());
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider().into());
    let key = PrivateKeyDer::from_pem_slice(own.key.as_bytes()).unwrap();
    let config = ServerConfig::builder_with_provider(provider().into())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(verifier.build().unwrap())
        .with_single_cert(certificates(&own.certificate).unwrap(), key);
    let acceptor = TlsAcceptor::from(Arc::new(config.unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        loop {
            let (mut stream, _) = listener.accept().await.unwrap();
            if is_postgres {
                stream.read_u64().await.unwrap();
                stream.write_all(b"S").await.unwrap();
            }
            if let Ok(mut stream) = acceptor.accept(stream).await {
                let _ = stream.read(&mut [0; 4096]).await;
            }
        }
    });
    address
}

#[tokio::test]
async fn a_failed_handshake_is_a_failure_with_its_reason() {
    let [ours, other] = [(); 2].map(|()| Authority::generate().unwrap());
    let trust = |authority: Option<&Authority>, issuer: Option<&Authority>, name: &str| Trust {
        authority: authority.map(|it| it.own.certificate.clone()),
        identity: issuer.map(|it| it.issue("", Vec::new()).unwrap()),
        names: [(IpAddr::from([127, 0, 0, 1]), name.to_owned())].into(),
        ports: None,
    };
    let (ours, other, name) = (Some(&ours), Some(&other), "db.test");
    let rows = [
        (trust(ours, ours, name), None),
        (trust(None, ours, "any.test"), None),
        (trust(other, ours, name), Some("invalid peer certificate")),
        (trust(ours, ours, "any.test"), Some("not valid for name")),
        (trust(ours, None, name), Some("CertificateRequired")),
        (trust(ours, other, name), Some("another `certificate`")),
    ];
    // MySQL's handshake is its driver's.
    for (options, _) in clients().into_iter().filter(|it| it.0.name() != "mysql") {
        let address = server(ours.unwrap(), options.name() == "postgres").await;
        for (trust, reason) in &rows {
            let mut setting = Setting::new(0, nodes(&[address]), "register", NEVER_MS, "".into());
            setting.connector = Connector::new(trust.clone()).unwrap();
            let mut client = options.factory(setting).client(0);
            let completion = client.invoke(&invocation("write", 7)).await;
            let found = format!("{}: {}", options.name(), short(&completion));
            assert_eq!(found.contains("TLS"), reason.is_some(), "{found}");
            if let Some(reason) = reason {
                assert_eq!(completion.outcome, Outcome::Fail, "{found}");
                assert!(found.contains(reason), "{found}");
            } else if matches!(options.name(), "http" | "etcd" | "raft-kv") {
                assert_eq!(completion.outcome, Outcome::Info, "{found}");
            }
        }
    }
}
