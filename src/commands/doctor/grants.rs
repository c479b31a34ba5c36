//! Checks the role's privileges against what `migrate grants` prints for its kind of role.

use std::collections::BTreeSet;

use super::finding::DoctorFinding;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::schema::privileges::{self, ConfiguredSql, Privilege, RolePurpose};

const CHECK: &str = "privileges";

pub async fn check(
    tx: &mut ReadTx<'_>,
    configured: &[ConfiguredSql<'_>],
) -> Result<Vec<DoctorFinding>> {
    let role = privileges::fetch_current_role(tx).await?;
    let required = privileges::fetch_required(tx, configured).await?;
    let purposes = RolePurpose::for_role(&required);
    let (expected, unexpected): (Vec<&Privilege>, Vec<&Privilege>) =
        required.iter().partition(|privilege| {
            purposes
                .iter()
                .any(|purpose| purpose.covers(&privilege.verb))
        });
    let denied = collect_verbs(required.iter().filter(|privilege| !privilege.held));
    let allowed = &collect_verbs(expected.iter().copied()) - &denied;

    let mut findings = Vec::new();
    if !allowed.is_empty() {
        findings.push(DoctorFinding::ok(
            CHECK,
            format!("allowed: {}", format_verbs(&allowed)),
        ));
    }

    let incomplete = collect_verbs(expected.iter().copied().filter(|privilege| !privilege.held));
    if !incomplete.is_empty() {
        let text = format!(
            "this role is missing grants for: {}",
            format_verbs(&incomplete)
        );
        let statements = privileges::format_missing_grants(expected.into_iter(), &role);
        findings.push(DoctorFinding::warning(CHECK, text).with_code(statements));
    }

    if purposes.contains(&RolePurpose::Acting) {
        return Ok(findings);
    }
    if purposes.contains(&RolePurpose::Requesting) {
        findings.push(DoctorFinding::ok(
            CHECK,
            "this role has no write access and submits changes to a runner",
        ));
    } else if !unexpected.is_empty() {
        let grants = command!("migrate grants --role NAME");
        let text =
            format!("this role can't change messages; run {grants} to print the required grants");
        findings.push(DoctorFinding::ok(CHECK, text));
    }

    Ok(findings)
}

fn collect_verbs<'a>(privileges: impl Iterator<Item = &'a Privilege>) -> BTreeSet<&'a str> {
    privileges
        .map(|privilege| privilege.verb.as_str())
        .collect()
}

fn format_verbs(verbs: &BTreeSet<&str>) -> String {
    Vec::from_iter(verbs.iter().copied()).join(", ")
}
