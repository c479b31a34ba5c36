//! Assesses a change before it is made: how many items there are, of which kinds, and with which
//! objections.

mod summary;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant as Clock};

use uuid::Uuid;

use super::outcome::{done, malformed, refused};
use super::trial::Trial;
use crate::changes::Subject;
use crate::changes::consent::requirements::Requirements;
use crate::changes::engine::any_verb::{AnyVerb, Forecast, Terms};
use crate::changes::report::FEW;
use crate::changes::report::warnings::Warnings;
use crate::domain::change::{Action, ItemResult, Outcome, Planned};
use crate::domain::failure_reason::FailureReason;
use crate::domain::group_example::Example;
use crate::domain::signature::ErrorGroupKey;
use crate::domain::tables::table_name;
use crate::error::Result;
use crate::output::terminal::Progress;
use crate::store::operator::bulk::{self, Claim, Kinds, Members, Span};
use crate::store::{AuditedTx, ReadTx};

/// The timeout for judging items. After that, counts are reported as "at least".
const TIME_LIMIT: Duration = Duration::from_secs(3);
const PORTION: i64 = 500;
const SAMPLES: usize = 5;

#[derive(Debug, Default)]
pub struct Assessment {
    pub members: u64,
    /// How many members were judged individually.
    pub judged: u64,
    /// The predicted outcomes of all named ids, or of the first portion of a filter's matches.
    pub items: Vec<Outcome>,
    /// All judged items that would not be changed.
    pub refused: Vec<Uuid>,
    /// The dead letters of the judged items that would be changed.
    ready_letters: BTreeSet<Uuid>,
    /// Descriptions by id, if the items are few or were named.
    subjects: BTreeMap<String, Subject>,
    /// The members grouped by table, reason, type and error, with the numbers of streams and canary
    /// messages.
    common: Vec<Group>,
    /// The error text of each signature in `common`.
    errors: BTreeMap<String, String>,
    requirements: Requirements,
    /// The count and an example for each objection code and override hint.
    objections: BTreeMap<(&'static str, String), (u64, Example)>,
    /// Items that had no objection but did not succeed in the trial, counted by reason.
    tried: BTreeMap<String, u64>,
    /// Overridden objections, counted by code and flag.
    overridden: BTreeMap<(&'static str, &'static str), u64>,
    /// What would happen to the dead letters without a replay, with counts.
    statuses: Vec<(String, i64)>,
    /// Warnings that are counted over all members, regardless of objections.
    common_warnings: Vec<(String, u64)>,
    warnings: Warnings,
    /// The override flags that a yes at the prompt grants.
    pub by_a_yes: BTreeSet<&'static str>,
    /// How many items need that yes, and the objections to the first of them.
    with_a_yes: (u64, String),
}

/// Items that have something in common.
#[derive(Clone, Debug)]
pub struct Group {
    pub by: &'static str,
    pub value: String,
    pub span: Span,
    pub at_least: bool,
}

impl Group {
    fn new(by: &'static str, value: impl Into<String>, count: u64) -> Self {
        let count = i64::try_from(count).unwrap_or(i64::MAX);
        Self {
            by,
            value: value.into(),
            span: Span {
                count,
                ..Span::default()
            },
            at_least: false,
        }
    }
}

pub(super) struct JudgeOptions<'a> {
    pub overrides: &'a [&'static str],
    /// The result of the dry run's rolled-back attempt.
    pub trial: &'a Trial,
    /// Whether a prompt about a single item follows, where a yes can override some objections. For
    /// several items, a yes equals `--yes`.
    pub asked: bool,
}

/// Plans a single member, so that the verb resolves its options before they are recorded.
pub(super) async fn resolve(tx: &mut AuditedTx<'_>, verb: &dyn AnyVerb) -> Result<()> {
    let (claim, _) = bulk::page(tx, i32::MIN, 1).await?;
    verb.begin(claim.table);
    verb.forecast(tx, &claim.ids, Terms::default(), &BTreeSet::new(), false)
        .await
        .map(drop)
}

impl Assessment {
    /// Assesses the given ids in a read-only transaction.
    pub(super) async fn of_named(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        ids: &[Uuid],
        not_ids: &[String],
        options: &JudgeOptions<'_>,
        expected: Option<u64>,
    ) -> Result<Self> {
        let mut assessment = Self {
            members: (ids.len() + not_ids.len()) as u64,
            ..Self::default()
        };

        let forecast = verb
            .forecast(
                tx,
                ids,
                Terms {
                    overrides: options.overrides,
                    expected,
                    left_out: &[],
                },
                &BTreeSet::new(),
                true,
            )
            .await?;
        assessment.judge(forecast, options, usize::MAX);
        assessment.count_subjects();
        assessment.judged = assessment.members;
        assessment
            .items
            .extend(not_ids.iter().map(|word| malformed(word)));

        Ok(assessment)
    }

