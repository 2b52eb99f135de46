use super::*;

fn line(kind: &str, must_hit: bool, hit: bool, condition: bool) -> String {
    format!(
        r#"{{"antithesis_assert":{{"id":"m","message":"m","assert_type":"{kind}","display_type":"?","must_hit":{must_hit},"hit":{hit},"condition":{condition},"location":{{"file":"a.go","begin_line":7,"function":"f"}},"details":{{"x":NaN}}}}}}"#
    )
}

fn read(line: &str) -> (Vec<String>, Vec<FailedAssertion>, Assertions) {
    let mut book = Book::default();
    let reached = book.read("n1", line);
    let note = book.to_note(Vec::new()).unwrap();
    (reached, book.early, note)
}

#[test]
fn only_a_false_always_and_a_reached_unreachable_fail() {
    for (kind, must_hit, condition, fails, reaches) in [
        ("always", true, true, false, true),
        ("always", true, false, true, true),
        ("always", false, false, true, true),
        ("sometimes", true, true, false, true),
        ("sometimes", true, false, false, false),
        ("reachability", true, true, false, true),
        ("reachability", false, false, true, true),
        ("reachability", false, true, true, true),
    ] {
        for hit in [true, false] {
            let text = line(kind, must_hit, hit, condition);
            let (reached, failed, note) = read(&text);
            let found = (
                !failed.is_empty(),
                !reached.is_empty(),
                note.stated[0].is_reached,
            );
            assert_eq!(
                found,
                (hit && fails, hit && reaches, hit && reaches),
                "{text}"
            );
            assert_eq!(note.stated[0].is_wanted, must_hit);
        }
    }
    let (_, failed, _) = read(&line("always", true, true, false));
    assert_eq!(
        [&failed[0].place, &failed[0].details],
        ["a.go:7 in f", r#"{"x":null}"#]
    );
}

#[test]
fn a_failure_is_found_whatever_it_was_written_into() {
    let (failing, other) = (
        line("always", true, true, false),
        line("sometimes", true, true, true),
    );
    for split in 0..=other.len() {
        let (head, tail) = other.split_at(split);
        let (_, failed, note) = read(&format!("{head}{failing}{tail}"));
        // It may have become a part of the other line, which is then malformed.
        assert!(failed.len() == 1 || !note.unread.is_empty(), "{split}");
    }
    let (reached, failed, note) = read(&format!("{{\"began\":1}} {other}{failing}"));
    assert_eq!(reached, ["began", "m", "m"]);
    assert_eq!((failed.len(), note.unread.len()), (1, 0));
}

#[test]
fn a_malformed_line_is_a_doubt_only_if_it_may_be_an_assertion() {
    let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
    let failing = line("always", true, true, false);
    for (text, failures, unread, ignored) in [
        ("", 0, 0, 0),
        ("é hello", 0, 0, 1),
        ("[1]", 0, 0, 1),
        (&failing[..40], 0, 1, 0),
        (r#"  "antithesis_assert": {"#, 0, 1, 0),
        (&failing.replace("always", "never"), 0, 1, 0),
        (&failing.replace("NaN", &deep), 1, 0, 0),
        (&failing.replace("NaN", r#""\ud800""#), 1, 0, 0),
    ] {
        let (_, failed, note) = read(text);
        let found = (failed.len(), note.unread.len(), note.ignored);
        assert_eq!(found, (failures, unread, ignored), "{text:.80}");
        assert!(
            failed
                .iter()
                .all(|it| it.details.len() <= DETAILS_CHARS_MAX)
        );
    }
}

#[test]
fn a_flood_of_failures_stays_within_its_limits_and_says_so() {
    let (mut book, failing) = (Book::default(), line("always", true, true, false));
    for number in 0..=ASSERTIONS_MAX {
        book.read("n1", &failing.replace(r#""m""#, &format!(r#""{number}""#)));
    }
    let note = book.to_note(Vec::new()).unwrap();
    let found = (book.early.len(), note.stated.len(), note.unread.len());
    assert_eq!(found, (FAILURES_MAX, ASSERTIONS_MAX, 1));
}

#[test]
fn programs_that_declare_no_assertions_are_named() {
    let mut book = Book::default();
    book.read("n1", &line("sometimes", true, false, false));
    book.read("n1", &line("sometimes", true, true, true));
    book.read("n2", &line("sometimes", true, true, true));
    book.read("n3", r#"{"antithesis_sdk":{}}"#);
    book.read("n4", r#"{"began":{}}"#);
    let note = book.to_note(Vec::new()).unwrap();
    assert_eq!(Vec::from_iter(note.uncataloged), ["n2", "n3"]);
}
