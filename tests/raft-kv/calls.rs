//! Requests to whichever node leads.

use serde_json::{Value, json};

use crate::support::{Client, Cluster};

impl Cluster {
    /// Sends a request to the current leader and retries until it succeeds.
    pub(crate) fn request(&self, method: &str, path: &str, body: Option<Value>) -> Value {
        self.request_in_session(method, path, body, &[])
    }

    pub(crate) fn request_in_session(
        &self,
        method: &str,
        path: &str,
        body: Option<Value>,
        headers: &[(&str, String)],
    ) -> Value {
        self.eventually(&format!("{method} {path}"), || {
            let mut client = Client::connect(self.address(&self.leader())).ok()?;
            let answer = client.send(method, path, body.as_ref(), headers).ok()?;
            (answer.status == 200).then_some(answer.body)
        })
    }

    pub(crate) fn put(&self, key: &str, value: &str) {
        self.request(
            "PUT",
            &format!("/kv/{key}"),
            Some(json!({ "value": value })),
        );
    }

    pub(crate) fn get(&self, key: &str) -> Value {
        self.request("GET", &format!("/kv/{key}"), None)["value"].clone()
    }
}
