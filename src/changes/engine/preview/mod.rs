//! What a change would do, as far as reading can tell: how many items there are, of which kinds,
//! and with which objections.
//!
//! The *members* of a change are all its selected items. Checking a member means planning it
//! individually, which is too slow to do for every member of a large change. Such a change is
//! estimated from a sample.

mod description;
mod expected;
mod groups;
mod offer;
mod remaining;
mod skips;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use uuid::Uuid;

use self::description::PreviewedRow;
pub use self::description::{ChangeDescription, ItemProspect, error_headline};
pub use self::groups::PlanGroup;
pub use self::offer::RiskOffer;
pub use self::skips::{SkipReason, SkipReasons};
use super::outcome::{done, refused, without_consequences};
use super::trial::Trial;
use crate::changes::ConfiguredGuards;
use crate::changes::consent::others::StoppedItems;
use crate::changes::consent::requirements::RunRequirements;
use crate::changes::engine::any_verb::{AnyVerb, BatchPreview, BatchTerms, PreviewState};
use crate::changes::report::summary::{CountBasis, ItemSummary};
use crate::domain::change::{
    ChangeAction, ItemOutcome, ItemResult, ItemRow, ItemTally, PlannedItem,
};
use crate::domain::judgement::Judge;
use crate::domain::objection::{Objection, ObjectionCode, Warning, WarningKind};
use crate::domain::recorded::Recorded;
use crate::domain::replay::waves::NO_WAVES;
use crate::domain::rerun::{ALLOW_OUT_OF_ORDER, ALLOW_UNKNOWN_ORDER};
use crate::domain::tables::{ItemTable, WorkTable};
use crate::error::Result;
use crate::output::terminal::ProgressIndicator;
use crate::settings::Settings;
use crate::store::operator::bulk::{self, MemberClaim, MemberList};
use crate::store::{AuditedTx, ReadTx};

/// If checking all members would take longer than this, only a sample is checked.
const MAX_CHECKING_TIME: Duration = Duration::from_secs(3);
/// How many items are checked at once.
const BATCH_SIZE: usize = 500;

/// The previewed result of a change.
#[derive(Debug, Default)]
pub struct Preview {
    pub member_count: u64,
    /// How many members were checked individually.
    pub checked_count: u64,
    /// How many of those would fail, rather than be skipped.
    pub failed_count: u64,
    /// How many of the failures are ids that name no row.
    pub unknown_count: u64,
    /// Whether the sample has only the beginnings of long streams. What keeps one member out keeps
    /// out the rest of its stream, so the estimate may then be far too high.
    pub has_unsampled_stream_ends: bool,
    /// The previewed outcomes of all named ids, or of the first batch of a filter's matches.
    pub items: Vec<ItemOutcome>,
    /// The items that would not be changed, if all were checked.
    pub refused_ids: Vec<Uuid>,
    state: PreviewState,
    /// The rows of the items, for the description.
    rows: Vec<PreviewedRow>,
    pub description: ChangeDescription,
    /// The members grouped by table, reason, type and error, with the numbers of streams and canary
    /// messages.
    member_groups: Vec<PlanGroup>,
    /// How many members run first.
    pub canary_size: usize,
    requirements: RunRequirements,
    pub skips: SkipReasons,
    pub stopped: StoppedItems,
    /// The items that have each objection. One item can have several.
    objections: BTreeMap<ObjectionKey, u64>,
    /// Items that had no objection but did not succeed in the trial, counted by reason.
    trial_failures: BTreeMap<String, u64>,
    /// Overridden objections, counted by code and flag.
    overridden: BTreeMap<(&'static str, &'static str), u64>,
    /// The dead letters, counted by what would happen to them without a replay.
    status_counts: Vec<(String, i64)>,
    /// Warnings that are counted over all members, regardless of objections.
    frequent_arrivals: Option<(String, i64)>,
    old_instances: Option<(String, i64)>,
    summary: ItemSummary,
    /// The items that the operator can include at the prompt.
    pub offer: RiskOffer,
    /// The tables of the items that are ready.
    pub ready_tables: HashSet<Recorded<ItemTable>>,
    /// Whether some of them may be late, because the configuration allows that for their types.
    pub has_late_types: bool,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct ObjectionKey {
    code: &'static str,
    /// The flag that overrides the objection, if one does.
    flag: Option<&'static str>,
}

/// What a preview reads besides the outcomes of the items.
#[derive(Clone)]
pub(super) enum PreviewDetail {
    Nothing,
    /// The outcome of every item, however long that takes.
    EachItem,
    /// The rows of the `plan` report, which cover all members.
    PlanGroups,
    /// The description for people. It has causes if there are rules to judge the errors by.
    Description(Option<Arc<Judge>>),
}

impl PreviewDetail {
    pub fn for_people(action: ChangeAction, settings: &Settings) -> Self {
        let judge = settings.judge.if_known();
        // An edit is itself the answer to the error, and a stored event has no error.
        let repeats_attempt = action.runs_messages()
            && !matches!(action, ChangeAction::Edit | ChangeAction::Redeliver);
        Self::Description(judge.filter(|_| repeats_attempt).cloned())
    }
}

pub(super) struct PreviewOptions<'a> {
    pub overrides: &'a [&'static str],
    pub guards: &'a ConfiguredGuards,
    /// The result of the dry run's rolled-back attempt.
    pub trial: &'a Trial,
    /// Whether the change has a prompt, at which the operator can accept a risk.
    pub will_prompt: bool,
    pub detail: PreviewDetail,
}

