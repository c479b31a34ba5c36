//! What a change would do, before it does anything: how many items, of what kinds, and what stands against them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant as Clock};

use uuid::Uuid;

use super::needed::Needed;
use super::outcome::{done, malformed, refused};
use super::report::FEW;
use super::told::Told;
use super::trial::Trial;
use super::{Chosen, Subject, Verb};
use crate::domain::change::{Action, ItemResult, Outcome, Planned};
use crate::domain::failure_reason::FailureReason;
use crate::domain::tables::table_name;
use crate::domain::tools::text::truncate_width;
use crate::error::Result;
use crate::store::record::bulk::{self, Kinds, Members, Span};
use crate::store::{AuditedTx, ReadTx};
use crate::ui::Progress;

/// How long items are judged before it says "at least".
const JUDGING: Duration = Duration::from_secs(3);
/// Items judged at once.
const PORTION: i64 = 500;
/// Values that are told of what items are counted by.
const ALIKE: usize = 3;
/// Kinds of errors that are told, each on a line.
const ERRORS: usize = 5;
/// How wide an error is told.
const ERROR_WIDTH: usize = 120;
/// Items shown as samples.
const SAMPLES: usize = 5;

/// What was seen of the items of a change.
#[derive(Debug, Default)]
pub(super) struct View {
    /// How many there are.
    pub members: u64,
    /// How many of them were looked at one by one.
    pub judged: u64,
    /// What would become of these: of ids all, and of what a filter found the first portion.
    pub items: Vec<Outcome>,
    /// What the items are, by their ids, where they are few or were named.
    subjects: BTreeMap<String, Subject>,
    /// What all of them have in common.
    common: Vec<Line>,
    /// The error text of each signature in `common`.
    errors: BTreeMap<String, String>,
    needed: Needed,
    /// What stands against items, with the flag that helps, how many these are, and what is said of the first.
    objections: BTreeMap<(&'static str, String), (u64, String)>,
    /// What became of items in a trial against which nothing stood.
    tried: BTreeMap<String, u64>,
    /// What stood against items before a flag was given.
    overridden: BTreeMap<(&'static str, &'static str), u64>,
    /// What is to be known of all, whatever stands against single ones.
    common_warnings: Vec<(String, u64)>,
    told: Told,
    /// What a yes allows besides, how many items that lets be done, and what else stands against the first of them.
    pub by_a_yes: BTreeSet<&'static str>,
    with_a_yes: (u64, String),
}

/// Items that have something in common.
#[derive(Clone, Debug)]
pub(super) struct Line {
    pub by: &'static str,
    pub value: String,
    pub span: Span,
    pub at_least: bool,
}

impl Line {
    fn new(by: &'static str, value: impl Into<String>, count: u64) -> Self {
        let count = i64::try_from(count).unwrap_or(i64::MAX);
        Self { by, value: value.into(), span: Span { count, ..Span::default() }, at_least: false }
    }
}

/// How items are judged.
pub(super) struct Judging<'a> {
    /// The override flags that were given.
    pub given: &'a [&'static str],
    /// What came of it when a dry run tried it.
    pub trial: &'a Trial,
    /// Whether somebody is asked next about a single item, whose yes allows what needs no more than that. Of several items a yes does
    /// what `--yes` does.
    pub asked: bool,
}

/// Has the verb plan one member, by which it learns what its options come to.
pub(super) async fn resolve<V: Verb>(tx: &mut AuditedTx<'_>, verb: &V) -> Result<()> {
    let (claim, _) = bulk::page(tx, i32::MIN, 1).await?;
    verb.begin(claim.table);
    verb.plan(tx, &claim.ids).await.map(drop)
}

impl View {
    /// Looks at what ids name, in a transaction that only reads.
    ///
    /// # Errors
    /// What the verb runs into.
    pub async fn of_named<V: Verb>(
        tx: &mut ReadTx<'_>,
        verb: &V,
        (ids, chosen): (&[Uuid], &Chosen),
        judging: &Judging<'_>,
        object: impl FnOnce(&mut [Planned<V::Facts>]),
    ) -> Result<Self> {
        let mut view = Self { members: (ids.len() + chosen.malformed.len()) as u64, ..Self::default() };
        let mut planned = verb.plan(tx, ids).await?;
        view.learn(verb.subjects(tx, &planned).await?);
        object(&mut planned);
        view.judge(verb, planned, judging, usize::MAX);
        view.count_subjects();
        view.judged = view.members;
        view.items.extend(chosen.malformed.iter().map(|word| malformed(word)));
        Ok(view)
    }

