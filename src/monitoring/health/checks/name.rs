//! The names of the checks, and what follows from a name alone.

use strum::EnumMessage;

use crate::domain::cause::FailedMessages;
use crate::domain::status_filter::StatusFilter;
use crate::monitoring::health::cache::CheckOptions;
use crate::store::service::partial_reads::TablePart;

/// The checks, in the order in which to deal with equally severe ones. Scripts rely on their names.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    strum::Display,
    strum::EnumMessage,
    strum::IntoStaticStr,
    strum::VariantArray,
)]
#[strum(serialize_all = "kebab-case", const_into_str)]
pub enum CheckName {
    /// The result for a profile whose database did not answer.
    Connection,
    #[strum(message = "Standby server")]
    Standby,
    #[strum(message = "Rejected publishes")]
    RejectedPublishes,
    #[strum(message = "Crash loop")]
    CrashLoop,
    #[strum(message = "Instances")]
    Instances,
    #[strum(message = "Blocked queue")]
    StoppedQueue,
    #[strum(message = "Lost parks")]
    LostParks,
    #[strum(message = "Runner")]
    Runner,
    #[strum(message = "Partition map")]
    PartitionMap,
    #[strum(message = "Instance roles")]
    Roles,
    #[strum(message = "Damaged messages")]
    DamagedMessages,
    #[strum(message = "Harmful retries")]
    LossyRecovery,
    #[strum(message = "Unsafe retries")]
    RejectedRetries,
    #[strum(message = "Past rejections")]
    PastRejections,
    #[strum(message = "Skipped receptors")]
    SkippedReceptors,
    #[strum(message = "Event bodies")]
    EventBodies,
    #[strum(message = "Paused types")]
    PausedTypes,
    #[strum(message = "Stuck streams")]
    BlockedStreams,
    #[strum(message = "Schedules")]
    Schedules,
    #[strum(message = "Dead letters")]
    DeadLetters,
    #[strum(message = "Overdue retries")]
    OverdueRetries,
    #[strum(message = "Given up")]
    GivenUpByService,
    #[strum(message = "Sent damaged")]
    DamagedDeliveries,
    #[strum(message = "Could run twice")]
    DetachedLetters,
    #[strum(message = "Interrupted changes")]
    InterruptedOperations,
    #[strum(message = "Jobs")]
    Jobs,
    #[strum(message = "Failing messages")]
    Poison,
    #[strum(message = "Bulk commands")]
    BulkCommands,
    #[strum(message = "Failed compensations")]
    CompensationFailed,
    #[strum(message = "Stuck sagas")]
    StuckSagas,
    #[strum(message = "Stuck library sagas")]
    LibrarySagas,
    #[strum(message = "Approvals")]
    PendingApprovals,
    #[strum(message = "Old plans")]
    OldPlans,
    #[strum(message = "Rewinds")]
    Rewinds,
    #[strum(message = "Maintenance")]
    Maintenance,
    #[strum(message = "Parked too long")]
    ParkedOverdue,
    #[strum(message = "Findings")]
    Invariants,
    #[strum(message = "Audit log")]
    AuditChain,
    #[strum(message = "Queue delay")]
    Oldest,
    #[strum(message = "Backlog")]
    Backlog,
}

impl CheckName {
    /// A name that fits the problems pane of `watch`.
    pub fn label(self) -> &'static str {
        self.get_message().unwrap_or(self.into_str())
    }

    /// Whether it usually fails because of another problem, and so follows the equally severe ones.
    pub fn is_symptom(self) -> bool {
        matches!(self, Self::Oldest | Self::Backlog)
    }

    /// Whether it finds messages that the service's own retry would harm. Such a check suggests a
    /// park or a hold.
    pub fn finds_harmful_retries(self) -> bool {
        matches!(
            self,
            Self::RejectedPublishes
                | Self::RejectedRetries
                | Self::LossyRecovery
                | Self::SkippedReceptors
        )
    }

    /// The part of a very large table that the check may read instead of the whole table. The
    /// check's numbers are then lower bounds.
    pub fn table_part(self) -> Option<TablePart> {
        match self {
            Self::DeadLetters
            | Self::OverdueRetries
            | Self::GivenUpByService
            | Self::LossyRecovery
            | Self::SkippedReceptors
            | Self::RejectedRetries
            | Self::DamagedDeliveries
            | Self::DetachedLetters => Some(TablePart::DeadLetters),
            Self::Oldest
            | Self::Poison
            | Self::BlockedStreams
            | Self::Backlog
            | Self::DamagedMessages
            | Self::RejectedPublishes => Some(TablePart::Outbox),
            _ => None,
        }
    }

    /// The failed messages that the check counts, if it does.
    pub fn failed_messages(self, options: &CheckOptions) -> Option<FailedMessages> {
        match self {
            Self::DeadLetters => Some(FailedMessages::DeadLetters {
                status: StatusFilter::Undecided,
                within: options.new_within,
            }),
            Self::Poison => Some(FailedMessages::PoisonCandidates(options.poison_threshold)),
            _ => None,
        }
    }

    /// Describes what the check counts, as far as that depends on flags and configuration.
    pub fn subject(self, options: &CheckOptions) -> String {
        if let Some(messages) = self.failed_messages(options) {
            return messages.filter_flags();
        }

        let names: Vec<&str> = match self {
            Self::StuckSagas | Self::CompensationFailed => {
                let sagas = options.saga_definitions.get().into_iter().flatten();
                sagas.map(|saga| saga.name.as_str()).collect()
            }
            Self::Invariants => {
                let invariants = options.invariants.get().into_iter().flatten();
                invariants
                    .map(|invariant| invariant.name.as_str())
                    .collect()
            }
            Self::EventBodies | Self::Rewinds if options.requested_by_name => vec!["all rows"],
            _ => Vec::new(),
        };
        names.join(",")
    }
}
