//! Having the service release the dead letters that it holds for one error.

use sqlx::FromRow;

use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::statement;

#[derive(FromRow)]
struct Answer {
    released: i64,
}

/// Calls the service's function, which releases all that it holds for the error, `stagger` seconds apart as it understands that.
///
/// # Errors
/// Conflict (6) where these are not as many as are `expected`: what no record has is not changed, and trying them one by one would
/// only write all of them again and again.
pub async fn release(tx: &mut AuditedTx<'_>, fingerprint: &str, stagger: i32, expected: usize) -> Result<()> {
    let release =
        statement(sql!("service/writes/campaigns/release.sql")).bind(fingerprint.to_owned()).bind(stagger);
    let Answer { released } = tx.row("have the service release the dead letters", release).await?;
    if usize::try_from(released).is_ok_and(|released| released == expected) {
        return Ok(());
    }
    Err(Error::new(
        ExitStatus::Conflict,
        format!(
            "the service releases all {released} that it holds for this error or none, and only {expected} of them can go; hold or give up those that have to stay"
        ),
    ))
}