    /// Looks at the members of the transaction's operation, and has the verb judge as many as the time allows.
    ///
    /// # Errors
    /// What the verb runs into.
    pub async fn of_members<V: Verb>(
        tx: &mut AuditedTx<'_>,
        verb: &V,
        (members, canary): (&Members, usize),
        judging: &Judging<'_>,
        progress: &Progress,
    ) -> Result<Self> {
        let size = bulk::size(tx).await?;
        let seen = bulk::seen(tx, members).await?;
        let count = size.members.unsigned_abs();
        let mut common = grouped(&seen.kinds, count);
        if canary > 0 {
            common.push(Line::new("canary", "", canary as u64));
        }
        common.push(Line::new("streams", "", size.streams.unsigned_abs()));
        let name =
            |signature: Option<_>| signature.map_or_else(|| "none".to_owned(), |found| format!("{found}"));
        let mut signatures: Vec<(String, i64)> =
            seen.signatures.into_iter().map(|(signature, count)| (name(signature), count)).collect();
        signatures.sort_by(|a, b| (b.1, &a.0).cmp(&(a.1, &b.0)));
        let signature =
            |(signature, count): (String, i64)| Line::new("signature", signature, count.unsigned_abs());
        common.extend(signatures.into_iter().map(signature));

        let errors =
            seen.errors.into_iter().map(|(signature, error)| (signature.to_string(), error)).collect();
        let mut view = Self { members: count, common, errors, ..Self::default() };
        progress.begin(count);
        let (begun, mut from) = (Clock::now(), i32::MIN);
        while begun.elapsed() <= JUDGING {
            let (claim, next) = bulk::page(tx, from, PORTION).await?;
            if claim.ids.is_empty() {
                break;
            }
            from = next;
            verb.begin(claim.table);
            let planned = verb.plan(tx, &claim.ids).await?;
            if count <= FEW as u64 {
                view.learn(verb.subjects(tx, &planned).await?);
            }
            view.judge(verb, planned, judging, PORTION as usize);
            progress.set(view.judged);
        }
        if verb.action() == Action::Replay {
            let warnings = bulk::warnings(tx, &seen.kinds).await?.into_iter();
            view.common_warnings = warnings.map(|(what, count)| (what, count.unsigned_abs())).collect();
        }
        Ok(view)
    }

    /// What a filter finds, for whoever may not even note it: counted, and not judged.
    ///
    /// # Errors
    /// What the database runs into.
    pub async fn counted(tx: &mut ReadTx<'_>, members: &Members) -> Result<Option<Self>> {
        let common = match (bulk::kinds_of(tx, members).await?, members) {
            (Some(kinds), _) => grouped(&kinds, 0),
            (None, Members::Ids(ids)) => grouped(&Kinds::new(), ids.len() as u64),
            (None, _) => return Ok(None),
        };
        let members = common[0].span.count.unsigned_abs();
        Ok(Some(Self { members, common, ..Self::default() }))
    }

    fn learn(&mut self, subjects: BTreeMap<Uuid, Subject>) {
        self.subjects.extend(subjects.into_iter().map(|(id, subject)| (id.to_string(), subject)));
    }

