//! Checks the number of dead letters that await a decision.

use super::{CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::base::duration;
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::dead_letters::totals;

pub(in crate::health) const CHECK: HealthCheck = HealthCheck {
    name: "dead-letters",
    measures: &[MeasureDefinition::count("dead-letters", "0", "100")],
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
    let summary = counted(total, "undecided dead letter", "undecided dead letters");
    let reading = CheckReading::new(
        [MeasuredValue::from_count(total)],
        format!("{summary}{period_suffix}"),
        command,
    );

    Ok(match totals.needs_decision_count() {
        0 => reading,
        count => {
            let advice = counted(
                count,
                "dead letter needs a decision",
                "dead letters need a decision",
            );
            let share = match count {
                1 if total == 1 => "which needs".to_owned(),
                _ if count == total => "which all need".to_owned(),
                _ => format!("of which {}", counted(count, "needs", "need")),
            };
            let alert_text = format!("{}, {share} a decision", reading.message);
            reading
                .with_advice(advice, Some("dlq groups --status needs-decision"))
                .with_alert_text(alert_text)
        }
    })
}
