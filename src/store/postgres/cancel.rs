//! Cancels abandoned statements. A dropped query would otherwise keep running on the server.

use std::time::Duration;

use super::progress::{Backend, ConnectionProgress};
use super::statement::unrewritten_query;
use super::{connect, silence};
use crate::base::instant::Instant;

queries! {
    // Cancels a backend's statement, provided that it is still in our transaction.
    CANCEL = ["
        SELECT pg_cancel_backend(a.pid)
        FROM pg_stat_activity AS a
        WHERE a.pid = $1 AND a.xact_start = $2 AND a.application_name = 'whizbang-cli'"];
}

/// Cancels the statements of `backends` over a new connection.
///
/// A backend is cancelled only if it is still in our transaction, because behind a pooler it may
/// serve another client by now. This is best effort: if the server is unreachable, it eventually
/// notices the closed connection.
pub async fn cancel(
    progress: &ConnectionProgress,
    connect_timeout: Duration,
    backends: &[Backend],
) {
    let Some(server) = progress.server() else {
        return;
    };
    if backends.is_empty() {
        return;
    }
    let Ok(connect::OpenConnection { mut connection, .. }) =
        connect::open(&server, connect_timeout).await
    else {
        return;
    };

    for backend in backends {
        let cancel = unrewritten_query(CANCEL)
            .bind(backend.pid)
            .bind(Instant::from_pg_micros(backend.started_at_micros));
        let _ = tokio::time::timeout(connect_timeout, cancel.execute(&mut connection)).await;
    }

    silence::close(connection).await;
}
