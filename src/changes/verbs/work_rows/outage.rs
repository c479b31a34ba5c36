//! Warns before a change to messages that only wait for a broker that is down (facts §18.2).

use super::rows;
use super::rule::PlannedRow;
use crate::base::sentences::as_sentence;
use crate::domain::change::PlannedItem;
use crate::domain::objection::Warning;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::streams::{self, delays};

pub async fn warn_about_unsent(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<PlannedRow>],
) -> Result<()> {
    let now = tx.now();
    let is_suspect = |row: &WorkRow| row.may_await_broker(now);
    if !rows(planned).any(is_suspect) {
        return Ok(());
    }

    let mut circumstances = streams::fetch_circumstances(tx).await?;
    delays::look_for_outage(tx, &mut circumstances).await?;
    let Some(outage) = circumstances.broker_outage else {
        return Ok(());
    };
    let cause = as_sentence(outage.cause());

    for item in planned {
        if item
            .facts
            .as_ref()
            .is_some_and(|facts| is_suspect(&facts.row))
        {
            item.warnings.push(Warning::new(
                format!("It hasn't failed. {cause}"),
                format!("They haven't failed. {cause}"),
            ));
        }
    }
    Ok(())
}
