//! Checks the role's privileges against what `migrate grants` prints for its kind of role.

use std::collections::BTreeSet;

use super::finding::DoctorFinding;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::schema::privileges::holders::{self, PrivilegeBasis, WriteAccess};
use crate::store::service::schema::privileges::{self, ConfiguredSql, Privilege, RolePurpose};

const CHECK: &str = "privileges";

pub async fn check(
    tx: &mut ReadTx<'_>,
    configured: &[ConfiguredSql<'_>],
) -> Result<Vec<DoctorFinding>> {
    let role = privileges::fetch_current_role(tx).await?;
    let required = privileges::fetch_required(tx, configured).await?;
    let write_access = holders::list_own_write_access(tx).await?;

    let mut purposes = RolePurpose::for_role(&required);
    if tx.capabilities().is_requester {
        // A stray write privilege doesn't mean that the role should have all the others.
        purposes.retain(|purpose| *purpose != RolePurpose::Acting);
    }

    let expected: Vec<&Privilege> = required
        .iter()
        .filter(|privilege| {
            purposes
                .iter()
                .any(|purpose| purpose.covers(&privilege.verb))
        })
        .collect();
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
        findings.push(DoctorFinding {
            lacks_grants: true,
            ..DoctorFinding::warning(CHECK, text).with_code(statements)
        });
    }

    findings.push(write_access_finding(&write_access, &purposes));
    Ok(findings)
}

/// Says whether the role can write to the service's tables, and warns if it isn't meant to.
fn write_access_finding(access: &[WriteAccess], purposes: &[RolePurpose]) -> DoctorFinding {
    let is_requester = purposes.contains(&RolePurpose::Requesting);
    let Some(strongest) = access.first() else {
        if is_requester {
            let text = "this role has no write access and submits changes to a runner";
            return DoctorFinding::ok(CHECK, text);
        }

        let grants = command!("migrate grants --role NAME");
        let text =
            format!("this role can't change messages; run {grants} to print the required grants");
        return DoctorFinding::ok(CHECK, text);
    };

    // Owners and superusers have a requester's privileges without being set up as one.
    let is_privileged = strongest.basis != PrivilegeBasis::Grant;
    if purposes.contains(&RolePurpose::Acting) && (is_privileged || !is_requester) {
        let text = "this role has direct access, so it can write to the service's tables";
        return DoctorFinding::ok(CHECK, text);
    }

    let sources: Vec<String> = access.iter().map(describe_write_access).collect();
    let text = format!(
        "this role can write to the service's tables without an audit record, because it {}",
        sources.join(", and ")
    );
    DoctorFinding::warning(CHECK, text)
        .with_remedy("revoke this access, unless the role is meant to bypass whizbang")
}

/// Completes the sentence "The role ...".
fn describe_write_access(access: &WriteAccess) -> String {
    let privileges = list_in_prose(&access.privileges);
    let description = match (access.basis, access.tables.as_slice()) {
        (PrivilegeBasis::Superuser, _) => "is a superuser".to_owned(),
        (PrivilegeBasis::Owner, _) => "owns tables or their schema".to_owned(),
        (PrivilegeBasis::Grant, []) => "can write to any table".to_owned(),
        (PrivilegeBasis::Grant, [table]) => format!("has {privileges} on {table}"),
        (PrivilegeBasis::Grant, [table, others @ ..]) => format!(
            "has write privileges on {table} and {}",
            counted(others.len(), "other table", "other tables")
        ),
    };

    match &access.through {
        Some(role) => format!("{description} through {role}"),
        None => description,
    }
}

fn collect_verbs<'a>(privileges: impl Iterator<Item = &'a Privilege>) -> BTreeSet<&'a str> {
    privileges
        .map(|privilege| privilege.verb.as_str())
        .collect()
}

fn format_verbs(verbs: &BTreeSet<&str>) -> String {
    Vec::from_iter(verbs.iter().copied()).join(", ")
}
