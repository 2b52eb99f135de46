//! The closed list of clients, and its questions by name.

use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;

use basics::{Named, Released, TooNew};
use serde::{Deserialize, Serialize};

use crate::clients::options::{self, Factory};
use crate::clients::protocol::{self, Invalid, Node, Protocol};
use crate::clients::sql::Script;
use crate::clients::{Complaints, etcd, http, mysql, postgres, program, raft_kv, redis, zookeeper};
use crate::data::Data;
use crate::kinds;

macro_rules! client_options {
    ($($variant:ident($options:ty),)+) => {
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(try_from = "options::ClientOptions", into = "options::ClientOptions")]
        pub enum ClientOptions {
            $($variant($options)),+
        }

        impl Released for ClientOptions {
            type Successor = options::ClientOptions;
            type Error = TooNew;

            fn into_successor(self) -> Self::Successor {
                match self {
                    $(Self::$variant(options) => Self::Successor::new(options)),+
                }
            }

            fn from_successor(new: Self::Successor) -> Result<Self, TooNew> {
                None$(.or_else(|| new.of().cloned().map(Self::$variant)))+
                    .ok_or(TooNew("ClientOptions"))
            }
        }
    };
}

client_options! {
    RaftKv(raft_kv::RaftKvOptions),
    Http(http::HttpOptions),
    Etcd(etcd::EtcdOptions),
    Redis(redis::RedisOptions),
    Zookeeper(zookeeper::ZookeeperOptions),
    Postgres(postgres::PostgresOptions),
    Program(program::ProgramOptions),
    Mysql(mysql::MysqlOptions),
}
basics::released!(@into ClientOptions => options::ClientOptions);
basics::released!(@try ClientOptions => options::ClientOptions);

basics::released! {
    #[derive(Debug, Clone)]
    pub struct Setting => protocol::Setting {
        seed: u64, nodes: Arc<[Node]>, workload: Arc<str>, timeout_ms: u64, complaints: Complaints,
        log_folder: PathBuf,
    } and { connector: Default::default(), login: None, surroundings: Default::default(), padding: None }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ClientError(pub String);

impl ClientOptions {
    fn successor(&self) -> options::ClientOptions {
        self.clone().into()
    }

    /// Returns `None` if it cannot run the workload, else whether it does so over keys and values.
    fn is_over_kv(&self, workload: &str) -> Option<bool> {
        match kinds::find(workload) {
            Some(workload) => Some(self.successor().support(workload)?.is_over_kv),
            None => matches!(self, Self::Program(_)).then_some(false),
        }
    }

    pub fn name(&self) -> &'static str {
        self.successor().name()
    }

    pub fn serves(&self, workload: &str) -> bool {
        self.is_over_kv(workload).is_some()
    }

    pub fn speaks(&self, workload: &str) -> bool {
        self.is_over_kv(workload) == Some(false)
    }

    pub fn does(&self, f: &str) -> bool {
        match self {
            Self::Http(options) => options.operations.contains_key(f),
            Self::Mysql(_) => matches!(f, "read" | "write" | "cas" | "txn"),
            _ => true,
        }
    }

    pub fn has(&self, workload: &str, f: &str) -> bool {
        match self {
            Self::Etcd(_) | Self::Program(_) => true,
            Self::Http(_) if self.speaks(workload) => self.does(f),
            _ => (workload, f) != ("fenced-lock", "write"),
        }
    }

    pub fn promise(&self) -> Option<&'static str> {
        self.successor().promise().map(|it| it.as_str())
    }

    pub fn script(&self, workload: &str) -> Option<Script> {
        self.successor().script(workload)
    }

    pub fn promised_while(&self) -> Option<&'static str> {
        self.successor().promised_while()
    }

    pub fn validate(&self) -> Result<(), (String, String)> {
        self.successor().validate().map_err(as_texts)
    }

    pub fn factory(&self, mut setting: Setting) -> Result<Box<dyn Factory>, ClientError> {
        if !self.speaks(&setting.workload) {
            setting.workload = kinds::kv::KV.name.into();
        }
        Ok(self.successor().factory(setting.into()))
    }
}

pub(super) fn as_texts(invalid: Invalid) -> (String, String) {
    (invalid.field, invalid.error.to_string())
}

impl etcd::EtcdOptions {
    pub fn promise(&self) -> &'static str {
        Protocol::promise(self).unwrap_or_default().as_str()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("no built-in client serves the workload {workload:?}")]
pub struct UnservedWorkload {
    pub workload: String,
}

impl FromStr for Data {
    type Err = UnservedWorkload;

    fn from_str(workload: &str) -> Result<Self, UnservedWorkload> {
        Data::named(workload).ok_or_else(|| UnservedWorkload {
            workload: workload.to_owned(),
        })
    }
}
