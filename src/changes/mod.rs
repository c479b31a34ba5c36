//! The engine behind every change: plan, approval, the change under locks, record and report.
//!
//! A [`Verb`] supplies the facts about the rows, the objections and the write. Everything else is
//! shared. A change that is not about rows of the service is a [`OneStepChange`].

mod batch;
pub mod consent;
pub mod engine;
pub mod report;
pub mod request;
pub mod selection;
pub mod verbs;

use serde_json::{Value, json};
use uuid::Uuid;

pub use self::batch::ItemBatch;
pub use self::consent::requirements::{check_expected, warn_about_unused_flags};
pub use self::engine::exclusions::check_exclusions_of_list;
pub use self::engine::guards::{ConfiguredGuards, Release, Route, RunnableMessage};
pub use self::engine::locks::{Locks, OnLocked};
pub use self::engine::one_step::{OneStepChange, PromptPolicy};
pub use self::engine::outcome::{HANDED_OVER, done, moved, not_done};
pub use self::engine::run;
pub use self::engine::selected::SelectedItems;
use self::engine::sequel::{NoSequel, Sequel};
use self::engine::{any_verb, bulk, items};
pub use self::report::closing::print_follow_up;
use crate::base::instant::Instant;
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::postponement::Postponement;
use crate::domain::saga::closed::MessageStop;
use crate::error::Result;
use crate::flags::reason::{ActionReason, ChangeArgs};
use crate::session::context::{ChangeRoute, Context};
use crate::settings::Sourced;
use crate::store::operator::bulk::{MemberClaim, MemberSelection};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{AuditedTx, CommitMode, OperationResult, OperationSpec, ReadTx, TxDecision};

/// One kind of change, such as replay or park.
#[allow(
    async_fn_in_trait,
    reason = "only ever called with static dispatch on one thread"
)]
pub trait Verb {
    /// The data about a row that `plan` reads and `apply` needs.
    type Facts;

    /// What `lock` reads for `plan` because it is too slow to read under the locks.
    type Prefetched;

    fn action(&self) -> ChangeAction;

    /// The override flags that the operator gave.
    fn overrides(&self) -> Vec<&'static str>;

    /// The options to record. After `plan` has run, these are the resolved values.
    fn parameters(&self) -> Value {
        json!({})
    }

    /// Adjusts the selection of a filter, for example to leave out the rows that need no change.
    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected
    }

    /// Reads the rows and collects the objections to changing them. Returns one entry for each id,
    /// in order.
    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_, Self::Prefetched>,
    ) -> Result<Vec<PlannedItem<Self::Facts>>>;

    /// The message that will run if the item is changed, or will run sooner. The
    /// engine applies its [guards](engine::guards) to it.
    fn makes_runnable<'i>(&self, item: &'i PlannedItem<Self::Facts>)
    -> Option<RunnableMessage<'i>>;

    /// Changes the plan of an item so that its message doesn't run, and clears its objections, if the
    /// verb can. The engine calls this if only the guards refuse the item.
    fn keep_from_running(&self, _item: &mut PlannedItem<Self::Facts>) {}

    /// Returns the dead letters that it has skipped because newer messages have run, and that the
    /// service would retry. The engine [prevents that](engine::overtaken).
    fn take_overtaken(&self) -> Vec<Uuid> {
        Vec::new()
    }

    /// The holds, parks and other postponements that changing the item ends or shortens. The engine
    /// decides whether this operator may do that.
    fn ended_postponements(&self, _item: &PlannedItem<Self::Facts>) -> Vec<Postponement> {
        Vec::new()
    }

    /// How the change keeps its messages from running, if that matters to their sagas.
    fn stops_messages(&self) -> Option<MessageStop> {
        None
    }

    /// Warns about an item that a filter may have selected by accident.
    fn warn_about_match(&self, _item: &mut PlannedItem<Self::Facts>) {}

    /// Adds the notes that depend on which other items change too. Called once, after all
    /// objections are known.
    fn add_batch_notes(
        &self,
        _planned: &mut [PlannedItem<Self::Facts>],
        _overrides: &[&'static str],
    ) {
    }

    /// The default number of items in one transaction.
    fn default_chunk_size(&self, _capabilities: &Capabilities) -> u32 {
        bulk::DEFAULT_CHUNK_SIZE
    }

    /// What the verb goes on to do once it has changed items of this operation.
    fn sequel(&self, _context: &Context<'_>, _spec: &OperationSpec) -> Box<dyn Sequel> {
        Box::new(NoSequel)
    }

    /// Whether two connections may share this verb to work on one operation concurrently.
    fn supports_concurrency(&self) -> bool {
        false
    }

    /// Whether changing an item adds, removes or reschedules a work row that may have followers.
    fn affects_followers(&self, _item: &PlannedItem<Self::Facts>) -> bool {
        false
    }

    /// When the service would make the same change by itself, if it would. The prompt mentions this
    /// when it asks about a risk.
    fn happens_anyway_at(&self, _item: &PlannedItem<Self::Facts>) -> Option<Instant> {
        None
    }

    /// The ids of the rows that changing an item touches, as [`lock`](Self::lock) returns them.
    fn rows_to_lock(&self, item: &PlannedItem<Self::Facts>) -> Vec<Uuid> {
        vec![item.requested_id]
    }

    /// Finds the rows of the batch and locks them, so that [`plan`](Self::plan) can run under
    /// the locks.
    ///
    /// It normally waits for the rows of a single id, and skips locked rows if there are several
    /// ids. Unless `on_locked` is [`OnLocked::Wait`], it may skip locked rows in both cases. An
    /// item is changed only if all its [`rows_to_lock`](Self::rows_to_lock) are locked.
    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_, Self::Prefetched>,
        on_locked: OnLocked,
    ) -> Result<Locks>;

    /// Protects the order of the ready items' streams from what the plan can't see, such as a
    /// worker or an earlier chunk. Objects to the items for which it is too late.
    async fn secure_order(
        &self,
        _tx: &mut AuditedTx<'_>,
        _planned: &mut [PlannedItem<Self::Facts>],
        _overrides: &[&'static str],
    ) -> Result<()> {
        Ok(())
    }

    /// The outcomes that [`apply`](Self::apply) would return, as far as reading can tell.
    async fn preview_outcomes(
        &self,
        _tx: &mut ReadTx<'_>,
        items: &[&PlannedItem<Self::Facts>],
    ) -> Result<Vec<ItemOutcome>> {
        let outcome = |item: &&PlannedItem<_>| done(item, Value::Null);
        Ok(items.iter().map(outcome).collect())
    }

    /// Changes each row if it is still in the expected state, and saves a copy of the original.
    ///
    /// Each item comes with its ordinal in the audit log. Returns one outcome for each item, in
    /// order.
    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<Self::Facts>)],
    ) -> Result<Vec<ItemOutcome>>;
}

