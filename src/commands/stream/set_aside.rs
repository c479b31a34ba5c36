//! `whizbang stream set-aside`: takes blocked messages out of the window of the service's claims.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use super::park::resolve_stream;
use crate::base::ids::parse_uuid;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::verbs::work_rows::set_aside::SetAsideVerb;
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::streams;
use crate::store::service::work_rows::claim_window;

#[derive(Args, Clone, Debug)]
pub struct StreamSetAsideArgs {
    /// The stream, or a message in it [default: every blocked stream, but projections only if they
    /// have stopped or, on a terminal, are about to]
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Option<Uuid>,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

impl StreamSetAsideArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let stream = match self.id {
            Some(id) => Some(resolve_stream(context, id).await?),
            None => None,
        };

        // Setting projection items aside costs their order, so it needs a reason (facts §18.4).
        let is_attended = context.console.is_interactive();
        let look = async |tx: &mut ReadTx<'_>| are_projections_crowded(tx, is_attended).await;
        let includes_projections = stream.is_some() || context.store.read(look).await?;

        let items = SelectedItems::new(
            MemberSelection::Crowding {
                stream,
                includes_projections,
            },
            json!({"blocked_stream": stream}),
        );
        changes::run(
            context,
            &SetAsideVerb::new(),
            &items,
            &self.change,
            &self.bulk,
        )
        .await
    }
}

/// Whether blocked items have stopped the projections, or are about to. Only a person may weigh
/// that risk against their order.
async fn are_projections_crowded(tx: &mut ReadTx<'_>, is_attended: bool) -> Result<bool> {
    let circumstances = streams::fetch_circumstances(tx).await?;
    let crowded = claim_window::find_crowded(tx, &circumstances).await?.queues;
    Ok(crowded
        .iter()
        .any(|queue| queue.table == WorkTable::Perspective && (queue.has_stopped || is_attended)))
}
