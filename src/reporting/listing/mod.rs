//! Prints paged lists.
//!
//! No transaction is open while rows are written.

mod pager;

use clap::Args;

pub use self::pager::{FirstLines, fetch_first, for_each};
use self::pager::{MAX_CHUNK_SIZE, Pager};
use super::payload_columns::PayloadColumns;
use crate::base::cursor::{CursorKey, PageCursor};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::output::format::NextStep;
use crate::output::format::{
    Cell, Column, ColumnSelection, InService, Layout, PageInfo, ReportKind, ReportWriter, Screen,
    Summary,
};
use crate::output::terminal::output_error;
use crate::session::context::{Context, add_omissions};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{DecodedRow, ReadTx, Store, UnreadableRow};

const DEFAULT_LIMIT: u32 = 50;
/// The lines of a list's screen that are not rows, including the shell's prompts.
const OTHER_SCREEN_LINES: usize = 11;

// Flags of every list.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Page")]
pub struct PageArgs {
    /// Maximum number of rows [default: 50, as many as fit the terminal, or all for csv, ndjson
    /// and ids]
    #[arg(long, value_name = "N", value_parser = at_least(1_u64))]
    limit: Option<u64>,
    /// Continue from the cursor printed by the previous page
    // A cursor may begin with a time before 2000, which is a negative number.
    #[arg(long, value_name = "CURSOR", allow_hyphen_values = true)]
    pub after: Option<PageCursor>,
    /// Exit with 12 if anything is found, for cron jobs and runbooks
    #[arg(long)]
    pub fail_if_found: bool,
}

impl PageArgs {
    pub fn limit(&self, layout: &Layout) -> u64 {
        let default = layout.format.default_limit(DEFAULT_LIMIT);
        self.limit.unwrap_or(default.into())
    }

    /// Acts as if `--limit` had been given.
    pub fn request_first_page(&mut self, layout: &Layout) {
        self.limit = Some(self.limit(layout));
    }

    pub fn is_requested(&self) -> bool {
        self.limit.is_some() || self.after.is_some()
    }

    /// How many rows of a page to print. A list begins with what matters most, and that must not
    /// scroll away.
    pub fn printed_limit(&self, layout: &Layout, other_lines: usize) -> u64 {
        match (self.limit, layout.room_for_rows(other_lines)) {
            (None, Some(room)) => self.limit(layout).min(room as u64),
            _ => self.limit(layout),
        }
    }

    /// The exit code of a list that showed `count` rows.
    pub fn exit_status(&self, context: &Context<'_>, count: u64) -> ExitStatus {
        if self.fail_if_found && count > 0 {
            ExitStatus::Found
        } else {
            context.list_exit_status(count)
        }
    }
}

/// Where a page begins in one service.
#[derive(Clone, Debug)]
pub struct PageStart<K> {
    /// The key of the last row shown.
    pub key: K,
    /// Whether the page includes a row with exactly this key, because the last row shown came from
    /// another service.
    pub inclusive: bool,
}

pub struct ListTotals {
    pub count: u64,
    pub headline: String,
}

/// A list that [`run`] can fetch and print a page at a time.
pub trait PagedList {
    /// A row as it is fetched, which may be unreadable.
    type Row;
    /// A decoded row, from which the report's columns take their cells.
    type Line: 'static;
    /// The position of a row in the list; smaller comes first. No two rows of a service have the
    /// same key.
    type Key: CursorKey;

    fn kind(&self) -> &'static ReportKind<InService<Self::Line>>;

