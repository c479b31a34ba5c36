//! `whizbang audit list`: lists who changed what, when and why.
//!
//! This needs only the `whizbang_operator` schema, not a service. An *idle* operation is an
//! unattended run that changed nothing.

mod folding;
mod table;

use self::folding::ListedOperation;
use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use serde_json::json;
use uuid::Uuid;

use crate::base::glob::Glob;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::base::text::first_line;
use crate::changes::report::wording::ActionWording;
use crate::changes::verbs::work_rows::promote::PromotedFate;
use crate::domain::change::ChangeAction;
use crate::domain::operation::Contributor;
use crate::domain::operation::{OperationState, OperationWait};
use crate::domain::scope::ServiceScope;
use crate::domain::sort_order::{TimeOrder, TimePosition};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::time::parse_bound;
use crate::invocation::suggest::{command, quote};
use crate::output::format::{Cell, ColumnSelection, InService, ReportKind, ReportShape, fields};
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::reporting::view_log;
use crate::session::context::Context;
use crate::store::operator::audit::{self, AuditedOperation, OperationFilter};
use crate::store::{DecodedRow, ReadTx};
use serde::Deserialize;

#[derive(Args, Clone, Debug)]
pub struct AuditListArgs {
    #[command(flatten)]
    filter: AuditFilterArgs,
    /// Sort order, by start time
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
}

// All conditions must match. A repeated flag matches any of its values.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Filter")]
struct AuditFilterArgs {
    /// Changes made since this time, such as `12h`
    #[arg(long, alias = "newer-than", value_name = "TIME|DURATION")]
    since: Option<String>,
    /// Changes made before this time
    #[arg(long, alias = "older-than", value_name = "TIME|DURATION")]
    until: Option<String>,
    /// Changes made by this actor; supports `*` and `?` wildcards
    // This shadows the global `--actor`, which a read-only command does not need.
    #[arg(id = "actor", long = "actor", value_name = "GLOB")]
    actor: Option<String>,
    /// Changes of this kind, such as `replay`
    #[arg(
        long = "action",
        value_name = "ACTION",
        value_parser = PossibleValuesParser::new(
            ChangeAction::ALL.iter().map(|action| action.name())
        )
    )]
    actions: Vec<String>,
    /// Changes to this message, dead letter, stream or operation
    #[arg(long, value_name = "ID", value_parser = parse_uuid)]
    target: Option<Uuid>,
    /// Changes with this ticket; supports `*` and `?` wildcards
    #[arg(long, value_name = "GLOB")]
    ticket: Option<Glob>,
    /// Changes in this state
    #[arg(
        long = "state",
        value_name = "STATE",
        value_parser = PossibleValuesParser::new([
            "awaiting-approval", "planned", "running", "settled", "refused", "failed", "cancelled",
        ])
        .try_map(|name| name.parse::<OperationState>())
    )]
    states: Vec<OperationState>,
    /// Also list each step and repair, and unattended runs that changed nothing
    #[arg(long)]
    all: bool,
}

impl AuditFilterArgs {
    /// Formats the conditions that don't already include steps and idle runs, as they were typed.
    fn to_suggestion(&self) -> String {
        let ticket = self.ticket.as_ref().map(Glob::to_string);
        [
            ("--since", &self.since),
            ("--until", &self.until),
            ("--actor", &self.actor),
            ("--ticket", &ticket),
        ]
        .into_iter()
        .filter_map(|(flag, value)| Some(format!(" {flag} {}", quote(value.as_deref()?))))
        .collect()
    }
}

impl AuditListArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let flags = self.filter;
        let list_all = command!("audit list{} --all", flags.to_suggestion());
        let actor = flags.actor.map(|glob| glob.parse()).transpose();
        let is_specific =
            flags.target.is_some() || !flags.actions.is_empty() || !flags.states.is_empty();
        let hides_idle = context.console.layout().is_human_readable() && !flags.all && !is_specific;
        let filter = OperationFilter {
            services: selected_services(context),
            since: parse_bound("--since", flags.since)?,
            until: parse_bound("--until", flags.until)?,
            actor: actor.map_err(|problem| Error::usage(format!("--actor: {problem}")))?,
            actions: flags.actions,
            target: flags.target,
            ticket: flags.ticket,
            states: flags.states,
            idle: hides_idle.then_some(false),
            fair_to_actors: false,
            parent: None,
            hides_steps: hides_idle && context.console.layout().shows_screen(),
        };

        let mut operations = OperationListing::new(context, filter, self.sort);
        let status = listing::run(context, &mut operations, &self.page).await?;

        if let Some(id) = operations.first_shown {
            context.suggest(&command!("audit show {id}"), "see the details");
        }
        if hides_idle {
            context.suggest(&list_all, "include steps and idle runs");
        }
        Ok(status)
    }
}