    /// Groups the members of the current operation, and judges as many as the timeout allows.
    pub(super) async fn of_members(
        tx: &mut AuditedTx<'_>,
        verb: &dyn AnyVerb,
        members: &Members,
        canary: usize,
        options: &JudgeOptions<'_>,
        progress: &Progress,
    ) -> Result<Self> {
        let size = bulk::size(tx).await?;
        let seen = bulk::seen(tx, members).await?;
        let count = size.members.unsigned_abs();
        let mut common = grouped(&seen.kinds, count);
        if canary > 0 {
            common.push(Group::new("canary", "", canary as u64));
        }

        common.push(Group::new("streams", "", size.streams.unsigned_abs()));
        let mut signatures: Vec<(String, i64)> = seen
            .signatures
            .into_iter()
            .map(|(signature, count)| (ErrorGroupKey(signature).to_string(), count))
            .collect();
        signatures.sort_by(|a, b| (b.1, &a.0).cmp(&(a.1, &b.0)));

        let signature = |(signature, count): (String, i64)| {
            Group::new("signature", signature, count.unsigned_abs())
        };
        common.extend(signatures.into_iter().map(signature));

        let errors = seen
            .errors
            .into_iter()
            .map(|(signature, error)| (signature.to_string(), error))
            .collect();
        let mut assessment = Self {
            members: count,
            common,
            errors,
            ..Self::default()
        };

        progress.begin(count);
        let begun = Clock::now();
        let mut from = i32::MIN;
        while begun.elapsed() <= TIME_LIMIT {
            let (claim, next) = bulk::page(tx, from, PORTION).await?;
            if claim.ids.is_empty() {
                break;
            }

            from = next;
            verb.begin(claim.table);
            let terms = Terms {
                overrides: options.overrides,
                ..Terms::default()
            };
            let forecast = verb
                .forecast(
                    tx,
                    &claim.ids,
                    terms,
                    &assessment.ready_letters,
                    count <= FEW as u64,
                )
                .await?;
            assessment.judge(forecast, options, PORTION as usize);

            progress.set(assessment.judged);
        }

        if verb.action() == Action::Replay {
            assessment.statuses = bulk::statuses(&seen.kinds, tx.capabilities().recovery());
            let warnings = bulk::warnings(tx).await?.into_iter();
            assessment.common_warnings = warnings
                .map(|(what, count)| (what, count.unsigned_abs()))
                .collect();
        }

        Ok(assessment)
    }

    /// Like [`of_members`](Self::of_members), for matches that were read rather than stored.
    pub(super) async fn of_matches(
        tx: &mut ReadTx<'_>,
        verb: &dyn AnyVerb,
        members: &Members,
        matches: &[Claim],
        options: &JudgeOptions<'_>,
        progress: &Progress,
    ) -> Result<Self> {
        let count = matches.iter().map(|claim| claim.ids.len() as u64).sum();
        let mut assessment = Self {
            members: count,
            common: grouped(&Kinds::new(), count),
            ..Self::default()
        };
        progress.begin(count);

        let begun = Clock::now();
        let portions = matches.iter().flat_map(|claim| {
            claim
                .ids
                .chunks(PORTION as usize)
                .map(|ids| (claim.table, ids))
        });

        for (table, ids) in portions.take_while(|_| begun.elapsed() <= TIME_LIMIT) {
            verb.begin(table);
            let terms = Terms {
                overrides: options.overrides,
                ..Terms::default()
            };
            let forecast = verb
                .forecast(tx, ids, terms, &assessment.ready_letters, true)
                .await?;
            assessment.judge(forecast, options, PORTION as usize);

            progress.set(assessment.judged);
        }

        if assessment.judged == count {
            assessment.count_subjects();
        } else if let Some(kinds) = bulk::kinds_of(tx, members).await? {
            assessment.common = grouped(&kinds, count);
        }

        Ok(assessment)
    }

