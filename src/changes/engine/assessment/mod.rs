//! Assesses a change before it is made: how many items there are, of which kinds, and with which
//! objections.
//!
//! The *members* of a change are all its selected items. To *judge* a member is to plan it
//! individually and predict its outcome, which is too slow to do for every member of a large
//! change.

mod groups;
mod offer;
mod remaining;
mod summary;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use uuid::Uuid;

pub use self::groups::PlanGroup;
use self::groups::{group_by_kind, signature_groups};
pub use self::offer::RiskOffer;
use super::outcome::{done, malformed, refused};
use super::trial::TrialRun;
use crate::changes::ItemSubject;
use crate::changes::consent::requirements::RunRequirements;
use crate::changes::engine::any_verb::{AnyVerb, BatchForecast, BatchTerms, ForecastState};
use crate::changes::report::MAX_LISTED_ITEMS;
use crate::changes::report::warnings::ItemWarnings;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::group_example::GroupExample;
use crate::domain::signature::ErrorGroupKey;
use crate::error::Result;
use crate::output::terminal::ProgressIndicator;
use crate::store::operator::bulk::{self, MemberList};
use crate::store::{AuditedTx, ReadTx};

/// The timeout for judging items. After that, counts are reported as "at least".
const JUDGING_TIMEOUT: Duration = Duration::from_secs(3);
/// How many items are judged at once.
const BATCH_SIZE: usize = 500;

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
    forecast: ForecastState,
    /// Descriptions by id, if the items are few or were named.
    pub subjects: BTreeMap<String, ItemSubject>,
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
    /// The items that the operator can include at the prompt.
    pub offer: RiskOffer,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct ObjectionKey {
    code: &'static str,
    /// The flag that overrides the objection, if one does.
    flag: Option<&'static str>,
}

pub(super) struct JudgeOptions<'a> {
    pub overrides: &'a [&'static str],
    /// The result of the dry run's rolled-back attempt.
    pub trial: &'a TrialRun,
    /// Whether a prompt follows, at which the operator can accept a risk.
    pub will_prompt: bool,
}

impl JudgeOptions<'_> {
    fn first_forecast(&self, with_subjects: bool) -> ForecastState {
        ForecastState {
            will_prompt: self.will_prompt,
            with_subjects,
            ..ForecastState::default()
        }
    }

    fn terms(&self) -> BatchTerms<'_> {
        BatchTerms {
            overrides: self.overrides,
            ..BatchTerms::default()
        }
    }
}

/// Plans a single member, so that the verb resolves its options before they are recorded.
pub(super) async fn resolve_options(tx: &mut AuditedTx<'_>, verb: &dyn AnyVerb) -> Result<()> {
    let claim = bulk::fetch_first_member(tx).await?;

    let state = ForecastState::default();
    verb.forecast(tx, &claim.ids, claim.table, BatchTerms::default(), &state)
        .await?;
    Ok(())
}

impl Assessment {
    /// Predicts what a prompt would offer for these ids, without locking or writing anything.
    pub async fn predict(tx: &mut ReadTx<'_>, verb: &dyn AnyVerb, ids: &[Uuid]) -> Result<Self> {
        let options = JudgeOptions {
            overrides: &verb.overrides(),
            trial: &TrialRun::default(),
            will_prompt: true,
        };
        Self::for_ids(tx, verb, ids, &[], &options, None).await
    }

    /// Assesses the given ids in a read-only transaction.
    pub(super) async fn for_ids(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        ids: &[Uuid],
        malformed_ids: &[String],
        options: &JudgeOptions<'_>,
        expected: Option<u64>,
    ) -> Result<Self> {
        let with_subjects = true;
        let mut assessment = Self {
            member_count: (ids.len() + malformed_ids.len()) as u64,
            forecast: options.first_forecast(with_subjects),
            ..Self::default()
        };

        let terms = BatchTerms {
            expected_count: expected,
            ..options.terms()
        };
        let forecast = verb
            .forecast(tx, ids, None, terms, &assessment.forecast)
            .await?;
        assessment.judge_batch(forecast, options, usize::MAX);
        assessment.group_subjects();

        assessment.judged_count = assessment.member_count;
        for argument in malformed_ids {
            assessment.items.push(malformed(argument));
        }

        Ok(assessment)
    }

    /// Groups the members of a change, and judges as many as the timeout allows. `canary_size` of
    /// them run first.
    pub(super) async fn for_members(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        members: &MemberList,
        canary_size: usize,
        options: &JudgeOptions<'_>,
        progress: &ProgressIndicator,
    ) -> Result<Self> {
        let mut assessment = Self::from_groups(tx, verb.action(), members, canary_size).await?;
        assessment
            .judge_members(tx, members, verb, options, progress)
            .await?;

        if verb.action() == ChangeAction::Replay {
            assessment.common_warnings = bulk::fetch_warnings(tx, members)
                .await?
                .into_iter()
                .map(|(text, count)| (text, count.unsigned_abs()))
                .collect();
        }

        Ok(assessment)
    }

