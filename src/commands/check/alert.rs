//! Turns the results of `check` into the alert for `--notify`.

use super::report::{describe_result, origin_prefix, whole_number};
use crate::domain::alert::{Alert, AlertProblem, CauseSearch};
use crate::domain::check::{CheckState, MeasurementUnit};
use crate::health::evaluate::CheckResult;
use crate::invocation::suggest::SuggestedCommand;

/// Builds the alert: the unacknowledged problems, each with a command to run first, and a note for
/// each acknowledged one. `profile` is that of the results that have none of their own.
pub(super) fn build(
    subject: String,
    profile: Option<&str>,
    several_services: bool,
    results: &[CheckResult],
) -> Alert {
    let mut alert = Alert::new("check", subject);
    for result in results {
        if result.acknowledgement.is_some() {
            alert.acknowledged.push(key(result, several_services));
            alert.notes.push(describe_result(result, several_services));
        } else if result.state != CheckState::Ok {
            let profile = result.profile.as_deref().or(profile);
            alert
                .problems
                .push(to_problem(result, profile, several_services));
        }
    }
    alert
}

fn key(result: &CheckResult, several_services: bool) -> String {
    origin_prefix(result, several_services, '/') + result.name
}

fn to_problem(result: &CheckResult, profile: Option<&str>, several_services: bool) -> AlertProblem {
    let mut text = origin_prefix(result, several_services, ' ');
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
        key: Some(key(result, several_services)),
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
