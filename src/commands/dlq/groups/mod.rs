//! `whizbang dlq groups`: groups dead letters by error signature.

pub mod fleet;
mod kind;
mod suggestions;
pub mod table;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use serde_json::json;

pub use self::kind::KIND;
use self::suggestions::{GroupAdvisor, TableExtent};
use self::table::{TableStyle, describe_failing_groups, describe_mixed_groups};
use super::totals::{self, DecisionCounts};
use crate::base::instant::Instant;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::dead_letter_status::DeadLetterTotals;
use crate::domain::error_activity::{ActivitySummary, ErrorActivity, RecentErrors};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::new_errors::ErrorAge;
use crate::domain::outcome::THROWN_ONLY_IN_LOG;
use crate::domain::signature::{ErrorGroupKey, ErrorSignature, signature};
use crate::domain::status_filter::StatusFilter;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::suggested_filter::FilterFlag;
use crate::flags::time::parse_bound;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, ColumnLookup, Format, InService, Layout, NextStep, ReportKind, Summary,
};
use crate::reporting::histogram::GroupLimitArgs;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::groups::{
    self, GroupDetails, SignatureGroup, SignatureGroups,
};
use crate::store::service::filters::verdict_filter::VerdictCounting;
use crate::store::service::recent_errors;
use crate::store::service::work_rows::poison;

/// The lines of the screen that are not groups, including the shell's prompts.
const OTHER_SCREEN_LINES: usize = 14;
/// How many suggestions those lines include.
const STEPS_ON_FULL_SCREEN: usize = 2;

#[derive(Args, Clone, Debug)]
pub struct DlqGroupsArgs {
    /// Also count failed work rows with the same error
    #[arg(long)]
    work: bool,
    /// List only the errors that have occurred since this time, in dead letters or queues, and that no
    /// row shows earlier; exit with 12 if there are any
    #[arg(
        long,
        value_name = "TIME|DURATION",
        conflicts_with_all = ["statuses", "generations", "newer_than", "older_than"]
    )]
    fail_if_new_since: Option<String>,
    #[command(flatten)]
    filter: DeadLetterFilterArgs,
    #[command(flatten)]
    groups: GroupLimitArgs,
}

/// The failed work rows of one error.
#[derive(Default)]
struct FailedRows {
    count: i64,
    error: Option<String>,
    /// Only `--fail-if-new-since` determines this.
    age: ErrorAge,
}

type FailedByError = BTreeMap<Option<ErrorSignature>, FailedRows>;

/// The groups of one schema that holds dead letters.
struct ServiceGroups {
    dead_letters: SignatureGroups,
    /// `None` without `--work`.
    work: Option<FailedByError>,
    recent: Option<RecentErrors>,
}

/// The lines of the report, with the totals of all groups.
#[derive(Default)]
struct GroupList {
    rows: Vec<InService<ErrorLine>>,
    /// The number of groups, including those beyond the limit.
    group_count: i64,
    dead_letter_count: i64,
    /// The same two numbers, for the dead letters that need a decision.
    groups_to_decide: i64,
    total_to_decide: i64,
}

impl DlqGroupsArgs {
    /// Groups dead letters by error signature.
    ///
    /// Without `--status`, those are the open ones. The screen then has only the groups that need a
    /// decision, unless there are none.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        self.filter.messages.warn_about_mistakes(context.console);
        let details = choose_details(context.console.layout(), &KIND)?;
        let requested = self.to_filter(context)?;
        let filter = self.with_default_status(requested.clone());
        if self.fail_if_new_since.is_some() {
            return self.report_new_errors(context, &filter, details).await;
        }

        let mut list = GroupList::default();
        let shows_decisions =
            context.console.layout().shows_screen() && requested.statuses.is_empty() && !self.work;
        if shows_decisions {
            // A group counts those that will be retried too, because `--group` selects them.
            let undecided = DeadLetterFilter {
                statuses: vec![StatusFilter::Undecided],
                ..filter.clone()
            };
            list = self.fetch_list(context, &undecided, details).await?;
        }
        let is_narrowed = list.total_to_decide > 0;
        if !is_narrowed {
            list = self.fetch_list(context, &filter, details).await?;
        }

