//! What a client logs in with.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use basics::secrets;

/// The credentials of a run's clients.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Login {
    /// A user and a password. One of them may be empty.
    Password {
        /// The user's name.
        user: String,
        /// The user's password.
        password: String,
    },
    /// A token that the system has issued.
    Token(String),
}

impl Login {
    /// Returns the value of HTTP's header `Authorization`.
    pub(crate) fn authorization(&self) -> String {
        match self {
            Login::Password { user, password } => {
                let encoded = STANDARD.encode(format!("{user}:{password}"));
                if secrets::hide(password) != **password {
                    secrets::add(&encoded);
                }
                format!("Basic {encoded}")
            }
            Login::Token(token) => format!("Bearer {token}"),
        }
    }

    /// Puts a login in the place of a client's own user and password.
    pub(crate) fn replace(login: Option<&Self>, user: &mut String, password: &mut Option<String>) {
        if let Some((name, word)) = login.and_then(Login::password) {
            if !name.is_empty() {
                name.clone_into(user);
            }
            *password = Some(word.to_owned());
        }
    }

    /// Returns the user and the password, unless it is a token.
    pub(crate) fn password(&self) -> Option<(&str, &str)> {
        match self {
            Login::Password { user, password } => Some((user, password)),
            Login::Token(_) => None,
        }
    }
}

impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Login(..)")
    }
}
