//! Text from terminals, chats and logs gives the same events as the file that it came from.

use crate::read;

const LOG: &str =
    "0 :invoke :write \"a\"\n0 :ok :write \"a\"\n0 :invoke :read nil\n0 :ok :read \"a\"\n";
const EDN: &str = "{:process 0, :type :invoke, :f :write, :value \"a\"}\n\
                   {:process 0, :type :ok, :f :write, :value \"a\"}\n\
                   {:process 0, :type :invoke, :f :read, :value nil}\n\
                   {:process 0, :type :ok, :f :read, :value \"a\"}\n";
const JSON: &str = r#"{"process":0,"type":"invoke","f":"write","value":"a"}
{"process":0,"type":"ok","f":"write","value":"a"}
{"process":0,"type":"invoke","f":"read","value":null}
{"process":0,"type":"ok","f":"read","value":"a"}
"#;

#[track_caller]
fn is_the_same(text: &[u8]) {
    let shown = String::from_utf8_lossy(&text[..text.len().min(500)]);
    let found = histories::read("h", text, None).unwrap_or_else(|error| panic!("{error}\n{shown}"));
    assert_eq!(
        found.events,
        read(EDN, None).expect("EDN").events,
        "{shown}"
    );
}

fn prefixed(prefix: &str, text: &str) -> String {
    let lines = text.lines().map(|line| [prefix, line, "\n"].concat());
    lines.collect()
}

#[test]
fn what_surrounds_a_history_is_ignored() {
    for text in [LOG, EDN, JSON] {
        for text in [
            format!("#comment\n{text}#end\n"),
            format!("#\n#----\n{text}"),
            format!("$ cat history\n{text}$ "),
            format!("Here it is:\n```\n{text}```\nAny idea?"),
            prefixed("> ", text),
            prefixed("\u{feff}", text),
            text.replace("write", "\u{1b}[32mwrite\u{1b}[0m"),
            text.replacen("\"a\"", "“a”", 1),
            text.replacen(" ", "\u{2003}", 1),
            text.replace(" nil", " \u{a0}nil"),
        ] {
            is_the_same(text.as_bytes());
        }
    }
}

/// A file that is streamed gets the same second try as a short one.
#[test]
fn a_long_file_may_be_pasted_too() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("history");
    let padding = format!("{}\n", " ".repeat(1 << 20));
    std::fs::write(&path, format!("{EDN}{padding}// the end\n")).unwrap();
    let history = histories::read_file(&path, None).unwrap();
    assert_eq!(history.events, read(EDN, None).unwrap().events);
}

#[test]
fn layouts_of_a_log() {
    let tabbed = LOG.replace(' ', "\t");
    for text in [
        prefixed(
            "INFO [2026-01-02 03:04:05,678] jepsen worker 0 - jepsen.print ",
            LOG,
        ),
        prefixed("#12 3.4 INFO jepsen.util - ", &tabbed),
        tabbed.replace(':', ""),
        tabbed.replace("0\t", ""),
        LOG.replacen(":ok", ":OK", 1),
        format!("; from n1\n{LOG}"),
        format!("(base) me@host$ cat history.txt\n{LOG}"),
        format!("{LOG}# 1 :invoke :write 2\n;1\t:ok\t:write\t2\n"),
        format!("{LOG}INFO jepsen.core {{:read {{:count 3 :ok 3 :fail 0 :info 0}}}}\n"),
        format!("{LOG} :ok \"#{{0 2 4..9}}\", :lost \"#{{}}\"\n"),
        format!(" :ok \"#{{0}}\", :lost \"#{{}}\"\n{LOG}"),
        format!("{LOG} :ok :all, :lost :none\n"),
        LOG.replace("0 :invoke :read", "[n2] 0 :invoke read")
            .replace("0 :ok :read", "[n2] 0 :ok read"),
        format!("{LOG}INFO maelstrom.process: got 3 :ok replies\n"),
    ] {
        is_the_same(text.as_bytes());
    }
    is_the_same(&[b"INFO n1 says caf\xe9\n", LOG.as_bytes()].concat());
    let stale = read("0 :invoke :read nil\n0 :ok :read 1 :stale\n", None).unwrap();
    assert_eq!(stale.events.get(1).error.as_deref(), Some("stale"));
}

/// Each of these would otherwise lose an operation or an element without a word.
#[test]
fn damage_is_named() {
    let rows: [(&[u8], &str); 6] = [
        (
            b"0 :invoke :read nil\n0 :okay :read 1\n",
            "h:2: expected :type",
        ),
        (
            b"0 :invoke :read nil\n0 :ok :read \"\xe9\"\n",
            "h:2: expected UTF-8",
        ),
        (
            b"0 :invoke :read nil\n0 :ok :read #{1 ...}\n",
            "not abridged",
        ),
        (
            b"{:process 0 :type :ok :f :read :value [1 ...]}",
            "*print-length*",
        ),
        (
            b"```\n{:process 0 :type :okay :f :read}\n```",
            "h:2:1: expected :type",
        ),
        (br#"{"history": []}"#, "found the fields history"),
    ];
    for (text, words) in rows {
        let error = histories::read("h", text, None).expect_err(words);
        assert!(error.to_string().contains(words), "{error}");
    }
}
