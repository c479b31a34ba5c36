//! Assesses a change before it is made: how many items there are, of which kinds, and with which
//! objections.
//!
//! The *members* of a change are all its selected items. To *judge* a member is to plan it
//! individually and predict its outcome, which is too slow to do for every member of a large
//! change.

mod summary;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use uuid::Uuid;

use super::outcome::{done, malformed, refused};
use super::trial::TrialRun;
use crate::changes::ItemSubject;
use crate::changes::consent::requirements::RunRequirements;
use crate::changes::engine::any_verb::{AnyVerb, BatchForecast, BatchTerms};
use crate::changes::report::MAX_LISTED_ITEMS;
use crate::changes::report::warnings::ItemWarnings;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::failure_reason::FailureReason;
use crate::domain::group_example::GroupExample;
use crate::domain::signature::ErrorGroupKey;
use crate::domain::tables::short_table_name;
use crate::error::Result;
use crate::output::terminal::ProgressIndicator;
use crate::store::operator::bulk::{self, GroupSpan, MemberClaim, MemberKinds, MemberSelection};
use crate::store::{AuditedTx, ReadTx};

/// The timeout for judging items. After that, counts are reported as "at least".
const JUDGING_TIMEOUT: Duration = Duration::from_secs(3);
/// How many items are judged at once.
const BATCH_SIZE: i64 = 500;
/// How many example items the `plan` report shows.
const MAX_SAMPLES: usize = 5;

/// The predicted result of a change.
#[derive(Debug, Default)]
pub struct Assessment {
    pub member_count: u64,
    /// How many members were judged individually.
    pub judged_count: u64,
    /// The predicted outcomes of all named ids, or of the first batch of a filter's matches.
    pub items: Vec<ItemOutcome>,
    /// All judged items that would not be changed.
    pub refused_ids: Vec<Uuid>,
    /// The dead letters of the judged items that would be changed.
    ready_dead_letters: BTreeSet<Uuid>,
    /// Descriptions by id, if the items are few or were named.
    subjects: BTreeMap<String, ItemSubject>,
    /// The members grouped by table, reason, type and error, with the numbers of streams and canary
    /// messages.
    member_groups: Vec<PlanGroup>,
    /// The error text of each signature in `common`.
    errors: BTreeMap<String, String>,
    requirements: RunRequirements,
    /// The count and an example for each objection code and override hint.
    objections: BTreeMap<ObjectionKey, (u64, GroupExample)>,
    /// Items that had no objection but did not succeed in the trial, counted by reason.
    trial_failures: BTreeMap<String, u64>,
    /// Overridden objections, counted by code and flag.
    overridden: BTreeMap<(&'static str, &'static str), u64>,
    /// The dead letters, counted by what would happen to them without a replay.
    status_counts: Vec<(String, i64)>,
    /// Warnings that are counted over all members, regardless of objections.
    common_warnings: Vec<(String, u64)>,
    warnings: ItemWarnings,
    /// The override flags that are granted by confirming at the prompt.
    pub granted_at_prompt: BTreeSet<&'static str>,
    /// How many items need those flags.
    confirmable_count: u64,
    /// The objections to the first of those items.
    confirmable_reason: String,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct ObjectionKey {
    code: &'static str,
    /// A suffix that explains how to override the objection. Empty if that is impossible.
    override_hint: String,
}

/// A group of items that share a property, such as their type. It is a row of the `plan` report.
#[derive(Clone, Debug)]
pub struct PlanGroup {
    /// The name of the shared property.
    pub property: &'static str,
    pub value: String,
    pub span: GroupSpan,
    pub is_lower_bound: bool,
}

impl PlanGroup {
    fn new(by: &'static str, value: impl Into<String>, count: u64) -> Self {
        let count = i64::try_from(count).unwrap_or(i64::MAX);
        Self {
            property: by,
            value: value.into(),
            span: GroupSpan {
                count,
                ..GroupSpan::default()
            },
            is_lower_bound: false,
        }
    }

    /// Marks the count as a lower bound if `at_least` is set.
    fn with_lower_bound(self, at_least: bool) -> Self {
        Self {
            is_lower_bound: at_least,
            ..self
        }
    }
}

pub(super) struct JudgeOptions<'a> {
    pub overrides: &'a [&'static str],
    /// The result of the dry run's rolled-back attempt.
    pub trial: &'a TrialRun,
    /// Whether a prompt about a single item follows. Confirming it overrides some objections, while
    /// confirming several items is the same as `--yes`.
    pub prompts_for_one_item: bool,
}

