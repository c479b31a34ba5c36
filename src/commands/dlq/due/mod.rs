//! `whizbang dlq due`: lists the dead letters that the service will recover automatically.

mod table;

use std::collections::BTreeSet;

use clap::Args;

use self::table::{DueTotals, TABLE};
use crate::base::cursor::CursorKey;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::domain::dead_letter::{DeadLetter, NextRecovery};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::incarnation::recovery_scan_note;
use crate::domain::judgement::Judgement;
use crate::domain::recovery_policy::{PolicyStep, next_step};
use crate::domain::status::RecoveryStatus;
use crate::domain::status_filter::StatusFilter;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::invocation::suggest::command;
use crate::output::format::{
    self, ColumnLookup, ColumnSelection, InService, NextStep, PayloadSource, ReportKind,
    ReportShape, fields,
};
use crate::reporting::error_cells::error_cell;
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::reporting::message_fields::{
    EVENT_ID, EVENT_TYPE, HEADLINE, MESSAGE_TYPE, PageContents, TENANT, TYPE, headline_cell,
    type_cell,
};
use crate::reporting::verdicts::{CAUSE, cause_cell, judge_dead_letters};
use crate::session::context::Context;
use crate::store::service::dead_letters::campaigns;
use crate::store::service::dead_letters::due::{self, DuePosition};
use crate::store::service::health::instances;
use crate::store::service::messages::contents::MessageContents;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{DecodedRow, ReadTx};

#[derive(Args, Clone, Debug)]
pub struct DlqDueArgs {
    #[command(flatten)]
    filter: DeadLetterFilterArgs,
    #[command(flatten)]
    page: PageArgs,
}

impl DlqDueArgs {
    /// Lists dead letters in the order in which the service will recover them.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let filter = self.filter.into_filter(&context.settings)?;
        // The service also fetches those without retries left, which need a decision (facts §3.1).
        let may_be_due = |it: &StatusFilter| it.statuses().any(DeadLetterStatus::is_undecided);
        if let Some(status) = filter.statuses.iter().find(|it| !may_be_due(it)) {
            return Err(Error::usage(format!(
                "the service never automatically recovers dead letters with status {status}"
            ))
            .hint(format!(
                "leave out --status, or run {}",
                command!("dlq list")
            )));
        }

        let mut list = DueListing {
            filter,
            shown: DueTotals::default(),
            scan_notes: BTreeSet::new(),
            running_campaign_count: 0,
            stopped_services: BTreeSet::new(),
        };
        listing::run(context, &mut list, &self.page).await
    }
}

/// The number of recent campaigns that are checked for a running one.
const MAX_CAMPAIGNS: i64 = 100;

struct DueListing {
    filter: DeadLetterFilter,
    shown: DueTotals,
    /// Notes on how each service scans for due dead letters, which depends on its version.
    scan_notes: BTreeSet<String>,
    running_campaign_count: usize,
    /// Services that can't recover anything because they have no live instance.
    stopped_services: BTreeSet<String>,
}

impl DueListing {
    /// Collects the facts about a service that the notes below the list mention.
    async fn inspect_service(&mut self, tx: &mut ReadTx<'_>) -> Result<()> {
        if instances::fetch_live_ids(tx).await?.is_empty() {
            self.stopped_services
                .insert(tx.capabilities().service.clone());
        }

        if campaigns::has_any(tx).await? {
            let cohorts = campaigns::list(tx, MAX_CAMPAIGNS)
                .await?
                .unwrap_or_default();
            self.running_campaign_count +=
                cohorts.iter().filter(|cohort| cohort.is_running()).count();
        }
        Ok(())
    }
}

pub struct DueDeadLetterRow {
    letter: DeadLetter,
    due_at: Instant,
    next: NextRecovery,
    judgement: Option<Judgement>,
    contents: MessageContents,
}

