//! The failpoints in a system's code, and how they are armed.

use faults::kinds::Failpoint;
use serde::{Deserialize, Serialize};

use super::probe::{HttpProbe, Probe};

/// How the fault `failpoint` reaches the nodes' failpoints.
///
/// In the requests, `{failpoint.name}` is the point, and `{failpoint.actions}` what it is to do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Failpoints {
    /// The failpoint library that the system uses.
    pub library: FailpointLibrary,
    /// For gofail: the name of the port on which gofail should listen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port: Option<String>,
    /// The failpoints to choose from. If omitted, Whitewater asks the first node for its list.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub points: Vec<String>,
    /// For fail-rs: the request that lists the points, each at the start of a line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) list: Option<Probe>,
    /// For fail-rs: the request that arms a point. Without it, a node is restarted with `FAILPOINTS`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) arm: Option<Probe>,
    /// For fail-rs: the request that disarms a point. Without it, a restart does that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) disarm: Option<Probe>,
}

/// A library of failpoints.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum FailpointLibrary {
    /// `go.etcd.io/gofail`, for Go.
    Gofail,
    /// The crate `fail`, for Rust.
    FailRs,
}

/// The requests about a node's failpoints, as far as there are any.
#[derive(Debug, Clone, Default)]
#[allow(missing_docs, reason = "as in `Failpoints`")]
pub struct FailpointRequests {
    pub list: Option<Probe>,
    pub arm: Option<Probe>,
    pub disarm: Option<Probe>,
    /// Tells how often an armed point was passed.
    pub count: Option<Probe>,
}

impl Failpoints {
    /// Returns gofail's own requests, or those that the definition names.
    pub fn requests(&self) -> FailpointRequests {
        let Some(port) = &self.port else {
            return FailpointRequests {
                list: self.list.clone(),
                arm: self.arm.clone(),
                disarm: self.disarm.clone(),
                count: None,
            };
        };
        let http = |method, path, body, statuses: &[u16]| {
            Some(Probe::Http(HttpProbe {
                port: port.clone(),
                statuses: statuses.to_vec(),
                ..HttpProbe::new(method, path, body)
            }))
        };
        FailpointRequests {
            list: http("GET", "/", "", &[]),
            arm: http("PUT", "/{failpoint.name}", "{failpoint.actions}", &[]),
            // 400 means that it is not armed, as after a restart.
            disarm: http("DELETE", "/{failpoint.name}", "", &[204, 400]),
            count: http("GET", "/{failpoint.name}/count", "", &[]),
        }
    }

    /// Returns a field that does not fit the library, and why.
    pub(crate) fn problem(&self) -> Option<(&'static str, String)> {
        let has_requests = self.list.is_some() || self.arm.is_some() || self.disarm.is_some();
        let (field, why) = match (self.library, &self.port) {
            (FailpointLibrary::Gofail, None) => {
                ("library", "gofail needs `port`, a name from [ports]")
            }
            (FailpointLibrary::Gofail, _) if has_requests => {
                ("library", "gofail has its own requests")
            }
            (FailpointLibrary::FailRs, Some(_)) => (
                "port",
                "fail-rs has no server; name requests in `arm` and `disarm`",
            ),
            (FailpointLibrary::FailRs, _) if self.points.is_empty() && self.list.is_none() => (
                "library",
                "fail-rs does not list its points; name them in `points`",
            ),
            _ if self.disarm.is_some() && self.arm.is_none() => ("disarm", "it needs `arm`"),
            _ => {
                let unfit = self.points.iter().find(|it| !Failpoint::is_name(it))?;
                return Some(("points", format!("{unfit:?} is not a failpoint name")));
            }
        };
        Some((field, why.to_owned()))
    }
}
