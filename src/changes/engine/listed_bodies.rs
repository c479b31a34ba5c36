//! Refuses to send the stored bodies for an export in which someone has corrected them.

use crate::base::text::counted;
use crate::domain::change::{ChangeAction, MessageEffect};
use crate::error::{Error, Result};
use crate::input::body_digest::BodyDigest;
use crate::input::id_list::ListedBody;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::copies;

/// The number of bodies that one transaction reads.
const BATCH_SIZE: usize = 500;

/// Fails with a conflict (exit code 6) if the action sends dead letters, and any of `listed`
/// differs from the stored body. The others aren't sent either, because they may have to follow it.
pub(super) async fn require_unchanged(
    context: &mut Context<'_>,
    action: ChangeAction,
    listed: &[ListedBody],
) -> Result<()> {
    if !matches!(
        action.effect(),
        MessageEffect::Requeues | MessageEffect::HandsToService
    ) {
        return Ok(());
    }

    let mut changed: Vec<&ListedBody> = Vec::new();
    for batch in listed.chunks(BATCH_SIZE) {
        let ids = Vec::from_iter(batch.iter().map(|body| body.id));
        let read = async |tx: &mut ReadTx<'_>| copies::map_bodies(tx, &ids, BodyDigest::of).await;
        let stored = context.store.read(read).await?;
        let differs =
            |body: &&ListedBody| stored.get(&body.id).is_some_and(|it| *it != body.digest);
        changed.extend(batch.iter().filter(differs));
    }

    let Some(ListedBody { id, line, .. }) = changed.first() else {
        return Ok(());
    };
    let bodies = counted(
        changed.len(),
        "body in the file differs from the stored one",
        "bodies in the file differ from the stored ones",
    );
    Err(Error::conflict(format!(
        "{bodies}, starting on line {line}; nothing was changed"
    ))
    .hint(format!(
        "to send a corrected body, use {}",
        command!("dlq edit {id}")
    ))
    .hint("to send the stored bodies, list only the ids"))
}
