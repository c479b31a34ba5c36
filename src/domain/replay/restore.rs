//! Determines which columns dead-lettering lost (facts §1.9), and where a replay restores them
//! from.

use super::facts::ReplayFacts;
use crate::domain::tables::WorkTable;

/// How well a replay can restore a work row's columns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ColumnRestoration {
    /// Where the columns come from: `before-image`, `event-store`, `dead-letter`, `service`.
    pub source: &'static str,
    /// Columns taken from live rows of the same type.
    pub inferred: Vec<&'static str>,
    /// Columns that can't be restored to their original values.
    pub lost: Vec<&'static str>,
}

/// The name in [`ColumnRestoration::lost`] for the flags that decide how a received event is
/// stored, for example as an ephemeral one (facts §4).
pub const EVENT_FLAGS: &str = "event_flags";

/// The name for the metadata that the service derives from an event's payload: its superseding key,
/// its time to live, and the data subjects by which an erasure finds its stream (facts §3.5).
pub const DERIVED_METADATA: &str = "derived_metadata";

/// The flags of ephemeral and superseding events.
const FLAGS_WITH_METADATA: i32 = 8 | 128;

/// Columns that get the values of a new message if they cannot be restored.
pub const DEFAULTED_COLUMNS: [&str; 4] = ["status", "created_at", "flags", "priority"];

impl ColumnRestoration {
    /// The restoration when the service requeues the message, and derives every column from the
    /// message and its type.
    pub fn by_service() -> Self {
        Self {
            source: "service",
            ..Self::default()
        }
    }

    /// The lost columns that have no harmless default, so that the message may be handled
    /// differently.
    pub fn lost_without_default(&self) -> impl Iterator<Item = &'static str> {
        self.lost
            .iter()
            .copied()
            .filter(|name| !DEFAULTED_COLUMNS.contains(name))
    }
}

/// Which of the columns that older services lack a work table has.
#[derive(Clone, Copy, Debug, Default)]
pub struct LaterColumns {
    pub has_priority: bool,
    pub has_flags: bool,
}

/// Works out which columns can be restored.
pub fn plan_restoration(facts: &ReplayFacts, columns: LaterColumns) -> ColumnRestoration {
    let details = &facts.details;
    let mut lost = Vec::new();
    let mut inferred = Vec::new();
    if details.before_image.is_some() {
        return ColumnRestoration {
            source: "before-image",
            inferred,
            lost,
        };
    }

    let has_saved_columns = details.saved_is_event.is_some();
    // The hops of a message tell its scope, source and priority (facts §3.6).
    let has_columns_or_hops = has_saved_columns || details.has_hops;
    if columns.has_priority && !has_columns_or_hops {
        lost.push("priority");
    }

    if facts.table == Some(WorkTable::Perspective) {
        lost.extend(["status", "created_at"]);
        return ColumnRestoration {
            source: "dead-letter",
            inferred,
            lost,
        };
    }

    let event = details.event;
    if event.is_none() && !has_columns_or_hops {
        lost.push("scope");
    }

    // An outbox message that is an event is in the event store of its own service.
    let is_unstored =
        !has_saved_columns && event.is_none() && facts.table == Some(WorkTable::Inbox);
    let is_event = if facts.evidence.is_event {
        Some(true)
    } else {
        facts.typical_columns.is_event
    };
    let will_be_stored =
        is_unstored && is_event == Some(true) && facts.stream_id.is_some() && columns.has_flags;

    if will_be_stored && facts.typical_columns.flags.is_some() {
        inferred.push("flags");
    } else if !has_saved_columns && !event.is_some_and(|event| event.has_flags) {
        lost.push("flags");
        if will_be_stored {
            lost.push(EVENT_FLAGS);
        }
    }

    let flags = facts.typical_columns.flags.unwrap_or_default();
    let needs_metadata = details.lacks_metadata && flags & FLAGS_WITH_METADATA != 0;
    if will_be_stored && (needs_metadata || details.lacks_data_subjects) {
        lost.push(DERIVED_METADATA);
    }

    if is_unstored {
        match is_event {
            Some(_) => inferred.push("is_event"),
            None if facts.was_dispatched => {}
            None => lost.push("is_event"),
        }
    }

    lost.push("status");
    if facts.table == Some(WorkTable::Outbox) {
        lost.push("created_at");
    }

    let source = if event.is_some() && !has_saved_columns {
        "event-store"
    } else {
        "dead-letter"
    };
    ColumnRestoration {
        source,
        inferred,
        lost,
    }
}
