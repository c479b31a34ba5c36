//! The result of a command: its exit code, and what it changed or would change.

use uuid::Uuid;

use super::alert::Alert;
use super::saga::repair::RepairPreview;
use crate::error::ExitStatus;

#[derive(Clone, Debug)]
pub struct Conclusion {
    pub status: ExitStatus,
    /// The operation that the command recorded, if it changed anything.
    pub operation_id: Option<Uuid>,
    /// The counts of a dry run.
    pub preview_counts: Option<PreviewCounts>,
    /// The result of a repair's dry run.
    pub repair: Option<Box<RepairPreview>>,
    /// The alert for `--notify` to post.
    pub alert: Option<Box<Alert>>,
}

impl From<ExitStatus> for Conclusion {
    fn from(status: ExitStatus) -> Self {
        Self {
            status,
            operation_id: None,
            preview_counts: None,
            repair: None,
            alert: None,
        }
    }
}

impl From<PreviewCounts> for Conclusion {
    fn from(previewed: PreviewCounts) -> Self {
        Self {
            status: ExitStatus::Ok,
            operation_id: None,
            preview_counts: Some(previewed),
            repair: None,
            alert: None,
        }
    }
}

impl Conclusion {
    #[must_use]
    pub fn with_status(self, status: ExitStatus) -> Self {
        Self { status, ..self }
    }

    #[must_use]
    pub fn with_alert(self, alert: Alert) -> Self {
        Self {
            alert: Some(Box::new(alert)),
            ..self
        }
    }
}

/// The number of items in a dry run, by what would happen to them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PreviewCounts {
    /// Items that would be changed, including those that there was no time to judge.
    pub ready: u64,
    /// Items that exist but would be left alone.
    pub skipped: u64,
    /// Ids that match no row.
    pub unknown: u64,
    /// The operation that `undo` chose, because it was given no id.
    pub last_change: Option<Uuid>,
    /// Whether only a sample of the items was checked.
    pub is_estimated: bool,
}

impl PreviewCounts {
    /// The command's subject doesn't exist in this service.
    pub const NOT_FOUND: Self = Self {
        unknown: 1,
        ..Self::ready(0)
    };
    /// The command's subject exists, but would be skipped.
    pub const SKIPPED: Self = Self {
        skipped: 1,
        ..Self::ready(0)
    };

    pub const fn ready(ready: u64) -> Self {
        Self {
            ready,
            skipped: 0,
            unknown: 0,
            last_change: None,
            is_estimated: false,
        }
    }
}
