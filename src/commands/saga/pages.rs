//! Pages of sagas. They come from queries that know no order of ours, so that all of them pass by and the first are kept.

use crate::commands::listing::PageFlags;
use crate::context::Context;
use crate::domain::printed::{command, quote};
use crate::domain::tools::cursor::{Cursor, Position};
use crate::error::{Error, Result};
use crate::view::{Cell, Kind, Page, Summary};

/// The place of a saga in an order.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// Which order it is of.
    pub order: String,
    /// What the order is by; smaller comes first.
    pub rank: i64,
    /// Its kind.
    pub saga: String,
    /// Its id.
    pub saga_id: String,
}

impl Position for Place {
    fn parts(&self) -> Vec<String> {
        vec![self.order.clone(), self.rank.to_string(), self.saga.clone(), self.saga_id.clone()]
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let [order, rank, saga, saga_id] = parts else { return None };
        let (order, saga, saga_id) = ((*order).to_owned(), (*saga).to_owned(), (*saga_id).to_owned());
        Some(Self { order, rank: rank.parse().ok()?, saga, saga_id })
    }
}

/// The first rows of an order behind a place, kept while all of them pass by: never more than twice a page.
pub struct Firsts<R> {
    after: Option<Place>,
    limit: u64,
    rows: Vec<(Place, R)>,
}

impl<R> Firsts<R> {
    /// None so far. `order`: the one that the cursor has to be of.
    ///
    /// # Errors
    /// Usage for a cursor of another list.
    pub fn new(flags: &PageFlags, order: &str) -> Result<Self> {
        let foreign =
            |message: String| Error::usage(message).hint("give the cursor that this same list printed");
        let after = flags.after.as_ref().map(Cursor::decode::<Place>).transpose();
        let after = after.map_err(|error| foreign(error.to_string()))?.map(|(place, _)| place);
        if after.as_ref().is_some_and(|place| place.order != order) {
            return Err(foreign("the cursor belongs to another list".to_owned()));
        }
        Ok(Self { after, limit: flags.limit, rows: Vec::new() })
    }

    /// Keeps a row where it is among the first.
    pub fn take(&mut self, place: Place, row: R) {
        if self.after.as_ref().is_some_and(|after| place <= *after) {
            return;
        }
        self.rows.push((place, row));
        if self.rows.len() > self.wanted().saturating_mul(2).max(1_000) {
            self.cut();
        }
    }

    /// One more than is shown, which tells whether there are more.
    fn wanted(&self) -> usize {
        usize::try_from(self.limit).unwrap_or(usize::MAX).saturating_add(1)
    }

    fn cut(&mut self) {
        self.rows.sort_by(|(a, _), (b, _)| a.cmp(b));
        self.rows.truncate(self.wanted());
    }

    /// Prints them; gives how many they are.
    ///
    /// # Errors
    /// Usage when `--columns` names an unknown one; output (74).
    pub fn print(
        mut self,
        context: &mut Context<'_>,
        kind: &'static Kind,
        summary: &Summary,
        cells: impl Fn(&Place, R) -> Vec<Cell>,
    ) -> Result<u64> {
        self.cut();
        let more = self.rows.len() == self.wanted();
        self.rows.truncate(self.wanted() - 1);
        let next = self.rows.last().filter(|_| more).map(|(place, _)| Cursor::encode(place, "").to_string());
        let page = Page { limit: self.limit, count: self.rows.len() as u64, next };
        let first = self.rows.first().map(|(place, _)| command!("saga show {}", quote(&place.saga_id)));
        let cells = self.rows.into_iter().map(|(place, row)| cells(&place, row)).collect();
        context.console.emit(kind, cells, Some(&page), summary)?;
        if let Some(cursor) = &page.next {
            context.console.note(&format!("more follow: --after '{cursor}'"));
        }
        if let Some(show) = first {
            context.next_step("to see what happened to the first of them", &show);
        }
        Ok(page.count)
    }
}
