//! `whizbang dlq purge`: deletes dead letters that were recovered or given up long ago. Their rows
//! are saved in the audit log, from which `dlq restore` restores them.

use std::time::Duration;

use clap::Args;
use serde_json::json;

use crate::base::time_input::parse_duration;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::selection::ItemFilter;
use crate::changes::verbs::dead_letters::purge::{PurgeOptions, PurgeVerb};
use crate::changes::verbs::guards::flags::OwnerGuard;
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;

#[derive(Args, Clone, Debug)]
#[command(
    after_long_help = "The audit log keeps a copy of each purged dead letter, with its body, so \
                       that `dlq restore` can bring it back. The copy stays for the period of \
                       --keep, and then until `audit prune` deletes it."
)]
pub struct DlqPurgeArgs {
    /// How long `audit prune` must leave the copies that `dlq restore` needs
    #[arg(long, value_name = "DURATION", default_value = "30d", value_parser = parse_duration)]
    keep: Duration,
    #[command(flatten)]
    filter: DeadLetterFilterArgs,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    guard: OwnerGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqPurgeArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        if !self.filter.conditions_by_flag().contains_key("older-than") {
            return Err(Error::usage(
                "purge requires --older-than because it only deletes old dead letters",
            )
            .hint(
                "for example, `--older-than 90d` selects messages that were dead-lettered (and \
                 recovered, if applicable) over 90 days ago",
            ));
        }

        let selection =
            json!({"filter": self.filter.to_audit_json(&context.settings), "finished": true});
        self.filter.messages.refuse_empty_text()?;
        self.filter.messages.refuse_capital_m()?;

        let members =
            MemberSelection::Finished(Box::new(self.filter.into_filter(&context.settings)?));
        let verb = PurgeVerb {
            options: PurgeOptions {
                keep_seconds: self.keep.as_secs(),
            },
            guard: self.guard,
        };
        let items = SelectedItems::new(members, selection);
        changes::run(context, &verb, &items, &self.change, &self.bulk).await
    }
}
