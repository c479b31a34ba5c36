//! Problems of the service itself, as `check` finds them. Healthy topics are left out.

use super::finding::{Finding, Status};
use crate::domain::diagnosis::{Problem, Topic};
use crate::error::Result;
use crate::invocation::suggest::{Command, command};
use crate::store::ReadTx;
use crate::store::service::health::{self, Extent};
use crate::store::service::streams;

pub(super) async fn check(tx: &mut ReadTx<'_>) -> Result<Vec<Finding>> {
    let service = tx.capabilities().service.clone();
    let around = streams::circumstances_and_health(tx).await?;
    let idle = around
        .all_instances_idle()
        .map(|problem| finding("instance-claims", problem, &service));
    let mut findings = Vec::from_iter(idle);
    for topic in Topic::ALL {
        let Some(symptoms) = health::symptoms(tx, topic, Extent::Quick, &around).await? else {
            continue;
        };

        let name = topic.name();
        if let Some(problem) = topic.diagnose(&symptoms, &around) {
            findings.push(finding(name, problem, &service));
        } else if symptoms.partial {
            let search_all = command!("check {name}").of(service.as_str());
            let note = Finding::new(
                Status::Note,
                name,
                format!("{} in the rows searched", topic.all_clear()),
            );
            findings.push(note.remedy(format!("run {search_all} to search the whole table")));
        }
    }

    Ok(findings)
}

fn finding(check: &'static str, problem: Problem, service: &str) -> Finding {
    let finding =
        Finding::new(Status::Problem, check, problem.description()).remedy(problem.remedy);
    match problem.command.as_str() {
        "doctor" => finding,
        command => finding.remedy(Command::new(command).of(service).line()),
    }
}