    /// Fetches at most `limit` rows after `after`, in the order of the list.
    ///
    /// Services can run different versions, so judge each row here, where the rules of its own
    /// service are available.
    #[allow(
        async_fn_in_trait,
        reason = "only ever called with static dispatch on one thread"
    )]
    async fn fetch_page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<Self::Key>>,
        limit: i64,
        columns: &ColumnSelection,
    ) -> Result<Vec<Self::Row>>;

    /// Whether the list is read for each service in scope. Otherwise it is fetched once, and works
    /// without any service.
    fn needs_service(&self) -> bool {
        true
    }

    /// Whether a cursor belongs to the requested sort order. Only lists with several orders need
    /// this.
    fn matches_sort_order(&self, _key: &Self::Key) -> bool {
        true
    }

    /// Whether a row passes the part of the filter that the database cannot evaluate.
    fn matches_filter(&self, _row: &Self::Row) -> bool {
        true
    }

    fn key(&self, row: &Self::Row) -> Self::Key;

    fn to_line(&self, row: Self::Row) -> DecodedRow<Self::Line>;

    /// The schema that holds the rows. If several services share it, its rows are shown only once.
    fn source_schema(&self, capabilities: &Capabilities) -> String {
        capabilities.service.clone()
    }

    /// A note for standard error when the list is empty.
    fn note_when_empty(&self) -> Option<&'static str> {
        None
    }

    /// Replaces the screen of an empty list, if that is good news and not a failed search.
    fn headline_when_empty(&self) -> Option<&'static str> {
        None
    }

    /// Called for each row of the page, even if the terminal has no room for it.
    fn on_row_shown(&mut self, _row: &Self::Row) {}

    /// Returns the cells that are known even if the row is unreadable, each with its column.
    fn known_cells(&self, _row: &Self::Row) -> Vec<(&'static str, Cell)> {
        Vec::new()
    }

    /// The summary of the report, which covers all rows, shown or not.
    fn summary(&self) -> Summary {
        Summary::new()
    }

    /// How much a row needs an operator. The next steps are about the first of the most urgent.
    fn urgency(&self, _row: &Self::Row) -> u8 {
        0
    }

    /// The commands to suggest, given the first row shown that needs attention, or else the first
    /// row shown.
    fn next_steps(&self, _first: &Self::Row, _service: &str) -> Vec<NextStep> {
        Vec::new()
    }

    /// A sentence for people that sums up the rows shown. It is printed above them, and only if
    /// those are all the rows that match.
    fn headline(&self) -> Option<String> {
        None
    }

    /// What the rows shown prove about a longer list, if it has no totals.
    fn partial_headline(&self) -> Option<String> {
        None
    }

    /// Sums up all pages, for one that is only part of the list. Returns `None` unless they are
    /// cheap to count.
    #[allow(
        async_fn_in_trait,
        reason = "only ever called with static dispatch on one thread"
    )]
    async fn fetch_totals(&self, _store: &mut Store) -> Result<Option<ListTotals>> {
        Ok(None)
    }

    /// Notes for standard error, printed after the rows.
    fn notes(&self) -> Vec<String> {
        Vec::new()
    }
}

/// Fetches and prints a list. A cursor of another list or sort order is a usage error.
pub async fn run<L: PagedList>(
    context: &mut Context<'_>,
    list: &mut L,
    page_args: &PageArgs,
) -> Result<ExitStatus> {
    let limit = page_args.limit(context.console.layout());
    let mut pager = Pager::new(context, list, decode_cursor(list, page_args)?, limit)?;

    let layout = context.console.layout();
    // A fleet merges whole reports.
    let streams_payloads = layout.asks_for_payloads()
        && layout.format.is_streamed()
        && context.fleet_member().is_none();
    let printed = if streams_payloads {
        print_with_payloads(context, list, &mut pager, page_args).await?
    } else if layout.shows_screen() {
        print_screen(context, list, &mut pager, page_args).await?
    } else {
        print_page(context, list, &mut pager, page_args).await?
    };

    let PrintedPage {
        page,
        is_cut_to_fit,
        warnings,
        steps,
        ..
    } = printed;
    for warning in warnings {
        context.console.warn(&warning);
    }
    for note in list.notes() {
        context.console.note(&note);
    }
    if page.count == 0
        && let Some(note) = list.note_when_empty()
    {
        context.console.note(note);
    }
    if is_cut_to_fit {
        context.console.note(&page.describe_limit());
    } else {
        context.console.offer_next_page(&page);
    }
    context.console.suggest(steps);

    Ok(page_args.exit_status(context, page.count))
}

