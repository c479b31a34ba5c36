//! Predicts what each key would do. For messages and dead letters, it asks the verb that the key's
//! command uses, so the two can't disagree.

use std::collections::BTreeMap;
use std::time::Duration;

use uuid::Uuid;

use crate::base::sentences::{Sentences, as_sentence};
use crate::base::text::counted;
use crate::changes::engine::any_verb::AnyVerb;
use crate::changes::engine::assessment::Assessment;
use crate::changes::verbs::dead_letters::give_up::GiveUpVerb;
use crate::changes::verbs::dead_letters::hold::{HoldOptions, HoldVerb};
use crate::changes::verbs::dead_letters::{DispositionGuard, NoteAuthor};
use crate::changes::verbs::guards::handover::{HandoverChecks, HandoverGuard};
use crate::changes::verbs::guards::rerun::RerunGuard;
use crate::changes::verbs::replay::{ReplayOptions, ReplayVerb};
use crate::changes::verbs::work_rows::WorkRowGuardArgs;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::park::{ParkVerb, ResetFlag};
use crate::changes::verbs::work_rows::promote::{PromoteOptions, PromoteVerb};
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::retry::RetryVerb;
use crate::changes::verbs::work_rows::unpark::UnparkVerb;
use crate::commands::watch::triage::model::action::{ActionKey, are_all_parked, common_table};
use crate::commands::watch::triage::model::facts::KeyOutlook;
use crate::commands::watch::triage::model::item::{ListedLetter, ListedSaga, QueuedMessage};
use crate::domain::change::ChangeAction;
use crate::domain::invariant::{RepairPolicy, ViolationRemedy};
use crate::domain::objection::ObjectionCode;
use crate::domain::saga::SagaStatus;
use crate::domain::saga::repair::NextRepairStep;
use crate::error::{ExitStatus, Result};
use crate::flags::time::FutureTime;
use crate::invocation::CommandId;
use crate::sagas::repair::RepairHistory;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::OperationProgress;
use crate::store::service::schema::privileges;

/// How many items of a larger selection are assessed.
pub const MAX_PREDICTED: usize = 100;
/// The timeout of each statement. It is short, because the user only moved the cursor.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(2);

pub type KeyOutlooks = BTreeMap<ActionKey, KeyOutlook>;

pub async fn for_messages(
    context: &mut Context<'_>,
    messages: &[&QueuedMessage],
) -> Result<KeyOutlooks> {
    let guards = || WorkRowGuardArgs::default().with_table(common_table(messages));
    let retention = RetentionFlag::default();

    let retry = RetryVerb::new(
        FutureTime::none(),
        AttemptLimitArgs::default(),
        retention,
        guards(),
        RerunGuard::default(),
    );
    let author = NoteAuthor::with_reason(context)?;
    let promote = PromoteVerb::new(author, PromoteOptions::default(), guards());
    let park = ParkVerb::new(
        FutureTime::none(),
        retention,
        ResetFlag::default(),
        guards(),
    );

    let unpark = UnparkVerb::new(
        AttemptLimitArgs::default(),
        retention,
        guards(),
        RerunGuard::default(),
    );
    let pause: &dyn AnyVerb = if are_all_parked(messages) {
        &unpark
    } else {
        &park
    };

    let verbs: [(_, &dyn AnyVerb); 3] = [
        (ActionKey::Run, &retry),
        (ActionKey::Promote, &promote),
        (ActionKey::Pause, pause),
    ];
    let ids = messages.iter().map(|message| message.row.message_id);
    predict(context, verbs, ids, messages.len() as u64).await
}

/// Predicts the keys for `total` dead letters, of which `letters` are known.
pub async fn for_dead_letters(
    context: &mut Context<'_>,
    letters: &[&ListedLetter],
    total: u64,
) -> Result<KeyOutlooks> {
    let will_prompt = true;
    let replay = ReplayVerb::new(ReplayOptions::plain(will_prompt), &context.settings)?;
    let hold = HoldVerb {
        options: HoldOptions {
            until_deploy: false,
        },
        guard: DispositionGuard::default(),
        handover: HandoverChecks::new(HandoverGuard::default(), &context.settings),
        author: NoteAuthor::with_reason(context)?,
    };
    let give_up = GiveUpVerb {
        author: NoteAuthor::with_reason(context)?,
    };

    let verbs: [(_, &dyn AnyVerb); 3] = [
        (ActionKey::Run, &replay),
        (ActionKey::Pause, &hold),
        (ActionKey::Abandon, &give_up),
    ];

    // A filter selects them oldest first, which is the order that keeps a stream's order.
    let mut letters = letters.to_vec();
    letters.sort_by_key(|listed| listed.letter.chronological_key());
    let ids = letters.iter().map(|listed| listed.letter.dead_letter_id);
    predict(context, verbs, ids, total).await
}

