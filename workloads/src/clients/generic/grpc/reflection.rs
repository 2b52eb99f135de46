//! Asks a server for its services. The messages have only the fields that are used here.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use basics::{Context, Error};
use prost::Message;
use prost_reflect::DescriptorPool;
use prost_reflect::prost_types::FileDescriptorProto;
use tokio::time::Instant;

use super::channel::Reply;
use super::{Channels, Table, Unanswered};

#[derive(Message)]
struct Query {
    #[prost(string, optional, tag = "3")]
    file: Option<String>,
    #[prost(string, optional, tag = "4")]
    symbol: Option<String>,
    #[prost(string, optional, tag = "7")]
    list_services: Option<String>,
}

#[derive(Message)]
struct Description {
    #[prost(message, optional, tag = "4")]
    files: Option<Files>,
    #[prost(message, optional, tag = "6")]
    services: Option<Services>,
}

#[derive(Message)]
struct Files {
    #[prost(message, repeated, tag = "1")]
    all: Vec<FileDescriptorProto>,
}

#[derive(Message)]
struct Services {
    /// Each is a message with only its name, which is how prost encodes a `String`.
    #[prost(message, repeated, tag = "1")]
    names: Vec<String>,
}

/// Returns the files of all services of a node, with those that they import.
pub(super) async fn ask(
    channels: &mut Channels,
    table: &Table,
    address: SocketAddr,
    until: Instant,
) -> Result<DescriptorPool, Unanswered> {
    let headers = Vec::from_iter(table.headers.clone());
    let unusable = |why: String| {
        Unanswered::Mistaken(
            Error::usage(why).with_hint("name the server's file: `proto = \"{here}/NAME.proto\"`"),
        )
    };
    let mut versions = vec!["v1alpha", "v1"];
    let mut open = vec![Query {
        list_services: Some("*".to_owned()),
        ..Query::default()
    }];
    let (mut files, mut named) = (BTreeMap::new(), BTreeSet::new());
    while let Some(query) = open.pop() {
        let version = versions
            .last()
            .ok_or_else(|| unusable("the server has no reflection".to_owned()))?;
        let path = format!("grpc.reflection.{version}.ServerReflection/ServerReflectionInfo");
        let described = match channels
            .exchange(address, &path, &headers, &query.encode_to_vec(), until)
            .await?
        {
            Reply::Message(bytes) => Description::decode(bytes).or_failed("an unreadable answer"),
            Reply::Refusal {
                status: "UNIMPLEMENTED",
                ..
            } => {
                versions.pop();
                open.push(query);
                continue;
            }
            Reply::Refusal { status, message } => Err(Error::failed(message).within(status)),
        };
        let described = described.map_err(Unanswered::Lost)?;
        for service in described.services.unwrap_or_default().names {
            if !service.starts_with("grpc.reflection.") && named.insert(service.clone()) {
                open.push(Query {
                    symbol: Some(service),
                    ..Query::default()
                });
            }
        }
        for file in described.files.unwrap_or_default().all {
            let imports = file
                .dependency
                .iter()
                .filter(|name| named.insert(name.to_string()));
            open.extend(imports.map(|name| Query {
                file: Some(name.clone()),
                ..Query::default()
            }));
            files.insert(file.name().to_owned(), file);
        }
    }
    // Servers often lack the files of annotations, which no message needs.
    for import in Vec::from_iter(files.values().flat_map(|file| file.dependency.clone())) {
        let empty = FileDescriptorProto {
            name: Some(import.clone()),
            ..Default::default()
        };
        files.entry(import).or_insert(empty);
    }
    let mut pool = DescriptorPool::new();
    let added = pool.add_file_descriptor_protos(files.into_values());
    added.map_err(|why| unusable(format!("the server's reflection is incomplete: {why}")))?;
    Ok(pool)
}
