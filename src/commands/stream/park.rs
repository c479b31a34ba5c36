//! `whizbang stream park`: parks every waiting message of a stream, as one operation.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use crate::base::ids::parse_uuid;
use crate::base::text::counted;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::selection::PostponedArgs;
use crate::changes::verbs::work_rows::WorkRowGuardArgs;
use crate::changes::verbs::work_rows::park::{ParkVerb, ResetFlag};
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::{self, SelectedItems, Verb};
use crate::domain::conclusion::Conclusion;
use crate::domain::filter::{DeadLetterFilter, MessageFilter, WorkFilter};
use crate::domain::release::Rules;
use crate::domain::status_filter::StatusFilter;
use crate::domain::stop::Releaser;
use crate::error::{ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::flags::time::FutureTime;
use crate::invocation::suggest::command;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::counts;
use crate::store::service::streams::{DiagnosisSubject, resolve};
use crate::store::service::work_rows::parks;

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
            messages: in_stream(stream),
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

        // The change is made, so a failure to look must not hide its result.
        let read = async |tx: &mut ReadTx<'_>| read_stream(tx, stream).await;
        let Ok(state) = context.store.read(read).await else {
            return Ok(conclusion);
        };
        if self.change.dry_run || self.bulk.plan_only {
            say_what_waits(context.console, state.rules);
            return Ok(conclusion);
        }

        if state.undecided_count > 0 {
            let letters = counted(state.undecided_count, "dead letter", "dead letters");
            context
                .console
                .warn(&format!("a park doesn't stop the stream's {letters}"));
            context.suggest(&command!("dlq hold --stream {stream}"), "hold them too");
        }
        if state.has_parked_message {
            say_what_waits(context.console, state.rules);
        } else {
            context.console.warn(
                "the stream isn't paused, because new messages wait only behind a parked one in the outbox or the inbox",
            );
        }
        if state.has_parked_message || conclusion.operation_id.is_some() {
            context.suggest(&command!("stream unpark {stream}"), "let them run again");
            return Ok(conclusion);
        }
        Ok(match conclusion.status {
            ExitStatus::Ok => conclusion.with_status(ExitStatus::Conflict),
            _ => conclusion,
        })
    }
}

fn say_what_waits(console: &mut Console, rules: Rules) {
    // Otherwise the park itself has warned.
    if rules.is_hold_certain {
        let in_inbox = if rules.only_failures_hold() {
            "a parked message of their kind, command or event"
        } else {
            "an event that isn't stored yet"
        };
        console.note(&format!(
            "The stream's later messages wait in the outbox, and in the inbox behind {in_inbox}. \
             Its projections aren't paused."
        ));
    }
}

fn in_stream(stream: Uuid) -> MessageFilter {
    MessageFilter {
        stream_ids: vec![stream],
        ..MessageFilter::default()
    }
}

struct StreamState {
    rules: Rules,
    has_parked_message: bool,
    /// How many of its dead letters nobody has stopped.
    undecided_count: u64,
}

async fn read_stream(tx: &mut ReadTx<'_>, stream: Uuid) -> Result<StreamState> {
    let has_parked_message = !parks::find_parked_streams(tx, &[stream]).await?.is_empty();
    let filter = DeadLetterFilter {
        messages: in_stream(stream),
        statuses: vec![StatusFilter::Undecided],
        ..DeadLetterFilter::default()
    };
    Ok(StreamState {
        rules: tx.rules(),
        has_parked_message,
        undecided_count: counts::count_statuses(tx, &filter).await?.total(),
    })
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
