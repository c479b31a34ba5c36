//! Detects a pooler between us and the server.

use sqlx::postgres::{PgConnection, PgDatabaseError, PgSslMode};
use sqlx::{Connection, Row};

use super::connect;
use super::failure::convert_error;
use super::session::Store;
use super::silence::{self, WatchedConnection};
use super::statement::unrewritten_query;
use crate::error::{Error, ExitStatus, Result};
use crate::settings::SslMode;

queries! {
    // Whether our start-up setting reached the server, which means that there is no pooler.
    DIRECT = ["SELECT current_setting('whizbang.direct', true) = 'yes' AS direct"];
}

impl Store {
    /// Whether the connection goes straight to the server.
    ///
    /// Opens a session with a custom start-up setting. A server keeps it, while a pooler refuses or
    /// drops it. A pooler in session mode that forwards all start-up settings cannot be detected.
    pub async fn is_direct(&mut self) -> Result<bool> {
        let timeout = self.timeouts().connect;
        // Connect first, to decide which of several servers is meant.
        self.connection().await?;
        let target = self.target().clone();

        let options = connect::options(&target).options([("whizbang.direct", "yes")]);
        let attempt = tokio::time::timeout(timeout, PgConnection::connect_with(&options)).await;
        let connection = match attempt {
            Ok(Ok(connection)) => connection,
            Ok(Err(error)) if is_setting_refused(&error) => return Ok(false),
            // Reconnect without the setting, so that any other failure gets its usual explanation.
            _ => connect::open(&target, timeout).await?.connection,
        };

        let error_context = "detect a connection pooler";
        let mut connection = WatchedConnection::new(connection, self.timeouts());
        let row = connection
            .channel()
            .fetch_one(unrewritten_query(DIRECT))
            .await
            .map_err(|error| convert_error(error_context, error))?;
        let is_direct: Option<bool> = row
            .try_get("direct")
            .map_err(|error| convert_error(error_context, error))?;

        connection.close().await;
        Ok(is_direct.unwrap_or(false))
    }

    /// Whether our connection is encrypted. We cannot ask the server, because behind a pooler it
    /// sees only the pooler's connection.
    pub async fn is_encrypted(&self) -> Result<bool> {
        let target = self.target();
        match target.effective_sslmode() {
            SslMode::Disable => return Ok(false),
            SslMode::Allow | SslMode::Prefer => {}
            SslMode::Require | SslMode::VerifyCa | SslMode::VerifyFull => return Ok(true),
        }

        // These modes try TLS first, so they use it whenever requiring it succeeds.
        let options = connect::options(target).ssl_mode(PgSslMode::Require);
        let connecting = PgConnection::connect_with(&options);
        match tokio::time::timeout(self.timeouts().connect, connecting).await {
            Ok(Ok(connection)) => {
                silence::close(connection).await;
                Ok(true)
            }
            Ok(Err(sqlx::Error::Tls(_))) => Ok(false),
            Ok(Err(error)) => Err(convert_error(
                "determine whether the connection is encrypted",
                error,
            )),
            Err(_) => Err(Error::new(
                ExitStatus::Timeout,
                "could not determine whether the connection is encrypted",
            )),
        }
    }

    /// Fails with configuration (78) behind a pooler, because migrations need a direct connection.
    pub async fn require_direct(&mut self) -> Result<()> {
        if self.is_direct().await? {
            return Ok(());
        }
        Err(Error::config(
            "the connection goes through a pooler, but migrations need a direct connection",
        )
        .hint("connect directly to the server with `--database-url` or a separate profile"))
    }
}

/// Whether a pooler refused the start-up setting. PgBouncer reports an unknown setting as a
/// protocol violation.
fn is_setting_refused(error: &sqlx::Error) -> bool {
    error
        .as_database_error()
        .and_then(|error| error.try_downcast_ref::<PgDatabaseError>())
        .is_some_and(|error| {
            error.code() == "08P01" && error.message().contains("startup parameter")
        })
}
