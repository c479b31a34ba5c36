//! Reads a long list of dead letters without scanning the table for each of its pages.
//!
//! One scan finds the positions of many pages. Each page then looks up its rows by their ids, and
//! applies the filter again.

use super::{ListedLetter, PAGE, PageRequest, list_among};
use crate::base::instant::Instant;
use crate::domain::change::ItemRow;
use crate::domain::sort_order::{DeadLetterPosition, TimeOrder};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::fragments::FILTERED_DEAD_LETTERS;
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    POSITIONS = [FILTERED_DEAD_LETTERS, PAGE, "SELECT page.at, page.id FROM page"],
        needs: ["wh_dead_letters"];
}

/// How many positions one scan finds.
const WINDOW_SIZE: usize = 50_000;

/// The positions that come next in one list.
#[derive(Default)]
pub struct Lookahead {
    /// Most lists end with their first page, so that doesn't look ahead.
    has_read_page: bool,
    /// In the order of the list.
    positions: Vec<DeadLetterPosition>,
    reaches_end: bool,
}

impl Lookahead {
    /// Like [`list`](super::list). No page may begin before the one that was read last.
    pub async fn list(
        &mut self,
        tx: &mut ReadTx<'_>,
        page: PageRequest<'_>,
    ) -> Result<Vec<ListedLetter>> {
        let is_first = !std::mem::replace(&mut self.has_read_page, true);
        let is_partial = partial_reads::row_limit(tx, TablePart::DeadLetters).is_some();
        if is_first || is_partial {
            return list_among(tx, page, &AdmittedRows::ANY).await;
        }

        // The spare ones stand in for those that no longer match.
        let wanted = 2 * page.limit as usize;
        if let Some((after, _)) = page.after {
            self.positions.retain(|position| match page.order {
                TimeOrder::Newest => *position <= after,
                TimeOrder::Oldest => *position >= after,
            });
        }
        if self.positions.len() < wanted && !self.reaches_end {
            self.scan(tx, page).await?;
        }

        let next = self.positions.iter().take(wanted);
        let admitted = next.map(|&DeadLetterPosition { id, .. }| ItemRow { table: None, id });
        let rows = list_among(tx, page, &admitted.collect()).await?;
        let was_all = self.reaches_end && self.positions.len() <= wanted;
        if rows.len() as i64 == page.limit || was_all {
            return Ok(rows);
        }

        // Too many have changed, and a short page would end the list.
        self.positions.clear();
        self.reaches_end = false;
        list_among(tx, page, &AdmittedRows::ANY).await
    }

    async fn scan(&mut self, tx: &mut ReadTx<'_>, page: PageRequest<'_>) -> Result<()> {
        let window = PageRequest {
            limit: WINDOW_SIZE as i64,
            ..page
        };
        let query = window.bind(POSITIONS, &AdmittedRows::ANY, tx);

        self.positions.clear();
        let add = |(dead_lettered_at, id): (Instant, _)| {
            self.positions.push(DeadLetterPosition {
                dead_lettered_at,
                id,
            });
        };
        tx.for_each_row("list the dead letters", query, add).await?;

        self.reaches_end = self.positions.len() < WINDOW_SIZE;
        self.positions.sort_unstable();
        if page.order == TimeOrder::Newest {
            self.positions.reverse();
        }
        Ok(())
    }
}
