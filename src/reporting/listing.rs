//! What all lists share: keyset paging, and merging the rows of several services in order.
//!
//! No transaction is open while rows are written.

use clap::Args;

use crate::base::cursor::{Cursor, Position};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::output::format::{Cell, Column, InService, Kind, Page, Shown, Summary};
use crate::output::terminal::output_failure;
use crate::reporting::next_steps::{self, Step};
use crate::session::context::{Context, with_left_out};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{Decoded, ReadTx, Store, Unreadable};

/// The most rows that one transaction fetches, so that memory does not grow with `--limit`.
const CHUNK: u64 = 500;
/// The same limit for lists where [`List::keep`] drops most rows. It stays small because rows are
/// judged while the transaction is open.
const LARGEST_PORTION: u64 = 1_000;

// Flags of every list.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Page")]
pub struct PageFlags {
    /// Maximum number of rows
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = at_least(1_u64))]
    pub limit: u64,
    /// Continue from the cursor printed by the previous page
    // A cursor may begin with a time before 2000, which is a negative number.
    #[arg(long, value_name = "CURSOR", allow_hyphen_values = true)]
    pub after: Option<Cursor>,
    /// Exit with 12 if anything is found, for cron jobs and runbooks
    #[arg(long)]
    pub fail_if_found: bool,
}

impl PageFlags {
    /// The exit code of a list that showed `count` rows.
    pub fn status(&self, context: &Context<'_>, count: u64) -> ExitStatus {
        if self.fail_if_found && count > 0 {
            ExitStatus::Found
        } else {
            context.status_of_list(count)
        }
    }
}

/// Where a page begins in one service.
#[derive(Clone, Debug)]
pub struct After<K> {
    /// The key of the last row shown.
    pub key: K,
    /// Whether a row with exactly this key is still due, because the last row shown came from
    /// another service.
    pub inclusive: bool,
}

/// A list: how to fetch a page of it and how to show a row.
pub trait List {
    /// A row as it is fetched, which may be unreadable.
    type Row;
    /// A row as the columns of the report read it.
    type Line: 'static;
    /// The position of a row in the list; smaller comes first. No two rows of a service have the
    /// same key.
    type Key: Position;

    fn kind(&self) -> &'static Kind<InService<Self::Line>>;

    /// Fetches at most `limit` rows after `after`, in the order of the list.
    ///
    /// Services can run different versions, so judge each row here, while the rules of its own
    /// service are at hand.
    #[allow(
        async_fn_in_trait,
        reason = "only ever called with static dispatch on one thread"
    )]
    async fn page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&After<Self::Key>>,
        limit: i64,
        shown: &Shown,
    ) -> Result<Vec<Self::Row>>;

    /// Whether the list is read for each service in scope. Otherwise it is fetched once, and works
    /// without any service.
    fn needs_service(&self) -> bool {
        true
    }

    /// Whether a cursor belongs to the requested sort order. Only lists with several orders need
    /// this.
    fn in_order(&self, _place: &Self::Key) -> bool {
        true
    }

    /// Applies the part of the filter that the database cannot evaluate.
    fn keep(&self, _row: &Self::Row) -> bool {
        true
    }

    fn key(&self, row: &Self::Row) -> Self::Key;

    fn line(&self, row: Self::Row) -> Decoded<Self::Line>;

    /// The schema that holds the rows. If several services share it, its rows are shown only once.
    fn home(&self, capabilities: &Capabilities) -> String {
        capabilities.service.clone()
    }

    /// A note for standard error when the list is empty.
    fn note_when_empty(&self) -> Option<&'static str> {
        None
    }

    /// Called for each row that is shown.
    fn note_shown(&mut self, _row: &Self::Row) {}

    /// The cells that are known even if the row is unreadable, by column.
    fn known(&self, _row: &Self::Row) -> Vec<(&'static str, Cell)> {
        Vec::new()
    }

    /// The summary of the report, which covers all rows, shown or not.
    fn summary(&self) -> Summary {
        Summary::new()
    }

    /// The commands to suggest, given the first row shown.
    fn next_steps(&self, _first: &Self::Row, _service: &str) -> Vec<Step> {
        Vec::new()
    }

    /// Notes for standard error, printed after the rows.
    fn notes(&self) -> Vec<String> {
        Vec::new()
    }
}

