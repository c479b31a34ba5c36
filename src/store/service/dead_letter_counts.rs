//! Dead letters counted by what they have in common.

use sqlx::FromRow;

use super::dead_letters::ERROR_TEXT;
use super::filters::{self, Seen, on_dead_letters};
use super::judged;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::histogram::age_bounds;
use crate::domain::recovery_policy::recoveries;
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, read};

/// What dead letters are counted by.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CountBy {
    /// failure_reason, as its number.
    Reason,
    /// Message type.
    Type,
    /// recovery_status, as its number.
    Status,
    /// Build of the service.
    Generation,
    /// The group of age, as `width_bucket` numbers it.
    Age,
    /// Stream.
    Stream,
    /// Nothing but the error text.
    Error,
}

impl CountBy {
    const fn word(self) -> &'static str {
        match self {
            Self::Reason => "reason",
            Self::Type => "type",
            Self::Status => "status",
            Self::Generation => "generation",
            Self::Age => "age",
            Self::Stream => "stream",
            Self::Error => "error",
        }
    }
}

/// Dead letters that have the key in common, and the error text where that was asked for.
#[derive(Clone, Debug, FromRow)]
pub struct Counted {
    /// What they were counted by.
    pub key: Option<String>,
    /// Their error, its first characters.
    pub error: Option<String>,
    /// How many.
    pub count: i64,
    /// How many of them wait for a person: nobody has decided, and the service does not put them back by itself.
    pub needs_you: i64,
    /// When the first died.
    pub oldest: Option<Instant>,
    /// When the last died.
    pub newest: Option<Instant>,
    /// How many groups there are, given or not.
    pub groups: i64,
    /// How many dead letters were counted in all of them.
    pub total: i64,
}

/// Counts the dead letters that pass the filter. `take` gets one group at a time, so that memory does not grow with the
/// number of error texts; by error the groups have one error text each. `limit`: only so many groups, those with the most; all when they have one error text each.
///
/// # Errors
/// Schema (7) where there are none; what the database runs into.
pub async fn count(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    by: CountBy,
    limit: Option<i64>,
    take: impl FnMut(Counted),
) -> Result<()> {
    const DOING: &str = "count the dead letters";
    tx.capabilities().require_dead_letters()?;
    let with_errors = by == CountBy::Error;
    let sql = on_dead_letters!("service/dead_letters/needs_you.sql", "service/dead_letters/histogram.sql");
    // Error texts are too many for an answer that comes as a whole, and ages need their bounds.
    if !with_errors
        && by != CountBy::Age
        && !filter.messages.is_judged()
        && let Some(count) = filters::all_dead_letters(sql, filter)
    {
        let count = count.flag(tx.capabilities().recovery().follows_message).ints(&recoveries());
        let count = count.name(by.word()).nulls(1).flag(false).int(ERROR_TEXT);
        let count = match limit.and_then(|limit| i32::try_from(limit).ok()) {
            Some(limit) => count.int(limit),
            None => count.nulls(1),
        };
        let [rows] = tx.batch(DOING, [count]).await?;
        read(DOING, &rows)?.into_iter().for_each(take);
        return Ok(());
    }
    let (admitted, _) = judged::dead_letters(tx, filter, false).await?;
    let count = filters::dead_letters(sql, filter, &admitted, Seen::by(tx))
        .bind(tx.capabilities().recovery().follows_message)
        .bind(recoveries())
        .bind(by.word())
        .bind(age_bounds(tx.now()))
        .bind(with_errors)
        .bind(ERROR_TEXT)
        .bind(limit.filter(|_| !with_errors));
    tx.each(DOING, count, take).await
}
