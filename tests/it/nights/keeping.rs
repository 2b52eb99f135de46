//! What `--keep`, `--keep-size` and `merge --out` leave alone.

use std::fs::{self, File};

use super::{QUICK, sh};
use crate::support::store;

#[test]
#[ignore = "slow, in CI"]
fn only_idle_campaigns_of_earlier_nights_are_deleted() {
    let store = store();
    let here = store.path();
    let setup = format!(
        "for seed in 1 2 3 4 5; do {QUICK} --seed $seed || true; done; cd runs
         echo mine > campaign-2/notes.txt; cp -r campaign-1 campaign-1-saved
         mkdir campaign-ads campaign-2024; echo '{{\"ad\":1}}' | tee campaign-ads/campaign.json > campaign-2024/campaign.json
         touch -d '40 days ago' */campaign.json; touch campaign-5/campaign.json"
    );
    sh(here, &setup).expect(0);
    // Another host's campaign, and one of an earlier release.
    let busy = [
        File::create(here.join("runs/campaign-3/.lock")).unwrap(),
        File::open(here.join("runs/campaign-4")).unwrap(),
    ];
    busy.iter().for_each(|it| it.lock().unwrap());
    let left = |options: &str| {
        sh(here, &format!("{QUICK} {options}")).expect(4);
        sh(here, "cd runs; LC_ALL=C ls | cut -d - -f 2- | xargs").stdout
    };
    assert_eq!(left("--seed 6 --keep 30d"), "1-saved 2 2024 3 4 5 6 ads\n");
    assert_eq!(sh(here, "ls -A runs/campaign-2").stdout, "notes.txt\n");
    assert_eq!(
        left("--seed 7 --keep-size 1B"),
        "1-saved 2 2024 3 4 7 ads\n"
    );
}

#[test]
#[ignore = "slow, in CI"]
fn tonights_other_shards_are_kept() {
    for seed in ["--seed 5", ""] {
        let store = store();
        let night = format!(
            "for shard in 1 2; do {QUICK} {seed} --shard $shard/2 --keep 1ms --keep-size 1B || true; done
             whitewater merge runs"
        );
        let output = sh(store.path(), &night).says(&["2 runs made"]);
        assert!(!output.stdout.contains("is missing"), "{output}");
    }
}

#[test]
fn tonights_campaign_of_another_job_is_kept() {
    let store = store();
    let night =
        format!("{QUICK} --seed 1 --workload set; {QUICK} --seed 2 --keep-size 1B; ls runs");
    sh(store.path(), &format!("set +e; {night}")).says(&["campaign-1\ncampaign-2\n"]);
}

#[test]
fn a_number_without_a_unit_is_not_taken_for_seconds() {
    let output = sh(store().path(), "whitewater campaign --keep 30");
    let output = output.expect(2).says(&["30d"]);
    assert!(!output.stderr.contains("sec"), "{output}");
}

#[test]
fn a_merge_overwrites_nothing_in_its_folder() {
    let store = store();
    let here = store.path();
    sh(here, QUICK).expect(4);
    for (out, file) in [("a", "junit.xml"), ("b", "U2/plan.toml")] {
        let line = format!(
            "mkdir -p $(dirname {out}/{file}); printf mine > {out}/{file}; whitewater merge runs --out {out}"
        );
        sh(here, &line).says(&[&format!("{out}-2/junit.xml")]);
        assert_eq!(
            fs::read_to_string(here.join(out).join(file)).unwrap(),
            "mine"
        );
    }
}
