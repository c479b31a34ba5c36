//! `whizbang demo`: sets up an incident on a private server, on which any command can be tried.

mod run;
mod server;
mod steps;
mod tour;
mod work;

pub use run::DemoArgs;
pub use server::KIND;
pub use work::KIND as WORK;
