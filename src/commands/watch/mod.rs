//! `whizbang watch`: follows a service on a live screen or as a stream of samples.

mod panel;
mod run;
mod sample;
mod view;

pub use run::Watch;
pub use sample::KIND;
