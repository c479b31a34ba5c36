//! `whizbang dlq list`: lists dead letters, newest first by default.

mod reported;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::Args;
use uuid::Uuid;

use super::totals;
use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::changes::check_exclusions_of_list;
use crate::commands::runbook::report_news;
use crate::domain::dead_letter::{DeadLetter, NextRecovery};
use crate::domain::dead_letter_state::{DeadLetterState, DeadLetterTotals};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::judgement::Judgement;
use crate::domain::runbook::StepNews;
use crate::domain::signature::normalize_error;
use crate::domain::sort_order::{DeadLetterPosition, TimeOrder, TimePosition};
use crate::domain::status::RecoveryStatus;
use crate::domain::status_filter::StatusFilter;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::suggested_filter::SuggestedFilter;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, Column, ColumnLookup, ColumnSelection, Field, InService, NextStep, PayloadSource,
    ReportKind, ReportShape, TimedStatus,
};
use crate::reporting::columns::{ERROR, MESSAGE, dead_letter_state_cell};
use crate::reporting::error_cells::{error_cell, short_headline, signature_cell};
use crate::reporting::listing::FirstLines;
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::reporting::verdicts::{
    ATTEMPTS_USED_UP, CAUSE, RULE, VERDICT, attempts_used_up_cell, cause_cell, judge_dead_letters,
    rule_cell, verdict_cell,
};
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters;
use crate::store::service::messages::tenants;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{DecodedRow, ReadTx, Store};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("fail_if_found", |arg| arg.help(
    "Exit with 12 if anything is found, even a closed dead letter (see --status)"
)))]
pub struct DlqListArgs {
    #[command(flatten)]
    filter: DeadLetterFilterArgs,
    /// Sort order, by the time the message was dead-lettered
    #[arg(
        long,
        value_enum,
        default_value_t,
        value_name = "ORDER",
        help_heading = "Page"
    )]
    sort: TimeOrder,
    #[command(flatten)]
    page: PageArgs,
    /// Record new dead letters in FILE and exit with 12 if there are any, so a cron job alerts only
    /// once for each
    #[arg(
        long,
        value_name = "FILE",
        help_heading = "Page",
        conflicts_with = "fail_if_found"
    )]
    fail_if_new: Option<PathBuf>,
}

impl DlqListArgs {
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if self.fail_if_new.is_some() {
            self.validate_fail_if_new(context)?;
            // All rows are compared, so a short page deserves no warning, which cron would mail.
            if context.globals.output.quiet {
                self.page.request_first_page();
            }
        }
        self.filter.messages.warn_about_mistakes(context.console);

        let filter_flags = self.filter.to_suggestion();
        let filter = self.filter.into_filter(&context.settings)?;
        check_exclusions_of_list(context, &MemberSelection::dead_letters(filter.clone())).await?;
        explain_held_status(context, &filter);

        let mut list = DeadLetterListing::new(filter, self.sort, filter_flags);
        let status = listing::run(context, &mut list, &self.page).await?;
        let are_all_closed = list.shown_totals.closed == list.shown_count;
        if status == ExitStatus::Found && are_all_closed && list.filter.statuses.is_empty() {
            context.console.warn(
                "the listed dead letters are closed, but `--fail-if-found` counts them. To count \
                 only those that need a decision, add `--status undecided`",
            );
        }

        if let Some(file) = &self.fail_if_new
            && record_new(context, &mut list, file).await?
        {
            return Ok(ExitStatus::Found);
        }
        Ok(status)
    }

    fn validate_fail_if_new(&self, context: &Context<'_>) -> Result<()> {
        if context.fleet_member().is_some() {
            return Err(
                Error::usage("`--fail-if-new` can only track one database").hint(
                    "use `--fail-if-found`, or run each `--profile` separately with its own file",
                ),
            );
        }
        if self.sort == TimeOrder::Oldest || self.page.after.is_some() {
            return Err(
                Error::usage("`--fail-if-new` lists the newest dead letters first")
                    .hint("remove `--sort` and `--after`"),
            );
        }
        Ok(())
    }
}

