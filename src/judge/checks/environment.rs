//! Lists disturbances other than injected faults: lost packets, silent hosts, truncated logs.
//!
//! A correct system survives all of these, so they explain a verdict and do not change it.

use checkers::results::Check;

use super::{Checker, Method};
use crate::judge::record::Record;
use crate::notes::incidents::Disturbance;

pub(crate) const NAME: &str = "environment";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Disturbance>(),
    concern: None,
    discharges: None,
    method: Method::Read(environment),
};

fn environment(record: &Record<'_>) -> Option<Check> {
    let noted = record.notes().filter_map(|it| it.ok());
    let details = noted.map(|Disturbance(text)| text).collect();
    Some(Check::valid(NAME).with_details(details))
}
