//! Checks the number of open dead letters: those that need a decision or will be retried.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::base::duration;
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::dead_letters::totals;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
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

    let totals = cache.dead_letters(tx).await?;
    let total = totals.undecided_count();
    let to_decide = totals.needs_decision_count();

    let open = counted(total, "open dead letter", "open dead letters");
    let share = match to_decide {
        0 if total == 0 || totals.overdue_count() > 0 => String::new(),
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

    if to_decide == 0 {
        return Ok(reading);
    }

    let advice = counted(
        to_decide,
        "dead letter needs a decision",
        "dead letters need a decision",
    );
    Ok(reading
        .with_advice(advice, Some("dlq groups --status needs-decision"))
        .with_short_command("dlq groups")
        .with_alert_text(message))
}
