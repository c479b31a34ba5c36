//! The rules of `replay`, which moves dead letters back to their work tables.

mod edit;
mod options;
mod order;
mod plan;
mod prediction;
mod sagas;
mod unknown_ids;
mod verb;

pub use edit::{Editing, object_to_uneditable};
pub use options::Options;
pub use order::StreamOrder;
pub use prediction::{Outlook, outlooks};
pub use verb::{Replaying, replaying};
