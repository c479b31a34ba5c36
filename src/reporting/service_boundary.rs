//! Explains the trade-off of row-level security on the audit log.

use crate::base::sentences::list_in_prose;
use crate::store::operator::service_boundary::{
    AuditLogSharing, DISABLE_ROW_SECURITY, ENABLE_ROW_SECURITY,
};

/// The current state, and how the schema's owner can change it.
pub struct BoundaryAdvice {
    /// One sentence.
    pub state: String,
    /// The sentences that lead up to `statement`.
    pub choices: Vec<String>,
    pub statement: &'static str,
}

impl BoundaryAdvice {
    pub fn new(sharing: &AuditLogSharing) -> Self {
        let affected_roles = match sharing.backup_roles.as_slice() {
            [] => "roles that neither own the log nor have BYPASSRLS".to_owned(),
            roles => format!(
                "roles that neither own the log nor have BYPASSRLS, such as {}",
                list_in_prose(roles)
            ),
        };

        if !sharing.has_row_security {
            return Self {
                state: "The roles of each service can read the messages that the audit log has \
                        saved for the others."
                    .to_owned(),
                choices: vec![
                    format!(
                        "Row-level security prevents that, but makes pg_dump fail for \
                         {affected_roles}."
                    ),
                    "To turn it on anyway, run this as the log's owner:".to_owned(),
                ],
                statement: ENABLE_ROW_SECURITY,
            };
        }

        let alternative = if sharing.has_several_services {
            "To turn it off instead, so that each service's roles can read the saved messages of \
             the others, run this as the log's owner:"
        } else {
            "It protects nothing in a database with one service. To turn it off, run this as the \
             log's owner:"
        };
        Self {
            state: format!(
                "The audit log has row-level security, so pg_dump fails for {affected_roles}."
            ),
            choices: vec![
                "A role that can read every service avoids that with `pg_dump \
                 --enable-row-security`."
                    .to_owned(),
                alternative.to_owned(),
            ],
            statement: DISABLE_ROW_SECURITY,
        }
    }
}
