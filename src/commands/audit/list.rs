//! `whizbang audit list`: who changed what, when and why, newest first unless asked otherwise. Needs no service, only our own
//! schema.

use std::cell::{Cell, RefCell};

use clap::Args;
use clap::builder::PossibleValuesParser;
use uuid::Uuid;

use crate::commands::listing::{self, After, PageFlags};
use crate::commands::looks;
use crate::commands::next_steps::{self, Step};
use crate::context::Context;
use crate::domain::change::Action;
use crate::domain::order::{TimeOrder, TimePlace};
use crate::domain::printed::command;
use crate::domain::tools::glob::Glob;
use crate::domain::tools::ids::parse_uuid;
use crate::domain::tools::instant::Instant;
use crate::domain::tools::text::first_line;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::moment::bound;
use crate::store::record::audit::{self, Operation, OperationFilter};
use crate::store::{ReadTx, Scope};
use crate::view::{self, Column, Kind, Shape};

#[derive(Args, Clone, Debug)]
pub struct List {
    #[command(flatten)]
    filter: FilterFlags,
    /// Which changes come first, by the time at which they began
    #[arg(long, value_enum, default_value_t, value_name = "ORDER", help_heading = "Page")]
    sort: TimeOrder,
    #[command(flatten)]
    page: PageFlags,
}

// Which operations. All conditions have to match; of a repeated flag any value will do.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Filter")]
struct FilterFlags {
    /// Changes made since this time, such as `12h`
    #[arg(long, alias = "newer-than", value_name = "TIME|DURATION")]
    since: Option<String>,
    /// Changes made before this time
    #[arg(long, alias = "older-than", value_name = "TIME|DURATION")]
    until: Option<String>,
    /// Who made the change; `*` and `?` match any characters
    // The name of the global flag, which has no other use here: nothing is changed.
    #[arg(id = "actor", long = "actor", value_name = "GLOB")]
    actor: Option<String>,
    /// What was done, such as `replay`
    #[arg(long = "action", value_name = "ACTION", value_parser = PossibleValuesParser::new(Action::ALL.iter().map(|action| action.name())))]
    actions: Vec<String>,
    /// The message, dead letter, stream or operation that was changed
    #[arg(long, value_name = "ID", value_parser = parse_uuid)]
    target: Option<Uuid>,
    /// The ticket; `*` and `?` match any characters
    #[arg(long, value_name = "GLOB")]
    ticket: Option<Glob>,
    /// How the change ended
    #[arg(long = "state", value_name = "STATE", value_parser = ["awaiting-approval", "planned", "running", "settled", "refused", "failed", "cancelled"])]
    states: Vec<String>,
}

impl List {
    /// Lists operations.
    ///
    /// # Errors
    /// Usage for a time or a pattern that cannot be read; schema (7) without our own schema.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let flags = self.filter;
        let services = match context.store.scope() {
            Scope::Named(services) => services.clone(),
            Scope::Only | Scope::All => Vec::new(),
        };
        let actor = flags.actor.map(|glob| glob.parse()).transpose();
        let filter = OperationFilter {
            services,
            since: bound("--since", flags.since)?,
            until: bound("--until", flags.until)?,
            actor: actor.map_err(|problem| Error::usage(format!("--actor: {problem}")))?,
            actions: flags.actions,
            target: flags.target,
            ticket: flags.ticket,
            states: flags.states,
        };
        let changes = Operations::new(context, filter, self.sort, "No recorded change matches.");
        let status = listing::run(context, &changes, &self.page).await?;
        if changes.own.1.get() {
            context.next_step("to take back your last change", &command!("undo"));
        }
        Ok(status)
    }
}

/// Lists the operations of these states, newest first.
///
/// # Errors
/// Schema (7) without our own schema.
pub async fn operations(
    context: &mut Context<'_>,
    states: Vec<String>,
    page: &PageFlags,
) -> Result<ExitStatus> {
    let services = match context.store.scope() {
        Scope::Named(services) => services.clone(),
        Scope::Only | Scope::All => Vec::new(),
    };
    let filter = OperationFilter { services, states, ..OperationFilter::default() };
    let nothing = "No operation waits for an approval, is planned or under way.";
    let open = Operations::new(context, filter, TimeOrder::Newest, nothing);
    let status = listing::run(context, &open, page).await?;
    if let Some((id, state)) = open.unfinished.take() {
        next_steps::tell(context.console, &going_on(id, &state));
    }
    Ok(status)
}

/// What goes on with an operation that has not ended, or ends it.
fn going_on(id: Uuid, state: &str) -> [Step; 2] {
    let end = ("end it", command!("operation cancel {id}"));
    match state {
        "running" => [("go on", command!("operation resume {id}")), end],
        "planned" => [("do it", command!("operation apply {id}")), end],
        _ => [("approve", command!("operation approve {id}")), end],
    }
}

struct Operations {
    filter: OperationFilter,
    order: TimeOrder,
    /// Whether all columns are shown, which say what stands below a row otherwise.
    wide: bool,
    /// Who runs this, and whether a change of theirs was shown.
    own: (Option<String>, Cell<bool>),
    /// Of those that were shown and have something left to do, the first that was begun or, where none was, the first; with its state.
    unfinished: RefCell<Option<(Uuid, String)>>,
    /// What to say where there is none.
    nothing: &'static str,
}

impl Operations {
    fn new(context: &Context<'_>, filter: OperationFilter, order: TimeOrder, nothing: &'static str) -> Self {
        let wide = context.console.layout().wide;
        let own = (context.actor().ok().map(|actor| actor.name), Cell::default());
        Self { filter, order, wide, own, unfinished: RefCell::default(), nothing }
    }
}

