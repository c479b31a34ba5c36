//! An example text that represents a group of items in a summary.

use std::fmt;

/// The text of a group's first item, which may hold details that the other items don't share.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupExample {
    pub text: String,
    /// Whether every item of the group has exactly this text.
    pub is_shared: bool,
}

impl GroupExample {
    pub fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            is_shared: true,
        }
    }

    /// Adds another item to the group.
    pub fn add(&mut self, text: &str) {
        self.is_shared &= self.text == text;
    }
}

impl fmt::Display for GroupExample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_shared {
            f.write_str(&self.text)
        } else {
            write!(f, "for example, {}", self.text)
        }
    }
}