impl PreviewOptions<'_> {
    fn keeps_each_item(&self) -> bool {
        matches!(self.detail, PreviewDetail::EachItem)
    }

    fn terms(&self) -> BatchTerms<'_> {
        BatchTerms::new(self.overrides, Some(self.guards))
    }
}

/// Plans a single member, so that the verb resolves its options before they are recorded.
pub(super) async fn resolve_options(tx: &mut AuditedTx<'_>, verb: &dyn AnyVerb) -> Result<()> {
    let claim = bulk::fetch_first_member(tx).await?;

    let state = PreviewState::default();
    let terms = BatchTerms::new(&[], None);
    verb.preview(tx, &claim.ids, claim.table, terms, &state)
        .await?;
    Ok(())
}

fn batches(claims: &[MemberClaim]) -> impl Iterator<Item = (Option<WorkTable>, &[Uuid])> {
    claims
        .iter()
        .flat_map(|claim| claim.ids.chunks(BATCH_SIZE).map(|ids| (claim.table, ids)))
}

impl Preview {
    fn new(member_count: u64, options: &PreviewOptions<'_>) -> Self {
        Self {
            member_count,
            state: PreviewState {
                will_prompt: options.will_prompt,
                needs_outcomes: options.trial.was_skipped(),
                ..PreviewState::default()
            },
            ..Self::default()
        }
    }

    /// Previews what a prompt would offer for these ids, without locking or writing anything.
    pub async fn for_prompt(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        ids: &[Uuid],
        guards: &ConfiguredGuards,
    ) -> Result<Self> {
        let options = PreviewOptions {
            overrides: &verb.overrides(),
            guards,
            trial: &Trial::default(),
            will_prompt: true,
            detail: PreviewDetail::Nothing,
        };
        Self::for_ids(tx, verb, ids, &options).await
    }

    /// Previews the given ids in a read-only transaction.
    pub(super) async fn for_ids(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        ids: &[Uuid],
        options: &PreviewOptions<'_>,
    ) -> Result<Self> {
        let member_count = ids.len() as u64;
        let mut preview = Self::new(member_count, options);

        let batch = verb
            .preview(tx, ids, None, options.terms(), &preview.state)
            .await?;
        preview.add_batch(batch, options, usize::MAX);

        preview.checked_count = preview.member_count;

        if let PreviewDetail::Description(judge) = &options.detail {
            preview.describe(tx, judge.as_deref()).await?;
        }
        Ok(preview)
    }

    /// Checks the members, or a sample if there are too many. `canary_size` of them run first.
    pub(super) async fn for_members(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        members: &MemberList,
        canary_size: usize,
        options: &PreviewOptions<'_>,
        progress: &ProgressIndicator,
    ) -> Result<Self> {
        let mut preview = Self::read_members(tx, members, verb, options, progress).await?;
        preview.canary_size = canary_size;
        preview
            .add_detail(tx, verb.action(), members, &options.detail)
            .await?;

        if verb.action() == ChangeAction::Replay {
            preview.frequent_arrivals = bulk::fetch_poison_warning(tx, members).await?;
            preview.old_instances = bulk::fetch_old_instances_warning(tx).await?;
        }
        Ok(preview)
    }

