//! Looks up the sagas of dead letters and their states, with one query per kind of saga.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::repairs;
use crate::base::ids::parse_uuid;
use crate::domain::saga::closed::{MessageSaga, MessageSagas};
use crate::domain::saga::library::ABANDONED;
use crate::domain::saga::repair::Repair;
use crate::domain::saga::{Definition, Messages, Standing};
use crate::error::{Error, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::configured::unanswered;
use crate::store::service::sagas;
use crate::store::service::sagas::library::{self, Owner};

queries! {
    // The text at a path in the metadata of dead letters. Those without one are omitted.
    // $1 dead letters  $2 path, outermost key first
    LETTER_TEXTS = ["
        SELECT found.dead_letter_id, found.text
          FROM (SELECT d.dead_letter_id, coalesce(d.metadata #>> $2, d.envelope -> 'metadata' #>> $2) AS text
                  FROM wh_dead_letters AS d
                 WHERE d.dead_letter_id = ANY ($1)) AS found
         WHERE found.text IS NOT NULL"],
        needs: ["wh_dead_letters"];
}

/// Which sagas to look for.
#[derive(Clone, Copy)]
pub struct Sought<'d> {
    pub configured: &'d [Definition],
    /// Also look for the library's sagas that are not configured.
    pub library: bool,
    /// Report a kind of saga whose query fails as unknown, instead of failing.
    pub may_be_unknown: bool,
}

/// Maps dead letters, each given with its stream, to their sagas. Those without a saga are omitted.
///
/// If a configured query fails, [`unanswered`] describes the error.
pub async fn of_letters(
    tx: &mut ReadTx<'_>,
    Sought {
        configured: definitions,
        library,
        may_be_unknown,
    }: Sought<'_>,
    letters: &[(Uuid, Option<Uuid>)],
) -> Result<BTreeMap<Uuid, MessageSagas>> {
    let mut of: BTreeMap<Uuid, MessageSagas> = BTreeMap::new();
    // The list is empty when there are only projection items, for example, which never depend on a
    // saga.
    if letters.is_empty() {
        return Ok(of);
    }

    let owners = if library || definitions.iter().any(Definition::is_of_library) {
        library_owners(tx, letters).await?
    } else {
        Ok(Owners::new())
    };

    if library {
        for (letter, warning) in library_warnings(&owners, definitions, letters) {
            of.entry(letter).or_default().warnings.push(warning);
        }
    }

    for definition in definitions {
        let keys = match &definition.messages {
            None => continue,
            Some(Messages::Items) => {
                let streams = letters
                    .iter()
                    .filter_map(|(id, stream)| Some((*id, (*stream)?)));

                match &owners {
                    Ok(owners) => streams
                        .filter_map(|(id, stream)| Some((id, owners.get(&stream)?.saga_id.clone())))
                        .collect(),
                    // Any of the streams may be an item's, so they are all unknown.
                    Err(_) => streams
                        .map(|(id, stream)| (id, stream.to_string()))
                        .collect(),
                }
            }
            Some(Messages::Stream) => letters
                .iter()
                .filter_map(|(id, stream)| Some((*id, (*stream)?.to_string())))
                .collect(),
            Some(Messages::Metadata(path)) => texts(tx, letters, path).await?,
        };
        let mut ids: Vec<String> = keys.iter().map(|(_, saga_id)| saga_id.clone()).collect();
        ids.sort_unstable();
        ids.dedup();

        // Run the query even without ids, so that a broken one is noticed with the first messages.
        let standings = match &owners {
            Err(error) if definition.is_of_library() => {
                Err(Error::new(error.status(), error.with_causes()))
            }
            _ => standings(tx, definition, &ids).await?,
        };

        let standings = match standings {
            Err(error) if !may_be_unknown => {
                let unknown = "which sagas are closed (their messages must not run again)";
                return Err(unanswered(
                    error,
                    unknown,
                    &format!("[saga.{}]", definition.name),
                ));
            }
            standings => standings.map_err(|error| error.with_causes()),
        };

        for (letter, saga_id) in keys {
            let standing = match &standings {
                Ok(standings) => match find(standings, &saga_id) {
                    Some(standing) => Ok(standing),
                    // The stream or message belongs to no saga of this kind.
                    None => continue,
                },
                Err(why) => Err(why.clone()),
            };

            let saga = definition.name.clone();
            of.entry(letter).or_default().configured.push(MessageSaga {
                saga,
                saga_id,
                standing,
            });
        }
    }

    Ok(of)
}

/// The library's sagas, by stream.
type Owners = BTreeMap<Uuid, Owner>;

async fn library_owners(
    tx: &mut ReadTx<'_>,
    letters: &[(Uuid, Option<Uuid>)],
) -> Result<Result<Owners>> {
    let streams = letters.iter().filter_map(|(_, stream)| *stream).collect();
    let owners = library::with_tables(tx, Some(library::QUICK), async |tx, tables| {
        tables.owners(tx, streams).await
    })
    .await?;

    Ok(owners.map(|owners| {
        owners
            .into_iter()
            .map(|owner| (owner.stream_id, owner))
            .collect()
    }))
}

/// Warns about each dead letter whose saga has ended or was abandoned, unless that saga is
/// configured.
fn library_warnings(
    owners: &Result<Owners>,
    configured: &[Definition],
    letters: &[(Uuid, Option<Uuid>)],
) -> Vec<(Uuid, String)> {
    let warning = |stream: Uuid| {
        let Owner {
            name,
            saga_id,
            state,
            ..
        } = match owners {
            Ok(owners) => owners
                .get(&stream)
                .filter(|owner| configured.iter().all(|own| own.name != owner.name))?,
            Err(error) => {
                return Some(format!(
                    "can't tell whether it belongs to a saga that has ended: {}",
                    error.with_causes()
                ));
            }
        };

        match state.as_deref()? {
            ABANDONED => Some(format!(
                "its saga ({name} {saga_id}) was abandoned, and must be re-driven to finish"
            )),
            state
                if Definition::of_library(name.clone())
                    .terminal
                    .iter()
                    .any(|ended| ended == state) =>
            {
                Some(format!(
                    "its saga ({name} {saga_id}) has already ended as {state}, and no longer \
                     expects this message"
                ))
            }
            _ => None,
        }
    };

    letters
        .iter()
        .filter_map(|(letter, stream)| Some((*letter, warning((*stream)?)?)))
        .collect()
}

#[derive(FromRow)]
struct Text {
    dead_letter_id: Uuid,
    text: String,
}

async fn texts(
    tx: &mut ReadTx<'_>,
    letters: &[(Uuid, Option<Uuid>)],
    path: &[String],
) -> Result<Vec<(Uuid, String)>> {
    let ids: Vec<Uuid> = letters.iter().map(|(id, _)| *id).collect();
    let ask = statement(LETTER_TEXTS).bind(ids).bind(path.to_vec());
    let texts: Vec<Text> = tx.rows("find the messages' sagas", ask).await?;
    Ok(texts
        .into_iter()
        .map(|text| (text.dead_letter_id, text.text))
        .collect())
}

type Standings = BTreeMap<String, Standing>;

/// Tries the id as written, then in PostgreSQL's UUID format.
fn find(standings: &Standings, saga_id: &str) -> Option<Standing> {
    let canonical = || {
        parse_uuid(saga_id)
            .ok()
            .and_then(|id| standings.get(&id.to_string()))
    };
    standings.get(saga_id).or_else(canonical).copied()
}

/// The states of these sagas. The inner error comes from the configured query.
async fn standings(
    tx: &mut ReadTx<'_>,
    definition: &Definition,
    ids: &[String],
) -> Result<Result<Standings>> {
    let sagas = match sagas::find_in_savepoint(tx, definition, ids).await? {
        Ok(sagas) => sagas,
        Err(error) => return Ok(Err(error)),
    };
    let mut standings: Standings = sagas
        .into_iter()
        .map(|saga| {
            let standing = definition.standing(&saga);
            (saga.saga_id, standing)
        })
        .collect();

    // The service may not know yet that one of our repairs has held the saga's messages in order to
    // compensate it.
    let ids: Vec<String> = standings.keys().cloned().collect();
    for repair in repairs::of_sagas(tx, &definition.name, Some(&ids)).await? {
        let compensating = repair.repair == Repair::Compensate && repair.state.is_open();
        if let Some(standing) = standings.get_mut(&repair.saga_id)
            && compensating
            && standing.terminal() != Some(true)
        {
            *standing = Standing::Compensating;
        }
    }

    Ok(Ok(standings))
}