        context.update_layout();
        TableStyle::choose(context.console.layout(), &mut list.rows);
        let max_rows = self.max_screen_rows(context.console.layout());
        let all_groups = list.group_count;
        let mut totals = None;
        if is_narrowed {
            list.keep_decisions(max_rows);
            totals = totals::count_if_cheap(&mut context.store, &requested).await?;
        }

        let mut steps = Vec::new();
        if context.console.layout().is_human_readable() {
            let is_complete = context.store.omissions().is_empty();
            let table = TableExtent {
                has_all_groups: is_complete && list.rows.len() as u64 == all_groups.unsigned_abs(),
                is_count_exact: is_complete && is_narrowed,
                decision_count: (is_complete
                    && is_narrowed
                    && !context.store.scope().covers_several())
                .then_some(list.total_to_decide),
            };
            let advisor = GroupAdvisor::new(&list.rows, &self.filter, table);
            steps = advisor.suggest(context).await;
        }

        let status = if is_narrowed {
            if list.rows.len() + 1 >= max_rows {
                steps.truncate(STEPS_ON_FULL_SCREEN);
            }
            list.print_decisions(context, totals)?
        } else {
            if shows_decisions && !list.rows.is_empty() && context.store.omissions().is_empty() {
                context
                    .console
                    .note("No dead letters need a decision. These are the others.");
                context.console.write_gap();
            }
            let status = list.print_all(context, &filter).await?;
            if requested.statuses.is_empty() {
                totals::mention_closed(context, &requested).await?;
            }
            status
        };
        list.print_notes(context, &filter);
        context.console.suggest(steps);
        Ok(status)
    }

    async fn report_new_errors(
        &self,
        context: &mut Context<'_>,
        filter: &DeadLetterFilter,
        details: GroupDetails,
    ) -> Result<ExitStatus> {
        let mut list = self.fetch_list(context, filter, details).await?;
        context.update_layout();
        TableStyle::choose(context.console.layout(), &mut list.rows);

        if !list.rows.is_empty() || !context.console.layout().shows_screen() {
            list.emit(context)?;
        }
        let (verdict, status) = judge_new_errors(list.group_count as usize);
        context.console.note(&verdict);

        if let Some(line) = list.rows.first() {
            let group = [ErrorGroupKey(line.signature)];
            let flags = self.filter.to_suggestion().with(FilterFlag::Group, group);
            let show = match line.work_rows {
                Some(0) => command!("dlq list{flags} --status open,closed"),
                _ => command!("dlq list{flags} --work"),
            };
            let show = show.for_service(line.service.as_str());
            context
                .console
                .suggest([NextStep::new(&show, "list the first group")]);
        }
        Ok(status)
    }

    /// Selects the open dead letters by default. A closed one still shows that its error is known.
    fn with_default_status(&self, filter: DeadLetterFilter) -> DeadLetterFilter {
        match self.fail_if_new_since {
            Some(_) => filter,
            None => filter.open_by_default(),
        }
    }

    fn to_filter(&self, context: &Context<'_>) -> Result<DeadLetterFilter> {
        let filter = self.filter.clone().into_filter(&context.settings)?;
        if self.work && !(filter.statuses.is_empty() && filter.generations.is_empty()) {
            return Err(Error::usage(
                "--work can't be combined with --status or --generation because work rows have neither",
            ));
        }
        Ok(filter)
    }

    /// How many groups fit on the terminal together with the headline and the suggestions.
    fn max_screen_rows(&self, layout: &Layout) -> usize {
        let room = layout.room_for_rows(OTHER_SCREEN_LINES);
        room.filter(|_| !self.groups.is_given())
            .unwrap_or(usize::MAX)
    }

    async fn fetch_list(
        &self,
        context: &mut Context<'_>,
        filter: &DeadLetterFilter,
        details: GroupDetails,
    ) -> Result<GroupList> {
        let limit = self.groups.limit(context.console.layout());
        let by_schema = fetch_groups(context, self, filter, limit.into(), details).await?;

        let mut list = GroupList::default();
        for (schema, service_groups) in by_schema {
            list.dead_letter_count += service_groups.dead_letters.total;
            list.groups_to_decide += service_groups.dead_letters.groups_to_decide;
            list.total_to_decide += service_groups.dead_letters.total_to_decide;
            let ErrorLines {
                lines,
                total_groups,
            } = service_groups.into_lines();
            list.group_count += total_groups;

            let lines = lines.into_iter().take(limit as usize);
            list.rows
                .extend(lines.map(|line| InService::new(&schema, line)));
        }
        Ok(list)
    }
}

