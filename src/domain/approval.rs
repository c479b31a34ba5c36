//! Decides whether a change needs the operator's confirmation.

/// Whether a change is confirmed and may run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ApprovalStatus {
    /// `--yes` was given, or a person is at the terminal and nothing would change.
    Given,
    /// The operator has to answer a prompt.
    Ask,
    /// `--yes` is missing, and there is no terminal to prompt on.
    Missing,
}

/// Decides whether a change is confirmed. `ready_count` is the number of items that would change.
///
/// A non-interactive run always needs `--yes`, even if nothing would change.
pub fn status(has_yes_flag: bool, is_interactive: bool, ready_count: u64) -> ApprovalStatus {
    if has_yes_flag {
        ApprovalStatus::Given
    } else if !is_interactive {
        ApprovalStatus::Missing
    } else if ready_count == 0 {
        ApprovalStatus::Given
    } else {
        ApprovalStatus::Ask
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unattended_change_needs_the_yes_flag() {
        assert_eq!(status(false, false, 1), ApprovalStatus::Missing);
        assert_eq!(status(false, false, 0), ApprovalStatus::Missing);
    }

    #[test]
    fn a_person_is_asked_only_when_something_would_change() {
        assert_eq!(status(false, true, 1), ApprovalStatus::Ask);
        assert_eq!(status(false, true, 0), ApprovalStatus::Given);
        assert_eq!(status(true, true, 1), ApprovalStatus::Given);
        assert_eq!(status(true, false, 1), ApprovalStatus::Given);
    }
}
