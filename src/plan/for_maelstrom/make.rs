//! Builds a plan from the options of `whitewater maelstrom`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use basics::nearest;
use faults::Name;
use faults::kinds::Kind;
use maelstrom::{
    Availability, Challenge, Latency, LatencyDist, MaelstromOptions, Partitions, Topology,
    fraction_ppm,
};
use workloads::Workload;

use super::options::MaelstromArgs;
use super::{SYSTEM, is_of_links, kinds};
use crate::plan::format::Plan;
use crate::plan::origin::{self, Origin};
use crate::plan::{self, PlanError};

/// The default response timeout, in milliseconds.
const TIMEOUT_MS: u64 = 5_000;
/// The bounds of the default timeout for `lin-kv`.
const LIN_KV_TIMEOUT_MS: (u64, u64) = (1_000, 600_000);

/// Builds the plan and schedule for run `number`, counted from 0.
pub(crate) fn plan_of(
    args: &MaelstromArgs,
    fresh_seed: u64,
    number: u64,
) -> Result<Plan, PlanError> {
    let workload = workload(&args.workload)?;
    let mut plan = Plan {
        seed: args.seed.unwrap_or(fresh_seed).wrapping_add(number),
        duration_ms: args.time_limit,
        ..Plan::default()
    };
    plan.system.name = SYSTEM.to_owned();
    plan.system.nodes = nodes(args)?;
    plan.system.binary = Some(program(&args.bin)?);
    plan.workload.name = workload.name().to_owned();
    plan.workload.clients = concurrency(&args.concurrency, plan.system.nodes.len() as u64)?;
    let rate = args.rate_thousandths.unwrap_or(5_000);
    (plan.workload.rate_per_s, plan.workload.rate_thousandths) = (rate / 1_000, rate % 1_000);
    plan.workload.keys = args.key_count.unwrap_or(0);
    plan.workload.timeout_ms = args.timeout.unwrap_or_else(|| match workload.name() {
        "lin-kv" => {
            (args.latency.saturating_mul(10)).clamp(LIN_KV_TIMEOUT_MS.0, LIN_KV_TIMEOUT_MS.1)
        }
        _ => TIMEOUT_MS,
    });
    plan.check.model = workload.model().unwrap_or("").to_owned();
    plan.check.keep_going = args.keep_going;
    if let Some(time_ms) = args.limits.check_time {
        plan.check.time_limit_ms = time_ms;
    }
    if let Some(mib) = args.limits.check_memory {
        plan.check.memory_limit_mib = mib;
    }
    let partitions = faults(args, &mut plan)?;
    plan.maelstrom = Some(options(args, partitions)?);
    plan.validate_from(Origin::Maelstrom)?;
    plan::draw(&mut plan)?;
    plan.validate_from(Origin::Maelstrom)?;
    Ok(plan)
}

fn workload(name: &str) -> Result<&'static Challenge, PlanError> {
    Challenge::by_name(name).ok_or_else(|| {
        let known = Vec::from_iter(maelstrom::challenges::ALL.iter().map(|it| it.name()));
        let error = PlanError::new(format!(
            "unknown workload {name:?} (known: {})",
            known.join(", ")
        ));
        match nearest(name, known) {
            Some(suggestion) => error.with_hint(format!("did you mean {suggestion}?")),
            None => error,
        }
    })
}

