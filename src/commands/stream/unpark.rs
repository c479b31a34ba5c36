//! `whizbang stream unpark`: restores the schedules of the rows that `stream park` parked, as one
//! operation.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use super::park::resolve_stream;
use crate::base::ids::parse_uuid;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::selection::PostponedArgs;
use crate::changes::verbs::guards::flags::RerunGuard;
use crate::changes::verbs::work_rows::WorkRowGuardArgs;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::unpark::UnparkVerb;
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::error::{ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::work_rows::parks;

#[derive(Args, Clone, Debug)]
pub struct StreamUnparkArgs {
    /// The stream, or a message in it
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    #[command(flatten)]
    cap: AttemptLimitArgs,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    guards: WorkRowGuardArgs,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    postponed: PostponedArgs,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

impl StreamUnparkArgs {
    /// Unparks the stream. Messages that were parked individually stay parked.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let stream = resolve_stream(context, self.id).await?;
        let verb = UnparkVerb::new(
            self.postponed.to_releaser(context)?,
            self.cap,
            self.retention,
            self.guards.with_rerun(self.rerun),
        );
        let mut items = SelectedItems::new(
            MemberSelection::Quarantined(stream),
            json!({"release": stream}),
        );
        self.postponed.apply_to(context, &mut items)?;
        let conclusion = changes::run(context, &verb, &items, &self.change, &self.bulk).await?;

        let read = async |tx: &mut ReadTx<'_>| parks::find_parked_streams(tx, &[stream]).await;
        if !self.change.dry_run
            && !self.bulk.plan_only
            && context
                .store
                .read(read)
                .await
                .is_ok_and(|parked| !parked.is_empty())
        {
            context.console.warn("the stream still has parked messages");
            context.suggest(
                &command!("stream blocked {stream}"),
                "see who has parked them",
            );
            // Otherwise some were skipped, and the result has said what those need.
            if conclusion.status == ExitStatus::Ok {
                context.suggest(
                    &command!("unpark --stream {stream}"),
                    "also unpark those that were parked by id",
                );
            }
        }
        Ok(conclusion)
    }
}
