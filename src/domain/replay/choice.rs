//! Resolves an id to the dead letter to replay, and finds the other dead letters of the same
//! message.

use std::collections::BTreeSet;
use std::rc::Rc;

use uuid::Uuid;

use super::ownership::DeadLetterOwner;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::release::Rules;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::{SourceTable, WorkTable};

/// A dead letter, and which service it belongs to.
#[derive(Clone, Debug)]
pub struct DeadLetterCandidate {
    /// The dead letter, without its error text.
    pub letter: Rc<DeadLetter>,
    pub owner: DeadLetterOwner,
    /// The evidence for `owner`.
    pub owner_evidence: String,
    /// The services that may own it, but that this role can't read.
    pub unreadable_services: Vec<String>,
    /// Schemas that have the same dead letter, unrecovered.
    pub schemas_with_copy: Vec<String>,
    /// The service no longer recovers this dead letter, because the message has a newer one.
    pub is_superseded: bool,
}

impl DeadLetterCandidate {
    /// Whether the dead letter is superseded or given up, so that replaying it takes an override.
    fn is_closed(&self) -> bool {
        self.is_superseded || is_given_up(&self.letter)
    }

    /// Whether this is another dead letter of the same message that would return to the same table,
    /// and that is not known to belong to another service.
    fn is_sibling_of(&self, letter: &DeadLetter) -> bool {
        self.letter.source_id == letter.source_id
            && self.letter.dead_letter_id != letter.dead_letter_id
            && self.owner != DeadLetterOwner::Foreign
            && replay_table(&self.letter) == replay_table(letter)
    }
}

/// The dead letter that an id resolves to, and the other dead letters of its message.
#[derive(Clone, Debug)]
pub struct DeadLetterChoice {
    pub chosen: DeadLetterCandidate,
    /// Unrecovered dead letters from different source tables that the id could equally mean.
    pub ambiguous: Vec<Rc<DeadLetter>>,
    /// Other unrecovered dead letters that the service could put into the same table, now or once
    /// they are released.
    pub other_open: Vec<DeadLetterCandidate>,
    /// Other unrecovered dead letters that were given up or held. Those that the service replaced
    /// are left out, because every message that has died twice has one.
    pub closed: Vec<Rc<DeadLetter>>,
    /// A newer unrecovered dead letter of the same message, from the table that this one came from
    /// or returns to.
    pub newer_id: Option<Uuid>,
    /// Another dead letter from which the message was requeued after this one failed.
    pub recovered_since: Option<Uuid>,
}

/// Whether the service or an operator could still requeue the dead letter.
pub fn is_unrecovered(letter: &DeadLetter) -> bool {
    letter.recovered_at.is_none() && letter.recovery_status != RecoveryStatus::RECOVERED
}

/// Whether its message was sent, and so may have been lost by the broker (facts §18.9).
pub fn can_be_resent(letter: &DeadLetter) -> bool {
    !is_unrecovered(letter) && replay_table(letter) == Some(WorkTable::Outbox)
}

/// The work table that a replay writes to, or `None` if the source table is unknown.
pub fn replay_table(letter: &DeadLetter) -> Option<WorkTable> {
    letter.source_table.known().map(SourceTable::replay_table)
}

/// Whether only the service can requeue the message (facts §3.1).
pub fn needs_service_to_requeue(rules: Rules, letter: &DeadLetter) -> bool {
    rules.follows_message && replay_table(letter) == Some(WorkTable::Inbox)
}

/// The way in which another dead letter of the same message conflicts with a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadLetterConflict {
    /// The message could also run from the other dead letter.
    Unrecovered,
    /// The message was requeued from the other dead letter after this one failed.
    RecoveredSince,
}

