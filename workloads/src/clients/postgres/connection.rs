//! Connects and logs in, for sessions and for probes.

use std::error::Error as _;
use std::io;
use std::net::SocketAddr;

use basics::{Context, Error, Result};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_postgres::tls::NoTlsStream;
use tokio_postgres::{Client, Config, Connection, NoTls, SimpleQueryMessage};

use super::PostgresOptions;
use super::session::describe;
use crate::clients::protocol::{Asker, FirstRow};
use crate::clients::tcp::never_answered;
use crate::clients::tls::{Connector, Link, dial};

/// The message that asks for TLS: its length and its code.
const SSL_REQUEST: u64 = (8 << 32) | 80_877_103;

/// Returns the client, and the connection that must be polled for it.
pub(super) async fn connect(
    connector: &Connector,
    address: SocketAddr,
    options: &PostgresOptions,
) -> Result<(Client, Connection<Link, NoTlsStream>)> {
    let (mut stream, is_secure) = (dial(address).await?, connector.is_secure(address));
    if is_secure {
        stream
            .write_u64(SSL_REQUEST)
            .await
            .or_failed("no session")?;
        if stream.read_u8().await.or_failed("no session")? != b'S' {
            return Err(Error::failed(
                "the TLS handshake failed: the server offers no TLS",
            ));
        }
    }
    let link = connector.secure(stream, address).await?;
    let mut config = Config::new();
    config
        .user(&options.user)
        .dbname(&options.database)
        .application_name("whitewater");
    if let Some(password) = &options.password {
        config.password(password);
    }
    // The link has done the handshake, so the driver must not.
    config.connect_raw(link, NoTls).await.map_err(|error| {
        let why = format!("no session: {}", describe(&error));
        let is_broken = error.source().is_some_and(|cause| cause.is::<io::Error>());
        Error::failed(match !is_secure && (is_broken || error.is_closed()) {
            true => never_answered(&why),
            false => why,
        })
    })
}

impl Asker for (Connector, PostgresOptions) {
    fn ask<'a>(&'a self, address: SocketAddr, query: &'a str) -> FirstRow<'a> {
        Box::pin(async move {
            let (client, connection) = connect(&self.0, address, &self.1).await?;
            // Dropping the client ends the connection in the way that the server does not log.
            let asked = async move { client.simple_query(query).await };
            let (messages, _) = tokio::join!(asked, connection);
            let messages = messages.map_err(|error| Error::failed(describe(&error)))?;
            let row = messages.iter().find_map(|message| match message {
                SimpleQueryMessage::Row(row) => Some(row),
                _ => None,
            });
            let columns = row
                .into_iter()
                .flat_map(|row| (0..row.len()).map(|at| row.get(at).unwrap_or_default()));
            Ok(Vec::from_iter(columns).join("|"))
        })
    }
}
