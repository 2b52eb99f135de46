//! Tests the shapes that other recorders and their clients give to events.

use histories::{Format, History, Tuples, Value};

use crate::read;

/// Reads `process type f value` entries, separated by `;`.
fn history(entries: &str) -> History {
    let line = |entry: &str| {
        let words: Vec<&str> = entry.trim().splitn(4, ' ').collect();
        format!("{}\t:{}\t:{}\t{}\n", words[0], words[1], words[2], words[3])
    };
    read(&entries.split(';').map(line).collect::<String>(), None).expect(entries)
}

/// Prints each operation as `key f input output`.
fn shown(history: &History) -> Vec<String> {
    let operations = history.operations().to_vec().into_iter();
    let shown = operations.map(|one| {
        let key = one.key.unwrap_or_default();
        format!("{key} {} {} {}", one.f, one.input, one.output)
    });
    shown.collect()
}

#[test]
fn fields_in_other_forms() {
    let event = |rest: &str| format!("{{:process 0 :type :invoke :f :write :value 1 {rest}}}");
    for text in [
        event(":index -1 :time -1"),
        event(":node [:n1 :n2] :path \"/a\""),
        event(":exception {:data {:var #'a/b, :rest (1 2 ...)}}"),
        r#"{"process":0,"type":"invoke","f":"write","value":1,"Index":7}"#.to_owned(),
        r#"[[{"process":0,"type":"invoke","f":"write","value":1}]]"#.to_owned(),
    ] {
        let found = read(&text, None).expect(&text);
        assert_eq!(found.events, read(&event(""), None).unwrap().events);
    }
    let numbered = read(&event(":node 2"), None).unwrap();
    assert_eq!(numbered.events.get(0).node.as_deref(), Some("2"));
    let composed = "{:process :nemesis :type :info :f [:kill :start] :value (1 ...)}\n{:type :invoke :f :read}";
    assert_eq!(read(composed, None).unwrap().operations().len(), 1);
}

#[test]
fn edn_may_begin_like_porcupines_histories() {
    let text = "{:process 0 :type :invoke :f :put :key \"a\" :value \"x\"}\n\
                {:process 1 :type :invoke :f :delete :key \"a\"}\n";
    assert_eq!(read(text, None).unwrap().events.len(), 2);
    assert!(read(text, Some(Format::PorcupineKv)).is_err());
}

/// Equal times make operations concurrent, so they must go where the order of the file counts.
#[test]
fn equal_times() {
    let timed = |events: &[(u32, &str, u64)]| {
        let lines = events.iter().map(|(process, kind, time)| {
            format!("{{:process {process} :type :{kind} :f :read :time {time}}}\n")
        });
        read(&lines.collect::<String>(), None).unwrap()
    };
    let tie = |first| {
        [
            (0, "invoke", first),
            (0, "ok", 5),
            (0, "invoke", 8),
            (0, "ok", 9),
            (1, "invoke", 9),
        ]
    };
    assert_eq!(timed(&tie(6)).events.times_ns(), [6, 7, 8, 9, 10]);
    let kept = timed(&tie(4));
    assert_eq!(kept.events.times_ns(), [4, 5, 8, 9, 9]);
    assert!(kept.notes()[0].contains("concurrent"), "{:?}", kept.notes());
    let completions = timed(&[(0, "ok", 1), (1, "ok", 1), (2, "ok", 7)]);
    assert_eq!(completions.events.times_ns(), [1, 1, 2, 2, 7, 7]);
}

#[test]
fn a_result_is_no_argument() {
    let plain = history("0 ok add 1; 0 ok read [1 2]");
    assert_eq!(shown(&plain), ["nil add 1 1", "nil read nil [1 2]"]);
    let mut keyed = history("0 ok add [7 1]; 0 ok read [7 [1]]");
    assert_eq!(keyed.tuples(), Tuples::No);
    assert!(keyed.may_hide_keys() && !plain.may_hide_keys());
    keyed.split_tuples().unwrap();
    assert_eq!(shown(&keyed), ["7 add 1 1", "7 read nil [1]"]);
}

#[test]
fn a_drain_around_its_dequeues() {
    let mut found = history(
        "0 invoke drain nil; 0 invoke dequeue nil; 0 ok dequeue 1; 0 ok drain :exhausted; \
         0 invoke drain nil; 0 ok drain 2",
    );
    assert_eq!(found.operations().get(0).ended.unwrap().index, 3);
    assert!(found.expand_drains());
    // A count does not say which values were taken.
    let expected = [
        "nil dequeue nil nil",
        "nil dequeue nil 1",
        "nil drain nil 2",
    ];
    assert_eq!(shown(&found), expected);
}

/// A row has a history with tuples, and its last operation once they are split.
#[test]
fn tuples_of_every_workload() {
    for (entries, last) in [
        ("0 invoke acquire [7 nil]", "7 acquire nil nil"),
        ("0 invoke remove-min [7 nil]", "7 remove-min nil nil"),
        (
            "0 invoke contains [7 1]; 0 ok contains [7 true]",
            "7 contains 1 true",
        ),
        ("0 invoke write [7 [[:w 1 2]]]", "7 write [[\"w\" 1 2]] nil"),
        (
            "0 invoke add [[7 8] 1]; 1 invoke read [[7 8] nil]",
            "[7 8] read nil nil",
        ),
        ("0 invoke init nil; 1 invoke read [7 nil]", "7 read nil nil"),
        ("0 invoke read [7 #{}]", "7 read [] nil"),
        (
            "0 invoke dequeue [7 nil]; 0 ok dequeue 1",
            "7 dequeue nil 1",
        ),
        (
            "0 invoke drain [7 nil]; 0 ok drain :exhausted",
            "7 drain nil \"exhausted\"",
        ),
        (
            "0 invoke read [7 nil]; 1 invoke add [7 1]; 1 ok add true",
            "7 add 1 true",
        ),
        (
            "0 invoke read [7 nil]; 0 info read \"reset\"",
            "7 read nil nil",
        ),
        (
            "0 invoke add [7 1]; 1 invoke read [8 nil]; 2 invoke read [7 nil]; 2 ok read #{1 2}",
            "7 read nil [1 2]",
        ),
    ] {
        let mut found = history(entries);
        assert_eq!(found.tuples(), Tuples::Surely, "{entries}");
        found.split_tuples().expect(entries);
        found.validate().expect(entries);
        assert_eq!(shown(&found).last().unwrap(), last);
    }
    assert_eq!(history("0 invoke generate [7 nil]").tuples(), Tuples::No);
}

#[test]
fn pairs_that_prove_no_keys() {
    let owner = history("0 invoke acquire [:n1 1]; 0 ok acquire [:n1 2]");
    assert_eq!(owner.tuples(), Tuples::Perhaps);
    let mut drained = history("0 invoke dequeue [1 nil]; 1 invoke drain nil; 1 ok drain [[1 6]]");
    assert_eq!(drained.tuples(), Tuples::No);
    assert!(drained.split_tuples().is_err());
}

/// Neither a write to another key nor the expected value of a `cas` explains a read.
#[test]
fn another_form_is_sought_among_the_writes_of_the_key() {
    for entries in [
        "0 invoke write [1 5.0]; 1 invoke write [2 5]; 2 invoke read [2 nil]; 2 ok read [2 5.0]",
        "0 invoke cas [2 [5.0 6]]; 1 invoke write [2 5]; 2 invoke read [2 nil]; 2 ok read [2 5.0]",
    ] {
        let mut found = history(entries);
        found.split_tuples().unwrap();
        assert_eq!(found.other_form(), Some(("5.0".into(), Value::Int(5))));
    }
}
