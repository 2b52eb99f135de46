//! Samples what each node uses, and the numbers that it reports.

mod local;

use std::path::Path;
use std::time::{Duration, Instant};

use basics::{Error, Result, quoted};
use futures_util::future::join_all;
use nix::time::ClockId;
use systems::definition::{Growth, Number, Probe};

use super::leader::LeaderMonitor;
use crate::notes::usage::{Sample, Series, Usage};
use crate::plan::format::Plan;
use crate::run::backends::Backend;
use crate::run::clients::tally::Tally;
use crate::run::clock::Clock;
use crate::run::phase::{Phase, Signal};
use crate::run::system::System;
use crate::run::system::probe::{NodeProbe, runtime};
use crate::units::ms;
use local::Processes;

/// The mean pause between samples, and how many times a sample's processor time it is at least. The
/// scenario `growth` must tell its activities apart, so it samples more often.
const USUAL_PACE: (Duration, u32) = (Duration::from_secs(1), 1_000);
const QUIET_PACE: (Duration, u32) = (Duration::from_millis(500), 100);
/// A command runs, and a node's processes are searched for, only in one of so many samples.
const COMMAND_EVERY: usize = 5;
const SEARCH_EVERY: usize = 20;

/// The sampler of a run.
pub(crate) struct Sampler<'a> {
    backend: &'a dyn Backend,
    nodes: Vec<Node<'a>>,
    /// For each series, its node's place in `nodes` and where its values come from.
    sources: Vec<(usize, Source<'a>)>,
    usage: Usage,
}

struct Node<'a> {
    name: &'a str,
    processes: Processes,
    /// Each request once, however many numbers its answer has.
    probes: Vec<(&'a Probe, NodeProbe)>,
}

