//! `whizbang demo`: sets up a sample incident to try commands on.

mod provided;
mod run;
#[cfg_attr(windows, path = "no_server.rs")]
mod server;
mod stand_in;
#[cfg_attr(windows, expect(dead_code, reason = "there is no private server"))]
mod status;
mod steps;
mod tour;
mod work;

pub use run::DemoArgs;
pub use stand_in::run_beside_worker;
pub use status::KIND;
pub use work::KIND as WORK;