    /// Counts what ids name by type and error, as the members of a plan are counted.
    fn count_subjects(&mut self) {
        let (mut types, mut signatures) = (BTreeMap::new(), BTreeMap::new());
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
            self.common.extend(counts.into_iter().map(|(value, count)| Line::new(by, value, count)));
        }
    }

    /// Learns of more items, and keeps what would become of at most so many.
    fn judge<V: Verb>(
        &mut self,
        verb: &V,
        mut planned: Vec<Planned<V::Facts>>,
        judging: &Judging<'_>,
        most: usize,
    ) {
        let Judging { given, trial, asked } = judging;
        verb.together(&mut planned, given);
        for item in &planned {
            self.judged += 1;
            let tried = trial.outcome(item.named).filter(|_| item.ready(given));
            let asks = if *asked { asks(item, given) } else { Vec::new() };
            let mut outcome = match tried {
                Some(tried) => tried.clone(),
                None if item.ready(given) || !asks.is_empty() => {
                    done(item, item.effect.clone(), serde_json::Value::Null)
                }
                None => refused(item, given),
            };
            if !asks.is_empty() {
                let against: Vec<String> = item.standing(given).map(|found| found.message.clone()).collect();
                if self.with_a_yes.0 == 0 {
                    self.with_a_yes.1 = against.join("; ");
                }
                self.with_a_yes.0 += 1;
                self.by_a_yes.extend(asks);
                outcome.warnings.extend(against);
            }
            if outcome.result == ItemResult::Done {
                // Whoever allows it beforehand is told what that means, as is whoever is asked.
                let allowed: Vec<String> =
                    item.overridden(given).map(|found| found.message.clone()).collect();
                self.told.hear(item.named, item.warnings.iter().chain(&allowed));
                outcome.warnings.extend(allowed);
            }
            if tried.is_some_and(|tried| tried.result != ItemResult::Done) {
                let code = outcome.code.as_deref().unwrap_or_default();
                *self.tried.entry(format!("{code}: {}", outcome.message)).or_default() += 1;
            } else {
                self.needed.look(item, given);
                self.look_at_objections(item, given, *asked);
            }
            if self.items.len() < most {
                self.items.push(outcome);
            }
        }
    }

    fn look_at_objections<F>(&mut self, item: &Planned<F>, given: &[&'static str], asked: bool) {
        for objection in &item.objections {
            if let Some(flag) = objection.flag.filter(|flag| given.contains(flag)) {
                *self.overridden.entry((objection.code, flag)).or_default() += 1;
            }
        }
        for objection in item.decisive(given) {
            let flag = match objection.flag {
                Some(_) if asked && objection.ask => " (a yes allows it)".to_owned(),
                Some(flag) => format!(" ({flag} overrides)"),
                None => String::new(),
            };
            let first = || (0, objection.message.clone());
            self.objections.entry((objection.code, flag)).or_insert_with(first).0 += 1;
        }
    }

    /// Of those that were looked at, how many would be done.
    pub fn ready(&self) -> u64 {
        self.needed.ready
    }

    /// How many would be done, as far as was looked; what was not looked at may be done.
    fn ready_at_most(&self) -> u64 {
        self.ready() + self.members - self.judged
    }

    /// How many are done once somebody says yes.
    pub fn with_a_yes(&self) -> u64 {
        self.ready_at_most() + self.with_a_yes.0
    }

    /// What somebody is asked about, in numbers that add up to all items: how many are done anyway, how many only by a yes and why,
    /// and how many stay as they are.
    pub fn numbers(&self, past: &str) -> String {
        let (allowed, why) = &self.with_a_yes;
        let anyway = self.ready_at_most();
        let left = self.judged - self.ready() - allowed;
        let allowed = match allowed {
            0 => String::new(),
            count => format!("; {count} more only if you say yes: {why}"),
        };
        let left = match left {
            0 => String::new(),
            1 => "; 1 stays as it is".to_owned(),
            left => format!("; {left} stay as they are"),
        };
        format!("{} matched, {anyway} can be {past}{allowed}{left}", self.members)
    }

    /// What stands against items, each with how many these are; one may be among several.
    pub fn against(&self) -> impl Iterator<Item = String> {
        let objections = self.objections.iter();
        let objections = objections.map(|((_, flag), (count, message))| (*count, format!("{message}{flag}")));
        let tried = self.tried.iter().map(|(what, count)| (*count, what.clone()));
        objections.chain(tried).map(|(count, what)| match count {
            1 => format!("1 item: {what}"),
            _ => format!("{count} items, for example: {what}"),
        })
    }

    /// What items have in common, a line for each thing that they are counted by, the most frequent first.
    pub fn common(&self) -> Vec<String> {
        let mut lines: Vec<(&str, Vec<String>, usize)> = Vec::new();
        let mut errors: Vec<String> = Vec::new();
        for Line { by, value, span, .. } in self.common.iter().filter(|line| line.by != "all") {
            // Of the name of a type, without its assembly.
            let value = match self.errors.get(value) {
                Some(error) if *by == "signature" => {
                    errors.push(format!(
                        "error: {} {} ({value})",
                        span.count,
                        truncate_width(error, ERROR_WIDTH)
                    ));
                    continue;
                }
                _ => value.split(',').next().unwrap_or_default(),
            };
            let told =
                if value.is_empty() { span.count.to_string() } else { format!("{} {value}", span.count) };
            match lines.last_mut().filter(|(last, ..)| last == by) {
                Some((_, values, _)) if values.len() < ALIKE => values.push(told),
                Some((.., more)) => *more += 1,
                None => lines.push((by, vec![told], 0)),
            }
        }
        let line = |(by, values, more): (&str, Vec<String>, usize)| {
            let more = match more {
                0 => String::new(),
                1 => ", 1 other".to_owned(),
                more => format!(", {more} others"),
            };
            format!("{by}: {}{more}", values.join(", "))
        };
        let more = errors.len().saturating_sub(ERRORS);
        errors.truncate(ERRORS);
        errors.extend((more > 0).then(|| format!("error: {more} more kinds")));
        lines.into_iter().map(line).chain(errors).collect()
    }

    /// What is said of an item, with what it is before that, for people.
    pub fn told(&self, item: &Outcome) -> String {
        match self.subjects.get(&item.named).map(Subject::told) {
            Some(subject) if !subject.is_empty() => format!("{subject}; {}", item.message),
            _ => item.message.clone(),
        }
    }

    /// What the real run of a dry one would need.
    pub fn needed(&self) -> Needed {
        Needed { ready: self.ready_at_most(), ..self.needed.clone() }
    }

    /// All that was seen, by what items have in common.
    pub fn lines(&self) -> Vec<Line> {
        let at_least = self.judged < self.members;
        let judged = |line: Line| Line { at_least, ..line };
        let mut lines = self.common.clone();
        let objections = self.objections.iter();
        lines.extend(objections.map(|((code, flag), (count, _))| {
            judged(Line::new("objection", format!("{code}{flag}"), *count))
        }));
        lines.extend(self.tried.iter().map(|(what, count)| Line::new("objection", what.clone(), *count)));
        lines.extend(self.warnings());
        lines.push(judged(Line::new("would be done", "", self.ready())));
        let samples = self.items.iter().filter(|item| item.result == ItemResult::Done).take(SAMPLES);
        lines.extend(samples.map(|item| Line::new("sample", format!("{}: {}", item.named, item.message), 1)));
        lines
    }

    /// What is to be known of the items.
    pub fn warnings(&self) -> Vec<Line> {
        let at_least = self.judged < self.members;
        let warning = |what: String, count| Line::new("warning", what, count);
        let overridden = self.overridden.iter();
        let overridden =
            overridden.map(|((code, flag), count)| warning(format!("{code}, and {flag} was given"), *count));
        let told = self.told.counted().map(|(count, what)| warning(what.to_owned(), count));
        let exact = self.common_warnings.iter().map(|(what, count)| warning(what.clone(), *count));
        let judged: Vec<Line> = told.map(|line| Line { at_least, ..line }).collect();
        overridden.map(|line| Line { at_least, ..line }).chain(exact).chain(judged).collect()
    }
}

