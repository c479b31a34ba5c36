//! The stops that an undo ends, and the holds that it makes.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::plan::UndoItem;
use super::{UndoPurpose, UndoSettings};
use crate::changes::verbs::guards::handover;
use crate::changes::verbs::work_rows::suggest_command;
use crate::domain::change::{ChangeAction, PlannedItem};
use crate::domain::dead_letter::NextRecovery;
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::postponement::PostponementKind;
use crate::domain::replay::late_types::LateTypes;
use crate::domain::replay::order::LaterRan;
use crate::domain::status::Disposition;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::service::dead_letters::{self, ResolvedLetter};
use crate::store::service::messages::rerun;
use crate::store::service::work_rows::parks::ScheduleHistory;
use crate::store::service::writes::dispositions::{self, OperatorDecision, OperatorNote};
use crate::store::{AuditedTx, ReadTx};

/// Finds the hold, park or promotion that the undo of each item ends.
pub(super) async fn find_ended(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<UndoItem>],
    settings: UndoSettings,
) -> Result<()> {
    match settings.action {
        ChangeAction::Park => find_ended_parks(tx, planned, settings.operation).await,
        ChangeAction::Hold | ChangeAction::Promote => find_ended_holds(tx, planned).await,
        _ => Ok(()),
    }
}

async fn find_ended_parks(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<UndoItem>],
    operation: Uuid,
) -> Result<()> {
    let facts = planned.iter().filter_map(|item| item.facts.as_ref());
    let ids = Vec::from_iter(facts.map(|facts| facts.recorded.message_id));
    let history = ScheduleHistory::fetch(tx, &ids).await?;

    for item in planned {
        let Some(facts) = &mut item.facts else {
            continue;
        };
        let Some(row) = &facts.recorded.row_before else {
            continue;
        };

        let is_only_moved = facts.row_exists
            && item
                .objections
                .iter()
                .all(|it| it.code == ObjectionCode::MovedOn);
        if is_only_moved && history.is_park_entangled(row, operation, tx.now()) {
            let unpark = suggest_command("unpark", row.message_id, None);
            let message =
                format!("Someone else has parked it too. To end only your own park, run {unpark}.");
            let many = "Someone else has parked them too, so use `unpark` to end your own parks.";
            item.objections =
                vec![Objection::new(ObjectionCode::MovedOn, message).with_plural(many)];
        } else if item.objections.is_empty() {
            facts.ended_postponement = history.made_by(row, operation);
        }
    }
    Ok(())
}

async fn find_ended_holds(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<UndoItem>],
) -> Result<()> {
    let ids = Vec::from_iter(planned.iter().filter_map(PlannedItem::dead_letter_id));
    let mut last = BTreeMap::new();
    let mut with_second_stop = BTreeSet::new();
    for (id, is_last, postponement) in dead_letters::fetch_postponement_layers(tx, &ids).await? {
        if is_last {
            last.insert(id, postponement.0);
        } else if postponement.kind.is_stop() {
            with_second_stop.insert(id);
        }
    }

    for item in planned {
        let (Some(id), Some(facts)) = (item.dead_letter_id(), &mut item.facts) else {
            continue;
        };
        facts.ended_postponement = last.remove(&id);
        let is_held = facts
            .ended_postponement
            .as_ref()
            .is_some_and(|it| it.kind == PostponementKind::Held);

        if let [objection] = &mut item.objections[..]
            && objection.code == ObjectionCode::MovedOn
            && (is_held || with_second_stop.contains(&id))
        {
            let unhold = command!("dlq unhold {id}");
            let message = format!(
                "It has changed since, and is on hold. To end only your own hold, run {unhold}."
            );
            let many =
                "They have changed since, and are on hold. Use `dlq unhold` to end your own holds.";
            *objection = Objection::new(ObjectionCode::MovedOn, message).with_plural(many);
        }
    }
    Ok(())
}

