//! Checks for conditions that hide the service's true state from this session.

use std::time::Duration;

use super::finding::{DoctorFinding, DoctorStatus};
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::health::visibility;

pub async fn check_standby(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let Some(standby) = visibility::fetch_standby_lag(tx).await? else {
        return Ok(Vec::new());
    };

    let status = if standby.is_current() {
        DoctorStatus::Note
    } else {
        DoctorStatus::Warning
    };
    let finding = DoctorFinding::new(status, "standby", standby.to_string());

    Ok(vec![
        finding.with_remedy("connect to the primary for current results"),
    ])
}

pub async fn check_row_security(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let tables = visibility::list_row_secured_tables(tx).await?;
    if tables.is_empty() {
        return Ok(Vec::new());
    }

    let text = format!(
        "row-level security limits what this role can see in {}",
        tables.join(", ")
    );
    if tx.capabilities().has_partial_view {
        return Ok(vec![DoctorFinding::note("row-security", text)]);
    }

    Ok(vec![
        DoctorFinding::problem("row-security", text)
            .with_remedy("connect as the table owner or a role with BYPASSRLS")
            .with_remedy(
                "if this role is meant to see only some rows, use `--partial-view` or \
                 `partial_view = true`",
            ),
    ])
}

pub async fn check_encoding(tx: &mut ReadTx<'_>, timeout: Duration) -> Result<Vec<DoctorFinding>> {
    if !visibility::is_sql_ascii(tx).await? {
        return Ok(Vec::new());
    }

    let text = "the database's encoding is SQL_ASCII, which accepts invalid text";
    let finding = match visibility::find_invalid_text(tx, timeout).await? {
        None => DoctorFinding::note(
            "encoding",
            format!("{text}. The rows could not be checked for it"),
        ),
        Some(rows) if rows.is_empty() => DoctorFinding::note("encoding", text),
        Some(rows) => {
            DoctorFinding::warning("encoding", format!("{text}, as in {}", rows.join(", ")))
                .with_remedy("correct the text of these rows before you export or change them")
        }
    };
    Ok(vec![finding])
}
