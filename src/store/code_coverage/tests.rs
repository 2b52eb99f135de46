use super::*;

/// Makes a file from a character for each line: `x` ran, `.` did not, and a space has no code.
pub(crate) fn file(lines: &str, functions: &[(&str, u32)]) -> SourceFile {
    let mut file = SourceFile::default();
    for (line, mark) in (1..).zip(lines.chars()).filter(|it| it.1 != ' ') {
        file.see(line, mark == 'x');
    }
    let start = |(name, line): &(&str, u32)| (name.to_string(), *line, file.ran.has(*line));
    file.see_functions(functions.iter().map(start).collect());
    file
}

pub(crate) fn coverage(
    files: impl IntoIterator<Item = (&'static str, SourceFile)>,
) -> CodeCoverage {
    let mut coverage = CodeCoverage::default();
    coverage.add_files(files.into_iter().map(|(name, it)| (name.to_owned(), it)));
    coverage
}

#[test]
fn joining_is_a_union_in_any_order_and_survives_json() {
    let of_bits = |bits: u8| {
        let marks = (0..4).map(|at| ['.', 'x'][usize::from(bits >> at & 1)]);
        coverage([("a", file(&String::from_iter(marks), &[]))])
    };
    for (one, other) in (0..16).flat_map(|one| (0..16).map(move |other| (one, other))) {
        let joined = CodeCoverage::of_parts([one, other, one].map(of_bits).iter());
        assert_eq!(joined, of_bits(one | other));
        let ran = (one | other).count_ones().into();
        assert_eq!(joined.share(), Some(Share { lines: 4, ran }));
        let json = serde_json::to_string(&joined).unwrap();
        assert_eq!(serde_json::from_str::<CodeCoverage>(&json).unwrap(), joined);
    }
}

#[test]
fn a_function_that_never_ran_ends_at_the_next_or_at_a_line_that_ran() {
    let file = file(". ....x.x..", &[("a", 1), ("b", 5), ("c", 9), ("d", 10)]);
    let sizes = Vec::from_iter(file.functions.iter().map(|it| it.unrun_lines));
    assert_eq!(sizes, [Some(3), Some(2), None, Some(2)]);
}

#[test]
fn another_text_of_a_file_is_left_out_whichever_comes_first() {
    let builds = [("xx..", 3), ("....x", 4), ("x....", 4)];
    let builds = builds.map(|(lines, line)| coverage([("a", file(lines, &[("f", line)]))]));
    for order in [[0, 1, 2], [1, 0, 2], [1, 2, 0]] {
        let joined = CodeCoverage::of_parts(order.iter().map(|at| &builds[*at]));
        let file = &joined.files()["a"];
        assert_eq!(String::from(file.ran.clone()), "1,5");
        assert!(file.has_other_build && file.functions.len() == 1);
    }
}

#[test]
fn a_part_without_code_coverage_is_said_unless_none_has_any() {
    let (none, some) = (CodeCoverage::default(), coverage([("a", file("x", &[]))]));
    let joined = CodeCoverage::of_parts([&none, &some].into_iter());
    assert_eq!(joined.gaps, [Gap::NotInEveryPart].into());
    assert!(CodeCoverage::of_parts([&none, &none].into_iter()).is_empty());
}

#[test]
fn the_lcov_file_has_each_line_and_tells_overloads_apart() {
    let coverage = coverage([("a\nb", file("x .", &[("f", 1), ("f", 3)]))]);
    let expected = "SF:a\\nb FN:1,f FN:3,f:3 FNDA:1,f FNDA:0,f:3 FNF:2 FNH:1 DA:1,1 DA:3,0 LF:2 LH:1 \
                    end_of_record ";
    assert_eq!(
        tracefile::render(&coverage).unwrap(),
        expected.replace(' ', "\n")
    );
}

#[test]
fn a_foreign_summary_cannot_name_endless_lines() {
    for text in ["0", "2-1", "1-4294967295", "x", ",1"] {
        assert!(Lines::try_from(text.to_owned()).is_err(), "{text}");
    }
    let long = SourceFile {
        lines: format!("1-{}", Lines::MAX).try_into().unwrap(),
        ..SourceFile::default()
    };
    let coverage = coverage(["a", "b", "c", "d", "e"].map(|name| (name, long.clone())));
    assert!(tracefile::render(&coverage).is_err());
}
