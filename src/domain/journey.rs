//! Traces messages through several services, reporting only what their rows prove.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use super::incarnation::Incarnation;
use super::tables::{SourceTable, WorkTable};
use super::work_row::WorkRow;
use crate::base::instant::Instant;
use crate::domain::error_text::headline;

/// How long a service remembers a receipt by default (facts §1.12).
const RECEIPT_RETENTION: Duration = Duration::from_secs(30 * 86_400);

/// An event in a service's event store.
pub struct JourneyEvent {
    pub event_id: Uuid,
    pub event_type: String,
    pub created_at: Instant,
    /// The ids of the event's projection items.
    pub projections: Vec<Uuid>,
}

/// The rows that one service has for the messages.
pub struct JourneyEvidence {
    pub service: String,
    /// The schema that holds the service's dead letters.
    pub dead_letter_schema: String,
    pub now: Instant,
    pub events: Vec<JourneyEvent>,
    /// When deduplication first saw each message, or `None` if the service keeps no such record.
    pub receipts: Option<Vec<(Uuid, Instant)>>,
    pub work_rows: Vec<WorkRow>,
    pub dead_letters: Vec<Incarnation>,
    /// A sentence for each row that could not be read.
    pub read_errors: Vec<String>,
}

/// The stages of a message's journey. Steps with the same time are shown in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum JourneyStage {
    Made,
    /// The service has the event, but nothing shows whether it created it.
    Stored,
    Waits,
    Published,
    Received,
    Failing,
    Died,
    Recovered,
}

impl JourneyStage {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Made => "made",
            Self::Stored => "stored",
            Self::Waits => "waits to be published",
            Self::Published => "published",
            Self::Received => "received",
            Self::Failing => "failing",
            Self::Died => "died",
            Self::Recovered => "recovered",
        }
    }

    /// The word for people.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Made => "created",
            Self::Waits => "waiting",
            Self::Died => "dead-lettered",
            Self::Recovered => "requeued",
            _ => self.name(),
        }
    }
}

#[derive(Clone, Debug)]
pub struct JourneyStep {
    pub profile: String,
    pub service: String,
    pub stage: JourneyStage,
    pub message_id: Uuid,
    /// Whether this is the requested message, rather than one that shares its correlation id.
    pub is_requested: bool,
    pub message_type: Option<String>,
    pub dead_letter_id: Option<Uuid>,
    pub detail: Option<String>,
    /// The headline of the error, if the message failed at this step.
    pub error: Option<String>,
    /// When the step happened, or `None` if no row records that.
    pub time: Option<Instant>,
    /// The sort key. It is set even if `time` is unknown.
    sort_time: Instant,
}

impl JourneyStep {
    fn with_detail(self, detail: impl Into<String>) -> Self {
        Self {
            detail: Some(detail.into()),
            ..self
        }
    }

    fn with_error(self, error: Option<&str>) -> Self {
        Self {
            error: error.map(headline),
            ..self
        }
    }

    fn without_time(self) -> Self {
        Self { time: None, ..self }
    }
}

/// Whether a row has failed and is not done yet.
pub fn is_failing(row: &WorkRow) -> bool {
    row.processed_at.is_none()
        && !row.awaits_stream_head()
        && (row.status.is_failed() || row.error.is_some())
}

/// Builds the steps of the messages, oldest first. Each service comes with the name of its profile.
pub fn build_steps(
    services: &[(String, JourneyEvidence)],
    message_ids: &[Uuid],
    requested_id: Uuid,
) -> Vec<JourneyStep> {
    let message_types: BTreeMap<Uuid, &str> = services
        .iter()
        .flat_map(|(_, evidence)| evidence.message_types())
        .collect();
    let mut steps = Vec::new();
    let mut shared_steps = BTreeSet::new();

    for &id in message_ids {
        let visits: Vec<ServiceVisit<'_>> = services
            .iter()
            .map(|(profile, evidence)| ServiceVisit {
                profile,
                evidence,
                id,
                is_requested: id == requested_id,
                message_type: message_types.get(&id).copied(),
            })
            .collect();
        let has_one_sender = visits.iter().filter(|visit| visit.may_have_sent()).count() == 1;

        for (index, visit) in visits.iter().enumerate() {
            let is_sender = has_one_sender && visit.may_have_sent();
            let arrival = if is_sender {
                first_arrival_elsewhere(&visits, index)
            } else {
                None
            };
            steps.extend(visit.origin_step(is_sender));
            steps.extend(visit.publication_step(arrival));
            steps.extend(visit.receipt_step());
            steps.extend(visit.pending_steps());

            // Services of 0.962.0 share their dead letters, so each of them finds the same ones.
            for step in visit.dead_letter_steps() {
                if visit.owns_dead_letters()
                    || shared_steps.insert((step.dead_letter_id, step.stage))
                {
                    steps.push(step);
                }
            }
        }
    }

    steps.sort_by_key(|step| (step.sort_time, step.stage));
    steps
}

