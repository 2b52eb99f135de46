//! The table `[client.http]` as it was when HTTP was the only transport.

use std::collections::BTreeMap;
use std::sync::Arc;

use checkers::analyses::Consistency;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::clients::{Setting, as_texts};
pub use crate::clients::generic::client::Generic as Http;
pub use crate::clients::generic::options::{Meaning, NodeChoice, ResultKind, Source};
use crate::clients::generic::options::{fail_pause_ms, get, redirects_max};
pub use crate::clients::generic::position::PositionSource;
use crate::clients::protocol::{self, Invalid, Protocol};
use crate::clients::{Login, generic};
use crate::kinds::WorkloadKind;
use crate::{Client, Pattern};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HttpOptions {
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    #[serde(default)]
    pub node: NodeChoice,
    #[serde(default = "redirects_max")]
    pub redirects_max: u32,
    #[serde(default = "fail_pause_ms")]
    pub fail_pause_ms: u64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub answers: Vec<Answer>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<PositionSource>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub as_of: Option<PositionSource>,
    pub operations: BTreeMap<String, Operation>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    #[serde(default = "get")]
    pub method: String,
    pub path: String,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub json: Option<Json>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeChoice>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<ResultKind>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub answers: Vec<Answer>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<PositionSource>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub as_of: Option<PositionSource>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale: Option<StaleForm>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub keep: BTreeMap<String, Source>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct StaleForm {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub json: Option<Json>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub body: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    pub status: u16,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub has: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lacks: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub matches: Option<Pattern>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ok: Option<Source>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is: Option<Meaning>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Source>,
}

impl HttpOptions {
    /// Returns a client's table as this type, if it uses no newer field.
    pub(crate) fn twin_of(client: &str, table: &Json) -> Option<Arc<dyn Protocol>> {
        let table = Some(table).filter(|_| client == Self::name())?;
        Some(Arc::new(Self::deserialize(table).ok()?))
    }

    fn successor(&self) -> generic::Http {
        serde_json::from_value(json!(self)).expect("the successor has all its fields")
    }

    pub fn validate(&self) -> Result<(), (String, String)> {
        Protocol::validate(self).map_err(as_texts)
    }
}

impl Protocol for HttpOptions {
    fn name() -> &'static str {
        generic::Http::name()
    }

    fn performs(&self, workload: &WorkloadKind, f: &str) -> bool {
        self.successor().performs(workload, f)
    }

    fn promise(&self) -> Option<Consistency> {
        None
    }

    fn validate(&self) -> Result<(), Invalid> {
        self.successor().validate()
    }

    fn takes(&self, login: &Login) -> bool {
        self.successor().takes(login)
    }

    fn client(&self, number: u32, setting: &protocol::Setting) -> Box<dyn Client> {
        self.successor().client(number, setting)
    }
}

impl Http {
    pub fn new(client: u32, setting: &Setting, options: Arc<HttpOptions>) -> Self {
        Self::of(client, &setting.clone().into(), options.successor().0)
    }
}
