use super::*;
use crate::store::code_coverage::tests::{coverage, file};

#[test]
fn a_share_is_none_or_all_only_if_it_is() {
    let shown = [0, 1, 5_000, 9_999, 10_000].map(|ran| percent(Share { lines: 10_000, ran }));
    assert_eq!(shown, ["0.0 %", "0.1 %", "50.0 %", "99.9 %", "100.0 %"]);
}

#[test]
fn a_comparison_names_files_and_functions_that_changed_although_lines_have_moved() {
    let mut tonight = coverage([
        (
            "a.go",
            file(" ...xx.", &[("lost", 2), ("won", 5), ("never", 7)]),
        ),
        ("<new>.go", file("x", &[("new", 1)])),
    ]);
    tonight.compare(&coverage([
        (
            "a.go",
            file("xxx...", &[("lost", 1), ("won", 4), ("never", 6)]),
        ),
        ("gone.go", file("xx", &[])),
    ]));
    let line = "code coverage: 42.9 % of 7 lines in 2 files, and 62.5 % earlier";
    assert_eq!(headline(&tonight).unwrap(), line);
    let tables = tables(&tonight);
    let text = String::from_iter(tables.iter().map(Measured::text));
    insta::assert_snapshot!(text.trim(), @"
    Code coverage
      file       ran      lines  missed  earlier
      all files  42.9 %   7      4       62.5 %
      a.go       33.3 %   6      4       50.0 %
      <new>.go   100.0 %  1      0       new
      code-coverage.lcov has each line with code. What ran just before a node died may be missing.
      Only earlier: gone.go.

    The largest functions that never ran
      function  lines  where
      lost      3      a.go:2
      never     1      a.go:7

    Functions that ran in only one of the two campaigns
      function  ran           where
      lost      only earlier  a.go:2
      won       only now      a.go:5
      Campaigns draw their faults, so rare paths come and go.
    ");
    assert!(tables[0].markup().into_string().contains("&lt;new&gt;.go"));
}

#[test]
fn a_campaign_that_has_lost_its_code_coverage_says_so_and_gives_no_share() {
    let mut tonight = CodeCoverage::default();
    tonight.compare(&coverage([("a.go", file("x.", &[]))]));
    assert!(headline(&tonight).is_none() && tables(&tonight).is_empty());
    assert!(warnings(&tonight, false).is_empty());
    assert!(warnings(&tonight, true)[0].contains("not measured: the earlier campaign had 50.0 %"));
}
