//! Shows message bodies on request, either redacted by key name or exactly as stored.

use clap::Args;
use serde_json::Value;
use serde_json::value::RawValue;

use crate::domain::redact::Redactor;
use crate::error::Result;
use crate::flags::view_reason::ViewReasonArgs;
use crate::output::format::Cell;
use crate::session::context::Context;
use crate::settings::Settings;

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Body")]
pub struct PayloadArgs {
    /// Show the message body with sensitive values redacted
    #[arg(long)]
    pub payload: bool,
    /// Show the message body and the error as stored, including secrets
    #[arg(long, conflicts_with = "payload")]
    pub raw: bool,
    /// The reason, for the audit log.
    #[command(flatten)]
    pub view_reason: ViewReasonArgs,
}

/// Formats message bodies for output, redacting them unless `--raw` was given.
#[derive(Clone)]
pub struct PayloadFormatter {
    raw: bool,
    redactor: Redactor,
}

impl PayloadArgs {
    /// Creates the formatter for bodies. Returns `None` if bodies were not requested, in which case
    /// they need not be fetched.
    pub fn formatter(&self, context: &Context<'_>) -> Result<Option<PayloadFormatter>> {
        if self.payload || self.raw {
            PayloadFormatter::new(context, self.raw).map(Some)
        } else {
            Ok(None)
        }
    }
}

/// Creates a redactor for the built-in keys and those that the configuration adds.
///
/// Fails if the configuration file cannot be read, because the keys to hide are then unknown.
pub fn load_redactor(settings: &Settings) -> Result<Redactor> {
    settings.redact_keys.require("which keys to redact")?;
    Ok(settings.redactor())
}

impl PayloadFormatter {
    pub fn new(context: &Context<'_>, raw: bool) -> Result<Self> {
        let redactor = if raw {
            Redactor::default()
        } else {
            load_redactor(&context.settings)?
        };
        Ok(Self { raw, redactor })
    }

    /// Creates a formatter for audit log rows, which have no bodies unless `--raw` is given. If the
    /// configuration cannot be read, the rows are still shown, redacted by the built-in keys.
    pub fn for_audit_log(settings: &Settings, raw: bool) -> Self {
        Self {
            raw,
            redactor: settings.redactor(),
        }
    }

    /// Returns a copy of the document, redacted unless `--raw` was given.
    pub fn format_document(&self, document: &Value) -> Value {
        let mut copy = document.clone();
        if !self.raw {
            self.redactor.redact(&mut copy);
        }
        copy
    }

    /// Converts stored JSON text to a cell, redacted unless `--raw` was given.
    pub fn to_cell(&self, stored: Option<String>) -> Cell {
        let Some(text) = stored else {
            return Cell::None;
        };
        if self.raw {
            return RawValue::from_string(text.clone()).map_or(Cell::Text(text), Cell::Raw);
        }

        match serde_json::from_str::<Value>(&text) {
            Ok(mut value) => {
                self.redactor.redact(&mut value);
                Cell::Json(value)
            }
            // The JSON is nested too deeply for the parser. Keys cannot be told from values, so
            // nothing is shown.
            Err(_) => Cell::text(
                "[redacted: nested too deeply to check for sensitive values; \
                 use `--raw` to show it]",
            ),
        }
    }
}
