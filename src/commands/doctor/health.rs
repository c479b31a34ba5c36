//! Problems of the service itself, as `check` finds them. Healthy topics are left out.

use super::finding::DoctorFinding;
use crate::domain::diagnosis::{HealthProblem, HealthTopic};
use crate::error::Result;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::store::ReadTx;
use crate::store::service::health::{self, CheckupExtent};
use crate::store::service::streams;

pub(super) async fn check(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let service = tx.capabilities().service.clone();
    let circumstances = streams::circumstances_and_health(tx).await?;

    let mut findings = Vec::new();
    if let Some(problem) = circumstances.all_instances_idle() {
        findings.push(finding("instance-claims", problem, &service));
    }

    for topic in HealthTopic::ALL {
        let Some(symptoms) =
            health::symptoms(tx, topic, CheckupExtent::Quick, &circumstances).await?
        else {
            continue;
        };

        let name = topic.name();
        if let Some(problem) = topic.diagnose(&symptoms, &circumstances) {
            findings.push(finding(name, problem, &service));
        } else if symptoms.partial {
            let search_all = command!("check {name}").for_service(service.as_str());
            let note =
                DoctorFinding::note(name, format!("{} in the rows searched", topic.all_clear()));
            findings.push(note.remedy(format!("run {search_all} to search the whole table")));
        }
    }

    Ok(findings)
}

fn finding(check: &'static str, problem: HealthProblem, service: &str) -> DoctorFinding {
    let finding = DoctorFinding::problem(check, problem.description()).remedy(problem.remedy);
    match problem.command.as_str() {
        "doctor" => finding,
        command => finding.remedy(SuggestedCommand::new(command).for_service(service).line()),
    }
}
