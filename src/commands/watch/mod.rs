//! `whizbang watch`: follows a service on the triage screen or as a stream of samples.

mod pace;
mod run;
mod sample;
mod triage;

pub use run::WatchArgs;
pub use sample::KIND;
