//! The fields that say where a dead letter stands, which `dlq list` and `dlq show` share.

use crate::base::instant::Instant;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::output::format::{Cell, Column, ColumnLookup};

pub const STATUS: Column = Column::new(
    "status",
    "needs-decision, will-be-retried, on-hold, promoted, requeued or given-up, as in `--status`",
);

pub const NEXT_AT: Column = Column::new(
    "next_at",
    "when the service will retry it; if the status is will-be-retried, null means at the next scan",
)
.future_time();

pub const HELD_BY: Column = Column::new(
    "held_by",
    "who last held or promoted it; null unless the status is on-hold or promoted, or if that \
     wasn't recorded",
)
.requires_lookup(ColumnLookup::Holder);

pub const HELD_UNTIL: Column = Column::new(
    "held_until",
    "deploy if a start of the service can end its hold, or infinity if it waits for a person; \
     null unless the status is on-hold or promoted",
);

pub const REPLACED_BY: Column = Column::new(
    "replaced_by",
    "the newer dead letter of its message, if that was requeued and failed again; null if the \
     service didn't record one",
);

pub const RECOVERY_STATUS: Column = Column::new(
    "recovery_status",
    "the library's own value: pending, recovering, held, recovered or given-up",
);

pub fn next_at(letter: &DeadLetter) -> Option<Instant> {
    let will_be_retried = letter.status == DeadLetterStatus::WillBeRetried;
    letter.next_recovery_at.filter(|_| will_be_retried)
}

pub fn held_until_cell(letter: &DeadLetter) -> Cell {
    if letter.has_weak_hold() {
        return "deploy".into();
    }
    letter.status.is_postponed().then_some("infinity").into()
}
