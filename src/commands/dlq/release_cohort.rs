//! `whizbang dlq release-cohort`: asks the service to requeue all dead letters that it holds for
//! one error.

use std::time::Duration;

use clap::Args;
use serde_json::json;

use crate::base::time_input::parse_duration;
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::selection::PostponedArgs;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::release_cohort::{CohortOptions, ReleaseCohortVerb};
use crate::changes::verbs::guards::flags::HandoverGuard;
use crate::changes::{self, SelectedItems};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::campaigns;

const DEFAULT_STAGGER: Duration = Duration::from_secs(30 * 60);

#[derive(Args, Clone, Debug)]
pub struct DlqReleaseCohortArgs {
    /// The service's error fingerprint, as shown by `whizbang dlq campaigns`
    #[arg(value_name = "FINGERPRINT")]
    fingerprint: String,
    /// Spread the releases over this period [default: 30m, or 0s to keep a stream in order]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    stagger: Option<Duration>,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    postponed: PostponedArgs,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl DlqReleaseCohortArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        if self.bulk.can_split() {
            return Err(Error::usage(
                "the service releases a cohort in one step; remove --chunk and any rate-limiting \
                 flags",
            ));
        }

        let fingerprint = self.fingerprint.trim().to_owned();
        let author = NoteAuthor::with_reason(context)?;
        let cohort = context
            .store
            .read(async |tx| campaigns::fetch_cohort(tx, &fingerprint).await)
            .await?;
        if cohort.is_empty() {
            return Err(Error::conflict(format!(
                "the service is not holding any dead letters for error '{fingerprint}'"
            ))
            .hint(format!(
                "run {} to list errors with held dead letters",
                command!("dlq campaigns")
            )));
        }

        // The service picks a random time for each dead letter, which would shuffle a stream.
        let has_order = cohort.iter().any(|member| member.shares_stream);
        let stagger = match self.stagger {
            Some(stagger) => stagger,
            None if has_order && !self.handover.rerun.allow_out_of_order => Duration::ZERO,
            None => DEFAULT_STAGGER,
        };

        let held_ids = cohort.iter().map(|member| member.dead_letter_id).collect();
        let selection = json!({"fingerprint": fingerprint});
        let stagger_seconds = i32::try_from(stagger.as_secs()).unwrap_or(i32::MAX);
        let verb = ReleaseCohortVerb {
            options: CohortOptions {
                fingerprint,
                stagger_seconds,
            },
            handover: self.handover,
            author,
        };
        let mut items = SelectedItems::new(MemberSelection::Ids(held_ids), selection);
        self.postponed.apply_to(context, &mut items)?;
        changes::run(context, &verb, &items, &self.change, &self.bulk).await
    }
}