/// Decides which withdrawn messages return on hold. Refusing their undo would leave them in their
/// queues, but the service's retry must not get what no other change may hand to it.
///
/// `followed` has the ordinals of those that newer messages are waiting behind.
pub(super) async fn hold_if_hazardous(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<UndoItem>],
    followed: &BTreeSet<i32>,
    late_types: &LateTypes,
) -> Result<()> {
    let mut due = Vec::from_iter(planned);
    let may_be_retried = |facts: &UndoItem| facts.is_due || !facts.recorded.superseded.is_empty();
    due.retain(|item| {
        item.objections.is_empty() && item.facts.as_ref().is_some_and(may_be_retried)
    });
    let ids = Vec::from_iter(due.iter().filter_map(|item| item.dead_letter_id()));
    let letters = fetch_letters(tx, &ids).await?;
    let evidence = rerun::fetch_for_dead_letters(tx, ids).await?;
    let rules = tx.rules();

    for item in due {
        let (Some(id), Some(facts)) = (item.dead_letter_id(), &mut item.facts) else {
            continue;
        };
        let found = letters.get(&id);

        let may_be_late = match facts.recorded.later_ran {
            _ if followed.contains(&facts.recorded.ordinal) => true,
            Some(LaterRan::Yes | LaterRan::Leased) => true,
            Some(LaterRan::Unknown) => {
                found.is_none_or(|it| late_types.allow(&it.letter).is_none())
            }
            Some(LaterRan::No | LaterRan::Unordered) | None => false,
        };
        // If the service has deleted the dead letter, only the version tells about damage.
        let is_damaged = match found {
            Some(found) => handover::object_to_damage(rules, found).is_some(),
            None => !rules.follows_message && facts.table != WorkTable::Perspective,
        };
        let may_be_lost = evidence
            .get(&id)
            .is_some_and(|it| it.likely_loss.is_some() || !it.unchecked.is_empty());

        let hazard = match (is_damaged, may_be_lost, may_be_late) {
            (true, ..) => "damage",
            (_, true, _) => "lose",
            (.., true) => "reorder",
            _ => continue,
        };
        facts.returns_on_hold = true;
        item.effects.retain(|effect| !effect.is_risk());
        item.effects.push(Effect::risk(
            format!("Its dead letter is put on hold, because the service's retry could {hazard} it. Replay it with its id or --status on-hold."),
            format!("Their dead letters are put on hold, because the service's retry could {hazard} them. Replay them with --status on-hold."),
        ));
    }
    Ok(())
}

/// Lets a dead letter return on hold, and turns the objections to its retry into warnings.
pub(super) fn hold_instead(item: &mut PlannedItem<UndoItem>, overrides: &[&'static str]) {
    let Some(facts) = &mut item.facts else { return };
    facts.returns_on_hold = true;

    let hazards = std::mem::take(&mut item.objections).into_iter();
    let hazards = hazards.filter(|it| it.applies_despite(overrides));
    item.warnings.extend(hazards.map(|it| it.to_warning()));
    item.effects = vec![Effect::risk(
        "It returns on hold, because the service must not simply retry it.",
        "They return on hold, because the service must not simply retry them.",
    )];
}

/// Holds those of the restored dead letters that the service would retry. After an undo that someone
/// has asked for, their notes name it as a hold, so that it is the actor's own.
pub(super) async fn hold(
    tx: &mut AuditedTx<'_>,
    actor: &str,
    ids: &[Uuid],
    settings: UndoSettings,
) -> Result<()> {
    if ids.is_empty() {
        return Ok(());
    }

    let mut restored = fetch_letters(tx, ids).await?;
    restored.retain(|_, it| match it.letter.next_recovery {
        NextRecovery::Service(_) => true,
        // A campaign could release it.
        next => settings.action == ChangeAction::GiveUp && next.may_be_recovered(),
    });
    let letters = Vec::from_iter(restored.values().map(|it| (&it.letter, None)));
    let (text, disposition) = match settings.purpose {
        UndoPurpose::EndOfWaves => (
            format!("not sent by a replay: {}", tx.reason_with_ticket()),
            Disposition::NONE,
        ),
        _ => (
            format!("{}: {}", ChangeAction::Hold.name(), tx.summary()),
            Disposition::HOLD_INDEFINITELY,
        ),
    };
    let note = OperatorNote {
        actor: actor.to_owned(),
        text,
        ..OperatorNote::default()
    };
    dispositions::decide(tx, OperatorDecision::Hold, &letters, disposition, &note).await?;
    Ok(())
}

async fn fetch_letters(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, ResolvedLetter>> {
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }
    let matches = dead_letters::resolve_ids(tx, ids).await?.into_values();
    let letters = matches.flat_map(|matches| matches.resolved);
    Ok(letters.map(|it| (it.letter.dead_letter_id, it)).collect())
}
