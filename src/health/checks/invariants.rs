//! Invariant violations, as recorded by `invariant check`. Their queries can be slow, so they are
//! not run here.

use super::{Measure, Probe, Reading, ServiceCache, counted};
use crate::domain::check::Value;
use crate::domain::invariant::{Invariant, Query, Severity, Verdict};
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::findings::{self, LastCheck};
use crate::store::service::health::invariants;

pub(in crate::health) const PROBE: Probe = Probe {
    name: "invariants",
    // Stale results prove nothing. The limit is 25 hours so that a nightly job has time to finish.
    measures: &[
        Measure::count("invariants", "0", ""),
        Measure::count("invariants-critical", "", "0"),
        Measure::age("invariants-checked", "90000", ""),
    ],
    prefetch: |tx, _| vec![findings::ask_last_checks(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<Reading> {
    tx.capabilities().require_findings()?;
    let checks = findings::last_checks(tx).await?;

    // Don't report UNKNOWN forever to people who do not use invariants.
    if checks.is_empty() && !cache.options.named {
        return Ok(Reading::nothing());
    }

    let applies = |one: &&Invariant| match one.query {
        Query::BuiltIn(built_in) => invariants::applies(built_in, tx.capabilities()),
        Query::Configured(_) => true,
    };
    let last = |one: &Invariant| checks.iter().find(|check| check.invariant == one.name);
    let known = |check: &LastCheck| check.verdict != Verdict::Unknown.name();
    let mut never = 0;
    let mut unknown = 0;
    let mut critical_unknown = false;
    let mut oldest = None;

    for one in cache.invariants()?.iter().filter(applies) {
        let check = last(one);
        never += i64::from(check.is_none());
        unknown += i64::from(check.is_some_and(|check| !known(check)));
        critical_unknown |= one.severity == Severity::Critical && !check.is_some_and(known);

        oldest = oldest
            .into_iter()
            .chain(check.map(|check| check.checked_at))
            .min();
    }

    let (open, critical) = checks.iter().fold((0, 0), |(open, critical), one| {
        (open + one.open, critical + one.critical)
    });

    // An unchecked invariant may be violated too, which makes the count a lower bound.
    let value = |partly: bool| {
        if partly {
            Value::at_least
        } else {
            Value::count
        }
    };

    let age = oldest.and_then(|oldest| Some(tx.now().since(oldest)?.as_secs_f64().floor()));
    let mut message = format!(
        "{}, {critical} of them critical",
        counted(open, "open finding", "open findings")
    );
    let mut mention = |count: i64, one: &str, many: &str| {
        if count > 0 {
            message = format!("{message}; {}", counted(count, one, many));
        }
    };
    mention(
        never,
        "invariant was never checked",
        "invariants were never checked",
    );
    mention(unknown, "could not be checked", "could not be checked");

    if let Some(oldest) = oldest {
        message = format!("{message}; checked {}", oldest.relative_to(tx.now()));
    }

    let command = if open > 0 {
        "finding list --state open"
    } else {
        "invariant check"
    };
    let values = [
        value(never + unknown > 0)(open),
        value(critical_unknown)(critical),
        age.map_or(Value::Unknown, Value::Known),
    ];
    let reading = Reading::new(values, message, command);

    Ok(match (open, never + unknown) {
        (0, 0) => reading.need("the invariants have not been checked recently", None),
        (0, _) => reading,
        (open, _) => {
            let found = counted(
                open,
                "invariant finding is open",
                "invariant findings are open",
            );
            reading.need(found, None)
        }
    })
}
