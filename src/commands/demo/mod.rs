//! `whizbang demo`: runs a private PostgreSQL server with a sample incident to try commands on.

mod run;
mod server;
mod steps;
mod tour;
mod work;

pub use run::DemoArgs;
pub use server::KIND;
pub use work::KIND as WORK;