    /// Checks every member, however long that takes. Keeps only the outcomes of those that would be
    /// skipped.
    pub(super) async fn check_all(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        members: &MemberList,
        options: &PreviewOptions<'_>,
    ) -> Result<Self> {
        let mut preview = Self::new(members.count(), options);
        for (table, ids) in batches(&members.claims) {
            let batch = verb.preview(tx, ids, table, options.terms(), &preview.state);
            let batch = batch.await?;
            preview.add_batch(batch, options, usize::MAX);
            preview.items.retain(|item| item.result != ItemResult::Done);
        }
        Ok(preview)
    }

    /// Counts the members of a change without checking them.
    pub(super) async fn counts_only(
        tx: &mut ReadTx<'_>,
        action: ChangeAction,
        members: &MemberList,
        detail: &PreviewDetail,
    ) -> Result<Self> {
        let mut preview = Self {
            member_count: members.count(),
            ..Self::default()
        };
        preview.add_detail(tx, action, members, detail).await?;
        Ok(preview)
    }

    async fn add_detail(
        &mut self,
        tx: &mut ReadTx<'_>,
        action: ChangeAction,
        members: &MemberList,
        detail: &PreviewDetail,
    ) -> Result<()> {
        match detail {
            PreviewDetail::Nothing | PreviewDetail::EachItem => Ok(()),
            PreviewDetail::PlanGroups => self.group_members(tx, action, members).await,
            PreviewDetail::Description(judge) => {
                self.add_rows_outside_sample(members);
                self.describe(tx, judge.as_deref()).await
            }
        }
    }

    fn add_rows_outside_sample(&mut self, members: &MemberList) {
        if self.covers_all_members() {
            return;
        }

        let sampled: BTreeSet<Uuid> = self.rows.iter().map(|item| item.requested_id).collect();
        for claim in &members.claims {
            let table = claim.table;
            let others = claim.ids.iter().filter(|id| !sampled.contains(id));
            self.rows.extend(others.map(|&id| PreviewedRow {
                requested_id: id,
                row: ItemRow { table, id },
                prospect: None,
            }));
        }
    }

    async fn describe(&mut self, tx: &mut ReadTx<'_>, judge: Option<&Judge>) -> Result<()> {
        let mut description = ChangeDescription::read(tx, &self.rows, judge).await?;
        if self.is_estimated() {
            description.scale_to(self.expected_counts());
        }
        self.description = description;
        Ok(())
    }

    /// Checks all members, or starts again with a sample once it is clear that they take too long.
    async fn read_members(
        tx: &mut ReadTx<'_>,
        members: &MemberList,
        verb: &dyn AnyVerb,
        options: &PreviewOptions<'_>,
        progress: &ProgressIndicator,
    ) -> Result<Self> {
        progress.begin(members.count());
        let started_at = Instant::now();

        let may_sample = !members.sample.is_empty() && !options.keeps_each_item();
        let mut all = Self::new(members.count(), options);
        for batch in batches(&members.claims) {
            if may_sample && all.would_take_too_long(started_at.elapsed()) {
                break;
            }
            all.read_batch(tx, verb, batch, options).await?;
            progress.set_position(all.checked_count);
        }
        if all.covers_all_members() {
            return Ok(all);
        }

        let mut sample = Self::new(members.count(), options);
        for batch in batches(&members.sample) {
            sample.read_batch(tx, verb, batch, options).await?;
        }
        // A refusal may be due to a member outside the sample, so the change checks these again.
        sample.refused_ids.clear();
        sample.has_unsampled_stream_ends =
            members.has_long_streams && verb.action().runs_messages();
        Ok(sample)
    }

    fn would_take_too_long(&self, elapsed: Duration) -> bool {
        self.checked_count > 0
            && elapsed.mul_f64(self.member_count as f64 / self.checked_count as f64)
                > MAX_CHECKING_TIME
    }

    async fn read_batch(
        &mut self,
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        (table, ids): (Option<WorkTable>, &[Uuid]),
        options: &PreviewOptions<'_>,
    ) -> Result<()> {
        let batch = verb
            .preview(tx, ids, table, options.terms(), &self.state)
            .await?;
        let max_outcomes = if options.keeps_each_item() {
            usize::MAX
        } else {
            BATCH_SIZE
        };
        self.add_batch(batch, options, max_outcomes);
        self.state.needs_outcomes &= self.items.len() < max_outcomes;
        Ok(())
    }

