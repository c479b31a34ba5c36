//! Rows that wait: to be claimed, for their next try, or for their time.

use super::{Look, Measure, Seen, Sight};
use crate::domain::check::Value;
use crate::domain::work_row::WorkState;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::overview;

pub(in crate::commands::check) const LOOK: Look = Look {
    name: "backlog",
    measures: &[Measure::count("backlog", "10000", "100000")],
    ahead: |tx, how| overview::ask(tx, how.min_attempts).into(),
    look: |tx, sight| Box::pin(look(tx, sight)),
};

async fn look(tx: &mut ReadTx<'_>, sight: &mut Sight) -> Result<Seen> {
    let states = sight.states(tx).await?;
    let of = |state: WorkState| -> i64 { states.values().map(|counts| counts.rows(state)).sum() };
    let (waiting, retrying, scheduled) =
        (of(WorkState::Waiting), of(WorkState::Retrying), of(WorkState::Scheduled));
    let message =
        format!("{waiting} rows wait, {retrying} for their next try and {scheduled} for their time besides");
    let backlog = waiting + retrying + scheduled;
    let need = format!("{backlog} messages wait");
    Ok(Seen::new([Value::count(backlog)], message, "overview").need(need, Some("watch")))
}
