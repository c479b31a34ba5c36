//! Objections and warnings for handing dead letters to the service's own recovery.
//!
//! `unhold`, `retry-by-service`, `sweep` and `release-cohort` hand them over. The service takes
//! whatever is in its table, without checking who owns a message or whether it may run again.
//!
//! A *rival* is another dead letter from which the same message could also run.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::change::PlannedItem;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::recovery_policy::{PolicyStep, RecoveryEndState, next_step, policy_for};
use crate::domain::release::Rules;
use crate::domain::replay::choice::{
    DeadLetterCandidate, DeadLetterConflict, conflict, is_unrecovered, needs_service_to_requeue,
    replay_table,
};
use crate::domain::replay::earlier::RequeueTime;
use crate::domain::replay::objections::{already_ran_objection, ownership_objection};
use crate::domain::replay::ownership::DeadLetterOwner;
use crate::domain::rerun::{
    at_most_once_objection, damaging_retry_objection, object_if_edited, refused_row_objection,
};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::dead_letters::{
    self, ResolvedLetter, RowInWork, UnreadableLetter, replay_owners,
};
use crate::store::service::messages::rerun::fetch_for_dead_letters;

/// When and how the service gets the dead letters of a decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Handover {
    pub requeue: RequeueTime,
    pub attempts: RecoveryAttempts,
}

impl Handover {
    pub fn at_next_scan(attempts: RecoveryAttempts) -> Self {
        Self {
            requeue: RequeueTime::AtNextScan,
            attempts,
        }
    }

    pub fn requeue_time(self, rules: Rules, letter: &DeadLetter) -> RequeueTime {
        match self.attempts.next_step(rules, letter) {
            PolicyStep::Recover { .. } => self.requeue,
            PolicyStep::End { .. } => RequeueTime::Never,
        }
    }

    /// Objects if the message may belong to another service, could run twice or would be damaged.
    /// Warns about the service's next step, and what that loses.
    pub fn check<F>(
        self,
        item: &mut PlannedItem<F>,
        resolved: &ResolvedLetter,
        second_runs: &SecondRuns,
        rules: Rules,
    ) {
        let letter = &resolved.letter;
        let step = self.attempts.next_step(rules, letter);

        item.objections.extend(second_runs.object_to_owner(letter));
        object_if_edited(&mut item.objections, resolved.edited_copy);
        item.objections.extend(second_runs.obstacles(letter));
        item.objections.extend(second_runs.objections(resolved));
        if step.is_retry() {
            item.objections.extend(object_to_damage(rules, resolved));
        }

        // The warnings suggest a replay, which is no help if an objection cannot be overridden.
        if item.objections.iter().all(|it| it.flag.is_some()) {
            let risk = describe_recovery_risk(rules, letter);
            item.warnings
                .extend(describe_consequences(rules, resolved, step, risk));
            item.effects.extend(policy_risk(step));
            item.effects.extend(describe_way_out(rules, letter, step));
        }
    }
}

/// The evidence on whether the messages of a batch of dead letters would run twice, and whose they
/// are.
pub struct SecondRuns {
    batch: Vec<Uuid>,
    /// All dead letters of the messages.
    owners: BTreeMap<Uuid, DeadLetterCandidate>,
    unreadable: Vec<UnreadableLetter>,
    in_work_table: BTreeMap<Uuid, RowInWork>,
    /// Those that were requeued before, and whose messages have probably run.
    have_run: BTreeSet<Uuid>,
    has_several_services: bool,
}

impl SecondRuns {
    pub async fn read(
        tx: &mut ReadTx<'_>,
        letters: replay_owners::ReplayCandidates,
        batch: Vec<Uuid>,
    ) -> Result<Self> {
        let in_work_table = dead_letters::find_back_in_work(tx, &batch).await?;
        let mut requeued = dead_letters::find_requeued_before(tx, &batch).await?;
        requeued.retain(|_, is_queued| !*is_queued);
        let evidence = fetch_for_dead_letters(tx, requeued.keys().copied().collect()).await?;
        requeued.retain(|id, _| {
            evidence
                .get(id)
                .is_none_or(|it| it.completed != Some(false))
        });

        Ok(Self {
            batch,
            owners: by_dead_letter(letters.candidates),
            unreadable: letters.unreadable,
            in_work_table,
            have_run: requeued.into_keys().collect(),
            has_several_services: tx.capabilities().services.len() > 1,
        })
    }