    /// Counts the matches without judging them, for sessions that cannot write a plan. Returns
    /// `None` for members that cannot be counted this way.
    pub async fn counted(tx: &mut ReadTx<'_>, members: &Members) -> Result<Option<Self>> {
        let common = match (bulk::kinds_of(tx, members).await?, members) {
            (Some(kinds), _) => grouped(&kinds, 0),
            (None, Members::Ids(ids)) => grouped(&Kinds::new(), ids.len() as u64),
            (None, _) => return Ok(None),
        };
        let members = common[0].span.count.unsigned_abs();

        Ok(Some(Self {
            members,
            common,
            ..Self::default()
        }))
    }

    /// Groups named items by type and error, like the members of a plan.
    fn count_subjects(&mut self) {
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
            self.common.extend(
                counts
                    .into_iter()
                    .map(|(value, count)| Group::new(by, value, count)),
            );
        }
    }

    /// Adds a batch of items, and keeps up to `most` outcomes in total.
    fn judge(
        &mut self,
        Forecast { items, subjects }: Forecast,
        options: &JudgeOptions<'_>,
        most: usize,
    ) {
        let JudgeOptions {
            overrides,
            trial,
            asked,
        } = options;
        self.subjects.extend(
            subjects
                .into_iter()
                .map(|(id, subject)| (id.to_string(), subject)),
        );

        for item in &items {
            self.judged += 1;
            let tried = trial.outcome(item.named).filter(|_| item.ready(overrides));
            let granted_by_yes = if *asked {
                granted_by_yes(item, overrides)
            } else {
                Vec::new()
            };
            let mut outcome = match tried {
                Some(tried) => tried.clone(),
                None if item.ready(overrides) || !granted_by_yes.is_empty() => {
                    done(item, item.effect.clone(), serde_json::Value::Null)
                }
                None => refused(item, overrides),
            };

            if !granted_by_yes.is_empty() {
                let against: Vec<String> = item
                    .standing(overrides)
                    .map(|found| found.message.clone())
                    .collect();
                if self.with_a_yes.0 == 0 {
                    self.with_a_yes.1 = against.join("; ");
                }

                self.with_a_yes.0 += 1;
                self.by_a_yes.extend(granted_by_yes);
                outcome.warnings.extend(against);
            }

            if outcome.result == ItemResult::Done {
                self.ready_letters.extend(item.dead_letter_id());

                // An operator who overrides with a flag gets the same explanation as one who is
                // prompted.
                let allowed: Vec<String> = item
                    .overridden(overrides)
                    .map(|found| found.message.clone())
                    .collect();
                self.warnings
                    .add(item.named, item.warnings.iter().chain(&allowed));
                outcome.warnings.extend(allowed);
            }

            if tried.is_some_and(|tried| tried.result != ItemResult::Done) {
                let code = outcome.code.as_deref().unwrap_or_default();
                *self
                    .tried
                    .entry(format!("{code}: {}", outcome.message))
                    .or_default() += 1;
            } else {
                self.requirements.add(item, overrides);
                self.count_objections(item, overrides, *asked);
            }

            self.refused
                .extend((outcome.result != ItemResult::Done).then_some(item.named));
            if self.items.len() < most {
                self.items.push(outcome);
            }
        }
    }

    fn count_objections<F>(&mut self, item: &Planned<F>, overrides: &[&'static str], asked: bool) {
        for objection in &item.objections {
            if let Some(flag) = objection.flag.filter(|flag| overrides.contains(flag)) {
                *self.overridden.entry((objection.code, flag)).or_default() += 1;
            }
        }

        for objection in item.decisive(overrides) {
            let flag = match objection.flag {
                Some(_) if asked && objection.ask => " (allowed if you confirm)".to_owned(),
                Some(flag) => format!(" ({flag} overrides)"),
                None => String::new(),
            };
            let first = || (0, Example::new(&objection.message));
            let (count, example) = self
                .objections
                .entry((objection.code, flag))
                .or_insert_with(first);
            *count += 1;

            example.add(&objection.message);
        }
    }

    /// How many of the judged items would be changed.
    pub fn ready(&self) -> u64 {
        self.requirements.ready
    }

    /// An upper bound, which assumes that every item not yet judged is ready.
    fn ready_at_most(&self) -> u64 {
        self.ready() + self.members - self.judged
    }

    /// The most items that would be changed if the operator says yes.
    pub fn with_a_yes(&self) -> u64 {
        self.ready_at_most() + self.with_a_yes.0
    }

    /// The totals for the prompt: how many items are ready, how many need a yes and why, and how
    /// many stay unchanged.
    pub fn numbers(&self, past: &str) -> String {
        let (allowed, why) = &self.with_a_yes;
        let anyway = self.ready_at_most();
        let left = self.judged - self.ready() - allowed;
        let allowed = match allowed {
            0 => String::new(),
            count => format!("; {count} more if you confirm: {why}"),
        };
        let left = match left {
            0 => String::new(),
            1 => "; 1 will be skipped".to_owned(),
            left => format!("; {left} will be skipped"),
        };

        format!(
            "{} matched, {anyway} can be {past}{allowed}{left}",
            self.members
        )
    }

    /// The message of an item, prefixed with its type and error.
    pub fn describe(&self, item: &Outcome) -> String {
        match self.subjects.get(&item.named).map(Subject::describe) {
            Some(subject) if !subject.is_empty() => format!("{subject}; {}", item.message),
            _ => item.message.clone(),
        }
    }

    pub fn requirements(&self) -> Requirements {
        Requirements {
            ready: self.ready_at_most(),
            ..self.requirements.clone()
        }
    }

    /// The rows of the `plan` report.
    pub fn groups(&self) -> Vec<Group> {
        let at_least = self.judged < self.members;
        let judged = |line: Group| Group { at_least, ..line };
        let mut lines = self.common.clone();
        let objections = self.objections.iter();
        lines.extend(objections.map(|((code, flag), (count, _))| {
            judged(Group::new("objection", format!("{code}{flag}"), *count))
        }));
        lines.extend(
            self.tried
                .iter()
                .map(|(what, count)| Group::new("objection", what.clone(), *count)),
        );
        lines.extend(self.warnings());
        lines.push(judged(Group::new("would be done", "", self.ready())));

        let samples = self
            .items
            .iter()
            .filter(|item| item.result == ItemResult::Done)
            .take(SAMPLES);
        lines.extend(
            samples
                .map(|item| Group::new("sample", format!("{}: {}", item.named, item.message), 1)),
        );

        lines
    }

    fn warnings(&self) -> Vec<Group> {
        let at_least = self.judged < self.members;
        let warning = |what: String, count| Group::new("warning", what, count);
        let overridden = self.overridden.iter();
        let overridden = overridden
            .map(|((code, flag), count)| warning(format!("{code}, overridden by {flag}"), *count));
        let warnings = self
            .warnings
            .counted()
            .map(|(count, what)| warning(what, count));
        let exact = self
            .common_warnings
            .iter()
            .map(|(what, count)| warning(what.clone(), *count));
        let judged: Vec<Group> = warnings.map(|line| Group { at_least, ..line }).collect();
        let statuses = self
            .statuses
            .iter()
            .map(|(what, count)| warning(what.clone(), count.unsigned_abs()));

        overridden
            .map(|line| Group { at_least, ..line })
            .chain(statuses)
            .chain(exact)
            .chain(judged)
            .collect()
    }
}