impl JudgeOptions<'_> {
    fn terms(&self) -> BatchTerms<'_> {
        BatchTerms {
            overrides: self.overrides,
            ..BatchTerms::default()
        }
    }
}

/// Plans a single member, so that the verb resolves its options before they are recorded.
pub(super) async fn resolve_options(tx: &mut AuditedTx<'_>, verb: &dyn AnyVerb) -> Result<()> {
    let (claim, _) = bulk::fetch_member_page(tx, i32::MIN, 1).await?;
    verb.begin_batch(claim.table);

    let with_subjects = false;
    verb.forecast(
        tx,
        &claim.ids,
        BatchTerms::default(),
        &BTreeSet::new(),
        with_subjects,
    )
    .await?;
    Ok(())
}

impl Assessment {
    /// Assesses the given ids in a read-only transaction.
    pub(super) async fn for_ids(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        ids: &[Uuid],
        malformed_ids: &[String],
        options: &JudgeOptions<'_>,
        expected: Option<u64>,
    ) -> Result<Self> {
        let mut assessment = Self {
            member_count: (ids.len() + malformed_ids.len()) as u64,
            ..Self::default()
        };

        let terms = BatchTerms {
            expected_count: expected,
            ..options.terms()
        };
        let with_subjects = true;
        let forecast = verb
            .forecast(tx, ids, terms, &BTreeSet::new(), with_subjects)
            .await?;
        assessment.judge_batch(forecast, options, usize::MAX);
        assessment.group_subjects();

        assessment.judged_count = assessment.member_count;
        for argument in malformed_ids {
            assessment.items.push(malformed(argument));
        }

        Ok(assessment)
    }

    /// Groups the members of the current operation, and judges as many as the timeout allows.
    pub(super) async fn for_members(
        tx: &mut AuditedTx<'_>,
        verb: &dyn AnyVerb,
        members: &MemberSelection,
        canary_size: usize,
        options: &JudgeOptions<'_>,
        progress: &ProgressIndicator,
    ) -> Result<Self> {
        let size = bulk::count_members(tx).await?;
        let summary = bulk::summarize(tx, members).await?;
        let count = size.members.unsigned_abs();

        let mut common = group_by_kind(&summary.kinds, count);
        if canary_size > 0 {
            common.push(PlanGroup::new("canary", "", canary_size as u64));
        }
        common.push(PlanGroup::new("streams", "", size.streams.unsigned_abs()));
        let signatures = summary
            .signatures
            .into_iter()
            .map(|(signature, count)| (ErrorGroupKey(signature).to_string(), count));
        common.extend(signature_groups(signatures));

        let errors = summary
            .errors
            .into_iter()
            .map(|(signature, error)| (signature.to_string(), error))
            .collect();
        let mut assessment = Self {
            member_count: count,
            member_groups: common,
            errors,
            ..Self::default()
        };
        assessment
            .judge_stored_members(tx, verb, options, progress)
            .await?;

        if verb.action() == ChangeAction::Replay {
            assessment.status_counts =
                bulk::status_warnings(&summary.kinds, tx.capabilities().recovery_rules());
            assessment.common_warnings = bulk::fetch_warnings(tx)
                .await?
                .into_iter()
                .map(|(text, count)| (text, count.unsigned_abs()))
                .collect();
        }

        Ok(assessment)
    }

    /// Judges the members of the current operation in batches, until the timeout.
    async fn judge_stored_members(
        &mut self,
        tx: &mut AuditedTx<'_>,
        verb: &dyn AnyVerb,
        options: &JudgeOptions<'_>,
        progress: &ProgressIndicator,
    ) -> Result<()> {
        let with_subjects = self.member_count <= MAX_LISTED_ITEMS as u64;
        progress.begin(self.member_count);

        let started_at = Instant::now();
        let mut from_ordinal = i32::MIN;
        while started_at.elapsed() <= JUDGING_TIMEOUT {
            let (claim, next_ordinal) =
                bulk::fetch_member_page(tx, from_ordinal, BATCH_SIZE).await?;
            if claim.ids.is_empty() {
                break;
            }
            from_ordinal = next_ordinal;

            verb.begin_batch(claim.table);
            let forecast = verb
                .forecast(
                    tx,
                    &claim.ids,
                    options.terms(),
                    &self.ready_dead_letters,
                    with_subjects,
                )
                .await?;
            self.judge_batch(forecast, options, BATCH_SIZE as usize);
            progress.set_position(self.judged_count);
        }
        Ok(())
    }

