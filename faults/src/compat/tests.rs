use super::*;
use crate::target::fake::Fake;

#[test]
fn released_names_are_those_of_their_successors() {
    for kind in Kind::ALL {
        assert_eq!(kind.name(), newer(kind).name());
        let is_sound = Kind::OF_SOUND_DISKS.contains(kind);
        assert_eq!(is_sound, newer(kind).is_sound_on_disks(), "{kind}");
    }
    for scenario in Scenario::ALL {
        assert_eq!(scenario.name(), newer(scenario).name());
    }
}

#[test]
fn a_released_schedule_is_walked_and_its_ledger_follows() {
    let stored = r#"[
        {"id": 1, "at_ms": 5, "for_ms": 10, "fault": "fd-limit"},
        {"id": 2, "after": ["1ms", "n2 leads or 1s"], "for_ms": 1, "fault": "kill"}
    ]"#;
    let mut schedule: Schedule = serde_json::from_str(stored).expect("is a schedule");
    let cluster = Fake::new(3);
    schedule.complete(1, &cluster.nodes());
    let [first, second] = &schedule.faults[..] else {
        panic!("{schedule:?}");
    };
    let mut agenda = Agenda::new(&schedule, Kind::ALL);
    let mut injector = Injector::new(Ledger::new(cluster.log.clone()));

    assert_eq!(agenda.next(5, &Observed::default()), Next::Inject(first));
    injector.begin(&agenda.cast(first), None);
    let open = [(1, Undo::Lift(Kind::FdLimit, first.order[..1].to_vec()))];
    assert_eq!(injector.ledger().open(), open);
    assert_eq!(
        open_undos(&cluster.log.ledger_text()).expect("is whole"),
        open
    );

    assert_eq!(agenda.next(15, &Observed::default()), Next::Heal(first));
    injector.heal(1, &cluster);
    assert_eq!(injector.ledger().open(), []);
    let never: Vec<_> = agenda.never_begun().collect();
    assert_eq!(never, [(second, &second.after[1])]);
}
