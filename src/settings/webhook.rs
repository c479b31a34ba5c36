//! Webhooks for `--notify`, written as `[notify.NAME]`.

use serde::Deserialize;
use toml::de::{DeTable, DeValue};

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
    url: Option<Secret>,
    url_command: Option<Secret>,
    #[serde(default)]
    format: WebhookFormat,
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
        Ok(Self {
            name: name.to_owned(),
            file,
        })
    }

    pub fn format(&self) -> WebhookFormat {
        self.file.format
    }

    /// Returns the webhook's URL, running its `url_command` if it has one.
    pub fn resolve_url(&self, env: &Env) -> Result<Secret> {
        if let Some(url) = &self.file.url {
            return Ok(url.clone());
        }

        let origin = Origin::Section(format!("notify.{}", self.name));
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
