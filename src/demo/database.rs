//! The database that holds the demo, or is about to.

use std::fmt;
use std::time::Duration;

use sqlx::postgres::PgConnection;

use crate::domain::redact::command_line::redact_url;
use crate::error::Result;
use crate::settings::{ConnectTarget, Env, Secret, resolve_demo_target};
use crate::store::open_connection;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Displays as `user@host:port/database`.
#[derive(Clone)]
pub struct DemoDatabase {
    url: Secret,
    target: ConnectTarget,
}

impl DemoDatabase {
    /// Resolves a connection string as the demo's profile will, so no variable can redirect it.
    pub fn from_url(url: &str, env: &Env) -> Result<Self> {
        Ok(Self {
            url: Secret::new(url),
            target: resolve_demo_target(url, env)?,
        })
    }

    pub fn url(&self) -> &Secret {
        &self.url
    }

    pub fn redacted_url(&self) -> String {
        redact_url(self.url.reveal())
    }

    pub fn name(&self) -> &str {
        &self.target.database.value
    }

    pub(super) fn user(&self) -> &str {
        &self.target.user.value
    }

    pub(super) async fn connect(&self) -> Result<PgConnection> {
        let opened = open_connection(&self.target, CONNECT_TIMEOUT).await?;
        Ok(opened.connection)
    }
}

impl fmt::Display for DemoDatabase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.target.fmt(f)
    }
}
