//! Sends a message to a webhook, and retries briefly where that helps.
//!
//! The URL and the headers are secrets, so no error may contain them.

mod failure;
mod proxy;
mod reason;

use std::io::Read;
use std::sync::Arc;
use std::time::{Duration, Instant};

use chrono::{DateTime, Utc};
use ureq::http::header::{CONTENT_TYPE, RETRY_AFTER};
use ureq::http::{HeaderValue, Method, Request, Response};
use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::{Agent, Body, Proxy};

use self::failure::{AttemptFailure, RequestRoute, RetryOutlook};
use crate::domain::alert::{Alert, AlertEvent};
use crate::error::{Error, ExitStatus};
use crate::input::blocking::interruptible;
use crate::settings::{Env, WebhookEndpoint};

const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_ATTEMPTS: u32 = 3;
/// The wait after the first attempt, if the webhook names none. It grows with each attempt.
const BACKOFF: Duration = Duration::from_secs(1);
/// The longest wait before an attempt. A longer `Retry-After` is left to a later run.
const MAX_WAIT: Duration = Duration::from_secs(10);
/// No attempt starts later than this, so that a dead webhook doesn't hold up the job.
const RETRY_PERIOD: Duration = Duration::from_secs(15);
/// The longest `Retry-After` that is honored, so that a webhook can't silence the alerts for long.
const MAX_PAUSE_SECONDS: i64 = 3600;
/// How much of a response is read to find the reason for a failure.
const MAX_RESPONSE_BYTES: u64 = 16 * 1024;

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

/// Which run tries again after a failure that may be temporary.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RetryPolicy {
    /// No later run would find the same problems, so one could only post them if it has a history.
    InThisRun,
    /// The next run finds the same problems, and sees that they weren't posted.
    InNextRun,
}

impl RetryPolicy {
    pub(super) fn for_alert(alert: &Alert, event: AlertEvent) -> Self {
        let is_reported_once = alert.problems.iter().any(|problem| problem.key.is_none());
        if event == AlertEvent::Report || is_reported_once || !alert.receipts.is_empty() {
            Self::InThisRun
        } else {
            Self::InNextRun
        }
    }
}

/// Posts `body`, no earlier than `not_before`. Any run retries after a short `Retry-After`.
pub(super) fn post(
    endpoint: &WebhookEndpoint,
    env: &Env,
    body: &str,
    not_before: Option<i64>,
    policy: RetryPolicy,
) -> Result<(), PostFailure> {
    let mut wait = not_before.map_or(Duration::ZERO, time_until);
    if wait > MAX_WAIT {
        let message = "the webhook asked an earlier run to try again later";
        return Err(PostFailure {
            error: Error::new(ExitStatus::Failed, message),
            not_before,
        });
    }

    let proxy = proxy::choose(&endpoint.url, env)?;
    let route = match &proxy {
        None => RequestRoute::Direct,
        Some(it) if endpoint.url.scheme_str() == Some("https") => RequestRoute::Tunnel(it.variable),
        Some(it) => RequestRoute::Proxy(it.variable),
    };
    let agent = build_agent(proxy.map(|it| it.proxy));
    let start = Instant::now();
    let mut attempts = 0;
    loop {
        let result = interruptible(|| {
            std::thread::sleep(wait);
            send(&agent, route, endpoint, body)
        });
        let Err(failure) = result else {
            return Ok(());
        };

        attempts += 1;
        match wait_before_retry(failure.outlook, policy, attempts, start.elapsed()) {
            Some(next_wait) => wait = next_wait,
            None => return Err(give_up(failure, attempts)),
        }
    }
}

/// Decides how long to wait for the next attempt. Returns `None` if this run makes no more.
fn wait_before_retry(
    outlook: RetryOutlook,
    policy: RetryPolicy,
    attempts: u32,
    elapsed: Duration,
) -> Option<Duration> {
    let wait = match (outlook, policy) {
        (RetryOutlook::NotBefore(time), _) => time_until(time),
        (RetryOutlook::Transient, RetryPolicy::InThisRun) => BACKOFF * attempts,
        (RetryOutlook::Transient, RetryPolicy::InNextRun) | (RetryOutlook::Permanent, _) => {
            return None;
        }
    };

    let is_brief = attempts < MAX_ATTEMPTS && wait <= MAX_WAIT && elapsed + wait <= RETRY_PERIOD;
    is_brief.then_some(wait)
}

fn give_up(failure: AttemptFailure, attempts: u32) -> PostFailure {
    let mut message = failure.message;
    if attempts > 1 {
        message += &format!(" (tried {attempts} times)");
    }

    let not_before = match failure.outlook {
        RetryOutlook::NotBefore(time) => Some(time),
        RetryOutlook::Transient | RetryOutlook::Permanent => None,
    };
    PostFailure {
        error: Error::new(ExitStatus::Failed, message),
        not_before,
    }
}

/// Sends one request.
fn send(
    agent: &Agent,
    route: RequestRoute,
    endpoint: &WebhookEndpoint,
    body: &str,
) -> Result<(), AttemptFailure> {
    let mut request = Request::new(body);
    *request.method_mut() = Method::POST;
    *request.uri_mut() = endpoint.url.clone();
    *request.headers_mut() = endpoint.headers.clone();
    request
        .headers_mut()
        .entry(CONTENT_TYPE)
        .or_insert(HeaderValue::from_static("application/json; charset=utf-8"));

    let response = agent
        .run(request)
        .map_err(|error| AttemptFailure::from_error(&error, route))?;

    let status = response.status();
    if status.is_success() {
        return Ok(());
    }

    let retry_after = response
        .headers()
        .get(RETRY_AFTER)
        .and_then(|value| parse_retry_after(value.to_str().ok()?));
    let reason = reason::extract_reason(&read_body(response), &endpoint.secrets());
    Err(AttemptFailure::from_response(
        status,
        route,
        reason,
        retry_after,
    ))
}

fn read_body(response: Response<Body>) -> String {
    let mut reader = response.into_body().into_reader().take(MAX_RESPONSE_BYTES);
    let mut bytes = Vec::new();

    // The status is worth reporting even if the body breaks off.
    let _ = reader.read_to_end(&mut bytes);
    String::from_utf8_lossy(&bytes).into_owned()
}

#[expect(
    deprecated,
    reason = "ring lacks post-quantum algorithms, but unlike aws-lc it builds without CMake"
)]
fn build_agent(proxy: Option<Proxy>) -> Agent {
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
        .proxy(proxy)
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

/// Returns the wait until `time`, which is in seconds since 1970.
fn time_until(time: i64) -> Duration {
    let seconds = time.saturating_sub(Utc::now().timestamp());
    Duration::from_secs(u64::try_from(seconds).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retries_stop_after_three_attempts_or_two_timeouts() {
        let wait = |attempts, elapsed| {
            wait_before_retry(
                RetryOutlook::Transient,
                RetryPolicy::InThisRun,
                attempts,
                elapsed,
            )
        };

        assert_eq!(wait(1, TIMEOUT), Some(Duration::from_secs(1)));
        assert_eq!(wait(2, Duration::ZERO), Some(Duration::from_secs(2)));
        assert_eq!(wait(2, 2 * TIMEOUT), None);
        assert_eq!(wait(3, Duration::ZERO), None);
    }
}
