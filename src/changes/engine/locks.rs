//! The locks of a change, and items whose rows are locked by other sessions.
//!
//! A brief lock must not make a change skip a message, or let the followers of that message
//! overtake it.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::domain::change::{ItemTarget, PlannedItem};
use crate::domain::objection::{Objection, ObjectionCode};

/// The policy for an item whose row is locked by another session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnLocked {
    /// Wait for the lock if there is a single item, and refuse otherwise. Used for a few named ids.
    Wait,
    /// Refuse the item. Used when the lock has lasted too long, or for a selection that was
    /// confirmed at a prompt.
    Refuse,
    /// Leave the item and its followers pending for a later chunk.
    Defer,
}

/// The result of [`Verb::lock`](crate::changes::Verb::lock).
#[derive(Debug)]
pub struct Locks {
    /// The locked rows, as [`Verb::rows_to_lock`](crate::changes::Verb::rows_to_lock) names them.
    pub rows: BTreeSet<Uuid>,
    /// The row that each id named before it was locked, in order. Empty if there was no lookup.
    pub targets: Vec<Option<ItemTarget>>,
}

impl Locks {
    /// Records the locked rows and the result of looking up each id. If a row vanishes before the
    /// plan, its item is refused as `gone`.
    pub fn new<F>(rows: BTreeSet<Uuid>, looked_up: Vec<PlannedItem<F>>) -> Self {
        Self {
            rows,
            targets: looked_up.into_iter().map(|item| item.target).collect(),
        }
    }

    /// Records rows that were locked without a lookup. A vanished row then looks like one that
    /// never existed.
    pub fn without_lookup(rows: BTreeSet<Uuid>) -> Self {
        Self {
            rows,
            targets: Vec::new(),
        }
    }
}

pub fn objection(message: &str) -> Objection {
    Objection::new(ObjectionCode::Locked, message)
}

/// Objects to the followers of locked items, so that they cannot overtake those items. Returns the
/// indexes of the locked items and their followers.
pub(super) fn hold_back_followers<F>(planned: &mut [PlannedItem<F>]) -> BTreeSet<usize> {
    let mut held_back = BTreeSet::new();
    let mut blocked_streams = BTreeSet::new();
    for (index, item) in planned.iter_mut().enumerate() {
        let stream = item.target.as_ref().and_then(|target| target.stream_id);
        let is_locked = item.has_objection(ObjectionCode::Locked);
        let is_follower = stream.is_some_and(|stream| blocked_streams.contains(&stream));
        if !is_locked && !is_follower {
            continue;
        }

        if !is_locked {
            item.objections.push(objection(
                "an earlier row in its stream is locked by another session",
            ));
        }
        held_back.insert(index);
        blocked_streams.extend(stream);
    }

    held_back
}
