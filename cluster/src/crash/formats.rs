//! How each runtime prints its reports.

use std::sync::{LazyLock, OnceLock};

use regex::bytes::{Captures, Regex, RegexBuilder, RegexSet, RegexSetBuilder};

use faults::kinds::FaultError::{Io, NoMemory, NoSpace};

use super::{Class, Crash, errors_in};

/// How much of a program ends with a report, from least to most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reach {
    /// It is printed when the program exits for another reason.
    AtExit,
    /// An exception that was caught and logged. It is a crash only if the program then exits.
    Caught,
    /// A sanitizer goes on, unless it was told to halt.
    Warning,
    /// A Go panic that a handler recovered from and logged. The handler may then exit.
    Recovered,
    /// It is printed alike whether or not the program caught it. Only an exit can tell.
    Unclear,
    /// A Rust panic, which ends its thread unless it is caught. It is printed before that is decided.
    Unwinding,
    Thread,
    Process,
}

/// One kind of report.
pub(super) struct Format {
    /// Matches its first line.
    beginning: &'static str,
    /// Matches the report. The groups that matched make the message, after `label`.
    message: Pattern,
    label: &'static str,
    stack: &'static Stack,
    pub reach: Reach,
    /// The first of these that is in a report gives it another reach.
    signs: &'static [(Pattern, Reach)],
}

/// How a runtime prints frames.
pub(super) struct Stack {
    /// Each matches a frame, with any of the groups `function`, `file`, `line` and `module`.
    frames: &'static [&'static Pattern],
    /// Matches the frames of the runtime, its standard library and its loggers.
    foreign: Pattern,
    is_top_last: bool,
}

/// A regular expression on ASCII lines, which is compiled when a report first needs it.
pub(super) struct Pattern(&'static str, OnceLock<Regex>);

pub(super) const fn pattern(source: &'static str) -> Pattern {
    Pattern(source, OnceLock::new())
}

impl Pattern {
    pub(crate) fn regex(&self) -> &Regex {
        self.1.get_or_init(|| {
            let built = RegexBuilder::new(self.0)
                .unicode(false)
                .multi_line(true)
                .build();
            built.expect("the tests use each pattern")
        })
    }

    pub(crate) fn is_in(&self, text: &str) -> bool {
        self.regex().is_match(text.as_bytes())
    }

    pub(crate) fn replaced(&self, text: &str, by: &str) -> String {
        String::from_utf8_lossy(&self.regex().replace_all(text.as_bytes(), by.as_bytes())).into()
    }
}

macro_rules! stack {
    ([$($frame:expr),+], $foreign:expr, $is_top_last:expr) => {
        Stack {
            frames: &[$({ static FRAME: Pattern = pattern($frame); &FRAME }),+],
            foreign: pattern($foreign),
            is_top_last: $is_top_last,
        }
    };
}

pub(super) static GO: Stack = stack!(
    [r"^(?: *(?:\S*/)?(?<function>\S+)\([^()\n]*\)\n)?[ \t]+(?<file>\S+\.go):(?<line>\d+)"],
    r"(?x) \A\ *(?: panic\( | (?: runtime | internal | sync | log | reflect | bytes | strings | slices
        | maps | sort | encoding | container | math | bufio | io | os | net | time | context | fmt
        | syscall | golang\.org/x/sys )[./] ) | go\.uber\.org/zap | logrus | zerolog | capnslog | /[gk]log
        | (?i: \.(?: panic | fatal | _?assert | must )(?: f | ln | w )? (?:\[\.\.\.\])? \( )",
    false
);
static RUST: Stack = stack!(
    [
        r"panicked at (?:'(?s:.*?)', )?(?<file>\S+\.rs):(?<line>\d+)",
        // Without the function, so that RUST_BACKTRACE does not change an identity.
        r"^ +at (?<file>\S+\.rs):(?<line>\d+)"
    ],
    r"/rustc/|library/(?:core|std|alloc)/",
    false
);
static NATIVE: Stack = stack!(
    [
        // An assertion of glibc, and the first line of UBSan and of glog.
        r"\A.*?(?<file>[^\s:#]+\.[ch]\w*):(?<line>\d+)(?:: (?<function>\w+): Assertion)?",
        // An assertion of musl.
        r"\((?<file>\S+): (?<function>\S+): (?<line>\d+)\)$",
        // A sanitizer. Without symbols it gives an offset in a module, which outlasts the process.
        r"^ +#\d+ (?:0x\w+ +(?:in )?)?(?:<null> |(?:\(anonymous namespace\)::)?(?<function>[^(\n]+?)(?:\(.*?)? )??(?:(?<file>[^\s:(]+):(?<line>\d+)|(?:<null> )?\((?:\S*/)?(?<module>\S+\+0x\w+)\)).*"
    ],
    r"sanitizer|lib[atml]san|__interceptor|__[atm]san|sysdeps/|/libc\.so|/include/c\+\+/|/rustc/|(?: in|#\d+) (?:__|std::|operator |(?:malloc|calloc|realloc|free|abort|raise|mem\w{3,4}|str\w{3,4}) )",
    false
);
/// What glibc's `backtrace_symbols` prints. A static function has only its offset in a module.
static GLIBC: Stack = stack!(
    [r"^(?:.*\((?<function>[\w.]+)\+0x\w+\)|(?:\S*/)?(?<module>.+\(\+0x\w+\))) ?\[0x\w+\]$"],
    r"/lib(?:c|pthread)[.-]\S*\(",
    false
);
const PYTHON_FRAME: &str = r#"File "(?<file>.+)", line (?<line>\d+),?(?: in (?<function>\S+))?"#;
/// Installed packages count as the system's own code, since its Raft library is one.
const PYTHON_LIBRARY: &str = r#"<frozen|/lib(?:64)?/python[\d.]+/[^-"]*""#;
static PYTHON: Stack = stack!([PYTHON_FRAME], PYTHON_LIBRARY, true);
pub(super) static PYTHON_FAULT: Stack = stack!([PYTHON_FRAME], PYTHON_LIBRARY, false);
pub(super) static JVM: Stack = stack!(
    [
        r"^\s+at (?:\S*/)?(?<function>[^\s(]+)\((?<file>[^:)\n]+)(?::(?<line>\d+))?\)",
        r"^# [CVJj] +(?:\[\S+\] +|\d+%? \w+ )?(?<function>[\w.:$]+)"
    ],
    r"[ /](?:javax?|jdk|sun|com\.sun|kotlin|scala|clojure)\.|\.Preconditions\.",
    false
);
pub(super) static GDB: Stack = stack!(
    [
        r"^#\d+ +(?:0x\w+ in )?(?<function>.+?)(?:::h[0-9a-f]{16})? \(.*?\)(?: at (?<file>\S+):(?<line>\d+)| from \S+)?$"
    ],
    r"(?: in|#\d+) +(?:\?\?|_|<*(?:std|core|alloc|tokio|mio|parking_lot\w*)::|<?[^ ]+ as (?:std|core)::|(?:syscall|clone3?|start_thread|futex\w*|pthread_\w+|epoll_p?wait) )|/lib(?:c|pthread|stdc\+\+)\.so|sysdeps/|nptl/",
    false
);
static NODE: Stack = stack!(
    [
        r"^ +at (?:async )?(?:(?<function>.+) \()?(?<file>\S+):(?<line>\d+):\d+",
        r"\A(?<file>\S+):(?<line>\d+)$"
    ],
    r"(?:^|[ (])node:",
    false
);

