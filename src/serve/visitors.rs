//! Who may read the store: the user who serves it, and any client with the token that was printed.

use std::net::IpAddr;

use hyper::Request;
use hyper::header::{COOKIE, HOST};
use hyper::http::uri::Authority;

/// What is known of a connection.
pub(super) struct Visitor {
    pub is_owner: bool,
    pub token: String,
    /// The name of the token's cookie. Servers on all ports of a host share their cookies.
    pub cookie: String,
}

impl Visitor {
    /// Returns why a request is refused.
    pub(crate) fn refusal<B>(&self, request: &Request<B>) -> Option<&'static str> {
        let cookies = request.headers().get_all(COOKIE).into_iter();
        let mut cookies = cookies.flat_map(|it| it.to_str().unwrap_or_default().split(';'));
        let has_cookie = cookies.any(|it| self.is_token(&self.cookie, it.trim()));
        match self.is_owner {
            _ if has_cookie || self.names_token(request) => None,
            true if names_this_machine(request) => None,
            true => Some("ask for localhost or an IP address\n"),
            false => Some(
                "this store is another user's: open the address with the token that `whitewater serve` has printed\n",
            ),
        }
    }

    /// Returns the cookie that admits the later requests of a browser, if this one has the token.
    pub(crate) fn welcome<B>(&self, request: &Request<B>) -> Option<String> {
        let Visitor { token, cookie, .. } = self;
        (self.names_token(request))
            .then(|| format!("{cookie}={token}; Path=/; HttpOnly; SameSite=Strict"))
    }

    fn names_token<B>(&self, request: &Request<B>) -> bool {
        let mut pairs = request.uri().query().unwrap_or_default().split('&');
        pairs.any(|it| self.is_token("token", it))
    }

    /// Compares digests, so that the time tells nothing of the token.
    fn is_token(&self, name: &str, pair: &str) -> bool {
        use sha2::{Digest, Sha256};
        Sha256::digest(pair) == Sha256::digest(format!("{name}={}", self.token))
    }
}

/// Checks the `Host` header, so that a page in the owner's browser cannot read the store through DNS rebinding.
fn names_this_machine<B>(request: &Request<B>) -> bool {
    let host = request
        .headers()
        .get(HOST)
        .and_then(|host| Authority::try_from(host.as_bytes()).ok());
    host.is_some_and(|it| {
        it.host() == "localhost" || it.host().trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_owner_needs_no_token_and_all_others_do() {
        for (is_owner, host, path, cookie, is_admitted) in [
            (true, "localhost:80", "/", "", true),
            (true, "rebound.example", "/", "", false),
            (false, "localhost:80", "/", "", false),
            (false, "localhost:80", "/?token=", "ww=t0", false),
            (false, "build.example", "/?archive&token=t0k", "", true),
            (false, "build.example", "/", "a=b; ww=t0k", true),
        ] {
            let visitor = Visitor {
                is_owner,
                token: "t0k".into(),
                cookie: "ww".into(),
            };
            let request = Request::get(path).header(HOST, host).header(COOKIE, cookie);
            let request = request.body(()).unwrap();
            assert_eq!(
                visitor.refusal(&request).is_none(),
                is_admitted,
                "{request:?}"
            );
            assert_eq!(visitor.welcome(&request).is_some(), path.contains("t0k"));
        }
    }
}
