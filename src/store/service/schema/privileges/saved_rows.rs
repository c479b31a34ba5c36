//! Finds the roles whose access to the saved rows of all services is probably a mistake.

use sqlx::FromRow;

use crate::error::Result;
use crate::store::postgres::catalog::AuditSchema;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    MISFITS = [include_str!("saved_rows.sql")];
}

/// A role that seems to make backups but can't read the table `all_items`, or another role that can
/// read it, but not every service.
#[derive(FromRow)]
pub struct MisfitRole {
    /// Quoted for SQL.
    pub role: String,
    pub reads_all_items: bool,
}

impl MisfitRole {
    pub fn describe(&self) -> String {
        let role = &self.role;
        if self.reads_all_items {
            format!("role {role} can read the saved rows of a service that it can't read itself")
        } else {
            format!(
                "a backup by role {role} fails, because it can't read the table with the saved \
                 rows of all services"
            )
        }
    }

    /// The statement with which the owner of our schema ends that.
    pub fn remedy(&self) -> String {
        let role = &self.role;
        if self.reads_all_items {
            format!("REVOKE SELECT ON whizbang_operator.all_items FROM {role};")
        } else {
            format!("GRANT SELECT ON whizbang_operator.all_items TO {role};")
        }
    }
}

pub async fn list_misfit_roles(tx: &mut ReadTx<'_>) -> Result<Vec<MisfitRole>> {
    if tx.capabilities().audit_schema != AuditSchema::Current {
        return Ok(Vec::new());
    }
    tx.fetch_all("read the privileges", statement(MISFITS))
        .await
}
