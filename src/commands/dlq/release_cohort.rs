//! `whizbang dlq release-cohort`: has the service put back all dead letters that it holds for one error.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use super::disposition::{self, Author};
use super::handover::{self, Handover, HandoverGuard};
use crate::changes::bulk::BulkFlags;
use crate::changes::{self, Chosen, Verb};
use crate::context::Context;
use crate::domain::change::{Action, Objection, Outcome, Planned};
use crate::domain::printed::command;
use crate::domain::status::RecoveryStatus;
use crate::domain::tools::duration::exact;
use crate::domain::tools::time_input::parse_duration;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeFlags;
use crate::settings::Settings;
use crate::store::record::bulk::Members;
use crate::store::service::capabilities::Capabilities;
use crate::store::service::dead_letters::Found;
use crate::store::service::{campaigns, ring};
use crate::store::{AuditedTx, ReadTx};

#[derive(Args, Clone, Debug)]
pub struct ReleaseCohort {
    /// The service's fingerprint of the error, as `whizbang dlq campaigns` shows it
    #[arg(value_name = "FINGERPRINT")]
    fingerprint: String,
    /// Spread them over this time rather than all at once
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
    /// Releases them.
    ///
    /// # Errors
    /// Conflict (6) where none is held for the error; schema (7) where the service cannot release them together; what every
    /// change may run into.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if self.bulk.splits() {
            return Err(Error::usage(
                "the service releases them together: leave out --chunk, and what sets a pace",
            ));
        }
        let fingerprint = self.fingerprint.trim().to_owned();
        let author = Author::of(context, Action::ReleaseCohort, &self.change)?;
        let held = context.store.read(async |tx| campaigns::cohort(tx, &fingerprint).await).await?;
        if held.is_empty() {
            return Err(Error::conflict(format!(
                "the service holds no dead letter for error '{fingerprint}'"
            ))
            .hint(format!("{} lists the errors for which it holds any", command!("dlq campaigns"))));
        }
        let selection = json!({"fingerprint": fingerprint});
        let stagger = i32::try_from(self.stagger.as_secs()).unwrap_or(i32::MAX);
        let handover = Handover::new(self.handover, &context.settings);
        let verb = Releasing { fingerprint, stagger, handover, author };
        changes::run(context, &verb, &Chosen::new(Members::Ids(held), selection), &self.change, &self.bulk)
            .await
    }
}

/// The verb that was planned with these parameters.
pub fn releasing(parameters: &Value, author: Author, settings: &Settings) -> impl Verb + use<> {
    let stagger = parameters["stagger_seconds"].as_i64().and_then(|seconds| i32::try_from(seconds).ok());
    Releasing {
        fingerprint: parameters["fingerprint"].as_str().unwrap_or_default().to_owned(),
        stagger: stagger.unwrap_or_default(),
        handover: Handover::recorded(parameters, settings),
        author,
    }
}

struct Releasing {
    fingerprint: String,
    /// Seconds over which the service spreads them.
    stagger: i32,
    handover: Handover,
    author: Author,
}

impl Verb for Releasing {
    type Facts = Found;

    fn action(&self) -> Action {
        Action::ReleaseCohort
    }

    fn given(&self) -> Vec<&'static str> {
        self.handover.given()
    }

    fn parameters(&self) -> Value {
        json!({"fingerprint": self.fingerprint, "stagger_seconds": self.stagger})
    }

    /// All of them: the service releases them together or not at all.
    fn chunk(&self, _capabilities: &Capabilities) -> u32 {
        i32::MAX.unsigned_abs()
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<Found>>> {
        let mut planned = disposition::find(tx, ids, false).await?;
        let over = exact(Duration::from_secs(u64::try_from(self.stagger).unwrap_or_default()));
        for item in &mut planned {
            let Some(found) = &item.facts else { continue };
            let letter = &found.letter;
            let of_cohort = letter.error_fingerprint.as_deref() == Some(self.fingerprint.as_str());
            if letter.recovery_status != RecoveryStatus::HELD || !of_cohort {
                item.objections
                    .push(Objection::new("not-held", "the service does not hold it for this error any more"));
            }
            item.effect = format!(
                "released: the service puts it back by itself within {over}, with its tries counted anew"
            );
        }
        self.handover.check(tx, &mut planned).await?;
        handover::tell(tx.capabilities().recovery(), &mut planned, true);
        Ok(planned)
    }

    fn together(&self, planned: &mut [Planned<Found>], given: &[&'static str]) {
        if planned.iter().all(|item| item.ready(given)) {
            return;
        }
        let whole = "the service releases all that it holds for an error or none, and some of them cannot go";
        for item in planned.iter_mut().filter(|item| item.ready(given)) {
            item.objections.push(Objection::new("whole-cohort", whole));
        }
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, planned: &[Planned<Found>]) -> Result<BTreeSet<Uuid>> {
        disposition::lock(tx, planned).await
    }

    async fn apply(&self, tx: &mut AuditedTx<'_>, items: &[(i32, &Planned<Found>)]) -> Result<Vec<Outcome>> {
        let cohort = (self.fingerprint.as_str(), self.stagger);
        let outcomes = disposition::release_cohort(tx, items, cohort, &self.author).await?;
        // An UPDATE wakes nobody (facts §5).
        ring::everyone(tx, ring::DEAD_LETTER).await?;
        Ok(outcomes)
    }
}
