//! Arms the failpoints of gofail and fail-rs, and finds in the logs whether they have fired.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use basics::{Error, Result};
use cluster::Entrance;
use faults::evidence::FailpointHit;
use faults::kinds::Failpoint;
use faults::target::{Arming, Failpoints, no_failpoints};
use faults::{TargetError, Unavailable};
use parking_lot::Mutex;
use systems::definition::{FailpointLibrary, FailpointRequests, Probe};

use super::System;
use super::probe::NodeProbe;
use crate::store::RunFolder;

/// The time limit of a request. One may also have to wait for the end of a sleep.
const REQUEST_LIMIT_MS: u64 = 2_000;
/// How long a panic that has begun may take to show in the log: of this machine, and of another.
const LAG: Duration = Duration::from_millis(20);
const REMOTE_LAG: Duration = Duration::from_millis(500);
const POINTS_MAX: usize = 5_000;
/// How much of a log is searched at once.
const SEARCH_BYTES_MAX: u64 = 1 << 20;

/// The failpoints of a group's nodes.
pub(crate) struct SystemFailpoints {
    system: System,
    library: FailpointLibrary,
    requests: FailpointRequests,
    points: Vec<String>,
    /// Enters a network that reaches every node.
    entrance: Entrance,
    /// Each node's logs.
    logs: Vec<BTreeSet<PathBuf>>,
    /// By node and fault.
    armed: Mutex<BTreeMap<(String, u64), Armed>>,
}

struct Armed {
    arming: Arming,
    /// What it is told to do, in the library's words.
    actions: String,
    /// What it then logs.
    mark: String,
    /// How far each log was searched for that.
    searched: Vec<(PathBuf, u64)>,
    has_fired: bool,
    passes: Option<u64>,
    disarmed: Option<Instant>,
}

impl SystemFailpoints {
    /// Lists the points of nodes that serve.
    pub(crate) fn of(
        system: &System,
        entrance: Entrance,
        folder: &RunFolder,
    ) -> Result<Self, Unavailable> {
        let declared = system
            .definition
            .failpoints
            .as_ref()
            .ok_or_else(no_failpoints)?;
        let nodes = 0..system.nodes_count();
        let mut found = SystemFailpoints {
            system: system.clone(),
            library: declared.library,
            requests: declared.requests(),
            points: Vec::new(),
            entrance,
            logs: nodes.map(|at| system.log_files(folder, at)).collect(),
            armed: Mutex::default(),
        };
        found.points = found.list(&declared.points).map_err(|why| Unavailable {
            cause: format!("the failpoints cannot be listed: {why}"),
            remedy: match declared.library {
                FailpointLibrary::Gofail => "build the program after `gofail enable`".into(),
                _ => "build the program with the feature `failpoints`".into(),
            },
        })?;
        Ok(found)
    }

    /// Returns the points that the definition names, or else those that the first node does.
    fn list(&self, named: &[String]) -> Result<Vec<String>> {
        let mut points = BTreeSet::from_iter(named.iter().cloned());
        // Its answer also shows that the program has failpoints at all.
        if let Some(list) = &self.requests.list {
            let answer = self.ask(list, 0, ["", ""], 0)?;
            let names = answer
                .lines()
                .filter_map(|it| it.split('=').next())
                .map(str::trim);
            let names = names.filter(|it| named.is_empty() && Failpoint::is_name(it));
            points.extend(names.take(POINTS_MAX).map(String::from));
        }
        match points.is_empty() {
            true => Err(Error::failed("the list is empty")),
            false => Ok(points.into_iter().collect()),
        }
    }

    fn ask(
        &self,
        probe: &Probe,
        at: usize,
        [name, actions]: [&str; 2],
        extra_ms: u64,
    ) -> Result<String> {
        let scope = self.system.scope(at)?.of_failpoint(name, actions);
        let probe = NodeProbe::about(probe, &self.system, at, &scope)?;
        let probe = probe.within(REQUEST_LIMIT_MS + extra_ms);
        self.entrance.run(|| probe.ask_blocking())?
    }

    fn place(&self, node: &str) -> Option<usize> {
        self.system.names().iter().position(|it| **it == *node)
    }
}

/// Returns what makes a point act once, and the text that it then logs. A sleep logs nothing, so the
/// next pass does.
fn words(library: FailpointLibrary, fault: u64, arming: &Arming) -> (String, String) {
    let own = format!("whitewater-fault-{fault}-fired");
    let (actions, mark) = match (library, arming.sleep_ms) {
        (FailpointLibrary::Gofail, None) => (format!("1*panic(\"{own}\")"), own),
        (FailpointLibrary::Gofail, Some(ms)) => (
            format!("1*sleep({ms})->1*print"),
            format!("failpoint print: {}\n", arming.point),
        ),
        (_, None) => (format!("1*panic({own})"), own),
        (_, Some(ms)) => (format!("1*sleep({ms})->1*print({own})"), own),
    };
    match arming.nth.saturating_sub(1) {
        0 => (actions, mark),
        before => (format!("{before}*off->{actions}"), mark),
    }
}

