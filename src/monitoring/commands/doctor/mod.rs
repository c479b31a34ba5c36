//! `whizbang doctor`: diagnoses problems with the server, the session and each service.

mod attempts;
mod bloat;
mod finding;
mod grants;
mod health;
mod holds;
mod locks;
mod publications;
mod recovery;
mod release;
mod roles;
mod run;
mod screen;
mod server;
mod service;
mod visibility;

pub use finding::KIND;
pub use run::DoctorArgs;
