//! Who has to agree before a change is made.

/// What a change needs before it may run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Approval {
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
pub fn needed(yes: bool, interactive: bool, ready: u64) -> Approval {
    if yes {
        Approval::Given
    } else if !interactive {
        Approval::Missing
    } else if ready == 0 {
        Approval::Given
    } else {
        Approval::Ask
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unattended_change_needs_the_yes_flag() {
        assert_eq!(needed(false, false, 1), Approval::Missing);
        assert_eq!(needed(false, false, 0), Approval::Missing);
    }

    #[test]
    fn a_person_is_asked_only_when_something_would_change() {
        assert_eq!(needed(false, true, 1), Approval::Ask);
        assert_eq!(needed(false, true, 0), Approval::Given);
        assert_eq!(needed(true, true, 1), Approval::Given);
        assert_eq!(needed(true, false, 1), Approval::Given);
    }
}
