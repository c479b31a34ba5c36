//! Finds out what the services of a database can see of each other in the audit log, and which
//! backups fail if row-level security keeps them apart.

use crate::error::Result;
use crate::store::postgres::catalog::ServiceBoundary;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    BACKUP_ROLES = [include_str!("service_boundary/backup_roles.sql")];
}

/// The statement with which the owner of our schema keeps services apart. We only print it.
pub const ENABLE_ROW_SECURITY: &str =
    "ALTER TABLE whizbang_operator.items ENABLE ROW LEVEL SECURITY;";
/// The statement that reverts [`ENABLE_ROW_SECURITY`].
pub const DISABLE_ROW_SECURITY: &str =
    "ALTER TABLE whizbang_operator.items DISABLE ROW LEVEL SECURITY;";

/// The trade-off that a database has made between privacy and backups.
#[derive(Clone, Debug)]
pub struct AuditLogSharing {
    pub has_row_security: bool,
    pub has_several_services: bool,
    /// The login roles that can read all data, but whose dumps fail under row-level security.
    pub backup_roles: Vec<String>,
}

/// Returns `None` if there is nothing to choose, because one service has the audit log to itself.
pub async fn fetch_sharing(tx: &mut ReadTx<'_>) -> Result<Option<AuditLogSharing>> {
    let has_several_services = tx.capabilities().services.len() > 1;
    let has_row_security = match tx.capabilities().service_boundary {
        ServiceBoundary::Off if has_several_services => false,
        ServiceBoundary::Off | ServiceBoundary::NotMigrated => return Ok(None),
        ServiceBoundary::Bypassed | ServiceBoundary::Applies { .. } => true,
    };

    let roles: Vec<(String,)> = tx
        .fetch_all("look for backup roles", statement(BACKUP_ROLES))
        .await?;

    Ok(Some(AuditLogSharing {
        has_row_security,
        has_several_services,
        backup_roles: roles.into_iter().map(|(role,)| role).collect(),
    }))
}
