//! Groups the hits of a search.
//!
//! Rows of one table that contain the text in the same field become one line, with one command for
//! all of them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::blockers::Blocker;
use super::follow_up::FollowUp;
use crate::base::instant::Instant;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::Result;
use crate::invocation::suggest::{command, quote};
use crate::output::format::{NextStep, short_type};
use crate::store::service::messages::search::{MatchedField, SearchHit, SearchPlace};
use crate::store::service::{dead_letters, work_rows};
use crate::store::{DecodedRow, ReadTx};

/// The name of the group for a ticket in the audit log.
pub(super) const TICKET: &str = "ticket";

/// Rows that contain the text in the same field.
pub struct HitGroup {
    pub(super) kind: GroupKind,
    hits: Vec<SearchHit>,
    /// The state of each hit, as people see it.
    pub(super) states: Vec<HitState>,
    /// When the first of the messages that are dead letters now was first dead-lettered.
    pub(super) dead_since: Option<Instant>,
    /// The number of rows in each state.
    statuses: BTreeMap<&'static str, usize>,
    /// The failing message with the most attempts.
    most_failed: Option<FailingMessage>,
    /// The messages that hold up the streams of the hits.
    pub(super) blockers: Vec<Blocker>,
}

/// Ordered by attempts, so that the maximum is the message that failed most often.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct FailingMessage {
    attempts: i32,
    id: Uuid,
}

pub(super) enum GroupKind {
    Rows(SearchPlace, MatchedField),
    /// An object other than a row, such as an operation or a saga.
    Other {
        id: Option<Uuid>,
        name: &'static str,
        follow_ups: Vec<FollowUp>,
    },
}

/// The state of a row as people see it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum HitState {
    DeadLetter(DeadLetterStatus),
    /// A dead letter whose retry has been due for more than two hours.
    Overdue,
    /// A dead letter that the service closed without running it.
    NeverRan,
    /// A dead letter that was given up for an edited copy.
    Edited,
    Queued(WorkState),
    /// A message that is due or running again after it failed.
    Failing,
    /// An event, or a row whose state could not be read.
    Stored,
}

#[derive(Clone, Copy)]
struct HitStatus {
    /// The word in the field `standing`.
    name: &'static str,
    state: HitState,
    /// The number of attempts, if the message is failing.
    failing_attempts: Option<i32>,
    /// For an open dead letter, the time of its message's first one.
    dead_since: Option<Instant>,
}

impl HitStatus {
    const STORED: Self = Self {
        name: "stored",
        state: HitState::Stored,
        failing_attempts: None,
        dead_since: None,
    };
}

/// Groups the hits of one place and looks up their states. Groups are ordered by their newest hit.
pub async fn group_hits(
    tx: &mut ReadTx<'_>,
    place: SearchPlace,
    hits: Vec<SearchHit>,
) -> Result<Vec<HitGroup>> {
    let ids: Vec<Uuid> = hits.iter().map(|hit| hit.id).collect();
    let statuses = match place {
        _ if ids.is_empty() => BTreeMap::new(),
        SearchPlace::Events => BTreeMap::new(),
        SearchPlace::DeadLetters => read_dead_letter_statuses(tx, &ids).await?,
        _ => read_work_row_statuses(tx, place, &ids).await?,
    };

    let mut groups: Vec<HitGroup> = Vec::new();
    for hit in hits {
        let field = hit.field.clone();
        let status = statuses.get(&hit.id).copied().unwrap_or(HitStatus::STORED);
        match groups
            .iter_mut()
            .find(|group| group.field() == Some(&field))
        {
            Some(group) => group.add_hit(hit, status),
            None => {
                let mut group = HitGroup::new(GroupKind::Rows(place, field));
                group.add_hit(hit, status);
                groups.push(group);
            }
        }
    }
    Ok(groups)
}

