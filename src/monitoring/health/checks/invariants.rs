//! Checks for the violations that `invariant check` has recorded. The invariants' queries can be
//! slow, so they are not run here.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::base::duration::format_largest_unit;
use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::domain::check::{CheckState, MeasuredValue};
use crate::domain::finding::{InvariantFinding, OPEN};
use crate::domain::invariant::{Invariant, InvariantQuery, InvariantSeverity, InvariantVerdict};
use crate::domain::saga::aftermath::AFTER_COMPENSATION;
use crate::domain::saga::money::MoneyTotals;
use crate::domain::saga::stuck::PAST_DEADLINE;
use crate::domain::sort_order::TimeOrder;
use crate::error::Result;
use crate::invocation::suggest::quote;
use crate::store::operator::findings::{self, FindingFilter, LastCheck};
use crate::store::service::health::invariants;
use crate::store::{Capabilities, ReadTx};

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::Invariants,
    // Stale results prove nothing. The limit is 25 hours so that a nightly job has time to finish.
    measures: &[
        MeasureDefinition::count(
            "invariants",
            "0",
            "",
            "Open findings, as `invariant check` and `reconcile` have last stored them. Overdue \
             sagas count only in `stuck-sagas`.",
        ),
        MeasureDefinition::count("invariants-critical", "", "0", "Open critical findings."),
        MeasureDefinition::count(
            "invariants-unchecked",
            "0",
            "",
            "Configured invariants that have never been checked.",
        ),
        MeasureDefinition::age(
            "invariants-checked",
            "90000",
            "",
            "The longest time in seconds since an invariant was checked.",
        ),
    ],
    prefetch: |tx, _| vec![findings::last_checks_query(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

/// The default warning threshold of `invariants-checked`.
const MAX_AGE: Duration = Duration::from_secs(90_000);

/// How many of the compensations that have gone wrong a post names.
const MAX_NAMED_LOSSES: usize = 3;

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    tx.capabilities().require_audit_log()?;
    tx.capabilities().forbid_hidden_audit_log()?;
    // `stuck-sagas` counts the overdue sagas.
    let mut last_checks = findings::fetch_last_checks(tx).await?;
    last_checks.retain(|check| !is_of_saga(&check.invariant, PAST_DEADLINE));

    // Don't report UNKNOWN forever for a service that does not use invariants.
    let configured = cache.invariants().unwrap_or_default();
    let is_unused = last_checks
        .iter()
        .all(|check| check.open == 0 && is_checked_by_reconcile(check, configured));
    let was_requested = cache.options.requested_by_name;
    // Someone who has configured an invariant relies on it.
    let unchecked_count = configured
        .iter()
        .filter(|invariant| matches!(invariant.query, InvariantQuery::Configured(_)))
        .filter(|invariant| last_checks.iter().all(|it| it.invariant != invariant.name))
        .count() as i64;
    let unchecked = MeasuredValue::from_count(unchecked_count);
    if is_unused && !was_requested {
        cache.invariant_gaps.unchecked_configured_count = unchecked_count;
        return Ok(describe_unused(unchecked_count));
    }

    let mut coverage = InvariantCoverage::of(cache.invariants()?, &last_checks, tx.capabilities());
    let excuses_some = !was_requested && coverage.gaps.never_checked_count > 0;
    if !was_requested {
        coverage.excuse_never_checked();
    }
    let open_count: i64 = last_checks.iter().map(|check| check.open).sum();
    let critical_count: i64 = last_checks.iter().map(|check| check.critical).sum();
    let now = tx.now();

    let values = [
        coverage.measure_open(open_count),
        coverage.measure_critical(critical_count),
        unchecked,
        coverage.age(now),
    ];
    let age = coverage
        .oldest_check_at
        .and_then(|oldest| now.since(oldest));

    let mut clauses = vec![format!(
        "{} ({critical_count} critical)",
        counted(open_count, "open finding", "open findings")
    )];
    clauses.extend(coverage.gaps.describe());
    let unchecked =
        (unchecked_count > 0 && !was_requested).then(|| describe_unchecked(unchecked_count));
    clauses.extend(unchecked.clone());
    let last_check = age.map(|age| match describe_age(age) {
        text if excuses_some => format!("some {text}, and the others never"),
        text => text,
    });
    clauses.extend(last_check.clone());
    let message = clauses.join(", ");

    // Without findings, the advice below is already about the age.
    let is_age_advised = open_count == 0 && coverage.is_complete();
    cache.invariant_gaps = InvariantGaps {
        unchecked_configured_count: unchecked_count,
        stale_age: age.filter(|age| *age > MAX_AGE && !is_age_advised),
        ..coverage.gaps
    };

    if open_count > 0 {
        let mut reading = CheckReading::new(values, message, "finding list --state open");
        // The check and the built-in invariant have the same name.
        let failed = CheckName::CompensationFailed;
        let is_covered =
            |check: &LastCheck| check.open == 0 || is_of_saga(&check.invariant, failed.into_str());
        reading.covered_by = last_checks.iter().all(is_covered).then_some(failed);
        return advise(tx, cache, reading, &last_checks).await;
    }

    let reading = CheckReading::new(values, message, "invariant check");
    if let Some(unchecked) = unchecked {
        Ok(reading.with_advice(unchecked, None))
    } else if coverage.is_complete() {
        let advice = last_check.unwrap_or_else(|| "no invariant has been checked".to_owned());
        Ok(reading.with_advice(advice, None))
    } else {
        Ok(reading)
    }
}

/// The result for a service on which nobody runs `invariant check`. It has no time of a last check.
fn describe_unused(unchecked_count: i64) -> CheckReading {
    if unchecked_count == 0 {
        return CheckReading::omitted();
    }

    let message = describe_unchecked(unchecked_count);
    let values = [0, 0, unchecked_count].map(MeasuredValue::from_count);
    CheckReading::new(values, message.clone(), "invariant check").with_advice(message, None)
}

fn describe_unchecked(count: i64) -> String {
    counted(
        count,
        "configured invariant has never been checked",
        "configured invariants have never been checked",
    )
}

/// Whether `reconcile` records this check, so that it doesn't show that anyone runs the others.
fn is_checked_by_reconcile(check: &LastCheck, invariants: &[Invariant]) -> bool {
    match invariants.iter().find(|it| it.name == check.invariant) {
        Some(invariant) => invariant.saga.is_some(),
        None => check.invariant.contains(':'),
    }
}

/// Whether `invariant` is the built-in one with this name, of any kind of saga.
fn is_of_saga(invariant: &str, name: &str) -> bool {
    invariant.split_once(':').is_some_and(|(_, it)| it == name)
}

/// Says what to do about the open findings.
async fn advise(
    tx: &mut ReadTx<'_>,
    cache: &mut ServiceCache,
    reading: CheckReading,
    last_checks: &[LastCheck],
) -> Result<CheckReading> {
    let open_count: i64 = last_checks.iter().map(|check| check.open).sum();
    let critical_count: i64 = last_checks.iter().map(|check| check.critical).sum();
    let repeated = find_repeated(tx, cache).await?;
    let repeated_count = repeated.len() as i64;
    let repeated_critical = repeated.iter().filter(|finding| finding.is_critical());
    let has_other_critical = critical_count > repeated_critical.count() as i64;

    let total = counted(open_count, "finding is open", "findings are open");
    let advice = match open_count - repeated_count {
        ..=0 => return Ok(reading),
        count if repeated_count > 0 => {
            let others = counted(count, "other finding is open", "other findings are open");
            format!("{others} ({open_count} in all)")
        }
        _ => total.clone(),
    };

    // Each of these is money that is already lost, so each is news, whatever else is open.
    let losses = fetch_losses(tx, last_checks).await?;
    let Some(newest) = losses.first() else {
        let mut reading = reading.with_advice(advice, None);
        if let Some(advice) = &mut reading.advice {
            let is_lesser = critical_count > 0 && !has_other_critical;
            advice.lesser_state = is_lesser.then_some(CheckState::Warning);
        }
        return Ok(reading);
    };
    let mut headline = summarize_losses(&losses);
    if open_count > losses.len() as i64 {
        headline += &format!(". {total} in all");
    }
    let mut text = Sentences::from_iter(losses.iter().take(MAX_NAMED_LOSSES).map(describe_loss));
    text.extend((losses.len() > MAX_NAMED_LOSSES).then_some("`finding list` has the others."));
    let saga_id = quote(newest.saga_id.as_deref().unwrap_or(&newest.key));
    Ok(reading
        .with_advice(headline.clone(), Some(&format!("saga show {saga_id}")))
        .with_short_command("finding list --state open")
        .with_alert_text(format!("{headline}. {text}"))
        .with_names(losses.iter().map(|finding| finding.key.clone())))
}

/// Fetches the open findings about sagas that have gone on after their compensation, newest first.
async fn fetch_losses(
    tx: &mut ReadTx<'_>,
    last_checks: &[LastCheck],
) -> Result<Vec<InvariantFinding>> {
    const MAX_LOSSES: i64 = 100;

    let violated = last_checks
        .iter()
        .filter(|check| check.open > 0 && is_of_saga(&check.invariant, AFTER_COMPENSATION));
    let filter = FindingFilter {
        services: vec![tx.capabilities().service.clone()],
        invariants: violated.map(|check| check.invariant.clone()).collect(),
        states: vec![OPEN.to_owned()],
        ..FindingFilter::default()
    };
    if filter.invariants.is_empty() {
        return Ok(Vec::new());
    }
    findings::list(tx, &filter, TimeOrder::Newest, None, MAX_LOSSES).await
}

/// Counts the sagas and their money. One saga can have a finding for each of its steps.
fn summarize_losses(losses: &[InvariantFinding]) -> String {
    let sagas = BTreeMap::from_iter(losses.iter().map(|it| (&it.saga_id, &it.details)));
    let mut money = MoneyTotals::default();
    for details in sagas.values() {
        let amount = details["amount"].as_str().and_then(|it| it.parse().ok());
        money.add(amount, details["currency"].as_str());
    }

    let subject = match sagas.len() {
        1 => "a compensated saga needs attention".to_owned(),
        count => format!("{count} compensated sagas need attention"),
    };
    if money.has_amounts() {
        format!("{subject}, with {money} at stake")
    } else {
        subject
    }
}

fn describe_loss(finding: &InvariantFinding) -> String {
    let problem = finding.details["problem"].as_str();
    format!(
        "The {} saga {} was refunded or cancelled, but {}.",
        finding.saga.as_deref().unwrap_or_default(),
        finding.saga_id.as_deref().unwrap_or(&finding.key),
        problem.unwrap_or("has a new problem"),
    )
}

/// Finds the open findings that only repeat what another line says about their sagas.
async fn find_repeated(
    tx: &mut ReadTx<'_>,
    cache: &mut ServiceCache,
) -> Result<Vec<InvariantFinding>> {
    if !cache.options.is_human_readable {
        return Ok(Vec::new());
    }
    let shows_prose = cache.options.shows_prose;
    let reported = match cache.sagas(tx).await {
        Ok(sagas) if shows_prose => sagas.reported(),
        Ok(sagas) => sagas.postponed.clone(),
        Err(_) => BTreeSet::new(),
    };
    if reported.is_empty() {
        return Ok(Vec::new());
    }

    let services = [tx.capabilities().service.clone()];
    let ids = Vec::from_iter(reported.iter().map(|(_, id)| id.clone()));
    let mut found = findings::look_up(tx, &services, &[], &ids).await?;
    found.retain(|finding| finding.is_open() && finding.follows_from(&reported));
    found.retain(|finding| !finding.is_past_deadline());
    Ok(found)
}

fn describe_age(age: Duration) -> String {
    format!(
        "invariants were last checked {} ago",
        format_largest_unit(age)
    )
}

/// The invariants that could be violated without anyone knowing.
#[derive(Clone, Copy, Debug, Default)]
pub struct InvariantGaps {
    never_checked_count: usize,
    /// These make the check itself fail, so [`describe`](Self::describe) leaves them out.
    unchecked_configured_count: i64,
    /// The number of invariants whose last check had no result.
    unknown_count: usize,
    /// The age of the oldest check, if it is too old to prove anything.
    stale_age: Option<Duration>,
}

impl InvariantGaps {
    /// The number of invariants that have no result at all.
    pub fn unchecked_count(self) -> usize {
        self.never_checked_count + self.unchecked_configured_count as usize + self.unknown_count
    }

    pub fn describe_unchecked_configured(self) -> Option<String> {
        let count = self.unchecked_configured_count;
        (count > 0).then(|| describe_unchecked(count))
    }

    /// Describes each gap in a phrase. The status line has these too, so a monitor may match them.
    pub fn describe(self) -> Vec<String> {
        let mut phrases = Vec::new();
        if self.never_checked_count > 0 {
            phrases.push(counted(
                self.never_checked_count,
                "invariant has never been checked",
                "invariants have never been checked",
            ));
        }
        if self.unknown_count > 0 {
            let invariants = counted(self.unknown_count, "invariant", "invariants");
            phrases.push(format!("{invariants} could not be checked"));
        }
        phrases.extend(self.stale_age.map(describe_age));
        phrases
    }
}

/// How well the recorded checks cover the invariants that apply to a service.
#[derive(Default)]
struct InvariantCoverage {
    gaps: InvariantGaps,
    has_unchecked_critical: bool,
    has_unknown_critical: bool,
    oldest_check_at: Option<Instant>,
}

impl InvariantCoverage {
    fn of(all: &[Invariant], last_checks: &[LastCheck], capabilities: &Capabilities) -> Self {
        let mut coverage = Self::default();
        for invariant in all {
            let applies = match invariant.query {
                InvariantQuery::BuiltIn(built_in) => invariants::applies(built_in, capabilities),
                InvariantQuery::Configured(_) => true,
            };
            if applies {
                let last_check = last_checks
                    .iter()
                    .find(|check| check.invariant == invariant.name);
                coverage.add(invariant, last_check);
            }
        }
        coverage
    }

    fn add(&mut self, invariant: &Invariant, last_check: Option<&LastCheck>) {
        let is_critical = invariant.severity == InvariantSeverity::Critical;
        let Some(check) = last_check else {
            self.gaps.never_checked_count += 1;
            self.has_unchecked_critical |= is_critical;
            return;
        };

        if check.verdict == InvariantVerdict::Unknown.name() {
            self.gaps.unknown_count += 1;
            self.has_unknown_critical |= is_critical;
        }
        if self
            .oldest_check_at
            .is_none_or(|oldest| check.checked_at < oldest)
        {
            self.oldest_check_at = Some(check.checked_at);
        }
    }

    /// Nobody has asked for the built-in ones, and the configured ones have a measure of their own.
    fn excuse_never_checked(&mut self) {
        self.gaps.never_checked_count = 0;
        self.has_unchecked_critical = false;
    }

    fn is_complete(&self) -> bool {
        self.gaps.never_checked_count == 0 && self.gaps.unknown_count == 0
    }

    /// An unchecked invariant may be violated too, so the count is then a lower bound.
    fn measure_open(&self, count: i64) -> MeasuredValue {
        MeasuredValue::of_search(count, self.is_complete())
    }

    fn measure_critical(&self, count: i64) -> MeasuredValue {
        let is_complete = !self.has_unchecked_critical && !self.has_unknown_critical;
        MeasuredValue::of_search(count, is_complete)
    }

    /// The age of the oldest check in whole seconds.
    fn age(&self, now: Instant) -> MeasuredValue {
        match self.oldest_check_at.and_then(|oldest| now.since(oldest)) {
            Some(age) => MeasuredValue::Known(age.as_secs_f64().floor()),
            None => MeasuredValue::Unknown,
        }
    }
}
