//! Names the service's version of the library, and reports what a trial of its rules has shown.

use super::finding::DoctorFinding;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::domain::change::ChangeAction;
use crate::domain::release::trial::{TrialResults, TrialRule, TrialVerdict};
use crate::domain::release::version::ServiceVersion;
use crate::domain::release::{CANNOT_DEAD_LETTER, Rules, UPGRADE_TO_DEAD_LETTER};
use crate::error::Result;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::schema::version;
use crate::store::service::work_rows::lost_parks;
use crate::store::{ReadTx, Store};

pub(super) const CHECK: &str = "era";
pub(super) const PARKS_CHECK: &str = "parks";
const TRIAL_CHECK: &str = "trial";

pub(super) async fn check(store: &mut Store, service: &str) -> Result<Vec<DoctorFinding>> {
    let (version, capabilities) = store
        .read_service(service, async |tx| {
            Ok((version::fetch(tx).await?, tx.capabilities().clone()))
        })
        .await?;
    let mut findings = version_findings(&version, &capabilities);

    let Some(results) = store.run_trial(service).await? else {
        let text = "the service's functions weren't tried, because this session can't write";
        findings.push(DoctorFinding::note(TRIAL_CHECK, text));
        return Ok(findings);
    };

    for (rule, verdict) in &results {
        if let TrialVerdict::Disproved(problem) = verdict {
            let text = format!("in a trial, {problem}");
            let is_enforced = capabilities.needs_trial(&version);
            let refusal = is_enforced.then(|| describe_refusal(*rule, capabilities.rules));
            let upgrade = "a newer version of whizbang may support this release";
            findings.push(
                DoctorFinding::problem(TRIAL_CHECK, text)
                    .with_remedies(refusal)
                    .with_remedies(version.is_newer().then_some(upgrade)),
            );
        }
    }
    findings.extend(confirmed_finding(&results));
    Ok(findings)
}

/// Names the parks that an upgrade of the service would keep from holding their streams.
pub(super) async fn check_parks(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    const MAX_NAMED: usize = 3;

    if !tx.rules().lends_failed_bit || tx.rules().only_failures_hold() {
        return Ok(Vec::new());
    }
    let rows = lost_parks::find_weakened_by_upgrade(tx).await?;
    if rows.is_empty() {
        return Ok(Vec::new());
    }

    let mut ids = Vec::from_iter(
        rows.iter()
            .take(MAX_NAMED)
            .map(|it| it.row.message_id.to_string()),
    );
    if rows.len() > MAX_NAMED {
        ids.push("others".to_owned());
    }
    let parks = counted(
        rows.len(),
        "parked message would no longer hold its stream",
        "parked messages would no longer hold their streams",
    );
    let text = format!(
        "after an upgrade to Whizbang 0.8901.0, {parks}: {}",
        list_in_prose(&ids)
    );
    let remedy =
        "before you upgrade, run `park ID --until 9999-01-01`, which holds on both releases";
    Ok(vec![
        DoctorFinding::note(PARKS_CHECK, text).with_remedy(remedy),
    ])
}

fn version_findings(version: &ServiceVersion, capabilities: &Capabilities) -> Vec<DoctorFinding> {
    let mut text = version.describe();
    if capabilities.dead_letters_in_public {
        text += ". Its dead letters are in the schema public";
    }
    let mut findings = vec![if version.has_assumed_rules() {
        DoctorFinding::note(CHECK, text)
    } else {
        DoctorFinding::ok(CHECK, text)
    }];

    if !capabilities.rules.can_dead_letter {
        findings.push(
            DoctorFinding::problem("dead-lettering", CANNOT_DEAD_LETTER)
                .with_remedy(UPGRADE_TO_DEAD_LETTER),
        );
    }
    if !capabilities.unknown_objects.is_empty() {
        let objects = capabilities.unknown_objects.join(", ");
        let text = format!("this version of whizbang doesn't recognize {objects}");
        findings.push(DoctorFinding::note("unknown-schema", text));
    }
    findings
}

fn describe_refusal(rule: TrialRule, rules: Rules) -> String {
    let actions = ChangeAction::ALL.iter();
    let refused = actions.filter(|action| rule.is_required_by(**action, rules));
    let commands = Vec::from_iter(refused.map(|action| match action {
        ChangeAction::Promote | ChangeAction::Replay => format!("`{}`", action.name()),
        ChangeAction::SetAside => format!("`stream {}`", action.name()),
        _ => format!("`dlq {}`", action.name()),
    }));
    format!(
        "you need `--allow-unknown-schema` for {}",
        list_in_prose(&commands)
    )
}

/// Names only the rules that the trial has confirmed.
fn confirmed_finding(results: &TrialResults) -> Option<DoctorFinding> {
    let with_verdict = |wanted: TrialVerdict| {
        let rules = results.iter().filter(|(_, verdict)| **verdict == wanted);
        Vec::from_iter(rules.map(|(rule, _)| rule.subject()))
    };
    let confirmed = with_verdict(TrialVerdict::Confirmed);
    let untried = with_verdict(TrialVerdict::NotTried);

    if !confirmed.is_empty() {
        let mut text = format!("a trial confirmed {}", list_in_prose(&confirmed));
        if !untried.is_empty() {
            text += &format!(". Not tested: {}", untried.join(", "));
        }
        return Some(DoctorFinding::ok(TRIAL_CHECK, text));
    }

    let text = format!(
        "a trial confirmed nothing. Not tested: {}",
        untried.join(", ")
    );
    (!untried.is_empty()).then(|| DoctorFinding::note(TRIAL_CHECK, text))
}
