//! Checks whether a dead letter that is returned without a replay would run out of order.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::changes::verbs::replay::StreamOrder;
use crate::domain::change::PlannedItem;
use crate::domain::replay::earlier::{RequeueBatch, RequeueTime, follower_objection};
use crate::domain::replay::order::LaterRan;
use crate::domain::rerun::{RerunRoute, StreamPurge, out_of_order_objection, purged_objection};
use crate::error::Result;
use crate::flags::recorded::overrides;
use crate::store::ReadTx;
use crate::store::service::dead_letters::replay_owners::{self, ReplayCandidates};
use crate::store::service::messages::rerun;

overrides! {
    // Flags of verbs that make a message runnable.
    #[command(next_help_heading = "Guards")]
    pub struct RerunGuard {
        /// Include messages that have probably run already
        again = "again",
        /// Include messages that would run before an earlier dead letter of their stream, or after
        /// newer messages
        allow_out_of_order = "allow-out-of-order",
        /// Include messages if nothing shows whether newer ones of their stream have already run
        allow_unknown_order = "allow-unknown-order",
        /// Include messages that the service's retry would damage, whose receptors would be
        /// skipped, or that the broker could lose
        allow_lossy = "allow-lossy",
        /// Include messages of sagas that have ended or were compensated
        include_closed_sagas = "include-closed-sagas",
    }
}

/// What [`check_order`] has read, for the checks that follow it.
#[derive(Default)]
pub struct MessageHistory {
    /// All dead letters of the messages.
    pub letters: ReplayCandidates,
    /// The dead letters of unstored events that have later ones waiting in the inbox.
    pub followed_by_events: BTreeSet<Uuid>,
}

/// Checks the order of the dead letters that `dead_letter_id_of` picks from the items.
///
/// `requeue` gives the time at which an item's message returns. If that is `None`, an earlier dead
/// letter of the same stream only causes a warning.
pub async fn check_order<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
    route: RerunRoute,
    requeue: impl Fn(&PlannedItem<F>) -> Option<RequeueTime>,
    dead_letter_id_of: impl Fn(&PlannedItem<F>) -> Option<Uuid>,
) -> Result<MessageHistory> {
    let ids: Vec<Uuid> = planned.iter().filter_map(&dead_letter_id_of).collect();
    if ids.is_empty() {
        return Ok(MessageHistory::default());
    }

    let letters = replay_owners::find(tx, &ids).await?;
    let order = StreamOrder::read(tx, &letters, &ids).await?;
    let batch_entry = |item: &PlannedItem<F>| {
        let time = requeue(item).unwrap_or(RequeueTime::Now);
        Some((dead_letter_id_of(item)?, time))
    };
    let batch: RequeueBatch = planned.iter().filter_map(batch_entry).collect();
    let is_followed = |id: &Uuid| order.is_later_event_waiting(*id);
    let followed_by_events = ids.iter().copied().filter(is_followed).collect();

    for item in planned {
        let Some(id) = dead_letter_id_of(item) else {
            continue;
        };
        let later_ran = match route {
            RerunRoute::InPlace => order.later_ran_since_promotion(id),
            RerunRoute::Replay | RerunRoute::Recovery => order.later_ran(id),
        };
        let Some((later, explanation)) = later_ran else {
            continue;
        };
        let requeue = requeue(item);
        // If the service has no retry left, only what is certain is a reason to refuse.
        if later != LaterRan::Unknown || requeue != Some(RequeueTime::Never) {
            item.objections
                .extend(out_of_order_objection(later, &explanation));
        }

        let earlier = order.object_to_earlier_dead_letters(id, &batch);
        if requeue.is_some() {
            item.objections.extend(earlier);
        } else if let Some(earlier) = earlier.and_then(|objection| objection.lapses_with)
            && !batch.contains_key(&earlier)
        {
            item.warnings.push(
                follower_objection(earlier)
                    .with_plural(
                        "They could run before earlier messages that are still dead letters.",
                    )
                    .to_warning(),
            );
        }

        if route == RerunRoute::InPlace && requeue.is_some() {
            item.objections.extend(order.object_to_earlier_requeued(id));
        }
    }

    Ok(MessageHistory {
        letters,
        followed_by_events,
    })
}

/// Refuses the items of purged streams, for changes that would store a copy of their messages.
pub async fn refuse_purged<F>(tx: &mut ReadTx<'_>, planned: &mut [PlannedItem<F>]) -> Result<()> {
    let stream = |item: &PlannedItem<F>| item.target.as_ref()?.stream_id;
    let purged_at =
        rerun::fetch_purge_times(tx, planned.iter().filter_map(stream).collect()).await?;
    for item in planned {
        if let Some(stream_id) = stream(item)
            && let Some(&at) = purged_at.get(&stream_id)
        {
            item.objections
                .insert(0, purged_objection(StreamPurge { stream_id, at }));
        }
    }
    Ok(())
}

/// Like [`refuse_purged`], and also refuses the items if this role can't see the purges.
pub async fn refuse_unless_unpurged<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
) -> Result<()> {
    let Some(guard) = rerun::find_unchecked_purges(tx) else {
        return refuse_purged(tx, planned).await;
    };

    for item in planned {
        if item
            .target
            .as_ref()
            .is_some_and(|target| target.stream_id.is_some())
        {
            item.objections.push(guard.objection());
        }
    }
    Ok(())
}
