//! Validation of `[commands]`, `[failpoints]` and `[members]`.

use faults::target::JoinOrder;

use super::Check;
use crate::definition::{Definition, Failpoints, FaultCommand, MemberRequests, Members, Rejoin};
use crate::parse::invalid;
use crate::scope::Scope;

/// Returns a check that a field's template can be filled in.
pub(super) fn filler(scope: &Scope) -> impl Fn(&str, &str) -> Check {
    |field, template| {
        let filled = scope.expand(template);
        filled.map(drop).map_err(|why| invalid(field, why))
    }
}

impl Definition {
    /// `own` is the scope of a node, and `scope` that of a request about it to another node.
    pub(super) fn validate_administration(&self, own: &Scope, scope: &Scope) -> Check {
        for (name, command) in &self.commands {
            self.validate_command(
                &format!("commands.{name}"),
                command,
                &self.with_sample_raft_group(scope),
            )?;
        }
        if let Some(failpoints) = &self.failpoints {
            self.validate_failpoints(failpoints, own)?;
        }
        self.validate_incarnations()?;
        match &self.members {
            Some(Members::Requests(requests)) => self.validate_members(requests, scope),
            _ => Ok(()),
        }
    }

    /// Refuses `{node.incarnation}` where it would keep its first value after a replacement.
    fn validate_incarnations(&self) -> Check {
        const FILLED_ONCE: [&str; 7] = [
            "roles", "replicas", "growth", "logs", "teardown", "tests", "copy",
        ];
        let is_filled_once = |field: &String| {
            let table = field.split('.').next().unwrap_or_default();
            FILLED_ONCE.contains(&table)
        };
        let mut fields = self.fields_with("{node.incarnation}").into_iter();
        fields.find(is_filled_once).map_or(Ok(()), |field| {
            let why = "it is filled in only once, so {node.incarnation} would not follow a replacement; use {node.name} or {node.ip}";
            Err(invalid(field, why))
        })
    }

    fn validate_command(&self, table: &str, command: &FaultCommand, scope: &Scope) -> Check {
        self.validate_request(
            table,
            &command.command,
            command.ask.as_ref(),
            &filler(scope),
        )?;
        if !(1..=600_000).contains(&command.limit_ms) {
            let why = format!("found {}, expected 1 to 600000", command.limit_ms);
            return Err(invalid(format!("{table}.limit_ms"), why));
        }
        Ok(())
    }

    fn validate_failpoints(&self, failpoints: &Failpoints, own: &Scope) -> Check {
        if let Some((field, why)) = failpoints.problem() {
            return Err(invalid(format!("failpoints.{field}"), why));
        }
        if let Some(port) = &failpoints.port {
            self.validate_port("failpoints.port", port)?;
        }
        let of_point = &own.clone().of_failpoint("name", "off");
        for (name, probe, scope) in [
            ("failpoints.list", &failpoints.list, own),
            ("failpoints.arm", &failpoints.arm, of_point),
            ("failpoints.disarm", &failpoints.disarm, of_point),
        ] {
            (probe.iter()).try_for_each(|it| self.validate_probe(name, it, &filler(scope)))?;
        }
        Ok(())
    }

    fn validate_members(&self, requests: &MemberRequests, scope: &Scope) -> Check {
        let field = |name: &str| format!("members.requests.{name}");
        let removing = match requests.member_id {
            Some(_) => &scope.clone().of_member("1"),
            None => scope,
        };
        for (name, probe, scope) in [
            ("add", requests.addition(), scope),
            ("remove", Some(&requests.remove), removing),
            ("list", Some(&requests.list), scope),
            ("learner", requests.learner.as_ref(), scope),
        ] {
            if let Some(probe) = probe {
                self.validate_probe(&field(name), probe, &filler(scope))?;
            }
        }
        for (name, template) in [
            ("is_member", Some(&requests.is_member)),
            ("is_learner", requests.is_learner.as_ref()),
            ("member_id", requests.member_id.as_ref()),
        ] {
            let Some(template) = template else { continue };
            let pattern = scope.regex(template);
            let pattern = pattern.map_err(|why| invalid(field(name), why))?;
            if name == "member_id" && pattern.regex().captures_len() < 2 {
                return Err(invalid(field(name), "expected a group around the id"));
            }
        }
        if requests.learner.is_some() != requests.is_learner.is_some() {
            let why = "`learner` and `is_learner` go together: one demotes a node to a learner, and the other detects that";
            return Err(invalid(field("learner"), why));
        }
        if let Some((name, why)) = problem_of_joining(requests) {
            return Err(invalid(field(name), why));
        }
        let mut join_args = requests.join_args.iter().flatten().enumerate();
        join_args.try_for_each(|(at, arg)| filler(scope)(&field(&format!("join_args.{at}")), arg))
    }
}

/// Returns the first field that contradicts the others on how a node joins, and why.
fn problem_of_joining(requests: &MemberRequests) -> Option<(&'static str, &'static str)> {
    let (has_add, has_ids) = (requests.addition().is_some(), requests.member_id.is_some());
    let lacks_args = requests.join_args.is_none();
    let problems = [
        (
            lacks_args && !has_add,
            "add",
            "it is missing; if a node joins by itself when it starts, set `join_args` instead",
        ),
        (
            lacks_args && has_ids,
            "member_id",
            "it needs `join_args`, since a node with a new id must join empty",
        ),
        (
            lacks_args && requests.rejoin == Some(Rejoin::Empty),
            "rejoin",
            "it needs `join_args`, with which the empty node is started",
        ),
        (
            lacks_args && requests.join_order.is_some(),
            "join_order",
            "it needs `join_args`, with which the empty node is started",
        ),
        (
            !has_add && requests.join_order == Some(JoinOrder::AddFirst),
            "join_order",
            "a node can be added first only with the request `add`",
        ),
        (
            !has_add && requests.learner.is_some(),
            "learner",
            "it needs the request `add`, which makes a learner a voter again",
        ),
        (
            (!has_add || has_ids) && requests.rejoin == Some(Rejoin::WithData),
            "rejoin",
            "a node can rejoin with its data only with the request `add`, and without `member_id`",
        ),
    ];
    let mut problems = problems.into_iter();
    problems.find_map(|(applies, field, why)| applies.then_some((field, why)))
}