enum Source<'a> {
    Processes(fn(&Processes) -> Result<u64>),
    Folder(&'a Path),
    /// In the answer to the node's probe at this place.
    Answer(usize, &'a Number),
    /// In the last answer about its role of the node at this place in its group.
    Role(&'a LeaderMonitor, usize, &'a Number),
    OutOfReach,
}

impl<'a> Sampler<'a> {
    pub(crate) fn new(
        plan: &Plan,
        backend: &'a dyn Backend,
        groups: impl Iterator<Item = (&'a System, &'a LeaderMonitor)>,
    ) -> Result<Self> {
        let mut sampler = Sampler {
            backend,
            nodes: Vec::new(),
            sources: Vec::new(),
            usage: Usage::default(),
        };
        sampler.usage.is_quiet = plan.seeks_growth;
        for (system, roles) in groups {
            (0..system.nodes_count())
                .try_for_each(|at| sampler.add_node(plan, system, roles, at))?;
        }
        if sampler.nodes.is_empty() {
            let series = Growth::BUILT_IN.map(|measure| Series {
                measure: measure.to_owned(),
                failure: Some("the nodes have no definition".to_owned()),
                is_out_of_reach: true,
                ..Series::default()
            });
            sampler.usage.series.extend(series);
        }
        Ok(sampler)
    }

    fn add_node(
        &mut self,
        plan: &Plan,
        system: &'a System,
        roles: &'a LeaderMonitor,
        at: usize,
    ) -> Result<()> {
        let (definition, place) = (&system.definition, system.place(at));
        let mut sources = vec![
            (Growth::MEMORY, Source::Processes(Processes::memory_bytes)),
            (
                Growth::DESCRIPTORS,
                Source::Processes(Processes::descriptors),
            ),
            (Growth::THREADS, Source::Processes(Processes::threads)),
            (Growth::DATA, Source::Folder(&place.data)),
        ];
        let mut probes: Vec<(&Probe, NodeProbe)> = Vec::new();
        for (name, number) in &definition.growth.numbers {
            let Some(probe) = &number.ask else {
                sources.push((name, Source::Role(roles, at, number)));
                continue;
            };
            let known = probes.iter().position(|it| it.0 == probe);
            sources.push((name, Source::Answer(known.unwrap_or(probes.len()), number)));
            if known.is_none() {
                probes.push((probe, NodeProbe::new(probe, system, at)?));
            }
        }
        let bounds = definition.bounds(&plan.system.options, plan.seeks_growth)?;
        let group = String::from_iter(system.group().map(|group| format!("{group}/")));
        for (name, source) in sources {
            let obstacle = match source {
                _ if exact::is_inside() => Some("a deterministic run holds no real measurements"),
                Source::Answer(..) | Source::Role(..) => None,
                _ if plan.system.docker.is_some() => Some("the nodes run in containers"),
                _ => (!plan.system.is_here()).then_some("the nodes run on other hosts"),
            };
            let source = obstacle.map_or(source, |_| Source::OutOfReach);
            self.sources.push((self.nodes.len(), source));
            self.usage.series.push(Series {
                node: place.name.clone(),
                measure: format!("{group}{name}"),
                bound: bounds.get(name).copied(),
                points: Vec::new(),
                failure: obstacle.map(String::from),
                is_out_of_reach: obstacle.is_some(),
            });
        }
        self.nodes.push(Node {
            name: &place.name,
            processes: Processes::default(),
            probes,
        });
        Ok(())
    }

    /// Samples on the calling thread, for as long as faults can begin.
    pub(crate) fn run(mut self, signal: &Signal, clock: &Clock, tally: &Tally) -> Result<Usage> {
        if self.usage.series.iter().all(|it| it.is_out_of_reach) {
            return Ok(self.usage);
        }
        (self.backend.control_entrance().enter()).map_err(Error::failed)?;
        let runtime = runtime()?;
        let (pause, factor) = match self.usage.is_quiet {
            true => QUIET_PACE,
            false => USUAL_PACE,
        };
        let (first, mut is_last) = (Instant::now(), false);
        for earlier in 0.. {
            let (begun, [reads, writes, ..]) = (Instant::now(), tally.counts());
            let time_ms = ms(clock.elapsed());
            let (values, connections) = runtime.block_on(self.look(earlier));
            let sample = Sample {
                time_ms,
                operations: reads + writes,
                connections,
                values,
            };
            self.usage.add(earlier, sample);
            let cost = ClockId::CLOCK_THREAD_CPUTIME_ID.now();
            let cost = cost.map_or(Duration::ZERO, Duration::from);
            self.usage.cost_us = cost.as_micros() as u64;
            if is_last {
                break;
            }
            // At even intervals, a sawtooth of nearly the same period would look like a slope.
            let pause = pause / 2 + pause * (cost.subsec_nanos() % 101) / 100;
            is_last = !signal.wait_until((begun + pause).max(first + cost * factor), Phase::Main);
        }
        for series in &mut self.usage.series {
            match series.peak() {
                Some(_) => series.failure = None,
                None => series.points.clear(),
            }
        }
        Ok(self.usage)
    }

    /// Returns a value for each series, and the count of connections.
    async fn look(&mut self, earlier: usize) -> (Vec<Option<i64>>, u64) {
        let is_quiet = self.usage.is_quiet;
        for node in &mut self.nodes {
            if earlier % SEARCH_EVERY == SEARCH_EVERY - 1 || !node.processes.is_single() {
                node.processes = Processes(self.backend.pids(node.name));
            }
        }
        // Without a virtual network, the count would be that of the whole machine.
        let is_counted = is_quiet && self.backend.network().is_some();
        let counted = self.nodes.iter().filter(|_| is_counted);
        let connections = counted.filter_map(|it| it.processes.connections()).sum();
        // These come first, since a node that is paused lets its probe wait.
        let mut results = Vec::from_iter(self.sources.iter().map(|(node, source)| {
            let used = match source {
                Source::Processes(read) => read(&self.nodes[*node].processes),
                Source::Folder(folder) => local::data_bytes(folder),
                _ => return None,
            };
            Some(used.map(u64::cast_signed))
        }));
        let ask = async |(probe, asked): &(&Probe, NodeProbe)| match probe {
            Probe::Command(_) if !is_quiet && !earlier.is_multiple_of(COMMAND_EVERY) => None,
            _ => Some(asked.ask().await),
        };
        let of_nodes = (self.nodes.iter()).map(|node| join_all(node.probes.iter().map(&ask)));
        let answers = join_all(of_nodes).await;
        for (result, (node, source)) in results.iter_mut().zip(&self.sources) {
            let silent = || Error::failed("the node did not answer the request of [roles]");
            let (answer, number) = match source {
                Source::Answer(probe, number) => (answers[*node][*probe].clone(), number),
                Source::Role(roles, at, number) => {
                    (Some(roles.last_answer(*at).ok_or_else(silent)), number)
                }
                _ => continue,
            };
            *result = answer.map(|answer| number_in(&answer?, number));
        }
        let values = (results.into_iter().zip(&mut self.usage.series)).map(|(result, series)| {
            let explain = |why: Error| series.failure = Some(why.to_string());
            result?.map_err(explain).ok()
        });
        (values.collect(), connections)
    }
}

fn number_in(answer: &str, number: &Number) -> Result<i64> {
    let why = || Error::failed(format!("no such number in the answer {}", quoted(answer)));
    number.find(answer).ok_or_else(why)
}
