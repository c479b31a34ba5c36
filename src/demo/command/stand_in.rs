//! Stands in for the demo's service while a command waits for it, because nothing else runs there.

use std::future::pending;
use std::time::Duration;

use tokio::time::sleep;

use super::server;
use crate::demo::config::DemoConfig;
use crate::demo::work::{self, WorkDuration};
use crate::error::Result;
use crate::session::context::Context;
use crate::settings::Env;
use crate::store::{ConnectionProgress, UnfinishedWork};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const ROUND_LIMIT: Duration = Duration::from_secs(300);

/// Runs a command. The worker connects only to the demo's own database, whatever the profile says.
pub async fn run_beside_worker<T>(
    context: &mut Context<'_>,
    command: impl AsyncFnOnce(&mut Context<'_>) -> T,
) -> T {
    let env = context.settings.is_demo().then(|| context.env.clone());
    let progress = context.store.progress();
    let worker = async {
        if let Some(env) = env {
            // Without the worker, the command ends its waves and says why.
            let _ = stand_in(&env, &progress).await;
        }
        pending().await
    };

    tokio::select! {
        result = command(context) => result,
        never = Box::pin(worker) => never,
    }
}

async fn stand_in(env: &Env, progress: &ConnectionProgress) -> Result<()> {
    let has_waves = || matches!(progress.unfinished(), Some(UnfinishedWork::Waves(_)));
    wait_until(|| has_waves() || progress.awaits_service()).await;

    let config = DemoConfig::from_env(env)?;
    let database = match config.provided_database(env)? {
        None => server::find_database(&config, env)?,
        provided => provided,
    };
    let Some(database) = database else {
        return Ok(());
    };

    work::send_waves(&database, || progress.awaits_service()).await?;
    loop {
        work::work(&database, WorkDuration::UntilIdle(ROUND_LIMIT), || false).await?;
        sleep(POLL_INTERVAL).await;
    }
}

async fn wait_until(condition: impl Fn() -> bool) {
    while !condition() {
        sleep(POLL_INTERVAL).await;
    }
}