impl Armed {
    /// Searches the next part of each log. Returns whether there may be more.
    fn search(&mut self) -> bool {
        let mut has_more = false;
        for (log, offset) in &mut self.searched {
            let text = next_lines(log, offset).unwrap_or_default();
            // A program may log what it was told to do.
            let is_echo = |line: &str| line.contains("*panic(") || line.contains("*print(");
            let mut lines = text.split_inclusive('\n');
            self.has_fired |= lines.any(|it| it.contains(&self.mark) && !is_echo(it));
            has_more |= text.len() as u64 > SEARCH_BYTES_MAX / 2;
        }
        has_more && !self.has_fired
    }
}

/// Returns the whole lines after `offset`, up to a limit.
fn next_lines(log: &Path, offset: &mut u64) -> io::Result<String> {
    let (mut file, mut bytes) = (File::open(log)?, Vec::new());
    if file.metadata()?.len() < *offset {
        *offset = 0;
    }
    file.seek(SeekFrom::Start(*offset))?;
    let is_full = file.take(SEARCH_BYTES_MAX).read_to_end(&mut bytes)? as u64 == SEARCH_BYTES_MAX;
    let end = memchr::memrchr(b'\n', &bytes).map(|at| at + 1);
    bytes.truncate(end.unwrap_or(if is_full { bytes.len() } else { 0 }));
    *offset += bytes.len() as u64;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

impl Failpoints for SystemFailpoints {
    fn points(&self) -> &[String] {
        &self.points
    }

    fn variable(&self, node: &str) -> Option<(&'static str, String)> {
        let armed = self.armed.lock();
        let own = (armed.iter()).filter(|(key, it)| key.0 == node && it.disarmed.is_none());
        let own = own.map(|(_, it)| format!("{}={}", it.arming.point, it.actions));
        (self.requests.arm.is_none()).then(|| ("FAILPOINTS", Vec::from_iter(own).join(";")))
    }

    fn arm(&self, node: &str, fault: u64, arming: &Arming) -> Result<(), TargetError> {
        let failed = |why| TargetError(format!("cannot arm {} on {node}: {why}", arming.point));
        let at = (self.place(node)).ok_or_else(|| failed(Error::usage("it has no failpoints")))?;
        let (actions, mark) = words(self.library, fault, arming);
        let length = |log: &PathBuf| (log.clone(), log.metadata().map_or(0, |it| it.len()));
        let armed = Armed {
            arming: arming.clone(),
            actions: actions.clone(),
            mark,
            searched: self.logs[at].iter().map(length).collect(),
            has_fired: false,
            passes: None,
            disarmed: None,
        };
        self.armed.lock().insert((node.to_owned(), fault), armed);
        let mut requests = self.requests.arm.iter();
        requests.try_for_each(|it| {
            self.ask(it, at, [&arming.point, &actions], 0)
                .map(drop)
                .map_err(failed)
        })
    }

    fn has_fired(&self, node: &str, fault: u64) -> bool {
        let mut armed = self.armed.lock();
        armed.get_mut(&(node.to_owned(), fault)).is_some_and(|it| {
            it.search();
            it.has_fired
        })
    }

    fn disarm(&self, node: &str, fault: u64, can_answer: bool) -> bool {
        let mut all = self.armed.lock();
        let (Some(armed), Some(at)) = (all.get_mut(&(node.to_owned(), fault)), self.place(node))
        else {
            return true;
        };
        armed.search();
        let Arming {
            point, sleep_ms, ..
        } = &armed.arming;
        // A node that has panicked may hold the locks that an answer needs.
        let can_answer = can_answer && !(armed.has_fired && sleep_ms.is_none());
        let ask = |probe: &Option<Probe>| {
            let probe = probe.as_ref().filter(|_| can_answer)?;
            self.ask(probe, at, [point, "off"], sleep_ms.unwrap_or(0))
                .ok()
        };
        armed.passes = ask(&self.requests.count).and_then(|it| it.trim().parse().ok());
        let is_disarmed = ask(&self.requests.disarm).is_some();
        armed.disarmed = Some(Instant::now());
        is_disarmed
    }

    fn take_hit(&self, node: &str, fault: u64) -> Option<FailpointHit> {
        let mut armed = self.armed.lock().remove(&(node.to_owned(), fault))?;
        let lag = if self.system.is_local {
            LAG
        } else {
            REMOTE_LAG
        };
        std::thread::sleep(lag.saturating_sub(armed.disarmed?.elapsed()));
        while armed.search() {}
        let has_fired = armed.has_fired || armed.passes >= Some(armed.arming.nth);
        Some(FailpointHit::new(armed.arming, has_fired, armed.passes))
    }
}
