//! The rules of `replay`, which puts dead letters back into their work tables.

mod edit;
mod options;
mod order;
mod outlook;
mod plan;
mod sagas;
mod unknown;
mod verb;

pub use edit::{Editing, object_to_uneditable};
pub use options::Options;
pub use order::StreamOrder;
pub use outlook::{Outlook, outlooks};
pub use verb::{Replaying, replaying};
