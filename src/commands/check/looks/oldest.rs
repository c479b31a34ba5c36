//! How long the oldest row waits that could be claimed.

use super::{Look, Measure, Seen, Sight};
use crate::domain::check::Value;
use crate::domain::tables::WorkTable;
use crate::domain::tools::duration::{coarse, exact};
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::overview;

pub(in crate::commands::check) const LOOK: Look = Look {
    name: "oldest",
    measures: &[Measure::age("oldest", "300", "1800")],
    ahead: |tx, how| overview::ask(tx, how.min_attempts).into(),
    look: |tx, sight| Box::pin(look(tx, sight)),
};

async fn look(tx: &mut ReadTx<'_>, sight: &mut Sight) -> Result<Seen> {
    let now = tx.now();
    let states = sight.states(tx).await?;
    let waiting = states.iter().filter_map(|(table, counts)| Some((counts.oldest_waiting?, *table)));
    let Some((since, table)) = waiting.min() else {
        return Ok(Seen::new([Value::Known(0.0)], "no row waits".to_owned(), COMMAND));
    };
    // One that is said to be stored only later waits for no time yet; one since -infinity waits for longer than any.
    let age = match now.since(since) {
        Some(age) => Value::Known(age.as_secs_f64().floor()),
        None if since < now => Value::Unknown,
        None => Value::Known(0.0),
    };
    let message = match now.since(since) {
        Some(age) => format!("the oldest waiting {table} row is {} old", exact(age)),
        None => format!("the oldest waiting {table} row is said to be of {since}"),
    };
    let waited = now
        .since(since)
        .map_or_else(|| "for an unknown time".to_owned(), |age| format!("for {}", coarse(age)));
    let place = if table == WorkTable::Perspective { "projection" } else { table.name() };
    let need = format!("{place} messages have waited {waited}");
    let explain = format!("stream blocked --oldest --table {}", table.name());
    Ok(Seen::new([age], message, COMMAND).need(need, Some(&explain)))
}

const COMMAND: &str = "overview";
