//! Previews what each key would do. For messages and dead letters, it asks the verb that the key's
//! command uses, so the two can't disagree.

use std::collections::BTreeMap;
use std::time::Duration;

use uuid::Uuid;

use crate::base::sentences::{Sentences, as_sentence};
use crate::base::text::counted;
use crate::changes::ConfiguredGuards;
use crate::changes::engine::any_verb::AnyVerb;
use crate::changes::engine::preview::Preview;
use crate::changes::report::wording::ActionWording;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::dead_letters::give_up::GiveUpVerb;
use crate::changes::verbs::dead_letters::hold::HoldVerb;
use crate::changes::verbs::guards::flags::OwnerGuard;
use crate::changes::verbs::replay::{ReplayOptions, ReplayVerb};
use crate::changes::verbs::work_rows::WorkRowGuardArgs;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::park::{ParkVerb, ResetFlag};
use crate::changes::verbs::work_rows::promote::{PromoteOptions, PromoteVerb};
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::retry::RetryVerb;
use crate::changes::verbs::work_rows::unpark::UnparkVerb;
use crate::domain::advice::Hazard;
use crate::domain::change::{ChangeAction, ItemOutcome};
use crate::domain::invariant::{RepairPolicy, ViolationRemedy};
use crate::domain::objection::ObjectionCode;
use crate::domain::saga::SagaStatus;
use crate::domain::saga::repair::NextRepairStep;
use crate::domain::stop::Releaser;
use crate::error::{ExitStatus, Result};
use crate::flags::time::FutureTime;
use crate::invocation::CommandId;
use crate::sagas::repair::RepairHistory;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::OperationProgress;
use crate::store::service::schema::privileges;
use crate::triage::screen::model::action::{ActionKey, are_all_parked, common_table};
use crate::triage::screen::model::facts::{KeyPreview, SelectionFacts};
use crate::triage::screen::model::item::{ListedLetter, ListedSaga, QueuedMessage};

/// How many items of a larger selection are previewed.
pub const MAX_PREVIEWED: usize = 100;
/// The timeout of each statement. It is short, because the user only moved the cursor.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(2);

pub type KeyPreviews = BTreeMap<ActionKey, KeyPreview>;