async fn read_dead_letter_statuses(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, HitStatus>> {
    let letters: Vec<_> = dead_letters::resolve_ids(tx, ids)
        .await?
        .into_values()
        .flat_map(|named| named.resolved)
        .map(|found| found.letter)
        .collect();
    let never_ran = dead_letters::find_never_ran(tx, &letters).await?;

    let edited = dead_letters::find_edited(tx, &letters).await?;

    let mut first_times = BTreeMap::new();
    for letter in &letters {
        let first = first_times
            .entry(letter.source_id)
            .or_insert(Instant::Infinity);
        *first = letter.dead_lettered_at.min(*first);
    }

    let mut statuses = BTreeMap::new();
    for letter in &letters {
        let state = if never_ran.contains(&letter.dead_letter_id) {
            HitState::NeverRan
        } else if edited.contains(&letter.dead_letter_id) {
            HitState::Edited
        } else if letter.overdue_since.is_some() {
            HitState::Overdue
        } else {
            HitState::DeadLetter(letter.status)
        };
        let name = match state {
            HitState::NeverRan => "never ran",
            _ => letter.status.name(),
        };
        let dead_since = if letter.status.is_closed() {
            None
        } else {
            first_times.get(&letter.source_id).copied()
        };
        statuses.insert(
            letter.dead_letter_id,
            HitStatus {
                name,
                state,
                failing_attempts: None,
                dead_since,
            },
        );
    }
    Ok(statuses)
}

async fn read_work_row_statuses(
    tx: &mut ReadTx<'_>,
    place: SearchPlace,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, HitStatus>> {
    let now = tx.now();
    let mut statuses = BTreeMap::new();
    for (key, row) in work_rows::fetch_by_id(tx, ids).await? {
        if place.table() == Some(key.table)
            && let DecodedRow::Read(row) = row
        {
            let is_failing =
                row.processed_at.is_none() && (row.status.is_failed() || row.tries() > 1);
            let status = HitStatus {
                dead_since: None,
                name: row.state(now).name(),
                state: match row.state(now) {
                    WorkState::Waiting | WorkState::Leased if is_failing => HitState::Failing,
                    state => HitState::Queued(state),
                },
                failing_attempts: is_failing.then(|| row.tries()),
            };
            statuses.insert(key.message_id, status);
        }
    }
    Ok(statuses)
}

impl HitGroup {
    fn new(kind: GroupKind) -> Self {
        Self {
            kind,
            hits: Vec::new(),
            states: Vec::new(),
            statuses: BTreeMap::new(),
            dead_since: None,
            most_failed: None,
            blockers: Vec::new(),
        }
    }

    /// Creates a group for an id that belongs to something other than a row.
    pub fn for_other_id(id: Uuid, name: &'static str, follow_ups: Vec<FollowUp>) -> Self {
        Self::new(GroupKind::Other {
            id: Some(id),
            name,
            follow_ups,
        })
    }

    pub fn for_saga(show: NextStep) -> Self {
        Self::new(GroupKind::Other {
            id: None,
            name: "saga",
            follow_ups: vec![FollowUp::Run(show)],
        })
    }

    pub fn for_ticket(ticket: &str, service: &str) -> Self {
        let list = command!("audit list --ticket {}", quote(ticket));
        Self::new(GroupKind::Other {
            id: None,
            name: TICKET,
            follow_ups: vec![FollowUp::run(list, service, "list its changes")],
        })
    }

    fn add_hit(&mut self, hit: SearchHit, status: HitStatus) {
        self.dead_since = self.dead_since.into_iter().chain(status.dead_since).min();
        if let Some(attempts) = status.failing_attempts {
            self.most_failed = self.most_failed.max(Some(FailingMessage {
                attempts,
                id: hit.id,
            }));
        }
        *self.statuses.entry(status.name).or_default() += 1;
        self.states.push(status.state);
        self.hits.push(hit);
    }

    pub fn field(&self) -> Option<&MatchedField> {
        match &self.kind {
            GroupKind::Rows(_, field) => Some(field),
            GroupKind::Other { .. } => None,
        }
    }

    pub fn table(&self) -> Option<WorkTable> {
        match self.kind {
            GroupKind::Rows(place, _) => place.table(),
            GroupKind::Other { .. } => None,
        }
    }

    /// Returns the streams of the group's work rows. Other kinds of group have none.
    pub fn streams(&self) -> impl Iterator<Item = Uuid> {
        let waiting = match self.table() {
            Some(_) => self.hits.as_slice(),
            None => &[],
        };
        waiting.iter().filter_map(|hit| hit.stream_id)
    }

    /// Returns the failing message with the most attempts.
    pub fn most_failed_hit(&self) -> Option<&SearchHit> {
        let id = self.most_failed?.id;
        self.hits.iter().find(|hit| hit.id == id)
    }

    /// When the first of its messages was dead-lettered or parked, if that is known.
    pub fn stuck_since(&self) -> Option<Instant> {
        let is_hit = |it: &&Blocker| self.hits.iter().any(|hit| hit.id == it.row.message_id);
        let parks = self.blockers.iter().filter(is_hit);
        parks
            .filter_map(|it| it.parked_at)
            .chain(self.dead_since)
            .min()
    }

    /// Merges `other` into this group if they have the same table and field. Otherwise returns it.
    pub fn merge(&mut self, other: Self) -> Option<Self> {
        let can_merge = match (&self.kind, &other.kind) {
            (GroupKind::Rows(place, field), GroupKind::Rows(other_place, other_field)) => {
                place.name() == other_place.name() && field == other_field
            }
            _ => false,
        };
        if !can_merge {
            return Some(other);
        }

        self.most_failed = self.most_failed.max(other.most_failed);
        self.dead_since = self.dead_since.into_iter().chain(other.dead_since).min();
        self.hits.extend(other.hits);
        self.states.extend(other.states);
        for (status, count) in other.statuses {
            *self.statuses.entry(status).or_default() += count;
        }

        None
    }

    pub fn hits(&self) -> &[SearchHit] {
        &self.hits
    }

    /// The number of rows, or 1 for something that is not a row.
    pub fn count(&self) -> i64 {
        i64::try_from(self.hits.len().max(1)).unwrap_or(i64::MAX)
    }

    pub fn place_name(&self) -> &'static str {
        match self.kind {
            GroupKind::Rows(place, _) => place.name(),
            GroupKind::Other { name, .. } => name,
        }
    }

    pub fn found_in(&self) -> &str {
        match &self.kind {
            GroupKind::Other { name: TICKET, .. } => TICKET,
            GroupKind::Other { .. } | GroupKind::Rows(_, MatchedField::Id) => "id",
            GroupKind::Rows(_, MatchedField::Stream) => "stream",
            GroupKind::Rows(_, MatchedField::Notes) => "notes",
            GroupKind::Rows(_, MatchedField::Error) => "error",
            GroupKind::Rows(_, MatchedField::At(text_match)) => &text_match.path,
        }
    }

    pub fn first_message_type(&self) -> Option<&str> {
        self.hits.first()?.message_type.as_deref()
    }

    pub fn first_stream_id(&self) -> Option<Uuid> {
        self.hits.first()?.stream_id
    }

    pub fn first_id(&self) -> Option<Uuid> {
        match self.kind {
            GroupKind::Other { id, .. } => id,
            GroupKind::Rows(..) => self.hits.first().map(|hit| hit.id),
        }
    }

    pub fn ids(&self) -> Option<Vec<String>> {
        (!self.hits.is_empty()).then(|| self.hits.iter().map(|hit| hit.id.to_string()).collect())
    }

    /// Formats the states, most frequent first, as in `held` or `held 3, given up 1`.
    pub fn status(&self) -> Option<String> {
        let mut statuses: Vec<_> = self.statuses.iter().collect();
        statuses.sort_by_key(|&(_, count)| Reverse(count));

        match statuses.as_slice() {
            [] => None,
            [(name, _)] => Some(name.to_string()),
            several => {
                let parts: Vec<String> = several
                    .iter()
                    .map(|(name, count)| format!("{name} {count}"))
                    .collect();
                Some(parts.join(", "))
            }
        }
    }

    pub fn tenants(&self) -> Vec<String> {
        self.hits
            .iter()
            .filter_map(|hit| hit.tenant.clone())
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect()
    }

    /// Names the message types if there are one or two, and otherwise counts them.
    pub fn describe_types(&self) -> String {
        let types: BTreeSet<String> = self
            .hits
            .iter()
            .filter_map(|hit| hit.message_type.as_deref())
            .map(short_type)
            .collect();

        match Vec::from_iter(types).as_slice() {
            [] => "unknown type".to_owned(),
            few @ ([_] | [_, _]) => few.join(" and "),
            many => format!("{} message types", many.len()),
        }
    }

    /// Summarizes the group, as in `OrderPlaced, tenant acme, held (matched payload.orderNumber)`.
    pub fn summary(&self) -> Option<String> {
        let types = self.describe_types();
        let tenants = match self.tenants().as_slice() {
            [] => String::new(),
            [tenant] => format!(", tenant {tenant}"),
            many => format!(", {} tenants", many.len()),
        };
        let status = self.status()?;

        Some(format!(
            "{types}{tenants}, {status} (matched {})",
            self.found_in()
        ))
    }
}
