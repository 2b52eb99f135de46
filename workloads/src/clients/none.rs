//! The client of a system that only the user's own tests talk to. It has no workload.

use std::pin::Pin;

use checkers::analyses::Consistency;
use serde::{Deserialize, Serialize};

use super::protocol::{Protocol, Setting};
use crate::client::Client;
use crate::kinds::WorkloadKind;
use crate::{Completion, Invocation, Outcome};

/// No client: only `--tests` can drive the system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct NoClient {}

impl Protocol for NoClient {
    fn name() -> &'static str {
        "none"
    }

    fn performs(&self, _: &WorkloadKind, _: &str) -> bool {
        false
    }

    fn promise(&self) -> Option<Consistency> {
        None
    }

    fn client(&self, _: u32, _: &Setting) -> Box<dyn Client> {
        Box::new(NoClient {})
    }
}

impl Client for NoClient {
    fn open(&mut self, _: u64) {}

    fn invoke<'a>(
        &'a mut self,
        _: &'a Invocation,
    ) -> Pin<Box<dyn Future<Output = Completion> + Send + 'a>> {
        Box::pin(std::future::ready(Completion {
            outcome: Outcome::Fail,
            node: None,
            path: Vec::new(),
            error: Some("the system has no client".into()),
        }))
    }
}
