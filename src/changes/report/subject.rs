//! Describes an item by its type and error, so that an operator can recognize it.

use crate::domain::dead_letter::DeadLetter;
use crate::domain::error_text::headline;
use crate::domain::signature::{ErrorSignature, signature};
use crate::domain::work_row::WorkRow;
use crate::output::format::{short_error, short_type};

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

    /// The type without its namespace and assembly, if it is known.
    pub fn short_name(&self) -> Option<String> {
        Some(short_type(&self.name)).filter(|name| !name.is_empty())
    }

    /// The headline of the error without its namespace, if there is an error.
    pub fn short_error(&self) -> Option<String> {
        let headline = headline(self.error.as_deref()?);
        (!headline.is_empty()).then(|| short_error(&headline).to_owned())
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
        let subject = ItemSubject {
            name: "Shop.Orders.OrderPlaced, Shop.Orders".to_owned(),
            error: Some("\nSystem.TimeoutException: no answer\n   at Shop.Send()".to_owned()),
        };
        assert_eq!(subject.short_name().as_deref(), Some("OrderPlaced"));
        assert_eq!(
            subject.short_error().unwrap(),
            "TimeoutException: no answer"
        );

        let unknown = ItemSubject::default();
        assert_eq!((unknown.short_name(), unknown.short_error()), (None, None));
    }
}
