//! Collects the nodes' state digests once the cluster is quiescent.

use std::collections::hash_map::DefaultHasher;
use std::hash::{Hash, Hasher};
use std::time::{Duration, Instant};

use cluster::Entrance;
use futures_util::future::join_all;
use histories::Value;
use systems::Replicas;

use super::probe::NodeProbe;
use super::system::System;
use crate::units::ms;

/// How long one node may take for its digest, in milliseconds.
const ANSWER_LIMIT_MS: u64 = 10_000;
/// The pause between rounds of probes, in milliseconds.
const RETRY_MS: u64 = 50;
/// A longer answer is kept as a hash of it.
const DIGEST_BYTES_MAX: usize = 100;

/// The results of the last round of digest probes.
#[derive(Debug, Default)]
pub(super) struct Digests {
    nodes: Vec<(String, DigestResult)>,
    /// How long the cluster had been quiescent before that round.
    quiet_ms: u64,
}

/// The result of one node's digest probe.
#[derive(Debug, PartialEq, Eq)]
enum DigestResult {
    Digest(String),
    /// The node answered but has no digest. A retry would not help.
    Nothing,
    /// Why there is no digest.
    Failed(String),
}

impl Digests {
    /// Polls every node until all digests agree or the settle time is over.
    pub fn settled(
        replicas: &Replicas,
        system: &System,
        entrance: &Entrance,
    ) -> Result<Self, String> {
        let probes = (0..system.nodes_count()).map(|at| {
            let probe = NodeProbe::new(&replicas.ask, system, at)?;
            Ok((system.place(at).name.clone(), probe.within(ANSWER_LIMIT_MS)))
        });
        let probes = probes.collect::<Result<Vec<_>, String>>()?;
        let begun = Instant::now();
        loop {
            let quiet_ms = ms(begun.elapsed());
            let answers = entrance
                .run(|| ask_all(&probes))
                .map_err(|error| error.to_string())??;
            let nodes = probes.iter().zip(answers);
            let digests = Digests {
                nodes: nodes
                    .map(|((name, _), answer)| (name.clone(), digest(replicas, answer)))
                    .collect(),
                quiet_ms,
            };
            if digests.are_settled() || quiet_ms >= replicas.settle_ms {
                return Ok(digests);
            }
            std::thread::sleep(Duration::from_millis(RETRY_MS));
        }
    }

    /// Returns whether no probe failed and all digests agree.
    fn are_settled(&self) -> bool {
        let nodes = self.nodes.iter();
        let failed =
            |(_, result): &(String, DigestResult)| matches!(result, DigestResult::Failed(_));
        !nodes.clone().any(failed) && !self.differ()
    }

    /// Returns whether any two digests differ.
    pub fn differ(&self) -> bool {
        let mut digests = self.nodes.iter().filter_map(|(_, result)| match result {
            DigestResult::Digest(digest) => Some(digest),
            _ => None,
        });
        let first = digests.next();
        digests.any(|digest| Some(digest) != first)
    }

    /// Returns whether every node reported a digest, so that it is known which have caught up.
    pub fn are_complete(&self) -> bool {
        let mut nodes = self.nodes.iter();
        nodes.all(|(_, result)| matches!(result, DigestResult::Digest(_)))
    }

    /// Returns the history fields: `{digests: {n1: …}, unasked: {n2: why}, quiet_ms: …}`.
    pub fn to_fields(&self) -> Vec<(Value, Value)> {
        let (mut digests, mut unasked) = (Vec::new(), Vec::new());
        for (node, result) in &self.nodes {
            let node = Value::from(node.as_str());
            match result {
                DigestResult::Digest(digest) => digests.push((node, digest.as_str().into())),
                DigestResult::Nothing => unasked.push((node, "it has none".into())),
                DigestResult::Failed(why) => unasked.push((node, why.as_str().into())),
            }
        }
        vec![
            ("digests".into(), Value::Map(digests)),
            ("unasked".into(), Value::Map(unasked)),
            ("quiet_ms".into(), self.quiet_ms.cast_signed().into()),
        ]
    }
}

/// Asks all nodes at once.
fn ask_all(probes: &[(String, NodeProbe)]) -> Result<Vec<Result<String, String>>, String> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| format!("failed to start a runtime: {error}"))?;
    Ok(runtime.block_on(join_all(probes.iter().map(|(_, probe)| probe.ask()))))
}

/// Extracts the digest from a node's response.
fn digest(replicas: &Replicas, answer: Result<String, String>) -> DigestResult {
    let answer = match answer {
        Ok(answer) if answer.trim().is_empty() => return DigestResult::Nothing,
        Ok(answer) => answer,
        Err(why) => return DigestResult::Failed(why),
    };
    match replicas.digest_in(&answer) {
        Some(digest) if digest.len() <= DIGEST_BYTES_MAX => DigestResult::Digest(digest),
        Some(long) => {
            let mut hasher = DefaultHasher::new();
            long.hash(&mut hasher);
            DigestResult::Digest(format!("hash {:016x}", hasher.finish()))
        }
        None => {
            let excerpt: String = answer.chars().take(DIGEST_BYTES_MAX).collect();
            DigestResult::Failed(format!("there is no digest in its answer: {excerpt}"))
        }
    }
}
