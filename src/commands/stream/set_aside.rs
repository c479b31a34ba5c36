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
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;

#[derive(Args, Clone, Debug)]
pub struct StreamSetAsideArgs {
    /// The stream, or a message in it [default: every blocked stream]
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

        let items = SelectedItems::new(
            MemberSelection::Crowding(stream),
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