const fn format(
    beginning: &'static str,
    message: &'static str,
    stack: &'static Stack,
    reach: Reach,
) -> Format {
    Format {
        beginning,
        message: pattern(message),
        label: "",
        stack,
        reach,
        signs: &[],
    }
}

impl Format {
    const fn labelled(mut self, label: &'static str) -> Self {
        self.label = label;
        self
    }

    const fn unless(mut self, signs: &'static [(Pattern, Reach)]) -> Self {
        self.signs = signs;
        self
    }
}

/// A handler that recovers from a panic often imitates the runtime's report.
#[rustfmt::skip]
static GO_SIGNS: [(Pattern, Reach); 3] = [
    // Only the runtime names a signal, or an earlier panic.
    (pattern(r"^\[signal SIG|^\tpanic: |\A.* \[recovered"), Reach::Process),
    // A handler's stack still has the panic in it.
    (pattern(r"^runtime/debug\.Stack\(|^\t.*\npanic\(|\A.*nil pointer dereference"), Reach::Recovered),
    (pattern(r"^goroutine \d"), Reach::Process),
];
/// A traceback begins at the frame that caught the exception, or else at the outermost one.
#[rustfmt::skip]
static PYTHON_SIGNS: [(Pattern, Reach); 3] = [
    // This is how Python obeys SIGINT.
    (pattern(r"^KeyboardInterrupt$"), Reach::Caught),
    (pattern(r"\A.*\n.* in (?:_run_module_as_main|_bootstrap(?:_inner)?)$"), Reach::Thread),
    (pattern(r"\A.*\n.* in <module>$"), Reach::Unclear),
];
static JVM_SIGNS: [(Pattern, Reach); 1] = [(pattern(r"\AException in thread "), Reach::Thread)];