/// The sentences and the exit code of `--fail-if-new-since`.
fn judge_new_errors(count: usize) -> (String, ExitStatus) {
    match count {
        0 => (
            format!("No stored error is new. {THROWN_ONLY_IN_LOG}"),
            ExitStatus::Ok,
        ),
        _ => {
            let errors = counted(count, "error has", "errors have");
            let verdict =
                format!("{errors} occurred since then, and no row shows an earlier case.");
            (verdict, ExitStatus::Found)
        }
    }
}

fn choose_details<R>(layout: &Layout, kind: &ReportKind<R>) -> Result<GroupDetails> {
    let for_people = matches!(layout.format, Format::Table | Format::Markdown);
    let columns = layout.select_columns(kind)?;
    let needs_verdicts = columns.needs(ColumnLookup::Verdict);

    Ok(GroupDetails {
        verdicts: if for_people || needs_verdicts {
            VerdictCounting::Exact
        } else {
            VerdictCounting::Skip
        },
        first_appearance: true,
        activity: for_people || columns.needs(ColumnLookup::ErrorActivity),
        for_people: for_people && layout.columns.is_none(),
    })
}

impl GroupList {
    fn omitted_count(&self) -> u64 {
        self.group_count.unsigned_abs() - self.rows.len() as u64
    }

    /// Drops the groups that need no decision, and those beyond `max_rows`.
    fn keep_decisions(&mut self, max_rows: usize) {
        self.rows.retain(|line| line.needs_decision() > 0);
        self.rows.truncate(max_rows);
        self.group_count = self.groups_to_decide;
        TableStyle::choose_counts(&mut self.rows);
    }

    fn emit(&self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let summary = Summary::from_iter([
            ("groups".to_owned(), json!(self.group_count)),
            ("total".to_owned(), json!(self.dead_letter_count)),
        ]);
        context.emit(&KIND, &self.rows, &summary)
    }

    /// Prints groups of dead letters with any status.
    async fn print_all(
        &self,
        context: &mut Context<'_>,
        filter: &DeadLetterFilter,
    ) -> Result<ExitStatus> {
        let status = self.emit(context)?;

        let known = DecisionCounts {
            total: self.dead_letter_count,
            needs_decision: self.rows.iter().map(|line| line.needs_decision()).sum(),
        };
        let is_known = known.total > 0 && self.omitted_count() == 0;
        totals::print(context, filter, is_known.then_some(known)).await?;
        Ok(status)
    }

    /// Prints the groups of the dead letters that need a decision, and the `totals` of the others.
    fn print_decisions(
        &self,
        context: &mut Context<'_>,
        totals: Option<DeadLetterTotals>,
    ) -> Result<ExitStatus> {
        let at_least = if context.store.omissions().is_empty() {
            ""
        } else {
            "At least "
        };
        let letters = counted(
            self.total_to_decide,
            "dead letter needs",
            "dead letters need",
        );
        context.console.note(&match self.group_count {
            1 => format!("{at_least}{letters} a decision."),
            count => format!("{at_least}{letters} a decision, with {count} different errors."),
        });

        context.console.write_gap();
        let status = self.emit(context)?;
        if let Some(note) = describe_others(totals) {
            context.console.note(&note);
        }
        Ok(status)
    }

    fn print_notes(&self, context: &mut Context<'_>, filter: &DeadLetterFilter) {
        let console = &mut *context.console;
        let shown = self.rows.len();
        console.note_omitted_groups(shown, shown as u64 + self.omitted_count());
        if console.layout().is_human_readable()
            && let Some(warning) = describe_mixed_groups(&self.rows)
        {
            console.warn(&warning);
        }
        // Every mark needs its explanation, but otherwise only a decision needs the warning.
        let lines = self.rows.iter().map(|line| &line.row);
        let lines = lines.filter(|line| line.needs_decision() > 0 || line.style.is_compact());
        if console.layout().is_human_readable()
            && let Some(warning) = describe_failing_groups(lines)
        {
            console.warn(&warning);
        }

        if self.rows.is_empty()
            && let Some(note) = filter.messages.note_when_nothing_found()
        {
            console.note(note);
        }
        for note in filter.messages.local_time_notes() {
            console.note(&note);
        }
    }
}

