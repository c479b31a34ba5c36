//! Poison candidates of the three work tables.

use super::{Look, Measure, Seen, Sight, counted};
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::check::Value;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::overview;

pub(in crate::commands::check) const LOOK: Look = Look {
    name: "poison",
    measures: &[Measure::count("poison", "0", "100")],
    ahead: |tx, how| overview::ask(tx, how.min_attempts).into(),
    look: |tx, sight| Box::pin(look(tx, sight)),
};

async fn look(tx: &mut ReadTx<'_>, sight: &mut Sight) -> Result<Seen> {
    let min_attempts = sight.how.min_attempts;
    let states = sight.states(tx).await?;
    let count = states.values().map(|counts| counts.poison).sum();
    let candidates = counted(count, "poison candidate", "poison candidates");
    let message = format!("{candidates} with {min_attempts} attempts or more");
    let command = match min_attempts {
        DEFAULT_MAX_ATTEMPTS => "poison list".to_owned(),
        other => format!("poison list --min-attempts {other}"),
    };
    let need = counted(count, "message fails again and again", "messages fail again and again");
    Ok(Seen::new([Value::count(count)], message, command).need(need, None))
}