    fn object_to_owner(&self, letter: &DeadLetter) -> Option<Objection> {
        let candidate = self.owners.get(&letter.dead_letter_id)?;
        ownership_objection(candidate, self.has_several_services)
    }

    /// Objects if the service can't requeue the message yet, or if a rival can't be read.
    fn obstacles(&self, letter: &DeadLetter) -> Vec<Objection> {
        let is_refused =
            self.in_work_table.get(&letter.dead_letter_id) == Some(&RowInWork::Refused);
        let mut unreadable = self.unreadable.iter();
        let rival = unreadable.find(|other| other.source_id == letter.source_id);

        let mut objections = Vec::from_iter(is_refused.then(refused_row_objection));
        objections.extend(rival.map(unreadable_rival_objection));
        objections
    }

    /// Objects if the message could run twice.
    pub fn objections(&self, resolved: &ResolvedLetter) -> Vec<Objection> {
        let letter = &resolved.letter;
        let mut objections = Vec::new();
        if self.in_work_table.get(&letter.dead_letter_id) == Some(&RowInWork::Live) {
            objections.push(already_requeued_objection(letter));
        }
        if self.have_run.contains(&letter.dead_letter_id) {
            objections.push(already_ran_objection(letter, replay_table(letter)));
        }

        let mut others = self.owners.values();
        let rival = others.find_map(|other| object_to_rival(letter, other));
        objections
            .extend(rival.or_else(|| object_to_newer_in_batch(letter, &self.batch, &self.owners)));
        objections.extend(resolved.at_most_once.as_deref().map(at_most_once_objection));
        objections
    }
}

/// Whether the service has a retry left for a dead letter.
pub fn is_retried(resolved: &ResolvedLetter) -> bool {
    let letter = &resolved.letter;
    next_step(letter.failure_reason, letter.recovery_attempts).is_retry()
}

/// Objects if the service's retry would damage the message of a dead letter.
pub fn object_to_damage(rules: Rules, resolved: &ResolvedLetter) -> Option<Objection> {
    let letter = &resolved.letter;
    let way_out = format!(
        "run {} instead",
        command!("replay {}", letter.dead_letter_id)
    );
    damaging_retry_objection(
        rules,
        replay_table(letter)?,
        resolved.has_scope_only_in_hops,
        &way_out,
    )
}

fn already_requeued_objection(letter: &DeadLetter) -> Objection {
    let table = replay_table(letter).map_or("work table", WorkTable::name);
    let message = format!("the message is already back in the {table} and would run twice");
    Objection::new(ObjectionCode::AlreadyBack, message)
}

/// Objects if the message can also run from another dead letter, or already has.
fn object_to_rival(letter: &DeadLetter, other: &DeadLetterCandidate) -> Option<Objection> {
    let id = other.letter.dead_letter_id;
    match conflict(letter, other)? {
        DeadLetterConflict::Unrecovered if letter.replaced_by.is_some() => {
            let message = format!("Dead letter {id} has replaced it. Use that one instead.");
            Some(Objection::new(ObjectionCode::OtherIncarnation, message))
        }
        DeadLetterConflict::Unrecovered => {
            let message = format!(
                "The message has another dead letter, {id} ({}), and would run twice. Give up one \
                 of them first.",
                other.letter.recovery_status
            );
            Some(Objection::new(ObjectionCode::OtherIncarnation, message))
        }
        DeadLetterConflict::RecoveredSince => {
            let message = format!(
                "the message has since been requeued from dead letter {id}, and would run twice"
            );
            Some(Objection::new(ObjectionCode::RanSince, message))
        }
    }
}

/// Objects if a newer dead letter of the message is in the same batch. While both are given up,
/// neither is a rival of the other, but this change would revive both.
fn object_to_newer_in_batch(
    letter: &DeadLetter,
    batch: &[Uuid],
    owners: &BTreeMap<Uuid, DeadLetterCandidate>,
) -> Option<Objection> {
    let is_newer = |other: &&DeadLetter| {
        let is_same_message =
            other.source_id == letter.source_id && replay_table(other) == replay_table(letter);
        let failed_later = other.chronological_key() > letter.chronological_key();
        is_same_message
            && is_unrecovered(other)
            && failed_later
            && batch.contains(&other.dead_letter_id)
    };

    let newer = owners
        .values()
        .filter(|other| other.owner != DeadLetterOwner::Foreign)
        .map(|other| &*other.letter)
        .find(is_newer)?
        .dead_letter_id;
    let message = format!(
        "this change includes a newer dead letter ({newer}) for the same message, which would run \
         twice"
    );

    Some(Objection::new(ObjectionCode::OtherIncarnation, message))
}