/// Returns warnings about options that may not have the intended effect. They are not errors,
/// because course scripts pass the same options to every workload.
pub(crate) fn remarks(args: &MaelstromArgs) -> Vec<String> {
    let name = args.workload.as_str();
    let txn_workloads = ["txn-list-append", "txn-rw-register"];
    let rows = [
        ("--topology", args.topology.is_some(), &["broadcast"][..]),
        (
            "--consistency-models",
            !args.consistency_models.is_empty(),
            &txn_workloads,
        ),
        (
            "--key-count",
            args.key_count.is_some(),
            &["lin-kv", "txn-list-append", "txn-rw-register", "kafka"],
        ),
        (
            "--max-txn-length",
            args.max_txn_length.is_some(),
            &txn_workloads,
        ),
        (
            "--max-writes-per-key",
            args.max_writes_per_key.is_some(),
            &["txn-list-append", "txn-rw-register", "kafka"],
        ),
    ];
    let idle = rows
        .iter()
        .filter(|(_, typed, workloads)| *typed && !workloads.contains(&name));
    let idle = idle.map(|(option, _, workloads)| {
        format!(
            "{option} does nothing with the workload {name} (it is for {})",
            workloads.join(", ")
        )
    });
    let mut remarks: Vec<String> = idle.collect();
    if args.node_count.is_some() && !args.nodes.is_empty() {
        remarks.push("--node-count overrides --nodes".to_owned());
    }
    if nodes(args).is_ok_and(|nodes| nodes.len() == 1) {
        let moot = args
            .nemesis
            .iter()
            .filter(|name| is_link_fault(name.trim()));
        remarks.extend(
            moot.map(|name| {
                format!("--nemesis {name} does nothing with one node, and is left out")
            }),
        );
    }
    if !args.positional_args().is_empty() {
        remarks.push(format!(
            "arguments for the nodes' program: {}",
            args.positional_args().join(" ")
        ));
    }
    remarks
}

fn is_link_fault(fault: &str) -> bool {
    fault == "one-way" || is_of_links(fault)
}

fn nodes(args: &MaelstromArgs) -> Result<Vec<Name>, PlanError> {
    match (args.node_count, &args.nodes[..]) {
        (Some(count), _) => {
            origin::bound(
                "--node-count",
                count,
                1..=maelstrom::NODES_MAX,
                origin::count,
            )?;
            Ok((0..count).map(|n| format!("n{n}").into()).collect())
        }
        (None, []) => Ok((1..=5).map(|n| format!("n{n}").into()).collect()),
        (None, names) => Ok(names.iter().map(|name| name.trim().into()).collect()),
    }
}

/// The program: a file, or a name to be searched for in PATH.
fn program(bin: &std::path::Path) -> Result<PathBuf, PlanError> {
    if bin.components().count() == 1 && !bin.exists() {
        return Ok(bin.to_owned());
    }
    let problem = |why: String, hint: &str| {
        PlanError::new(format!("--bin {}: {why}", bin.display())).with_hint(hint.to_owned())
    };
    let file = std::fs::metadata(bin)
        .map_err(|error| problem(error.to_string(), "the path of a program that can be run"))?;
    if !file.is_file() {
        return Err(problem(
            "it is not a file".to_owned(),
            "the path of a program",
        ));
    }
    if !cluster::programs::is_program(bin) {
        let hint = format!("chmod +x {}", basics::shell_word(bin.display()));
        return Err(problem("it is not executable".to_owned(), &hint));
    }
    std::path::absolute(bin).map_err(|error| problem(error.to_string(), "another path"))
}

/// Parses a client count: `7`, or `4n` for four per node.
fn concurrency(text: &str, nodes: u64) -> Result<u64, PlanError> {
    let each = text.strip_suffix('n');
    let number: Option<u64> = each.unwrap_or(text).parse().ok();
    let clients = number.map(|number| match each {
        Some(_) => number.saturating_mul(nodes),
        None => number,
    });
    clients.filter(|clients| *clients > 0).ok_or_else(|| {
        PlanError::new(format!(
            "--concurrency is {text:?}, expected a number of clients, or of clients for each node \
             such as 4n"
        ))
    })
}