/// Applies a change as part of the approved operation `parent`, without output.
///
/// It is all or nothing: an item that cannot be changed causes a conflict (exit code 6) that names
/// the item and the reason.
pub async fn apply_as_part(
    context: &mut Context<'_>,
    verb: &dyn any_verb::AnyVerb,
    members: &MemberClaim,
    parent: &OperationSpec,
) -> Result<OperationResult> {
    let ids = &members.ids;
    let mut spec = OperationSpec {
        operation_id: Uuid::now_v7(),
        action: verb.action(),
        actor: context.actor()?,
        selection: json!({"ids": ids.len()}),
        parameters: verb.parameters(),
        argv: context.recorded_argv(),
        requested_ids: ids.iter().map(Uuid::to_string).collect(),
        ..parent.clone()
    };
    spec.actor.parent_operation = Some(parent.operation_id);

    let work = async |tx: &mut AuditedTx<'_>| {
        let outcomes = items::change_all(tx, verb, members).await?;
        Ok(TxDecision::Done(members.ordinals.clone(), outcomes))
    };
    let result = context
        .store
        .start_operation(&spec, CommitMode::Apply, work)
        .await?;
    result.into_done()
}

/// Builds the specification of a new operation, which selects nothing yet.
pub fn new_operation_spec(
    context: &Context<'_>,
    action: ChangeAction,
    action_reason: &ActionReason,
) -> Result<OperationSpec> {
    Ok(OperationSpec {
        operation_id: match &context.route {
            ChangeRoute::Delegated(change) => change.id,
            ChangeRoute::Direct | ChangeRoute::ToRunner(_) => Uuid::now_v7(),
        },
        action,
        actor: context.actor()?,
        reason: action_reason.reason.clone(),
        ticket: action_reason.ticket.clone(),
        selection: json!({}),
        parameters: json!({}),
        argv: context.recorded_argv(),
        requested_ids: Vec::new(),
    })
}

/// Takes the reason from the flags, the environment or a prompt. A missing reason is a usage error.
///
/// Also passes `--allow-unknown-schema` on to the store.
pub fn resolve_reason(context: &Context<'_>, flags: &ChangeArgs) -> Result<ActionReason> {
    pass_on_schema_flag(context, flags);

    if must_prompt_for_reason(context, flags) {
        consent::prompt::ask_for_reason(context)?;
    }

    let settings = &context.settings;
    let setting_value =
        |text: &Option<Sourced<String>>| text.as_ref().map(|text| text.value.clone());
    let reason = setting_value(&settings.reason).or_else(|| context.prompted_reason.get().cloned());
    flags.action_reason(reason, setting_value(&settings.ticket))
}

/// Like [`resolve_reason`], but returns `None` instead of prompting if a preview is to follow.
pub fn reason_before_preview(
    context: &Context<'_>,
    flags: &ChangeArgs,
) -> Result<Option<ActionReason>> {
    if flags.yes || !must_prompt_for_reason(context, flags) {
        return resolve_reason(context, flags).map(Some);
    }

    let ticket = context.settings.ticket.as_ref();
    flags.valid_ticket(ticket.map(|ticket| ticket.value.as_str()))?;
    pass_on_schema_flag(context, flags);
    Ok(None)
}

fn pass_on_schema_flag(context: &Context<'_>, flags: &ChangeArgs) {
    if flags.allow_unknown_schema {
        context.store.allow_unknown_schema();
    }
}

/// Whether [`resolve_reason`] would ask the operator.
fn must_prompt_for_reason(context: &Context<'_>, flags: &ChangeArgs) -> bool {
    let has_reason = flags.reason.is_some()
        || context.settings.reason.is_some()
        || context.prompted_reason.get().is_some();
    !has_reason && !flags.dry_run && context.console.is_interactive()
}
