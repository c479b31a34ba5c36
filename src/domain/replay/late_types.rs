//! The message types that may arrive late without harm, as a team has decided once and for all.

use std::fmt;

use serde_json::Value;

use crate::base::glob::Glob;
use crate::base::message_type::MessageType;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::objection::{Warning, WarningKind};
use crate::domain::tables::WorkTable;

/// The name of the section in the configuration, and of the parameter in a stored plan.
pub const MAY_ARRIVE_LATE: &str = "may_arrive_late";

#[derive(Clone, Debug, Default)]
pub struct LateTypes(pub Vec<Glob>);

impl LateTypes {
    /// Restores the list that a replay has recorded.
    pub fn from_recorded(parameters: &Value) -> Self {
        let patterns = parameters[MAY_ARRIVE_LATE].as_array().into_iter().flatten();
        Self(
            patterns
                .filter_map(|it| it.as_str()?.parse().ok())
                .collect(),
        )
    }

    pub fn includes(&self, message_type: &str) -> bool {
        let name = MessageType::new(message_type);
        let mut patterns = self.0.iter().flat_map(Glob::with_qualified_variants);
        patterns.any(|pattern| name.matches(&pattern))
    }

    /// Returns what to say instead of asking about the order of `letter`, if its type is listed. A
    /// projection always needs its events in order.
    pub fn allow(&self, letter: &DeadLetter) -> Option<Warning> {
        if !self.includes(&letter.message_type) || letter.source_table.is(WorkTable::Perspective) {
            return None;
        }

        let text = format!(
            "Late delivery of {} is allowed by [[{MAY_ARRIVE_LATE}]].",
            MessageType::new(&letter.message_type).short()
        );
        Some(Warning {
            kind: WarningKind::AllowedToBeLate,
            ..Warning::general(text)
        })
    }
}

impl fmt::Display for LateTypes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let patterns = Vec::from_iter(self.0.iter().map(Glob::to_string));
        f.write_str(&patterns.join(", "))
    }
}