/// Sets the plan's fault kinds and timing. Returns the partition directions.
fn faults(args: &MaelstromArgs, plan: &mut Plan) -> Result<Partitions, PlanError> {
    let (mut kinds, mut one_way, mut both_ways) = (BTreeMap::new(), false, false);
    for name in args.nemesis.iter().map(|name| name.trim()) {
        let kind = match name {
            "" | "none" => continue,
            _ if plan.system.nodes.len() == 1 && is_link_fault(name) => continue,
            "one-way" => {
                one_way = true;
                Kind::Partition
            }
            _ => fault(name)?,
        };
        both_ways |= name == "partition";
        kinds.insert(kind, 1);
    }
    let interval_ms = args.nemesis_interval;
    origin::bound(
        "--nemesis-interval",
        interval_ms,
        1..=43_200_000,
        origin::time,
    )?;
    plan.faults.required = true;
    plan.faults.explicit = false;
    plan.faults.overlap_max = u32::try_from(kinds.len()).unwrap_or(1).clamp(1, 2);
    plan.faults.kinds = kinds;
    // Each fault is followed by an equally long quiet period.
    plan.faults.interval_ms = interval_ms.saturating_mul(2);
    plan.faults.duration_ms = interval_ms;
    plan.faults.quiet_start_ms = 500;
    plan.faults.quiet_end_ms = 0;
    if let Some(limit_ms) = args.recovery_limit {
        plan.faults.recovery_limit_ms = limit_ms;
    }
    Ok(match (both_ways, one_way) {
        (_, false) => Partitions::BothWays,
        (false, true) => Partitions::OneWay,
        (true, true) => Partitions::Mixed,
    })
}

fn fault(name: &str) -> Result<Kind, PlanError> {
    let known = kinds().find(|kind| kind.name() == name);
    known.ok_or_else(|| {
        let known = kinds().map(|kind| kind.name()).chain(["one-way"]);
        let list: Vec<&str> = known.clone().collect();
        let error = PlanError::new(format!(
            "--nemesis has {name:?}, expected some of {}",
            list.join(", ")
        ));
        match nearest(name, known) {
            Some(suggestion) => error.with_hint(format!("did you mean {suggestion}?")),
            None => error,
        }
    })
}

