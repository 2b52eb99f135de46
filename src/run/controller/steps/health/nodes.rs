//! Waits until every node serves again, since an update shows only that a majority does.

use std::sync::Arc;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use faults::injector::Injector;

use super::super::{Group, POLL_MS};
use super::Health;
use crate::notes::ending::Nodes;
use crate::notes::stall::Watch;
use crate::plan::limits::Limit;
use crate::run::clients::answers::Standing;
use crate::run::monitors::logs;
use crate::run::monitors::readiness::{self, Unready};
use crate::run::pace::Wait;
use crate::run::phase::Phase;
use crate::units::ms;

/// The pause between looks at the nodes' answers. Most have come after one operation.
const ANSWERS_POLL: Duration = Duration::from_millis(POLL_MS / 5);

impl Health<'_> {
    /// Records the nodes that do not serve, with their log tails. If no update succeeded, records all
    /// log tails.
    pub(crate) fn await_nodes(&self, has_recovered: bool, injector: &Injector) -> Result<()> {
        // Without probes, the recovery has shown all that there is to see.
        if self.run.cluster.groups.is_empty() && !has_recovered {
            return Ok(());
        }
        let is_over = || self.run.signal.phase() >= Phase::Over || self.run.is_broken();
        let replaced = Vec::from_iter(injector.outsiders().map(|node| &**node));
        let mut limit = self.run.readiness_limit();
        let ask = || {
            let limit_ms = self.patience_ms(self.run.readiness_limit());
            let (problems, stall) = self
                .run
                .watching(|_| self.await_readiness(&replaced, &is_over));
            problems.map(|problems| (problems, limit_ms, stall))
        };
        let (mut problems, mut limit_ms, mut stall) = ask()?;
        // The stall would excuse a node that hangs for good, and the workload is its likeliest cause.
        if stall.is_severe() && problems.iter().any(Option::is_some) && !is_over() {
            self.run
                .notifier
                .phase("the machine stalled: asking the nodes again, without load");
            self.run.signal.advance(Phase::Rest);
            (problems, limit_ms, stall) = ask()?;
        }
        tracing::info!(?problems, "asked every node whether it serves");
        let is_excused =
            |node: &str| replaced.contains(&node) || self.run.cluster.excuses.is_damaged(node);
        let mut nodes = self.run.plan.system.nodes.clone();
        let mut standings = Vec::new();
        if !self.run.cluster.groups.is_empty() {
            let names = self
                .run
                .cluster
                .places()
                .map(|(system, at)| &*system.place(at).name);
            nodes = names.map(Arc::from).collect();
        }
        let are_ready =
            (nodes.iter().zip(&problems)).all(|(node, it)| it.is_none() || is_excused(node));
        let are_asked = self.run.signal.phase() == Phase::Recover && !self.run.clients.is_held();
        if has_recovered && are_ready && are_asked {
            limit = self.answer_limit();
            limit_ms = self.patience_ms(limit);
            (standings, stall) = self
                .run
                .watching(|it| self.await_answers(&is_excused, it, &is_over));
        }
        let mut note = Nodes {
            limit_ms,
            basis: limit.basis,
            stall: Some(stall),
            ..Nodes::default()
        };
        let (mut problems, mut places) = (problems.into_iter(), self.run.cluster.places());
        for node in &nodes {
            let (unready, place) = (problems.next().flatten(), places.next());
            // The run itself may keep this node down, and may have emptied it.
            if unready.is_some() && replaced.contains(&&**node) {
                self.run.note_skip(&format!(
                    "{node} is not checked: it has not joined the cluster again"
                ));
                continue;
            }
            if unready.as_ref().is_some_and(|it| it.is_starved) {
                note.starved.push(node.to_string());
            }
            if unready.as_ref().is_some_and(|it| it.is_late) {
                note.late.push(node.to_string());
            }
            let mut problem = unready.map(|it| it.why);
            match standings.iter().find(|(name, _)| name == node) {
                Some((_, Standing::Answers)) => {}
                Some((_, Standing::Silent(why))) => problem = Some(why.clone()),
                Some((_, Standing::Unclear(why))) => note.unclear.push(node, why.clone()),
                _ if problem.is_some() || self.run.cluster.is_probed(node) => {}
                _ => note.unheard.push(node.to_string()),
            }
            if let Some((system, at)) = place {
                if (problem.is_some() || !has_recovered)
                    && let Some(lines) = logs::last_lines(system, self.run.folder, at)
                {
                    note.logs.push(node, lines);
                }
                if self.run.cluster.backend.has_no_data(system.place(at)) {
                    note.without_data.push(node.to_string());
                }
            }
            self.suspect(problem.is_some() && !self.run.cluster.backend.stays_down(node));
            note.problems.push(node, problem);
        }
        // A wait that was cut off has shown nothing about the answers.
        if !self.run.cluster.groups.is_empty() || !is_over() {
            self.run.note(note);
        }
        Ok(())
    }

    /// Waits until every node passes `[ready]`. Returns each node's error, if any.
    pub(crate) fn await_readiness(
        &self,
        except: &[&str],
        is_over: &(dyn Fn() -> bool + Sync),
    ) -> Result<Vec<Option<Unready>>> {
        let nodes = Vec::from_iter(self.run.cluster.places());
        let is_over = || {
            is_over()
                || self.run.cluster.excuses.has_dead()
                || self.run.cluster.starts.has_retries()
        };
        let is_gone = |node: &str| except.contains(&node) || self.run.cluster.has_given_up(node);
        let entrance = self.run.cluster.backend.control_entrance();
        loop {
            let limit_ms = self.patience_ms(self.run.readiness_limit());
            let problems =
                entrance.run(|| readiness::await_all(&nodes, limit_ms, &is_gone, &is_over));
            if !self.faults.start_dead_nodes() {
                return problems.map_err(Error::failed);
            }
        }
    }

    /// A node gets as long as for its probe. But `ready.limit_ms` promises nothing about operations.
    fn answer_limit(&self) -> Limit {
        self.run
            .recovery_limit()
            .at_least(self.run.readiness_limit().ms)
    }

    /// Waits until each node that has served the clients answers them in this round. Returns the
    /// standing of those for which no probe speaks.
    pub(crate) fn await_answers(
        &self,
        is_excused: &dyn Fn(&str) -> bool,
        watch: &Watch,
        is_over: &dyn Fn() -> bool,
    ) -> Vec<(Arc<str>, Standing)> {
        let (answers, limit, begun) = (
            &self.run.clients.answers,
            self.answer_limit(),
            Instant::now(),
        );
        let nodes = match self.run.cluster.groups.is_empty() {
            true => self.run.plan.system.nodes.clone(),
            false => self
                .run
                .cluster
                .nodes
                .iter()
                .map(|node| node.name.clone())
                .collect(),
        };
        let steers = self.run.plan.steers_clients();
        // Where every node serves, a probe that passes is no excuse for failing every operation.
        // Replicas that tell their state are compared instead.
        let is_compared = |group: &Group<'_>| group.system.definition.replicas.is_some();
        let trusts_probes =
            !steers || answers.has_followers() || self.run.cluster.groups.iter().any(is_compared);
        let asks_any_node = self.run.cluster.groups.is_empty()
            || (self.run.plan.system.client()).is_ok_and(|client| client.asks_any_node());
        let mut standings = Vec::new();
        // Each standing has its own limit.
        let wait = Wait::up_to(u64::MAX).every(self.run.pace.stretch(ANSWERS_POLL));
        wait.backing_off().unless(is_over).until(|| {
            let judged = nodes.iter().filter(|node| {
                !(is_excused(node) || trusts_probes && self.run.cluster.is_probed(node))
            });
            let standing =
                |node: &str| answers.standing(node, &self.run.cluster.nodes, asks_any_node);
            standings = Vec::from_iter(judged.map(|node| (node.clone(), standing(node))));
            let waited_ms = ms(begun.elapsed()).saturating_sub(watch.granted_ms());
            let awaited = standings.iter().filter(|(_, standing)| match standing {
                Standing::Answers | Standing::Unused => false,
                // More time would not tell more.
                Standing::Unclear(_) => waited_ms < limit.ms,
                Standing::Silent(_) => waited_ms < self.patience_ms(limit),
            });
            let awaited = Vec::from_iter(awaited.map(|(node, _)| node.clone()));
            let are_all_in = awaited.is_empty();
            answers.want(awaited);
            if !are_all_in {
                self.faults.start_dead_nodes();
            }
            are_all_in
        });
        answers.want(Vec::new());
        if is_over() { Vec::new() } else { standings }
    }
}
