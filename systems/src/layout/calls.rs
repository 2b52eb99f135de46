//! The tables by which probes and the client reach the generic client's transports.

use basics::Result;
use workloads::clients::generic::{Call, Table, Transport};
use workloads::clients::options::ClientOptions;

use super::Layout;
use crate::parse::Problem;

/// The gRPC requests of the client, or of one probe.
#[derive(Debug)]
pub struct GrpcRequests {
    /// Where the definition has them.
    pub field: String,
    /// The name of the port that they go to.
    pub port: String,
    /// The requests.
    pub table: Table,
}

impl Layout<'_> {
    /// Returns the table of a probe, which takes its settings from `client`.
    ///
    /// # Errors
    /// Fails on an unknown placeholder.
    pub fn table_of(
        &self,
        (transport, call): (Transport, &Call),
        client: &ClientOptions,
    ) -> Result<Table> {
        let mut table = call.table(transport, client.generic());
        let scope = self.common_scope();
        for setting in table
            .proto
            .iter_mut()
            .chain(&mut table.imports)
            .chain(table.headers.values_mut())
        {
            *setting = scope.fill_text(setting)?;
        }
        Ok(table)
    }

    /// Returns all gRPC requests to these nodes.
    ///
    /// # Errors
    /// Fails on an unknown placeholder.
    pub fn grpc_requests(&self, client: &ClientOptions) -> Result<Vec<GrpcRequests>, Problem> {
        let mut all = Vec::new();
        if self.definition.has_clients()
            && client
                .generic()
                .is_some_and(|table| table.transport == Transport::Grpc)
        {
            all.extend(self.client(client)?.generic().map(|table| GrpcRequests {
                field: "client.grpc".to_owned(),
                port: "client".to_owned(),
                table: table.clone(),
            }));
        }
        let group = String::from_iter(
            self.definition
                .group
                .iter()
                .map(|group| format!("groups.{group}.")),
        );
        for (table, field, probe) in self.definition.probes() {
            if let Some(request @ (Transport::Grpc, call)) = probe.call() {
                all.push(GrpcRequests {
                    field: format!("{group}{table}.{field}.grpc"),
                    port: call.port.clone(),
                    table: self.table_of(request, client).map_err(Problem::new)?,
                });
            }
        }
        Ok(all)
    }
}
