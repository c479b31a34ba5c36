//! Checks of the server and the session.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::finding::{DoctorFinding, recover_from_error};
use super::visibility;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::settings::Host;
use crate::store::Store;
use crate::store::postgres::quoting::quote_identifier;
use crate::store::service::health::doctor::{self, ServerInfo};

/// The major versions of PostgreSQL that the tests run on.
const MIN_VERSION: i32 = 14;
const MAX_TESTED_VERSION: i32 = 18;

/// The largest clock skew that is not reported.
const CLOCK_TOLERANCE: Duration = Duration::from_secs(2);

pub async fn check(context: &mut Context<'_>) -> Result<Vec<DoctorFinding>> {
    // Connect first, so that the time to connect is not mistaken for clock skew.
    context.store.read_without_service(async |_| Ok(())).await?;

    let before = local_micros();
    let server = context
        .store
        .read_without_service(async |tx| doctor::fetch_server_info(tx).await)
        .await;
    let after = local_micros();

    let target = context.store.target();
    let mut findings = vec![DoctorFinding::ok(
        "connection",
        format!(
            "{target} is {} ({})",
            target.describe_protection(),
            target.describe_origins()
        ),
    )];
    let transport_findings = match &server {
        Ok(server) => check_transport(&mut context.store, server).await,
        Err(_) => Ok(Vec::new()),
    };

    let server_findings = server.map(|server| {
        vec![
            check_version(&server),
            check_role(&server),
            check_access(&server),
            check_sessions(&server),
            check_clock(server.clock.unix_micros().unwrap_or(before), before, after),
        ]
    });
    findings.extend(recover_from_error("server", server_findings)?);

    let standby = context
        .store
        .read_without_service(async |tx| visibility::check_standby(tx).await)
        .await;
    findings.extend(recover_from_error("standby", standby)?);
    findings.extend(recover_from_error("pooler", transport_findings)?);
    Ok(findings)
}

/// Checks for a pooler and for encryption.
async fn check_transport(store: &mut Store, server: &ServerInfo) -> Result<Vec<DoctorFinding>> {
    if store.is_direct().await? {
        return Ok(vec![
            check_tls(server.tls, server.local, &describe_encryption(server)),
            DoctorFinding::ok("pooler", "none (direct connection to the server)"),
        ]);
    }

    // The server only sees the pooler's connection, not ours.
    let pooler_to_server = if server.tls {
        "encrypted"
    } else if server.local {
        "local, over a Unix socket"
    } else {
        "not encrypted"
    };
    let is_local = matches!(store.target().server.host.value, Host::Socket(_));
    let is_encrypted = store.is_encrypted().await?;

    let text = format!(
        "connected through a pooler, which works for everything except `migrate run`. The pooler's \
         connection to the server is {pooler_to_server}"
    );
    Ok(vec![
        check_tls(is_encrypted, is_local, "encrypted up to the pooler"),
        DoctorFinding::note("pooler", text)
            .with_remedy("connect directly to the server for `migrate run`"),
    ])
}

fn check_version(server: &ServerInfo) -> DoctorFinding {
    let version = format!("PostgreSQL {}", server.version);
    let major_version = server.version_number / 10_000;
    match major_version {
        MIN_VERSION..=MAX_TESTED_VERSION => DoctorFinding::ok("server", version),
        ..MIN_VERSION => DoctorFinding::problem(
            "server",
            format!("{version} is not supported. The minimum version is {MIN_VERSION}"),
        )
        .with_remedy("upgrade the server"),
        _ => DoctorFinding::warning(
            "server",
            format!("{version} is untested. The latest tested version is {MAX_TESTED_VERSION}"),
        )
        .with_remedy("check for a newer version of whizbang"),
    }
}

fn describe_encryption(server: &ServerInfo) -> String {
    let version = server.tls_version.as_deref().unwrap_or_default();
    let cipher = server.tls_cipher.as_deref().unwrap_or_default();
    format!("encrypted: {version}, {cipher}")
}

