//! Looks up the sagas of the messages to replay.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::options::ReplayOptions;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::replay::choice::replay_table;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::closed::MessageSagas;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::settings::Settings;
use crate::store::ReadTx;
use crate::store::operator::closed_sagas::{self, SagaLookup};

/// Returns the saga definitions to check against. An unreadable configuration is an error, unless
/// closed sagas are included.
pub(super) fn definitions_to_check<'s>(
    settings: &'s Settings,
    options: &ReplayOptions,
) -> Result<&'s [SagaDefinition]> {
    if options.overrides.include_closed_sagas {
        return Ok(&settings.sagas.or_default().value);
    }

    let definitions = settings
        .sagas
        .require("which sagas have ended (their messages must not run again)")?;
    Ok(&definitions.value)
}

/// Finds the sagas of the messages, by dead letter.
///
/// Projections are exempt, because they only reflect past events and must catch up. An unreadable
/// saga is an error, unless closed sagas are included; then it is reported as unknown.
pub(super) async fn find_by_dead_letter(
    tx: &mut ReadTx<'_>,
    lookup: SagaLookup<'_>,
    letters: impl Iterator<Item = &DeadLetter>,
) -> Result<BTreeMap<Uuid, MessageSagas>> {
    let streams: BTreeMap<Uuid, Option<Uuid>> = letters
        .filter(|letter| replay_table(letter) != Some(WorkTable::Perspective))
        .map(|letter| (letter.dead_letter_id, letter.stream()))
        .collect();
    closed_sagas::find_for_dead_letters(tx, lookup, &Vec::from_iter(streams)).await
}
