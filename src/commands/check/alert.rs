//! Turns the results of `check` into the alert for `--notify`.

use std::collections::BTreeMap;

use super::report::{describe_result, origin_prefix, whole_number};
use crate::domain::alert::{Alert, AlertProblem, CauseSearch};
use crate::domain::check::{CheckState, MeasurementUnit};
use crate::health::evaluate::CheckResult;
use crate::invocation::suggest::SuggestedCommand;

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
        } else if result.state != CheckState::Ok {
            alert.problems.push(to_problem(result, scope));
        }
    }
    alert
}

fn key(result: &CheckResult, scope: &CheckedScope<'_>) -> String {
    origin_prefix(result, scope.has_several_services, '/') + result.name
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

    let mut problem = AlertProblem {
        key: Some(key(result, scope)),
        count,
        ..AlertProblem::new(result.state, text, Some(command))
    };
    if result.state != CheckState::Unknown {
        problem.cause_search = result.failed_messages.map(|messages| CauseSearch {
            profile: profile.map(str::to_owned),
            service: result.service.clone(),
            messages,
        });
    }
    problem
}
