//! Turns the rule of a change to work rows into a [`Verb`].

use std::rc::Rc;

use serde_json::{Value, json};
use uuid::Uuid;

use super::followers::{StreamQueues, object_to_early_times};
use super::{
    WorkRowGuardArgs, find_ended_postponements, is_due, lookup, outage, rows_in_table,
    suggest_command,
};
use crate::base::instant::Instant;
use crate::changes::{ItemBatch, Locks, OnLocked, Release, Route, RunnableMessage, Verb, done};
use crate::domain::attempt_limit::{AttemptLimit, AttemptLimits};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::Warning;
use crate::domain::postponement::Postponement;
use crate::domain::rerun::MessageSource;
use crate::domain::saga::closed::MessageStop;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::work_rows::retry_ends;
use crate::store::service::writes::set_aside;
use crate::store::{AuditedTx, ReadTx};

/// A change to work rows. Finding, locking and describing them is left to [`WorkRowVerb`].
///
/// The methods without a comment are those of [`Verb`].
#[allow(
    async_fn_in_trait,
    reason = "only ever called with static dispatch on one thread"
)]
pub trait WorkRowRule {
    const ACTION: ChangeAction;

    fn overrides(&self) -> Vec<&'static str> {
        Vec::new()
    }

    fn parameters(&self) -> Value {
        json!({})
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected
    }

    fn stops_messages(&self) -> Option<MessageStop> {
        None
    }

    fn warn_about_match(&self, _item: &mut PlannedItem<PlannedRow>) {}

    /// Rejects invalid options. This comes first, so that a mistake never waits for a lock.
    fn check_options(&self, _tx: &ReadTx<'_>) -> Result<()> {
        Ok(())
    }

    /// Looks up the options that default to a value in the database. This also comes before the
    /// locks, but only if there is a row to change.
    async fn resolve_options(&self, _tx: &mut ReadTx<'_>) -> Result<()> {
        Ok(())
    }

    /// Adds the effect, objections and warnings to the rows that were found.
    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()>;

    /// Whether the message of a row that is parked indefinitely can run after the change.
    fn ends_park(&self, facts: &PlannedRow) -> bool {
        facts.new_schedule != Some(Instant::Infinity)
    }

    /// How the message runs, if the change ends its park or hastens it.
    fn route(&self, _facts: &PlannedRow) -> Route {
        Route::Rescheduled
    }

    /// Whether the change makes a row run sooner, or by another route, than it would have.
    fn hastens(&self, _facts: &PlannedRow) -> bool {
        false
    }

    async fn secure_order(
        &self,
        _tx: &mut AuditedTx<'_>,
        _planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()> {
        Ok(())
    }

    fn add_batch_notes(
        &self,
        _planned: &mut [PlannedItem<PlannedRow>],
        _overrides: &[&'static str],
    ) {
    }

    /// The `after` value of a row, as far as it is known without making the change.
    fn preview_after(&self, facts: &PlannedRow) -> Value;

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<PlannedRow>)],
    ) -> Result<Vec<ItemOutcome>>;
}

/// A work row, and what the plan has decided about it.
pub struct PlannedRow {
    pub row: WorkRow,
    pub batch: Rc<RowBatch>,
    /// The schedule after the change.
    pub new_schedule: Option<Instant>,
    /// Whether the stored row has the failed bit after the change, [perhaps only to hold its
    /// stream](crate::domain::release::hold).
    pub has_failed_bit: bool,
    /// Whether an inbox row gets a new `received_at`, as in a replay, so that the service does not
    /// delete it before it runs.
    pub is_renewed: bool,
    /// Whether the row is set aside. It is brought back just before the change, so a rule plans it
    /// like any other follower, and the audit log saves it as one.
    pub was_set_aside: bool,
    /// Whether that is because it waits for a later wave of a replay.
    pub was_in_wave: bool,
    pub ended_postponements: Vec<Postponement>,
    /// The end of a new park, if someone else's keeps the row waiting for longer.
    pub parked_until: Option<Instant>,
    /// The parks that end although the row keeps waiting, by their operations.
    pub ended_parks: Vec<Uuid>,
}

