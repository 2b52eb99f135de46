//! Finds, in one pass, a call that observed a value before any call could have written it.

use super::RegisterHistory;

/// Returns the first call to complete with a value that is not the initial one and has no writer
/// invoked by then.
pub(crate) fn unwritten(history: &RegisterHistory) -> Option<u32> {
    let mut known = vec![false; history.values as usize];
    *known.first_mut()? = true;
    history.moments.iter().find_map(|&moment| {
        let number = moment >> 1;
        let access = history.calls[number as usize].access.plain();
        if moment & 1 == 1 {
            return (!known[access.finds()? as usize]).then_some(number);
        }
        known[access.leaves()? as usize] = true;
        None
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::numbered::Numbered;
    use crate::model::{Access, Interval, Monitored};
    use crate::testing::compare::{Comparison, Tally, compare, every};

    fn judge(history: &[Interval<Access<u32>>]) -> Comparison {
        let (registers, sources) = RegisterHistory::from_intervals(history, 3);
        let found = unwritten(&registers);
        let blamed = found.map(|call| vec![sources[call as usize] as usize]);
        compare(&Numbered, history, blamed.map(Monitored::Violated))
    }

    fn tally() -> Tally {
        let accesses = [
            Access::Read(0),
            Access::Read(1),
            Access::Write(0),
            Access::Write(1),
            Access::Cas(0, 1),
            Access::Cas(1, 2),
            Access::Cas(1, 1),
            Access::Not(1),
        ];
        every(3, &accesses, |_| true, judge)
    }

    /// Goal: a read of an unwritten value is a violation by itself. Method: compare with the oracle
    /// on all small histories.
    #[test]
    fn a_read_of_an_unwritten_value_has_no_order() {
        let right = tally();
        assert_eq!(right.wrong, 0, "{:?}", right.example);
        assert!(right.violated > 1_000, "{right:?}");
    }
}
