//! Sends one request to a webhook. The URL is a secret, so no error may contain it.

use std::sync::Arc;
use std::time::Duration;

use chrono::{DateTime, Utc};
use ureq::Agent;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

use crate::error::{Error, ExitStatus};
use crate::input::blocking::interruptible;
use crate::settings::Secret;

const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_ATTEMPTS: u32 = 3;
/// The longest wait before a retry. A longer `Retry-After` is left to a later run.
const MAX_WAIT_SECONDS: i64 = 10;
/// The longest `Retry-After` that is honored, so that a webhook can't silence the alerts for long.
const MAX_PAUSE_SECONDS: i64 = 3600;

pub(super) struct PostFailure {
    pub error: Error,
    /// The earliest time at which the webhook accepts another post, in seconds since 1970.
    pub not_before: Option<i64>,
}

impl From<Error> for PostFailure {
    fn from(error: Error) -> Self {
        Self {
            error,
            not_before: None,
        }
    }
}

/// Posts `body`, no earlier than `not_before`. Retries if the response has a short `Retry-After`.
pub(super) fn post(
    url: &Secret,
    body: &str,
    mut not_before: Option<i64>,
) -> Result<(), PostFailure> {
    let post_error = |message: String| Error::new(ExitStatus::Failed, message);
    let agent = build_agent();
    for _ in 0..MAX_ATTEMPTS {
        let wait_seconds = not_before
            .map_or(0, |time| time - Utc::now().timestamp())
            .max(0);
        if wait_seconds > MAX_WAIT_SECONDS {
            break;
        }

        let response = interruptible(|| {
            std::thread::sleep(Duration::from_secs(wait_seconds.unsigned_abs()));
            agent
                .post(url.reveal())
                .content_type("application/json; charset=utf-8")
                .send(body)
        })
        .map_err(|error| post_error(describe_error(&error)))?;
        if response.status().is_success() {
            return Ok(());
        }

        let retry_after = response
            .headers()
            .get("retry-after")
            .and_then(|value| parse_retry_after(value.to_str().ok()?));
        if retry_after.is_none() {
            // The body is not shown, because it may repeat the URL.
            return Err(post_error(format!("the webhook answered {}", response.status())).into());
        }
        not_before = retry_after;
    }

    Err(PostFailure {
        error: post_error("the webhook asked us to try again later".to_owned()),
        not_before,
    })
}

fn build_agent() -> Agent {
    let native_certs = rustls_native_certs::load_native_certs().certs;
    let roots: Vec<_> = native_certs
        .iter()
        .map(|certificate| Certificate::from_der(certificate).to_owned())
        .collect();
    let tls = TlsConfig::builder()
        .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .root_certs(RootCerts::new_with_certs(&roots));

    Agent::config_builder()
        .tls_config(tls.build())
        .timeout_global(Some(TIMEOUT))
        .http_status_as_error(false)
        .max_redirects(0)
        .user_agent(concat!("whizbang/", env!("CARGO_PKG_VERSION")))
        .build()
        .into()
}

/// Parses `Retry-After`, which is a number of seconds or a date, into seconds since 1970.
fn parse_retry_after(value: &str) -> Option<i64> {
    let now = Utc::now().timestamp();
    let time = match value.trim().parse::<u32>() {
        Ok(seconds) => now + i64::from(seconds),
        Err(_) => DateTime::parse_from_rfc2822(value).ok()?.timestamp(),
    };
    Some(time.min(now + MAX_PAUSE_SECONDS))
}

fn describe_error(error: &ureq::Error) -> String {
    match error {
        ureq::Error::Timeout(_) => format!("no answer within {} seconds", TIMEOUT.as_secs()),
        ureq::Error::HostNotFound => "its host was not found".to_owned(),
        // The text of a TLS error may name the host.
        ureq::Error::Io(error) if error.kind() == std::io::ErrorKind::InvalidData => {
            "TLS failed; check its certificate".to_owned()
        }
        ureq::Error::Io(error) => format!("could not connect ({})", error.kind()),
        ureq::Error::BadUri(_) | ureq::Error::Http(_) => "its URL is invalid".to_owned(),
        _ => "the request failed".to_owned(),
    }
}
