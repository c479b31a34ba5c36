//! Looks up the sagas of dead letters and their states, with one query per kind of saga.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::repairs;
use crate::base::ids::parse_uuid;
use crate::base::sentences::as_sentence;
use crate::domain::objection::Warning;
use crate::domain::saga::closed::{MessageSaga, MessageSagas};
use crate::domain::saga::library::{ABANDONED, ROLLED_BACK};
use crate::domain::saga::repair::SagaRepair;
use crate::domain::saga::{SagaDefinition, SagaMessageMatch, SagaStatus};
use crate::error::{Error, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::configured::explain_query_failure;
use crate::store::service::sagas;
use crate::store::service::sagas::SavepointResult;
use crate::store::service::sagas::library::{self, OwningSaga};

queries! {
    // The text at a path in dead letters. Those without one are omitted.
    TEXTS_AT_PATH = ["
        SELECT found.dead_letter_id, found.text
          FROM (SELECT d.dead_letter_id,
                       CASE ($path::text[])[1]
                           WHEN 'payload'
                           THEN payload_of(d.envelope -> 'event_data') #>> ($path::text[])[2:]
                           ELSE coalesce(d.metadata #>> ($path::text[])[2:], d.envelope #>> $path)
                       END AS text
                  FROM wh_dead_letters AS d
                 WHERE d.dead_letter_id = ANY ($dead_letters)) AS found
         WHERE found.text IS NOT NULL"],
        needs: ["wh_dead_letters"];
}

/// The options for looking up the sagas of dead letters.
#[derive(Clone, Copy)]
pub struct SagaLookup<'d> {
    pub configured: &'d [SagaDefinition],
    /// Whether to also look for the library's sagas that are not configured.
    pub include_library: bool,
    /// Whether a failed saga query yields an unknown status instead of an error.
    pub allow_unknown: bool,
}

/// Finds the sagas of dead letters, which are given as `(dead letter id, stream id)`. Dead letters
/// without a saga are omitted.
///
/// If a configured query fails, [`explain_query_failure`] describes the error.
pub async fn find_for_dead_letters(
    tx: &mut ReadTx<'_>,
    lookup: SagaLookup<'_>,
    dead_letters: &[(Uuid, Option<Uuid>)],
) -> Result<BTreeMap<Uuid, MessageSagas>> {
    let mut sagas_by_dead_letter: BTreeMap<Uuid, MessageSagas> = BTreeMap::new();
    // The list is empty when there are only projection items, for example, which never depend on a
    // saga.
    if dead_letters.is_empty() {
        return Ok(sagas_by_dead_letter);
    }

    let owners = if lookup.include_library
        || lookup
            .configured
            .iter()
            .any(SagaDefinition::is_library_saga)
    {
        fetch_library_owners(tx, dead_letters).await?
    } else {
        Ok(SagaOwners::new())
    };

    if lookup.include_library {
        for (dead_letter, stream) in with_streams(dead_letters) {
            if let Some(warning) = library_warning(&owners, lookup.configured, stream) {
                sagas_by_dead_letter
                    .entry(dead_letter)
                    .or_default()
                    .warnings
                    .push(warning);
            }
        }
    }

    for definition in lookup.configured {
        let Some(messages) = &definition.messages else {
            continue;
        };
        let saga_ids = find_saga_ids(tx, messages, &owners, dead_letters).await?;

        // Run the query even without ids, so that a broken one is noticed with the first messages.
        let statuses = match &owners {
            Err(error) if definition.is_library_saga() => {
                Err(Error::new(error.status(), error.message_with_causes()))
            }
            _ => read_statuses(tx, definition, &distinct_ids(&saga_ids)).await?,
        };
        let statuses = match statuses {
            Err(error) if !lookup.allow_unknown => {
                let unknown = "which sagas are closed (their messages must not run again)";
                return Err(explain_query_failure(
                    error,
                    unknown,
                    &format!("[saga.{}]", definition.name),
                ));
            }
            statuses => statuses.map_err(|error| error.message_with_causes()),
        };

        for (dead_letter, saga_id) in saga_ids {
            let status = match &statuses {
                Ok(statuses) => match find_status(statuses, &saga_id) {
                    Some(status) => Ok(status),
                    // The stream or message belongs to no saga of this kind.
                    None => continue,
                },
                Err(reason) => Err(reason.clone()),
            };
            let saga = MessageSaga {
                saga: definition.name.clone(),
                saga_id,
                status,
            };
            sagas_by_dead_letter
                .entry(dead_letter)
                .or_default()
                .configured
                .push(saga);
        }
    }

    Ok(sagas_by_dead_letter)
}

/// The dead letters that have a stream, each with its stream.
fn with_streams(dead_letters: &[(Uuid, Option<Uuid>)]) -> impl Iterator<Item = (Uuid, Uuid)> {
    dead_letters
        .iter()
        .filter_map(|&(dead_letter, stream)| Some((dead_letter, stream?)))
}

/// Pairs dead letters with the id of the saga that each may belong to.
async fn find_saga_ids(
    tx: &mut ReadTx<'_>,
    messages: &SagaMessageMatch,
    owners: &Result<SagaOwners>,
    dead_letters: &[(Uuid, Option<Uuid>)],
) -> Result<Vec<(Uuid, String)>> {
    match (messages, owners) {
        (SagaMessageMatch::Path(path), _) => fetch_texts_at_path(tx, dead_letters, path).await,
        (SagaMessageMatch::Items, Ok(owners)) => Ok(with_streams(dead_letters)
            .filter_map(|(dead_letter, stream)| {
                Some((dead_letter, owners.get(&stream)?.saga_id.clone()))
            })
            .collect()),
        // If the owners could not be read, any stream may belong to a saga item, so all are
        // returned and get an unknown status.
        (SagaMessageMatch::Items, Err(_)) | (SagaMessageMatch::Stream, _) => {
            Ok(with_streams(dead_letters)
                .map(|(dead_letter, stream)| (dead_letter, stream.to_string()))
                .collect())
        }
    }
}

fn distinct_ids(saga_ids: &[(Uuid, String)]) -> Vec<String> {
    let mut ids: Vec<String> = saga_ids.iter().map(|(_, id)| id.clone()).collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}

/// The library's sagas, by stream.
type SagaOwners = BTreeMap<Uuid, OwningSaga>;

async fn fetch_library_owners(
    tx: &mut ReadTx<'_>,
    dead_letters: &[(Uuid, Option<Uuid>)],
) -> Result<SavepointResult<SagaOwners>> {
    let streams = dead_letters
        .iter()
        .filter_map(|(_, stream)| *stream)
        .collect();
    let owners = library::with_tables(tx, Some(library::QUICK_TIMEOUT), async |tx, tables| {
        tables.fetch_owners(tx, streams).await
    })
    .await?;

    Ok(owners.map(|owners| {
        owners
            .into_iter()
            .map(|owner| (owner.stream_id, owner))
            .collect()
    }))
}

/// Builds a warning if the stream's saga has ended or was abandoned, unless it is configured.
fn library_warning(
    owners: &Result<SagaOwners>,
    configured: &[SagaDefinition],
    stream: Uuid,
) -> Option<Warning> {
    let owner = match owners {
        Ok(owners) => owners.get(&stream)?,
        Err(error) => {
            return Some(Warning::new(
                format!(
                    "It may belong to a saga that has ended. {}",
                    as_sentence(&error.message_with_causes())
                ),
                "They may belong to sagas that have ended, because the sagas could not be read.",
            ));
        }
    };
    let OwningSaga { name, saga_id, .. } = owner;
    if configured.iter().any(|definition| definition.name == *name) {
        return None;
    }

    let state = owner.state.as_deref()?;
    if state == ABANDONED {
        return Some(Warning::new(
            format!("Its saga ({name} {saga_id}) was abandoned, and must be re-driven to finish."),
            "Their sagas were abandoned, and must be re-driven to finish.",
        ));
    }
    if state == ROLLED_BACK {
        return Some(Warning::new(
            format!(
                "Its saga ({name} {saga_id}) was rolled back, so this may redo work that was \
                 undone."
            ),
            "Their sagas were rolled back, so this may redo work that was undone.",
        ));
    }

    let terminal_states = SagaDefinition::for_library(name.clone()).terminal;
    if !terminal_states.iter().any(|terminal| terminal == state) {
        return None;
    }
    Some(Warning::new(
        format!(
            "Its saga ({name} {saga_id}) has already ended as {state}, and no longer expects this \
             message."
        ),
        "Their sagas have already ended, and no longer expect them.",
    ))
}

#[derive(FromRow)]
struct MetadataText {
    dead_letter_id: Uuid,
    text: String,
}

async fn fetch_texts_at_path(
    tx: &mut ReadTx<'_>,
    dead_letters: &[(Uuid, Option<Uuid>)],
    path: &[String],
) -> Result<Vec<(Uuid, String)>> {
    let ids: Vec<Uuid> = dead_letters.iter().map(|(id, _)| *id).collect();
    let query = statement(TEXTS_AT_PATH)
        .param("dead_letters", ids)
        .param("path", path.to_vec());
    let texts: Vec<MetadataText> = tx.fetch_all("find the messages' sagas", query).await?;
    Ok(texts
        .into_iter()
        .map(|row| (row.dead_letter_id, row.text))
        .collect())
}

type SagaStatuses = BTreeMap<String, SagaStatus>;

/// Looks up a saga's status by the id as written, and then by the id in PostgreSQL's UUID format.
fn find_status(statuses: &SagaStatuses, saga_id: &str) -> Option<SagaStatus> {
    let canonical = || {
        parse_uuid(saga_id)
            .ok()
            .and_then(|id| statuses.get(&id.to_string()))
    };
    statuses.get(saga_id).or_else(canonical).copied()
}

/// Reads the statuses of these sagas. The inner error comes from the configured query.
async fn read_statuses(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
    ids: &[String],
) -> Result<SavepointResult<SagaStatuses>> {
    let sagas = match sagas::find_in_savepoint(tx, definition, ids).await? {
        Ok(sagas) => sagas,
        Err(error) => return Ok(Err(error)),
    };
    let mut statuses: SagaStatuses = sagas
        .into_iter()
        .map(|saga| {
            let status = definition.status(&saga);
            (saga.saga_id, status)
        })
        .collect();

    // The service may not know yet that one of our repairs has held the saga's messages in order to
    // compensate it.
    let ids: Vec<String> = statuses.keys().cloned().collect();
    for repair in repairs::fetch_for_sagas(tx, &definition.name, Some(&ids)).await? {
        let is_compensating = repair.repair == SagaRepair::Compensate && repair.state.is_open();
        if let Some(status) = statuses.get_mut(&repair.saga_id)
            && is_compensating
            && status.is_terminal() != Some(true)
        {
            *status = SagaStatus::Compensating;
        }
    }

    Ok(Ok(statuses))
}
