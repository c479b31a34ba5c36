//! The hazards that depend on how a message returns: its order, its owner, a second run from
//! another dead letter, and damage by the service's retry.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::{Release, RunnableMessage, list_without_evidence};
use crate::changes::Verb;
use crate::changes::verbs::guards::handover::{self, Handover, SecondRuns};
use crate::changes::verbs::replay::{StreamOrder, waves};
use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::release::Rules;
use crate::domain::replay::earlier::{
    RequeueBatch, RequeueTime, follower_objection, unsent_letters_objection,
};
use crate::domain::replay::order::LaterRan;
use crate::domain::replay::ownership::DeadLetterOwner;
use crate::domain::rerun::{
    ALLOW_OUT_OF_ORDER, MessageSource, RerunRoute, damaging_retry_objection, out_of_order_objection,
};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::dead_letters::{self, ResolvedLetter, replay_order, replay_owners};
use crate::store::service::messages::rerun::evidence_queries;

/// How a change lets a message run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    /// A replay has to read the order and the owners to place its rows, so it judges them itself.
    Replay,
    /// A decision leaves a dead letter to the service's recovery.
    Handover(Handover),
    /// The service may recover it, but only because of an earlier decision or a later event.
    LaterRecovery,
    /// A dead letter is added, and the service will retry it. `way_out` says how to avoid that.
    NewDeadLetter {
        table: WorkTable,
        way_out: &'static str,
    },
    /// An undo gives a dead letter back to the service, perhaps with the older ones of its message.
    RestoredLetter { with_older: bool },
    /// An undo moves a dead letter back to the place of its row.
    RestoredRow {
        /// The row is too old for its arrival time, and gets a new one.
        is_renewed: bool,
        /// False for a repair, which must be able to release what it has held.
        awaits_earlier_letters: bool,
    },
    /// A work row keeps its place, and gets an earlier time.
    Rescheduled,
}

impl RunnableMessage<'_> {
    /// Who puts the message into its queue.
    pub(super) fn rerun_route(&self) -> RerunRoute {
        match (self.route, self.source) {
            (Route::Replay, _) => RerunRoute::Replay,
            (Route::RestoredRow { .. }, _) | (_, MessageSource::WorkRow(..)) => RerunRoute::InPlace,
            _ => RerunRoute::Recovery,
        }
    }
}

/// A dead letter that returns without a replay.
struct ReturningLetter {
    /// The position of its item.
    index: usize,
    route: Route,
    resolved: ResolvedLetter,
}

impl ReturningLetter {
    fn id(&self) -> Uuid {
        self.resolved.letter.dead_letter_id
    }

    /// When it is back in its queue, unless the change only restores what was true before.
    fn requeue_time(&self, rules: Rules) -> Option<RequeueTime> {
        match self.route {
            Route::Handover(handover) => Some(handover.requeue_time(rules, &self.resolved.letter)),
            Route::RestoredRow {
                awaits_earlier_letters: true,
                ..
            } => Some(RequeueTime::Now),
            _ => None,
        }
    }
}

pub(super) async fn check<V: Verb>(
    tx: &mut ReadTx<'_>,
    verb: &V,
    planned: &mut [PlannedItem<V::Facts>],
) -> Result<()> {
    let mut letters = Vec::new();
    let mut unread = Vec::new();
    let mut outbox_rows = Vec::new();
    for (index, item) in planned.iter_mut().enumerate() {
        let Some(message) = verb.makes_runnable(item) else {
            continue;
        };
        match (message.route, message.source) {
            _ if message.release == Release::Reopened => {}
            (Route::Replay | Route::LaterRecovery, _) => {}
            (Route::NewDeadLetter { table, way_out }, _) => {
                let objections = object_to_new_letter(tx.rules(), &message, table, way_out);
                item.objections.extend(objections);
            }
            (Route::Rescheduled, MessageSource::WorkRow(WorkTable::Outbox, id)) => {
                outbox_rows.push((index, id));
            }
            (Route::Rescheduled, _) => {}
            (route, source) => match message.letter {
                Some(resolved) => letters.push(ReturningLetter {
                    index,
                    route,
                    resolved: resolved.clone(),
                }),
                None => unread.push((index, route, source.id())),
            },
        }
    }

    let known_ids = letters.iter().map(ReturningLetter::id);
    let ids = Vec::from_iter(known_ids.chain(unread.iter().map(|(.., id)| *id)));
    if !ids.is_empty() {
        let mut queries = dead_letters::history_queries(tx, &ids);
        queries.extend(dead_letters::state_queries(&ids));
        queries.extend(evidence_queries(&list_without_evidence(verb, planned)));
        tx.prefetch("read the dead letters", queries).await;
    }

    letters.extend(fetch_letters(tx, unread).await?);
    check_letters(tx, planned, &letters).await?;
    waves::guard::check(tx, planned, &outbox_rows).await?;
    check_outbox_rows(tx, planned, &outbox_rows).await
}

async fn fetch_letters(
    tx: &mut ReadTx<'_>,
    unread: Vec<(usize, Route, Uuid)>,
) -> Result<Vec<ReturningLetter>> {
    if unread.is_empty() {
        return Ok(Vec::new());
    }

    let ids = Vec::from_iter(unread.iter().map(|(.., id)| *id));
    let mut matches = dead_letters::resolve_ids(tx, &ids).await?;
    let with_letter = |(index, route, id)| {
        let resolved = matches.remove(&id)?.resolved.pop()?;
        Some(ReturningLetter {
            index,
            route,
            resolved,
        })
    };
    Ok(unread.into_iter().filter_map(with_letter).collect())
}

