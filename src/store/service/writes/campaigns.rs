//! Asks the service to release the dead letters that it holds for one error.

use sqlx::FromRow;

use crate::error::{Error, Result};
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;

queries! {
    // Has the service release the dead letters held for an error, and returns their number.
    RELEASE = ["
        SELECT release_held_dead_letter_cohort($fingerprint::varchar, $stagger_seconds::int)::bigint
            AS released"],
        needs: ["function release_held_dead_letter_cohort"];
}

#[derive(FromRow)]
struct ReleasedCount {
    released: i64,
}

/// Calls the service's function that releases every dead letter held for this error, spread over
/// `stagger_seconds`.
///
/// Fails with conflict (exit code 6) unless exactly `expected` are released, because rows that we
/// have not recorded must not change. A retry item by item would not help, because each call
/// releases them all.
pub async fn release(
    tx: &mut AuditedTx<'_>,
    fingerprint: &str,
    stagger_seconds: i32,
    expected: usize,
) -> Result<()> {
    let release = statement(RELEASE)
        .param("fingerprint", fingerprint.to_owned())
        .param("stagger_seconds", stagger_seconds);
    let ReleasedCount { released } = tx
        .fetch_one("release the dead letters through the service", release)
        .await?;
    if usize::try_from(released).is_ok_and(|released| released == expected) {
        return Ok(());
    }

    Err(Error::conflict(format!(
        "the service must release all {released} dead letters held for this error at once, but \
             only {expected} can be released; hold or give up the others"
    )))
}
