//! How clients and probes get into the nodes: TLS and logins.

use std::collections::BTreeMap;

use basics::Result;
use serde::{Deserialize, Serialize};
use workloads::clients::Login as Credentials;

use super::Definition;
use crate::parse::{Invalid, Problem, invalid};
use crate::scope::Scope;

/// The `[tls]` table: the client and the probes use TLS. If it is empty, they use the certificate
/// authority (CA) and the client certificate that are generated for the run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Tls {
    /// The values that options must have for the table to apply, such as `{ tls = "on" }`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) when: BTreeMap<String, String>,
    /// The names of the ports that use TLS. Defaults to all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ports: Option<Vec<String>>,
    /// The PEM file of the certificate authorities (CAs) to trust. Defaults to the CA that is
    /// generated for the run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub authority: Option<String>,
    /// Whether the nodes' certificates are verified. Defaults to true.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verify: Option<bool>,
    /// The PEM file of the client's certificate. Defaults to a generated certificate if `authority`
    /// is unset, and otherwise to none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate: Option<String>,
    /// The PEM file of the client's private key. Defaults to the certificate's file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The name that a node's certificate must have (a template). Defaults to its address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub server_name: Option<String>,
    /// The common name in a node's generated certificate (a template). Defaults to the node's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub common_name: Option<String>,
    /// The common name in the generated client certificate. Defaults to none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_common_name: Option<String>,
}

/// The `[login]` table: the client's credentials. If all are empty, it does not log in.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Login {
    /// The user's name.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) user: String,
    /// The user's password, usually a secret option: `{option.password}`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) password: String,
    /// A token, instead of a user and a password.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) token: String,
}

impl Tls {
    /// Returns whether the clients trust the throw-away authority, and so show its certificate.
    pub fn is_throw_away(&self) -> bool {
        self.verify != Some(false)
            && self
                .authority
                .as_ref()
                .is_none_or(|it| it == "{tls.authority}")
    }
}

impl Login {
    /// Returns the credentials with their placeholders filled in, unless all are empty.
    ///
    /// # Errors
    /// Fails on a placeholder that the scope lacks.
    pub fn filled(&self, scope: &Scope) -> Result<Option<Credentials>> {
        let fill = |text| scope.fill_text(text);
        Ok(credentials(
            fill(&self.user)?,
            fill(&self.password)?,
            fill(&self.token)?,
        ))
    }
}

fn credentials(user: String, password: String, token: String) -> Option<Credentials> {
    match (user.is_empty() && password.is_empty(), token.is_empty()) {
        (true, true) => None,
        (true, false) => Some(Credentials::Token(token)),
        (false, _) => Some(Credentials::Password { user, password }),
    }
}

impl Definition {
    /// Returns `[tls]` if it applies with these options.
    pub fn tls_with(&self, options: &BTreeMap<String, String>) -> Option<&Tls> {
        let holds = |(name, wanted)| self.option_value(name, options) == Some(wanted);
        self.tls.as_ref().filter(|tls| {
            tls.when
                .iter()
                .map(|(name, it)| (name.as_str(), it))
                .all(holds)
        })
    }

    pub(crate) fn validate_tls(
        &self,
        fill: &dyn Fn(&str, &str) -> Result<(), Invalid>,
    ) -> Result<(), Invalid> {
        let Some(tls) = &self.tls else {
            return Ok(());
        };
        for (name, value) in &tls.when {
            let field = format!("tls.when.{name}");
            let problem = match self.options.get(name) {
                // A typo in the value would switch TLS off without a word.
                Some(option) if option.values.contains_key(value) => continue,
                Some(option) if option.values.is_empty() => {
                    Problem::new(format!("the option {name} lists no `values`"))
                }
                Some(option) => option.unknown_value(name, value),
                None => self.unknown_option(name),
            };
            return Err(Invalid { field, problem });
        }
        for (at, port) in tls.ports.iter().flatten().enumerate() {
            self.validate_port(&format!("tls.ports.{at}"), port)?;
        }
        if tls.key.is_some() && tls.certificate.is_none() {
            return Err(invalid("tls.key", "expected a `certificate` too"));
        }
        if tls.verify == Some(false) && tls.authority.is_some() {
            return Err(invalid(
                "tls.authority",
                "it is not used with `verify = false`",
            ));
        }
        fill(
            "tls.server_name",
            tls.server_name.as_deref().unwrap_or_default(),
        )?;
        fill(
            "tls.common_name",
            tls.common_name.as_deref().unwrap_or_default(),
        )
    }

    pub(crate) fn validate_login(&self) -> Result<(), Invalid> {
        let Login {
            user,
            password,
            token,
        } = self.login.clone().unwrap_or_default();
        let has_token = !token.is_empty();
        let why = match credentials(user, password, token) {
            Some(Credentials::Password { .. }) if has_token => {
                "expected either `token`, or `user` and `password`".to_owned()
            }
            Some(login) if !self.client.takes(&login) => {
                let what = if has_token { "token" } else { "login" };
                format!("the client {} takes no {what}", self.client.name())
            }
            _ => return Ok(()),
        };
        Err(invalid("login", why))
    }
}
