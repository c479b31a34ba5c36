//! Checks for the violations that `invariant check` has recorded. The invariants' queries can be
//! slow, so they are not run here.

use std::time::Duration;

use super::{CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::base::duration::format_largest_unit;
use crate::base::instant::Instant;
use crate::domain::check::MeasuredValue;
use crate::domain::invariant::{Invariant, InvariantQuery, InvariantSeverity, InvariantVerdict};
use crate::error::Result;
use crate::store::operator::findings::{self, LastCheck};
use crate::store::service::health::invariants;
use crate::store::{Capabilities, ReadTx};

pub(in crate::health) const CHECK: HealthCheck = HealthCheck {
    name: "invariants",
    // Stale results prove nothing. The limit is 25 hours so that a nightly job has time to finish.
    measures: &[
        MeasureDefinition::count(
            "invariants",
            "0",
            "",
            "Open findings, as `invariant check` has last stored them.",
        ),
        MeasureDefinition::count("invariants-critical", "", "0", "Open critical findings."),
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

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    tx.capabilities().require_findings()?;
    tx.capabilities().forbid_hidden_audit_log()?;
    let last_checks = findings::fetch_last_checks(tx).await?;

    // Don't report UNKNOWN forever for a service that does not use invariants.
    if last_checks.is_empty() && !cache.options.requested_by_name {
        // Someone who configured an invariant relies on it, so people are still told.
        let configured = cache.invariants().unwrap_or_default();
        let is_configured =
            |invariant: &Invariant| matches!(invariant.query, InvariantQuery::Configured(_));
        if configured.iter().any(is_configured) {
            cache.invariant_gaps = InvariantCoverage::of(configured, &[], tx.capabilities()).gaps;
        }
        return Ok(CheckReading::omitted());
    }

    let coverage = InvariantCoverage::of(cache.invariants()?, &last_checks, tx.capabilities());
    let open_count: i64 = last_checks.iter().map(|check| check.open).sum();
    let critical_count: i64 = last_checks.iter().map(|check| check.critical).sum();
    let now = tx.now();

    // An unchecked invariant may be violated too, so the count is then a lower bound.
    let open_findings = if coverage.is_complete() {
        MeasuredValue::from_count(open_count)
    } else {
        MeasuredValue::at_least(open_count)
    };
    let critical_findings = if coverage.misses_critical {
        MeasuredValue::at_least(critical_count)
    } else {
        MeasuredValue::from_count(critical_count)
    };
    let values = [open_findings, critical_findings, coverage.age(now)];
    let age = coverage
        .oldest_check_at
        .and_then(|oldest| now.since(oldest));

    let mut clauses = vec![format!(
        "{} ({critical_count} critical)",
        counted(open_count, "open finding", "open findings")
    )];
    clauses.extend(coverage.gaps.describe());
    clauses.extend(age.map(describe_age));
    let message = clauses.join(", ");

    // Without findings, the advice below is already about the age.
    let is_age_advised = open_count == 0 && coverage.is_complete();
    cache.invariant_gaps = InvariantGaps {
        stale_age: age.filter(|age| *age > MAX_AGE && !is_age_advised),
        ..coverage.gaps
    };

    if open_count > 0 {
        let reading = CheckReading::new(values, message, "finding list --state open");
        let postponed_count = count_postponed(tx, cache).await?;
        cache.postponed_finding_count = postponed_count;

        let advice = match open_count - postponed_count {
            0 => return Ok(reading),
            count if postponed_count > 0 => format!(
                "{count} of {open_count} findings {} attention",
                if count == 1 { "needs" } else { "need" }
            ),
            count => counted(
                count,
                "invariant finding is open",
                "invariant findings are open",
            ),
        };
        return Ok(reading.with_advice(advice, None));
    }

    let reading = CheckReading::new(values, message, "invariant check");
    if coverage.is_complete() {
        let advice = age.map_or_else(|| "the invariants are unchecked".to_owned(), describe_age);
        Ok(reading.with_advice(advice, None))
    } else {
        Ok(reading)
    }
}

/// Counts the open findings that follow from a saga being postponed.
async fn count_postponed(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<i64> {
    if !cache.options.is_human_readable {
        return Ok(0);
    }
    let postponed = match cache.sagas(tx).await {
        Ok(sagas) if !sagas.postponed.is_empty() => &sagas.postponed,
        _ => return Ok(0),
    };

    let services = [tx.capabilities().service.clone()];
    let ids = Vec::from_iter(postponed.iter().map(|(_, id)| id.clone()));
    let mut found = findings::look_up(tx, &services, &[], &ids).await?;
    found.retain(|finding| finding.is_open() && finding.follows_from(postponed));
    Ok(found.len() as i64)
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
    /// The number of invariants whose last check had no result.
    unknown_count: usize,
    /// The age of the oldest check, if it is too old to prove anything.
    stale_age: Option<Duration>,
}

impl InvariantGaps {
    /// The number of invariants that have no result at all.
    pub fn unchecked_count(self) -> usize {
        self.never_checked_count + self.unknown_count
    }

    /// Describes each gap in a phrase.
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
    /// Whether a critical invariant is among those that were never checked or are unknown.
    misses_critical: bool,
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
            self.misses_critical |= is_critical;
            return;
        };

        if check.verdict == InvariantVerdict::Unknown.name() {
            self.gaps.unknown_count += 1;
            self.misses_critical |= is_critical;
        }
        if self
            .oldest_check_at
            .is_none_or(|oldest| check.checked_at < oldest)
        {
            self.oldest_check_at = Some(check.checked_at);
        }
    }

    fn is_complete(&self) -> bool {
        self.gaps.never_checked_count == 0 && self.gaps.unknown_count == 0
    }

    /// The age of the oldest check in whole seconds.
    fn age(&self, now: Instant) -> MeasuredValue {
        match self.oldest_check_at.and_then(|oldest| now.since(oldest)) {
            Some(age) => MeasuredValue::Known(age.as_secs_f64().floor()),
            None => MeasuredValue::Unknown,
        }
    }
}
