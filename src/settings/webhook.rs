//! Webhooks for `--notify`, written as `[notify.NAME]`.

use serde::Deserialize;
use toml::de::{DeTable, DeValue};

use super::command::SecretCommand;
use super::env::Env;
use super::file::{self, Fault, exactly_one_of, key_problems, wrong_type};
use super::mask::Secret;
use super::origin::Origin;
use super::problems::Problems;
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
    /// Reads the section from the user's configuration file, whichever database is selected.
    pub fn named(name: &str, env: &Env) -> Result<Self> {
        let mut problems = Problems::default();
        let mut webhooks = file::load(env, &mut problems).unwrap_or_default().webhooks;
        match (problems.into_first(), webhooks.remove(name)) {
            (Some(problem), _) => Err(problem),
            (None, Some(file)) => Ok(Self {
                name: name.to_owned(),
                file,
            }),
            (None, None) => Err(Error::config(format!(
                "the configuration file has no [notify.{name}]"
            ))),
        }
    }

    pub fn format(&self) -> WebhookFormat {
        self.file.format
    }

    /// Runs the `url_command`, if there is one.
    pub fn url(&self, env: &Env) -> Result<Secret> {
        let origin = Origin::Section(format!("notify.{}", self.name));
        match (&self.file.url, &self.file.url_command) {
            (Some(url), _) => Ok(url.clone()),
            (_, Some(command)) => SecretCommand {
                key: "url_command",
                command: command.reveal().to_owned(),
                origin,
                env: env.clone(),
            }
            .output(),
            (None, None) => Err(Error::config(format!("{origin} has no url"))),
        }
    }
}

pub(super) fn problems(webhooks: &DeTable<'_>, faults: &mut Vec<Fault>) {
    for (name, webhook) in webhooks.iter() {
        let at = name.span().start;
        let path = format!("notify.{}", name.get_ref());
        let DeValue::Table(keys) = webhook.get_ref() else {
            faults.push(wrong_type(at, &path, webhook.get_ref(), "a table"));
            continue;
        };

        key_problems::<WebhookFile>(keys, &path, faults);
        exactly_one_of(&["url", "url_command"], keys, &path, faults);
        if keys.get("format").is_none() {
            faults.push(Fault::new(
                at,
                format!("{path} needs a format: slack, teams or json"),
            ));
        }
    }
}
