//! Turns an `unpark` into a trial, which loses nothing if the broker drops its messages.
//!
//! The next message of each stream is parked. The unparked one is promoted and replayed, which leaves
//! a closed dead letter for `replay --resend`. All of that happens in the transaction of the `unpark`.

use serde_json::json;
use uuid::Uuid;

use super::WorkRowGuardArgs;
use super::park::{ParkVerb, ResetFlag};
use super::promote::{PromoteOptions, PromoteVerb};
use super::retention::RetentionFlag;
use crate::changes::engine::any_verb::AnyVerb;
use crate::changes::engine::items::change_all;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::replay::{ReplayOptions, ReplayVerb};
use crate::domain::rejection::TRIAL;
use crate::domain::stop::Releaser;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::flags::time::FutureTime;
use crate::session::context::Context;
use crate::store::AuditedTx;
use crate::store::operator::bulk::MemberClaim;
use crate::store::service::messages::rejections;

pub struct Trial {
    park: ParkVerb,
    promote: PromoteVerb,
    replay: ReplayVerb,
}

impl Trial {
    pub fn new(context: &Context<'_>) -> Result<Self> {
        let in_outbox = || WorkRowGuardArgs::default().with_table(Some(WorkTable::Outbox));
        Ok(Self {
            park: ParkVerb::new(
                Releaser::own(context.operator()?),
                FutureTime::none(),
                RetentionFlag::default(),
                ResetFlag::default(),
                in_outbox(),
            ),
            promote: PromoteVerb::new(
                NoteAuthor::with_reason(context)?,
                PromoteOptions::default(),
                in_outbox(),
            ),
            replay: ReplayVerb::new(ReplayOptions::for_trial(), &context.settings)?,
        })
    }

    /// `messages` are outbox rows that this transaction has made due.
    pub(super) async fn send(&self, tx: &mut AuditedTx<'_>, messages: &[Uuid]) -> Result<()> {
        let next_messages = rejections::find_next_to_park(tx, messages).await?;
        run_step(tx, &self.park, &next_messages).await?;
        run_step(tx, &self.promote, messages).await?;
        run_step(tx, &self.replay, messages).await
    }
}

async fn run_step(tx: &mut AuditedTx<'_>, verb: &dyn AnyVerb, ids: &[Uuid]) -> Result<()> {
    if ids.is_empty() {
        return Ok(());
    }
    let selection = json!({"ids": ids.len(), TRIAL: true});
    let work =
        async |tx: &mut AuditedTx<'_>| change_all(tx, verb, &MemberClaim::from_ids(ids)).await;
    tx.run_step(verb.action(), selection, verb.parameters(), work)
        .await
}
