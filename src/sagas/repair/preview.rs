//! Works out what a repair would do, without changing anything.

use std::time::Duration;

use serde_json::json;

use super::history::RepairHistory;
use super::hold::{self, PendingSagaMessages};
use super::stop::RepairStop;
use super::task::{RepairInitiator, RepairTask};
use super::unheld::UnheldMessages;
use crate::base::instant::Instant;
use crate::base::sentences::{as_sentence, capitalize, list_in_prose};
use crate::base::text::counted;
use crate::changes::new_operation_spec;
use crate::domain::saga::SagaStatus;
use crate::domain::saga::activity::SagaActivity;
use crate::domain::saga::repair::{
    NextRepairStep, ParticipantAnswer, RecordedRepair, RepairFacts, RepairPreview, SagaRepair,
    StepFacts, describe_irreversible_step, first_unproved_answer, has_taken_effect, steps_done,
    steps_duplicated, steps_to_undo,
};
use crate::error::Result;
use crate::flags::reason::ActionReason;
use crate::sagas::activity;
use crate::sagas::probe::Prober;
use crate::sagas::quiet::{SERVICE_IS_DOWN, find_working_since};
use crate::session::context::Context;
use crate::store::OperationSpec;

/// Long enough for a value that counts seconds to change between two readings of the probes.
const READING_INTERVAL: Duration = Duration::from_secs(1);

/// Turns `--again` into a confirmation if the earlier attempt has taken effect.
pub async fn confirm_instead_of_repeating<'t>(
    context: &mut Context<'_>,
    task: RepairTask<'t>,
    history: &RepairHistory,
    prober: &mut Prober,
) -> Result<RepairTask<'t>> {
    let confirmation = RepairTask {
        initiator: RepairInitiator::Person { again: false },
        ..task
    };
    let status = task.definition.status(task.saga);
    let may_be_confirmed = task.is_repeat()
        && status.is_terminal() == Some(true)
        && history.repair_to_verify(&confirmation).is_some();

    if may_be_confirmed {
        let answers = task.probe(context, prober).await?;
        if has_taken_effect(task.repair, status, &answers) {
            return Ok(confirmation);
        }
    }
    Ok(task)
}

/// Probes the participants, and previews the outcome of an operator's repair.
pub async fn preview(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    history: &RepairHistory,
    prober: &mut Prober,
) -> Result<RepairPreview> {
    let answers = match history.repair_to_verify(task) {
        Some(_) => Vec::new(),
        None => task.probe(context, prober).await?,
    };
    let mut preview = preview_from_answers(context, task, history, &answers, prober).await?;

    if history
        .operation_to_continue(task, preview.facts.as_ref())
        .is_none()
    {
        preview.needs_approval = task.needs_approval(context, preview.holds.len()).await?;
    }
    Ok(preview)
}

/// What a job has found out about a saga, and has decided on.
pub struct JobFindings<'f> {
    pub answers: &'f [ParticipantAnswer],
    pub probed_at: Option<Instant>,
    /// The digest of its messages, if the repair depends on them.
    pub messages: Option<String>,
}

/// Builds the operation for a job's repair. It is the open one that the job continues, if there is
/// one.
pub async fn plan_for_job(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    found: JobFindings<'_>,
    reason: &ActionReason,
    prober: &mut Prober,
) -> Result<OperationSpec> {
    let mut history = RepairHistory::fetch(context, task.definition, &task.saga.saga_id).await?;
    history.ignore_outdated_requests(context, task).await?;
    let mut preview = preview_from_answers(context, task, &history, found.answers, prober).await?;
    if let Some(facts) = &mut preview.facts {
        facts.probed_at = found.probed_at.or(facts.probed_at);
        facts.messages = found.messages;
    }
    let mut spec = new_operation_spec(context, task.action(), reason)?;
    spec.requested_ids = vec![task.saga.saga_id.clone()];

    if let Some(operation) = history.operation_to_continue(task, preview.facts.as_ref()) {
        spec.operation_id = operation.id;
        spec.action = operation.action;
        return Ok(spec);
    }

    let options = task.to_options(&preview);
    spec.selection = options.selection();
    spec.parameters = json!(options);
    Ok(spec)
}