/// Checks whether the message can also run from `other`, or has done so since `letter` failed.
pub fn conflict(letter: &DeadLetter, other: &DeadLetterCandidate) -> Option<DeadLetterConflict> {
    let sibling = &other.letter;
    if !other.is_sibling_of(letter) {
        return None;
    }

    if is_unrecovered(sibling) {
        return (!other.is_closed()).then_some(DeadLetterConflict::Unrecovered);
    }

    let is_newer = sibling.chronological_key() > letter.chronological_key()
        || sibling
            .recovered_at
            .is_some_and(|at| at > letter.dead_lettered_at);
    is_newer.then_some(DeadLetterConflict::RecoveredSince)
}

/// Whether an operator or the service gave up the dead letter. Replaying it then takes an override.
fn is_given_up(letter: &DeadLetter) -> bool {
    letter.recovery_status == RecoveryStatus::GIVEN_UP
        || letter.disposition == Disposition::MARK_PERMANENTLY_FAILED
}

/// Resolves a dead letter id or message id to the newest unrecovered dead letter, else the newest.
///
/// This service's dead letters take precedence over those of other services.
pub fn choose(
    id: Uuid,
    table: Option<SourceTable>,
    candidates: &[DeadLetterCandidate],
) -> Option<DeadLetterChoice> {
    let in_table = candidates
        .iter()
        .filter(|candidate| table.is_none_or(|table| candidate.letter.source_table.is(table)));
    if let Some(exact) = in_table
        .clone()
        .find(|candidate| candidate.letter.dead_letter_id == id)
    {
        return Some(choice_with_siblings(exact, candidates, Vec::new()));
    }

    let of_message = in_table.filter(|candidate| candidate.letter.source_id == id);
    let unrecovered = of_message
        .clone()
        .filter(|candidate| is_unrecovered(&candidate.letter));
    let unrecovered_here = unrecovered
        .clone()
        .filter(|candidate| candidate.owner != DeadLetterOwner::Foreign);
    let chosen = newest(unrecovered_here.clone())
        .or_else(|| newest(unrecovered))
        .or_else(|| newest(of_message))?;

    let tables: BTreeSet<&str> = unrecovered_here
        .clone()
        .map(|candidate| candidate.letter.source_table.as_str())
        .collect();
    let ambiguous = if tables.len() > 1 {
        unrecovered_here
            .map(|candidate| candidate.letter.clone())
            .collect()
    } else {
        Vec::new()
    };

    Some(choice_with_siblings(chosen, candidates, ambiguous))
}

fn newest<'a>(
    candidates: impl Iterator<Item = &'a DeadLetterCandidate>,
) -> Option<&'a DeadLetterCandidate> {
    candidates.max_by_key(|candidate| candidate.letter.chronological_key())
}

fn choice_with_siblings(
    chosen: &DeadLetterCandidate,
    candidates: &[DeadLetterCandidate],
    ambiguous: Vec<Rc<DeadLetter>>,
) -> DeadLetterChoice {
    let letter = &chosen.letter;
    let is_newer =
        |other: &DeadLetterCandidate| other.letter.chronological_key() > letter.chronological_key();
    let siblings = candidates
        .iter()
        .filter(|other| other.is_sibling_of(letter) && is_unrecovered(&other.letter));

    let recovered = candidates
        .iter()
        .filter(|other| conflict(letter, other) == Some(DeadLetterConflict::RecoveredSince));
    let recovered_since = newest(recovered).map(|other| other.letter.dead_letter_id);

    let mut others = Vec::new();
    let mut closed = Vec::new();
    let mut newer = None;
    for sibling in siblings {
        // A broker import that was requeued fails again as an inbox message.
        let may_be_successor = sibling.letter.source_table == letter.source_table
            || letter.source_table.is(SourceTable::Broker);
        if may_be_successor && is_newer(sibling) {
            newer = Some(sibling.letter.dead_letter_id);
        } else if !sibling.is_closed() {
            others.push(sibling.clone());
        } else if sibling.letter.replaced_by.is_none() {
            closed.push(sibling.letter.clone());
        }
    }

    DeadLetterChoice {
        chosen: chosen.clone(),
        ambiguous,
        other_open: others,
        closed,
        newer_id: newer,
        recovered_since,
    }
}