    /// Groups the members of a change without judging them.
    pub(super) async fn from_groups(
        tx: &mut ReadTx<'_>,
        action: ChangeAction,
        members: &MemberList,
        canary_size: usize,
    ) -> Result<Self> {
        let summary = bulk::summarize(tx, members).await?;

        let mut groups = group_by_kind(&summary.kinds, members.count());
        if canary_size > 0 {
            groups.push(PlanGroup::new("canary", "", canary_size as u64));
        }
        groups.push(PlanGroup::new("streams", "", members.stream_count));
        let signatures = summary
            .signatures
            .into_iter()
            .map(|(signature, count)| (ErrorGroupKey(signature).to_string(), count));
        groups.extend(signature_groups(signatures));

        let errors = summary
            .errors
            .into_iter()
            .map(|(signature, error)| (signature.to_string(), error))
            .collect();
        let status_counts = if action == ChangeAction::Replay {
            bulk::status_warnings(&summary.kinds, tx.capabilities().recovery_rules())
        } else {
            Vec::new()
        };

        Ok(Self {
            member_count: members.count(),
            member_groups: groups,
            errors,
            status_counts,
            ..Self::default()
        })
    }

    /// Judges the members in batches, until the timeout.
    async fn judge_members(
        &mut self,
        tx: &mut ReadTx<'_>,
        members: &MemberList,
        verb: &dyn AnyVerb,
        options: &JudgeOptions<'_>,
        progress: &ProgressIndicator,
    ) -> Result<()> {
        let with_subjects = self.member_count <= MAX_LISTED_ITEMS as u64;
        self.forecast = options.first_forecast(with_subjects);
        progress.begin(self.member_count);

        let started_at = Instant::now();
        for claim in &members.claims {
            for ids in claim.ids.chunks(BATCH_SIZE) {
                if started_at.elapsed() > JUDGING_TIMEOUT {
                    return Ok(());
                }

                let forecast = verb
                    .forecast(tx, ids, claim.table, options.terms(), &self.forecast)
                    .await?;
                self.judge_batch(forecast, options, BATCH_SIZE);
                progress.set_position(self.judged_count);
            }
        }
        Ok(())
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

        self.offer.flags.extend(forecast.offered_flags);

        for item in &forecast.items {
            let outcome = match forecast.confirmable.get(&item.requested_id) {
                Some(&happens_anyway_at) => {
                    self.offer.add(item.requested_id, happens_anyway_at);
                    self.predict_done(item, options)
                }
                None => self.judge_item(item, options),
            };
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
        if is_ready
            && let Some(failure) = options.trial.outcome(item.requested_id)
            && failure.result != ItemResult::Done
        {
            let code = failure.code.as_deref().unwrap_or_default();
            let reason = format!("{code}: {}", failure.message);
            *self.trial_failures.entry(reason).or_default() += 1;
            return failure.clone();
        }

        self.requirements.add(item, overrides);
        self.count_objections(item, overrides);
        if !is_ready {
            return refused(item, overrides);
        }

        self.forecast.ready_ids.extend(item.dead_letter_id());
        self.predict_done(item, options)
    }

    /// Predicts the outcome of an item that would be changed, and counts its warnings.
    fn predict_done(&mut self, item: &PlannedItem<()>, options: &JudgeOptions<'_>) -> ItemOutcome {
        self.forecast
            .ready_if_confirmed
            .extend(item.dead_letter_id());

        // An operator who overrides an objection with a flag is still told about it.
        let overridden: Vec<String> = item
            .overridden_objections(options.overrides)
            .map(|objection| objection.message.clone())
            .collect();
        self.warnings
            .add(item.requested_id, item.warnings.iter().chain(&overridden));

        let mut outcome = match options.trial.outcome(item.requested_id) {
            Some(trial_outcome) => trial_outcome.clone(),
            None => done(item, item.effect.clone(), serde_json::Value::Null),
        };
        outcome.warnings.extend(overridden);
        outcome
    }

    fn count_objections<F>(&mut self, item: &PlannedItem<F>, overrides: &[&'static str]) {
        for objection in &item.objections {
            if let Some(flag) = objection.overridden_by(overrides) {
                *self.overridden.entry((objection.code, flag)).or_default() += 1;
            }
        }

        for objection in item.decisive_objections(overrides) {
            // The prompt deals with this one, so something else keeps the item out.
            if objection.can_be_confirmed() && self.forecast.will_prompt {
                continue;
            }

            let key = ObjectionKey {
                code: objection.code,
                flag: objection.flag,
            };
            let explanation = objection.explain().to_string();
            let (count, example) = self
                .objections
                .entry(key)
                .or_insert_with(|| (0, GroupExample::new(&explanation)));
            *count += 1;
            example.add(&explanation);
        }
    }

    /// How many of the judged items would be changed.
    pub fn ready_count(&self) -> u64 {
        self.requirements.ready_count
    }

    /// An upper bound for the number of changed items, which assumes that unjudged items are ready.
    pub fn ready_at_most(&self) -> u64 {
        self.ready_count() + self.member_count - self.judged_count
    }

    /// An upper bound for the number of changed items if the operator confirms at the prompt.
    pub fn ready_if_confirmed(&self) -> u64 {
        self.ready_at_most() + self.offer.count
    }

    /// How many of the judged items stay unchanged, whatever the operator answers.
    pub fn skipped_count(&self) -> u64 {
        self.judged_count - self.ready_count() - self.offer.count
    }

    pub fn is_fully_judged(&self) -> bool {
        self.judged_count == self.member_count
    }

    pub fn requirements(&self) -> RunRequirements {
        RunRequirements {
            ready_count: self.ready_at_most(),
            ..self.requirements.clone()
        }
    }
}
