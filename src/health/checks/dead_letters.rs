//! Checks the number of open dead letters: those that need a decision or will be retried.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::base::duration;
use crate::domain::check::MeasuredValue;
use crate::domain::status_filter::StatusFilter;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::dead_letters::totals;

pub(in crate::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::DeadLetters,
    measures: &[MeasureDefinition::count(
        "dead-letters",
        "0",
        "100",
        "Dead letters that need a decision or will be retried. `--new-within` counts only \
             recent ones.",
    )],
    prefetch: |tx, options| {
        vec![totals::count_query(
            tx,
            options.new_within,
            options.dead_letters_by_hour,
        )]
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let mut command = "dlq list --status undecided".to_owned();
    let mut period_suffix = String::new();
    if let Some(within) = cache.options.new_within {
        let within = duration::format_as_argument(within);
        command = format!("{command} --newer-than {within}");
        period_suffix = format!(" in the last {within}");
    }

    let is_for_screen = cache.options.is_human_readable && cache.options.shows_prose;
    let totals = cache.dead_letters(tx).await?;
    let total = totals.undecided_count();
    let until_deploy = totals.held_until_deploy_count();
    let to_decide = totals.needs_decision_count() + until_deploy;

    let open = counted(total, "open dead letter", "open dead letters");
    let share = match to_decide {
        0 if total == 0 || totals.detached_count() + totals.overdue_count() > 0 => String::new(),
        0 => ", which will be retried".to_owned(),
        1 if total == 1 => ", which needs a decision".to_owned(),
        _ if to_decide == total => ", which all need a decision".to_owned(),
        _ => format!(
            ", of which {} a decision",
            counted(to_decide, "needs", "need")
        ),
    };
    let held = match totals.on_hold() {
        Some((count, _)) => format!(" (not counting {count} {})", totals.describe_hold()),
        None => String::new(),
    };
    let message = format!("{open}{period_suffix}{share}");
    let reading = CheckReading::new(
        [MeasuredValue::from_count(total)],
        format!("{message}{held}"),
        command,
    );

    // A screen reports the holds until a deploy separately.
    let (to_decide, status) = if is_for_screen && until_deploy > 0 {
        (to_decide - until_deploy, StatusFilter::ToDecide)
    } else {
        (to_decide, StatusFilter::NeedsDecision)
    };
    if to_decide == 0 {
        return Ok(reading);
    }

    let advice = counted(
        to_decide,
        "dead letter needs a decision",
        "dead letters need a decision",
    );
    Ok(reading
        .with_advice(advice, Some(&format!("dlq groups --status {status}")))
        .with_short_command("dlq groups")
        .with_alert_text(message))
}