/// Fetches the newest dead letters that pass a filter.
pub async fn fetch_newest(
    store: &mut Store,
    filter: DeadLetterFilter,
    limit: usize,
) -> Result<FirstLines<DeadLetterListRow>> {
    let mut list = DeadLetterListing::new(filter, TimeOrder::Newest, SuggestedFilter::default());
    listing::fetch_first(store, &mut list, limit).await
}

/// Records every matching dead letter in `file`, even beyond the page that was shown. Returns
/// whether any of them is new.
async fn record_new(
    context: &mut Context<'_>,
    list: &mut DeadLetterListing,
    file: &Path,
) -> Result<bool> {
    let reported_ids = reported::read(file)?;
    let mut matching_ids = BTreeSet::new();
    let mut newest = None;
    listing::for_each(context, list, |(position, row)| {
        matching_ids.insert(position.id);
        if newest.is_none() && !reported_ids.contains(&position.id) {
            let error = row.as_read().and_then(|row| row.letter.error_text.clone());
            newest = Some((position.id, error));
        }
    })
    .await?;
    if matching_ids != reported_ids {
        reported::write(file, &matching_ids)?;
    }

    let Some((id, error)) = newest else {
        return Ok(false);
    };
    let count = matching_ids.difference(&reported_ids).count();
    let letters = counted(count, "dead letter is", "dead letters are");
    let error = error.map_or_else(|| "no error".to_owned(), |error| short_headline(&error));
    context
        .console
        .warn(&format!("{letters} new, such as {id}: {error}"));

    let news = StepNews {
        count: count as u64,
        ..StepNews::from_iter([format!("The newest is {id}: {}", normalize_error(&error))])
    };
    report_news(context, &news);
    Ok(true)
}

struct DeadLetterListing {
    filter: DeadLetterFilter,
    order: TimeOrder,
    /// The filter as command-line flags, for suggested commands.
    filter_flags: SuggestedFilter,
    shown_count: u64,
    shown_totals: DeadLetterTotals,
}

impl DeadLetterListing {
    fn new(filter: DeadLetterFilter, order: TimeOrder, filter_flags: SuggestedFilter) -> Self {
        Self {
            filter,
            order,
            filter_flags,
            shown_count: 0,
            shown_totals: DeadLetterTotals::default(),
        }
    }
}

/// A dead letter and what happens to it next.
pub struct DeadLetterListRow {
    pub letter: DeadLetter,
    judgement: Option<Judgement>,
    tenant: Option<String>,
}

type DeadLetterListCursor = TimePosition<DeadLetterPosition>;

impl listing::PagedList for DeadLetterListing {
    type Row = (DeadLetterPosition, DecodedRow<DeadLetterListRow>);
    type Line = DeadLetterListRow;
    type Key = DeadLetterListCursor;

