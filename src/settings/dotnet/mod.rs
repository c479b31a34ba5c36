//! Finds the connection string that a .NET service would use, or says why there is none to use.
//!
//! `project` finds the services in a folder and reads their `layer`s of configuration. `resolve`
//! stacks those as .NET does for each environment, and `discovery` chooses among the results.
//! `tests/fixtures/dotnet/` has the answers of .NET itself.

mod build_file;
mod connection;
mod discovery;
mod launch;
mod layer;
mod project;
mod resolve;
mod search;
pub(super) mod settings_file;
mod user_secrets;
mod value;

pub use connection::DiscoveredConnection;
pub use discovery::{ConnectionChoice, ConnectionSearch};

const STAGING: &str = "Staging";
const PRODUCTION: &str = "Production";
const DEVELOPMENT: &str = "Development";