/// The objection for a message that has another, unreadable dead letter.
pub fn unreadable_rival_objection(letter: &UnreadableLetter) -> Objection {
    let message = format!(
        "The message may also run from dead letter {}.",
        letter.describe()
    );
    Objection::new(ObjectionCode::Unreadable, message)
}

/// The effect of a handover on the count of the service's recovery attempts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecoveryAttempts {
    Kept,
    /// The count restarts at zero if only the service can requeue the message.
    ResetForInbox,
    Reset,
}

impl RecoveryAttempts {
    /// What the service's scan does with a dead letter after the handover.
    pub fn next_step(self, rules: Rules, letter: &DeadLetter) -> PolicyStep {
        let attempts = match self {
            Self::Reset => 0,
            Self::ResetForInbox if needs_service_to_requeue(rules, letter) => 0,
            Self::ResetForInbox | Self::Kept => letter.recovery_attempts,
        };
        next_step(letter.failure_reason, attempts)
    }
}

/// Says when the service retries a dead letter that is due, if it does.
pub fn describe_scan(step: PolicyStep) -> Option<Effect> {
    step.is_retry().then(|| {
        Effect::new(
            "The service retries it when it is next idle. That can take hours if any message is \
             waiting or blocked.",
            "The service retries them when it is next idle. That can take hours if any message is \
             waiting or blocked.",
        )
    })
}

/// The risk that the service's policy ends a message, now or after its last retry. [`Handover::check`]
/// adds it for every verb, so a verb only says when the service acts.
pub fn policy_risk(step: PolicyStep) -> Option<Effect> {
    let (PolicyStep::Recover { policy, .. } | PolicyStep::End { policy }) = step;
    Some(match (step.is_retry(), policy.end_state) {
        (true, RecoveryEndState::Held) => return None,
        (true, RecoveryEndState::GivenUp) => Effect::risk(
            "If its last retry fails, the service gives it up permanently.",
            "The service permanently gives up any whose last retry fails.",
        ),
        (false, RecoveryEndState::Held) => Effect::risk(
            "It has no retries left, so the service will hold it for review.",
            "They have no retries left, so the service will hold them for review.",
        ),
        (false, RecoveryEndState::GivenUp) => Effect::risk(
            "It has no retries left, so the service will give it up.",
            "They have no retries left, so the service will give them up.",
        ),
    })
}

/// Objects to deleting a dead letter that may belong to another service, or that keeps its message
/// from running twice.
pub async fn check_deletion(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<ResolvedLetter>],
) -> Result<()> {
    let has_several_services = tx.capabilities().services.len() > 1;
    let owners = fetch_owners(tx, planned).await?;

    for item in planned {
        let Some(resolved) = &item.facts else {
            continue;
        };
        let Some(candidate) = owners.get(&resolved.letter.dead_letter_id) else {
            continue;
        };

        item.objections
            .extend(ownership_objection(candidate, has_several_services));

        let dependent = owners.values().find(|other| {
            is_unrecovered(&other.letter)
                && conflict(&other.letter, candidate) == Some(DeadLetterConflict::RecoveredSince)
        });
        if let Some(other) = dependent {
            let message = format!(
                "Dead letter {} relies on it as proof that the message ran. Delete that one first.",
                other.letter.dead_letter_id
            );
            item.objections
                .push(Objection::new(ObjectionCode::StillNeeded, message));
        }
    }

    Ok(())
}

/// Warns about dead letters that may belong to another service, for decisions that hand nothing
/// over.
pub async fn warn_about_ownership(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<ResolvedLetter>],
) -> Result<()> {
    let objections = ownership_objections(tx, planned).await?;
    for (item, objection) in planned.iter_mut().zip(objections) {
        item.warnings.extend(objection.map(|it| it.to_warning()));
    }
    Ok(())
}

