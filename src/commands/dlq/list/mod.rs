//! `whizbang dlq list`: lists dead letters, newest first by default.

mod reported;
pub mod with_work;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::Args;

use super::totals;
use crate::base::ids::IdSpace;
use crate::base::text::counted;
use crate::changes::check_exclusions_of_list;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::dead_letter_status::{DeadLetterStatus, DeadLetterTotals};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::judgement::Judgement;
use crate::domain::runbook::StepNews;
use crate::domain::signature::normalize_error;
use crate::domain::sort_order::{DeadLetterPosition, TimeOrder, TimePosition};
use crate::domain::status_filter::StatusFilter;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::command;
use crate::jobs::report_news;
use crate::output::format::{
    Cell, ColumnLookup, ColumnSelection, Field, InService, NextStep, PayloadSource, ReportKind,
    ReportShape, fields,
};
use crate::reporting::columns::{ERROR, MESSAGE, status_cell};
use crate::reporting::error_cells::{error_cell, short_headline, signature_cell};
use crate::reporting::listing::FirstLines;
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::reporting::message_fields::{
    EVENT_ID, EVENT_TYPE, HEADLINE, MESSAGE_TYPE, PageContents, TENANT, TYPE, headline_cell,
    type_cell,
};
use crate::reporting::status_fields::{
    HELD_BY, HELD_UNTIL, NEXT_AT, RECOVERY_STATUS, REPLACED_BY, STATUS, held_until_cell, next_at,
};
use crate::reporting::verdicts::{
    ATTEMPTS_USED_UP, CAUSE, RULE, VERDICT, attempts_used_up_cell, cause_cell, judge_dead_letters,
    rule_cell, verdict_cell,
};
use crate::session::context::Context;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::lookahead::Lookahead;
use crate::store::service::dead_letters::{self, PageRequest};
use crate::store::service::messages::contents::MessageContents;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{DecodedRow, ReadTx, Store};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("fail_if_found", |arg| arg.help(
    "Exit with 12 if anything is found. Without --status, that includes what the service has \
     given up in the last day"
)))]
pub struct DlqListArgs {
    /// Also list the queued messages that are failing or parked, or wait behind such a message
    #[arg(long, conflicts_with_all = ["statuses", "generations", "fail_if_new"])]
    pub work: bool,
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
                self.page.request_first_page(context.console.layout());
            }
        }
        self.filter.messages.warn_about_mistakes(context.console);

        let filter_flags = self.filter.to_suggestion();
        let requested = self.filter.into_filter(&context.settings)?;
        let mut filter = requested.clone().open_by_default();
        let is_gate = self.page.fail_if_found || self.fail_if_new.is_some();
        if is_gate && requested.statuses.is_empty() {
            // They are closed, but nobody has decided that their messages may be lost.
            filter.statuses.push(StatusFilter::UnexplainedGiveUp);
        }
        check_exclusions_of_list(context, &MemberSelection::dead_letters(filter.clone())).await?;

        let mut list = DeadLetterListing::new(filter, self.sort, filter_flags);
        if self.work {
            return with_work::run(context, list, &self.page).await;
        }
        let status = listing::run(context, &mut list, &self.page).await?;
        if requested.statuses.is_empty() && !is_gate {
            totals::mention_closed(context, &requested).await?;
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
    // This reads the list again from its beginning.
    list.lookaheads.clear();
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
    /// One for each schema that holds dead letters.
    lookaheads: BTreeMap<String, Lookahead>,
    shown_count: u64,
    shown_totals: DeadLetterTotals,
}

impl DeadLetterListing {
    fn new(filter: DeadLetterFilter, order: TimeOrder, filter_flags: SuggestedFilter) -> Self {
        Self {
            filter,
            order,
            filter_flags,
            lookaheads: BTreeMap::new(),
            shown_count: 0,
            shown_totals: DeadLetterTotals::default(),
        }
    }

    fn counts_give_ups(&self) -> bool {
        self.filter
            .statuses
            .contains(&StatusFilter::UnexplainedGiveUp)
    }
}

/// A dead letter and what happens to it next.
pub struct DeadLetterListRow {
    pub letter: DeadLetter,
    judgement: Option<Judgement>,
    contents: MessageContents,
    held_by: Option<String>,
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
        let page = PageRequest {
            filter: &self.filter,
            order: self.order,
            after,
            limit,
        };
        let schema = self.source_schema(tx.capabilities());
        let listed = self
            .lookaheads
            .entry(schema)
            .or_default()
            .list(tx, page)
            .await?;
        let (positions, rows): (Vec<_>, Vec<_>) = listed.into_iter().unzip();

        let needs_verdicts =
            columns.needs(ColumnLookup::Verdict) || !self.filter.messages.classes.is_empty();
        let judgements =
            judge_dead_letters(tx, &self.filter.messages, needs_verdicts, &rows).await?;

        let ids = positions.iter().map(|position| position.id);
        let contents = PageContents::fetch(tx, columns, ids, []).await?;

        let mut holders = BTreeMap::new();
        if columns.needs(ColumnLookup::Holder) {
            let letters = rows.iter().filter_map(DecodedRow::as_read);
            holders = dead_letters::fetch_holders(tx, letters).await?;
        }