impl DueDeadLetterRow {
    fn new(
        letter: DeadLetter,
        judgement: Option<Judgement>,
        contents: &PageContents,
        now: Instant,
    ) -> Self {
        // A dead letter without a recovery time is due at once, even if its dead-letter time is in
        // the future.
        let due_at = letter
            .next_recovery_at
            .unwrap_or(letter.dead_lettered_at.min(now));
        Self {
            due_at,
            next: letter.next_recovery,
            judgement,
            contents: contents.of(letter.dead_letter_id),
            letter,
        }
    }
}

/// A position in the list, which is ordered by due time.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct DueCursor(DuePosition);

impl CursorKey for DueCursor {
    fn to_parts(&self) -> Vec<String> {
        vec![
            self.0.due_at.to_pg_micros().to_string(),
            self.0.dead_letter_id.to_string(),
        ]
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let [due_at, id] = parts else { return None };
        let due_at = Instant::from_pg_micros(due_at.parse().ok()?);
        Some(Self(DuePosition {
            due_at,
            dead_letter_id: parse_uuid(id).ok()?,
        }))
    }
}

impl listing::PagedList for DueListing {
    type Row = (DuePosition, DecodedRow<DueDeadLetterRow>);
    type Line = DueDeadLetterRow;
    type Key = DueCursor;

    fn kind(&self) -> &'static ReportKind<InService<DueDeadLetterRow>> {
        &KIND
    }

    async fn fetch_page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<DueCursor>>,
        limit: i64,
        columns: &ColumnSelection,
    ) -> Result<Vec<Self::Row>> {
        let now = tx.now();
        let rules = tx.rules();
        self.scan_notes.insert(recovery_scan_note(rules));
        if after.is_none() {
            self.inspect_service(tx).await?;
        }

        let after = after.map(|after| (after.key.0, after.inclusive));
        let listed = due::list(tx, &self.filter, after, limit).await?;
        let (positions, rows): (Vec<DuePosition>, Vec<DecodedRow<DeadLetter>>) =
            listed.into_iter().unzip();

        let ids = positions.iter().map(|position| position.dead_letter_id);
        let contents = PageContents::fetch(tx, columns, ids, []).await?;
        let needs_verdicts =
            columns.needs(ColumnLookup::Verdict) || !self.filter.messages.classes.is_empty();
        let judgements =
            judge_dead_letters(tx, &self.filter.messages, needs_verdicts, &rows).await?;
        let rows = rows.into_iter().zip(judgements).map(|(row, judgement)| {
            row.map(|row| DueDeadLetterRow::new(row, judgement, &contents, now))
        });

        Ok(positions.into_iter().zip(rows).collect())
    }

    fn matches_filter(&self, (_, row): &Self::Row) -> bool {
        match row {
            DecodedRow::Read(row) => self
                .filter
                .messages
                .admits(row.letter.error_text.as_deref(), row.judgement.as_ref()),
            DecodedRow::Unreadable(_) => !self.filter.messages.has_client_side_conditions(),
        }
    }

    fn key(&self, (position, _): &Self::Row) -> DueCursor {
        DueCursor(*position)
    }

    fn source_schema(&self, capabilities: &Capabilities) -> String {
        capabilities.dead_letter_schema().to_owned()
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        self.filter.messages.note_when_nothing_found()
    }

    fn known_cells(&self, (position, _): &Self::Row) -> Vec<(&'static str, format::Cell)> {
        vec![("due_at", position.due_at.into())]
    }

    fn to_line(&self, (_, row): Self::Row) -> DecodedRow<DueDeadLetterRow> {
        row
    }

    fn on_row_shown(&mut self, (_, row): &Self::Row) {
        let due = row.as_read();
        self.shown
            .add(due.and_then(|due| policy_step(&due.letter, due.next)));
        self.shown.has_overdue |= due.is_some_and(|due| due.letter.overdue_since.is_some());
    }

    fn headline(&self) -> Option<String> {
        self.shown.describe()
    }

    fn next_steps(&self, (position, _): &Self::Row, service: &str) -> Vec<NextStep> {
        let show = command!("dlq show {}", position.dead_letter_id).for_service(service);
        vec![NextStep::new(&show, "look at the first one")]
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if !self.shown.is_empty() {
            notes.extend(self.scan_notes.iter().cloned());
        }

        if self.running_campaign_count > 0 {
            let running = match self.running_campaign_count {
                1 => "A canary campaign is running".to_owned(),
                count => format!("{count} canary campaigns are running"),
            };
            notes.push(format!(
                "{running} and may requeue other dead letters too. See {}.",
                command!("dlq campaigns")
            ));
        }

        for service in &self.stopped_services {
            notes.push(format!(
                "No instance of {service} is running, so nothing is retried until one starts."
            ));
        }
        notes
    }
}

