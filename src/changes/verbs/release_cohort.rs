//! The rules of `dlq release-cohort`.

use std::time::Duration;

use serde_json::{Value, json};
use uuid::Uuid;

use super::disposition::{self, Author};
use super::handover::{self, Handover};
use crate::changes::{Locks, OnLocked, Verb};
use crate::domain::change::{Action, Objection, Outcome, Planned};
use crate::domain::status::RecoveryStatus;
use crate::domain::tools::duration::exact;
use crate::error::Result;
use crate::settings::Settings;
use crate::store::service::capabilities::Capabilities;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::notify;
use crate::store::{AuditedTx, ReadTx};

/// Rebuilds the verb from a recorded plan.
pub fn releasing(parameters: &Value, author: Author, settings: &Settings) -> impl Verb + use<> {
    let stagger = parameters["stagger_seconds"].as_i64().and_then(|seconds| i32::try_from(seconds).ok());
    Releasing {
        fingerprint: parameters["fingerprint"].as_str().unwrap_or_default().to_owned(),
        stagger: stagger.unwrap_or_default(),
        handover: Handover::recorded(parameters, settings),
        author,
    }
}

pub struct Releasing {
    pub fingerprint: String,
    /// The number of seconds over which the service spreads the recoveries.
    pub stagger: i32,
    pub handover: Handover,
    pub author: Author,
}

impl Verb for Releasing {
    type Facts = ResolvedLetter;

    fn action(&self) -> Action {
        Action::ReleaseCohort
    }

    fn given(&self) -> Vec<&'static str> {
        self.handover.given()
    }

    fn parameters(&self) -> Value {
        json!({"fingerprint": self.fingerprint, "stagger_seconds": self.stagger})
    }

    /// One chunk, because the service releases a cohort whole or not at all.
    fn chunk(&self, _capabilities: &Capabilities) -> u32 {
        i32::MAX.unsigned_abs()
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<ResolvedLetter>>> {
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
        handover::warn_of_consequences(tx.capabilities().recovery(), &mut planned, true);
        Ok(planned)
    }

    fn judge_batch(&self, planned: &mut [Planned<ResolvedLetter>], given: &[&'static str]) {
        if planned.iter().all(|item| item.ready(given)) {
            return;
        }
        let whole = "the service releases all that it holds for an error or none, and some of them cannot go";
        for item in planned.iter_mut().filter(|item| item.ready(given)) {
            item.objections.push(Objection::new("whole-cohort", whole));
        }
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        disposition::lock(tx, ids).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &Planned<ResolvedLetter>)],
    ) -> Result<Vec<Outcome>> {
        let cohort = (self.fingerprint.as_str(), self.stagger);
        let outcomes = disposition::release_cohort(tx, items, cohort, &self.author).await?;
        // An UPDATE does not wake the instances, so notify them (facts §5).
        notify::everyone(tx, notify::DEAD_LETTER).await?;
        Ok(outcomes)
    }
}
