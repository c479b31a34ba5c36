//! What the database of each release holds, and what should happen when the current version uses
//! it.

mod eighth;
mod eleventh;
mod fifth;
mod first;
mod fourth;
mod ninth;
mod second;
mod seventh;
mod sixth;
mod tenth;
mod third;
mod twelfth;

pub use eighth::EIGHTH;
pub use eleventh::ELEVENTH;
pub use fifth::FIFTH;
pub use first::FIRST;
pub use fourth::FOURTH;
pub use ninth::NINTH;
pub use second::SECOND;
pub use seventh::SEVENTH;
pub use sixth::SIXTH;
pub use tenth::TENTH;
pub use third::THIRD;
pub use twelfth::TWELFTH;

use crate::support::release::Release;

/// An operation's items: matched, done, skipped, failed and pending.
pub type Totals = [u64; 5];

pub struct Recorded {
    pub release: Release,
    pub migrations: &'static [u64],
    /// The number of audit records and the hash of the last one, which covers all earlier records.
    pub chain: (usize, &'static str),
    /// Id, action, state and totals of all operations, oldest first. The first two park and promote
    /// `message`.
    pub operations: &'static [(&'static str, &'static str, &'static str, Totals)],
    pub ticket_of_promote: Option<&'static str>,
    pub message: &'static str,
    /// The indexes of the operations that concern `message`.
    pub history_of_message: &'static [usize],
    /// The number of all findings and of the closed ones.
    pub findings: (usize, usize),
    pub saga: RepairedSaga,
    pub plan: KeptPlan,
    /// The number of outbox rows and of dead letters.
    pub rows: (i64, i64),
    /// The operations to undo or restore, in order: id, items, and `rows` afterwards.
    pub reversals: &'static [(&'static str, u64, (i64, i64))],
}

pub struct RepairedSaga {
    pub id: &'static str,
    pub repair_key: &'static str,
    /// When the repair started and ended.
    pub times: [&'static str; 2],
}

/// A planned replay, and the result of applying it.
pub struct KeptPlan {
    pub id: &'static str,
    pub status: i32,
    pub totals: Totals,
    pub codes: &'static [Option<&'static str>],
    /// How many of its messages end up in the outbox.
    pub in_outbox: i64,
}
