//! The active faults of a node's disk, and their effect on operations.

use faults::target::{FileAccess, FileOperation, Reordering};
use faults::{Crash, DiskRule};
use histories::Value;

use super::pattern::{kind_of, selects};

/// The evidence key that explains why a fault never triggered.
const IDLE: &str = "idle";

/// The active faults, in the order they were imposed.
#[derive(Debug, Default)]
pub(super) struct Rules(Vec<Imposed>);

/// A crash that is due at an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Sprung {
    pub fault: u64,
    pub after: bool,
    pub stall_ms: u64,
    pub crash: Crash,
    pub reorder: Option<Reordering>,
}

#[derive(Debug)]
struct Imposed {
    fault: u64,
    rule: DiskRule,
    /// How many operations matched the rule's kind and path.
    seen: u64,
    /// How many operations a trap has let pass since its nth match.
    passed: Option<u64>,
    /// How many operations it changed.
    hits: u64,
    /// The path of the first of those.
    first: Option<String>,
    /// The kind of operation at which it crashed the node.
    at: Option<FileAccess>,
    /// The evidence of that crash.
    crash: Option<Value>,
}

/// The combined effect of the active faults on one operation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct RuleEffect {
    /// It fails with EIO.
    pub fails: bool,
    /// The delay in milliseconds, and the fault that causes it.
    pub delay: Option<(u64, u64)>,
    /// It does nothing and succeeds.
    pub lies: bool,
    /// The node crashes.
    pub crash: Option<Sprung>,
}

impl Rules {
    /// Activates a fault's rule, replacing its previous rule.
    pub(crate) fn impose(&mut self, fault: u64, rule: DiskRule) {
        self.lift(fault);
        self.0.push(Imposed {
            fault,
            rule,
            seen: 0,
            passed: None,
            at: None,
            hits: 0,
            first: None,
            crash: None,
        });
    }

    /// Removes a fault and returns its evidence.
    pub(crate) fn lift(&mut self, fault: u64) -> Value {
        let at = self.0.iter().position(|imposed| imposed.fault == fault);
        let imposed = at.map(|at| self.0.remove(at));
        let hits = imposed.as_ref().map_or(0, |imposed| imposed.hits);
        let mut evidence = vec![("hits".into(), Value::Int(hits.cast_signed()))];
        if let Some(imposed) = imposed {
            let first = imposed
                .first
                .map(|path| ("first".into(), Value::from(&*path)));
            evidence.extend(first);
            let at = imposed.at.map(|at| ("at".into(), at.to_string().into()));
            evidence.extend(at);
            let crash = imposed.crash.map(|crash| ("crash".into(), crash));
            evidence.extend(crash);
            if hits == 0 && imposed.rule == DiskRule::Full {
                let why = "nothing that the node did needed space";
                evidence.push((IDLE.into(), why.into()));
            }
        }
        Value::Map(evidence)
    }

    /// Records the evidence of the crash that a fault triggered.
    pub(crate) fn crashed(&mut self, fault: u64, what: Value) {
        if let Some(imposed) = self.0.iter_mut().find(|imposed| imposed.fault == fault) {
            imposed.crash = Some(what);
        }
    }

    /// Returns whether a fault's rule has changed an operation.
    pub(crate) fn has_hit(&self, fault: u64) -> bool {
        self.0.iter().any(|it| it.fault == fault && it.hits > 0)
    }

    /// Matches an operation on these paths against the rules and returns their effect.
    pub(crate) fn rule(&mut self, operation: FileOperation, paths: &[String]) -> RuleEffect {
        let mut effect = RuleEffect::default();
        let Some(last) = paths.last() else {
            return effect;
        };
        for imposed in &mut self.0 {
            let matched = (imposed.rule.access()).and_then(|it| selects(it, operation, paths));
            imposed.seen += u64::from(matched.is_some());
            let hits = match &imposed.rule {
                DiskRule::Trap(trap) if imposed.hits == 0 => {
                    imposed.passed = match imposed.passed {
                        None => (matched.is_some() && imposed.seen >= trap.nth).then_some(0),
                        Some(passed) => Some(passed + u64::from(operation != FileOperation::Read)),
                    };
                    let now = imposed.passed == Some(trap.later) && effect.crash.is_none();
                    if now {
                        imposed.at = Some(FileAccess::new(operation, kind_of(last)));
                        effect.crash = Some(Sprung {
                            fault: imposed.fault,
                            after: trap.after,
                            stall_ms: trap.stall_ms,
                            crash: trap.crash,
                            reorder: trap.reorder,
                        });
                    }
                    now
                }
                _ if matched.is_none() => false,
                DiskRule::Fail { once, .. } => {
                    let fails = !once || imposed.hits == 0;
                    effect.fails |= fails;
                    fails
                }
                DiskRule::Slow { delay_ms, .. } => {
                    if effect.delay.is_none_or(|(longest, _)| longest < *delay_ms) {
                        effect.delay = Some((*delay_ms, imposed.fault));
                    }
                    true
                }
                DiskRule::Lie(_) => {
                    effect.lies = true;
                    true
                }
                DiskRule::Trap(_) | DiskRule::Full => false,
            };
            imposed.hit(hits, matched.unwrap_or(last));
        }
        if effect.crash.is_some() {
            // The other traps wait for their operation again, in the node's next life.
            self.0.iter_mut().for_each(|imposed| imposed.passed = None);
        }
        effect
    }