fn decode_cursor<L: PagedList>(list: &L, page_args: &PageArgs) -> Result<Option<(L::Key, String)>> {
    let Some(cursor) = &page_args.after else {
        return Ok(None);
    };

    let (key, cursor_service) = cursor.decode::<L::Key>().map_err(|error| {
        Error::usage(error.to_string()).hint("use a cursor printed by this same list")
    })?;
    if !list.matches_sort_order(&key) {
        return Err(
            Error::usage("the cursor was created with a different sort order")
                .hint("use the same --sort as for the previous page"),
        );
    }
    Ok(Some((key, cursor_service)))
}

/// A page that has been printed, with the messages that remain to be printed on standard error.
#[derive(Default)]
struct PrintedPage {
    page: PageInfo,
    headline: Option<String>,
    /// Whether the terminal had no room for some rows. The headline and the steps still cover them.
    is_cut_to_fit: bool,
    warnings: Vec<String>,
    steps: Vec<NextStep>,
}

/// Prints a page below its headline, which is known only after the rows.
async fn print_screen<L: PagedList>(
    context: &mut Context<'_>,
    list: &mut L,
    pager: &mut Pager<L::Key>,
    page_args: &PageArgs,
) -> Result<PrintedPage> {
    context.console.withhold_report();
    let printed = print_page(context, list, pager, page_args).await;
    let report = context.console.take_withheld_report();
    let printed = printed?;

    if printed.page.count == 0
        && let Some(headline) = list.headline_when_empty()
    {
        context.console.show(&Screen::with_headline(headline))?;
    } else if let Some(report) = report {
        if let Some(headline) = &printed.headline
            && printed.page.count > 0
        {
            context.console.introduce_list(headline);
        }
        context.console.emit_recorded(report)?;
    }
    Ok(printed)
}

/// Prints a page in parts, so that only the values of one part are in memory.
async fn print_with_payloads<L: PagedList>(
    context: &mut Context<'_>,
    list: &mut L,
    pager: &mut Pager<L::Key>,
    page_args: &PageArgs,
) -> Result<PrintedPage> {
    let mut payloads = PayloadColumns::new(context)?;
    let limit = page_args.limit(context.console.layout());
    let mut whole = PrintedPage::default();

    loop {
        let part_args = PageArgs {
            limit: Some(MAX_CHUNK_SIZE.min(limit - whole.page.count)),
            ..page_args.clone()
        };
        context.console.withhold_report();
        let part = print_page(context, list, pager, &part_args).await?;
        if let Some(report) = context.console.take_withheld_report() {
            payloads.print_part(context, report).await?;
        }

        if whole.page.count == 0 {
            whole.steps = part.steps;
        }
        whole.warnings.extend(part.warnings);
        whole.page.count += part.page.count;
        whole.page.next = part.page.next;
        if whole.page.next.is_none() || whole.page.count == limit {
            break;
        }
    }

    whole.page.is_requested = page_args.is_requested();
    payloads.explain_gaps(context.console);
    Ok(whole)
}

