//! Guards for rows that have used all their attempts. The next claim moves such a row to the dead
//! letters without running it (facts §6.29).

use clap::Args;
use serde::{Deserialize, Serialize};

use super::rule::PlannedRow;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::flags::at_least::at_least;
use crate::store::service::schema::capabilities::Capabilities;

pub const RESET_ATTEMPTS: &str = "--reset-attempts";

// How to treat the attempt count of a row that will run again.
#[derive(Args, Clone, Copy, Debug, Serialize, Deserialize)]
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
    /// Maximum number of attempts the service makes
    #[arg(
        long,
        value_name = "N",
        default_value_t = DEFAULT_MAX_ATTEMPTS,
        value_parser = at_least(1_i32)
    )]
    pub max_attempts: i32,
}

impl Default for AttemptLimitArgs {
    fn default() -> Self {
        Self {
            reset_attempts: false,
            keep_attempts: false,
            max_attempts: DEFAULT_MAX_ATTEMPTS,
        }
    }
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
    pub fn check(self, item: &mut PlannedItem<PlannedRow>, capabilities: &Capabilities) {
        let Some(PlannedRow { row, .. }) = &item.facts else {
            return;
        };
        let Some(warning) = at_limit_warning(row, self.max_attempts, capabilities) else {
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

/// Warns if the next claim dead-letters a row. A service without dead letters has no attempt limit.
pub fn at_limit_warning(
    row: &WorkRow,
    max_attempts: i32,
    capabilities: &Capabilities,
) -> Option<Warning> {
    if !row.is_at_cap(max_attempts) || !capabilities.has_dead_letters() {
        return None;
    }

    let unit = if row.failures.is_some() {
        "failures"
    } else {
        "attempts"
    };

    Some(Warning::new(
        format!(
            "It has used {} of {max_attempts} {unit}, so the service will dead-letter it without \
             running it.",
            row.tries()
        ),
        "They have used all their attempts, so the service will dead-letter them without running \
         them.",
    ))
}

/// Warns if maintenance dead-letters an inbox row past the attempt limit, even while it is parked
/// (facts §6.35).
pub fn parked_past_limit_warning(row: &WorkRow, capabilities: &Capabilities) -> Option<Warning> {
    let is_exhausted = row.table == WorkTable::Inbox && row.attempts > DEFAULT_MAX_ATTEMPTS;
    if !is_exhausted || !capabilities.has_function("wh_drop_exhausted_inbox_rows") {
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
