//! Turns the results of `check` into the alert for `--notify`.

use std::collections::BTreeMap;

use super::report::{describe_result, origin_prefix, whole_number};
use crate::domain::alert::{Alert, AlertProblem, CauseSearch, Patience, QuietFailures};
use crate::domain::check::{CheckState, MeasurementUnit};
use crate::invocation::suggest::SuggestedCommand;
use crate::monitoring::health::checks::CheckName;
use crate::monitoring::health::evaluate::CheckResult;

/// What the results of a run are about.
pub(super) struct CheckedScope<'s> {
    /// The service or fleet, such as `orders on shop`.
    pub subject: String,
    /// The active profile. In a fleet, each result has its own.
    pub profile: Option<&'s str>,
    /// The environments of a fleet's profiles.
    pub environments: BTreeMap<String, String>,
    pub has_several_services: bool,
}

/// Builds the alert: the unacknowledged problems, each with a command to run first, and a note for
/// each acknowledged one.
pub(super) fn build(scope: &CheckedScope<'_>, results: &[CheckResult]) -> Alert {
    let mut alert = Alert::new("check", scope.subject.clone());
    for result in results {
        if result.acknowledgement.is_some() {
            alert.acknowledged.push(key(result, scope));
            alert
                .notes
                .push(describe_result(result, scope.has_several_services));
        } else if result.state != CheckState::Ok && is_covered(result, results) {
            // It hasn't cleared, in case it was posted before.
            alert.covered.push(key(result, scope));
        } else if result.state != CheckState::Ok {
            alert.problems.push(to_problem(result, scope));
        } else if result.failed_messages.is_some() {
            add_quiet_failures(&mut alert, result, scope);
        }

        if let Some(note) = result.advice.as_ref().and_then(|it| it.closing_note) {
            alert.closing_notes.insert(key(result, scope), note);
        }
        if result.is_failed_profile() {
            alert.unchecked.push(origin_prefix(result, false, '/'));
        } else if result.state == CheckState::Unknown {
            alert.unchecked.push(key(result, scope));
        }
    }
    alert
}

/// Whether another result of the same service already reports the problem.
fn is_covered(result: &CheckResult, results: &[CheckResult]) -> bool {
    results.iter().any(|other| {
        Some(other.name) == result.covered_by
            && (&other.profile, &other.service) == (&result.profile, &result.service)
            && other.state == CheckState::Critical
    })
}

/// Identifies a check's problem across runs.
fn key(result: &CheckResult, scope: &CheckedScope<'_>) -> String {
    // A poison message becomes a dead letter, and a requeued dead letter a poison message again.
    let name = match result.failed_messages {
        Some(_) => CheckName::DeadLetters,
        None => result.name,
    };
    origin_prefix(result, scope.has_several_services, '/') + name.into_str()
}

fn add_quiet_failures(alert: &mut Alert, result: &CheckResult, scope: &CheckedScope<'_>) {
    let key = key(result, scope);
    if alert.quiet_failures.iter().all(|known| known.key != key) {
        alert.quiet_failures.push(QuietFailures {
            key,
            profile: result.profile.clone(),
            service: result.service.clone(),
            are_being_retried: false,
        });
    }
}

/// Says where a result is from, if the run covers several places: `[staging] orders: `.
fn place_prefix(result: &CheckResult, scope: &CheckedScope<'_>) -> String {
    let origin = origin_prefix(result, scope.has_several_services, ' ');
    let origin = origin.trim_end();
    let profile = result.profile.as_ref();
    match profile.and_then(|profile| scope.environments.get(profile)) {
        Some(environment) => format!("[{environment}] {origin}: "),
        None if origin.is_empty() => String::new(),
        None => format!("{origin}: "),
    }
}

fn to_problem(result: &CheckResult, scope: &CheckedScope<'_>) -> AlertProblem {
    let profile = result.profile.as_deref().or(scope.profile);

    let mut text = place_prefix(result, scope);
    let mut command = &result.command;
    if let Some(advice) = &result.advice {
        text += advice.alert_text.as_ref().unwrap_or(&advice.text);
        if let Some(remedy) = &advice.remedy {
            text = format!("{text}. {remedy}");
        }
        command = &advice.command;
    } else {
        text += &result.message;
    }

    let count = result
        .measurements
        .iter()
        .filter(|measurement| {
            measurement.unit == MeasurementUnit::Count && measurement.state() != CheckState::Ok
        })
        .filter_map(whole_number)
        .sum();
    let command = SuggestedCommand::new(command)
        .for_service(result.service.as_str())
        .in_profile(profile)
        .line();

    let problem = AlertProblem {
        patience: choose_patience(result),
        ..AlertProblem::new(result.state, text, Some(command))
    };
    let key = key(result, scope);
    if result.state == CheckState::Unknown {
        // This is a problem of its own, so that it can't hide what the check finds later.
        return AlertProblem {
            key: Some(format!("unknown {key}")),
            ..problem
        };
    }

    AlertProblem {
        key: Some(key),
        count,
        names: result.names().to_vec(),
        cause_search: result.failed_messages.map(|messages| CauseSearch {
            profile: profile.map(str::to_owned),
            service: result.service.clone(),
            messages,
        }),
        ..problem
    }
}

fn choose_patience(result: &CheckResult) -> Patience {
    if result.state == CheckState::Unknown && !result.is_failed_profile() {
        Patience::SecondRun
    } else if result.may_pass() {
        Patience::GracePeriod
    } else if result
        .advice
        .as_ref()
        .is_some_and(|it| it.is_usual_in_restart)
    {
        Patience::AfterRestart
    } else if result.name == CheckName::Jobs {
        Patience::AfterOutage
    } else {
        Patience::None
    }
}
