//! Guards for rows that have used all their attempts. The next claim moves such a row to the dead
//! letters without running it (facts §6.29).

use clap::Args;
use serde::{Deserialize, Serialize};

use super::rule::PlannedRow;
use crate::domain::attempt_limit::AttemptLimit;
use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::release::Rules;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::flags::at_least::at_least;

pub const RESET_ATTEMPTS: &str = "--reset-attempts";

// How to treat the attempt count of a row that will run again.
#[derive(Args, Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[command(next_help_heading = "Guards")]
pub struct AttemptLimitArgs {
    /// Reset the attempt count to zero
    #[arg(long, conflicts_with = "keep_attempts")]
    #[serde(default)]
    pub reset_attempts: bool,
    /// Keep the attempt count, even if the service then dead-letters the message without running it
    #[arg(long)]
    #[serde(default)]
    pub keep_attempts: bool,
    /// Maximum number of attempts the service makes [default: the profile's `max_attempts`, or 10]
    #[arg(long, value_name = "N", value_parser = at_least(1_i32))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_attempts: Option<i32>,
}

impl AttemptLimitArgs {
    pub fn override_flags(self) -> Vec<&'static str> {
        if self.reset_attempts {
            vec![RESET_ATTEMPTS]
        } else {
            Vec::new()
        }
    }

    /// Objects to running a row at the attempt limit, or only warns with `--keep-attempts`.
    pub fn check(self, item: &mut PlannedItem<PlannedRow>) {
        let Some(facts) = &item.facts else {
            return;
        };
        let limit = facts.attempt_limit().overridden_by(self.max_attempts);
        let Some(warning) = at_limit_warning(&facts.row, limit) else {
            return;
        };

        if self.keep_attempts {
            item.warnings.push(warning);
        } else if self.reset_attempts {
            // The objection records the override, and is shown as a warning.
            let message = "It has used all its attempts, so its count is reset.";
            item.objections.push(Objection {
                about_many: "They have used all their attempts, so their counts are reset.",
                ..Objection::unless(RESET_ATTEMPTS, ObjectionCode::AtCap, message)
            });
        } else {
            let message = format!(
                "{} Use {RESET_ATTEMPTS} to give it new attempts, or --keep-attempts to accept \
                 that.",
                warning.about_one
            );
            item.objections.push(Objection::unless(
                RESET_ATTEMPTS,
                ObjectionCode::AtCap,
                message,
            ));
        }
    }
}

/// Warns if the next claim dead-letters a row.
pub fn at_limit_warning(row: &WorkRow, limit: AttemptLimit) -> Option<Warning> {
    if !limit.is_reached_by(row) {
        return None;
    }

    let max_attempts = limit.max()?;
    let unit = if row.failures.is_some() {
        "failures"
    } else {
        "attempts"
    };

    let condition = if limit.is_doubted_by(row) {
        ", unless its limit is higher (`max_attempts` in the profile)"
    } else {
        ""
    };

    Some(Warning::new(
        format!(
            "It has used {} of {max_attempts} {unit}, so the service will dead-letter it without \
             running it{condition}.",
            row.tries()
        ),
        "They have used all their attempts, so the service will dead-letter them without running \
         them.",
    ))
}

/// Warns if maintenance dead-letters an inbox row past the attempt limit, even while it is parked
/// (facts §6.35).
pub fn parked_past_limit_warning(
    row: &WorkRow,
    limit: AttemptLimit,
    rules: Rules,
) -> Option<Warning> {
    let is_exhausted =
        row.table == WorkTable::Inbox && limit.max().is_some_and(|max| row.attempts > max);
    if !is_exhausted || !rules.sweeps_exhausted_inbox_rows {
        return None;
    }
    Some(Warning::new(
        format!(
            "After {} attempts, the service's maintenance would dead-letter it even while it is \
             parked. Recovery would then run it.",
            row.attempts
        ),
        "The service's maintenance would dead-letter them even while they are parked. Recovery \
         would then run them.",
    ))
}