/// How it ended: what became of its items, or the state of one that did not come to its end.
fn result(row: &Operation) -> String {
    if row.state == "settled" { counts(row) } else { row.state.clone() }
}

/// `5 replayed, 3 skipped`.
fn counts(row: &Operation) -> String {
    if row.action == Action::Look.name() {
        return looks::count(&row.selection);
    }
    let known = Action::ALL.iter().find(|action| action.name() == row.action);
    let past = known.map_or("done", |action| action.past());
    let counts =
        [(row.done, past), (row.skipped, "skipped"), (row.failed, "failed"), (row.pending, "not done")];
    let some = counts.iter().filter(|(count, _)| *count > 0);
    let some: Vec<String> = some.map(|(count, what)| format!("{count} {what}")).collect();
    if some.is_empty() { "nothing to do".to_owned() } else { some.join(", ") }
}

/// What a person asks next of a change: why, what went wrong, whether it still holds, and how to see more.
fn details(row: &Operation) -> Vec<String> {
    let ticket = row.ticket.as_ref().map(|ticket| format!(" ({ticket})")).unwrap_or_default();
    let items = (row.state != "settled" && row.matched > 0).then(|| counts(row));
    let error = row.error.as_deref().map(|error| format!("error: {}", first_line(error)));
    let takes_back = row.parameters["operation"].as_str().filter(|_| row.action == Action::Undo.name());
    let takes_back = takes_back.map(|operation| format!("takes back {operation}"));
    let undone = row.undone.map(|undone| match undone >= row.done {
        true => "taken back since".to_owned(),
        false => format!("{undone} of {} taken back since", row.done),
    });
    let more = command!("audit show {}", row.operation_id).line();
    let reason = format!("{}{ticket}", row.reason);
    [Some(reason), items, error, takes_back, undone, Some(more)].into_iter().flatten().collect()
}

/// When it began, and its id.
type Place = TimePlace<(Instant, Uuid)>;

impl listing::List for Operations {
    type Row = Operation;
    type Key = Place;

    fn kind(&self) -> &'static Kind {
        &KIND
    }

    fn needs_service(&self) -> bool {
        false
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        Some(self.nothing)
    }

    async fn page(
        &self,
        tx: &mut ReadTx<'_>,
        after: Option<&After<Place>>,
        limit: i64,
    ) -> Result<Vec<Operation>> {
        audit::list(tx, &self.filter, self.order, after.map(|after| *after.key.key()), limit).await
    }

    fn key(&self, row: &Operation) -> Place {
        Place::of(self.order, (row.started_at, row.operation_id))
    }

    fn in_order(&self, place: &Place) -> bool {
        place.order() == self.order
    }

    fn cells(&self, row: Operation, _service: &str) -> Vec<view::Cell> {
        let (name, shown) = &self.own;
        shown.set(shown.get() || row.action != Action::Look.name() && Some(&row.actor) == name.as_ref());
        let mut unfinished = self.unfinished.borrow_mut();
        let first = unfinished.as_ref().is_none_or(|(_, state)| row.state == "running" && state != "running");
        let open = matches!(row.state.as_str(), "awaiting-approval" | "planned" | "running");
        if first && open && row.pending > 0 {
            *unfinished = Some((row.operation_id, row.state.clone()));
        }
        let (result, details) = (result(&row), (!self.wide).then(|| details(&row)));
        vec![
            row.operation_id.into(),
            row.started_at.into(),
            row.actor.into(),
            row.action.into(),
            result.into(),
            row.state.into(),
            row.matched.into(),
            row.done.into(),
            row.first_item.into(),
            row.reason.into(),
            row.ticket.into(),
            row.service.into(),
            row.skipped.into(),
            row.failed.into(),
            row.pending.into(),
            row.error.into(),
            row.settled_at.into(),
            row.os_user.into(),
            row.host.into(),
            row.database_role.into(),
            row.tool_version.into(),
            row.era.into(),
            row.undone.into(),
            details.into(),
        ]
    }
}

/// The report of `audit list` and `operation list`.
pub static KIND: Kind = Kind {
    name: "operations",
    version: 1,
    doc: "One operation: a change of one or more items, with who made it and why",
    columns: &[
        Column::new("operation_id", "the operation").wide(),
        Column::new("started_at", "when it began"),
        Column::new("actor", "who did it"),
        Column::new("action", "what was done"),
        Column::new("result", "what became of its items").drawn(),
        Column::new(
            "state",
            "awaiting-approval, planned, running, settled (it ended), refused (nothing was changed), failed or cancelled",
        )
        .wide(),
        Column::new("matched", "how many items it was about: done + skipped + failed + pending").wide().right(),
        Column::new("done", "how many items were changed").wide().right(),
        Column::new("first_item", "the first item, by the id that was given").wide(),
        Column::new("reason", "why").wide(),
        Column::new("ticket", "the ticket of the incident").wide(),
        Column::new("service", "the schema of the service").wide(),
        Column::new("skipped", "how many items were left alone because of their state").wide().right(),
        Column::new("failed", "how many items could not be changed").wide().right(),
        Column::new("pending", "how many items were not looked at").wide().right(),
        Column::new("error", "what went wrong").wide(),
        Column::new("settled_at", "when it ended").wide(),
        Column::new("os_user", "the OS user").wide(),
        Column::new("host", "the host that it was done from").wide(),
        Column::new("database_role", "the database role").wide(),
        Column::new("tool_version", "the version of this program").wide(),
        Column::new("era", "the era of the service's schema").wide(),
        Column::new("undone", "how many of the changed items were taken back since; null: none").wide().right(),
        Column::new("details", "why, whether it still holds, and how to see more").drawn(),
    ],
    id: "operation_id",
    shape: Shape::Advice,
    summary: &[],
};
