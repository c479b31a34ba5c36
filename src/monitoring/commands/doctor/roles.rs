//! Lists who can write to a service's tables, approve, request and act as a runner.
//!
//! The lists count as checks that passed, so only `--wide` and the machine formats print them.

use std::collections::BTreeSet;

use super::finding::DoctorFinding;
use crate::base::sentences::list_in_prose;
use crate::base::text::counted;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::schema::privileges::holders::{
    self, AbilityHolder, EventStoreUpdater, PrivilegeBasis, RoleAbility,
};
use crate::store::service::schema::privileges::{private_functions, saved_rows};

/// How many names a finding on the default screen lists.
const MAX_NAMES: usize = 3;

pub(super) async fn check(tx: &mut ReadTx<'_>, service: &str) -> Result<Vec<DoctorFinding>> {
    let holders = holders::list_holders(tx, service).await?;

    let mut findings = Vec::from(
        [
            RoleAbility::Write,
            RoleAbility::Approve,
            RoleAbility::Request,
            RoleAbility::Run,
        ]
        .map(|ability| list_finding(&holders, ability)),
    );
    findings.extend(writing_requesters_finding(&holders));
    findings.extend(owning_operators_finding(&holders));

    let updaters = holders::list_event_store_updaters(tx, service).await?;
    findings.extend(event_store_finding(&updaters));
    Ok(findings)
}

/// Reports the functions that every role can call, although the migrations have revoked that.
pub(super) async fn check_private_functions(tx: &mut ReadTx<'_>) -> Result<Option<DoctorFinding>> {
    let Some(revocation) = private_functions::fetch_revocation(tx).await? else {
        return Ok(None);
    };

    let text = "every role can call functions that guard approvals or the audit log, as after \
                `pg_restore --no-acl`";
    let finding = DoctorFinding::problem("public-functions", text)
        .with_remedy("run this as the owner of the whizbang_operator schema:")
        .with_code([revocation]);
    Ok(Some(finding))
}

/// Reports the roles that have become approvers or requesters by default privileges.
pub(super) async fn check_blanket_grants(tx: &mut ReadTx<'_>) -> Result<Option<DoctorFinding>> {
    let grants = private_functions::list_blanket_grants(tx).await?;
    if grants.is_empty() {
        return Ok(None);
    }

    let roles = Vec::from_iter(grants.iter().map(|grant| grant.role.as_str()));
    let text = format!(
        "{} can approve or request changes, because of default privileges or a grant on all \
         functions",
        name_roles(&roles)
    );
    let remedy = "run this as the owner of the whizbang_operator schema. If a role should approve \
                  or request, then apply `whizbang migrate grants` for it:";
    let finding = DoctorFinding::warning("default-privileges", text)
        .with_remedy(remedy)
        .with_code(grants.into_iter().map(|grant| grant.revoke_statement + ";"));
    Ok(Some(finding))
}

/// Reports the roles that see too many saved rows, or too few for a backup.
pub(super) async fn check_saved_rows(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let roles = saved_rows::list_misfit_roles(tx).await?;
    let findings = roles.iter().map(|role| {
        DoctorFinding::warning("service-boundary", role.describe())
            .with_remedy("unless that is intended, run this as the owner of the audit log:")
            .with_code([role.remedy()])
    });
    Ok(findings.collect())
}

fn list_finding(holders: &[AbilityHolder], ability: RoleAbility) -> DoctorFinding {
    let (check, activity) = match ability {
        RoleAbility::Write => ("writers", "write to the service's tables"),
        RoleAbility::Approve => ("approvers", "approve changes"),
        RoleAbility::Request => ("requesters", "request changes"),
        RoleAbility::Run => ("runners", "act as a runner"),
    };
    let holders: Vec<&AbilityHolder> = holders
        .iter()
        .filter(|holder| holder.ability == ability)
        .collect();

    if holders.is_empty() {
        return DoctorFinding::ok(check, format!("no login role can {activity}"));
    }
    if holders.iter().any(|holder| holder.role.is_none()) {
        let text = format!("every role has privileges to {activity}, through PUBLIC");
        return DoctorFinding::warning(check, text)
            .with_remedy("revoke them from PUBLIC, and grant them to the roles that need them");
    }

    let count = counted(holders.len(), "login role", "login roles");
    let names: Vec<String> = holders.into_iter().map(describe_holder).collect();
    DoctorFinding::ok(
        check,
        format!("{count} can {activity}: {}", names.join(", ")),
    )
}

