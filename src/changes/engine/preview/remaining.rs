//! Previews the items that a stored operation has yet to change.

use uuid::Uuid;

use super::{Preview, PreviewDetail, PreviewOptions};
use crate::changes::ConfiguredGuards;
use crate::changes::engine::any_verb::AnyVerb;
use crate::changes::engine::trial::Trial;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::MemberList;

impl Preview {
    /// Previews the remaining members of an operation as they are now. This only reads, so an
    /// approver's grants are enough.
    pub async fn for_remaining(
        context: &mut Context<'_>,
        verb: &dyn AnyVerb,
        operation: Uuid,
        guards: &ConfiguredGuards,
    ) -> Result<Self> {
        let options = PreviewOptions {
            overrides: &verb.overrides(),
            guards,
            trial: &Trial::default(),
            // The overrides of a stored plan are fixed, so no prompt can add one.
            will_prompt: false,
            detail: PreviewDetail::for_people(verb.action(), &context.settings),
        };
        let label = format!("{}: checking items", verb.action().name());
        let progress = context.console.start_progress(&label, None);

        let read = async |tx: &mut ReadTx<'_>| {
            let members = MemberList::fetch_stored(tx, operation).await?;
            let canary_size = 0;
            Self::for_members(tx, verb, &members, canary_size, &options, &progress).await
        };

        let preview = context.store.read(read).await?;
        context.update_layout();
        Ok(preview)
    }
}