/// Reports on the encryption of whizbang's own connection.
fn check_tls(is_encrypted: bool, is_local: bool, description: &str) -> DoctorFinding {
    if is_encrypted {
        DoctorFinding::ok("tls", description)
    } else if is_local {
        DoctorFinding::ok("tls", "not used (Unix socket)")
    } else {
        DoctorFinding::warning("tls", "the connection is not encrypted").with_remedy(
            "enable TLS on the server or pooler, and set sslmode=verify-full and sslrootcert",
        )
    }
}

fn check_role(server: &ServerInfo) -> DoctorFinding {
    let role = &server.role;
    if !server.superuser {
        return DoctorFinding::ok("role", format!("role {role} is not a superuser"));
    }

    DoctorFinding::warning(
        "role",
        format!("role {role} is a superuser and bypasses all privilege checks"),
    )
    .with_remedy(format!(
        "use a different role with the grants printed by {}",
        command!("migrate grants --role NAME")
    ))
}

fn check_access(server: &ServerInfo) -> DoctorFinding {
    let remedy = "connect to the primary to make changes. Read-only commands work here";
    if server.in_recovery {
        DoctorFinding::note(
            "access",
            "this server is a standby, so it refuses changes and may lag behind",
        )
        .with_remedy(remedy)
    } else if server.read_only {
        DoctorFinding::note(
            "access",
            "default_transaction_read_only is on, so changes are refused",
        )
        .with_remedy(remedy)
    } else {
        DoctorFinding::ok("access", "the server accepts changes")
    }
}

fn check_sessions(server: &ServerInfo) -> DoctorFinding {
    if server.sees_sessions {
        return DoctorFinding::ok("sessions", "other roles' sessions are visible");
    }

    DoctorFinding::note(
        "sessions",
        "other roles' sessions are not visible, so live instances are detected only by heartbeat \
         and lock",
    )
    .with_code([format!(
        "GRANT pg_read_all_stats TO {};",
        quote_identifier(&server.role)
    )])
}

/// Compares the server's clock with the local one.
///
/// `server` was read between the local times `before` and `after`. All are in Unix microseconds.
fn check_clock(server: i64, before: i64, after: i64) -> DoctorFinding {
    let skew_micros = if server < before {
        before - server
    } else {
        (server - after).max(0)
    };
    let difference = Duration::from_micros(skew_micros.unsigned_abs());
    if difference < CLOCK_TOLERANCE {
        return DoctorFinding::ok("clock", "the local and server clocks agree");
    }

    let skew = humantime::format_duration(Duration::from_secs(difference.as_secs()));
    let direction = if server < before {
        "behind"
    } else {
        "ahead of"
    };

    DoctorFinding::warning(
        "clock",
        format!("the server clock is {skew} {direction} the local clock"),
    )
    .with_remedy("synchronize the clocks. Rows and reports use the server's time")
}

fn local_micros() -> i64 {
    let since_epoch = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    i64::try_from(since_epoch.as_micros()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::monitoring::commands::doctor::finding::DoctorStatus;

    const SECOND: i64 = 1_000_000;

    #[test]
    fn query_latency_does_not_count_as_clock_skew() {
        assert_eq!(
            check_clock(105 * SECOND, 100 * SECOND, 110 * SECOND).status,
            DoctorStatus::Ok
        );
        assert_eq!(
            check_clock(111 * SECOND, 100 * SECOND, 110 * SECOND).status,
            DoctorStatus::Ok
        );
        assert_eq!(
            check_clock(170 * SECOND, 100 * SECOND, 110 * SECOND).status,
            DoctorStatus::Warning
        );
        assert_eq!(
            check_clock(40 * SECOND, 100 * SECOND, 110 * SECOND).status,
            DoctorStatus::Warning
        );
    }
}