async fn predict(
    context: &mut Context<'_>,
    verbs: [(ActionKey, &dyn AnyVerb); 3],
    ids: impl Iterator<Item = Uuid>,
    total: u64,
) -> Result<KeyOutlooks> {
    let ids: Vec<Uuid> = ids.take(MAX_PREDICTED).collect();

    let mut outlooks = KeyOutlooks::new();
    for (key, verb) in verbs {
        let assess = async |tx: &mut ReadTx<'_>| {
            tx.set_timeout(STATEMENT_TIMEOUT).await?;
            Assessment::predict(tx, verb, &ids).await
        };

        let outlook = match context.store.read(assess).await {
            Ok(assessment) => describe(&assessment, verb.action(), total),
            Err(error) => match error.status() {
                ExitStatus::Unavailable => return Err(error),
                ExitStatus::Timeout => None,
                _ => Some(KeyOutlook::Refused(as_sentence(&error.to_string()))),
            },
        };
        outlooks.extend(outlook.map(|outlook| (key, outlook)));
    }
    Ok(outlooks)
}

/// Sums up the assessment of some of `total` items. Returns `None` if that can't tell whether the
/// key works.
fn describe(assessment: &Assessment, action: ChangeAction, total: u64) -> Option<KeyOutlook> {
    let changed = match action {
        ChangeAction::Promote => "moved to the dead letters",
        ChangeAction::Retry => "retried",
        ChangeAction::Hold => "put on hold",
        other => other.past_tense(),
    };
    let judged = assessment.member_count;
    let possible = assessment.ready_if_confirmed();
    let at_risk = assessment.offer.count;

    let refusal = match &assessment.skips.list()[..] {
        [] => None,
        [only] => Some(only.sentences.join(" ")),
        _ => Some("The reasons differ.".to_owned()),
    };

    if possible == 0 {
        if judged < total {
            return None;
        }
        let reason = refusal?;
        let reason = match total {
            1 => reason,
            _ => format!("All {total} would be skipped. {reason}"),
        };
        return Some(describe_refusal(assessment, reason));
    }

    let safe = possible - at_risk;
    let whole = if judged < total {
        format!("a sample of {judged}")
    } else {
        total.to_string()
    };

    let mut sentences = Sentences::default();
    match (total, safe, at_risk) {
        (1, _, 0) => sentences.push(format!("It can be {changed}.")),
        (1, ..) => sentences.push("It may arrive after newer messages of its stream."),
        _ if safe == total => sentences.push(format!("All can be {changed}.")),
        _ if at_risk == total => {
            sentences.push("All may arrive after newer messages of their streams.");
        }
        (_, 0, _) => sentences.push(format!(
            "{at_risk} of {whole} can be {changed}, but may arrive after newer messages."
        )),
        _ => {
            let in_order = if at_risk > 0 { " in order" } else { "" };
            sentences.push(format!("{safe} of {whole} can be {changed}{in_order}."));
            if at_risk > 0 {
                sentences.push(format!("{at_risk} may arrive after newer messages."));
            }
        }
    }

    match (refusal, judged - possible) {
        (Some(reason), count @ 1..) => {
            sentences.push(format!("{count} would be skipped. {reason}"));
        }
        _ if total == 1 => {
            let item = assessment.items.first()?;
            sentences.push(&item.message);
            sentences.extend(
                item.warnings
                    .iter()
                    .flat_map(|warning| warning.about_one.iter()),
            );
        }
        _ => sentences.push(match action {
            ChangeAction::Hold | ChangeAction::Promote => {
                "They stay on hold until you replay them or give them up."
            }
            ChangeAction::GiveUp => "They will never run.",
            _ => "",
        }),
    }

    Some(if judged == total && possible < total {
        KeyOutlook::WorksOnSome(possible, sentences.to_string())
    } else {
        KeyOutlook::Works(sentences.to_string())
    })
}

/// Classifies a change of which every item is refused.
fn describe_refusal(assessment: &Assessment, reason: String) -> KeyOutlook {
    let mut codes = assessment.items.iter().map(|item| item.objection_code());
    if codes.all(|code| code == Some(ObjectionCode::SagaClosed)) {
        let reason = match assessment.member_count {
            1 => "Its saga has ended or is being undone.",
            _ => "Their sagas have ended or are being undone.",
        };
        KeyOutlook::SagaIsClosed(reason.to_owned())
    } else if assessment.requirements().ready_with_flags.is_empty() {
        KeyOutlook::Refused(reason)
    } else {
        KeyOutlook::NeedsOverride(reason)
    }
}

