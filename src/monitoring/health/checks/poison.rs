//! Checks the number of poison candidates in the three work tables.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::base::duration::format_coarse;
use crate::base::sentences::as_sentence;
use crate::domain::check::MeasuredValue;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::{overview, retry_ends};

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::Poison,
    measures: &[MeasureDefinition::count(
        "poison",
        "0",
        "100",
        "Queued messages with at least `--min-attempts` attempts, apart from those that only wait \
         for a broker that is down.",
    )],
    prefetch: |tx, options| {
        let mut queries = Vec::from(overview::count_queries(tx, options.poison_threshold));
        queries.extend(retry_ends::limit_query(tx, WorkTable::Inbox));
        queries
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let threshold = cache.options.poison_threshold;
    let outage = cache.broker_outage(tx).await;
    let states = cache.states(tx).await?;

    // While the broker is down, each lease that runs out counts as an attempt (facts §18.2).
    let unsent = match (outage, states.get(&WorkTable::Outbox)) {
        (Some(_), Some(outbox)) => outbox.silent_poison,
        _ => 0,
    };
    let count = states.values().map(|counts| counts.poison).sum::<i64>() - unsent;

    let inbox = states.get(&WorkTable::Inbox);
    let has_inbox_poison = inbox.is_some_and(|inbox| inbox.poison > 0);

    let advice = counted(count, "message keeps failing", "messages keep failing");
    let mut message = format!("{advice} ({})", threshold.describe());
    if unsent > 0 {
        message.push_str(&format!(
            ", not counting {unsent} that the broker has delayed"
        ));
    }
    let is_default = threshold == cache.options.attempt_limits.poison_threshold(None);
    let command = match threshold.as_flag() {
        Some(attempts) if !is_default => format!("poison list --min-attempts {attempts}"),
        _ => "poison list".to_owned(),
    };

    let deletion = if has_inbox_poison {
        describe_inbox_deletion(tx).await?
    } else {
        None
    };
    if let Some(deletion) = &deletion {
        message = format!("{message}, and {deletion}");
    }

    let way_out = if tx.rules().can_dead_letter {
        "Promote them to keep them."
    } else {
        "It can't dead-letter them, so save them with `message show ID --payload`."
    };
    let reading = CheckReading::new([MeasuredValue::from_count(count)], message, command)
        .with_advice(advice, None);
    Ok(match deletion {
        Some(deletion) => reading.with_remedy(&format!("{} {way_out}", as_sentence(&deletion))),
        None => reading,
    })
}

/// Says that failing inbox messages will be lost, unless a known limit dead-letters them first.
async fn describe_inbox_deletion(tx: &mut ReadTx<'_>) -> Result<Option<String>> {
    let ends = retry_ends::fetch_for_tables(tx, &[WorkTable::Inbox]).await?;
    Ok(ends.inbox_retention.map(|retention| {
        let age = format_coarse(retention);
        format!("the service deletes failing inbox messages {age} after their arrival")
    }))
}
