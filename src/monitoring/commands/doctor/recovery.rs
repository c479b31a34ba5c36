//! Reports the events that the recovery of an older service has run without storing them.

use super::finding::DoctorFinding;
use crate::base::text::counted;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::health::doctor::{self, InconsistentRows};

pub(super) const CHECK: &str = "unstored-events";

pub(super) async fn check(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let Some(InconsistentRows { count, earliest }) = doctor::find_unstored_events(tx).await? else {
        return Ok(Vec::new());
    };

    let subject = counted(count, "received event was", "received events were");
    let ids: Vec<String> = earliest.iter().map(ToString::to_string).collect();
    let text = format!(
        "{subject} retried but never stored, so projections have missed them. The earliest dead \
         letters are {}",
        ids.join(", ")
    );

    let service = tx.capabilities().service.as_str();
    let export =
        command!("dlq export --status requeued --table inbox --table broker --to saved.ndjson");
    let finding = DoctorFinding::warning(CHECK, text)
        .with_remedy(
            "before Whizbang 0.2624, the service retries an event as a command. Upgrade it, and \
             then use the repair in Whizbang's documentation",
        )
        .with_remedy("save the dead letters now, because maintenance deletes them after 7 days:")
        .with_code([export.for_service(service).line()]);
    Ok(vec![finding])
}