async fn preview_from_answers(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    history: &RepairHistory,
    answers: &[ParticipantAnswer],
    prober: &mut Prober,
) -> Result<RepairPreview> {
    let mut preview = RepairPreview {
        service: history.service.clone(),
        revision: task.saga.revision(),
        ..RepairPreview::default()
    };
    if let Some(earlier) = history.repair_to_verify(task) {
        preview.description = describe_verification(task, earlier);
        preview.confirms = Some(earlier.operation_id);
        return Ok(preview);
    }
    if task.is_repeat() {
        let attempts = history.attempts();
        preview.follows = Some(attempts.map(|attempt| attempt.operation_id).collect());
    }

    let mut facts = RepairFacts::new(task.saga, answers);
    facts.probed_at = Some(history.read_at);
    match find_holds(context, task, history, answers).await {
        Ok((holds, activity)) => {
            activity::abbreviate(context, activity.unfinished());
            if task.repair == SagaRepair::Compensate && activity.doubt.is_none() {
                facts.requeue_count = Some(activity.release_times.len());
            }

            preview.description = describe_effect(task, &holds, &activity, answers);
            preview.holds = holds.message_ids;
            if task.repair == SagaRepair::Compensate {
                let steps = steps_done(answers).into_iter();
                preview.undoes = Some(steps.map(str::to_owned).collect());
                let duplicates = steps_duplicated(answers).into_iter();
                preview.duplicates = duplicates.map(str::to_owned).collect();
            }

            if facts.needs_further_readings() {
                let first = task.probe(context, prober).await?;
                tokio::time::sleep(READING_INTERVAL).await;
                facts.unbind_changed_details(&first, &task.probe(context, prober).await?);
            }
            facts.warnings = find_warnings(task, history, &activity, answers);
            if task.repair == SagaRepair::Compensate {
                let unbound = facts.warn_about_unbound_sum();
                facts.warnings.extend(unbound.map(str::to_owned));
            }
            let unheld = UnheldMessages::find(context, task, &preview.holds).await?;
            facts.warnings.extend(unheld.warning());
            // A job waits for the service, but a person may decide without it.
            if matches!(task.initiator, RepairInitiator::Person { .. })
                && find_working_since(context).await?.is_none()
            {
                facts.warnings.push(as_sentence(SERVICE_IS_DOWN));
            }
        }
        Err(RepairStop::Error(error)) => return Err(error),
        Err(RepairStop::Refused(refusal)) => {
            preview.description = refusal.reason;
            preview.refusal_code = Some(refusal.code.to_owned());
        }
    }

    preview.facts = Some(facts);
    Ok(preview)
}

/// Finds the messages that the repair would hold, and what the others are doing, unless it would be
/// refused.
async fn find_holds(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    history: &RepairHistory,
    answers: &[ParticipantAnswer],
) -> Result<(PendingSagaMessages, SagaActivity), RepairStop> {
    task.call()?;
    history.check_effect(task)?;
    task.check_answers(answers)?;

    let holds = hold::find_pending(context, task).await?;
    let activity = match task.repair {
        SagaRepair::Compensate => activity::fetch_one(context, task.definition, task.saga).await?,
        SagaRepair::Complete => SagaActivity::default(),
    };
    task.check_releases(&activity, history.read_at)?;
    Ok((holds, activity))
}