/// The flags that a yes stands for, where they are all that an item lacks.
fn asks<F>(item: &Planned<F>, given: &[&'static str]) -> Vec<&'static str> {
    if item.ready(given) {
        return Vec::new();
    }
    let asks: Vec<&'static str> =
        item.standing(given).filter(|found| found.ask).filter_map(|found| found.flag).collect();
    if item.ready(&[given, &asks].concat()) { asks } else { Vec::new() }
}

/// What members have in common, as lines: all of them, `members` where nothing is known of them, and then by table, reason
/// and type.
fn grouped(kinds: &Kinds, members: u64) -> Vec<Line> {
    if kinds.is_empty() {
        return vec![Line::new("all", "", members)];
    }
    const BY: [&str; 4] = ["all", "table", "reason", "type"];
    let mut spans: BTreeMap<(usize, String), Span> = BTreeMap::new();
    for (kind, span) in kinds {
        let reason = kind.failure_reason.map(|number| FailureReason::from_i32(number).to_string());
        let message_type = kind.message_type.clone().unwrap_or_default();
        let values =
            [String::new(), table_name(&kind.source_table), reason.unwrap_or_default(), message_type];
        for key in values.into_iter().enumerate() {
            spans.entry(key).or_default().add(*span);
        }
    }
    let mut spans: Vec<((usize, String), Span)> = spans.into_iter().collect();
    spans.sort_by_key(|((by, _), span)| (*by, Reverse(span.count)));
    spans.into_iter().map(|((by, value), span)| Line { span, ..Line::new(BY[by], value, 0) }).collect()
}