/// Returns the recovery policy's next step, or `None` if a recovery was interrupted or the source
/// table is unknown.
fn policy_step(letter: &DeadLetter, next: NextRecovery) -> Option<PolicyStep> {
    if letter.recovery_status == RecoveryStatus::RECOVERING || next == NextRecovery::Unknown {
        return None;
    }
    Some(next_step(letter.failure_reason, letter.recovery_attempts))
}

fn step_name(due: &DueDeadLetterRow) -> &'static str {
    match due.next {
        NextRecovery::Unknown => "unknown",
        next => policy_step(&due.letter, next).map_or("nothing", PolicyStep::name),
    }
}

/// Formats the upcoming recovery attempt, such as `1 of 3`.
fn attempt_label(step: PolicyStep) -> Option<String> {
    match step {
        PolicyStep::Recover { attempt, policy } => {
            Some(format!("{attempt} of {}", policy.max_attempts))
        }
        PolicyStep::End { .. } => None,
    }
}

pub static KIND: ReportKind<InService<DueDeadLetterRow>> = ReportKind {
    name: "due-dead-letters",
    version: 2,
    doc: "One dead letter that the service will recover automatically",
    columns: &fields!(|due| {
        InService::SERVICE,
        /// dead letter ID
        [locates_payload(PayloadSource::Service)] dead_letter_id: due.letter.dead_letter_id,
        /// when it is or was due; the service scans for due dead letters every ten minutes
        [future_time] due_at,
        /// what the recovery policy will do: recover, hold, give-up or nothing; unknown if the
        /// source table is not recognized
        what: step_name(due),
        /// next recovery attempt number and the maximum allowed
        attempt: policy_step(&due.letter, due.next).and_then(attempt_label),
        /// why the message was dead-lettered
        failure_reason: due.letter.failure_reason.to_string(),
        /// source: outbox, inbox, perspective or broker
        table: due.letter.source_table.short_name(),
        MESSAGE_TYPE: due.letter.subject_name(),
        /// number of attempts before it was dead-lettered
        attempts: due.letter.attempts,
        /// when the message was dead-lettered
        dead_lettered_at: due.letter.dead_lettered_at,
        /// scheduled recovery time; null means immediately
        [future_time] next_recovery_at: due.letter.next_recovery_at,
        /// description of what the service will do with it
        outlook: due.letter.describe_outlook(due.next, Some(due.service.as_str())),
        /// number of recovery attempts
        recovery_attempts: due.letter.recovery_attempts,
        /// message ID (event_work_id for a perspective event)
        message_id: due.letter.source_id,
        /// stream ID
        stream_id: due.letter.stream_id,
        /// generation of the service when it was dead-lettered
        generation: due.letter.generation,
        /// first 4,000 characters of the error
        error: error_cell(due.letter.error_text.as_deref()),
        CAUSE: cause_cell(due.judgement.as_ref()),
        TENANT: due.contents.tenant,
        TYPE: type_cell(due.letter.subject_name()),
        HEADLINE: headline_cell(due.letter.error_text.as_deref()),
        EVENT_ID: due.contents.event_id,
        EVENT_TYPE: type_cell(due.contents.event_type.as_deref()),
    }),
    id: "dead_letter_id",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
