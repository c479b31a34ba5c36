//! Looks up the sagas of dead letters and their states, with one query per kind of saga.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::repairs;
use crate::domain::saga::closed::MessageSaga;
use crate::domain::saga::repair::Repair;
use crate::domain::saga::{Definition, Messages, Standing};
use crate::domain::tools::ids::parse_uuid;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::configured::unanswered;
use crate::store::service::sagas;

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

/// Maps dead letters, each given with its stream, to their sagas. Those without a configured saga are omitted.
///
/// If a configured query fails, [`unanswered`] describes the error. With `may_be_unknown`, that kind of saga is
/// reported as unknown instead, and the transaction continues.
pub async fn of_letters(
    tx: &mut ReadTx<'_>,
    definitions: &[Definition],
    letters: &[(Uuid, Option<Uuid>)],
    may_be_unknown: bool,
) -> Result<BTreeMap<Uuid, Vec<MessageSaga>>> {
    let mut of: BTreeMap<Uuid, Vec<MessageSaga>> = BTreeMap::new();
    // The list is empty when there are only projection items, for example, which never depend on a saga.
    if letters.is_empty() {
        return Ok(of);
    }
    for definition in definitions {
        let keys = match &definition.messages {
            None => continue,
            Some(Messages::Stream) => {
                letters.iter().filter_map(|(id, stream)| Some((*id, (*stream)?.to_string()))).collect()
            }
            Some(Messages::Metadata(path)) => texts(tx, letters, path).await?,
        };
        let mut ids: Vec<String> = keys.iter().map(|(_, saga_id)| saga_id.clone()).collect();
        ids.sort_unstable();
        ids.dedup();
        // Run the query even without ids, so that a broken one is noticed with the first messages.
        let standings = match standings(tx, definition, &ids).await? {
            Err(error) if !may_be_unknown => {
                let unknown = "which sagas are closed (their messages must not run again)";
                return Err(unanswered(error, unknown, &format!("[saga.{}]", definition.name)));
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
            of.entry(letter).or_default().push(MessageSaga { saga, saga_id, standing });
        }
    }
    Ok(of)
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
    let texts: Vec<Text> = tx.rows("look for the sagas of the messages", ask).await?;
    Ok(texts.into_iter().map(|text| (text.dead_letter_id, text.text)).collect())
}

type Standings = BTreeMap<String, Standing>;

/// Tries the id as written, then in PostgreSQL's UUID format.
fn find(standings: &Standings, saga_id: &str) -> Option<Standing> {
    let canonical = || parse_uuid(saga_id).ok().and_then(|id| standings.get(&id.to_string()));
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
    // The service may not know yet that one of our repairs has held the saga's messages in order to compensate it.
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
