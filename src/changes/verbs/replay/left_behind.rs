//! Reports the later dead letters that a replay has left in its streams. They often have a
//! different error, so the filter that selected their predecessors misses them.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::order::find_foreign;
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::replay_order::{self, LeftBehind};

/// Above this many streams, the suggested command doesn't name them.
const MAX_SUGGESTED_STREAMS: usize = 3;

/// Says how many later dead letters remain after a replay or an edit that has finished.
///
/// The change is committed by now, so an error here is only a warning.
pub async fn warn_about_left_behind(context: &mut Context<'_>, conclusion: &Conclusion) {
    let Some(operation) = conclusion.operation_id else {
        return;
    };

    let text = match context
        .store
        .read(async |tx| find(tx, operation).await)
        .await
    {
        // The result has already counted the skipped ones.
        Ok(letters) if letters.iter().all(|letter| letter.was_skipped) => return,
        Ok(letters) => describe(&letters),
        Err(error) => format!(
            "Could not check for later dead letters in these streams: {}",
            error.message_with_causes()
        ),
    };
    context.warn_unless_in_job(&text);
}

async fn find(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<LeftBehind>> {
    let mut letters = replay_order::fetch_left_behind(tx, operation).await?;
    let ids = Vec::from_iter(letters.iter().map(|letter| letter.dead_letter_id));
    let foreign = find_foreign(tx, &ids).await?;
    letters.retain(|letter| !foreign.contains(&letter.dead_letter_id));
    Ok(letters)
}

fn describe(letters: &[LeftBehind]) -> String {
    if let [only] = letters {
        let show = command!("dlq show {}", only.dead_letter_id);
        return format!("1 later dead letter of the same stream remains. To see it, run {show}.");
    }

    let streams = BTreeSet::from_iter(letters.iter().map(|letter| letter.stream_id));
    let list = if streams.len() <= MAX_SUGGESTED_STREAMS {
        let filter = SuggestedFilter::default().with(FilterFlag::Stream, &streams);
        command!("dlq list{filter}")
    } else {
        let statuses = BTreeSet::from_iter(letters.iter().map(|letter| letter.status.name()));
        let filter = SuggestedFilter::default().with(FilterFlag::Status, statuses);
        command!("dlq groups{filter}")
    };
    let noun = if streams.len() == 1 {
        "stream"
    } else {
        "streams"
    };
    format!(
        "{} later dead letters of the same {noun} remain. To see what is left, run {list}.",
        letters.len()
    )
}