fn options(args: &MaelstromArgs, partitions: Partitions) -> Result<MaelstromOptions, PlanError> {
    let defaults = MaelstromOptions::default();
    let wrong = |error: &dyn std::fmt::Display| PlanError::new(error.to_string());
    let topology: Option<Topology> = args
        .topology
        .as_deref()
        .map(str::parse)
        .transpose()
        .map_err(|error| wrong(&error))?;
    let availability: Option<Availability> = args
        .availability
        .as_deref()
        .map(str::parse)
        .transpose()
        .map_err(|error| wrong(&error))?;
    let loss_ppm = fraction_ppm(&args.p_loss).ok_or_else(|| {
        let found = &args.p_loss;
        PlanError::new(format!("--p-loss is {found:?}, expected 0 to 1"))
    })?;
    Ok(MaelstromOptions {
        args: [args.positional_args(), args.args.clone()].concat(),
        loss_ppm,
        topology: topology.unwrap_or_default(),
        consistency_models: args
            .consistency_models
            .iter()
            .map(|model| model.trim().to_owned())
            .collect(),
        availability,
        max_txn_length: args.max_txn_length.unwrap_or(defaults.max_txn_length),
        max_writes_per_key: args
            .max_writes_per_key
            .unwrap_or(defaults.max_writes_per_key),
        settle_ms: args.settle,
        init_limit_ms: args.init_timeout,
        partitions,
        log_stderr: args.log_stderr,
        log_net_send: args.log_net_send,
        log_net_recv: args.log_net_recv,
        latency: Latency {
            mean_ms: args.latency,
            dist: match args.latency_dist.as_str() {
                "uniform" => LatencyDist::Uniform,
                "exponential" => LatencyDist::Exponential,
                _ => LatencyDist::Constant,
            },
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(words: &str) -> Result<Plan, PlanError> {
        plan_of(
            &crate::options::parse("maelstrom", words.split(' ')).map_err(PlanError::new)?,
            1,
            0,
        )
    }

    #[test]
    fn options_reach_the_plan() {
        let plan = plan(
            "test -w lin-kv --bin sh --node-count 3 --time-limit 20 --rate 100 --concurrency 4n \
             --latency 10 --latency-dist exponential --nemesis partition --nemesis-interval 2 \
             --seed 7 -- -c true",
        )
        .expect("a plan");
        let nodes: Vec<&str> = plan.system.nodes.iter().map(|node| &**node).collect();
        assert_eq!(nodes, ["n0", "n1", "n2"]);
        assert_eq!((plan.seed, plan.duration_ms), (7, 20_000));
        assert_eq!((plan.workload.clients, plan.workload.rate_per_s), (12, 100));
        assert_eq!(plan.check.model, "cas-register");
        assert!(!plan.schedule.faults.is_empty());
        let options = plan.maelstrom.as_ref().expect("its options");
        assert_eq!(options.args, ["-c", "true"]);
        assert_eq!(options.latency.mean_ms, 10);
        assert_eq!(Plan::parse(&plan.to_toml()).expect("readable"), plan);
    }

    #[test]
    fn partitions_have_the_requested_directions() {
        let directions = |nemesis: &str| {
            let words = format!(
                "-w lin-kv --bin sh --time-limit 60 --nemesis {nemesis} --nemesis-interval 1"
            );
            let plan = plan(&words).expect("a plan");
            let faults = plan.schedule.faults.iter();
            let mut directions: Vec<String> = faults
                .filter_map(|planned| match &planned.action {
                    faults::kinds::Action::Partition(partition) => {
                        Some(partition.direction.to_string())
                    }
                    _ => None,
                })
                .collect();
            directions.sort();
            directions.dedup();
            directions.join(" ")
        };
        assert_eq!(directions("partition"), "both");
        assert_eq!(directions("one-way"), "in out");
        assert_eq!(directions("partition,one-way"), "both in out");
        assert_eq!(directions("kill"), "");
    }

    #[test]
    fn maelstroms_option_syntax_is_accepted() {
        let typed = plan("test --bin sh one -n a -n b --rate 0.5 two -- -c").expect("a plan");
        assert_eq!(typed.workload.name, "lin-kv");
        assert_eq!(typed.system.nodes.join(" "), "a b");
        assert_eq!(
            (typed.workload.rate_per_s, typed.workload.rate_thousandths),
            (0, 500)
        );
        assert_eq!(
            typed.maelstrom.expect("its options").args,
            ["one", "two", "-c"]
        );
        let typed = plan("--bin sh one --nodes a,b --node-count 250").expect("a plan");
        assert_eq!(typed.system.nodes.len(), 250);
        assert_eq!(typed.maelstrom.expect("its options").args, ["one"]);
    }

    #[test]
    fn invalid_options_are_refused() {
        let rows = [
            ("-w broadcast --bin sh --topology ring", "unknown topology"),
            ("-w lin --bin sh", "did you mean lin-kv"),
            ("-w lin-kv --bin ./none-such", "--bin ./none-such"),
            ("-w lin-kv --bin sh --concurrency 0n", "--concurrency"),
            ("-w lin-kv --bin sh --concurrency many", "--concurrency"),
            ("-w lin-kv --bin sh --nemesis clock-jump", "--nemesis has"),
            ("-w lin-kv --bin sh --nemesis kil", "did you mean kill"),
            ("-w lin-kv --bin sh --p-loss 2", "--p-loss"),
            ("-w lin-kv --bin sh --availability most", "availability"),
            ("-w lin-kv --bin sh --node-count 0", "--node-count"),
            ("-w lin-kv --bin sh --nodes c1,n2", "those of clients"),
            ("-w lin-kv --bin sh --nodes lin-kv", "of services"),
            ("--bin sh --node-count 251", "1 to 250"),
            ("--bin sh --consistency-models strict", "consistency model"),
            ("--bin sh --rate 0.0001", "0.001"),
        ];
        for (words, expected) in rows {
            let error = plan(words).expect_err(words).to_string();
            assert!(error.contains(expected), "{words}: {error}");
        }
    }
}
