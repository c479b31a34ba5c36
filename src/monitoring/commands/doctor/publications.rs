//! Reports the publications that keep the service from updating its own tables.

use super::finding::DoctorFinding;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::health::doctor;

pub(super) const CHECK: &str = "publications";

pub(super) async fn check(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let to_finding = |(publication, table)| {
        let text = format!(
            "the publication {publication} makes PostgreSQL refuse updates or deletes in {table}, \
             also those of the service"
        );
        DoctorFinding::problem(CHECK, text).with_remedy(
            "publish only inserts, or make the table's replica identity agree with the \
             publication's row filter and column list",
        )
    };
    let found = doctor::find_blocking_publications(tx).await?;
    Ok(found.into_iter().map(to_finding).collect())
}
