//! Runs the service health checks that `doctor` shares with `check`, and reports only problems.

use super::finding::DoctorFinding;
use crate::domain::diagnosis::{HealthProblem, HealthTopic};
use crate::error::Result;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::store::ReadTx;
use crate::store::service::health::{self, CheckupExtent};
use crate::store::service::streams;

pub(super) async fn check(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let service = tx.capabilities().service.clone();
    let circumstances = streams::fetch_circumstances_and_prefetch_health(tx).await?;

    let mut findings = Vec::new();
    if let Some(problem) = circumstances.diagnose_idle_instances() {
        findings.push(problem_finding("instance-claims", problem, &service));
    }

    for topic in HealthTopic::ALL {
        let Some(symptoms) =
            health::fetch_symptoms(tx, topic, CheckupExtent::Quick, &circumstances).await?
        else {
            continue;
        };

        let name = topic.name();
        if let Some(problem) = topic.diagnose(&symptoms, &circumstances) {
            findings.push(problem_finding(name, problem, &service));
        } else if symptoms.partial {
            let search_all = command!("check {name}").for_service(service.as_str());
            let note = DoctorFinding::note(
                name,
                format!("{} in the rows searched", topic.all_clear_message()),
            );
            findings.push(note.with_remedy(format!("run {search_all} to search the whole table")));
        }
    }

    Ok(findings)
}

fn problem_finding(check: &'static str, problem: HealthProblem, service: &str) -> DoctorFinding {
    let finding = DoctorFinding::problem(check, problem.description()).with_remedy(problem.remedy);
    match problem.command.as_str() {
        "doctor" => finding,
        command => finding.with_code([SuggestedCommand::new(command).for_service(service).line()]),
    }
}
