//! `whizbang runbook --retire`: stops watching a job that no longer runs.

use serde_json::json;

use crate::base::sentences::list_in_prose;
use crate::changes::OneStepChange;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::jobs;

pub(super) async fn run(
    context: &mut Context<'_>,
    name: &str,
    flags: &ChangeArgs,
) -> Result<Conclusion> {
    let change = OneStepChange::new(context, ChangeAction::Retire, flags)?;
    let list = async |tx: &mut ReadTx<'_>| {
        let service = tx.capabilities().service.clone();
        Ok((service, jobs::list_watched(tx).await?))
    };
    let (service, watched) = context.store.read(list).await?;

    let names = Vec::from_iter(watched.into_iter().map(|job| job.name));
    if !names.iter().any(|watched| watched == name) {
        let error = Error::not_found(format!("no job named '{name}' is watched"));
        return Err(match names[..] {
            [] => error,
            _ => error.hint(format!("choose from {}", list_in_prose(&names))),
        });
    }

    let message = "Monitoring resumes if the job runs again.";
    change
        .service(&service)
        .items(vec![ItemOutcome::new(name, ItemResult::Pending, message)])
        .selection(json!({"runbook": name}))
        .write(context, jobs::retire)
        .await
}