    /// Like [`for_members`](Self::for_members), for matches that were read rather than stored.
    pub(super) async fn for_matches(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        members: &MemberSelection,
        matches: &[MemberClaim],
        options: &JudgeOptions<'_>,
        progress: &ProgressIndicator,
    ) -> Result<Self> {
        let count = matches.iter().map(|claim| claim.ids.len() as u64).sum();
        let mut assessment = Self {
            member_count: count,
            member_groups: group_by_kind(&MemberKinds::new(), count),
            ..Self::default()
        };
        progress.begin(count);

        let started_at = Instant::now();
        let with_subjects = true;
        let batches = matches.iter().flat_map(|claim| {
            claim
                .ids
                .chunks(BATCH_SIZE as usize)
                .map(|ids| (claim.table, ids))
        });
        for (table, ids) in batches {
            if started_at.elapsed() > JUDGING_TIMEOUT {
                break;
            }

            verb.begin_batch(table);
            let forecast = verb
                .forecast(
                    tx,
                    ids,
                    options.terms(),
                    &assessment.ready_dead_letters,
                    with_subjects,
                )
                .await?;
            assessment.judge_batch(forecast, options, BATCH_SIZE as usize);
            progress.set_position(assessment.judged_count);
        }

        if assessment.judged_count == count {
            assessment.group_subjects();
        } else if let Some(kinds) = bulk::count_by_kind(tx, members).await? {
            assessment.member_groups = group_by_kind(&kinds, count);
        }

        Ok(assessment)
    }

    /// Counts the matches without judging them, for sessions that cannot write a plan. Returns
    /// `None` if the selection cannot be counted in a read-only transaction.
    pub async fn from_counts(
        tx: &mut ReadTx<'_>,
        members: &MemberSelection,
    ) -> Result<Option<Self>> {
        let common = match (bulk::count_by_kind(tx, members).await?, members) {
            (Some(kinds), _) => group_by_kind(&kinds, 0),
            (None, MemberSelection::Ids(ids)) => {
                group_by_kind(&MemberKinds::new(), ids.len() as u64)
            }
            (None, _) => return Ok(None),
        };
        // The first group is the total.
        let members = common[0].span.count.unsigned_abs();

        Ok(Some(Self {
            member_count: members,
            member_groups: common,
            ..Self::default()
        }))
    }

    /// Groups named items by type and error, like the members of a plan.
    fn group_subjects(&mut self) {
        let mut types = BTreeMap::new();
        let mut signatures = BTreeMap::new();
        for subject in self.subjects.values() {
            *types.entry(subject.name.clone()).or_default() += 1;
            if let Some((signature, error)) = subject.signature() {
                *signatures.entry(signature.to_string()).or_default() += 1;
                self.errors.insert(signature.to_string(), error);
            }
        }

        for (by, counts) in [("type", types), ("signature", signatures)] {
            let mut counts: Vec<(String, u64)> = counts.into_iter().collect();
            counts.sort_by_key(|(_, count)| Reverse(*count));
            for (value, count) in counts {
                self.member_groups.push(PlanGroup::new(by, value, count));
            }
        }
    }

    /// Adds a batch of items, and keeps up to `max_outcomes` outcomes in total.
    fn judge_batch(
        &mut self,
        forecast: BatchForecast,
        options: &JudgeOptions<'_>,
        max_outcomes: usize,
    ) {
        for (id, subject) in forecast.subjects {
            self.subjects.insert(id.to_string(), subject);
        }

        for item in &forecast.items {
            let outcome = self.judge_item(item, options);
            self.judged_count += 1;
            if outcome.result != ItemResult::Done {
                self.refused_ids.push(item.requested_id);
            }
            if self.items.len() < max_outcomes {
                self.items.push(outcome);
            }
        }
    }

