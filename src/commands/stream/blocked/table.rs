//! The list of blocked streams as people see it.

use super::BlockedHead;
use crate::base::ids::IdSpace;
use crate::commands::stream::wait_cell::wait_cell;
use crate::output::format::{Cell, Field, InService, Tone, fields};
use crate::reporting::error_cells::error_cell;

pub(super) const COLUMNS: &[Field<InService<BlockedHead>>] = &fields!(|head| {
    [showing("stream_id"), short_ids(IdSpace::Messages)]
    "Stream": head.stream_id.map_or(Cell::Absent("none"), Cell::Id),
    // A message without a stream can only be looked up by its own id.
    [short_ids(IdSpace::Messages)] "Message ID": message_id_cell(head),
    [showing("table"), medium_priority]
    "Queue": head.mute_unless_stuck(head.facts.row.table.queue_name()),
    [strip_namespace] "Blocked by": head.mute_unless_stuck(head.subject_name()),
    "Waiting": head.mute_unless_stuck(head.followers),
    "For": Cell::Age(head.since),
    [showing("error")] "Why": head.mute_unless_stuck(head.wait_cell()),
    [low_priority] "Error": head.mute_unless_stuck(error_cell(head.facts.row.error.as_deref())),
});

fn message_id_cell(head: &BlockedHead) -> Cell {
    match head.stream_id {
        Some(_) => Cell::None,
        None => head.facts.row.message_id.into(),
    }
}

impl BlockedHead {
    /// Says why the message doesn't run.
    pub fn wait_cell(&self) -> Cell {
        wait_cell(&self.facts, &self.cause, self.label)
    }

    /// The message type, or the name of the projection.
    fn subject_name(&self) -> Option<&str> {
        let row = &self.facts.row;
        row.perspective_name
            .as_deref()
            .or(row.message_type.as_deref())
    }

    /// Lets the stuck streams stand out from those that resume automatically.
    fn mute_unless_stuck(&self, value: impl Into<Cell>) -> Cell {
        let tone = (!self.cause.is_stalled()).then_some(Tone::Muted);
        value.into().toned(tone)
    }
}