/// Lists the operations in these states, newest first.
pub async fn list_operations_in_states(
    context: &mut Context<'_>,
    states: Vec<OperationState>,
    page: &PageArgs,
) -> Result<ExitStatus> {
    let hides_ended = !states.is_empty();
    let filter = OperationFilter {
        services: selected_services(context),
        states,
        ..OperationFilter::default()
    };
    let mut operations = OperationListing::new(context, filter, TimeOrder::Newest);
    let status = listing::run(context, &mut operations, page).await?;

    if let Some(id) = operations.first_shown {
        context.suggest(&command!("operation show {id}"), "review it");
    } else if hides_ended {
        let list_all = command!("operation list --ended").in_whole_fleet();
        context.suggest(&list_all, "include those that have ended");
    }

    Ok(status)
}

/// Returns the services to filter by. An empty list matches every service.
fn selected_services(context: &Context<'_>) -> Vec<String> {
    match context.store.scope() {
        ServiceScope::Named(services) => services.clone(),
        ServiceScope::Only | ServiceScope::All => Vec::new(),
    }
}

struct OperationListing {
    filter: OperationFilter,
    order: TimeOrder,
    /// With `--wide`, other columns replace the column `details`.
    wide: bool,
    shows_screen: bool,
    /// The first row that stands for a single operation.
    first_shown: Option<Uuid>,
}

impl OperationListing {
    fn new(context: &Context<'_>, filter: OperationFilter, order: TimeOrder) -> Self {
        Self {
            filter,
            order,
            wide: context.console.layout().wide,
            shows_screen: context.console.layout().shows_screen(),
            first_shown: None,
        }
    }
}

/// Formats the item counts of a settled operation, or the state of an unsettled one.
fn format_result(row: &AuditedOperation) -> String {
    if row.state == OperationState::Settled {
        format_item_counts(row)
    } else {
        row.state.to_string()
    }
}

/// Formats an operation's item counts, such as `5 replayed, 3 skipped`.
pub fn format_item_counts(row: &AuditedOperation) -> String {
    if row.action.is(ChangeAction::Look) {
        return view_log::describe_count(&row.selection);
    }

    let participle = match PromotedFate::deserialize(&row.parameters["fate"]) {
        Ok(PromotedFate::GiveUp) => "given up",
        _ => ActionWording::of_recorded(&row.action).participle,
    };
    let counts = [
        (row.done, participle),
        (row.skipped, "skipped"),
        (row.failed, "failed"),
        (row.pending, "not done"),
    ];
    let parts: Vec<String> = counts
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, label)| format!("{count} {label}"))
        .collect();

    if parts.is_empty() {
        "nothing to do".to_owned()
    } else {
        parts.join(", ")
    }
}

/// Builds the column `details`: the reason, any error, any later undo, and a command.
fn detail_lines(row: &AuditedOperation) -> Vec<String> {
    let mut lines = vec![match &row.ticket {
        Some(ticket) => format!("{} ({ticket})", row.reason),
        None => row.reason.clone(),
    }];

    if row.action.is(ChangeAction::Reconcile)
        && let Some(repair) = row.parameters["repair"].as_str()
    {
        lines.push(format!("repair: {repair}"));
    }
    if row.state != OperationState::Settled && row.matched > 0 {
        lines.push(format_item_counts(row));
    }
    if let Some(error) = &row.error {
        lines.push(format!("error: {}", first_line(error)));
    }
    if row.action.is(ChangeAction::Undo)
        && let Some(operation) = row.parameters["operation"].as_str()
    {
        lines.push(format!("undoes {operation}"));
    }
    match row.undone {
        Some(undone) if undone >= row.done => lines.push("later undone".to_owned()),
        Some(undone) => lines.push(format!("{undone} of {} later undone", row.done)),
        None => {}
    }

    lines.push(command!("audit show {}", row.operation_id).line());
    lines
}

/// The time at which an operation ran, and its id.
type OperationCursor = TimePosition<(Instant, Uuid)>;

impl listing::PagedList for OperationListing {
    type Row = ListedOperation;
    type Line = OperationLine;
    type Key = OperationCursor;