/// The flags that a yes would grant, if they are enough to make the item ready.
fn granted_by_yes<F>(item: &Planned<F>, overrides: &[&'static str]) -> Vec<&'static str> {
    if item.ready(overrides) {
        return Vec::new();
    }

    let granted_by_yes: Vec<&'static str> = item
        .standing(overrides)
        .filter(|found| found.ask)
        .filter_map(|found| found.flag)
        .collect();

    if item.ready(&[overrides, &granted_by_yes].concat()) {
        granted_by_yes
    } else {
        Vec::new()
    }
}

/// Groups the members: the total, then by table, reason and type. If `kinds` is empty, there is
/// only the total `members`.
fn grouped(kinds: &Kinds, members: u64) -> Vec<Group> {
    if kinds.is_empty() {
        return vec![Group::new("all", "", members)];
    }

    const BY: [&str; 4] = ["all", "table", "reason", "type"];

    let mut spans: BTreeMap<(usize, String), Span> = BTreeMap::new();
    for (kind, span) in kinds {
        let reason = kind
            .failure_reason
            .map(|number| FailureReason::from_i32(number).to_string());
        let message_type = kind.message_type.clone().unwrap_or_default();
        let values = [
            String::new(),
            table_name(&kind.source_table),
            reason.unwrap_or_default(),
            message_type,
        ];

        for key in values.into_iter().enumerate() {
            spans.entry(key).or_default().add(*span);
        }
    }

    let mut spans: Vec<((usize, String), Span)> = spans.into_iter().collect();
    spans.sort_by_key(|((by, _), span)| (*by, Reverse(span.count)));
    spans
        .into_iter()
        .map(|((by, value), span)| Group {
            span,
            ..Group::new(BY[by], value, 0)
        })
        .collect()
}
