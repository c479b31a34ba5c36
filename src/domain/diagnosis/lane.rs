//! Diagnoses one lane: its head, its followers and the remedies.

use uuid::Uuid;

use super::cause::{Cause, cause};
use super::circumstances::{Circumstances, RowFacts};
use super::remedy::{Remedy, by_use, remedies};
use super::wording;
use crate::base::instant::Instant;
use crate::domain::judgement::Verdict;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;

/// A work table and, for projections, a perspective.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Lane {
    pub table: WorkTable,
    pub perspective: Option<String>,
}

#[derive(Clone, Debug)]
pub struct LaneFacts {
    pub lane: Lane,
    /// Its earliest rows and its earliest blocking rows, in any order.
    pub rows: Vec<RowFacts>,
    pub counts: Counts,
    /// The row that the operator asked about.
    pub asked: Option<Uuid>,
}

/// How many rows a lane has; `None` where not counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Unprocessed rows.
    pub waiting: Option<i64>,
    /// Rows that block.
    pub blockers: i64,
    /// Unprocessed rows behind the head.
    pub followers: Option<i64>,
    /// Followers that only the head blocks.
    pub freed: Option<i64>,
    /// When the oldest follower was stored.
    pub oldest_follower_at: Option<Instant>,
    /// Unprocessed rows before the head, which it does not block.
    pub ahead: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Standing {
    /// Its head keeps rows behind it from being claimed.
    Blocked,
    /// Nothing blocks, but its first troubled row never moves by itself.
    Stalled,
    /// Nothing blocks, but a row is scheduled for later or has waited longer than usual.
    Waiting,
    /// Nothing is wrong.
    Moving,
    /// The lane could not be examined within the timeout.
    Unknown,
}

impl Standing {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

#[derive(Clone, Debug)]
pub struct Diagnosed {
    pub lane: Lane,
    pub standing: Standing,
    /// The row that explains the lane's state, and its cause: the head, else the first troubled
    /// row, else the first row.
    pub subject: Option<(RowFacts, Cause)>,
    /// Whether the subject is a head, so that rows behind it cannot be claimed.
    pub blocks: bool,
    /// The earliest blocking rows behind the head.
    pub further: Vec<(RowFacts, Cause)>,
    pub counts: Counts,
    /// A one-sentence summary.
    pub verdict: String,
    /// Why the subject does not move, in one sentence.
    pub why: Option<String>,
    /// The state of the requested row, if it is not the subject.
    pub asked: Option<String>,
    pub notes: Vec<String>,
    pub remedies: Vec<Remedy>,
}

impl Diagnosed {
    /// Rows behind the head: the number, and whether that is exact rather than a lower bound.
    pub fn followers(&self) -> (i64, bool) {
        match self.counts.followers {
            Some(count) => (count, true),
            // At least the other blockers are behind the head.
            None => ((self.counts.blockers - 1).max(0), false),
        }
    }

