//! Imitates loggers and carriers: writes the lines of several processes into files, as a seed chooses.
//! The tests of Raft traces use it too.

use std::ops::Range;

use seeds::Stream;
use serde_json::{Value, json};

pub(crate) const SECOND_MS: u64 = 1_000;
const HOUR_MS: u64 = 3_600 * SECOND_MS;
/// 2026-05-04T00:00:00Z.
const EPOCH_MS: u64 = 1_777_852_800_000;
/// Longer than the pieces of every carrier.
pub(crate) const LONG_BYTES: usize = 17_000;

/// `<NAME>` stands for a part of the line, as [`Writer::logged`] fills it in.
#[rustfmt::skip]
pub(crate) const LOGGERS: &[(&str, &str)] = &[
    ("zap", r#"{"level":"info","ts":<EPOCH>.<MS>,"caller":"kv/load.go:9","msg":"op",<FIELDS>}"#),
    ("zap's console", "<DATE>T<CLOCK>.<MS><HHMM>\tINFO\tkv/load.go:9\top\t<JSON>"),
    ("slog", r#"{"time":"<DATE>T<CLOCK>.<MS><OFFSET>","level":"INFO","msg":"op",<FIELDS>}"#),
    ("slog's text", "time=<DATE>T<CLOCK>.<MS><OFFSET> level=INFO msg=op <PAIRS>"),
    ("slog's default", "<SLASHED> <CLOCK> INFO op <PAIRS>"),
    ("zerolog", r#"{"level":"info",<FIELDS>,"time":"<DATE>T<CLOCK><OFFSET>","message":"op"}"#),
    ("zerolog's Unix time", r#"{"level":"info",<FIELDS>,"time":<EPOCH>,"message":"op"}"#),
    ("zerolog's console", "\x1b[90m<KITCHEN>\x1b[0m \x1b[32mINF\x1b[0m \x1b[1mop\x1b[0m <PAIRS>"),
    ("logrus", r#"{<FIELDS>,"level":"info","msg":"op","time":"<DATE>T<CLOCK><OFFSET>"}"#),
    ("logrus's text", r#"time="<DATE>T<CLOCK><OFFSET>" level=info msg=op <PAIRS>"#),
    ("klog", "I05<DAY> <CLOCK>.<MS>000    <PID> load.go:9] <JSON>"),
    ("Go's log", "<SLASHED> <CLOCK>.<MS>000 <GO>"),
    ("Go's time", "<DATE> <CLOCK>.<MS> <HHMM> <ZONE> <JSON>"),
    ("t.Log", "    load_test.go:31: <JSON>"),
    ("pino", r#"{"level":30,"time":<EPOCH><MS>,"pid":<PID>,"hostname":"box",<FIELDS>}"#),
    ("bunyan", r#"{"name":"kv","hostname":"box","pid":<PID>,"level":30,<FIELDS>,"msg":"","time":"<DATE>T<CLOCK>.<MS><OFFSET>","v":0}"#),
    ("winston", r#"{<FIELDS>,"level":"info","message":"op"}"#),
    ("Python's default", "INFO:root:<REPR>"),
    ("Python's asctime", "<DATE> <CLOCK>,<MS> - kv - INFO - <DATACLASS>"),
    ("Python with a zone", "<DATE> <CLOCK>,<MS> <ZONE> INFO <JSON>"),
    ("Python's uptime", "  <UPTIME> MainThread <JSON>"),
    ("Python's JSON", r#"{"levelname":"INFO","created":<EPOCH>.<MS>,"process":<PID>,"message":<QUOTED>}"#),
    ("structlog", r#"{<FIELDS>,"level":"info","timestamp":"<DATE>T<CLOCK>.<MS>000<OFFSET>"}"#),
    ("logback", "<CLOCK>.<MS> [main] INFO kv.Load -- <JSON>"),
    ("logback with a record", "<CLOCK>.<MS> [main] INFO kv.Load -- <RECORD>"),
    ("logback's JSON", r#"{"sequenceNumber":0,"timestamp":<EPOCH><MS>,"nanoseconds":<NS>,"level":"INFO","threadName":"main","loggerName":"kv.Load","context":{"name":"default","birthdate":<PID>,"properties":{}},"mdc": {},"message":<QUOTED>,"throwable":null}"#),
    ("log4j's JSON", r#"{"instant":{"epochSecond":<EPOCH>,"nanoOfSecond":<NS>},"thread":"main","level":"INFO","loggerName":"kv.Load","message":<QUOTED>,"endOfBatch":false,"loggerFqcn":"org.apache.logging.log4j.spi.AbstractLogger","threadId":1,"threadPriority":5}"#),
    ("env_logger", "[<DATE>T<CLOCK><OFFSET> INFO  kv::load] <DEBUG>"),
    ("tracing", r#"{"timestamp":"<DATE>T<CLOCK>.<MS>000<OFFSET>","level":"INFO","fields":{"message":"op",<FIELDS>},"target":"kv"}"#),
    ("tracing's uptime", "   0.<UPTIME9>s  INFO kv: op <PAIRS>"),
    ("tracing's text", "<DATE>T<CLOCK>.<MS>000<OFFSET>  INFO kv: op <PAIRS>"),
    ("Serilog", r#"{"@t":"<DATE>T<CLOCK>.<MS>0000<OFFSET>","@mt":"op",<FIELDS>}"#),
    ("Serilog's text", "<DATE> <CLOCK>.<MS> <OFFSET> [INF] <JSON>"),
    ("syslog", "May <DAY> <CLOCK> box load[<PID>]: <JSON>"),
];

/// The hours east of UTC, and the name.
const ZONES: [(i64, &str); 3] = [(0, "UTC"), (2, "CEST"), (-7, "PDT")];

/// `LOGGER_SEEDS=FIRST+COUNT` chooses other cases.
pub(crate) fn seeds(count: u64) -> Range<u64> {
    let Ok(chosen) = std::env::var("LOGGER_SEEDS") else {
        return 0..count;
    };
    let numbers = chosen
        .split_once('+')
        .and_then(|(first, count)| first.parse().ok().zip(count.parse().ok()));
    let (first, count): (u64, u64) = numbers.expect("LOGGER_SEEDS must be FIRST+COUNT");
    first..first + count
}

pub(crate) fn one_of<T: Copy>(dice: &mut Stream, choices: &[T]) -> T {
    *dice.pick(choices).expect("there are choices")
}

/// What a process logs, and when.
#[derive(Clone)]
pub(crate) struct Line {
    pub writer: usize,
    pub time_ms: u64,
    pub fields: Vec<(&'static str, Value)>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Carrier {
    Bare,
    Docker,
    Cri,
    Journal,
    JournalWithAll,
    GoTest,
}

/// How the lines of the writers get into files.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Arrangement {
    Interleaved,
    /// Each writer flushes a few lines at a time.
    Buffered,
    Joined,
    Apart,
}

/// One way to write a log.
#[derive(Debug)]
pub(crate) struct Writer {
    pub logger: &'static str,
    format: &'static str,
    pub carrier: Carrier,
    pub arrangement: Arrangement,
    /// The places in `ZONES`, by writer.
    zones: [usize; 3],
    start_ms: u64,
}

impl Writer {
    pub(crate) fn draw(dice: &mut Stream) -> Writer {
        use {Arrangement::*, Carrier::*};
        let (logger, format) = one_of(dice, LOGGERS);
        // Nothing can tell zones apart that no line names.
        let names_zone = ["<OFFSET>", "<HHMM>", "<ZONE>"]
            .iter()
            .any(|it| format.contains(it));
        let (shared, differ) = (dice.below(3) as usize, names_zone && dice.chance(1, 2));
        let zones = [(); 3].map(|()| {
            if differ {
                dice.below(3) as usize
            } else {
                shared
            }
        });
        let midnight_ms = (24 - ZONES[shared].0) as u64 * HOUR_MS;
        Writer {
            logger,
            format,
            carrier: one_of(
                dice,
                &[
                    Bare,
                    Bare,
                    Bare,
                    Docker,
                    Cri,
                    Journal,
                    JournalWithAll,
                    GoTest,
                ],
            ),
            arrangement: one_of(dice, &[Interleaved, Buffered, Joined, Apart]),
            zones,
            start_ms: one_of(dice, &[10 * HOUR_MS, 12 * HOUR_MS, midnight_ms - 20]),
        }
    }

    fn has(&self, part: &str) -> bool {
        self.format.contains(part)
    }

    fn has_date(&self) -> bool {
        ["<DATE>", "<SLASHED>", "<EPOCH>"]
            .iter()
            .any(|it| self.has(it))
    }

    /// Returns the tick of the logger's clock, unless it gives no time that can be read.
    pub(crate) fn tick_ms(&self) -> Option<u64> {
        let ticks = [
            ("<MS>", 1),
            ("<NS>", 1),
            ("<CLOCK>", SECOND_MS),
            ("<EPOCH>", SECOND_MS),
            ("<KITCHEN>", 60 * SECOND_MS),
        ];
        ticks
            .into_iter()
            .find(|(part, _)| self.has(part))
            .map(|(_, tick)| tick)
    }

    /// Returns true if the times of these lines tell their order, down to a tick.
    pub(crate) fn has_comparable_times(&self, lines: &[Line]) -> bool {
        let is_one =
            |part: &dyn Fn(&Line) -> u64| lines.iter().all(|line| part(line) == part(&lines[0]));
        let has_offset = self.has("<OFFSET>") || self.has("<HHMM>");
        self.tick_ms().is_some()
            && (self.has_date() || is_one(&|line| self.local_ms(line) / (24 * HOUR_MS)))
            && (has_offset || is_one(&|line| self.zones[line.writer] as u64))
    }

    /// Returns true if a line shows which process wrote it.
    pub(crate) fn names_writers(&self) -> bool {
        self.has("<PID>") || matches!(self.carrier, Carrier::Journal | Carrier::JournalWithAll)
    }

    /// Returns true if anything in the file shows that these lines are out of order.
    pub(crate) fn shows_disorder(&self, lines: &[&Line]) -> bool {
        let is_precise = self.carrier != Carrier::Bare || self.has("<UPTIME");
        let tick_ms = if is_precise { Some(1) } else { self.tick_ms() };
        tick_ms.is_some_and(|tick| {
            !lines.is_sorted_by_key(|line| (self.start_ms + line.time_ms) / tick)
        })
    }

    /// Returns the lines of each file.
    pub(crate) fn arrange<'a>(&self, lines: &'a [Line], dice: &mut Stream) -> Vec<Vec<&'a Line>> {
        let mut writers = [0, 1, 2];
        dice.shuffle(&mut writers);
        let joined = |lines: &'a [Line]| {
            writers.map(|writer| Vec::from_iter(lines.iter().filter(|line| line.writer == writer)))
        };
        match self.arrangement {
            Arrangement::Interleaved => vec![lines.iter().collect()],
            Arrangement::Buffered => vec![lines.chunks(7).flat_map(joined).flatten().collect()],
            Arrangement::Joined => vec![joined(lines).concat()],
            Arrangement::Apart => joined(lines)
                .into_iter()
                .filter(|it| !it.is_empty())
                .collect(),
        }
    }

    /// Returns the text of a file. Under `go test`, another package prints `neighbour` meanwhile.
    pub(crate) fn write(&self, lines: &[&Line], neighbour: &[Line], dice: &mut Stream) -> String {
        let (mut text, mut neighbour) = (String::new(), neighbour.iter());
        for line in lines {
            let noise = Line {
                fields: vec![("attempt", json!(3))],
                ..(*line).clone()
            };
            if dice.chance(1, 5) {
                let plain = "retrying (attempt=3) in 0.5s: [1/3".to_owned();
                let noise = if dice.chance(1, 2) {
                    self.logged(&noise)
                } else {
                    plain
                };
                text += &self.carried(&noise, line, "stdout").concat();
            }
            for piece in self.carried(&self.logged(line), line, "stdout") {
                text += &piece;
                // The other stream does not wait for the end of a line.
                let other = match self.carrier {
                    Carrier::GoTest => neighbour.next().map(|other| self.logged(other)),
                    Carrier::Bare => None,
                    _ => dice.chance(1, 2).then(|| "connected".to_owned()),
                };
                text.extend(
                    other
                        .into_iter()
                        .flat_map(|other| self.carried(&other, line, "stderr")),
                );
            }
        }
        text
    }

    fn local_ms(&self, line: &Line) -> u64 {
        let east_ms = ZONES[self.zones[line.writer]].0 * HOUR_MS as i64;
        (self.start_ms + line.time_ms).saturating_add_signed(east_ms)
    }

    fn logged(&self, line: &Line) -> String {
        let (hours, zone) = ZONES[self.zones[line.writer]];
        let (ms, s) = (self.local_ms(line) % 1_000, self.local_ms(line) / 1_000);
        let (day, hour, minute) = (4 + s / 86_400, s / 3_600 % 24, s / 60 % 60);
        let object = || format!("{{{}}}", members(&line.fields, &JSON));
        let part = |name: &str| match name {
            "DATE" => format!("2026-05-{day:02}"),
            "SLASHED" => format!("2026/05/{day:02}"),
            "DAY" => format!("{day:02}"),
            "CLOCK" => format!("{hour:02}:{minute:02}:{:02}", s % 60),
            "KITCHEN" => format!(
                "{}:{minute:02}{}M",
                (hour + 11) % 12 + 1,
                ["A", "P"][hour as usize / 12]
            ),
            "MS" => format!("{ms:03}"),
            "NS" => (ms * 1_000_000).to_string(),
            "EPOCH" => ((EPOCH_MS + self.start_ms + line.time_ms) / 1_000).to_string(),
            "UPTIME" => line.time_ms.to_string(),
            "UPTIME9" => format!("{:09}", line.time_ms),
            "OFFSET" if hours == 0 && self.has("T<CLOCK>") => "Z".to_owned(),
            "OFFSET" => format!("{hours:+03}:00"),
            "HHMM" => format!("{hours:+03}00"),
            "ZONE" => zone.to_owned(),
            "PID" => (4_711 + line.writer).to_string(),
            "JSON" => object(),
            "QUOTED" => json!(object()).to_string(),
            "FIELDS" => members(&line.fields, &JSON),
            "PAIRS" => members(&line.fields, &PAIRS),
            "REPR" => format!("{{{}}}", members(&line.fields, &REPR)),
            "GO" => format!("{{{}}}", members(&line.fields, &GO)),
            "DATACLASS" => format!("Step({})", members(&line.fields, &DATACLASS)),
            "RECORD" => format!("Step[{}]", members(&line.fields, &RECORD)),
            "DEBUG" => format!("Step {{ {} }}", members(&line.fields, &DEBUG)),
            other => panic!("no part is named {other}"),
        };
        let pieces = self
            .format
            .split(['<', '>'])
            .zip([false, true].into_iter().cycle());
        pieces
            .map(|(piece, is_part)| {
                if is_part {
                    part(piece)
                } else {
                    piece.to_owned()
                }
            })
            .collect()
    }

    /// Returns the lines in which the carrier stores a text that is printed at the time of `line`.
    fn carried(&self, text: &str, line: &Line, stream: &str) -> Vec<String> {
        let (ms, is_main) = (self.start_ms + line.time_ms, stream == "stdout");
        let (s, pid) = (ms / 1_000, if is_main { 4_711 + line.writer } else { 1 });
        let (day, hour, minute) = (4 + s / 86_400, s / 3_600 % 24, s / 60 % 60);
        let time = format!(
            "2026-05-{day:02}T{hour:02}:{minute:02}:{:02}.{:03}Z",
            s % 60,
            ms % 1_000
        );
        let pieces = |size| {
            let whole = format!("{text}\n");
            Vec::from_iter(
                whole
                    .as_bytes()
                    .chunks(size)
                    .map(|it| String::from_utf8_lossy(it).into_owned()),
            )
        };
        let stored = |piece: String| match self.carrier {
            Carrier::Bare => text.to_owned(),
            Carrier::Docker => json!({"log": piece, "stream": stream, "time": time}).to_string(),
            Carrier::Cri => match piece.strip_suffix('\n') {
                Some(last) => format!("{time} {stream} F {last}"),
                None => format!("{time} {stream} P {piece}"),
            },
            Carrier::GoTest => {
                let package = if is_main { "kv/load" } else { "kv/other" };
                json!({"Time": time, "Action": "output", "Package": package, "Test": "TestKV", "Output": piece}).to_string()
            }
            Carrier::Journal | Carrier::JournalWithAll => {
                let message = match text.contains('\x1b') {
                    _ if self.carrier == Carrier::Journal && text.len() > 4_096 => Value::Null,
                    true => json!(text.as_bytes()),
                    false => json!(text),
                };
                let time = format!("{}000", EPOCH_MS + ms);
                json!({"__REALTIME_TIMESTAMP": time, "_PID": pid.to_string(), "MESSAGE": message})
                    .to_string()
            }
        };
        let size = match self.carrier {
            Carrier::Docker | Carrier::Cri => 16_384,
            Carrier::GoTest => 1_024,
            _ => usize::MAX,
        };
        Vec::from_iter(pieces(size).into_iter().map(|piece| stored(piece) + "\n"))
    }
}

/// How a language prints fields: the quotes of a name, what follows it, the quotes of a text, and what
/// parts two fields.
struct Style(&'static str, &'static str, &'static str, &'static str);

const JSON: Style = Style("\"", ":", "\"", ",");
const PAIRS: Style = Style("", "=", "", " ");
const REPR: Style = Style("'", ": ", "'", ", ");
const GO: Style = Style("", ":", "", " ");
const DATACLASS: Style = Style("", "=", "'", ", ");
const RECORD: Style = Style("", "=", "", ", ");
const DEBUG: Style = Style("", ": ", "\"", ", ");

fn members(fields: &[(&str, Value)], Style(around, after, quote, comma): &Style) -> String {
    let printed = fields.iter().map(|(name, value)| match value.as_str() {
        Some(text) => format!("{around}{name}{around}{after}{quote}{text}{quote}"),
        None => format!("{around}{name}{around}{after}{value}"),
    });
    Vec::from_iter(printed).join(comma)
}
