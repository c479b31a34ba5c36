//! The names of the three work tables and of the sources of dead letters.

use std::fmt;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use super::recorded::{Recorded, StoredName};

/// A table of work rows.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, ValueEnum, Deserialize, Serialize,
)]
#[serde(rename_all = "kebab-case")]
pub enum WorkTable {
    /// Messages to publish.
    #[value(alias = "wh_outbox")]
    Outbox,
    /// Messages to handle.
    #[value(alias = "wh_inbox")]
    Inbox,
    /// Events to apply to projections.
    #[value(
        name = "projection",
        aliases = ["perspective", "wh_perspective_events", "perspective-events", "perspectives"]
    )]
    Perspective,
}

impl WorkTable {
    /// All work tables, in the service's lock order (facts §5).
    pub const ALL: [Self; 3] = [Self::Outbox, Self::Inbox, Self::Perspective];

    /// The short name, as in JSON: `outbox`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Outbox => "outbox",
            Self::Inbox => "inbox",
            Self::Perspective => "perspective",
        }
    }

    /// The table's name with the default prefix, which is also what `source_table` holds:
    /// `wh_outbox`.
    pub const fn wh_name(self) -> &'static str {
        match self {
            Self::Outbox => "wh_outbox",
            Self::Inbox => "wh_inbox",
            Self::Perspective => "wh_perspective_events",
        }
    }

    /// The name for people.
    pub const fn queue_name(self) -> &'static str {
        match self {
            Self::Perspective => "projection",
            _ => self.name(),
        }
    }

    /// The inverse of [`WorkTable::wh_name`].
    pub fn from_wh_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|table| table.wh_name() == name)
    }
}

/// Where a dead letter came from: the text of `source_table` (facts §1.9).
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, ValueEnum, Deserialize, Serialize,
)]
#[serde(rename_all = "kebab-case")]
pub enum SourceTable {
    /// An outbox row.
    #[value(alias = "wh_outbox")]
    Outbox,
    /// An inbox row.
    #[value(alias = "wh_inbox")]
    Inbox,
    /// A projection item.
    #[value(
        name = "projection",
        aliases = ["perspective", "wh_perspective_events", "perspective-events", "perspectives"]
    )]
    Perspective,
    /// The broker's own dead-letter queue.
    Broker,
}

impl SourceTable {
    pub const ALL: [Self; 4] = [Self::Outbox, Self::Inbox, Self::Perspective, Self::Broker];

    /// The name for people.
    pub const fn queue_name(self) -> &'static str {
        match self.work_table() {
            Some(table) => table.queue_name(),
            None => self.name(),
        }
    }

    /// The short name, as in JSON.
    pub const fn name(self) -> &'static str {
        match self.work_table() {
            Some(table) => table.name(),
            None => "broker",
        }
    }

    /// The text of `source_table`.
    pub const fn wh_name(self) -> &'static str {
        match self.work_table() {
            Some(table) => table.wh_name(),
            None => "broker",
        }
    }

    /// The work table that the message was taken from; `None` for the broker.
    pub const fn work_table(self) -> Option<WorkTable> {
        match self {
            Self::Outbox => Some(WorkTable::Outbox),
            Self::Inbox => Some(WorkTable::Inbox),
            Self::Perspective => Some(WorkTable::Perspective),
            Self::Broker => None,
        }
    }

    /// The work table that a replay puts the message into: for the broker it is the inbox
    /// (facts §3.1).
    pub const fn replay_table(self) -> WorkTable {
        match self.work_table() {
            Some(table) => table,
            None => WorkTable::Inbox,
        }
    }
}

impl From<WorkTable> for SourceTable {
    fn from(table: WorkTable) -> Self {
        match table {
            WorkTable::Outbox => Self::Outbox,
            WorkTable::Inbox => Self::Inbox,
            WorkTable::Perspective => Self::Perspective,
        }
    }
}

impl fmt::Display for WorkTable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl fmt::Display for SourceTable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl StoredName for SourceTable {
    fn stored_name(self) -> &'static str {
        self.wh_name()
    }

    fn from_stored_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|table| table.wh_name() == name)
    }
}

impl Recorded<SourceTable> {
    /// The short name, or the stored text if it is unknown.
    pub fn short_name(&self) -> &str {
        self.known().map_or(self.as_str(), |table| table.name())
    }

    pub fn work_table(&self) -> Option<WorkTable> {
        self.known()?.work_table()
    }

    /// The name for people.
    pub fn queue_name(&self) -> &str {
        let table = self.work_table();
        table.map_or(self.short_name(), |table| table.queue_name())
    }

    pub fn to_item_table(&self) -> Recorded<ItemTable> {
        Recorded::decode(self.short_name())
    }
}

/// Where an item of an operation is. The audit log stores the short name of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ItemTable {
    Source(SourceTable),
    Finding,
    Stream,
}

impl From<WorkTable> for ItemTable {
    fn from(table: WorkTable) -> Self {
        Self::Source(table.into())
    }
}

impl StoredName for ItemTable {
    fn stored_name(self) -> &'static str {
        match self {
            Self::Source(table) => table.name(),
            Self::Finding => "finding",
            Self::Stream => "stream",
        }
    }

    fn from_stored_name(name: &str) -> Option<Self> {
        let sources = SourceTable::ALL.into_iter().map(Self::Source);
        let mut tables = sources.chain([Self::Finding, Self::Stream]);
        tables.find(|table| table.stored_name() == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_json_and_display_use_one_name() {
        for table in SourceTable::ALL {
            assert_eq!(SourceTable::from_str(table.name(), false), Ok(table));
            assert_eq!(SourceTable::from_str(table.queue_name(), false), Ok(table));
            assert_eq!(SourceTable::from_str(table.wh_name(), false), Ok(table));
            assert_eq!(
                serde_json::to_string(&table).unwrap(),
                format!("\"{table}\"")
            );
            assert_eq!(Recorded::decode(table.wh_name()).known(), Some(table));
        }

        for table in WorkTable::ALL {
            assert_eq!(WorkTable::from_str(table.name(), false), Ok(table));
            assert_eq!(WorkTable::from_str(table.wh_name(), false), Ok(table));
            assert_eq!(
                serde_json::to_string(&table).unwrap(),
                format!("\"{table}\"")
            );
            assert_eq!(WorkTable::from_wh_name(table.wh_name()), Some(table));
            assert_eq!(SourceTable::from(table).work_table(), Some(table));
        }
    }

    #[test]
    fn the_broker_is_not_a_work_table() {
        assert!(WorkTable::from_str("broker", false).is_err());
    }

    #[test]
    fn a_broker_message_goes_to_the_inbox() {
        assert_eq!(SourceTable::Broker.replay_table(), WorkTable::Inbox);
        assert_eq!(SourceTable::Broker.work_table(), None);
    }
}