const FIRST_LINE: &str = r"\A(.+)";

#[rustfmt::skip]
pub(super) static FORMATS: [Format; 27] = [
    format(r"^panic: ", r"\A(.+?)(?: \[recovered.*\])?$", &GO, Reach::Unclear).unless(&GO_SIGNS),
    // A handler gives the panic and its stack to a logger, which puts its own prefix first.
    format(r"\S.*\bpanic: ", r"\A.*?\b(panic: .+)\n+goroutine \d", &GO, Reach::Recovered),
    format(r"^(?:fatal error|SIG[A-Z]+): ", r"\A(.+)(?:\n\[signal (SIG\w+))?(?s:.*?)^goroutine ", &GO, Reach::Process),
    format(r"http2?: panic serving ", r"serving \S+ (.+)", &GO, Reach::Recovered).labelled("panic:"),
    format(r"^WARNING: DATA RACE", r"(DATA RACE)", &GO, Reach::Warning),

    format(r"thread '.*' (?:\(\d+\) )?panicked at |panicked at \S+\.rs:\d+:\d+:$", r"panicked at (?:'(.*?)(?:', \S+)?$|.*(?:\n(.*))?)", &RUST, Reach::Unwinding).labelled("panic:"),
    format(r"^fatal runtime error: |^memory allocation of \d+ bytes failed", FIRST_LINE, &RUST, Reach::Process),

    format(r":\d+: .*Assertion [`'].*' failed", r"(Assertion [`'].*' failed)", &NATIVE, Reach::Process),
    format(r"^Assertion failed: .*\d\)$", r"\A(.+) \(", &NATIVE, Reach::Process),
    format(r"^F\d{4}.*\.c\w*:\d+\] ", r"\d\] (.+)", &NATIVE, Reach::Process),
    format(r"^terminate called |^libc\+\+abi: terminating", r"\A(.+)(?:\n +what\(\)(:.+))?", &NATIVE, Reach::Process),
    // The assertions of Redis and its modules.
    format(r"==> \S+:\d+ '.*' is not true|Guru Meditation: ", r"('.*' is not true)|(Guru Meditation: .*) #", &NATIVE, Reach::Process),
    // What a shell and PostgreSQL say of a child process.
    format(r"(?:^|line \d+: +\d+ |terminated by signal 11: )Segmentation fault", r"(Segmentation fault)", &NATIVE, Reach::Process),
    // A program's own handler, as in Redis and MariaDB.
    format(r"(?i:(?:by|got|caught|received|fatal) signal):? (?:11\b|SIGSEGV)", r"\) ?\[0x\w+\]$", &GLIBC, Reach::Process).labelled(SIGSEGV),
    format(HEAP_ERROR, FIRST_LINE, &NATIVE, Reach::Process),
    format(r"(?:ERROR|WARNING): (?:Address|HWAddress|Memory)Sanitizer: |ERROR: (?:Thread|UndefinedBehavior)Sanitizer: ", SANITIZER, &NATIVE, Reach::Process),
    format(r"WARNING: ThreadSanitizer: ", SANITIZER, &NATIVE, Reach::Warning),
    format(r"ERROR: LeakSanitizer: ", SANITIZER, &NATIVE, Reach::AtExit),
    format(r"\.[ch]\w*:\d+:\d+: runtime error: ", r"(runtime error: .+)", &NATIVE, Reach::Warning).labelled("UndefinedBehaviorSanitizer:"),

    format(r"Traceback \(most recent call last\):$", r#"(?s:.*)File ".*\n(?s:.*?)^(?: +\| )?([A-Za-z_][\w.<>]*(?:: .*)?)$"#, &PYTHON, Reach::Caught).unless(&PYTHON_SIGNS),
    format(r"^Fatal Python error: ", FIRST_LINE, &PYTHON_FAULT, Reach::Process),

    // The last cause is the first thing that went wrong.
    format(r#"^Exception in thread "|^(?:[\w$]+\.)+[\w$]*(?:Exception|Error)(?::|$)"#, r#"\A(?:(?s:.*)^Caused by: |Exception in thread ".*?" |)(.+)(?s:.*?)^\s+(?:at \S+\(|\.\.\. )"#, &JVM, Reach::Caught).unless(&JVM_SIGNS),
    format(r"^# A fatal error has been detected by the Java", r"^#  (SIG\w+|.+?, )", &JVM, Reach::Process).labelled("fatal error of the JVM:"),
    format(r"^Terminating due to java\.|^# There is insufficient memory for the Java", r"\A(?:# )?(.+)", &JVM, Reach::Process),

    // Node shows the line that threw only for an exception that ends it.
    format(r"^(?:/|file://|node:|\[eval\])\S*:\d+$", r"^[ \t]*\^+\n+(.+)", &NODE, Reach::Process),
    format(r"^\w*Error(?: \[\w+\])?(?::|$)", r"\A(.+)(?s:.*?)^    at .*\.[cm]?[jt]s:\d+:\d+", &NODE, Reach::Caught),
    format(r"^FATAL ERROR: .*out of memory", FIRST_LINE, &NODE, Reach::Process),
];

pub(super) const SIGSEGV: &str = "SIGSEGV (segmentation fault)";
const SANITIZER: &str = r"(\w+Sanitizer: .+?)(?: on | \(|$)";
/// What glibc prints before it aborts.
const HEAP_ERROR: &str = r"^(?:(?:free|malloc|realloc|munmap_chunk|malloc_consolidate|tcache_thread_shutdown)\(\): (?:invalid|double|corrupt|unaligned|unsorted|memory corr|mismatch|smallbin|largebin)|double free or corruption|corrupted (?:size vs|double-linked)|\*\*\* (?:stack smashing|buffer overflow) detected)";

/// Returns the index of each format whose reports can begin with this line.
pub(super) fn beginning_with(line: &str) -> impl Iterator<Item = usize> + use<> {
    static BEGINNINGS: LazyLock<RegexSet> = LazyLock::new(|| {
        let sources = FORMATS.iter().map(|format| format.beginning);
        let built = RegexSetBuilder::new(sources).unicode(false).build();
        built.expect("the tests use each pattern")
    });
    let line = line.as_bytes();
    let matches = BEGINNINGS.is_match(line).then(|| BEGINNINGS.matches(line));
    matches.into_iter().flatten()
}

impl Format {
    /// Reads a report. Also returns the text after its message and its last frame.
    pub(crate) fn parse<'a>(&self, text: &'a str) -> Option<(Crash, Reach, &'a str)> {
        let groups = self.message.regex().captures(text.as_bytes())?;
        let (mut message, mut message_end) = (self.label.to_owned(), 0);
        for group in groups.iter().skip(1).flatten() {
            let piece = text.get(group.range())?;
            message.extend([if piece.starts_with(':') { "" } else { " " }, piece]);
            message_end = group.end();
        }
        let patterns = self.stack.frames.iter();
        let frames = patterns.flat_map(|frame| frame.regex().captures_iter(text.as_bytes()));
        let mut frames = Vec::from_iter(frames);
        let frame_ends = frames.iter().map(|frame| frame.get_match().end());
        let end = frame_ends.fold(message_end, usize::max);
        if self.stack.is_top_last {
            frames.reverse();
        }
        // The frames above a JVM's last cause belong to the exceptions that wrap it.
        let cause = text.rfind("\nCaused by: ").filter(|at| *at < message_end);
        let cause = cause.or_else(|| go_panic_frame(text));
        let cause = cause.or_else(|| signal_frame(text));
        let top = frames.iter().min_by_key(|frame| {
            let is_foreign = self.stack.foreign.regex().is_match(&frame[0]);
            (is_foreign, Some(frame.get_match().start()) < cause)
        });
        let sign = self.signs.iter().find(|(sign, _)| sign.is_in(text));
        let reach = sign.map_or(self.reach, |(_, reach)| *reach);
        let class = match (class_of(message.trim()), reach) {
            (Class::Stop, Reach::Warning | Reach::AtExit) => Class::Warning,
            // The runtime has caught a nil pointer, and only a request has failed.
            (Class::MemoryError, reach) if reach != Reach::Process && reach != Reach::Warning => {
                Class::Stop
            }
            (class, _) => class,
        };
        let mut crash = Crash::new(&message, top.map(describe), class);
        // A message may go on for several lines. Frames and source code are indented.
        let lines = text.get(..end)?.lines();
        let unindented = lines.filter(|line| !line.starts_with([' ', '\t']));
        crash.errors.extend(unindented.flat_map(errors_in));
        Some((crash, reach, text.get(end..)?))
    }
}

impl Stack {
    /// Names the frames of one thread that are not the runtime's, in the order of the text.
    pub(crate) fn own_frames(&self, text: &str) -> Vec<String> {
        let frames = self.frames[0].regex().captures_iter(text.as_bytes());
        let own = frames.filter(|frame| !self.foreign.regex().is_match(&frame[0]));
        own.map(|frame| describe(&frame)).collect()
    }
}

/// Returns where the first goroutine's stack has its call of `panic`. The frames above that are those
/// of the handler that recovered.
fn go_panic_frame(text: &str) -> Option<usize> {
    let begin = text.find("\ngoroutine ")?;
    let stack = text[begin..].split("\n\n").next()?;
    stack.rfind("\npanic(").map(|at| begin + at)
}

/// Returns where a backtrace passes through libc first. The frames above that are those of the signal's handler.
fn signal_frame(text: &str) -> Option<usize> {
    let frame = GLIBC.foreign.regex().find(text.as_bytes())?;
    Some(frame.start())
}

/// Names a frame without the directories, which differ between builds.
fn describe(frame: &Captures<'_>) -> String {
    let group = |name| Some(String::from_utf8_lossy(frame.name(name)?.as_bytes()));
    let place = group("file").map(|path| {
        let mut names = path.rsplit('/');
        let file = match (names.next().unwrap_or_default(), names.next()) {
            (file @ ("mod.rs" | "__init__.py"), Some(module)) => format!("{module}/{file}"),
            (file, _) => file.to_owned(),
        };
        group("line").map_or(file.clone(), |line| format!("{file}:{line}"))
    });
    match (group("function"), place) {
        (Some(function), Some(place)) => format!("{function} ({place})"),
        (function, place) => place
            .or(function.or(group("module")).map(String::from))
            .unwrap_or_default(),
    }
}

pub(super) fn class_of(message: &str) -> Class {
    static MEMORY: Pattern = pattern(
        r"SEGV|Segmentation fault|invalid memory address|^fatal.* stack overflow|use-after-|(?:Address|Memory)Sanitizer: [a-z]",
    );
    static HEAP: Pattern = pattern(HEAP_ERROR);
    let errors = errors_in(message);
    // SIGBUS may mean any error of the disk.
    if errors.contains(&NoMemory) || errors.contains(&NoSpace) && !errors.contains(&Io) {
        Class::Exhaustion
    } else if MEMORY.is_in(message) || HEAP.is_in(message) {
        Class::MemoryError
    } else {
        Class::Stop
    }
}

/// Returns whether a line looks like one of a stack trace or a register dump, or like what a
/// runtime adds as it ends.
pub(super) fn is_part_of_report(line: &str) -> bool {
    static PARTS: Pattern = pattern(
        r"^(?:$|[\s#}]|=[=>]|goroutine |created by |\S+\(.*\)$|\w+ +0x\w+$|Caused by: |SUMMARY: |note: |stack backtrace:|Node\.js v|exit status \d|Task was destroyed|task: <|Exception ignored|\S+:\d+: \w+Warning: )",
    );
    static PADDED_LEVEL: Pattern = pattern(r"^ +(?:INFO|WARN)\b");
    PARTS.is_in(line) && !PADDED_LEVEL.is_in(line)
}

/// Returns whether a line reads like the message of a home-made assertion.
pub(super) fn is_alarm(line: &str) -> bool {
    static ALARMS: Pattern =
        pattern(r"(?i)assert|panic|fatal|invariant|unreachable|\bbug\b|check failed|aborting");
    ALARMS.is_in(line)
}

pub(super) fn is_error(line: &str) -> bool {
    static ERRORS: Pattern = pattern(
        r"(?i)error|fail|cannot|can't|could not|couldn't|unable|corrupt|invalid|mismatch|\b(?:bad|err|ftl|crit|critical)\b",
    );
    ERRORS.is_in(line) || is_alarm(line)
}

/// Returns whether a Rust panic only follows from that of another thread.
pub(super) fn is_sequel(message: &str) -> bool {
    static SEQUELS: Pattern = pattern(
        r"PoisonError|poisoned|JoinError::Panic|Any \{|RecvError|SendError|thread panicked|cannot unwind|during cleanup",
    );
    SEQUELS.is_in(message)
}

static VARIABLES: Pattern = pattern(r#"\B/[^\s:'",)]+|-?\b\w*\d\w*"#);

/// Returns a regular expression that matches a message, whatever its numbers, ids and absolute paths.
pub fn pattern_for(message: &str) -> String {
    let constants = VARIABLES.regex().split(message.as_bytes());
    let escaped = constants.map(|text| regex::escape(&String::from_utf8_lossy(text)));
    Vec::from_iter(escaped).join(".*")
}

/// Replaces each number, address, id and absolute path of a message by `N`.
pub fn without_variables(message: &str) -> String {
    // The length of a list varies too.
    static LISTS: Pattern = pattern(r"\bN(?:[ ,.:-]*N)+\b");
    LISTS.replaced(&VARIABLES.replaced(message, "N"), "N")
}