fn describe_holder(holder: &AbilityHolder) -> String {
    let role = holder.role.as_deref().unwrap_or("PUBLIC");
    let basis = match holder.basis {
        PrivilegeBasis::Superuser => Some("superuser"),
        PrivilegeBasis::Owner => Some("owner"),
        PrivilegeBasis::Grant => None,
    };

    match (basis, &holder.through) {
        (None, None) => role.to_owned(),
        (None, Some(group)) => format!("{role} (through {group})"),
        (Some(basis), None) => format!("{role} ({basis})"),
        (Some(basis), Some(group)) => format!("{role} ({basis} through {group})"),
    }
}

/// Names the roles that were set up as requesters, but can bypass the runner.
fn writing_requesters_finding(holders: &[AbilityHolder]) -> Option<DoctorFinding> {
    let writers: BTreeSet<&str> = holders
        .iter()
        .filter(|holder| holder.ability == RoleAbility::Write)
        .filter_map(|holder| holder.role.as_deref())
        .collect();
    let mut names: Vec<String> = holders
        .iter()
        .filter(|holder| holder.ability == RoleAbility::Request)
        .filter(|holder| holder.basis == PrivilegeBasis::Grant)
        .filter_map(|holder| holder.role.clone())
        .filter(|role| writers.contains(role.as_str()))
        .collect();
    if names.is_empty() {
        return None;
    }

    let count = counted(names.len(), "requester", "requesters");
    if names.len() > MAX_NAMES {
        let others = names.split_off(MAX_NAMES);
        names.push(format!("{} more", others.len()));
    }

    let text = format!(
        "{count} can also write to the service's tables: {}",
        list_in_prose(&names)
    );
    Some(
        DoctorFinding::note("writing-requesters", text)
            .with_remedy("use `--wide` to see all roles that can write"),
    )
}

/// Reports the operators who own the audit log, as they do if they have run the migration. An
/// operator is a role that can change the service's tables only through grants.
fn owning_operators_finding(holders: &[AbilityHolder]) -> Option<DoctorFinding> {
    let roles_with = |ability, basis| {
        let matching = holders
            .iter()
            .filter(|it| it.ability == ability && it.basis == basis);
        BTreeSet::from_iter(matching.filter_map(|holder| holder.role.as_deref()))
    };
    let owners = roles_with(RoleAbility::Approve, PrivilegeBasis::Owner);
    let operators = roles_with(RoleAbility::Write, PrivilegeBasis::Grant);
    let names = Vec::from_iter(owners.intersection(&operators).copied());
    if names.is_empty() {
        return None;
    }

    let text = format!(
        "{} can change messages and, as the owner of the audit log, switch off the approval rules",
        name_roles(&names)
    );
    let remedy = "give the whizbang_operator schema and all its objects to the owner of the \
                  service's schema. `REASSIGN OWNED` does that if the role owns nothing else. Then \
                  apply the output of `whizbang migrate grants` again";
    Some(DoctorFinding::warning("audit-log-owner", text).with_remedy(remedy))
}

/// Reports the operators that can update stored events.
fn event_store_finding(updaters: &[EventStoreUpdater]) -> Option<DoctorFinding> {
    if updaters.is_empty() {
        return None;
    }

    let roles = Vec::from_iter(updaters.iter().map(|updater| updater.role.as_str()));
    let text = format!(
        "{} can update stored events, which whizbang never needs",
        name_roles(&roles)
    );
    Some(
        DoctorFinding::warning("event-store-privileges", text)
            .with_remedy(
                "unless the service itself connects as such a role, run this as the tables' owner:",
            )
            .with_code(
                updaters
                    .iter()
                    .map(|updater| format!("{};", updater.revoke_statement)),
            ),
    )
}

/// Names roles at the start of a finding, where a name alone would be capitalized.
fn name_roles(roles: &[&str]) -> String {
    let noun = if roles.len() == 1 { "role" } else { "roles" };
    format!("the {noun} {}", list_in_prose(roles))
}
