//! Finds out what the database role may do.

use crate::base::sentences::as_sentence;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::requests;
use crate::store::service::schema::privileges::{self, Privilege, RolePurpose};
use crate::triage::screen::model::access::{ChangeAccess, RoleAccess};

pub async fn fetch(context: &mut Context<'_>) -> Result<RoleAccess> {
    let mut access = context.store.read(read).await?;
    let is_marked = context.store.fetch_session_facts().await?.is_marked();
    access.is_production |= is_marked || context.settings.is_production();
    Ok(access)
}

async fn read(tx: &mut ReadTx<'_>) -> Result<RoleAccess> {
    let role = privileges::fetch_current_role(tx).await?;
    let runners = if tx.capabilities().is_requester {
        Some(requests::fetch_runner_summary(tx).await?)
    } else {
        None
    };
    let required = privileges::fetch_required(tx, &[]).await?;

    let capabilities = tx.capabilities();
    let changes = match (capabilities.require_audit_log(), &runners) {
        _ if capabilities.is_standby => {
            denied("this server is a standby, so nothing can be changed")
        }
        (Err(error), _) => denied(&error.to_string()),
        (_, Some(runners)) if runners.alive == 0 => {
            denied("no runner accepts requests, and this role can only request changes")
        }
        (_, Some(_)) => ChangeAccess::ThroughRunner,
        _ if required
            .iter()
            .any(|privilege| is_write_access(privilege, &capabilities.service)) =>
        {
            ChangeAccess::Direct
        }
        _ => denied(&format!("the role {role} can't make changes")),
    };

    let environment = runners.and_then(|runners| runners.environment);
    Ok(RoleAccess {
        role,
        changes,
        can_approve: RolePurpose::for_role(&required).contains(&RolePurpose::Approving),
        is_production: environment.as_deref() == Some("production"),
    })
}

fn denied(reason: &str) -> ChangeAccess {
    ChangeAccess::Denied(as_sentence(reason))
}

fn is_write_access(privilege: &Privilege, service: &str) -> bool {
    privilege.held
        && privilege.schema == service
        && privilege.kind == "table"
        && privilege.privilege != "SELECT"
}
