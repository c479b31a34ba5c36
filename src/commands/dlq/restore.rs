//! `whizbang dlq restore`: brings back what a purge deleted, as it was.

use std::collections::BTreeSet;

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use crate::base::ids::parse_uuid;
use crate::changes::engine::bulk::BulkFlags;
use crate::changes::verbs::dead_letters::restore::Restoring;
use crate::changes::{self, Chosen};
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::reason::ChangeFlags;
use crate::session::context::Context;
use crate::store::operator::bulk::Members;

#[derive(Args, Clone, Debug)]
pub struct Restore {
    /// ID of the purge operation, as shown by `audit list --action purge`
    #[arg(value_name = "OPERATION", value_parser = parse_uuid)]
    purge: Uuid,
    /// Restore only these dead letters (all by default)
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    ids: Vec<Uuid>,
    #[command(flatten)]
    bulk: BulkFlags,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Restore {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let chosen = if self.ids.is_empty() {
            Chosen::new(Members::Purged(self.purge), json!({"purge": self.purge}))
        } else {
            let ids: BTreeSet<Uuid> = self.ids.into_iter().collect();
            let selection = json!({"purge": self.purge, "ids": ids.len()});
            Chosen::new(Members::Ids(ids.into_iter().collect()), selection)
        };

        let verb = Restoring { purge: self.purge };
        changes::run(context, &verb, &chosen, &self.change, &self.bulk).await
    }
}