/// When the message first reached a service other than `visits[sender]`, and under which profile.
fn first_arrival_elsewhere<'a>(
    visits: &[ServiceVisit<'a>],
    sender: usize,
) -> Option<(Instant, &'a str)> {
    visits
        .iter()
        .enumerate()
        .filter(|(index, _)| *index != sender)
        .filter_map(|(_, visit)| Some((visit.arrived_by()?, visit.profile)))
        .min()
}

fn earliest<const N: usize>(times: [Option<Instant>; N]) -> Option<Instant> {
    times.into_iter().flatten().min()
}

impl JourneyEvidence {
    fn message_types(&self) -> impl Iterator<Item = (Uuid, &str)> {
        let dead = self
            .dead_letters
            .iter()
            .map(|row| (row.letter.source_id, row.letter.message_type.as_str()));
        let work = self
            .work_rows
            .iter()
            .filter_map(|row| Some((row.message_id, row.message_type.as_deref()?)));
        let events = self
            .events
            .iter()
            .map(|event| (event.event_id, event.event_type.as_str()));

        dead.filter(|(_, name)| *name != "unknown")
            .chain(work)
            .chain(events)
    }
}

/// One message in one service.
struct ServiceVisit<'a> {
    profile: &'a str,
    evidence: &'a JourneyEvidence,
    id: Uuid,
    is_requested: bool,
    message_type: Option<&'a str>,
}