    /// Predicts the outcome of an item, and counts its objections and warnings.
    fn judge_item(&mut self, item: &PlannedItem<()>, options: &JudgeOptions<'_>) -> ItemOutcome {
        let overrides = options.overrides;
        let is_ready = item.is_ready(overrides);
        let trial_outcome = if is_ready {
            options.trial.outcome(item.requested_id)
        } else {
            None
        };
        let granted_flags = if options.prompts_for_one_item {
            flags_granted_by_confirming(item, overrides)
        } else {
            Vec::new()
        };

        let mut outcome = match trial_outcome {
            Some(trial_outcome) => trial_outcome.clone(),
            None if is_ready || !granted_flags.is_empty() => {
                done(item, item.effect.clone(), serde_json::Value::Null)
            }
            None => refused(item, overrides),
        };

        if !granted_flags.is_empty() {
            let objections: Vec<String> = item
                .remaining_objections(overrides)
                .map(|objection| objection.message.clone())
                .collect();
            if self.confirmable_count == 0 {
                self.confirmable_reason = objections.join("; ");
            }
            self.confirmable_count += 1;
            self.granted_at_prompt.extend(granted_flags);
            outcome.warnings.extend(objections);
        }

        if outcome.result == ItemResult::Done {
            self.ready_dead_letters.extend(item.dead_letter_id());

            // An operator who overrides with a flag gets the same explanation as one who is
            // prompted.
            let overridden: Vec<String> = item
                .overridden_objections(overrides)
                .map(|objection| objection.message.clone())
                .collect();
            self.warnings
                .add(item.requested_id, item.warnings.iter().chain(&overridden));
            outcome.warnings.extend(overridden);
        }

        if trial_outcome.is_some_and(|trial_outcome| trial_outcome.result != ItemResult::Done) {
            let code = outcome.code.as_deref().unwrap_or_default();
            let reason = format!("{code}: {}", outcome.message);
            *self.trial_failures.entry(reason).or_default() += 1;
        } else {
            self.requirements.add(item, overrides);
            self.count_objections(item, overrides, options.prompts_for_one_item);
        }
        outcome
    }

