//! `whizbang stream park`: parks every waiting message of a stream, as one operation.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use crate::base::ids::parse_uuid;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::selection::PostponedArgs;
use crate::changes::verbs::work_rows::WorkRowGuardArgs;
use crate::changes::verbs::work_rows::park::{ParkVerb, ResetFlag};
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::{self, SelectedItems, Verb};
use crate::domain::conclusion::Conclusion;
use crate::domain::filter::{MessageFilter, WorkFilter};
use crate::domain::stop::Releaser;
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::flags::time::FutureTime;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::streams::{DiagnosisSubject, resolve};

#[derive(Args, Clone, Debug)]
pub struct StreamParkArgs {
    /// The stream, or a message in it
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    reset: ResetFlag,
    #[command(flatten)]
    guards: WorkRowGuardArgs,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

impl StreamParkArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let stream = resolve_stream(context, self.id).await?;
        let filter = WorkFilter {
            messages: MessageFilter {
                stream_ids: vec![stream],
                ..MessageFilter::default()
            },
            ..WorkFilter::default()
        };

        let verb = ParkVerb::new(
            Releaser::own(context.operator()?),
            FutureTime::none(),
            self.retention,
            self.reset,
            self.guards,
        );
        let mut items = SelectedItems::new(
            verb.adjust_selection(MemberSelection::work_rows(filter)),
            json!({"quarantine": stream}),
        );
        PostponedArgs::default().apply_to(context, &mut items)?;
        let conclusion = changes::run(context, &verb, &items, &self.change, &self.bulk).await?;

        context.console.note(
            "The stream's later messages wait in the outbox, and in the inbox behind an event that \
             isn't stored yet. Its projections aren't paused.",
        );
        context.suggest(&command!("stream unpark {stream}"), "let them run again");
        Ok(conclusion)
    }
}

/// Resolves a stream id or a message id to the stream.
pub(super) async fn resolve_stream(context: &mut Context<'_>, id: Uuid) -> Result<Uuid> {
    let resolved = context.store.read(async |tx| resolve(tx, id).await).await?;
    Ok(match resolved.subject(id) {
        DiagnosisSubject::Stream(stream) => stream,
        // A message without a stream has no stream to park, so its id is passed on and matches no
        // rows.
        DiagnosisSubject::Message(_) => id,
    })
}