    /// Moves the best remedy for the subject's cause and verdict to the front.
    pub fn advise(&mut self, verdict: Option<Verdict>) {
        if let Some((_, cause)) = &self.subject {
            by_use(&mut self.remedies, cause, verdict);
        }
    }
}

/// Whether a row keeps later rows of its lane from being claimed (facts §4).
///
/// An outbox row blocks if it has a stream, is unprocessed and is scheduled for later. A lease
/// alone does not block, and in most eras neither does a row that waits to be grouped. A projection
/// item blocks if it is leased or scheduled for later, even after it was processed. An inbox event
/// blocks later events if it is not stored yet and can't be claimed.
pub fn blocks(row: &WorkRow, around: &Circumstances) -> bool {
    let now = around.now();
    let later = row.scheduled_for.is_some_and(|time| time > now);
    match row.table {
        WorkTable::Outbox => {
            let in_line = row.coalesce_group.is_none() || around.grouped_rows_block;
            row.stream_id.is_some() && row.processed_at.is_none() && in_line && later
        }
        WorkTable::Inbox => {
            let is_leased_indefinitely = row.instance_id.is_some() && row.lease_expiry.is_none();
            row.is_unstored && row.processed_at.is_none() && (later || is_leased_indefinitely)
        }
        WorkTable::Perspective => {
            later
                || row.instance_id.is_some() && row.lease_expiry.is_some_and(|expiry| expiry > now)
        }
    }
}

/// Explains a lane. Suggested commands name `service` if the read covers several.
pub fn diagnose(facts: LaneFacts, around: &Circumstances, service: Option<&str>) -> Diagnosed {
    let LaneFacts {
        lane,
        mut rows,
        mut counts,
        asked,
    } = facts;
    rows.sort_by_key(|facts| order(&facts.row));
    rows.dedup_by_key(|facts| facts.row.message_id);

    let mut explained: Vec<(RowFacts, Cause)> = rows
        .into_iter()
        .map(|facts| {
            let cause = cause(&facts, around);
            (facts, cause)
        })
        .collect();

    let now = around.now();
    let blocks_followers = |(facts, cause): &(RowFacts, Cause)| {
        blocks(&facts.row, around) || facts.row.stream_id.is_some() && holds_back(cause)
    };
    let head = explained.iter().position(blocks_followers);
    if let Some(head) = head.filter(|head| holds_back(&explained[*head].1)) {
        // The counts do not cover this head. It is among the earliest rows, so its index is its
        // position in the stream.
        let ahead = i64::try_from(head).unwrap_or(i64::MAX);
        counts.followers = counts.waiting.map(|waiting| (waiting - ahead - 1).max(0));
        counts.freed = counts.followers.filter(|_| counts.blockers == 0);
        counts.oldest_follower_at = explained
            .get(head + 1)
            .map(|(facts, _)| facts.row.created_at);
        counts.ahead = Some(ahead);
        counts.blockers += 1;
    }

    counts.blockers = counts.blockers.max(i64::from(head.is_some()));
    let asked = asked.and_then(|id| {
        let place = explained
            .iter()
            .position(|(facts, _)| facts.row.message_id == id)?;
        Some((place, explained[place].clone()))
    });

    let further = head.map_or_else(Vec::new, |head| {
        let behind = explained.split_off(head + 1);
        behind.into_iter().filter(blocks_followers).collect()
    });
    let notes = wording::notes(&explained, head, &further, &counts, around);
    let subject = head
        .or_else(|| subject_without_head(&explained))
        .map(|index| explained.swap_remove(index));
    let standing = match &subject {
        Some(_) if head.is_some() => Standing::Blocked,
        Some((_, cause)) if cause.stalls() => Standing::Stalled,
        Some((_, cause)) if cause.needs_attention() => Standing::Waiting,
        None if counts.waiting.is_none() => Standing::Unknown,
        _ => Standing::Moving,
    };

    let mut diagnosed = Diagnosed {
        lane,
        standing,
        subject,
        blocks: head.is_some(),
        further,
        counts,
        verdict: String::new(),
        why: None,
        asked: None,
        notes,
        remedies: Vec::new(),
    };

    diagnosed.why = diagnosed
        .subject
        .as_ref()
        .map(|(facts, cause)| wording::why(facts, cause, around));

    diagnosed.asked = asked.and_then(|(place, (facts, cause))| {
        let (subject, _) = diagnosed.subject.as_ref()?;
        // Rows that were stored at the same moment do not wait for each other.
        let later = match facts.row.table {
            WorkTable::Outbox => facts.row.created_at > subject.row.created_at,
            WorkTable::Inbox => facts.row.is_unstored,
            WorkTable::Perspective => true,
        };
        let first = head
            .filter(|head| place > *head && later)
            .map(|_| subject.row.message_id);

        (subject.row.message_id != facts.row.message_id)
            .then(|| wording::asked(&facts, &cause, first, now))
    });

    diagnosed.verdict = wording::verdict(&diagnosed, around);
    diagnosed.remedies = remedies(&diagnosed, around, service);
    diagnosed.advise(None);
    diagnosed
}

/// Whether this cause keeps followers from being published, even though they can be claimed.
fn holds_back(cause: &Cause) -> bool {
    matches!(cause, Cause::AwaitsSequence { .. })
}

/// Picks the subject of a lane without a head: the first stalled row, else the first that needs
/// attention, else the first row.
fn subject_without_head(explained: &[(RowFacts, Cause)]) -> Option<usize> {
    explained
        .iter()
        .position(|(_, cause)| cause.stalls())
        .or_else(|| {
            explained
                .iter()
                .position(|(_, cause)| cause.needs_attention())
        })
        .or_else(|| (!explained.is_empty()).then_some(0))
}

/// The sort key for claims (facts §4): time and then id, or the event id for projections.
fn order(row: &WorkRow) -> (Option<Instant>, Uuid) {
    match row.event_id {
        Some(event) if row.table == WorkTable::Perspective => (None, event),
        _ => (Some(row.created_at), row.message_id),
    }
}
