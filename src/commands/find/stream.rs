//! Finds the messages of a stream that is held up, because an order's id is often that of its
//! stream.

use uuid::Uuid;

use super::blockers::QUERY_TIMEOUT;
use super::group::{HitGroup, group_hits};
use super::timeline::{MAX_MESSAGES, needs_attention};
use crate::domain::other_id::OtherId;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::messages::search::{MatchedField, SearchHit, SearchPlace};
use crate::store::service::streams::{EntryContent, fetch_timeline};

/// If the only match is a stream that is held up, replaces it with its unfinished messages.
///
/// Any other stream gets no verdict, because messages in other streams may mention its id.
pub async fn replace_with_messages(
    context: &mut Context<'_>,
    service: &str,
    groups: &mut Vec<HitGroup>,
) {
    if let [only] = &groups[..]
        && only.place_name() == OtherId::Stream.name()
        && let Some(stream) = only.first_id()
    {
        let read = async |tx: &mut ReadTx<'_>| read_unfinished(tx, stream).await;
        let found = context
            .store
            .read_service(service, read)
            .await
            .unwrap_or_default();
        if found
            .iter()
            .flat_map(|group| &group.states)
            .copied()
            .any(needs_attention)
        {
            *groups = found;
        }
    }
}

/// Returns nothing if the stream is too long to be summed up, or has an unreadable row.
async fn read_unfinished(tx: &mut ReadTx<'_>, stream: Uuid) -> Result<Vec<HitGroup>> {
    tx.set_timeout(QUERY_TIMEOUT).await?;
    let entries = fetch_timeline(tx, &[stream], None, None, MAX_MESSAGES as i64 + 1).await?;
    let contents = Vec::from_iter(
        entries
            .iter()
            .filter_map(|it| it.content.as_ref()?.as_read()),
    );
    if entries.len() > MAX_MESSAGES || contents.len() < entries.len() {
        return Ok(Vec::new());
    }

    let mut hits = Vec::from_iter(contents.iter().filter_map(|it| to_hit(it, stream)));
    let mut groups = Vec::new();
    for place in SearchPlace::ALL {
        let in_place = hits.extract_if(.., |(it, _)| *it == place);
        groups.extend(group_hits(tx, place, in_place.map(|(_, hit)| hit).collect()).await?);
    }
    Ok(groups)
}

/// Returns `None` if the message is finished.
fn to_hit(content: &EntryContent, stream: Uuid) -> Option<(SearchPlace, SearchHit)> {
    let hit = |id, name, at, error| SearchHit {
        field: MatchedField::Stream,
        error,
        ..SearchHit::by_id(id, Some(stream), name, at)
    };

    match content {
        EntryContent::DeadLetter(letter) if !letter.status.is_closed() => {
            let name = Some(letter.subject_name());
            let error = letter.error_text.clone();
            let hit = hit(letter.dead_letter_id, name, letter.dead_lettered_at, error);
            Some((SearchPlace::DeadLetters, hit))
        }
        EntryContent::Row(facts) if facts.row.processed_at.is_none() => {
            let row = &facts.row;
            let name = row.subject_name();
            let hit = hit(row.message_id, name, row.created_at, row.error.clone());
            Some((SearchPlace::for_table(row.table), hit))
        }
        _ => None,
    }
}
