//! The items that a verb handles together.

use uuid::Uuid;

use crate::domain::tables::WorkTable;

/// The ids that a verb locks and plans in one go. `P` is the verb's
/// [`Prefetched`](super::Verb::Prefetched).
pub struct ItemBatch<'a, P = ()> {
    pub ids: &'a [Uuid],
    /// The work table of the items, if known. It matters because an id can be in two tables.
    pub table: Option<WorkTable>,
    /// What the verb read before it took the locks. A preview takes none, so it has nothing here.
    pub prefetched: Option<P>,
}

impl<'a, P> ItemBatch<'a, P> {
    pub fn new(ids: &'a [Uuid], table: Option<WorkTable>) -> Self {
        Self {
            ids,
            table,
            prefetched: None,
        }
    }

    pub fn from_ids(ids: &'a [Uuid]) -> Self {
        Self::new(ids, None)
    }
}
