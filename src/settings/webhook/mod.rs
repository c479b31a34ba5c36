//! Webhooks for `--notify`, written as `[notify.NAME]`.

mod headers;

use serde::Deserialize;
use toml::de::{DeTable, DeValue};
use ureq::http::{HeaderMap, Uri};

use self::headers::WebhookHeaders;
use super::command::SecretCommand;
use super::env::Env;
use super::file::{self, ConfigFault, require_exactly_one_key, validate_keys, wrong_type_fault};
use super::mask::Secret;
use super::origin::Origin;
use super::problems::ConfigProblems;
use crate::error::{Error, Result};

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub enum WebhookFormat {
    Slack,
    Teams,
    #[default]
    Json,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct WebhookFile {
    /// The webhook's URL.
    url: Option<Secret>,
    /// A shell command that prints the URL.
    url_command: Option<Secret>,
    /// `slack`, `teams` for a Workflows webhook, or `json`. This key is required.
    #[serde(default)]
    format: WebhookFormat,
    /// HTTP headers, by name. Each is a string, or `{ command = ".." }` for a shell command that
    /// prints it.
    #[serde(default)]
    headers: WebhookHeaders,
}

impl WebhookFile {
    /// Collects the problems that can be found without running a command.
    ///
    /// They don't make the file invalid, because only a command that posts here needs the values.
    pub(super) fn problems(&self, name: &str) -> ConfigProblems {
        let origin = section_origin(name);
        let mut problems = ConfigProblems::default();

        if let Some(url) = &self.url {
            problems.ok_or_record(parse_url(url, &origin));
        }
        if let Some(command) = &self.url_command
            && command.reveal().trim().is_empty()
        {
            problems.push(Error::config(format!(
                "the url_command of {origin} is empty"
            )));
        }

        self.headers.check(&origin, &mut problems);
        problems
    }
}

/// Where and with which headers to post. It doesn't implement `Debug`, because both are secrets.
pub struct WebhookEndpoint {
    pub url: Uri,
    pub headers: HeaderMap,
}

impl WebhookEndpoint {
    /// Returns the URL and the values of the headers.
    pub fn secrets(&self) -> Vec<Secret> {
        let values = self
            .headers
            .values()
            .map(|value| Secret::new(String::from_utf8_lossy(value.as_bytes())));
        values.chain([Secret::new(self.url.to_string())]).collect()
    }
}

pub struct Webhook {
    pub name: String,
    file: WebhookFile,
}

impl Webhook {
    /// Loads the webhook from the user's configuration file, even if the demo is selected.
    pub fn load(name: &str, env: &Env) -> Result<Self> {
        let mut problems = ConfigProblems::default();
        let mut webhooks = file::load(env, &mut problems).unwrap_or_default().webhooks;
        if let Some(problem) = problems.into_first() {
            return Err(problem);
        }

        let file = webhooks.remove(name).ok_or_else(|| {
            Error::config(format!("the configuration file has no [notify.{name}]"))
        })?;
        if let Some(problem) = file.problems(name).into_first() {
            return Err(problem);
        }

        Ok(Self {
            name: name.to_owned(),
            file,
        })
    }

    pub fn format(&self) -> WebhookFormat {
        self.file.format
    }

    /// Returns the webhook's URL and headers, running the commands that print them.
    pub fn resolve_endpoint(&self, env: &Env) -> Result<WebhookEndpoint> {
        let origin = section_origin(&self.name);
        Ok(WebhookEndpoint {
            url: parse_url(&self.resolve_url(env)?, &origin)?,
            headers: self.file.headers.resolve(&origin, env)?,
        })
    }

    fn resolve_url(&self, env: &Env) -> Result<Secret> {
        if let Some(url) = &self.file.url {
            return Ok(url.clone());
        }

        let origin = section_origin(&self.name);
        let Some(command) = &self.file.url_command else {
            return Err(Error::config(format!("{origin} has no url")));
        };
        let command = SecretCommand {
            key: "url_command",
            command: command.reveal().to_owned(),
            origin,
            env: env.clone(),
        };
        command.run()
    }
}

fn section_origin(name: &str) -> Origin {
    Origin::Section(format!("notify.{name}"))
}

fn parse_url(url: &Secret, webhook: &Origin) -> Result<Uri> {
    let url_error = |problem: &str| {
        Error::config(format!("the URL of {webhook} {problem}"))
            .hint("use the webhook's full address, which starts with https://")
    };

    let text = url.reveal().trim();
    if text.is_empty() {
        return Err(url_error("is empty"));
    }

    let is_http = |url: &Uri| {
        matches!(url.scheme_str(), Some("http" | "https"))
            && url.host().is_some_and(|host| !host.is_empty())
    };
    text.parse()
        .ok()
        .filter(is_http)
        .ok_or_else(|| url_error("is not a valid HTTP or HTTPS URL"))
}

/// Validates the `[notify.NAME]` sections.
pub(super) fn validate(webhooks: &DeTable<'_>, faults: &mut Vec<ConfigFault>) {
    for (name, webhook) in webhooks.iter() {
        let offset = name.span().start;
        let path = format!("notify.{}", name.get_ref());
        let DeValue::Table(keys) = webhook.get_ref() else {
            faults.push(wrong_type_fault(
                offset,
                &path,
                webhook.get_ref(),
                "a table",
            ));
            continue;
        };

        validate_keys::<WebhookFile>(keys, &path, faults);
        require_exactly_one_key(&["url", "url_command"], keys, &path, faults);
        if keys.get("format").is_none() {
            let message = format!("{path} needs a format: slack, teams or json");
            faults.push(ConfigFault::new(offset, message));
        }
    }
}
