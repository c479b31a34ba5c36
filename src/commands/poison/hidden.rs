//! Says which matching messages the defaults of `poison list` and `poison histogram` hide. A change
//! with the same filter selects those too.

use std::time::Duration;

use crate::base::sentences::capitalize;
use crate::base::text::counted;
use crate::domain::attempt_limit::PoisonThreshold;
use crate::domain::filter::WorkFilter;
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};
use crate::store::service::work_rows::poison;
use crate::store::{ReadTx, Store};

/// No index finds these messages, and a note must not slow down its list.
const COUNT_TIMEOUT: Duration = Duration::from_millis(200);
/// Small tables are counted quickly, so only a busy server gets near this.
const SMALL_TABLES_TIMEOUT: Duration = Duration::from_secs(3);
const MAX_SMALL_ROWS: i64 = 20_000;
const MAX_COUNT: i64 = 1000;

/// Describes the messages that pass `filter`, and have fewer attempts than a list needs by default.
pub async fn describe_fewer_attempts(
    store: &mut Store,
    filter: &WorkFilter,
    threshold: PoisonThreshold,
) -> Result<Option<String>> {
    let Some(min_attempts) = threshold.as_flag() else {
        return Ok(Some(format!(
            "This list shows only the messages with {}. Add --min-attempts 0 to list all.",
            threshold.describe()
        )));
    };
    let mut filter = filter.clone();
    filter.messages.attempts.max = Some(min_attempts - 1);

    let only_unmarked = false;
    let messages = match count(store, &filter, only_unmarked).await? {
        Some(0) => return Ok(None),
        Some(count) => format_count(count, "message", "messages"),
        None => "any messages".to_owned(),
    };
    Ok(Some(format!(
        "This list hides {messages} with fewer than {min_attempts} attempts, which a \
         change with this filter may include. Add --min-attempts 0 to list all."
    )))
}

/// Describes the poison candidates that pass `filter`, but whose failure no worker has reported.
pub async fn describe_unmarked(
    store: &mut Store,
    filter: &WorkFilter,
    threshold: PoisonThreshold,
) -> Result<Option<String>> {
    let mut filter = filter.clone();
    filter.poison_threshold = Some(threshold);

    let only_unmarked = true;
    let subject = match count(store, &filter, only_unmarked).await? {
        Some(0) => return Ok(None),
        Some(count) => format_count(count, "poison candidate has", "poison candidates have"),
        None => "Some poison candidates may have".to_owned(),
    };
    let subject = capitalize(&subject);
    Ok(Some(format!(
        "{subject} never reported an error. Such messages aren't counted here."
    )))
}

fn format_count(count: i64, one: &str, many: &str) -> String {
    if count < MAX_COUNT {
        counted(count, one, many)
    } else {
        format!("at least {MAX_COUNT} {many}")
    }
}

/// Returns `None` if counting takes too long.
async fn count(store: &mut Store, filter: &WorkFilter, only_unmarked: bool) -> Result<Option<i64>> {
    let read = async |tx: &mut ReadTx<'_>| {
        let estimates = &tx.capabilities().estimated_rows;
        let rows = WorkTable::ALL
            .iter()
            .filter_map(|table| estimates.get(table.wh_name()));
        let timeout = if rows.sum::<i64>() <= MAX_SMALL_ROWS {
            SMALL_TABLES_TIMEOUT
        } else {
            COUNT_TIMEOUT
        };

        tx.set_timeout(timeout).await?;
        poison::count_some(tx, filter, only_unmarked, MAX_COUNT).await
    };
    match store.read_each(read).await {
        Ok(counts) => Ok(Some(counts.into_iter().sum())),
        Err(error) if error.status() == ExitStatus::Timeout => Ok(None),
        Err(error) => Err(error),
    }
}
