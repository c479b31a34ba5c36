//! `whizbang dlq purge`: deletes dead letters that were recovered or given up long ago. Their rows
//! are saved in the audit log, from which `dlq restore` restores them.

use std::time::Duration;

use clap::Args;
use serde_json::json;

use crate::base::time_input::parse_duration;
use crate::changes::engine::bulk::BulkFlags;
use crate::changes::selection::Filter;
use crate::changes::verbs::dead_letters::purge::{OwnerGuard, PurgeOptions, Purging};
use crate::changes::{self, Chosen};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::flags::reason::ChangeFlags;
use crate::session::context::Context;
use crate::store::operator::bulk::Members;

#[derive(Args, Clone, Debug)]
pub struct Purge {
    #[command(flatten)]
    filter: DeadLetterFlags,
    /// How long purged dead letters can be restored with `dlq restore`
    #[arg(long, value_name = "DURATION", default_value = "30d", value_parser = parse_duration)]
    keep: Duration,
    #[command(flatten)]
    bulk: BulkFlags,
    #[command(flatten)]
    guard: OwnerGuard,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Purge {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        if !self.filter.given().contains_key("older-than") {
            return Err(Error::usage(
                "purge requires --older-than because it only deletes old dead letters",
            )
            .hint(
                "for example, `--older-than 90d` selects messages that were dead-lettered (and \
                 recovered, if applicable) over 90 days ago",
            ));
        }

        let selection =
            json!({"filter": self.filter.recorded(&context.settings), "finished": true});
        self.filter.messages.refuse_empty_text()?;

        let members = Members::Finished(Box::new(self.filter.filter(&context.settings)?));
        let verb = Purging {
            options: PurgeOptions {
                keep_seconds: self.keep.as_secs(),
            },
            guard: self.guard,
        };
        let chosen = Chosen::new(members, selection);
        changes::run(context, &verb, &chosen, &self.change, &self.bulk).await
    }
}
