//! Whether a change could keep the workers from a stream while it worked on it.

use uuid::Uuid;

use super::objection::Warning;

/// The instance to which held inbox rows and projection items are leased for a moment, because
/// their claims don't look at a schedule twice. Its first half spells "whizbang".
pub const HOLD_INSTANCE: Uuid = Uuid::from_u128(0x7768697a_6261_6e67_0000_000000000001);
/// Takes the place of [`HOLD_INSTANCE`] for a row that is set aside, whose mark the lease overwrites.
pub const ASIDE_HOLD_INSTANCE: Uuid = Uuid::from_u128(0x7768697a_6261_6e67_0000_000000000002);

/// The result of holding a stream that has claimable rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StreamHold {
    Held,
    /// Another session keeps some of its rows locked.
    Contested,
    /// It has too many rows, so none of them is locked.
    TooLong,
}

impl StreamHold {
    /// The warning for an item that is changed all the same.
    pub fn warning(self, stream: Uuid) -> Option<Warning> {
        match self {
            Self::Held => None,
            Self::Contested => Some(Warning::new(
                format!(
                    "Another session has locked a waiting message of stream {stream}, so some may \
                     run out of order."
                ),
                "Another session has locked waiting messages of their streams, so some may run out \
                 of order.",
            )),
            Self::TooLong => Some(Warning::new(
                format!(
                    "Stream {stream} has too many waiting messages to hold them back, so some may \
                     run out of order."
                ),
                "Their streams have too many waiting messages to hold them back, so some may run \
                 out of order.",
            )),
        }
    }
}
