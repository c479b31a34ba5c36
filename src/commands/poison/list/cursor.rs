//! The cursor with which `poison list` continues on its next page.

use std::cmp::Reverse;

use uuid::Uuid;

use crate::base::cursor::CursorKey;
use crate::base::instant::Instant;
use crate::domain::sort_order::{CandidateOrder, TimeOrder, TimePosition};
use crate::domain::tables::WorkTable;
use crate::store::service::work_rows::poison::{CandidateKey, PoisonPageStart};

/// A position in one of the sort orders. It includes the table because the same id may be in two
/// tables.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum PoisonCursor {
    /// Most tries first, then oldest.
    Attempts {
        tries: Reverse<i32>,
        position: (Instant, Uuid),
        table: WorkTable,
    },
    /// By time alone.
    Time {
        position: TimePosition<(Instant, Uuid)>,
        table: WorkTable,
    },
}

impl PoisonCursor {
    pub fn new(key: &CandidateKey, order: CandidateOrder) -> Self {
        let position = (key.created_at, key.message_id);
        let table = key.table;
        let by_time = |order| Self::Time {
            position: TimePosition::new(order, position),
            table,
        };

        match order {
            CandidateOrder::Attempts => Self::Attempts {
                tries: Reverse(key.tries),
                position,
                table,
            },
            CandidateOrder::Newest => by_time(TimeOrder::Newest),
            CandidateOrder::Oldest => by_time(TimeOrder::Oldest),
        }
    }

    pub fn order(&self) -> CandidateOrder {
        match self {
            Self::Attempts { .. } => CandidateOrder::Attempts,
            Self::Time { position, .. } => match position.order() {
                TimeOrder::Newest => CandidateOrder::Newest,
                TimeOrder::Oldest => CandidateOrder::Oldest,
            },
        }
    }

    /// Returns the start of the page that follows this cursor.
    pub fn to_page_start(&self, inclusive: bool) -> PoisonPageStart {
        let (tries, (created_at, message_id), last_table) = match self {
            Self::Attempts {
                tries,
                position,
                table,
            } => (Some(tries.0), *position, *table),
            Self::Time { position, table } => (None, *position.key(), *table),
        };
        // The table is the last sort key, so rows that tie with the cursor are still to come in
        // later tables.
        let inclusive_tables = WorkTable::ALL
            .into_iter()
            .filter(|table| *table > last_table || (*table == last_table && inclusive))
            .collect();

        PoisonPageStart {
            tries,
            created_at,
            message_id,
            inclusive_tables,
        }
    }
}

impl CursorKey for PoisonCursor {
    fn to_parts(&self) -> Vec<String> {
        let mut parts = Vec::new();
        let table = match self {
            Self::Attempts {
                tries,
                position,
                table,
            } => {
                parts.push(tries.0.to_string());
                parts.extend(position.to_parts());
                table
            }
            Self::Time { position, table } => {
                parts.extend(position.to_parts());
                table
            }
        };
        parts.push(table.wh_name().to_owned());
        parts
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let (table, parts) = parts.split_last()?;
        let table = WorkTable::from_wh_name(table)?;
        if let Some(position) = TimePosition::from_parts(parts) {
            return Some(Self::Time { position, table });
        }

        let (tries, position) = parts.split_first()?;
        let tries = Reverse(tries.parse().ok()?);
        Some(Self::Attempts {
            tries,
            position: <(Instant, Uuid)>::from_parts(position)?,
            table,
        })
    }
}
