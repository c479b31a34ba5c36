//! `whizbang stream erase`: deletes the dead letters and saved rows of streams that the service has
//! purged.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use crate::base::ids::parse_uuid;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::verbs::erase_stream::EraseStreamVerb;
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;
use crate::store::operator::erasure;

#[derive(Args, Clone, Debug)]
#[command(after_long_help = "\
    When the library purges a stream, it leaves the stream's dead letters behind, \
    and the audit log still has copies of the rows that whizbang changed. \
    This command deletes both, regardless of age.\n\n\
    This can't be undone, and no copy is kept. \
    Ids, reasons and command lines stay in the audit log.")]
pub struct StreamEraseArgs {
    /// Purged streams
    #[arg(value_name = "ID", value_parser = parse_uuid, required_unless_present = "all")]
    ids: Vec<Uuid>,
    /// Erase every purged stream that has dead letters or saved rows
    #[arg(long, conflicts_with = "ids")]
    all: bool,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

impl StreamEraseArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let mut streams = self.ids;
        if self.all {
            let leftovers = context
                .store
                .read(async |tx| erasure::count_leftovers(tx, None).await)
                .await?;
            streams.extend(leftovers.iter().map(|stream| stream.stream_id));
        }
        streams.sort_unstable();
        streams.dedup();

        let selection = json!({"ids": streams.len(), "all": self.all});
        let items = SelectedItems::new(MemberSelection::Ids(streams), selection);
        changes::run(context, &EraseStreamVerb, &items, &self.change, &self.bulk).await
    }
}
