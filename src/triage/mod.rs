//! `whizbang watch`: follows a service on the triage screen or as a stream of samples.

mod pace;
mod run;
mod sample;
mod screen;

pub use run::WatchArgs;
pub use sample::KIND;