    /// Returns whether the disk is full, and if so counts a hit on `path`.
    pub(crate) fn refuse_growth(&mut self, path: &str) -> bool {
        let full = self.0.iter_mut().find(|it| it.rule == DiskRule::Full);
        full.map(|imposed| imposed.hit(true, path)).is_some()
    }

    /// Returns whether the disk is full, without counting a hit.
    pub(crate) fn is_full(&self) -> bool {
        self.0.iter().any(|imposed| imposed.rule == DiskRule::Full)
    }
}

impl Imposed {
    fn hit(&mut self, hits: bool, path: &str) {
        if hits {
            self.hits += 1;
            self.first.get_or_insert_with(|| path.to_owned());
        }
    }
}

#[cfg(test)]
mod tests {
    use faults::target::Trap;

    use super::*;

    fn hits(evidence: &Value) -> i64 {
        evidence.get("hits").unwrap().as_int().unwrap()
    }

    /// Applies the rules to an operation such as `rename a b`.
    fn meet(rules: &mut Rules, step: &str) -> RuleEffect {
        let words: Vec<String> = step.split(' ').map(String::from).collect();
        rules.rule(words[0].parse().unwrap(), &words[1..])
    }

    /// Returns the fault that crashes the node at each step, or 0.
    fn crashes(rules: &mut Rules, steps: &str) -> Vec<u64> {
        let fault = |step| meet(rules, step).crash.map_or(0, |it| it.fault);
        steps.split(", ").map(fault).collect()
    }

    #[test]
    fn traps_on_one_disk_spring_one_after_the_other() {
        let mut rules = Rules::default();
        for (fault, access, later) in [
            (1, "create #.snap", 2),
            (2, "write *", 0),
            (3, "truncate *", 0),
        ] {
            let mut trap = Trap::new(access.parse().unwrap(), 1, false, Crash::Kill);
            trap.later = later;
            rules.impose(fault, DiskRule::Trap(trap));
        }
        let steps = "create 1.snap, truncate a, truncate a, fsync a, fsync a, \
                     create 2.snap, read a, write a, unlink 1.snap, create 3.snap";
        assert_eq!(crashes(&mut rules, steps), [0, 2, 3, 0, 0, 0, 0, 0, 1, 0]);
        let evidence = rules.lift(1);
        assert_eq!(evidence.get("at").unwrap().as_text(), Some("unlink #.snap"));
    }

    #[test]
    fn a_crash_comes_at_the_nth_operation_that_matches_and_never_again() {
        let mut rules = Rules::default();
        let rule = DiskRule::Trap(Trap::new(
            "rename *.new".parse().unwrap(),
            2,
            true,
            Crash::PowerLoss,
        ));
        rules.impose(7, rule);
        let steps = "rename a.new a, fsync a.new, rename a b, rename a b.new, rename a.new a";
        assert_eq!(crashes(&mut rules, steps), [0, 0, 0, 7, 0]);
        let evidence = rules.lift(7);
        assert_eq!(hits(&evidence), 1);
        assert_eq!(evidence.get("first").unwrap().as_text(), Some("b.new"));
        assert_eq!(hits(&rules.lift(7)), 0);
    }

    #[test]
    fn faults_that_overlap_add_up() {
        let fsync = |path: &str, delay_ms| DiskRule::Slow {
            access: FileAccess::new(FileOperation::Fsync, path),
            delay_ms,
        };
        let fail = |once| DiskRule::Fail {
            access: "fsync log".parse().unwrap(),
            once,
        };
        let mut rules = Rules::default();
        rules.impose(1, fsync("*", 5));
        rules.impose(2, fsync("log", 9));
        rules.impose(3, fail(true));
        rules.impose(4, DiskRule::Lie("fsync x".parse().unwrap()));
        let first = meet(&mut rules, "fsync log");
        assert_eq!(
            (first.fails, first.delay, first.lies),
            (true, Some((9, 2)), false)
        );
        let second = meet(&mut rules, "fsync log");
        assert!(!second.fails);
        let other = meet(&mut rules, "fsync x");
        assert_eq!((other.delay, other.lies), (Some((5, 1)), true));
        assert_eq!(
            [1, 2, 3, 4].map(|fault| hits(&rules.lift(fault))),
            [3, 2, 1, 1]
        );

        rules.impose(5, fail(false));
        for _ in 0..3 {
            assert!(meet(&mut rules, "fsync log").fails);
        }
        assert!(!rules.is_full() && !rules.refuse_growth("log"));
        rules.impose(6, DiskRule::Full);
        assert!(rules.is_full() && rules.refuse_growth("log"));
        assert_eq!([5, 6].map(|fault| hits(&rules.lift(fault))), [3, 1]);
    }
}
