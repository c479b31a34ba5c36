//! What the state of our own schema, and the role's grants on it, allow.

use super::capabilities::Capabilities;
use crate::domain::change::ChangeAction;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
pub use crate::store::postgres::catalog::AuditSchema;

impl AuditSchema {
    /// The warning of the screens that operators see before they need to make a change.
    pub fn warning(self) -> Option<String> {
        let consequence = match self {
            Self::Missing | Self::Current => return None,
            Self::Unreadable => "it can't be read, and all changes are refused",
            Self::Outdated => "all changes except `park` and `dlq hold` are refused",
        };
        Some(format!(
            "the audit log is from an older version of whizbang. Until its owner runs {}, \
             {consequence}",
            command!("migrate run")
        ))
    }
}

impl Capabilities {
    pub fn has_operator_schema(&self) -> bool {
        self.audit_schema != AuditSchema::Missing
    }

    /// Whether our schema has every table that a read needs. The role may still lack the grants.
    pub fn has_audit_log(&self) -> bool {
        self.audit_schema >= AuditSchema::Outdated
    }

    /// Whether there is an audit log that this role can't read. Finding nothing in it then proves
    /// nothing.
    pub fn is_audit_log_hidden(&self) -> bool {
        self.has_operator_schema() && !self.operations_readable
    }

    /// Whether this role can read the audit log, but can't record a change and so can't make one.
    pub fn is_reader(&self) -> bool {
        self.operations_readable && !self.may_record_operations
    }

    /// Fails unless there [is an audit log](Self::has_audit_log).
    pub fn require_audit_log(&self) -> Result<()> {
        self.require_audit_schema(AuditSchema::Outdated)
    }

    /// Fails unless our schema can guard and record every kind of change.
    pub fn require_current_audit_log(&self) -> Result<()> {
        self.require_audit_schema(AuditSchema::Current)
    }

    /// Fails unless our schema can guard and record this kind of change.
    pub fn require_audit_log_for(&self, action: ChangeAction) -> Result<()> {
        match action {
            // Only the owner can migrate, and meanwhile anyone must be able to stop a message.
            ChangeAction::Park | ChangeAction::Hold => self.require_audit_log(),
            _ => self.require_current_audit_log(),
        }
    }

    fn require_audit_schema(&self, oldest: AuditSchema) -> Result<()> {
        let problem = match self.audit_schema {
            state if state >= oldest => return Ok(()),
            AuditSchema::Missing => {
                "schema 'whizbang_operator', which stores the audit log, is missing"
            }
            _ => "schema 'whizbang_operator' is from an older version of whizbang",
        };
        Err(Error::schema(problem).hint(migration_hint()))
    }

    /// Fails if [the audit log is hidden](Self::is_audit_log_hidden).
    pub fn forbid_hidden_audit_log(&self) -> Result<()> {
        if !self.is_audit_log_hidden() {
            return Ok(());
        }
        self.require_audit_log()?;

        let message = "this role is not allowed to read the tables in schema 'whizbang_operator'";
        Err(Error::new(ExitStatus::Forbidden, message).hint(format!(
            "request the privileges listed by {}",
            command!("migrate grants --role NAME")
        )))
    }
}

/// The hint that explains how to create or upgrade our schema.
///
/// It names the role, because whoever creates the schema owns the audit log.
pub fn migration_hint() -> String {
    format!(
        "run {} as the owner of the service's schema, or give a DBA the output of {}",
        command!("migrate run"),
        command!("migrate plan")
    )
}