/// Describes the dead letters that need no decision. `totals` is `None` if they weren't counted.
fn describe_others(totals: Option<DeadLetterTotals>) -> Option<String> {
    let Some(totals) = totals else {
        return Some("--status selects the dead letters that need no decision.".to_owned());
    };

    let parts = [
        (totals.will_be_retried, "will be retried", "will be retried"),
        (totals.on_hold, "is on hold", "are on hold"),
        (totals.promoted, "is promoted", "are promoted"),
        (totals.closed, "is closed", "are closed"),
    ];
    let parts: Vec<String> = parts
        .into_iter()
        .filter(|(count, ..)| *count > 0)
        .map(|(count, one, many)| counted(count, one, many))
        .collect();

    let parts = (!parts.is_empty()).then(|| list_in_prose(&parts))?;
    let overdue = totals.describe_overdue();
    let sentences = [Some(format!("Besides these, {parts}.")), overdue];
    Some(Vec::from_iter(sentences.into_iter().flatten()).join(" "))
}

/// Fetches the error groups, keyed by the schema that holds the dead letters.
async fn fetch_groups(
    context: &mut Context<'_>,
    args: &DlqGroupsArgs,
    filter: &DeadLetterFilter,
    limit: i64,
    details: GroupDetails,
) -> Result<BTreeMap<String, ServiceGroups>> {
    let new_since = parse_bound("--fail-if-new-since", args.fail_if_new_since.clone())?;
    let with_work = args.work || new_since.is_some();
    let limit = if new_since.is_some() { i64::MAX } else { limit };
    let mut start = None;

    // On 0.962.0, every service of the database reads the same dead-letter table, but each has work
    // rows of its own.
    let mut groups_by_schema: BTreeMap<String, ServiceGroups> = BTreeMap::new();
    context
        .store
        .read_each(async |tx| {
            start = new_since.as_ref().map(|bound| bound.resolve(tx.now()));
            if start > Some(tx.now()) {
                return Err(Error::usage("`--fail-if-new-since` must be in the past"));
            }

            let schema = tx.capabilities().dead_letter_schema().to_owned();
            if !groups_by_schema.contains_key(&schema) {
                let dead_letters = groups::group_by_signature(tx, filter, limit, details).await?;
                let work = with_work.then(FailedByError::new);
                let recent = if details.activity && dead_letters.total > 0 {
                    Some(recent_errors::fetch(tx).await?)
                } else {
                    None
                };
                let service_groups = ServiceGroups {
                    dead_letters,
                    work,
                    recent,
                };
                groups_by_schema.insert(schema.clone(), service_groups);
            }

            if let Some(work) = groups_by_schema
                .get_mut(&schema)
                .and_then(|service_groups| service_groups.work.as_mut())
            {
                add_failed_rows(work, tx, filter, start).await?;
            }
            Ok(())
        })
        .await?;

    if let Some(start) = start {
        for groups in groups_by_schema.values_mut() {
            groups.keep_new(start);
        }
    }
    Ok(groups_by_schema)
}

/// Adds the failed work rows that match `filter` to `work`. Only the conditions that also apply to
/// work rows are used.
async fn add_failed_rows(
    work: &mut FailedByError,
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    new_since: Option<Instant>,
) -> Result<()> {
    let Some(work_filter) = filter.to_work_filter() else {
        return Ok(());
    };
    let mut add = |error: Option<String>, count, age| {
        let failed = work
            .entry(error.as_deref().and_then(signature))
            .or_default();
        failed.count += count;
        failed.age = failed.age.max(age);
        failed.error = failed.error.take().or(error);
    };

    let Some(start) = new_since else {
        let by = poison::FailedRowCountBy::Error;
        let add = |rows: poison::FailedRowCount| add(rows.error, rows.count, ErrorAge::Unknown);
        return poison::count(tx, &work_filter, by, add).await;
    };
    let now = tx.now();
    poison::list_failing(tx, &work_filter, |rows| {
        let age = rows.age_at(start, now);
        add(rows.error, rows.count, age);
    })
    .await
}

struct ErrorLines {
    lines: Vec<ErrorLine>,
    /// The number of groups, including those beyond the limit.
    total_groups: i64,
}