    /// Adds a batch of items, and keeps up to `max_outcomes` outcomes in total.
    fn add_batch(
        &mut self,
        batch: BatchPreview,
        options: &PreviewOptions<'_>,
        max_outcomes: usize,
    ) {
        self.offer.flags.extend(batch.offered_flags);

        for item in &batch.items {
            let previewed = batch.outcomes.get(&item.requested_id);
            let (outcome, prospect) = match batch.confirmable.get(&item.requested_id) {
                Some(&happens_anyway_at) => {
                    let has_own_risk = item
                        .remaining_objections(options.overrides)
                        .next()
                        .is_some();
                    self.offer.add(item, has_own_risk, happens_anyway_at);
                    // A trial has no prompt, so it may have skipped the item.
                    let outcome = self.add_changed_item(item, options.overrides, previewed);
                    if has_own_risk {
                        (outcome, ItemProspect::AtRisk)
                    } else {
                        (outcome, ItemProspect::BehindRisk)
                    }
                }
                None => match self.add_item(item, options, previewed) {
                    outcome if outcome.result == ItemResult::Done => (outcome, ItemProspect::Ready),
                    outcome => (outcome, ItemProspect::Skipped),
                },
            };

            self.checked_count += 1;
            self.failed_count += u64::from(outcome.result == ItemResult::Failed);
            self.unknown_count +=
                u64::from(outcome.objection_code() == Some(ObjectionCode::NotFound));
            self.state.checked_ids.extend(item.dead_letter_id());
            if prospect == ItemProspect::Skipped {
                self.refused_ids.push(item.requested_id);
            }
            if prospect == ItemProspect::Ready {
                let table = item.target.as_ref().map(|it| it.source_table.clone());
                self.ready_tables.extend(table);
                self.has_late_types |= item
                    .warnings
                    .iter()
                    .any(|it| it.kind == WarningKind::AllowedToBeLate);
            }
            if let Some(row) = item.target.as_ref().and_then(|target| target.row()) {
                self.rows.push(PreviewedRow {
                    requested_id: item.requested_id,
                    row,
                    prospect: Some(prospect),
                });
            }
            if self.items.len() < max_outcomes {
                self.items.push(outcome);
            }
        }
    }

    /// Previews the outcome of an item, and counts its objections and warnings.
    fn add_item(
        &mut self,
        item: &PlannedItem<()>,
        options: &PreviewOptions<'_>,
        previewed: Option<&ItemOutcome>,
    ) -> ItemOutcome {
        let overrides = options.overrides;
        let is_ready = item.is_ready(overrides);
        if is_ready
            && let Some(failure) = options.trial.outcome(item.requested_id)
            && failure.result != ItemResult::Done
        {
            let code = failure.code.as_deref().unwrap_or_default();
            let reason = format!("{code}: {}", failure.message());
            *self.trial_failures.entry(reason).or_default() += 1;
            self.skips.add_outcome(failure);
            return failure.clone();
        }

        self.requirements.add(item, overrides);
        self.count_objections(item, overrides);
        if !is_ready {
            return refused(item, overrides);
        }

        self.state.ready_ids.extend(item.dead_letter_id());
        let outcome = options.trial.outcome(item.requested_id).or(previewed);
        self.add_changed_item(item, overrides, outcome)
    }

