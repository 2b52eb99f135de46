//! Checks that the nodes served on their crash images, and says which images those were. The other
//! checks judge what they served.

use checkers::Verdict;
use checkers::results::{Check, Concern};

use super::{Checker, Method};
use crate::judge::record::Record;
use crate::judge::rules::Missed;
use crate::notes::Noted;
use crate::notes::images::{CrashImage, Unserved};

pub(crate) const NAME: &str = "crash-image";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<CrashImage>(),
    concern: Some((Verdict::Invalid, Concern::Liveness)),
    discharges: None,
    method: Method::Read(crash_image),
};

fn crash_image(record: &Record<'_>) -> Option<Check> {
    let check = match record.note() {
        Some(Unserved {
            nodes,
            stall,
            basis,
        }) => {
            let (nodes, waited_ms) = (nodes.join(", "), stall.waited_ms);
            let reason =
                format!("on the crash images of {nodes}, no update succeeded in {waited_ms} ms");
            Missed::recovery(Some(stall), basis).judge(record, Check::invalid(NAME, reason))
        }
        None if record.has::<Unserved>() => Check::unknown(NAME, "its note is malformed"),
        None => Check::valid(NAME),
    };
    let images = record.notes::<CrashImage>().filter_map(Noted::ok);
    let details = check.details.iter().cloned();
    let details = details
        .chain(images.flat_map(|image| image.sentences()))
        .collect();
    Some(check.with_details(details))
}
