//! Rows that whizbang parked, whose time has passed, and that are still unclaimed.

use super::{Measure, Probe, Reading, ServiceCache, counted};
use crate::domain::check::Value;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::checks;

pub(in crate::health) const CHECK: Probe = Probe {
    name: "parked-overdue",
    measures: &[Measure::count("parked-overdue", "0", "100")],
    prefetch: |tx, _| vec![checks::ask_parked_overdue(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, _: &mut ServiceCache) -> Result<Reading> {
    let now = tx.now();
    let found = checks::parked_overdue(tx).await?;

    let mut message = counted(
        found.rows,
        "parked row is overdue",
        "parked rows are overdue",
    );
    let command = match (found.until, found.first) {
        (Some(until), Some(first)) => {
            message = format!("{message}, the oldest was due {}", until.relative_to(now));
            format!("stream blocked {first}")
        }
        _ => "backlog".to_owned(),
    };

    let need = counted(
        found.rows,
        "parked message is overdue",
        "parked messages are overdue",
    );
    Ok(Reading::new([Value::count(found.rows)], message, command).with_advice(need, None))
}
