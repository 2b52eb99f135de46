//! Applies the options that only some checks have.

use basics::{Error, Result};
use checkers::analyses::Analysis;
use checkers::models::Object;

use super::options::CheckOptions;
use crate::plan::criteria::Criteria;

/// Adds the options to the settings that the criteria already have.
///
/// # Errors
///
/// Fails if no check would use an option, because the verdict would promise too much.
pub(crate) fn apply(options: &CheckOptions, criteria: &mut Criteria) -> Result<()> {
    let has_set_full = criteria.analyses.contains(&Analysis::SetFull);
    let has_kafka = criteria.analyses.contains(&Analysis::Kafka);
    let of_bank = criteria.has_check_of(Object::Bank);
    let banks = "the check bank or bank-totals";
    for (option, is_given, is_used, needed) in [
        (
            "linearizable",
            options.linearizable,
            has_set_full,
            "the check set-full",
        ),
        (
            "negative-balances",
            options.negative_balances,
            criteria.is_of_bank(),
            "a bank",
        ),
        (
            "total-amount",
            options.total_amount.is_some(),
            of_bank,
            banks,
        ),
        ("accounts", !options.accounts.is_empty(), of_bank, banks),
        ("ww-deps", options.ww_deps, has_kafka, "the check kafka"),
    ] {
        if is_given && !is_used {
            return Err(Error::usage(format!(
                "--{option} does nothing without {needed}"
            )));
        }
    }
    criteria.linearizable |= options.linearizable;
    criteria.negative_balances |= options.negative_balances;
    criteria.ww_deps |= options.ww_deps;
    criteria.total_amount = options.total_amount.or(criteria.total_amount);
    if !options.accounts.is_empty() {
        criteria.accounts.clone_from(&options.accounts);
    }
    if let Some(model) = &mut criteria.model {
        model.negative_balances = criteria.negative_balances;
    }
    Ok(())
}
