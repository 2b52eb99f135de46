//! Validation of `[start]` and `node.restart`.

use std::collections::BTreeMap;

use super::{Check, validate_test};
use crate::captured::PREFIX;
use crate::definition::{Definition, Moment, Probe, Start, StartStep};
use crate::parse::invalid;

/// A point in the start of a run: a moment, and the index of one of its steps.
type Point = (Moment, usize);

impl Definition {
    pub(super) fn validate_start(&self, fill: &dyn Fn(&str, &str) -> Check) -> Check {
        let mut captures = BTreeMap::new();
        let is_of_others = |name: &String| {
            let mut steps = self.other_starts().flat_map(Start::all_steps);
            steps.any(|(.., step)| step.capture.contains_key(name))
        };
        for (moment, at, step) in self.start.all_steps() {
            let table = format!("start.{}.{at}", moment.name());
            self.validate_step(&table, moment, step, fill)?;
            for name in step.capture.keys() {
                let is_sound = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
                let why = if name.is_empty() || !name.chars().all(is_sound) {
                    "expected a name of letters, digits, dashes or underscores"
                } else if captures.insert(name, (moment, at)).is_some() || is_of_others(name) {
                    "another step captures this name already"
                } else {
                    continue;
                };
                return Err(invalid(format!("{table}.capture.{name}"), why));
            }
        }
        for (name, point) in captures {
            self.validate_uses(&format!("{{{PREFIX}{name}}}"), point)?;
        }
        let Some(restart) = self.node.restart else {
            return Ok(());
        };
        in_range("node.restart.delay_ms", restart.delay_ms, 10)?;
        in_range("node.restart.loop_exits", restart.loop_exits, 2)?;
        in_range("node.restart.stable_ms", restart.stable_ms, 1)
    }

    fn validate_step(
        &self,
        table: &str,
        moment: Moment,
        step: &StartStep,
        fill: &dyn Fn(&str, &str) -> Check,
    ) -> Check {
        let field = |name: &str| format!("{table}.{name}");
        if let Some(words) = step.only_words() {
            return super::validate_words(table, &words, fill);
        }
        self.validate_request(table, &step.command, step.ask.as_ref(), fill)?;
        if moment == Moment::Before && !matches!(step.probe(), Probe::Command(_)) {
            let why = "no node runs yet, so only a `command` can";
            return Err(invalid(field("ask"), why));
        }
        if step.once && moment != Moment::Each {
            let why = "it is for the steps of `start.each`: all others run once anyway";
            return Err(invalid(field("once"), why));
        }
        if let Some(until) = &step.until {
            validate_test(&field("until"), until)?;
            (until.equals.iter()).try_for_each(|it| fill(&field("until.equals"), it))?;
        }
        (step.limit_ms).map_or(Ok(()), |it| in_range(&field("limit_ms"), it, 1))
    }

    /// Checks that no field needs a captured value before the step at `captured` has run.
    fn validate_uses(&self, placeholder: &str, captured: Point) -> Check {
        let lists = self.lists.iter();
        let lists = lists.filter(|(_, list)| list.each.contains(placeholder));
        let mut forms = Vec::from_iter(lists.map(|(name, _)| format!("{{list.{name}}}")));
        forms.push(placeholder.to_owned());
        let uses = forms.iter().flat_map(|form| self.fields_with(form));
        let mut early = uses.filter(|field| filled_at(field) <= captured);
        early.next().map_or(Ok(()), |field| {
            let (moment, number) = (captured.0.name(), captured.1 + 1);
            let why = format!(
                "it needs {placeholder} before step {number} of `start.{moment}` has captured that"
            );
            Err(invalid(field, why))
        })
    }
}

/// Returns when the placeholders of a field are filled in.
fn filled_at(field: &str) -> Point {
    let after = |moment| (moment, usize::MAX);
    match Vec::from_iter(field.split('.'))[..] {
        ["start", name, at, ..] => {
            let moment = Moment::ALL.into_iter().find(|it| it.name() == name);
            (moment.unwrap_or(Moment::Before), at.parse().unwrap_or(0))
        }
        [
            "node" | "files" | "prepare" | "beside" | "teardown" | "logs" | "versions" | "copy",
            ..,
        ]
        | ["members", "requests", "join_args", ..] => after(Moment::Before),
        ["ready", ..] => after(Moment::Each),
        _ => after(Moment::Bootstrap),
    }
}