    /// Previews the outcome of an item that would be changed, and counts its warnings and effects.
    fn add_changed_item(
        &mut self,
        item: &PlannedItem<()>,
        overrides: &[&'static str],
        known_outcome: Option<&ItemOutcome>,
    ) -> ItemOutcome {
        self.state.ready_if_confirmed.extend(item.dead_letter_id());

        // An operator who overrides an objection with a flag is still told about it.
        let overridden: Vec<Warning> = item
            .overridden_objections(overrides)
            .map(Objection::to_warning)
            .filter(|warning| !item.warnings.iter().any(|it| it.reads_like(warning)))
            .collect();

        let mut outcome = match known_outcome {
            Some(outcome) => outcome.clone(),
            None => done(item, serde_json::Value::Null),
        };

        // A plan's digest covers its risks, so they must be the same with and without a trial.
        let risks = item.effects.iter().filter(|effect| effect.is_risk());
        let news = outcome.effects.iter().filter(|effect| !effect.is_risk());
        let warnings = item.warnings.iter().chain(&overridden);
        self.summary
            .add(&outcome.requested_id, warnings, news.chain(risks));

        outcome.warnings.extend(overridden);
        outcome
    }

    fn count_objections<F>(&mut self, item: &PlannedItem<F>, overrides: &[&'static str]) {
        for objection in &item.objections {
            if let Some(flag) = objection.overridden_by(overrides) {
                *self
                    .overridden
                    .entry((objection.code.name(), flag))
                    .or_default() += 1;
            }
        }

        // The prompt deals with those that can be confirmed, so something else keeps the item out.
        let mut objections = item.decisive_objections(overrides);
        objections.retain(|objection| !(objection.can_be_confirmed() && self.state.will_prompt));

        self.stopped.add(&objections);
        for objection in &objections {
            let key = ObjectionKey {
                code: objection.code.name(),
                flag: objection.flag,
            };
            *self.objections.entry(key).or_default() += 1;
        }
        if !objections.is_empty() {
            self.skips
                .add(item.requested_id, &without_consequences(objections));
        }
    }

    pub fn foremost_warnings(&self) -> Vec<String> {
        self.summary.foremost_warnings()
    }

    fn count_basis(&self) -> CountBasis {
        if self.is_estimated() {
            CountBasis::Sample(self.member_count as f64 / self.checked_count as f64)
        } else {
            CountBasis::Total(self.ready_if_confirmed())
        }
    }

    /// Lists the effects that are no risks.
    pub fn news_lines(&self) -> Vec<String> {
        self.summary.news_lines(self.count_basis())
    }

    /// Lists the risks and the warnings.
    pub fn warning_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        // Each checked item has its own warning about frequent arrivals, but a sample can miss one.
        if !self.covers_all_members()
            && let Some((warning, _)) = &self.frequent_arrivals
        {
            lines.push(warning.clone());
        }
        if let Some((warning, _)) = &self.old_instances {
            lines.push(warning.clone());
        }
        lines.extend(self.summary.warning_lines(self.count_basis()));
        lines
    }

    /// Whether a flag has made items ready that may run out of order.
    pub fn overrides_order(&self) -> bool {
        let mut overridden = self.overridden.keys();
        overridden
            .any(|(_, flag)| [ALLOW_UNKNOWN_ORDER, ALLOW_OUT_OF_ORDER, NO_WAVES].contains(flag))
    }

    /// The key of each kind of warning or effect, and how many items it covers. An estimate covers
    /// all.
    pub fn summary_counts(&self) -> impl Iterator<Item = (String, u64)> {
        let counts = self.summary.counts();
        counts.map(|(key, count)| (key, if self.is_estimated() { u64::MAX } else { count }))
    }

    /// How many of the checked items would be changed.
    pub fn ready_count(&self) -> u64 {
        self.requirements.ready_count
    }

    /// An upper bound for the number of changed items, which assumes that unchecked items are ready.
    pub fn ready_at_most(&self) -> u64 {
        self.ready_count() + self.member_count - self.checked_count
    }

    /// Whether the operator can change some items, and leave out those that are at risk.
    pub fn has_safe_part(&self) -> bool {
        self.ready_at_most() > 0 && !self.offer.is_indivisible
    }

    /// An upper bound for the number of changed items if the operator confirms at the prompt.
    pub fn ready_if_confirmed(&self) -> u64 {
        self.ready_at_most() + self.offer.count
    }

    /// How many of the checked items stay unchanged, whatever the operator answers.
    pub fn skipped_count(&self) -> u64 {
        self.checked_count - self.ready_count() - self.offer.count
    }

    /// The counts as a result would have them. Items outside a sample count as pending.
    pub fn tally(&self) -> ItemTally {
        ItemTally {
            done: 0,
            skipped: self.skipped_count().saturating_sub(self.failed_count),
            failed: self.failed_count,
            pending: self.member_count - self.skipped_count(),
        }
    }

    pub fn covers_all_members(&self) -> bool {
        self.checked_count == self.member_count
    }

    pub fn requirements(&self) -> RunRequirements {
        RunRequirements {
            ready_count: self.ready_if_confirmed(),
            is_partial: !self.covers_all_members(),
            ..self.requirements.clone()
        }
    }
}