async fn print_page<L: PagedList>(
    context: &mut Context<'_>,
    list: &mut L,
    pager: &mut Pager<L::Key>,
    page_args: &PageArgs,
) -> Result<PrintedPage> {
    // The first chunk is fetched before the report begins, so that the server's clock is known.
    let mut chunk = pager.fetch(&mut context.store, list).await?;
    context.update_layout();

    let Context { console, store, .. } = context;
    let limit = page_args.limit(console.layout());
    let printed_limit = page_args.printed_limit(console.layout(), OTHER_SCREEN_LINES);
    // A script that pages shouldn't count all rows each time.
    let needs_totals = console.layout().shows_screen() || !page_args.is_requested();
    let mut count = 0;
    let mut writer = console.begin_report(list.kind())?;
    let mut next = None;
    let mut warnings = Vec::new();
    let mut steps = Vec::new();
    let mut highest_urgency = None;
    'chunks: loop {
        for (service, row) in chunk.rows {
            let is_match = list.matches_filter(&row);
            if is_match && count == limit {
                next = pager.cursor();
                break 'chunks;
            }

            let (key, cursor_service) = pager.advance(list.key(&row), &service);
            if !is_match {
                continue;
            }
            let urgency = Some(list.urgency(&row));
            if urgency > highest_urgency {
                steps = list.next_steps(&row, &service);
                highest_urgency = urgency;
            }

            list.on_row_shown(&row);
            count += 1;
            if count > printed_limit {
                continue;
            }

            writer.record_position(key, cursor_service);
            warnings.extend(write_row(&mut writer, list, service, row)?);
        }

        if chunk.is_last {
            break;
        }
        chunk = pager.fetch(store, list).await?;
    }

    let whole_count = (page_args.after.is_none() && next.is_none()).then_some(count);
    let (total, headline) = sum_up(list, store, whole_count, needs_totals).await;
    let page = PageInfo {
        limit,
        count: writer.row_count(),
        next,
        total: total.filter(|_| page_args.after.is_none()),
        is_requested: page_args.is_requested(),
    };
    writer
        .finish(Some(&page), &add_omissions(list.summary(), store))
        .map_err(output_error)?;
    Ok(PrintedPage {
        is_cut_to_fit: count > printed_limit,
        page,
        headline,
        warnings,
        steps,
    })
}

/// Writes a row, and returns a warning if it could not be read.
fn write_row<L: PagedList>(
    writer: &mut ReportWriter<'_>,
    list: &L,
    service: String,
    row: L::Row,
) -> Result<Option<String>> {
    let known_cells = list.known_cells(&row);
    match list.to_line(row) {
        DecodedRow::Read(line) => {
            let line = InService::new(service, line);
            writer.write_row(list.kind(), &line).map_err(output_error)?;
            Ok(None)
        }
        DecodedRow::Unreadable(unreadable) => {
            let cells = placeholder_cells(list.kind(), &unreadable, &service, &known_cells);
            writer.write_cells(cells).map_err(output_error)?;
            Ok(Some(unreadable.to_string()))
        }
    }
}

/// Finds the number of rows on all pages, and the headline. `whole_count` is set if there is only
/// one page.
async fn sum_up<L: PagedList>(
    list: &L,
    store: &mut Store,
    whole_count: Option<u64>,
    needs_totals: bool,
) -> (Option<u64>, Option<String>) {
    match whole_count {
        _ if !store.omissions().is_empty() => (None, None),
        Some(count) => (Some(count), list.headline()),
        None if needs_totals => {
            // The rows are of use without their total.
            let totals = list.fetch_totals(store).await.unwrap_or_default();
            match totals {
                Some(totals) => (Some(totals.count), Some(totals.headline)),
                None => (None, list.partial_headline()),
            }
        }
        None => (None, None),
    }
}

/// Builds the cells of a row that could not be read, from its service, its id and `known_cells`.
pub fn placeholder_cells<R>(
    kind: &ReportKind<R>,
    unreadable: &UnreadableRow,
    service: &str,
    known_cells: &[(&'static str, Cell)],
) -> Vec<Cell> {
    let cell = |column: &Column| match column.key {
        "service" => Cell::text(service),
        "error" => Cell::Text(format!(
            "(this row could not be read: {})",
            unreadable.reason
        )),
        key => match known_cells.iter().find(|(column, _)| *column == key) {
            Some((_, cell)) => cell.clone(),
            None if key == kind.id => unreadable.id.into(),
            None => Cell::None,
        },
    };

    kind.all_columns()
        .map(|field| cell(&field.column))
        .collect()
}
