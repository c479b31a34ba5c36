//! `whizbang stream erase`: deletes the dead letters and saved rows of streams that the service has
//! purged.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use crate::base::ids::parse_uuid;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::verbs::erase_stream::EraseStreamVerb;
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::error::{ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;
use crate::store::operator::erasure;

#[derive(Args, Clone, Debug)]
#[command(after_long_help = "\
    When the library purges a stream, it leaves the stream's dead letters behind, \
    and the audit log still has copies of the rows that whizbang changed. \
    This command deletes both, regardless of age. It also deletes old copies of those dead \
    letters in public.wh_dead_letters, or exits with 3 if another service still uses that table.\n\n\
    This can't be undone, and no copy is kept. \
    Ids, reasons, notes and command lines stay in the audit log.")]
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
        let named = (!self.all).then_some(self.ids.as_slice());
        let mut streams = self.ids.clone();
        let (kept_copies, users) = context
            .store
            .read(async |tx| {
                if self.all {
                    let mut leftovers = erasure::count_leftovers(tx, None).await?;
                    leftovers.retain(|stream| stream.can_be_erased(tx.capabilities()));
                    streams.extend(leftovers.iter().map(|stream| stream.stream_id));
                }
                let kept_copies = erasure::list_kept_copies(tx, named).await?;
                Ok((
                    kept_copies,
                    tx.capabilities().users_of_old_dead_letters.clone(),
                ))
            })
            .await?;
        streams.sort_unstable();
        streams.dedup();

        let selection = json!({"ids": streams.len(), "all": self.all});
        let items = SelectedItems::new(MemberSelection::Ids(streams), selection);
        let conclusion =
            changes::run(context, &EraseStreamVerb, &items, &self.change, &self.bulk).await?;
        if kept_copies.is_empty() {
            return Ok(conclusion);
        }

        context.console.warn(&describe_kept(&kept_copies, &users));
        Ok(match conclusion.status {
            ExitStatus::Ok | ExitStatus::Conflict => conclusion.with_status(ExitStatus::Partial),
            _ => conclusion,
        })
    }
}

fn describe_kept(copies: &[Uuid], users: &[String]) -> String {
    let ids = Vec::from_iter(copies.iter().map(Uuid::to_string));
    format!(
        "public.wh_dead_letters is still used by {}, so it keeps {} of purged streams: {}. Run this again once \
         no service uses that table.",
        list_in_prose(users),
        counted(copies.len(), "row", "rows"),
        ids.join(", ")
    )
}