fn object_to_new_letter(
    rules: Rules,
    message: &RunnableMessage<'_>,
    table: WorkTable,
    way_out: &str,
) -> Vec<Objection> {
    let loses_scope = false;
    let mut objections =
        Vec::from_iter(damaging_retry_objection(rules, table, loses_scope, way_out));
    if matches!(message.source, MessageSource::WorkRow(..)) && message.may_have_followers {
        let one = "The service would requeue it behind the newer messages of its stream.";
        let many = "The service would requeue them behind the newer messages of their streams.";
        objections.push(
            Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, one).with_plural(many),
        );
    }
    objections
}

async fn check_letters<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
    letters: &[ReturningLetter],
) -> Result<()> {
    if letters.is_empty() {
        return Ok(());
    }

    let rules = tx.rules();
    let ids = Vec::from_iter(letters.iter().map(ReturningLetter::id));
    let candidates = replay_owners::find(tx, &ids).await?;
    let order = StreamOrder::read(tx, &candidates, &ids).await?;
    let second_runs = SecondRuns::read(tx, candidates, ids).await?;

    let with_time =
        |it: &ReturningLetter| (it.id(), it.requeue_time(rules).unwrap_or(RequeueTime::Now));
    let batch: RequeueBatch = letters.iter().map(with_time).collect();
    let changed = planned.iter().filter_map(PlannedItem::dead_letter_id);
    let staying = BTreeSet::from_iter(changed.filter(|id| !batch.contains_key(id)));

    for letter in letters {
        let item = &mut planned[letter.index];
        check_order(item, letter, &order, &batch, rules);
        // A dead letter that is changed without returning would still be overtaken.
        for objection in &mut item.objections {
            objection.lapses_with.take_if(|id| staying.contains(id));
        }

        let resolved = &letter.resolved;
        match letter.route {
            Route::Handover(handover) => handover.check(item, resolved, &second_runs, rules),
            Route::RestoredLetter { with_older } => {
                let mut objections = second_runs.objections(resolved);
                objections.retain(|it| !with_older || it.code != ObjectionCode::OtherIncarnation);
                item.objections.extend(objections);
                if handover::is_retried(resolved) {
                    item.objections
                        .extend(handover::object_to_damage(rules, resolved));
                }
            }
            _ => {
                let objections = second_runs.objections(resolved).into_iter();
                item.objections
                    .extend(objections.filter(|it| it.code == ObjectionCode::RanSince));
            }
        }
    }
    Ok(())
}

fn check_order<F>(
    item: &mut PlannedItem<F>,
    letter: &ReturningLetter,
    order: &StreamOrder,
    batch: &RequeueBatch,
    rules: Rules,
) {
    let id = letter.id();
    let requeue = letter.requeue_time(rules);
    let later_ran = match letter.route {
        Route::RestoredRow { .. } => order.later_ran_since_promotion(id),
        _ => order.later_ran(id),
    };
    let Some((later, explanation)) = later_ran else {
        return;
    };

    // An undo only restores a doubt, and without a retry left nothing comes of one.
    let weighs_doubt =
        matches!(letter.route, Route::Handover(_)) && requeue != Some(RequeueTime::Never);
    if later != LaterRan::Unknown || weighs_doubt {
        item.objections
            .extend(out_of_order_objection(later, &explanation));
    }

    let earlier = order.object_to_earlier_dead_letters(id, batch);
    if requeue.is_some() {
        item.objections.extend(earlier);
    } else if let Some(earlier) = earlier.and_then(|objection| objection.lapses_with)
        && !batch.contains_key(&earlier)
    {
        let many = "They could run before earlier messages that are still dead letters.";
        item.warnings
            .push(follower_objection(earlier).with_plural(many).to_warning());
    }

    if let Route::RestoredRow { is_renewed, .. } = letter.route {
        if requeue.is_some() {
            item.objections.extend(order.object_to_earlier_requeued(id));
        }
        if is_renewed && order.is_later_event_waiting(id) {
            item.objections.push(renewed_row_objection(id));
        }
    }
}

fn renewed_row_objection(dead_letter_id: Uuid) -> Objection {
    let message = format!(
        "It is too old to get its arrival time back, and would be stored after the newer events \
         that wait in its stream. {} says whether to replay it instead.",
        command!("dlq show {dead_letter_id}")
    );
    Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, message)
        .with_plural("They would run after newer messages that are waiting.")
}

/// Objects to the outbox rows that would overtake a dead letter which can still go in order. `rows`
/// has the position of each item, and its message.
async fn check_outbox_rows<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
    rows: &[(usize, Uuid)],
) -> Result<()> {
    let messages = Vec::from_iter(rows.iter().map(|(_, id)| *id));
    let ahead: BTreeMap<Uuid, Vec<Uuid>> = replay_order::find_letters_ahead(tx, &messages).await?;
    let ids = Vec::from_iter(BTreeSet::from_iter(ahead.values().flatten().copied()));
    if ids.is_empty() {
        return Ok(());
    }

    let lookup = replay_owners::find(tx, &ids).await?;
    let order = StreamOrder::read(tx, &lookup, &ids).await?;
    let can_go_in_order = |id: &Uuid| {
        let mut of_message = lookup.for_message(*id).iter();
        let is_foreign = of_message
            .any(|it| it.letter.dead_letter_id == *id && it.owner == DeadLetterOwner::Foreign);
        !is_foreign
            && order
                .later_ran(*id)
                .is_some_and(|(ran, _)| ran != LaterRan::Yes)
    };

    for (index, message) in rows {
        let letters = ahead.get(message).into_iter().flatten().copied();
        let letters = Vec::from_iter(letters.filter(can_go_in_order));
        planned[*index]
            .objections
            .extend(unsent_letters_objection(&letters));
    }
    Ok(())
}
