//! Shortens the errors that checks quote, and masks their values if they may be shared.

use super::CheckOptions;
use crate::base::text::{first_line, truncate_width};
use crate::domain::error_text::{brief_headline, headline};
use crate::domain::redact::Redactor;
use crate::domain::signature::normalize_error;
use crate::output::format::short_error;

const MAX_ERROR_WIDTH: usize = 160;
/// How the brief headline of an error of RabbitMQ begins.
const AMQP_PREFIX: &str = "AMQP ";

/// Returns one line, without a full stop. It has the error's values if the options allow that.
pub(super) fn quote_error(error: &str, options: &CheckOptions) -> String {
    if !options.shows_error_values {
        return mask_error(error, &options.redactor);
    }

    // RabbitMQ's reason comes so late in its error that it would be cut off.
    let brief = brief_headline(error);
    if brief.starts_with(AMQP_PREFIX) {
        shorten(&brief)
    } else {
        shorten(&headline(error))
    }
}

/// Like [`quote_error`], always without the values.
pub(super) fn mask_error(error: &str, redactor: &Redactor) -> String {
    let error = redactor.redact_text(error);
    let masked = match brief_headline(&error).split_once(": ") {
        // RabbitMQ quotes its reason, which would be masked as a value.
        Some((code, reason)) if code.starts_with(AMQP_PREFIX) => {
            format!("{code}: {}", normalize_error(reason))
        }
        _ => normalize_error(&error),
    };
    shorten(&masked)
}

fn shorten(error: &str) -> String {
    let error = truncate_width(short_error(first_line(error)), MAX_ERROR_WIDTH);
    error.trim_end_matches('.').to_owned()
}
