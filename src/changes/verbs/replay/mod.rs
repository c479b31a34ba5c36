//! The rules of `replay`, which moves dead letters back to their work tables.

mod edit;
mod left_behind;
mod live_streams;
mod options;
mod order;
mod placer;
mod plan;
mod preview;
mod recording;
mod retried_anyway;
mod unknown_ids;
mod verb;
pub mod waves;

pub use edit::{EditVerb, object_to_uneditable};
pub use left_behind::warn_about_left_behind;
pub use options::{DEFAULT_MAX_INCARNATIONS, ReplayOptions, WavesFlag};
pub use order::StreamOrder;
pub use preview::{ReplayPreview, preview_replays};
pub use verb::{ReplayVerb, from_plan};