/// The objection, if any, that each item gets because it may belong to another service.
pub async fn ownership_objections(
    tx: &mut ReadTx<'_>,
    planned: &[PlannedItem<ResolvedLetter>],
) -> Result<Vec<Option<Objection>>> {
    let has_several_services = tx.capabilities().services.len() > 1;
    let owners = fetch_owners(tx, planned).await?;

    let objection = |item: &PlannedItem<ResolvedLetter>| {
        let candidate = owners.get(&item.facts.as_ref()?.letter.dead_letter_id)?;
        ownership_objection(candidate, has_several_services)
    };
    Ok(planned.iter().map(objection).collect())
}

fn dead_letters_in<F: AsRef<ResolvedLetter>>(
    planned: &[PlannedItem<F>],
) -> impl Iterator<Item = &DeadLetter> {
    planned
        .iter()
        .filter_map(|item| item.facts.as_ref())
        .map(|facts| &facts.as_ref().letter)
}

/// Finds the owners of all dead letters of these messages, by dead letter id.
async fn fetch_owners<F: AsRef<ResolvedLetter>>(
    tx: &mut ReadTx<'_>,
    planned: &[PlannedItem<F>],
) -> Result<BTreeMap<Uuid, DeadLetterCandidate>> {
    let ids: Vec<Uuid> = dead_letters_in(planned)
        .map(|letter| letter.dead_letter_id)
        .collect();
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    let matches = replay_owners::find(tx, &ids).await?;
    Ok(by_dead_letter(matches.candidates))
}

fn by_dead_letter(candidates: Vec<DeadLetterCandidate>) -> BTreeMap<Uuid, DeadLetterCandidate> {
    candidates
        .into_iter()
        .map(|candidate| (candidate.letter.dead_letter_id, candidate))
        .collect()
}

/// Says how to run a message that the service won't retry.
fn describe_way_out(rules: Rules, letter: &DeadLetter, step: PolicyStep) -> Option<Effect> {
    let PolicyStep::End { policy } = step else {
        return None;
    };

    let id = letter.dead_letter_id;
    if !needs_service_to_requeue(rules, letter) {
        let replay = command!("replay {id}");
        return Some(Effect::detail(format!("To run it, use {replay}.")));
    }
    let retry = command!("dlq retry-by-service {id}");
    (policy.max_attempts > 0)
        .then(|| Effect::detail(format!("To reset its retry count, use {retry}.")))
}

/// Describes the service's next step for a due dead letter, and the data that this step loses.
fn describe_consequences(
    rules: Rules,
    resolved: &ResolvedLetter,
    step: PolicyStep,
    loss: Option<Warning>,
) -> Vec<Warning> {
    let letter = &resolved.letter;
    let mut warnings = Vec::new();
    if step.is_retry() {
        warnings.extend(loss);
    }

    // People read this among the effects.
    let about_many = if step.is_retry() {
        "The service will requeue them automatically."
    } else {
        "The service won't requeue them."
    };
    warnings.push(Warning::new(step.describe(letter.failure_reason), about_many).minor());

    if rules.follows_message && resolved.was_parked {
        let unpark = command!("unpark {} --include-postponed", letter.source_id);
        warnings.push(Warning::new(
            format!(
                "It will still be parked when it is requeued, and will block the messages behind \
                 it until you run {unpark}."
            ),
            "They will still be parked when they are requeued, and will block the messages behind \
             them until you unpark them.",
        ));
    }

    warnings
}

/// Says that the service's retry appends a message to its stream (facts §3.1), and suggests a replay
/// if that avoids it. An older service does worse, which is refused.
fn describe_recovery_risk(rules: Rules, letter: &DeadLetter) -> Option<Warning> {
    const RISK: &str = "Recovery by the service loses a message's position in its stream.";

    if !rules.follows_message {
        return None;
    }
    Some(if needs_service_to_requeue(rules, letter) {
        Warning::general(RISK)
    } else {
        let replay = command!("replay {}", letter.dead_letter_id);
        Warning::new(
            format!("{RISK} Use {replay} to avoid that."),
            format!("{RISK} A replay avoids that."),
        )
    })
}

/// Objects if only the service can requeue the message, and its policy never does.
pub fn object_if_never_recovered(rules: Rules, letter: &DeadLetter) -> Option<Objection> {
    let reason = letter.failure_reason;
    if needs_service_to_requeue(rules, letter) && policy_for(reason).max_attempts == 0 {
        let message = format!(
            "the service never recovers messages that failed with {reason}, so it would hold this \
             one again"
        );
        return Some(Objection::new(ObjectionCode::NeverRecovered, message));
    }
    None
}
