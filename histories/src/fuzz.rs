//! Checks shared by the fuzz targets and the corpus tests. No input may make a reader panic, and
//! any accepted input must yield a well-formed history.
//!
//! Only built for tests and with the feature `fuzz`.

use crate::formats::fields::Style;
use crate::formats::{Format, binary, lines, read, read_mapped, write_binary, write_jsonl};
use crate::history::History;
use crate::records::{Layout, Mapping};

/// Parses `bytes` in `format` and exercises the resulting history, if any.
///
/// # Panics
///
/// Panics if an invariant is violated, so that the fuzzer or test reports it.
pub fn survive(format: Format, bytes: &[u8]) {
    // Also try with recomputed checksums, since a mismatch stops the binary reader early.
    for repaired in [false, true] {
        if repaired && format != Format::Binary {
            break;
        }
        let mut bytes = bytes.to_vec();
        if repaired {
            binary::repair(&mut bytes);
        }
        match read("h", &bytes, Some(format)) {
            Ok(history) => exercise(&history),
            Err(error) => assert!(error.to_string().starts_with("h:"), "{error}"),
        }
        let do_readers_agree = match format {
            Format::Jsonl => lines::readers_agree(&bytes, Style::Json),
            Format::Edn => lines::readers_agree(&bytes, Style::Edn),
            _ => true,
        };
        assert!(do_readers_agree, "the fast and the exact reader disagree");
        // Format detection must not panic, whatever it returns.
        let _ = crate::formats::detect(&bytes);
    }
}

/// Parses `bytes` in `layout` under several mappings, and exercises the resulting histories.
///
/// # Panics
///
/// As [`survive`].
pub fn survive_layout(layout: Layout, bytes: &[u8]) {
    let mut lenient = Mapping {
        initial: Some("".into()),
        ..Mapping::default()
    };
    if layout != Layout::Polysi {
        let rules = lenient
            .status("*=unknown")
            .and(lenient.field("ignore=Input.1"));
        rules.expect("the rules are well-formed");
    }
    let whole = Mapping {
        is_whole: true,
        ..Mapping::default()
    };
    for mut mapping in [Mapping::default(), lenient, whole] {
        mapping.layout = Some(layout);
        match read_mapped("h", bytes, &mapping) {
            Ok(history) => exercise(&history),
            Err(error) => assert!(error.to_string().starts_with("h:"), "{error}"),
        }
    }
    // Detection must not panic, whatever it returns.
    let _ = read("h", bytes, None);
}

/// Exercises validation, the views and round trips through every format.
fn exercise(history: &History) {
    assert_eq!(
        history.validate(),
        Ok(()),
        "an accepted history is inconsistent"
    );
    let operations = history.operations().to_vec();
    assert_eq!(operations.len(), history.operations().len());
    history.faults();
    let mut tuples = history.clone();
    if tuples.split_tuples().is_ok() {
        let _ = tuples.validate();
    }
    let mut text = Vec::new();
    write_jsonl(history, &mut text).expect("writing to memory succeeds");
    let again = read("h", &text, Some(Format::Jsonl)).expect("the written history is readable");
    assert_eq!(again.events, history.events);
    let mut bytes = Vec::new();
    write_binary(history, &mut bytes).expect("writing to memory succeeds");
    let again = read("h", &bytes, Some(Format::Binary)).expect("the written history is readable");
    assert_eq!(again.events, history.events);
    assert_eq!(again.header, history.header);
    for format in Format::ALL {
        let mut bytes = Vec::new();
        if crate::formats::write(history, format, &mut bytes).is_ok()
            && let Ok(again) = read("h", &bytes, Some(format))
        {
            // An error is acceptable here, but a panic is not.
            let _ = crate::formats::compare(history, &again, format);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;
    use crate::chance::Chance;

    /// The number of mutations per corpus file.
    const ROUNDS: usize = 800;

    /// Returns the files of a target's corpus.
    fn corpus(name: &str) -> Vec<Vec<u8>> {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/fuzz/corpus");
        let folder = fs::read_dir(corpus.join(name.replace('-', "_"))).expect(name);
        Vec::from_iter(folder.map(|file| fs::read(file.unwrap().path()).unwrap()))
    }

    /// Runs the fuzz checks on a target's corpus and on seeded mutations of it.
    fn try_mutations(name: &str, survive: impl Fn(&[u8])) {
        for bytes in corpus(name) {
            survive(&bytes);
            let mut rng = Chance::new(bytes.len() as u64);
            for _ in 0..ROUNDS {
                let mut bytes = bytes.clone();
                rng.mutate(&mut bytes);
                survive(&bytes);
            }
        }
    }

    #[test]
    #[ignore = "slow"]
    fn the_corpus_and_its_mutations() {
        for format in Format::ALL {
            try_mutations(format.name(), |bytes| survive(format, bytes));
        }
    }

    #[test]
    #[ignore = "slow"]
    fn the_corpus_of_layouts_and_its_mutations() {
        for &layout in Layout::ALL {
            try_mutations(layout.name(), |bytes| survive_layout(layout, bytes));
        }
    }

    /// Each corpus includes valid histories, not only rejected inputs.
    #[test]
    fn the_corpus_is_read() {
        let formats = Format::ALL.map(|format| (format.name(), Some(format)));
        let layouts = Layout::ALL.iter().map(|layout| (layout.name(), None));
        for (name, format) in formats.into_iter().chain(layouts) {
            let read = corpus(name).into_iter().filter(|bytes| {
                read("h", bytes, format).is_ok_and(|history| history.events.len() >= 2)
            });
            assert!(read.count() >= 2, "{name}");
        }
    }
}
