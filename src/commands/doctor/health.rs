//! Problems of the service itself, as `check` finds them. Healthy topics are left out.

use super::finding::Finding;
use crate::domain::diagnosis::{Problem, Topic};
use crate::error::Result;
use crate::invocation::suggest::{Command, command};
use crate::store::ReadTx;
use crate::store::service::health::{self, Extent};
use crate::store::service::streams;

pub(super) async fn check(tx: &mut ReadTx<'_>) -> Result<Vec<Finding>> {
    let service = tx.capabilities().service.clone();
    let circumstances = streams::circumstances_and_health(tx).await?;

    let mut findings = Vec::new();
    if let Some(problem) = circumstances.all_instances_idle() {
        findings.push(finding("instance-claims", problem, &service));
    }

    for topic in Topic::ALL {
        let Some(symptoms) = health::symptoms(tx, topic, Extent::Quick, &circumstances).await?
        else {
            continue;
        };

        let name = topic.name();
        if let Some(problem) = topic.diagnose(&symptoms, &circumstances) {
            findings.push(finding(name, problem, &service));
        } else if symptoms.partial {
            let search_all = command!("check {name}").of(service.as_str());
            let note = Finding::note(name, format!("{} in the rows searched", topic.all_clear()));
            findings.push(note.remedy(format!("run {search_all} to search the whole table")));
        }
    }

    Ok(findings)
}

fn finding(check: &'static str, problem: Problem, service: &str) -> Finding {
    let finding = Finding::problem(check, problem.description()).remedy(problem.remedy);
    match problem.command.as_str() {
        "doctor" => finding,
        command => finding.remedy(Command::new(command).of(service).line()),
    }
}
