//! Whether a runner is alive, once one has registered.

use super::{Measure, Probe, Reading, ServiceCache};
use crate::domain::check::Value;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::requests;

pub(in crate::health) const CHECK: Probe = Probe {
    name: "runner",
    // Waiting requests have no threshold, because they are normal for a runner that cron starts.
    measures: &[
        Measure::count("runner", "1:", ""),
        Measure::count("requests-waiting", "", ""),
    ],
    prefetch: |tx, _| vec![requests::ask_runners(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<Reading> {
    let runners = requests::runners(tx).await?;
    if runners.seen_at.is_none() && !cache.options.named {
        return Ok(Reading::nothing());
    }

    let message = runners.sentence(tx.now());
    let reading = Reading::new(
        [runners.alive, runners.waiting].map(Value::count),
        message.clone(),
        "doctor",
    );

    Ok(if runners.alive == 0 {
        reading.with_advice(message, None)
    } else {
        reading
    })
}
