//! `whizbang dlq sweep`: lets the service recover dead letters as it does by itself at the start of a new build, but with a
//! plan before and a record afterwards.

use std::collections::BTreeSet;

use clap::Args;
use serde_json::{Value, json};
use uuid::Uuid;

use super::disposition::{self, Author, dead_letter_id};
use super::handover::{self, Handover, HandoverGuard};
use crate::changes::bulk::BulkFlags;
use crate::changes::selection::Filter;
use crate::changes::{self, Chosen, Verb};
use crate::context::Context;
use crate::domain::change::{Action, Objection, Outcome, Planned};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::printed::command;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tools::text::contains_control;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::flags::reason::ChangeFlags;
use crate::settings::Settings;
use crate::store::record::bulk::Members;
use crate::store::service::dead_letters::Found;
use crate::store::service::ring;
use crate::store::service::writes::dispositions;
use crate::store::{AuditedTx, ReadTx};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("generations", |arg| arg.long("died-under")))]
pub struct Sweep {
    /// The build of the service whose start is imitated; dead letters that were swept for it before stay as they are
    #[arg(long, value_name = "TAG")]
    generation: String,
    #[command(flatten)]
    filter: DeadLetterFlags,
    #[command(flatten)]
    bulk: BulkFlags,
    #[command(flatten)]
    handover: HandoverGuard,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Sweep {
    /// Sweeps what passes the filter, or all that the service's own sweep would take.
    ///
    /// # Errors
    /// Usage for an odd generation; what every change may run into; schema (7) where the service keeps no dead letters.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let generation = self.generation.trim().to_owned();
        if generation.is_empty() || contains_control(&generation) {
            return Err(Error::usage("the generation is empty or has control characters").hint(format!(
                "give the tag of a build; {} lists them",
                command!("dlq histogram --by generation")
            )));
        }
        let author = Author::of(context, Action::Sweep, &self.change)?;
        let selection = json!({"filter": self.filter.recorded(), "sweep": generation});
        let members = Members::Swept(Box::new(self.filter.filter(&context.settings)?), generation.clone());
        context.console.warn(&format!(
            "the service puts recovered messages at the end of their streams; before October 2026 it also loses scope, event \
             flag, flags, handler name, envelope type and partition. {} with the same filter keeps more",
            command!("replay")
        ));
        let verb = Sweeping { generation, handover: Handover::new(self.handover, &context.settings), author };
        changes::run(context, &verb, &Chosen::new(members, selection), &self.change, &self.bulk).await
    }
}

/// The verb that was planned with these parameters.
pub fn sweeping(parameters: &Value, author: Author, settings: &Settings) -> impl Verb + use<> {
    let generation = parameters["generation"].as_str().unwrap_or_default().to_owned();
    Sweeping { generation, handover: Handover::recorded(parameters, settings), author }
}

struct Sweeping {
    generation: String,
    handover: Handover,
    author: Author,
}

impl Verb for Sweeping {
    type Facts = Found;

    fn action(&self) -> Action {
        Action::Sweep
    }

    fn given(&self) -> Vec<&'static str> {
        self.handover.given()
    }

    fn parameters(&self) -> Value {
        json!({"generation": self.generation})
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<Found>>> {
        let mut planned = disposition::find(tx, ids, false).await?;
        let letters: Vec<Uuid> = planned.iter().filter_map(dead_letter_id).collect();
        let swept = dispositions::sweepable(tx, &letters, &self.generation).await?;
        for item in &mut planned {
            let Some(found) = &item.facts else { continue };
            let letter = &found.letter;
            if item.objections.is_empty() && !swept.contains(&letter.dead_letter_id) {
                item.objections.push(self.left_alone(letter));
            } else if letter.disposition == Disposition::MARK_PERMANENTLY_FAILED {
                // The sweep makes it pending, and the service passes over it all the same (facts §6.8).
                item.objections.push(Objection::new("given-up", "an operator gave it up"));
            }
            item.effect = "due now: the service recovers it by itself".to_owned();
        }
        self.handover.check(tx, &mut planned).await?;
        handover::tell(tx.capabilities().recovery(), &mut planned, false);
        Ok(planned)
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, planned: &[Planned<Found>]) -> Result<BTreeSet<Uuid>> {
        disposition::lock(tx, planned).await
    }

    async fn apply(&self, tx: &mut AuditedTx<'_>, items: &[(i32, &Planned<Found>)]) -> Result<Vec<Outcome>> {
        let outcomes = disposition::sweep(tx, items, &self.generation, &self.author).await?;
        // An UPDATE wakes nobody (facts §5).
        ring::everyone(tx, ring::DEAD_LETTER).await?;
        Ok(outcomes)
    }
}

impl Sweeping {
    /// Why the service's sweep would not take a dead letter.
    fn left_alone(&self, letter: &DeadLetter) -> Objection {
        if letter.recovery_status == RecoveryStatus::GIVEN_UP {
            return Objection::new("given-up", "it is given up, and a sweep leaves such dead letters alone");
        }
        if letter.disposition == Disposition::HOLD_INDEFINITELY
            || letter.recovery_status == RecoveryStatus::HELD
        {
            return Objection::new("held", "it is held, and a sweep leaves such dead letters alone");
        }
        Objection::new("swept", format!("it was swept for the generation {} before", self.generation))
    }
}
