//! Describes an item by its type and error, so that an operator can recognize it.

use crate::base::text::{escape_terminal, truncate_width};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::error_text::headline;
use crate::domain::signature::{ErrorSignature, signature};
use crate::domain::work_row::WorkRow;
use crate::output::format::{short_error, short_type};

const MAX_ERROR_WIDTH: usize = 60;

/// The identifying details of a message, or of a projection's work row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ItemSubject {
    /// The message type, or the name of the projection.
    pub name: String,
    pub error: Option<String>,
}

impl ItemSubject {
    /// Describes a dead letter. The error is passed separately, because most queries for dead
    /// letters do not fetch it.
    pub fn from_dead_letter(letter: &DeadLetter, error: Option<String>) -> Self {
        let name = letter
            .perspective_name
            .as_ref()
            .unwrap_or(&letter.message_type);
        Self {
            name: name.clone(),
            error,
        }
    }

    pub fn from_work_row(row: &WorkRow) -> Self {
        let name = row.perspective_name.as_ref().or(row.message_type.as_ref());
        Self {
            name: name.cloned().unwrap_or_default(),
            error: row.error.clone(),
        }
    }

    /// Formats the type without its namespace and assembly, and the headline of the error.
    pub fn describe(&self) -> String {
        let name = escape_terminal(short_type(&self.name));
        let headline = headline(self.error.as_deref().unwrap_or_default());
        let error_line = escape_terminal(&headline);
        let error = truncate_width(short_error(&error_line), MAX_ERROR_WIDTH);

        let mut parts = vec![name, error];
        parts.retain(|part| !part.is_empty());
        parts.join(", ")
    }

    /// The signature of the error and its headline.
    pub fn signature(&self) -> Option<(ErrorSignature, String)> {
        let error = self.error.as_deref()?;
        Some((signature(error)?, headline(error)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_described_by_its_type_and_the_headline_of_its_error() {
        let describe = |name: &str, error: Option<&str>| {
            ItemSubject {
                name: name.to_owned(),
                error: error.map(str::to_owned),
            }
            .describe()
        };

        let error = "\nSystem.TimeoutException: no answer\n   at Shop.Send()";
        assert_eq!(
            describe("Shop.Orders.OrderPlaced, Shop.Orders", Some(error)),
            "OrderPlaced, TimeoutException: no answer"
        );
        assert_eq!(describe("OrderPlaced", None), "OrderPlaced");
        assert_eq!(describe("", None), "");
    }
}