impl PlannedRow {
    pub fn attempt_limit(&self) -> AttemptLimit {
        self.batch.limits.of(self.row.table)
    }

    /// The command that dead-letters the row, if the service can do that.
    pub fn suggest_promote(&self) -> Option<String> {
        let promote = suggest_command("promote", self.row.message_id, self.batch.table);
        self.batch.can_dead_letter.then_some(promote)
    }

    /// Says what the new schedule does to other messages.
    pub fn describe_postponing(&self) -> (Option<Effect>, Vec<Warning>) {
        let queues = &self.batch.queues;
        queues.describe_postponing(&self.row, self.has_failed_bit)
    }

    /// Whether the row's own schedule lets it be claimed after the change.
    pub fn will_be_due(&self) -> bool {
        is_due(self.new_schedule, self.batch.now)
    }

    /// Whether later messages run without the row after the change, even if it is postponed.
    pub fn will_let_followers_pass(&self) -> bool {
        self.batch.queues.lets_pass(&self.row, self.has_failed_bit)
    }
}

/// What the rows of one batch share. It is dropped with them, so it can't go stale.
pub struct RowBatch {
    /// The only table in which the ids were looked up, if any. Suggested commands name it too.
    pub table: Option<WorkTable>,
    pub now: Instant,
    pub queues: StreamQueues,
    pub can_dead_letter: bool,
    pub limits: AttemptLimits,
}

/// The verb that applies a [`WorkRowRule`].
pub struct WorkRowVerb<R> {
    pub(super) rule: R,
    pub(super) guards: WorkRowGuardArgs,
}

impl<R: WorkRowRule> WorkRowVerb<R> {
    /// Resolves the rule's options if any id matched a row.
    async fn resolve_options(
        &self,
        tx: &mut ReadTx<'_>,
        found: &[PlannedItem<WorkRow>],
    ) -> Result<()> {
        if found.iter().any(|item| item.facts.is_some()) {
            self.rule.resolve_options(tx).await?;
        }
        Ok(())
    }
}

impl<R: WorkRowRule> Verb for WorkRowVerb<R> {
    type Facts = PlannedRow;
    type Prefetched = StreamQueues;

    fn action(&self) -> ChangeAction {
        R::ACTION
    }