    fn kind(&self) -> &'static ReportKind<InService<OperationLine>> {
        &KIND
    }

    fn needs_service(&self) -> bool {
        false
    }

    async fn fetch_page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<OperationCursor>>,
        limit: i64,
        _columns: &ColumnSelection,
    ) -> Result<Vec<ListedOperation>> {
        let after = after.map(|after| *after.key.key());
        let mut rows = if self.filter.hides_steps {
            folding::list(tx, &self.filter, self.order, after, limit).await?
        } else {
            let operations = audit::list(tx, &self.filter, self.order, after, limit).await?;
            operations.into_iter().map(ListedOperation::from).collect()
        };

        if self.shows_screen {
            let operations = rows.iter().map(|row| &row.operation);
            let mut types = audit::find_common_types(tx, operations).await?;
            for row in &mut rows {
                row.message_type = types.remove(&row.operation.operation_id);
            }
        }
        Ok(rows)
    }

    fn key(&self, row: &ListedOperation) -> OperationCursor {
        OperationCursor::new(self.order, row.end)
    }

    fn matches_sort_order(&self, cursor: &OperationCursor) -> bool {
        cursor.order() == self.order
    }

    fn on_row_shown(&mut self, listed: &ListedOperation) {
        if listed.count == 1 {
            self.first_shown
                .get_or_insert(listed.operation.operation_id);
        }
    }

    fn to_line(&self, listed: ListedOperation) -> DecodedRow<OperationLine> {
        DecodedRow::Read(OperationLine {
            operation: listed.operation,
            count: listed.count,
            message_type: listed.message_type,
            with_details: !self.wide,
        })
    }
}

pub struct OperationLine {
    operation: AuditedOperation,
    /// The number of runs or repairs that the line stands for, or else 1.
    count: u64,
    message_type: Option<String>,
    with_details: bool,
}

/// Returns the database role, unless the actor (`NAME` or `NAME@HOST`) is named after it.
///
/// The actor is self-reported, whereas the role is authenticated.
fn differing_role(operation: &AuditedOperation) -> Option<&str> {
    let role = operation
        .applied_by_role
        .as_deref()
        .unwrap_or(&operation.database_role);
    (!Contributor::new(operation.ran_by(), role).is_named_after_role()).then_some(role)
}

/// The report of `audit list` and `operation list`.
pub static KIND: ReportKind<InService<OperationLine>> = ReportKind {
    name: "operations",
    version: 1,
    doc: "One operation: a change to one or more items, with who made it and why",
    columns: &fields!(|line| {
        /// operation ID
        operation_id: line.operation.operation_id,
        /// when the operation ran
        [table_only] time: line.operation.ran_at(),
        /// who ran the operation
        [table_only] by: line.operation.ran_by(),
        /// start time, which for a plan is when it was stored
        started_at: line.operation.started_at,
        /// who started the operation or stored the plan
        actor: line.operation.actor,
        /// the database role, if different from the actor
        [table_only] role: differing_role(&line.operation).map(|role| format!("as {role}")),
        /// the action performed
        action: line.operation.action.as_str(),
        /// summary of the item results
        [table_only] result: format_result(&line.operation),
        /// awaiting-approval, planned, running, settled (finished), refused (nothing was changed),
        /// failed or cancelled
        state: line.operation.state.name(),
        /// why an operation that is being applied has paused: backlog or canary
        [wide_only] waits_for: line.operation.wait.map(OperationWait::name),
        /// total number of items: done + skipped + failed + pending
        matched: line.operation.matched,
        /// number of items changed
        done: line.operation.done,
        /// ID of the first item, as entered
        first_item: line.operation.first_item,
        /// reason for the change
        reason: line.operation.reason,
        /// incident ticket
        ticket: line.operation.ticket,
        /// service schema
        service: line.operation.service,
        /// number of items skipped because of their state
        skipped: line.operation.skipped,
        /// number of items that could not be changed
        failed: line.operation.failed,
        /// number of items not processed
        pending: line.operation.pending,
        /// error message
        error: line.operation.error,
        /// end time
        settled_at: line.operation.settled_at,
        /// the OS user
        os_user: line.operation.os_user,
        /// host the command ran on
        host: line.operation.host,
        /// the database role
        database_role: line.operation.database_role,
        /// whizbang version
        tool_version: line.operation.tool_version,
        /// era (version family) of the service schema
        era: line.operation.era,
        /// number of changed items that were later undone; null if none
        undone: line.operation.undone,
        /// when a stored plan was first applied; otherwise null
        applied_at: line.operation.applied_at,
        /// who first applied a stored plan; otherwise null
        applied_by: line.operation.applied_by,
        /// the approver's name and database role; otherwise null
        [wide_only] approved_by: line.operation.approver.as_ref().map(|approver| json!(approver)),
        /// the names and database roles of those who continued a plan
        [wide_only] resumed_by: Cell::Json(json!(line.operation.resumers)),
        /// the reason, whether the change was undone, and the command to see more
        [table_only] details: line.with_details.then(|| detail_lines(&line.operation)),
    }),
    id: "operation_id",
    shape: ReportShape::Table(table::TABLE),
    summary: &[],
};
