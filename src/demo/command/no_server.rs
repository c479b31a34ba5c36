//! Stands in for `server.rs` on Windows, where the demo has no private server.

use super::status::{DemoState, DemoStatus};
use crate::demo::config::DemoConfig;
use crate::demo::database::DemoDatabase;
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::output::terminal::Console;
use crate::settings::Env;

pub(super) async fn start(
    _: &mut Console,
    _: &DemoConfig,
    _: &Env,
    _fresh: bool,
) -> Result<DemoDatabase> {
    let docker = "docker run -d -p 127.0.0.1:5433:5432 -e POSTGRES_PASSWORD=demo postgres";
    let demo = command!("demo --into postgresql://postgres:demo@127.0.0.1:5433/postgres");

    Err(
        Error::usage("the demo can't start its own server on Windows")
            .hint(format!("start an empty one, for example with `{docker}`"))
            .hint(format!("then run {demo}")),
    )
}

pub(super) fn stop(_: &DemoConfig, _: &Env) -> Result<bool> {
    Ok(false)
}

pub(super) fn delete(_: &DemoConfig, _: &Env) -> Result<()> {
    Ok(())
}

pub(super) fn find_database(_: &DemoConfig, _: &Env) -> Result<Option<DemoDatabase>> {
    Ok(None)
}

pub(super) fn status(_: &DemoConfig, _: &Env) -> Result<DemoStatus> {
    Ok(DemoStatus {
        state: DemoState::Absent,
        database: None,
        private_server: None,
    })
}