    fn kind(&self) -> &'static ReportKind<InService<DeadLetterListRow>> {
        &KIND
    }

    async fn fetch_page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<DeadLetterListCursor>>,
        limit: i64,
        columns: &ColumnSelection,
    ) -> Result<Vec<Self::Row>> {
        let after = after.map(|after| (*after.key.key(), after.inclusive));
        let listed = dead_letters::list(tx, &self.filter, self.order, after, limit).await?;
        let (positions, rows): (Vec<_>, Vec<_>) = listed.into_iter().unzip();

        let needs_verdicts =
            columns.needs(ColumnLookup::Verdict) || !self.filter.messages.classes.is_empty();
        let judgements =
            judge_dead_letters(tx, &self.filter.messages, needs_verdicts, &rows).await?;

        let tenant_lookup_ids: Vec<Uuid> = if columns.needs(ColumnLookup::Tenant) {
            rows.iter()
                .filter_map(DecodedRow::as_read)
                .map(|row| row.dead_letter_id)
                .collect()
        } else {
            Vec::new()
        };
        let mut tenants = tenants::fetch_by_dead_letter(tx, &tenant_lookup_ids).await?;

        let letters = rows.into_iter().zip(judgements).map(|(row, judgement)| {
            row.map(|letter| DeadLetterListRow {
                tenant: tenants.remove(&letter.dead_letter_id),
                letter,
                judgement,
            })
        });
        Ok(positions.into_iter().zip(letters).collect())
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

    fn key(&self, (position, _): &Self::Row) -> DeadLetterListCursor {
        DeadLetterListCursor::new(self.order, *position)
    }

    fn matches_sort_order(&self, cursor: &DeadLetterListCursor) -> bool {
        cursor.order() == self.order
    }

    fn source_schema(&self, capabilities: &Capabilities) -> String {
        capabilities.dead_letter_schema().to_owned()
    }

    fn on_row_shown(&mut self, (_, row): &Self::Row) {
        self.shown_count += 1;
        if let Some(row) = row.as_read() {
            self.shown_totals.add(row.letter.state);
            self.shown_totals.overdue += u64::from(row.letter.overdue_since.is_some());
        }
    }

    fn headline(&self) -> Option<String> {
        let are_all_readable = self.shown_totals.total() == self.shown_count;
        are_all_readable.then(|| self.shown_totals.describe())
    }

    async fn fetch_totals(&self, store: &mut Store) -> Result<Option<listing::ListTotals>> {
        let totals = totals::count_if_cheap(store, &self.filter).await?;
        Ok(totals.map(|totals| listing::ListTotals {
            count: totals.total(),
            headline: totals.describe(),
        }))
    }

    fn notes(&self) -> Vec<String> {
        self.filter.messages.local_time_notes()
    }

    fn urgency(&self, (_, row): &Self::Row) -> u8 {
        let state = row.as_read().map(|row| row.letter.state);
        u8::from(state == Some(DeadLetterState::NeedsDecision))
    }

    fn next_steps(&self, (_, first): &Self::Row, service: &str) -> Vec<NextStep> {
        let Some(DeadLetterListRow { letter, .. }) = first.as_read() else {
            return Vec::new();
        };

        let group = command!("dlq groups{}", self.filter_flags).in_whole_fleet();
        let show = command!("dlq show {}", letter.dead_letter_id).for_service(service);
        let purpose = match letter.state {
            DeadLetterState::NeedsDecision => "look at one that needs a decision",
            _ => "look at the first one",
        };
        vec![
            NextStep::new(&group, "group them by error"),
            NextStep::new(&show, purpose),
        ]
    }

    fn note_when_long(&self) -> Option<&'static str> {
        Some(
            "To show a field of the payload too, use for example --columns \
             dead_letter_id,dead_lettered_at,message_type,state,payload.OrderNumber,error",
        )
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        self.filter.messages.note_when_nothing_found()
    }

    fn to_line(&self, (_, row): Self::Row) -> DecodedRow<DeadLetterListRow> {
        row
    }
}

/// Builds the cell for the next recovery, such as `service in 5m` or `held until deploy`.
pub fn next_cell(next: NextRecovery) -> Cell {
    let at = match next {
        NextRecovery::Service(at) => Some(at.unwrap_or(Instant::NegInfinity)),
        _ => None,
    };

    TimedStatus {
        word: next.name(),
        label: next.label(),
        at,
    }
    .into()
}

/// Returns the scheduled recovery time, or `None` if recovery is at the next scan or never.
pub fn next_at(next: NextRecovery) -> Option<Instant> {
    match next {
        NextRecovery::Service(at) => at,
        _ => None,
    }
}

const TABLE: &[Field<InService<DeadLetterListRow>>] = &[
    Column::titled("ID")
        .showing("dead_letter_id")
        .short_ids(IdSpace::DeadLetters)
        .with_cell(|row| row.letter.dead_letter_id.into()),
    Column::titled("Age")
        .align_right()
        .medium_priority()
        .with_cell(|row| Cell::Age(row.letter.dead_lettered_at)),
    MESSAGE.with_cell(|row| row.letter.subject_name().into()),
    Column::titled("Status").with_cell(|row| dead_letter_state_cell(row.letter.state)),
    ERROR.with_cell(|row| error_cell(row.letter.error_text.as_deref())),
];

/// Explains a status that people mistake for an operator's hold, if the filter has it.
pub(super) fn explain_held_status(context: &mut Context<'_>, filter: &DeadLetterFilter) {
    let held = StatusFilter::Stored(RecoveryStatus::HELD);
    if filter.statuses.contains(&held) && context.console.layout().shows_screen() {
        context.console.note(
            "The service's status `held` includes those that need a decision. Use `--status \
             on-hold` for those that someone has put on hold.",
        );
    }
}