    fn count_objections<F>(
        &mut self,
        item: &PlannedItem<F>,
        overrides: &[&'static str],
        prompts_for_one_item: bool,
    ) {
        for objection in &item.objections {
            if let Some(flag) = objection.flag.filter(|flag| overrides.contains(flag)) {
                *self.overridden.entry((objection.code, flag)).or_default() += 1;
            }
        }

        for objection in item.decisive_objections(overrides) {
            let override_hint = match objection.flag {
                Some(_) if prompts_for_one_item && objection.can_be_confirmed => {
                    " (allowed if you confirm)".to_owned()
                }
                Some(flag) => format!(" ({flag} overrides)"),
                None => String::new(),
            };
            let (count, example) = self
                .objections
                .entry(ObjectionKey {
                    code: objection.code,
                    override_hint,
                })
                .or_insert_with(|| (0, GroupExample::new(&objection.message)));
            *count += 1;
            example.add(&objection.message);
        }
    }

    /// How many of the judged items would be changed.
    pub fn ready_count(&self) -> u64 {
        self.requirements.ready_count
    }

    /// An upper bound for the number of changed items, which assumes that unjudged items are ready.
    fn ready_at_most(&self) -> u64 {
        self.ready_count() + self.member_count - self.judged_count
    }

    /// An upper bound for the number of changed items if the operator confirms at the prompt.
    pub fn ready_if_confirmed(&self) -> u64 {
        self.ready_at_most() + self.confirmable_count
    }

    /// Formats the totals for the prompt: how many items are ready, how many need confirmation and
    /// why, and how many stay unchanged.
    pub fn format_prompt_totals(&self, past_tense: &str) -> String {
        let mut text = format!(
            "{} matched, {} can be {past_tense}",
            self.member_count,
            self.ready_at_most()
        );
        if self.confirmable_count > 0 {
            text += &format!(
                "; {} more if you confirm: {}",
                self.confirmable_count, self.confirmable_reason
            );
        }

        let skipped = self.judged_count - self.ready_count() - self.confirmable_count;
        if skipped > 0 {
            text += &format!("; {skipped} will be skipped");
        }
        text
    }

    /// Formats the message of an item, prefixed with its type and error.
    pub fn describe_item(&self, item: &ItemOutcome) -> String {
        match self
            .subjects
            .get(&item.requested_id)
            .map(ItemSubject::describe)
        {
            Some(subject) if !subject.is_empty() => format!("{subject}; {}", item.message),
            _ => item.message.clone(),
        }
    }

    pub fn requirements(&self) -> RunRequirements {
        RunRequirements {
            ready_count: self.ready_at_most(),
            ..self.requirements.clone()
        }
    }

    /// The rows of the `plan` report.
    pub fn groups(&self) -> Vec<PlanGroup> {
        let at_least = self.judged_count < self.member_count;
        let mut groups = self.member_groups.clone();

        for (
            ObjectionKey {
                code,
                override_hint,
            },
            (count, _),
        ) in &self.objections
        {
            let group = PlanGroup::new("objection", format!("{code}{override_hint}"), *count);
            groups.push(group.with_lower_bound(at_least));
        }
        for (reason, count) in &self.trial_failures {
            groups.push(PlanGroup::new("objection", reason, *count));
        }
        groups.extend(self.warning_groups());
        groups.push(
            PlanGroup::new("would be done", "", self.ready_count()).with_lower_bound(at_least),
        );

        let samples = self
            .items
            .iter()
            .filter(|item| item.result == ItemResult::Done)
            .take(MAX_SAMPLES);
        for item in samples {
            let text = format!("{}: {}", item.requested_id, item.message);
            groups.push(PlanGroup::new("sample", text, 1));
        }
        groups
    }

    fn warning_groups(&self) -> Vec<PlanGroup> {
        let at_least = self.judged_count < self.member_count;
        let mut groups = Vec::new();
        for ((code, flag), count) in &self.overridden {
            let text = format!("{code}, overridden by {flag}");
            groups.push(PlanGroup::new("warning", text, *count).with_lower_bound(at_least));
        }
        for (text, count) in &self.status_counts {
            groups.push(PlanGroup::new("warning", text, count.unsigned_abs()));
        }
        for (text, count) in &self.common_warnings {
            groups.push(PlanGroup::new("warning", text, *count));
        }
        for (count, text) in self.warnings.top_kinds() {
            groups.push(PlanGroup::new("warning", text, count).with_lower_bound(at_least));
        }
        groups
    }
}

/// Returns the override flags that confirming would grant, or none if they would not make the item
/// ready.
fn flags_granted_by_confirming<F>(
    item: &PlannedItem<F>,
    overrides: &[&'static str],
) -> Vec<&'static str> {
    if item.is_ready(overrides) {
        return Vec::new();
    }

    let flags: Vec<&'static str> = item
        .remaining_objections(overrides)
        .filter(|objection| objection.can_be_confirmed)
        .filter_map(|objection| objection.flag)
        .collect();

    if item.is_ready(&[overrides, &flags].concat()) {
        flags
    } else {
        Vec::new()
    }
}

/// Makes a group of each signature and its count, the most frequent first.
fn signature_groups(counts: impl Iterator<Item = (String, i64)>) -> Vec<PlanGroup> {
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(signature, count)| (Reverse(*count), signature.clone()));
    counts
        .into_iter()
        .map(|(signature, count)| PlanGroup::new("signature", signature, count.unsigned_abs()))
        .collect()
}

/// Groups the members: the total, then by table, reason and type. If `kinds` is empty, the only
/// group is the total, with `member_count` items.
fn group_by_kind(kinds: &MemberKinds, member_count: u64) -> Vec<PlanGroup> {
    const KEYS: [&str; 4] = ["all", "table", "reason", "type"];

    if kinds.is_empty() {
        return vec![PlanGroup::new("all", "", member_count)];
    }

    let mut spans: BTreeMap<(usize, String), GroupSpan> = BTreeMap::new();
    for (kind, span) in kinds {
        let reason = kind
            .failure_reason
            .map(|number| FailureReason::from_i32(number).to_string());
        let message_type = kind.message_type.clone().unwrap_or_default();
        let values = [
            String::new(),
            short_table_name(&kind.source_table),
            reason.unwrap_or_default(),
            message_type,
        ];

        for key in values.into_iter().enumerate() {
            spans.entry(key).or_default().add(*span);
        }
    }

    let mut spans: Vec<((usize, String), GroupSpan)> = spans.into_iter().collect();
    spans.sort_by_key(|((key_index, _), span)| (*key_index, Reverse(span.count)));
    spans
        .into_iter()
        .map(|((key_index, value), span)| PlanGroup {
            span,
            ..PlanGroup::new(KEYS[key_index], value, 0)
        })
        .collect()
}
