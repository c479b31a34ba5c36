//! Decides whether an acknowledgement still covers the result of its check.

use super::evaluate::CheckResult;
use crate::base::instant::Instant;
use crate::domain::check::{AcknowledgedCheck, CheckState};
use crate::monitoring::health::checks::CheckName;
use crate::store::ReadTx;
use crate::store::operator::checks::Acknowledgement;
use crate::store::service::causes::{self, CauseDetail};

/// Finds the acknowledgement of a check, unless it has expired or its problem has cleared.
pub fn find_current<'a>(
    acknowledgements: &'a [Acknowledgement],
    check: &str,
    now: Instant,
) -> Option<(&'a Acknowledgement, AcknowledgedCheck)> {
    let record = acknowledgements
        .iter()
        .find(|record| record.parameters["check"] == check)?;
    let terms = AcknowledgedCheck::from_parameters(&record.parameters)?;
    (now < terms.expires_at && !record.has_cleared).then_some((record, terms))
}

/// Silences a result that isn't OK, if it is still the problem that was acknowledged.
pub(super) async fn apply(
    tx: &mut ReadTx<'_>,
    result: &mut CheckResult,
    acknowledgements: &[Acknowledgement],
) {
    let Some((record, terms)) = find_current(acknowledgements, result.name.into_str(), tx.now())
    else {
        return;
    };

    if result.is_partial {
        // Only a full count would show whether the problem has grown since the acknowledgement.
        result.mark_not_fully_counted();
        result.advice = None;
        result.message.insert_str(0, "acknowledged, but ");
    } else if terms.is_in_effect(tx.now(), result.state, &result.measurements)
        && terms.covers_names(result.names())
        && has_same_causes(tx, result, &terms).await
    {
        result.acknowledgement = Some((record.clone(), terms));
    }
}

async fn has_same_causes(
    tx: &mut ReadTx<'_>,
    result: &CheckResult,
    terms: &AcknowledgedCheck,
) -> bool {
    // A check that failed has counted nothing.
    let (Some(messages), None) = (result.failed_messages, result.error_status) else {
        return true;
    };

    // If the causes can't be read, there may be a new one.
    causes::find(tx, messages, CauseDetail::Counts)
        .await
        .is_ok_and(|causes| terms.covers_causes(messages, &causes))
}

/// Returns the acknowledgement whose problem this result shows to be gone.
pub(super) fn find_cleared<'a>(
    result: &CheckResult,
    acknowledgements: &'a [Acknowledgement],
    now: Instant,
) -> Option<&'a Acknowledgement> {
    let (record, terms) = find_current(acknowledgements, result.name.into_str(), now)?;
    // A run can fall between two pauses of the same outage.
    let has_cleared = result.state == CheckState::Ok
        && result.name != CheckName::PausedTypes
        && !result.is_partial
        && terms.is_cleared_by(&result.subject, &result.measurements);
    has_cleared.then_some(record)
}
