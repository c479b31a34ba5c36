//! Who has to agree before a change is made.

/// What a change needs before it may run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ApprovalStatus {
    /// `--yes` was given, or a person is at the terminal and nothing would change.
    Given,
    /// The operator has to answer a prompt.
    Ask,
    /// `--yes` is missing, and nobody can be asked.
    Missing,
}

/// Decides which approval a change needs. `ready` counts the items that would change.
///
/// Having nobody to ask never counts as approval.
pub fn status(yes: bool, interactive: bool, ready: u64) -> ApprovalStatus {
    if yes {
        ApprovalStatus::Given
    } else if !interactive {
        ApprovalStatus::Missing
    } else if ready == 0 {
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