        let letters = rows.into_iter().zip(judgements).map(|(row, judgement)| {
            row.map(|letter| DeadLetterListRow {
                contents: contents.of(letter.dead_letter_id),
                held_by: holders.remove(&letter.dead_letter_id),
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
            self.shown_totals.add(row.letter.status);
            self.shown_totals.overdue += u64::from(row.letter.overdue_since.is_some());
        }
    }

    fn headline(&self) -> Option<String> {
        let are_all_readable = self.shown_totals.total() == self.shown_count;
        are_all_readable.then(|| self.shown_totals.describe())
    }

    async fn fetch_totals(&self, store: &mut Store) -> Result<Option<listing::ListTotals>> {
        let totals = totals::count_if_cheap(store, &self.filter).await?;
        let totals = totals.filter(|totals| totals.total() > 0);
        Ok(totals.map(|totals| listing::ListTotals {
            count: totals.total(),
            headline: totals.describe(),
        }))
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = self.filter.messages.local_time_notes();
        if self.counts_give_ups() && self.shown_totals.closed > 0 {
            notes.push(
                "The closed ones count, because they were given up in the last day without anyone's \
                 decision."
                    .to_owned(),
            );
        }
        notes
    }

    fn urgency(&self, (_, row): &Self::Row) -> u8 {
        let status = row.as_read().map(|row| row.letter.status);
        u8::from(status == Some(DeadLetterStatus::NeedsDecision))
    }

    fn next_steps(&self, (_, first): &Self::Row, service: &str) -> Vec<NextStep> {
        let Some(DeadLetterListRow { letter, .. }) = first.as_read() else {
            return Vec::new();
        };

        let mut flags = self.filter_flags.clone();
        if self.counts_give_ups() && letter.status.is_closed() {
            flags = flags.with(FilterFlag::Status, [StatusFilter::GIVEN_UP]);
        }
        let group = command!("dlq groups{flags}").in_whole_fleet();
        let show = command!("dlq show {}", letter.dead_letter_id).for_service(service);
        let purpose = match letter.status {
            DeadLetterStatus::NeedsDecision => "look at one that needs a decision",
            _ => "look at the first one",
        };
        vec![
            NextStep::new(&group, "group them by error"),
            NextStep::new(&show, purpose),
        ]
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        self.filter.messages.note_when_nothing_found()
    }

    fn to_line(&self, (_, row): Self::Row) -> DecodedRow<DeadLetterListRow> {
        row
    }
}

const TABLE: &[Field<InService<DeadLetterListRow>>] = &fields!(|row| {
    [showing("dead_letter_id"), short_ids(IdSpace::DeadLetters)] "ID": row.letter.dead_letter_id,
    [medium_priority] "Age": Cell::Age(row.letter.dead_lettered_at),
    MESSAGE: row.letter.subject_name(),
    "Status": status_cell(row.letter.status),
    [future_time, low_priority] "Retry": next_at(&row.letter),
    ERROR: error_cell(row.letter.error_text.as_deref()),
});

pub static KIND: ReportKind<InService<DeadLetterListRow>> = ReportKind {
    name: "dead-letters",
    version: 3,
    doc: "One dead letter",
    columns: &fields!(|row| {
        InService::SERVICE,
        /// dead letter ID
        [locates_payload(PayloadSource::Service)] dead_letter_id: row.letter.dead_letter_id,
        /// source: outbox, inbox, perspective or broker
        table: row.letter.source_table.short_name(),
        MESSAGE_TYPE: row.letter.subject_name(),
        /// why the message was dead-lettered
        failure_reason: row.letter.failure_reason.to_string(),
        /// number of attempts before it was dead-lettered
        attempts: row.letter.attempts,
        /// when the message was dead-lettered
        dead_lettered_at: row.letter.dead_lettered_at,
        STATUS: status_cell(row.letter.status),
        NEXT_AT: next_at(&row.letter),
        /// error signature
        signature: signature_cell(row.letter.error_text.as_deref()),
        /// first 4,000 characters of the error
        error: error_cell(row.letter.error_text.as_deref()),
        /// message ID (event_work_id for a perspective event)
        message_id: row.letter.source_id,
        /// stream ID
        stream_id: row.letter.stream_id,
        /// destination of an outbox message
        destination: row.letter.destination,
        /// perspective name, for a projection
        perspective_name: row.letter.perspective_name,
        /// generation of the service when it was dead-lettered
        generation: row.letter.generation,
        /// number of recovery attempts
        recovery_attempts: row.letter.recovery_attempts,
        /// when it was recovered
        recovered_at: row.letter.recovered_at,
        /// the operator's decision
        disposition: row.letter.disposition.to_string(),
        /// error fingerprint computed by the service
        fingerprint: row.letter.error_fingerprint,
        VERDICT: verdict_cell(row.judgement.as_ref()),
        RULE: rule_cell(row.judgement.as_ref()),
        ATTEMPTS_USED_UP: attempts_used_up_cell(row.judgement.as_ref()),
        TENANT: row.contents.tenant,
        CAUSE: cause_cell(row.judgement.as_ref()),
        HELD_BY: row.held_by,
        HELD_UNTIL: held_until_cell(&row.letter),
        REPLACED_BY: row.letter.replaced_by,
        RECOVERY_STATUS: row.letter.recovery_status.to_string(),
        TYPE: type_cell(row.letter.subject_name()),
        HEADLINE: headline_cell(row.letter.error_text.as_deref()),
        EVENT_ID: row.contents.event_id,
        EVENT_TYPE: type_cell(row.contents.event_type.as_deref()),
    }),
    id: "dead_letter_id",
    shape: ReportShape::Table(TABLE),
    summary: &[],
};