/// Finds what may change the decision to make a repair, the most serious first.
pub fn find_warnings(
    task: &RepairTask<'_>,
    history: &RepairHistory,
    activity: &SagaActivity,
    answers: &[ParticipantAnswer],
) -> Vec<String> {
    let unlisted = task.definition.find_unlisted_state(task.saga);
    let mut warnings = Vec::from_iter(unlisted.map(|state| {
        format!(
            "The configuration doesn't list {state}, so the saga may have ended, or the service \
             may be compensating it."
        )
    }));
    if task.repair == SagaRepair::Compensate {
        warnings.extend(
            describe_irreversible_step(answers)
                .as_deref()
                .map(as_sentence),
        );
        warnings.extend(activity.warn_before_repair(task.definition, history.read_at));

        let is_all_done = first_unproved_answer(answers).is_none();
        // A job's policy has already chosen between the two repairs.
        let could_complete = task.definition.complete.is_some()
            && matches!(task.initiator, RepairInitiator::Person { .. });
        warnings.extend(
            match task.definition.status(task.saga) {
                SagaStatus::Succeeded => {
                    Some("The saga succeeded, so this undoes work that was finished.")
                }
                SagaStatus::Ended if is_all_done => {
                    Some("The saga has ended and every step is done, so it may have succeeded.")
                }
                SagaStatus::Running if is_all_done && could_complete => {
                    Some("Every step succeeded, so consider `saga complete` instead.")
                }
                _ => None,
            }
            .map(str::to_owned),
        );
    }

    if let Some(earlier) = history.earlier_try(task)
        && earlier.next_step() != NextRepairStep::Retry
    {
        warnings.push(format!(
            "This repeats an attempt by {} that {}, so part of it may happen twice.",
            earlier.actor,
            earlier.result().state.predicate()
        ));
    }
    let was_attempted = history
        .attempts()
        .any(|attempt| attempt.repair == task.repair);
    if task.repair == SagaRepair::Compensate && was_attempted && steps_to_undo(answers).is_empty() {
        warnings.push(
            "The earlier attempt has already undone every step, so a command that ignores the \
             repair key would pay twice."
                .to_owned(),
        );
    }
    for step in steps_duplicated(answers) {
        warnings.push(format!("The step {step} took effect more than once."));
    }

    let facts = RepairFacts::new(task.saga, answers);
    warnings.extend(facts.warn_about_deviating_sum());
    warnings.extend(history.describe_rejection(task).as_deref().map(as_sentence));
    warnings.extend(history.warn_about_other_plans(task, &facts));
    warnings
}

fn describe_verification(task: &RepairTask<'_>, earlier: &RecordedRepair) -> String {
    format!(
        "Ask the participants whether the earlier {} of {} took effect. It is not run again.",
        earlier.repair.noun(),
        task.describe_saga(&[])
    )
}

fn describe_effect(
    task: &RepairTask<'_>,
    holds: &PendingSagaMessages,
    activity: &SagaActivity,
    answers: &[ParticipantAnswer],
) -> String {
    let verb = capitalize(task.repair.name());
    let steps = StepFacts::list(answers);
    let refund = match task.repair {
        SagaRepair::Compensate => task.facts(&steps).warn_about_refund(),
        SagaRepair::Complete => None,
    };

    let mut sentences = vec![format!("{verb} {}.", task.describe_saga(&steps))];
    sentences.extend(refund.clone());
    sentences.push(task.repair.describe_effect(answers));
    if !holds.message_ids.is_empty() {
        let messages = counted(
            holds.message_ids.len(),
            "message of the saga is",
            "messages of the saga are",
        );
        let types = list_in_prose(&Vec::from_iter(holds.types.iter().cloned()));
        sentences.push(format!("{messages} put on hold first ({types})."));
    }
    let has_unfinished = activity.unfinished().next().is_some();
    if has_unfinished && task.definition.status(task.saga) == SagaStatus::Running {
        sentences
            .push("A replay could still finish the saga instead, now or after a fix.".to_owned());
    }
    if refund.is_none() {
        sentences.push("The repair can't be undone.".to_owned());
    }
    sentences.push(format!(
        "It is recorded for the invariant {}.",
        task.invariant
    ));
    sentences.join(" ")
}
