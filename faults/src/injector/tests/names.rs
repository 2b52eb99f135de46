//! Faults of names and addresses.

use super::*;
use crate::kinds::{DnsFailure, NewAddress};

#[test]
fn a_dns_failure_is_effective_only_if_a_lookup_has_failed() {
    let cluster = Fake::new(3);
    let mut injector = injector(&cluster);
    let action = Action::DnsFailure(DnsFailure::default());
    let injected = begin_and_inject(&mut injector, 1, action.clone(), &cluster);
    assert_eq!(injected.effective, None);
    cluster.look_up();
    begin_and_inject(&mut injector, 2, action, &cluster);
    assert_eq!(heal(&mut injector, 2, &cluster).effective, Some(false));
    let healed = heal(&mut injector, 1, &cluster);
    assert_eq!(healed.effective, Some(true));
    assert_eq!(
        healed.evidence.to_string(),
        r#"{"n1" {"failed_lookups" 1}}"#
    );
    assert!(cluster.is_healthy());
}

#[test]
fn a_node_moves_while_it_is_down() {
    let cluster = Fake::new(3);
    let mut injector = injector(&cluster);
    let action = Action::NewAddress(NewAddress::default());
    let injected = begin_and_inject(&mut injector, 1, action, &cluster);
    assert_eq!(
        injected.evidence.to_string(),
        r#"{"n1" {"killed" {"gone" [0]}, "from" "10.0.0.1", "to" "10.0.0.9"}}"#
    );
    assert_eq!(heal(&mut injector, 1, &cluster).effective, Some(true));
    assert_eq!(
        cluster.log.lines()[1..4],
        ["kill n1", "move n1", "start n1"]
    );
}
