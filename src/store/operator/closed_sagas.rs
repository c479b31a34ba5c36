//! Looks up the sagas of messages: their states, with one query per kind of saga, and the
//! compensations that are on record.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::repairs;
use crate::base::ids::parse_uuid;
use crate::base::sentences::as_sentence;
use crate::domain::objection::Warning;
use crate::domain::saga::closed::{MessageIdentity, MessageSaga, MessageSagas};
use crate::domain::saga::library::{ABANDONED, STALLED};
use crate::domain::saga::{Saga, SagaDefinition, SagaMessageMatch, SagaStatus};
use crate::error::{Error, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::Statement;
use crate::store::service::configured::explain_query_failure;
use crate::store::service::messages::rerun::bind_sources;
use crate::store::service::sagas;
use crate::store::service::sagas::SavepointResult;
use crate::store::service::sagas::library::{self, OwningSaga};

queries! {
    PATH_IN_DEAD_LETTERS = ["
        WITH message AS (
            SELECT d.dead_letter_id AS id, d.metadata, d.envelope
            FROM wh_dead_letters AS d WHERE d.dead_letter_id = ANY ($ids)
        )", TEXT_AT_PATH],
        needs: ["wh_dead_letters"];

    PATH_IN_WORK_ROWS = ["
        WITH message AS (
            SELECT asked.id, w.metadata, jsonb_build_object('event_data', w.event_data) AS envelope
            FROM unnest($tables::text[], $ids::uuid[]) AS asked (source_table, id)
            CROSS JOIN LATERAL (
                SELECT w.metadata, w.event_data FROM outbox_rows AS w
                WHERE asked.source_table = 'wh_outbox' AND w.message_id = asked.id
                UNION ALL
                SELECT w.metadata, w.event_data FROM inbox_rows AS w
                WHERE asked.source_table = 'wh_inbox' AND w.message_id = asked.id
            ) AS w
        )", TEXT_AT_PATH];

    PATH_IN_EVENTS = ["
        WITH message AS (
            SELECT e.event_id AS id, e.metadata,
                   jsonb_build_object('event_data', jsonb_build_object(
                       'id', e.event_id, 'p', e.event_data, 'h', hops_of_event(e))) AS envelope
            FROM events AS e WHERE e.event_id = ANY ($ids)
        )", TEXT_AT_PATH];

    PATH_IN_EXPORTED = ["
        WITH message AS (
            SELECT d.dead_letter_id AS id, d.metadata, d.envelope
            FROM unnest($lines::text[]) AS l (line)
            CROSS JOIN LATERAL json_populate_record(NULL::wh_dead_letters, l.line::json) AS d
        )", TEXT_AT_PATH],
        needs: ["wh_dead_letters"];
}

/// Follows a query that selects the messages. Those without a text at the path are omitted.
const TEXT_AT_PATH: &str = "
    SELECT found.id, found.text
    FROM (SELECT m.id, saga_id_of_letter($path, m) AS text FROM message AS m) AS found
    WHERE found.text IS NOT NULL";

/// The options for looking up the sagas of messages.
pub struct SagaLookup<'d> {
    pub configured: Vec<&'d SagaDefinition>,
    /// Whether to also look for the library's sagas that are not configured.
    pub include_library: bool,
    /// Whether a failed saga query yields an unknown status instead of an error.
    pub allow_unknown: bool,
}

/// The sagas of each message, by the id of its dead letter or work row.
type SagasById = BTreeMap<Uuid, MessageSagas>;

/// Finds the sagas of messages. If a configured query fails, [`explain_query_failure`] describes
/// the error.
pub async fn find(
    tx: &mut ReadTx<'_>,
    lookup: &SagaLookup<'_>,
    messages: &[MessageIdentity<'_>],
) -> Result<SagasById> {
    let queries = first_queries(tx, messages);
    tx.prefetch("look for the messages' sagas", queries).await;
    let mut sagas_by_id = find_states(tx, lookup, messages).await?;

    // The prefetched query already covers the sagas whose id is that of a stream.
    let streams: BTreeSet<String> = with_streams(messages)
        .map(|(_, stream)| stream.to_string())
        .collect();
    let other_saga_ids = sagas_by_id
        .values()
        .flat_map(|sagas| &sagas.configured)
        .map(|saga| saga.saga_id.clone())
        .filter(|saga_id| !streams.contains(saga_id));
    let compensations = repairs::find_compensations(tx, messages, other_saga_ids.collect()).await?;

    for message in messages {
        let sagas = sagas_by_id.entry(message.source.id()).or_default();
        sagas.compensation = compensations
            .iter()
            .find(|compensation| compensation.covers(message, &sagas.configured))
            .cloned();
    }
    Ok(sagas_by_id)
}

/// The queries that [`find`] begins with, for prefetching.
pub fn first_queries(tx: &ReadTx<'_>, messages: &[MessageIdentity<'_>]) -> Vec<Statement> {
    vec![
        library::read_models_query(tx),
        repairs::compensations_query(tx, messages, Vec::new()),
    ]
}

/// Asks the service for the states of the messages' sagas.
pub async fn find_states(
    tx: &mut ReadTx<'_>,
    lookup: &SagaLookup<'_>,
    messages: &[MessageIdentity<'_>],
) -> Result<SagasById> {
    let mut sagas_by_id = SagasById::new();
    let owners = if lookup.include_library
        || lookup
            .configured
            .iter()
            .any(|definition| definition.is_library_saga())
    {
        fetch_library_owners(tx, messages).await?
    } else {
        Ok(SagaOwners::new())
    };

    if lookup.include_library {
        for (id, stream) in with_streams(messages) {
            let sagas = sagas_by_id.entry(id).or_default();
            add_library_saga(sagas, &owners, &lookup.configured, stream);
        }
    }

    for definition in &lookup.configured {
        let Some(rule) = &definition.messages else {
            continue;
        };
        let saga_ids = find_saga_ids(tx, rule, &owners, messages).await?;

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

        for (id, saga_id) in saga_ids {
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
            sagas_by_id.entry(id).or_default().configured.push(saga);
        }
    }

    Ok(sagas_by_id)
}

/// The messages that have a stream, each with its stream.
fn with_streams(messages: &[MessageIdentity<'_>]) -> impl Iterator<Item = (Uuid, Uuid)> {
    messages
        .iter()
        .filter_map(|message| Some((message.source.id(), message.stream_id?)))
}

/// Pairs messages with the id of the saga that each may belong to.
async fn find_saga_ids(
    tx: &mut ReadTx<'_>,
    rule: &SagaMessageMatch,
    owners: &Result<SagaOwners>,
    messages: &[MessageIdentity<'_>],
) -> Result<Vec<(Uuid, String)>> {
    match (rule, owners) {
        (SagaMessageMatch::Path(path), _) => fetch_texts_at_path(tx, messages, path).await,
        (SagaMessageMatch::Items, Ok(owners)) => Ok(with_streams(messages)
            .filter_map(|(id, stream)| Some((id, owners.get(&stream)?.saga_id.clone())))
            .collect()),
        // If the owners could not be read, any stream may belong to a saga item, so all are
        // returned and get an unknown status.
        (SagaMessageMatch::Items, Err(_)) | (SagaMessageMatch::Stream, _) => {
            Ok(with_streams(messages)
                .map(|(id, stream)| (id, stream.to_string()))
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
    messages: &[MessageIdentity<'_>],
) -> Result<SavepointResult<SagaOwners>> {
    let streams = with_streams(messages).map(|(_, stream)| stream).collect();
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

/// Adds what matters about the library's saga of a stream, unless that is configured.
fn add_library_saga(
    sagas: &mut MessageSagas,
    owners: &Result<SagaOwners>,
    configured: &[&SagaDefinition],
    stream: Uuid,
) {
    let owner = match owners {
        Ok(owners) => owners.get(&stream),
        Err(error) => {
            return sagas.warnings.push(Warning::new(
                format!(
                    "It may belong to a saga that has ended. {}",
                    as_sentence(&error.message_with_causes())
                ),
                "They may belong to sagas that have ended, because the sagas could not be read.",
            ));
        }
    };
    let Some(OwningSaga {
        name,
        saga_id,
        state: Some(state),
        ..
    }) = owner
    else {
        return;
    };
    if configured.iter().any(|definition| definition.name == *name) {
        return;
    }

    let definition = SagaDefinition::for_library(name.clone());
    if definition.terminal.contains(state) {
        let status = if definition.succeeded.contains(state) {
            SagaStatus::Succeeded
        } else if definition.inconclusive.contains(state) {
            SagaStatus::Ended
        } else {
            SagaStatus::Failed
        };
        sagas.configured.push(MessageSaga {
            saga: name.clone(),
            saga_id: saga_id.clone(),
            status: Ok(status),
        });
    } else if state == ABANDONED {
        sagas.warnings.push(Warning::new(
            format!("Its saga ({name} {saga_id}) was abandoned, and must be re-driven to finish."),
            "Their sagas were abandoned, and must be re-driven to finish.",
        ));
    } else if state == STALLED {
        sagas.warnings.push(Warning::new(
            format!("Its saga ({name} {saga_id}) has stalled, and must be re-driven to finish."),
            "Their sagas have stalled, and must be re-driven to finish.",
        ));
    }
}

async fn fetch_texts_at_path(
    tx: &mut ReadTx<'_>,
    messages: &[MessageIdentity<'_>],
    path: &[String],
) -> Result<Vec<(Uuid, String)>> {
    let sources = Vec::from_iter(messages.iter().map(|message| message.source));
    let queries = [
        PATH_IN_DEAD_LETTERS,
        PATH_IN_WORK_ROWS,
        PATH_IN_EVENTS,
        PATH_IN_EXPORTED,
    ];

    let mut texts = Vec::new();
    for query in bind_sources(&sources, queries) {
        let query = query.param("path", path.to_vec());
        texts.append(&mut tx.fetch_all("find the messages' sagas", query).await?);
    }
    Ok(texts)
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
    let with_status = |saga: Saga| {
        let status = definition.status(&saga);
        (saga.saga_id, status)
    };
    let sagas = sagas::find_in_savepoint(tx, definition, ids).await?;
    Ok(sagas.map(|sagas| sagas.into_iter().map(with_status).collect()))
}