pub async fn add_for_messages(
    context: &mut Context<'_>,
    messages: &[&QueuedMessage],
    facts: &mut SelectionFacts,
) -> Result<()> {
    let guards = || WorkRowGuardArgs::default().with_table(common_table(messages));
    let retention = RetentionFlag::default();

    let retry = RetryVerb::new(
        FutureTime::none(),
        AttemptLimitArgs::default(),
        retention,
        guards(),
    );
    let author = NoteAuthor::with_reason(context)?;
    let promote = PromoteVerb::new(author, PromoteOptions::default(), guards());
    let park = ParkVerb::new(
        Releaser::own(context.operator()?),
        FutureTime::none(),
        retention,
        ResetFlag::default(),
        guards(),
    );

    let unpark = UnparkVerb::new(
        Releaser::own(context.operator()?),
        AttemptLimitArgs::default(),
        retention,
        guards(),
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
    add_previews(context, verbs, ids, messages.len() as u64, facts).await
}

/// Previews the keys for `total` dead letters, of which `letters` are known.
pub async fn add_for_dead_letters(
    context: &mut Context<'_>,
    letters: &[&ListedLetter],
    total: u64,
    facts: &mut SelectionFacts,
) -> Result<()> {
    let replay = ReplayVerb::new(
        ReplayOptions::default().including_outage(),
        &context.settings,
    )?;
    let hold = HoldVerb::new(NoteAuthor::with_reason(context)?);
    let give_up = GiveUpVerb {
        skips_handed_over: false,
        guard: OwnerGuard::default(),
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
    add_previews(context, verbs, ids, total, facts).await
}

async fn add_previews(
    context: &mut Context<'_>,
    verbs: [(ActionKey, &dyn AnyVerb); 3],
    ids: impl Iterator<Item = Uuid>,
    total: u64,
    facts: &mut SelectionFacts,
) -> Result<()> {
    let ids: Vec<Uuid> = ids.take(MAX_PREVIEWED).collect();

    let mut guards = ConfiguredGuards::new(&context.settings, context.reader());
    // The key's dialog asks about other people's stops.
    guards.stops.includes_others = true;
    for (key, verb) in verbs {
        let read = async |tx: &mut ReadTx<'_>| {
            tx.set_timeout(STATEMENT_TIMEOUT).await?;
            Preview::for_prompt(tx, verb, &ids, &guards).await
        };

        let preview = match context.store.read(read).await {
            Ok(preview) => {
                if key == ActionKey::Run {
                    facts.hazard = find_hazard(&preview, total);
                }
                describe(&preview, verb.action(), total)
            }
            Err(error) => match error.status() {
                ExitStatus::Unavailable => return Err(error),
                ExitStatus::Timeout => None,
                _ => Some(KeyPreview::Refused(as_sentence(&error.to_string()))),
            },
        };
        facts.previews.extend(preview.map(|preview| (key, preview)));
    }
    Ok(())
}

/// Finds what stands in the way of all `total` items.
fn find_hazard(preview: &Preview, total: u64) -> Option<Hazard> {
    if preview.member_count < total || preview.ready_if_confirmed() > preview.offer.count {
        None
    } else if preview.offer.count > 0 {
        Some(Hazard::OrderUnknown)
    } else {
        let of_item = |item: &ItemOutcome| item.objections.iter().map(Hazard::of_objection).min();
        Hazard::of_all(preview.items.iter().map(of_item))
    }
}

/// Sums up the preview of some of `total` items. Returns `None` if that can't tell whether the
/// key works.
fn describe(preview: &Preview, action: ChangeAction, total: u64) -> Option<KeyPreview> {
    let changed = match action {
        ChangeAction::Promote => "moved to the dead letters",
        ChangeAction::Retry => "retried",
        ChangeAction::Hold => "put on hold",
        other => ActionWording::of(other).participle,
    };
    let checked = preview.member_count;
    let possible = preview.ready_if_confirmed();
    let at_risk = preview.offer.count;

    let refusal = match &preview.skips.list()[..] {
        [] => None,
        [only] => Some(only.sentences.join(" ")),
        _ => Some("The reasons differ.".to_owned()),
    };

    if possible == 0 {
        if checked < total {
            return None;
        }
        let reason = refusal?;
        let reason = match total {
            1 => reason,
            _ => format!("All {total} would be skipped. {reason}"),
        };
        return Some(describe_refusal(preview, reason));
    }

    let safe = possible - at_risk;
    if checked < total {
        // The counts of a sample would read like those of the whole problem.
        let sentence = format!("Press this key to see which can be {changed}.");
        return Some(KeyPreview::Works(sentence));
    }

    let mut sentences = Sentences::default();
    match (total, safe, at_risk) {
        (1, _, 0) => sentences.push(format!("It can be {changed}.")),
        (1, ..) => sentences.push("It may run after newer messages of its stream."),
        _ if safe == total => sentences.push(format!("All can be {changed}.")),
        _ if at_risk == total => {
            sentences.push("All may run after newer messages of their streams.");
        }
        (_, 0, _) => sentences.push(format!(
            "{at_risk} of {total} can be {changed}, but may run after newer messages."
        )),
        _ => {
            let in_order = if at_risk > 0 { " in order" } else { "" };
            sentences.push(format!("{safe} of {total} can be {changed}{in_order}."));
            if at_risk > 0 {
                sentences.push(format!("{at_risk} may run after newer messages."));
            }
        }
    }

    match (refusal, checked - possible) {
        (Some(reason), count @ 1..) => {
            sentences.push(format!("{count} would be skipped. {reason}"));
        }
        _ if total == 1 => {
            let item = preview.items.first()?;
            sentences.push(item.message());
            sentences.extend(
                item.warnings
                    .iter()
                    .flat_map(|warning| warning.about_one.iter()),
            );
        }
        _ => sentences.push(match action {
            ChangeAction::Hold | ChangeAction::Promote => {
                "They wait until you replay them or give them up."
            }
            ChangeAction::GiveUp => "They will never run.",
            _ => "",
        }),
    }

    Some(if possible < total {
        KeyPreview::WorksOnSome(possible, sentences.to_string())
    } else {
        KeyPreview::Works(sentences.to_string())
    })
}

/// Classifies a change of which every item is refused.
fn describe_refusal(preview: &Preview, reason: String) -> KeyPreview {
    let mut codes = preview.items.iter().map(|item| item.objection_code());
    if codes.all(|code| code == Some(ObjectionCode::SagaClosed)) {
        let reason = match preview.member_count {
            1 => "Its saga has ended or was compensated.",
            _ => "Their sagas have ended or were compensated.",
        };
        KeyPreview::SagaIsClosed(reason.to_owned())
    } else if preview.requirements().ready_with_flags.is_empty() {
        KeyPreview::Refused(reason)
    } else {
        KeyPreview::NeedsOverride(reason)
    }
}

/// Previews a compensation as far as that is possible without asking the participants.
pub async fn for_saga(
    context: &mut Context<'_>,
    listed: &ListedSaga,
) -> Result<(ActionKey, KeyPreview)> {
    const REPEAT_HINT: &str = "Use --again to compensate it anyway.";

    let ListedSaga { definition, stuck } = listed;
    let name = &definition.name;
    let history = RepairHistory::fetch(context, definition, &stuck.saga.saga_id).await?;
    let mut repairs = history.repairs.iter().rev();
    let earlier = repairs.find(|repair| repair.next_step() != NextRepairStep::Retry);

    let preview = match earlier {
        _ if definition.compensate.is_none() => KeyPreview::Refused(format!(
            "The configuration has no [saga.{name}.compensate]."
        )),
        _ if definition.probes.is_empty() => {
            KeyPreview::Refused(format!("[saga.{name}] has no probe to confirm the result."))
        }
        Some(earlier) if earlier.next_step() == NextRepairStep::Probe => {
            KeyPreview::Works(format!(
                "This asks the participants whether the repair by {} took effect.",
                earlier.actor
            ))
        }
        Some(earlier) => KeyPreview::NeedsOverride(format!(
            "{} ran a {} that {}. {REPEAT_HINT}",
            earlier.actor,
            earlier.repair.noun(),
            earlier.result().state.predicate()
        )),
        None if stuck.status == SagaStatus::Compensating => {
            KeyPreview::NeedsOverride(format!("The service is compensating it. {REPEAT_HINT}"))
        }
        None => KeyPreview::Works(
            "This asks the participants which steps took effect, and undoes those.".to_owned(),
        ),
    };
    Ok((ActionKey::Compensate, preview))
}

pub fn for_sagas(sagas: &[&ListedSaga]) -> (ActionKey, KeyPreview) {
    let is_automatic = |saga: &&ListedSaga| {
        let policy = saga.definition.repair;
        policy.is_some_and(|policy| policy != RepairPolicy::Human)
    };

    let preview = if sagas.iter().all(is_automatic) {
        KeyPreview::Works(format!(
            "This asks the participants about {}, and then completes or compensates each by the \
             configured policy.",
            counted(sagas.len(), "saga", "sagas")
        ))
    } else {
        KeyPreview::Refused("The policy requires a manual repair. Select one saga.".to_owned())
    };
    (ActionKey::Compensate, preview)
}

/// Offers a repair only if `finding show` suggests the same.
pub fn for_finding(remedy: Option<&ViolationRemedy>) -> Option<(ActionKey, KeyPreview)> {
    let remedy = remedy?;
    let preview = if remedy.command.outline()?.command == CommandId::Reconcile {
        KeyPreview::Works(
            "This completes or compensates its saga by the configured policy.".to_owned(),
        )
    } else {
        KeyPreview::Refused(format!("Run {} to {}.", remedy.command, remedy.purpose))
    };
    Some((ActionKey::Compensate, preview))
}

pub async fn for_operation(
    context: &mut Context<'_>,
    operation: &OperationProgress,
) -> Result<KeyPreviews> {
    let read = async |tx: &mut ReadTx<'_>| {
        let role = privileges::fetch_current_role(tx).await?;
        Ok((role, tx.capabilities().is_requester))
    };
    let (role, is_requester) = context.store.read(read).await?;
    let is_own = role == operation.database_role;
    let is_active = operation.wait.is_some() || operation.is_busy;
    let works = |effect: &str| KeyPreview::Works(effect.to_owned());
    let refused = |reason: &str| KeyPreview::Refused(reason.to_owned());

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

    Ok(KeyPreviews::from([
        (ActionKey::Run, run),
        (ActionKey::Approve, approve),
        (ActionKey::Abandon, abandon),
    ]))
}