impl ServiceVisit<'_> {
    fn step(&self, stage: JourneyStage, time: Instant) -> JourneyStep {
        JourneyStep {
            profile: self.profile.to_owned(),
            service: self.evidence.service.clone(),
            stage,
            message_id: self.id,
            is_requested: self.is_requested,
            message_type: self.message_type.map(str::to_owned),
            dead_letter_id: None,
            detail: None,
            error: None,
            time: Some(time),
            sort_time: time,
        }
    }

    fn row(&self, table: WorkTable) -> Option<&WorkRow> {
        self.evidence
            .work_rows
            .iter()
            .find(|row| row.table == table && row.message_id == self.id)
    }

    fn stored_at(&self) -> Option<Instant> {
        self.evidence
            .events
            .iter()
            .find(|event| event.event_id == self.id)
            .map(|event| event.created_at)
    }

    fn owns_dead_letters(&self) -> bool {
        self.evidence.dead_letter_schema == self.evidence.service
    }

    /// When the message was first dead-lettered from `table`. Shared dead letters do not name their
    /// service, so they do not count.
    fn first_dead_lettered_from(&self, table: SourceTable) -> Option<Instant> {
        if !self.owns_dead_letters() {
            return None;
        }

        self.evidence
            .dead_letters
            .iter()
            .map(|row| &row.letter)
            .filter(|letter| letter.source_id == self.id && letter.source_table.is(table))
            .map(|letter| letter.dead_lettered_at)
            .min()
    }

    fn received_at(&self) -> Option<Instant> {
        let receipts = self.evidence.receipts.as_deref().unwrap_or_default();
        let first_receipt = receipts
            .iter()
            .filter(|(id, _)| *id == self.id)
            .map(|(_, time)| *time)
            .min();

        earliest([
            first_receipt,
            self.row(WorkTable::Inbox).map(|row| row.created_at),
        ])
    }

    /// The earliest sign that the broker delivered the message to this service.
    fn arrived_by(&self) -> Option<Instant> {
        earliest([
            self.received_at(),
            self.first_dead_lettered_from(SourceTable::Inbox),
            self.first_dead_lettered_from(SourceTable::Broker),
        ])
    }

    /// The earliest sign that the message was in the outbox.
    fn queued_by(&self) -> Option<Instant> {
        earliest([
            self.row(WorkTable::Outbox).map(|row| row.created_at),
            self.first_dead_lettered_from(SourceTable::Outbox),
        ])
    }

    /// Whether this service may be the sender. Receivers store the event too, so a stored event
    /// only counts if the service has no receipt although it would still remember one.
    fn may_have_sent(&self) -> bool {
        let is_recent = self
            .stored_at()
            .is_some_and(|time| time > self.evidence.now.saturating_sub(RECEIPT_RETENTION));
        self.queued_by().is_some()
            || (is_recent && self.evidence.receipts.is_some() && self.arrived_by().is_none())
    }

    /// The step in which the message first appears in this service, unless it came from elsewhere.
    fn origin_step(&self, is_sender: bool) -> Option<JourneyStep> {
        let first_seen_at = earliest([self.stored_at(), self.queued_by()])?;
        if self
            .arrived_by()
            .is_some_and(|arrived| arrived <= first_seen_at)
        {
            return None;
        }

        if self.first_dead_lettered_from(SourceTable::Outbox) == Some(first_seen_at) {
            // A dead letter does not record when its work row was created.
            return Some(self.step(JourneyStage::Made, first_seen_at).without_time());
        }

        Some(if is_sender || self.queued_by().is_some() {
            self.step(JourneyStage::Made, first_seen_at)
        } else {
            self.step(JourneyStage::Stored, first_seen_at)
                .with_detail("can't tell whether it originated here")
        })
    }

    /// The step in which this service published the message.
    ///
    /// A published row is deleted, except in debug mode. Without the row, only the message's
    /// arrival in another service shows that it was published.
    fn publication_step(&self, arrival: Option<(Instant, &str)>) -> Option<JourneyStep> {
        let outbox_row = self
            .row(WorkTable::Outbox)
            .filter(|row| row.coalesce_group.is_none());
        if let Some(time) = outbox_row.and_then(|row| row.processed_at) {
            return Some(self.step(JourneyStage::Published, time));
        }

        let (time, profile) = arrival?;
        Some(
            self.step(JourneyStage::Published, time)
                .without_time()
                .with_detail(format!("it reached {profile}")),
        )
    }

    fn receipt_step(&self) -> Option<JourneyStep> {
        let first_seen_at = earliest([
            self.received_at(),
            self.first_dead_lettered_from(SourceTable::Inbox),
        ])?;

        Some(JourneyStep {
            time: self.received_at().filter(|time| *time == first_seen_at),
            detail: self
                .row(WorkTable::Inbox)
                .map(|row| format!("in the inbox: {}", row.state(self.evidence.now).name())),
            ..self.step(JourneyStage::Received, first_seen_at)
        })
    }

    /// The steps for the message's current state. No row says when that state began, so they come
    /// last.
    fn pending_steps(&self) -> Vec<JourneyStep> {
        let mut steps = Vec::new();
        for row in &self.evidence.work_rows {
            if row.event_id.unwrap_or(row.message_id) != self.id {
                continue;
            }

            let step = |stage: JourneyStage| self.step(stage, Instant::Infinity).without_time();
            let queue = row.perspective_name.as_deref().unwrap_or(row.table.name());
            let state = row.state(self.evidence.now).name();
            if is_failing(row) {
                let error = summarize_error(row.error.as_deref());
                steps.push(
                    step(JourneyStage::Failing)
                        .with_detail(format!("{queue}, {state}: {error}"))
                        .with_error(row.error.as_deref()),
                );
            } else if row.table == WorkTable::Outbox && row.processed_at.is_none() {
                steps
                    .push(step(JourneyStage::Waits).with_detail(format!("in the outbox: {state}")));
            }
        }
        steps
    }

    fn dead_letter_steps(&self) -> Vec<JourneyStep> {
        let mut steps = Vec::new();
        for row in &self.evidence.dead_letters {
            let letter = &row.letter;
            if row.event_id.unwrap_or(letter.source_id) != self.id {
                continue;
            }

            let step = |stage: JourneyStage, time: Instant| JourneyStep {
                service: self.evidence.dead_letter_schema.clone(),
                dead_letter_id: Some(letter.dead_letter_id),
                ..self.step(stage, time)
            };
            let queue = letter
                .perspective_name
                .as_deref()
                .unwrap_or(letter.source_table.as_str().trim_start_matches("wh_"));
            let detail = format!("{queue}: {}", summarize_error(letter.error_text.as_deref()));
            steps.push(
                step(JourneyStage::Died, letter.dead_lettered_at)
                    .with_detail(detail)
                    .with_error(letter.error_text.as_deref()),
            );

            if let Some(recovered_at) = letter.recovered_at {
                // The service also marks a discarded dead letter as recovered. Only the note tells
                // them apart.
                let last_note = row
                    .operator_notes
                    .as_deref()
                    .and_then(|notes| notes.lines().next_back());
                steps.push(JourneyStep {
                    detail: last_note.map(|note| format!("last note: {note}")),
                    ..step(JourneyStage::Recovered, recovered_at)
                });
            }
        }
        steps
    }
}

fn summarize_error(text: Option<&str>) -> String {
    text.map_or_else(|| "no error was recorded".to_owned(), headline)
}