impl ServiceGroups {
    /// Keeps the errors that have occurred since `start`, unless a row shows that they did before.
    fn keep_new(&mut self, start: Instant) {
        let work = self.work.get_or_insert_default();
        let is_earlier = |failed: &FailedRows| failed.age == ErrorAge::Old;
        let letters = &mut self.dead_letters;
        letters.groups.retain(|group| {
            let is_known =
                group.oldest < start || work.get(&group.signature).is_some_and(is_earlier);
            if is_known {
                work.remove(&group.signature);
            }
            !is_known
        });
        let has_letters = |error: &_| letters.groups.iter().any(|it| it.signature == *error);
        work.retain(|error, failed| failed.age == ErrorAge::Recent || has_letters(error));

        letters.group_count = letters.groups.len() as i64;
        letters.total = letters.groups.iter().map(|group| group.count).sum();
    }

    /// Converts the groups to report lines. Errors that occur only in work rows come last.
    fn into_lines(self) -> ErrorLines {
        let SignatureGroups {
            groups,
            group_count,
            ..
        } = self.dead_letters;
        let is_complete = i64::try_from(groups.len()).is_ok_and(|count| count == group_count);
        let counts_work = self.work.is_some();
        let mut work = self.work.unwrap_or_default();

        let mut lines = Vec::new();
        for group in groups {
            let failed_count = work
                .remove(&group.signature)
                .map_or(0, |failed| failed.count);
            let recent = self.recent.as_ref();
            lines.push(ErrorLine {
                evidence: recent.and_then(|recent| recent.summarize([group.signature])),
                newest_age: recent.and_then(|recent| recent.now.since(group.newest)),
                signature: group.signature,
                error: group.error.clone(),
                dead_letters: Some(group),
                work_rows: counts_work.then_some(failed_count),
                style: TableStyle::default(),
            });
        }

        // Unless all groups were fetched, we cannot tell which errors occur only in work rows.
        if !is_complete {
            return ErrorLines {
                lines,
                total_groups: group_count,
            };
        }

        let mut work_only: Vec<_> = work.into_iter().collect();
        work_only.sort_by_key(|(_, failed)| Reverse(failed.count));
        let total_groups = group_count + i64::try_from(work_only.len()).unwrap_or(i64::MAX);
        lines.extend(work_only.into_iter().map(|(signature, failed)| {
            ErrorLine {
                signature,
                error: failed.error,
                dead_letters: None,
                evidence: self
                    .recent
                    .as_ref()
                    .and_then(|it| it.summarize([signature])),
                newest_age: None,
                work_rows: Some(failed.count),
                style: TableStyle::default(),
            }
        }));

        ErrorLines {
            lines,
            total_groups,
        }
    }
}

/// One error, with the dead letters and work rows that have it.
pub struct ErrorLine {
    signature: Option<ErrorSignature>,
    error: Option<String>,
    /// `None` if only work rows have the error.
    dead_letters: Option<SignatureGroup>,
    /// `None` if the error has no text, or no column needs it.
    evidence: Option<ActivitySummary>,
    newest_age: Option<Duration>,
    work_rows: Option<i64>,
    style: TableStyle,
}

impl ErrorLine {
    fn activity(&self) -> ErrorActivity {
        self.evidence.map(|it| it.activity).unwrap_or_default()
    }

    fn count(&self) -> i64 {
        self.dead_letters.as_ref().map_or(0, |group| group.count)
    }

    fn needs_decision(&self) -> i64 {
        self.dead_letters
            .as_ref()
            .map_or(0, |group| group.needs_decision)
    }

    fn streams(&self) -> i64 {
        self.dead_letters.as_ref().map_or(0, |group| group.streams)
    }

    /// A table shows a missing signature as `none`, which `--group` accepts.
    fn signature_cell(&self) -> Cell {
        match self.signature {
            Some(signature) => signature.to_string().into(),
            None => Cell::Absent("none"),
        }
    }

    /// Returns a cell with one field of the dead-letter group, or null if there is no such group.
    fn dead_letters_cell<'a, T: Into<Cell>>(
        &'a self,
        field: impl FnOnce(&'a SignatureGroup) -> T,
    ) -> Cell {
        self.dead_letters.as_ref().map(field).into()
    }
}