/// Predicts a compensation as far as that is possible without asking the participants.
pub async fn for_saga(
    context: &mut Context<'_>,
    listed: &ListedSaga,
) -> Result<(ActionKey, KeyOutlook)> {
    const REPEAT_HINT: &str = "Use --again to compensate it anyway.";

    let ListedSaga { definition, stuck } = listed;
    let name = &definition.name;
    let history = RepairHistory::fetch(context, definition, &stuck.saga.saga_id).await?;
    let mut repairs = history.repairs.iter().rev();
    let earlier = repairs.find(|repair| repair.next_step() != NextRepairStep::Retry);

    let outlook = match earlier {
        _ if definition.compensate.is_none() => KeyOutlook::Refused(format!(
            "The configuration has no [saga.{name}.compensate]."
        )),
        _ if definition.probes.is_empty() => {
            KeyOutlook::Refused(format!("[saga.{name}] has no probe to confirm the result."))
        }
        Some(earlier) if earlier.next_step() == NextRepairStep::Probe => {
            KeyOutlook::Works(format!(
                "This asks the participants whether the repair by {} took effect.",
                earlier.actor
            ))
        }
        Some(earlier) => KeyOutlook::NeedsOverride(format!(
            "{} ran a {} that {}. {REPEAT_HINT}",
            earlier.actor,
            earlier.repair.noun(),
            earlier.result().state.predicate()
        )),
        None if stuck.status == SagaStatus::Compensating => {
            KeyOutlook::NeedsOverride(format!("The service is compensating it. {REPEAT_HINT}"))
        }
        None => KeyOutlook::Works(
            "This asks the participants which steps took effect, and undoes those.".to_owned(),
        ),
    };
    Ok((ActionKey::Compensate, outlook))
}

pub fn for_sagas(sagas: &[&ListedSaga]) -> (ActionKey, KeyOutlook) {
    let is_automatic = |saga: &&ListedSaga| {
        let policy = saga.definition.repair;
        policy.is_some_and(|policy| policy != RepairPolicy::Human)
    };

    let outlook = if sagas.iter().all(is_automatic) {
        KeyOutlook::Works(format!(
            "This asks the participants about {}, and then completes or compensates each by the \
             configured policy.",
            counted(sagas.len(), "saga", "sagas")
        ))
    } else {
        KeyOutlook::Refused("The policy requires a manual repair. Select one saga.".to_owned())
    };
    (ActionKey::Compensate, outlook)
}

/// Offers a repair only if `finding show` suggests the same.
pub fn for_finding(remedy: Option<&ViolationRemedy>) -> Option<(ActionKey, KeyOutlook)> {
    let remedy = remedy?;
    let outlook = if remedy.command.outline()?.command == CommandId::Reconcile {
        KeyOutlook::Works(
            "This completes or compensates its saga by the configured policy.".to_owned(),
        )
    } else {
        KeyOutlook::Refused(format!("Run {} to {}.", remedy.command, remedy.purpose))
    };
    Some((ActionKey::Compensate, outlook))
}

pub async fn for_operation(
    context: &mut Context<'_>,
    operation: &OperationProgress,
) -> Result<KeyOutlooks> {
    let read = async |tx: &mut ReadTx<'_>| {
        let role = privileges::fetch_current_role(tx).await?;
        Ok((role, tx.capabilities().is_requester))
    };
    let (role, is_requester) = context.store.read(read).await?;
    let is_own = role == operation.database_role;
    let is_active = operation.wait.is_some() || operation.is_busy;
    let works = |effect: &str| KeyOutlook::Works(effect.to_owned());
    let refused = |reason: &str| KeyOutlook::Refused(reason.to_owned());

    let run = if operation.awaits {
        refused("It needs an approval first.")
    } else if is_active {
        refused("It is already running.")
    } else if is_requester && !is_own && !operation.is_in_effect {
        refused("A requester can only continue their own operations.")
    } else if operation.is_in_effect {
        works("This asks the participants again whether the repair took effect.")
    } else {
        works("This continues with the items that are left.")
    };
    let approve = if is_own {
        refused("You can't approve a plan of your own role.")
    } else {
        works("This shows the plan, and lets its planner apply it.")
    };
    let abandon = if operation.is_in_effect {
        refused("The repair may already have taken effect, so it can only be resumed.")
    } else {
        works("The items that are left stay as they are.")
    };

    Ok(KeyOutlooks::from([
        (ActionKey::Run, run),
        (ActionKey::Approve, approve),
        (ActionKey::Abandon, abandon),
    ]))
}