fn in_range(field: &str, found: u64, least: u64) -> Check {
    match (least..=3_600_000).contains(&found) {
        true => Ok(()),
        false => Err(invalid(
            field,
            format!("found {found}, expected {least} to 3600000"),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(more: &str) -> Result<Definition, String> {
        let head = "name = 'a'\nports.client = 1\nprogram.candidates = ['a']\nnode.args = []";
        let text = format!("{head}\nclient.postgres.database = 'a'\n{more}");
        Definition::parse(&text).map_err(|problem| problem.to_string())
    }

    #[test]
    fn a_captured_value_serves_only_what_comes_after_its_step() {
        for (user, moments) in [
            ("node.env.A = '{captured.a}'", 1),
            ("lists.b.each = '{captured.a}'\nnode.env.A = '{list.b}'", 1),
            ("ready.ask.command = ['{captured.a}']", 2),
            ("replicas.ask.command = ['{captured.a}']", 3),
            ("client.postgres.password = '{captured.a}'", 3),
        ] {
            for (at, moment) in Moment::ALL.map(Moment::name).into_iter().enumerate() {
                let step = "{ command = ['a'], on = 'first', capture.a.pattern = '.' }";
                let problem = parse(&format!("{user}\nstart.{moment} = [{step}]")).err();
                let is_early = problem.as_ref().map(|it| it.contains("before step 1 of"));
                assert_eq!(
                    is_early,
                    (at >= moments).then_some(true),
                    "{user}: {problem:?}"
                );
            }
        }
    }

    #[test]
    fn a_mistake_in_a_step_is_named() {
        let own = "{ command = ['a'], capture.a.pattern = '.' }";
        for (more, expected) in [
            ("start.each = [{ comand = ['a'] }]", "did you mean"),
            ("start.each = [{ on = 'all' }]", "expected either `command`"),
            (
                "start.before = [{ ask.tcp.send = 'a' }]",
                "no node runs yet",
            ),
            ("start.each = [{ ask.client = ['a'] }]", "[client.program]"),
            (
                "start.bootstrap = [{ command = ['a'], once = true }]",
                "once anyway",
            ),
            (&format!("start.each = [{own}, {own}]"), "name already"),
            (
                &format!("start.each = [['{{captured.a}}'], {own}]"),
                "before step 2",
            ),
            (
                &format!("start.each = [{own}, ['{{captured.b}}']]"),
                "no step has captured",
            ),
            // Each node has its own value, and the client is no node.
            (
                &format!("start.each = [{own}]\nclient.postgres.password = '{{captured.a}}'"),
                "no step has captured",
            ),
            ("node.restart.loop_exits = 1", "expected 2 to"),
        ] {
            let problem = parse(more).expect_err(more);
            assert!(problem.contains(expected), "{more}: {problem}");
        }
    }

    #[test]
    fn groups_share_what_their_first_nodes_capture() {
        let step = "start.before = [{ command = ['a'], capture.a.pattern = '.' }]";
        let parse = |more: &str| {
            let group =
                "ports.client = 1\nprogram.candidates = ['a']\nnode.args = ['{captured.a}']";
            Definition::parse(&format!(
                "name = 'a'\nclient_group = 'b'\nclient.postgres.password = '{{captured.a}}'\n\
                 [groups.a]\n{group}\n{step}\n[groups.b]\n{group}\n{more}"
            ))
        };
        parse("").unwrap();
        let problem = parse(step).unwrap_err().to_string();
        assert!(problem.contains("name already"), "{problem}");
    }

    #[test]
    fn plain_steps_are_stored_as_earlier_releases_read_them() {
        let steps = "start.bootstrap = [['a', 'b'], { command = ['c'], on = 'all' }]";
        let definition = parse(steps).unwrap();
        let text = toml::to_string(&definition).unwrap();
        assert!(text.contains(r#"bootstrap = [["a", "b"], {"#), "{text}");
        assert_eq!(Definition::parse(&text).unwrap(), definition);
    }
}
