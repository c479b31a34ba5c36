//! Keeps other changes from making the messages of a replay's waves due together.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::replay::late_types::LateTypes;
use crate::domain::replay::waves::LineState;
use crate::domain::rerun::ALLOW_OUT_OF_ORDER;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::operator::waves::{find_of_other_replays, find_streams};
use crate::store::service::writes::waves::fetch_lines;

/// Checks outbox rows that get an earlier time. `rows` has the position of each item, and its
/// message.
pub async fn check<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
    rows: &[(usize, Uuid)],
) -> Result<()> {
    if rows.is_empty() || !tx.rules().sorts_by_id {
        return Ok(());
    }

    let replays = find_streams(tx, None).await?;
    let messages = rows.iter().map(|(_, id)| *id).collect();
    let from_waves = find_of_other_replays(tx, Uuid::nil(), messages).await?;
    let streams = rows.iter().filter_map(|(index, id)| {
        let stream = planned[*index].target.as_ref()?.stream_id?;
        (replays.contains_key(&stream) || from_waves.contains(id)).then_some(stream)
    });
    let streams = Vec::from_iter(BTreeSet::from_iter(streams));

    let mut objections = BTreeMap::new();
    for (stream, line) in fetch_lines(tx, &streams, &LateTypes::default()).await? {
        let is_ahead = |state| matches!(state, LineState::Due | LineState::Running);
        let waiting = line
            .iter()
            .skip_while(|it| is_ahead(it.state))
            .map(|it| it.id);

        if let Some(replay) = replays.get(&stream) {
            objections.extend(waiting.map(|id| (id, waves_objection(*replay))));
        } else {
            let parked = Vec::from_iter(waiting.filter(|id| from_waves.contains(id)));
            if !parked.is_sorted() {
                objections.extend(parked.into_iter().map(|id| (id, parked_waves_objection())));
            }
        }
    }

    for (index, id) in rows {
        planned[*index].objections.extend(objections.remove(id));
    }
    Ok(())
}

fn waves_objection(replay: Uuid) -> Objection {
    let one = format!(
        "It could reorder the waves in which a replay sends its stream. Wait until they have left, \
         or run {} if that replay has stopped.",
        command!("operation resume {replay}")
    );
    Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, one).with_plural(
        "They could reorder the waves of a replay, which `operation list` names. Wait until those \
         have left.",
    )
}

fn parked_waves_objection() -> Objection {
    let one = "It was parked during the waves of a replay, and the service would sort its stream by \
               id. Promote the parked messages, and replay them.";
    Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, one).with_plural(
        "They were parked during the waves of a replay, and the service would sort them by id. \
         Promote them, and replay them.",
    )
}
