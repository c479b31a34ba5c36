//! A webhook's HTTP headers, written as `[notify.NAME.headers]`.
//!
//! Every value counts as a secret, so no error contains one.

use std::collections::BTreeMap;

use serde::Deserialize;
use ureq::http::{HeaderMap, HeaderName, HeaderValue};

use crate::error::{Error, Result};
use crate::settings::command::SecretCommand;
use crate::settings::env::Env;
use crate::settings::mask::Secret;
use crate::settings::origin::Origin;
use crate::settings::problems::ConfigProblems;

/// Headers that control how the request is transferred, which is up to the HTTP client.
const RESERVED_NAMES: [&str; 5] = [
    "connection",
    "content-length",
    "expect",
    "host",
    "transfer-encoding",
];

#[derive(Debug, Default, Deserialize)]
#[serde(transparent)]
pub(super) struct WebhookHeaders(BTreeMap<String, HeaderSource>);

#[derive(Debug, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "each header must be a string or { command = \"..\" }"
)]
enum HeaderSource {
    Literal(Secret),
    Command { command: Secret },
}

impl WebhookHeaders {
    /// Records the problems that can be found without running a command.
    pub(super) fn check(&self, webhook: &Origin, problems: &mut ConfigProblems) {
        let mut seen = Vec::new();
        for (name, source) in &self.0 {
            let Some(parsed) = problems.ok_or_record(parse_name(name, webhook)) else {
                continue;
            };
            if seen.contains(&parsed) {
                problems.push(header_error(name, webhook, "is set more than once"));
            }
            seen.push(parsed);

            match source {
                HeaderSource::Literal(value) => {
                    problems.ok_or_record(parse_value(value, name, webhook));
                }
                HeaderSource::Command { command } if command.reveal().trim().is_empty() => {
                    problems.push(header_error(name, webhook, "has an empty command"));
                }
                HeaderSource::Command { .. } => {}
            }
        }
    }

    /// Returns the headers, running the commands of those that have one.
    pub(super) fn resolve(&self, webhook: &Origin, env: &Env) -> Result<HeaderMap> {
        let mut headers = HeaderMap::new();
        for (name, source) in &self.0 {
            let value = match source {
                HeaderSource::Literal(value) => value.clone(),
                HeaderSource::Command { command } => {
                    let command = SecretCommand {
                        key: "header command",
                        command: command.reveal().to_owned(),
                        origin: webhook.clone(),
                        env: env.clone(),
                    };
                    command.run().map_err(|cause| {
                        header_error(name, webhook, "has no value").because(cause)
                    })?
                }
            };

            headers.insert(
                parse_name(name, webhook)?,
                parse_value(&value, name, webhook)?,
            );
        }
        Ok(headers)
    }
}

fn parse_name(name: &str, webhook: &Origin) -> Result<HeaderName> {
    // An invalid name is not shown, because it may be a whole header with its value.
    let parsed = HeaderName::from_bytes(name.as_bytes()).map_err(|_| {
        Error::config(format!("{webhook} has a header with an invalid name"))
            .hint("use letters, digits and hyphens, as in `X-Api-Key = \"..\"`")
    })?;

    if RESERVED_NAMES.contains(&parsed.as_str()) {
        return Err(header_error(name, webhook, "is reserved").hint("remove the header"));
    }
    Ok(parsed)
}

fn parse_value(value: &Secret, name: &str, webhook: &Origin) -> Result<HeaderValue> {
    let text = value.reveal().trim();
    if text.is_empty() {
        return Err(header_error(name, webhook, "is empty"));
    }

    let Some(mut parsed) = HeaderValue::from_str(text).ok().filter(|_| text.is_ascii()) else {
        return Err(header_error(name, webhook, "has an invalid value")
            .hint("use one line of printable ASCII characters"));
    };
    parsed.set_sensitive(true);
    Ok(parsed)
}

fn header_error(name: &str, webhook: &Origin, problem: &str) -> Error {
    Error::config(format!("the header {name} of {webhook} {problem}"))
}