pub static KIND: ReportKind<InService<DeadLetterListRow>> = ReportKind {
    name: "dead-letters",
    version: 1,
    doc: "One dead letter",
    columns: &[
        InService::SERVICE,
        Column::new("dead_letter_id", "dead letter ID")
            .locates_payload(PayloadSource::Service)
            .with_cell(|row| row.letter.dead_letter_id.into()),
        Column::new("table", "source: outbox, inbox, perspective or broker")
            .with_cell(|row| row.letter.source_table.short_name().into()),
        Column::new(
            "message_type",
            "message type; perspective_event for a projection",
        )
        .strip_namespace()
        .with_cell(|row| row.letter.message_type.clone().into()),
        Column::new("failure_reason", "why the message was dead-lettered")
            .with_cell(|row| row.letter.failure_reason.to_string().into()),
        Column::new("attempts", "number of attempts before it was dead-lettered")
            .align_right()
            .with_cell(|row| row.letter.attempts.into()),
        Column::new("dead_lettered_at", "when the message was dead-lettered")
            .with_cell(|row| row.letter.dead_lettered_at.into()),
        Column::new("status", "pending, recovering, held, recovered or given-up")
            .with_cell(|row| row.letter.recovery_status.to_string().into()),
        Column::new(
            "next",
            "what happens next: service (automatic recovery), held, held-until-deploy, \
             held-until-campaign, in-queue (requeued and waiting to run), interrupted (recovery \
             started but did not finish), given-up, done or unknown",
        )
        .with_cell(|row| next_cell(row.letter.next_recovery)),
        Column::new(
            "next_at",
            "when the service will recover it; if next is service, null means at the next scan",
        )
        .future_time()
        .with_cell(|row| next_at(row.letter.next_recovery).into()),
        Column::new("signature", "error signature")
            .with_cell(|row| signature_cell(row.letter.error_text.as_deref())),
        Column::new("error", "first 4,000 characters of the error")
            .with_cell(|row| error_cell(row.letter.error_text.as_deref())),
        Column::new(
            "message_id",
            "message ID (event_work_id for a perspective event)",
        )
        .with_cell(|row| row.letter.source_id.into()),
        Column::new("stream_id", "stream ID").with_cell(|row| row.letter.stream_id.into()),
        Column::new("destination", "destination of an outbox message")
            .with_cell(|row| row.letter.destination.clone().into()),
        Column::new("perspective_name", "perspective name, for a projection")
            .with_cell(|row| row.letter.perspective_name.clone().into()),
        Column::new(
            "generation",
            "generation of the service when it was dead-lettered",
        )
        .with_cell(|row| row.letter.generation.clone().into()),
        Column::new("recovery_attempts", "number of recovery attempts")
            .align_right()
            .with_cell(|row| row.letter.recovery_attempts.into()),
        Column::new("recovered_at", "when it was recovered")
            .with_cell(|row| row.letter.recovered_at.into()),
        Column::new("disposition", "the operator's decision")
            .with_cell(|row| row.letter.disposition.to_string().into()),
        Column::new("fingerprint", "error fingerprint computed by the service")
            .with_cell(|row| row.letter.error_fingerprint.clone().into()),
        VERDICT.with_cell(|row| verdict_cell(row.judgement.as_ref())),
        RULE.with_cell(|row| rule_cell(row.judgement.as_ref())),
        ATTEMPTS_USED_UP.with_cell(|row| attempts_used_up_cell(row.judgement.as_ref())),
        Column::new("tenant", "the message's tenant; null if it has none")
            .requires_lookup(ColumnLookup::Tenant)
            .with_cell(|row| row.tenant.clone().into()),
        CAUSE.with_cell(|row| cause_cell(row.judgement.as_ref())),
        Column::new(
            "state",
            "the status as screens show it, such as `needs a decision`; --status accepts it",
        )
        .with_cell(|row| dead_letter_state_cell(row.letter.state)),
    ],
    id: "dead_letter_id",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