    fn overrides(&self) -> Vec<&'static str> {
        [self.guards.override_flags(), self.rule.overrides()].concat()
    }

    fn parameters(&self) -> Value {
        recorded::merge([self.rule.parameters(), self.guards.parameters()])
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        self.rule.adjust_selection(selected)
    }

    /// A stream is never kept blocked to hold back its followers, so they get no checks.
    fn makes_runnable<'i>(&self, item: &'i PlannedItem<PlannedRow>) -> Option<RunnableMessage<'i>> {
        let facts = item.facts.as_ref()?;
        let release = if facts.row.is_parked() && self.rule.ends_park(facts) {
            Release::Revived
        } else {
            self.rule.hastens(facts).then_some(Release::Hastened)?
        };
        let source = MessageSource::WorkRow(facts.row.table, facts.row.message_id);
        let has_followers =
            facts.row.can_have_followers() && facts.batch.queues.may_have_followers(&facts.row);
        let message = RunnableMessage::new(source, self.rule.route(facts));
        Some(message.released_as(release).with_followers(has_followers))
    }

    fn ended_postponements(&self, item: &PlannedItem<PlannedRow>) -> Vec<Postponement> {
        let facts = item.facts.as_ref();
        facts
            .map(|it| it.ended_postponements.clone())
            .unwrap_or_default()
    }

    fn stops_messages(&self) -> Option<MessageStop> {
        self.rule.stops_messages()
    }

    fn warn_about_match(&self, item: &mut PlannedItem<PlannedRow>) {
        self.rule.warn_about_match(item);
    }

    fn affects_followers(&self, item: &PlannedItem<PlannedRow>) -> bool {
        let facts = item.facts.as_ref();
        facts.is_some_and(|facts| !facts.batch.queues.are_rows_alone(facts.row.table))
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_, StreamQueues>,
    ) -> Result<Vec<PlannedItem<PlannedRow>>> {
        self.rule.check_options(tx)?;
        let table = batch.table.or(self.guards.table);
        let (found, has_live_instance) = lookup::find(tx, batch.ids, table, R::ACTION).await?;
        self.resolve_options(tx, &found).await?;

        let queues = match batch.prefetched {
            Some(queues) => queues,
            None => StreamQueues::fetch(tx, &found).await?,
        };
        let rows = Vec::from_iter(found.iter().filter_map(|item| item.facts.as_ref()));
        let limits = retry_ends::fetch_reached_limits(tx, &rows).await?;
        let batch = Rc::new(RowBatch {
            limits,
            table,
            now: tx.now(),
            queues,
            can_dead_letter: tx.rules().can_dead_letter,
        });
        let unchanged = |row: WorkRow| PlannedRow {
            batch: Rc::clone(&batch),
            new_schedule: row.own_schedule(),
            has_failed_bit: row.status.is_failed(),
            is_renewed: false,
            was_set_aside: row.has_aside_mark(),
            was_in_wave: row.is_in_wave(),
            ended_postponements: Vec::new(),
            parked_until: None,
            ended_parks: Vec::new(),
            row: row.brought_back(),
        };

        let mut planned: Vec<_> = found
            .into_iter()
            .map(|item| item.map_facts(unchanged))
            .collect();
        self.rule.plan(tx, &mut planned).await?;
        object_to_early_times(&mut planned);
        find_ended_postponements(tx, &mut planned, R::ACTION == ChangeAction::Promote).await?;

        if R::ACTION.runs_messages() && !has_live_instance {
            for item in &mut planned {
                if item.facts.as_ref().is_some_and(PlannedRow::will_be_due) {
                    item.effects.push(Effect::no_instance());
                }
            }
        }
        outage::warn_about_unsent(tx, &mut planned).await?;
        Ok(planned)
    }

    async fn secure_order(
        &self,
        tx: &mut AuditedTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
        _overrides: &[&'static str],
    ) -> Result<()> {
        self.rule.secure_order(tx, planned).await
    }

    fn add_batch_notes(&self, planned: &mut [PlannedItem<PlannedRow>], overrides: &[&'static str]) {
        self.rule.add_batch_notes(planned, overrides);
    }

    async fn preview_outcomes(
        &self,
        _: &mut ReadTx<'_>,
        items: &[&PlannedItem<PlannedRow>],
    ) -> Result<Vec<ItemOutcome>> {
        let outcome = |item: &&PlannedItem<PlannedRow>| {
            let after = item.facts.as_ref().map(|row| self.rule.preview_after(row));
            done(item, after.unwrap_or_default())
        };
        Ok(items.iter().map(outcome).collect())
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_, StreamQueues>,
        _: OnLocked,
    ) -> Result<Locks> {
        self.rule.check_options(tx)?;
        let table = batch.table.or(self.guards.table);
        let located = lookup::locate(tx, batch.ids, table).await?;
        self.resolve_options(tx, &located).await?;

        // A queue can be long, so it must not be read while the locks are held.
        let queues = batch
            .prefetched
            .insert(StreamQueues::fetch(tx, &located).await?);
        lookup::lock(tx, located, queues).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<PlannedRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        for table in WorkTable::ALL {
            let rows = rows_in_table(items, table).into_iter();
            let aside = rows.filter(|(_, facts)| facts.was_set_aside);
            let ids = aside.map(|(_, facts)| facts.row.message_id).collect();
            set_aside::bring_back(tx, table, ids).await?;
        }
        self.rule.apply(tx, items).await
    }
}
