//! `whizbang dlq release-cohort`: has the service requeue all dead letters that it holds for one
//! error.

use std::time::Duration;

use clap::Args;
use serde_json::json;

use crate::base::time_input::parse_duration;
use crate::changes::engine::bulk::BulkFlags;
use crate::changes::verbs::dead_letters::Author;
use crate::changes::verbs::dead_letters::release_cohort::{CohortOptions, Releasing};
use crate::changes::verbs::guards::handover::{Handover, HandoverGuard};
use crate::changes::{self, Chosen};
use crate::domain::change::Action;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeFlags;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::bulk::Members;
use crate::store::service::dead_letters::campaigns;

#[derive(Args, Clone, Debug)]
pub struct ReleaseCohort {
    /// The service's error fingerprint, as shown by `whizbang dlq campaigns`
    #[arg(value_name = "FINGERPRINT")]
    fingerprint: String,
    /// Spread the releases over this period
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = parse_duration)]
    stagger: Duration,
    #[command(flatten)]
    bulk: BulkFlags,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeFlags,
}

impl ReleaseCohort {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        if self.bulk.splits() {
            return Err(Error::usage(
                "the service releases a cohort in one step; remove --chunk and any rate-limiting \
                 flags",
            ));
        }

        let fingerprint = self.fingerprint.trim().to_owned();
        let author = Author::of(context, Action::ReleaseCohort, &self.change)?;
        let held = context
            .store
            .read(async |tx| campaigns::cohort(tx, &fingerprint).await)
            .await?;
        if held.is_empty() {
            return Err(Error::conflict(format!(
                "the service is not holding any dead letters for error '{fingerprint}'"
            ))
            .hint(format!(
                "run {} to list errors with held dead letters",
                command!("dlq campaigns")
            )));
        }

        let selection = json!({"fingerprint": fingerprint});
        let stagger_seconds = i32::try_from(self.stagger.as_secs()).unwrap_or(i32::MAX);
        let handover = Handover::new(self.handover, &context.settings);
        let verb = Releasing {
            options: CohortOptions {
                fingerprint,
                stagger_seconds,
            },
            handover,
            author,
        };
        let chosen = Chosen::new(Members::Ids(held), selection);
        changes::run(context, &verb, &chosen, &self.change, &self.bulk).await
    }
}
