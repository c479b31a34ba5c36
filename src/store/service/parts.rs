//! Reads only a part of a very large table, if the store's depth is bounded.
//!
//! A part is a range of an index. [`narrow`] finds its edge and notes what lies beyond it, and statements then stop at
//! the [`cut`]. Without an edge they read everything, so old statistics never make a complete answer look partial.

use uuid::Uuid;

use super::filters::{self, FilterContext, on_dead_letters};
use super::judged::Admitted;
use crate::domain::filter::DeadLetterFilter;
use crate::error::Result;
use crate::store::postgres::batch::Inline;
use crate::store::postgres::depth::{Cut, Depth};
use crate::store::postgres::read::{ReadTx, read_ids};

const DOING: &str = "choose a part of a large table";
/// Rows that are scattered over the table, or whose error texts are read, cost about this many times as much.
const COSTLY: i32 = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The oldest outbox rows.
    Outbox,
    /// The same, unless so few have failed that their index finds all of them quickly.
    Failed,
    /// The scheduled outbox rows of the first streams. Streams stay whole, so their heads are the true ones.
    Scheduled,
    /// The newest dead letters.
    DeadLetters,
}

impl Part {
    const fn comparison(self) -> &'static str {
        match self {
            Self::Outbox | Self::Failed => "w.message_id <",
            Self::Scheduled => "w.stream_id <=",
            Self::DeadLetters => "d.dead_letter_id >",
        }
    }
}

/// The store's bound, if it has one and the statistics say that the part's table is very large.
pub(super) fn bound(tx: &ReadTx<'_>, part: Part) -> Option<i32> {
    let Depth::Bounded(rows) = tx.bounds.depth else { return None };
    let (table, times) = if part == Part::DeadLetters { ("wh_dead_letters", 1) } else { ("wh_outbox", 10) };
    (*tx.capabilities().estimated_rows.get(table)? > i64::from(rows) * times).then_some(rows)
}

/// Narrows the transaction's scans to `part` if its table is very large. Returns whether that leaves something out.
///
/// A failure narrows nothing and keeps the transaction usable. The scan itself then reports what is wrong.
pub async fn narrow(tx: &mut ReadTx<'_>, part: Part) -> bool {
    let Some(bound) = bound(tx, part) else { return false };
    let (few, half) = (bound / COSTLY, bound / 2);
    let ask = || match part {
        Part::Outbox => Inline::new(sql!("service/parts/outbox.sql")).int(bound).nulls(1),
        Part::Failed => Inline::new(sql!("service/parts/outbox.sql")).int(bound).int(few),
        Part::Scheduled => Inline::new(sql!("service/parts/scheduled.sql")).int(few),
        Part::DeadLetters => {
            Inline::new(on_dead_letters!("service/parts/dead_letters.sql")).nulls(17).int(half)
        }
    };
    tx.foresee(vec![ask()]).await;
    let edge = tx.batch(DOING, [ask()]).await.and_then(|[rows]| read_ids::<Vec<Uuid>>(DOING, &rows));
    let beyond = match part {
        Part::Outbox | Part::Failed => format!("all but the oldest {bound} outbox messages"),
        Part::Scheduled => format!(
            "the outbox streams after the first {few} scheduled messages, and messages without a stream,"
        ),
        Part::DeadLetters => format!("all but the newest {half} dead letters"),
    };
    end_at(tx, part, edge.unwrap_or_default().pop(), &beyond)
}

/// Like [`narrow`], to the newest dead letters that pass the filter. Signatures and verdicts are judged within them.
pub(super) async fn narrow_dead_letters(tx: &mut ReadTx<'_>, filter: &DeadLetterFilter) -> Result<bool> {
    let Some(bound) = bound(tx, Part::DeadLetters) else { return Ok(false) };
    tx.bounds.edges.remove(Part::DeadLetters.comparison());
    let (sql, rows) = (on_dead_letters!("service/parts/dead_letters.sql"), bound / COSTLY);
    let find = filters::dead_letters(sql, filter, &Admitted::ANY, FilterContext::by(tx)).bind(rows);
    let mut edge: Vec<Uuid> = tx.ids(DOING, find).await?;
    let which = if filter.narrows() { " that may match" } else { "" };
    Ok(end_at(tx, Part::DeadLetters, edge.pop(), &format!("all but the newest {rows} dead letters{which}")))
}

fn end_at(tx: &mut ReadTx<'_>, part: Part, edge: Option<Uuid>, beyond: &str) -> bool {
    let Some(edge) = edge else { return false };
    tx.bounds.edges.insert(part.comparison(), edge);
    leave_out(tx, beyond);
    true
}

/// Notes something that a complete reading would have told.
pub(super) fn leave_out(tx: &ReadTx<'_>, what: &str) {
    tx.bounds.leave_out(format!("{what} in {}", tx.capabilities().service));
}

/// Where scans stop, if the transaction was narrowed to `part`.
pub(super) fn cut(tx: &ReadTx<'_>, part: Part) -> Option<Cut> {
    let scan = if part == Part::DeadLetters { "FROM wh_dead_letters AS d" } else { "FROM wh_outbox AS w" };
    let comparison = part.comparison();
    tx.bounds.edges.get(comparison).map(|edge| Cut { scan, comparison, edge: *edge })
}