/// Fetches and prints a list. A cursor of another list or sort order is a usage error.
pub async fn run<L: List>(
    context: &mut Context<'_>,
    list: &mut L,
    flags: &PageFlags,
) -> Result<ExitStatus> {
    let mut after = flags
        .after
        .as_ref()
        .map(Cursor::decode::<L::Key>)
        .transpose()
        .map_err(|error| {
            Error::usage(error.to_string()).hint("use a cursor printed by this same list")
        })?;

    if after
        .as_ref()
        .is_some_and(|(place, _)| !list.in_order(place))
    {
        return Err(
            Error::usage("the cursor was created with a different sort order")
                .hint("use the same --sort as for the previous page"),
        );
    }

    let shown = context.console.layout().shown(list.kind())?;
    let prefix = context.cursor_prefix();

    // The first page is fetched before the report begins, so that the server's clock is known.
    let mut portion = flags.limit.min(CHUNK);
    let mut rows = fetch(
        &mut context.store,
        list,
        after.as_ref(),
        &prefix,
        portion,
        &shown,
    )
    .await?;

    context.adopt_server_clock();
    let Context { console, store, .. } = context;
    let mut writer = console.report(list.kind())?;
    let mut next = None;
    let mut odd_rows = Vec::new();
    let mut steps = Vec::new();
    'pages: loop {
        let last_page = (rows.len() as u64) <= portion;
        // When most rows are dropped, fetch larger portions: the server may have to scan all rows
        // for each one.
        if rows.iter().filter(|(_, row)| list.keep(row)).count() <= rows.len() / 2 {
            portion = (portion * 8).min(LARGEST_PORTION);
        }

        for (service, row) in rows {
            if list.keep(&row) && writer.count() == flags.limit {
                next = after.map(|(key, service)| Cursor::encode(&key, &service).to_string());
                break 'pages;
            }

            let (key, owner) = &*after.insert((list.key(&row), format!("{prefix}{service}")));
            if !list.keep(&row) {
                continue;
            }
            if writer.count() == 0 {
                steps = list.next_steps(&row, &service);
            }

            list.note_shown(&row);
            writer.place(key, owner);
            let known = list.known(&row);
            let written = match list.line(row) {
                Decoded::Read(line) => writer.row(list.kind(), &InService::new(service, line)),
                Decoded::Unreadable(odd) => {
                    odd_rows.push(odd.to_string());
                    writer.cells(placeholder(list.kind(), &odd, &service, known))
                }
            };

            written.map_err(output_failure)?;
        }

        if last_page {
            break;
        }

        rows = fetch(store, list, after.as_ref(), &prefix, portion, &shown).await?;
    }

    let page = Page {
        limit: flags.limit,
        count: writer.count(),
        next,
    };
    writer
        .finish(Some(&page), &with_left_out(list.summary(), store))
        .map_err(output_failure)?;

    for warning in odd_rows {
        console.warn(&warning);
    }

    for note in list.notes() {
        console.note(&note);
    }

    if let Some(note) = list.note_when_empty().filter(|_| page.count == 0) {
        console.note(note);
    }

    console.offer_next(&page);
    next_steps::print(console, &steps);
    Ok(flags.status(context, page.count))
}

/// Visits every row of a list, without printing any.
pub async fn for_each<L: List>(
    context: &mut Context<'_>,
    list: &mut L,
    mut visit: impl FnMut(&L::Row),
) -> Result<()> {
    let shown = context.console.layout().shown(list.kind())?;
    let mut after = None;
    loop {
        let rows = fetch(&mut context.store, list, after.as_ref(), "", CHUNK, &shown).await?;
        rows.iter()
            .map(|(_, row)| row)
            .filter(|row| list.keep(row))
            .for_each(&mut visit);

        match rows.last() {
            Some((service, row)) if rows.len() as u64 > CHUNK => {
                after = Some((list.key(row), service.clone()))
            }
            _ => return Ok(()),
        }
    }
}

/// The cells of a row that could not be read: its service, its id and what else is known.
pub fn placeholder<R>(
    kind: &Kind<R>,
    odd: &Unreadable,
    service: &str,
    mut known: Vec<(&'static str, Cell)>,
) -> Vec<Cell> {
    let mut cell = |column: &Column| match column.key {
        "service" => Cell::text(service),
        "error" => Cell::Text(format!("(this row could not be read: {})", odd.why)),
        key => match known.iter().position(|(column, _)| *column == key) {
            Some(place) => known.swap_remove(place).1,
            None if key == kind.id => odd.id.into(),
            None => Cell::None,
        },
    };

    kind.columns
        .iter()
        .map(|field| cell(&field.column))
        .collect()
}

/// Fetches one page across all services in scope, with one extra row if more follow.
async fn fetch<L: List>(
    store: &mut Store,
    list: &mut L,
    after: Option<&(L::Key, String)>,
    prefix: &str,
    portion: u64,
    shown: &Shown,
) -> Result<Vec<(String, L::Row)>> {
    let wanted = i64::try_from(portion + 1).unwrap_or(i64::MAX);
    if !list.needs_service() {
        let after = after.map(|(key, _)| After {
            key: key.clone(),
            inclusive: false,
        });
        let rows = store
            .read_bare(async |tx| list.page(tx, after.as_ref(), wanted, shown).await)
            .await?;

        return Ok(rows.into_iter().map(|row| (String::new(), row)).collect());
    }

    let pages = store
        .read_each(async |tx| {
            let service = list.home(tx.capabilities());
            let after = after.map(|(key, last)| After {
                key: key.clone(),
                inclusive: format!("{prefix}{service}") > *last,
            });
            let rows = list.page(tx, after.as_ref(), wanted, shown).await?;

            Ok(rows
                .into_iter()
                .map(|row| (service.clone(), row))
                .collect::<Vec<_>>())
        })
        .await?;
    let mut rows: Vec<_> = pages.into_iter().flatten().collect();

    if store.scope().several() {
        rows.sort_by_cached_key(|(service, row)| (list.key(row), service.clone()));
        rows.dedup_by(|(service, row), (other, before)| {
            service == other && list.key(row) == list.key(before)
        });
        rows.truncate(usize::try_from(wanted).unwrap_or(usize::MAX));
    }

    Ok(rows)
}
