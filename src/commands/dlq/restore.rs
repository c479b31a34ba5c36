//! `whizbang dlq restore`: restores purged dead letters from the rows saved in the audit log.

use std::collections::BTreeSet;

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use crate::base::ids::parse_uuid;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::verbs::dead_letters::restore::RestoreVerb;
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;

#[derive(Args, Clone, Debug)]
pub struct DlqRestoreArgs {
    /// ID of the purge operation, as shown by `audit list --action purge`
    #[arg(value_name = "OPERATION", value_parser = parse_uuid)]
    purge: Uuid,
    /// Restore only these dead letters (all by default)
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    ids: Vec<Uuid>,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqRestoreArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let items = if self.ids.is_empty() {
            SelectedItems::new(
                MemberSelection::Purged(self.purge),
                json!({"purge": self.purge}),
            )
        } else {
            let ids: BTreeSet<Uuid> = self.ids.into_iter().collect();
            let selection = json!({"purge": self.purge, "ids": ids.len()});
            SelectedItems::new(MemberSelection::Ids(ids.into_iter().collect()), selection)
        };

        let verb = RestoreVerb { purge: self.purge };
        changes::run(context, &verb, &items, &self.change, &self.bulk).await
    }
}
