//! The connection to etcd's gateway, and the login that its requests need.

use std::net::SocketAddr;

use serde_json::{Value as Json, json};
use tokio::time::Instant;

use super::{Step, answer, request};
use crate::clients::http::{Line, Request, Stream};
use crate::clients::tls::Connector;
use crate::clients::{Effect, Login};

/// The errors after which only a new token helps. A member forgets simple tokens when it restarts.
const OUTDATED: [&str; 2] = [
    "etcdserver: invalid auth token",
    "etcdserver: revision of auth store is old",
];

#[derive(Debug, Default)]
pub(super) struct Gateway {
    line: Line,
    login: Option<Login>,
    /// All members accept it. It outlives connections, because a login costs etcd a slow hash.
    token: Option<String>,
}

impl Gateway {
    pub(crate) fn new(connector: Connector, login: Option<Login>) -> Self {
        let line = Line::new(connector);
        Gateway {
            line,
            login,
            token: None,
        }
    }

    /// Returns a gateway with the same token and a connection of its own.
    pub(crate) fn fork(&self) -> Self {
        Gateway {
            token: self.token.clone(),
            ..Gateway::new(self.line.connector().clone(), self.login.clone())
        }
    }

    pub(crate) fn close(&mut self) {
        self.line.close();
    }

    /// Sends one request and classifies the response.
    pub(crate) async fn send(
        &mut self,
        address: SocketAddr,
        path: &str,
        body: &Json,
        until: Instant,
    ) -> Step<Json> {
        let request = self.request(address, path, body, until).await?;
        let answer = answer::classify(self.line.exchange(address, &request, until).await);
        if let Err(Effect::NotDone(why) | Effect::Unknown(why)) = &answer
            && OUTDATED.contains(&why.as_str())
        {
            self.token = None;
        }
        answer
    }

    /// Begins a watch on a connection of its own.
    pub(crate) async fn watch(
        &mut self,
        address: SocketAddr,
        body: &Json,
        until: Instant,
    ) -> Step<Stream> {
        let request = self.request(address, "watch", body, until).await?;
        let opened = Stream::open(self.line.connector(), address, &request, until).await;
        opened.map_err(|reply| match answer::classify(reply) {
            Ok(answer) => Effect::NotDone(format!("no stream: {answer}")),
            Err(effect) => effect.for_read(),
        })
    }

    /// Gets a token, unless it has one or needs none. This changes no key, so an error is definite.
    pub(crate) async fn log_in(&mut self, address: SocketAddr, until: Instant) -> Step<()> {
        let body = match (&self.token, &self.login) {
            (Some(_), _) | (_, None) => return Ok(()),
            (_, Some(Login::Token(token))) => {
                self.token = Some(token.clone());
                return Ok(());
            }
            (_, Some(Login::Password { user, password })) => {
                json!({ "name": user, "password": password })
            }
        };
        let request = request::post("auth/authenticate", &body);
        let why = match answer::classify(self.line.exchange(address, &request, until).await) {
            Ok(answer) if answer["token"].is_string() => {
                self.token = answer["token"].as_str().map(String::from);
                return Ok(());
            }
            Err(Effect::NotDone(why) | Effect::Unknown(why)) => why,
            _ => "the answer has no token".to_owned(),
        };
        Err(Effect::NotDone(format!("the login failed: {why}")))
    }

    async fn request(
        &mut self,
        address: SocketAddr,
        path: &str,
        body: &Json,
        until: Instant,
    ) -> Step<Request> {
        self.log_in(address, until).await?;
        let mut request = request::post(path, body);
        let token = self.token.clone();
        request
            .headers
            .extend(token.map(|it| ("authorization".to_owned(), it)));
        Ok(request)
    }
}
