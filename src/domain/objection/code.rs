//! The codes of objections, which scripts and the audit log rely on.

use strum::EnumMessage;

/// Why an item was not changed.
///
/// Each code has a sentence that is true of any items that have it, because the audit log groups
/// items by nothing else.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    EnumMessage,
    strum::EnumString,
    strum::IntoStaticStr,
    strum::VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
pub enum ObjectionCode {
    #[strum(message = "Their messages are already back in their queues, and would run twice.")]
    AlreadyBack,
    #[strum(message = "They have already been handed to the service.")]
    AlreadyHandedOver,
    #[strum(message = "The service has already handled them.")]
    AlreadyHandled,
    #[strum(message = "They already exist in the service.")]
    AlreadyThere,
    #[strum(message = "They have already been undone.")]
    AlreadyUndone,
    #[strum(message = "Each of these ids matches several rows.")]
    Ambiguous,
    #[strum(
        message = "They have used all their attempts, and need --reset-attempts or --keep-attempts."
    )]
    AtCap,
    #[strum(message = "They are scheduled messages that must run only once.")]
    AtMostOnce,
    #[strum(message = "Their streams have yet to be restored from the archive.")]
    AwaitsRestore,
    #[strum(message = "Their bodies are missing.")]
    BodyMissing,
    #[strum(message = "Their bodies are offloaded, so they must be resent through the broker.")]
    BodyOffloaded,
    #[strum(message = "They were changed after your preview.")]
    ChangedSincePreview,
    #[strum(message = "They are already closed.")]
    Closed,
    #[strum(message = "They are waiting to be grouped with other messages.")]
    Coalescing,
    #[strum(message = "Their saved rows have columns that the table no longer has.")]
    Columns,
    #[strum(message = "The service would delete them before they run.")]
    Deletion,
    #[strum(message = "They have failed repeatedly with the same error.")]
    DiedAgain,
    #[strum(
        message = "Their bodies or other fields in the file differ from the stored ones. \
                   `dlq edit` sends a corrected body."
    )]
    Differs,
    #[strum(message = "They were specified twice.")]
    Duplicate,
    #[strum(message = "They were edited, and their copies have been sent.")]
    Edited,
    #[strum(message = "They have nothing left to erase.")]
    Erased,
    #[strum(message = "Their events no longer have bodies.")]
    EventBodyMissing,
    #[strum(message = "Their events are not in the event store.")]
    EventMissing,
    #[strum(message = "Their events were truncated or archived, and would be appended again.")]
    EventRemoved,
    #[strum(message = "Their events are stored, and can't be edited.")]
    EventStored,
    /// Only stored audit records have this.
    #[strum(message = "The number of matches differs from --expect.")]
    Expectation,
    #[strum(message = "Their event flags are unknown, so they would be stored as ordinary events.")]
    FlagsLost,
    #[strum(message = "Messages behind them can't be promoted, and would run without them.")]
    FollowerStays,
    #[strum(message = "The service refuses their ids, so only copies with new ids can run.")]
    IdRefused,
    #[strum(message = "They belong to another service.")]
    Foreign,
    #[strum(message = "They were given up.")]
    GivenUp,
    #[strum(message = "Another session has removed them in the meantime.")]
    Gone,
    #[strum(message = "This role can't read a table that shows whether they may run.")]
    GrantMissing,
    #[strum(message = "Some of their events are gone, so a rebuild would lose data.")]
    HistoryIncomplete,
    #[strum(message = "They are on hold.")]
    Held,
    #[strum(message = "Their messages are back in their queues, and will run from there.")]
    InQueue,
    #[strum(message = "They may be events, but would be handled as commands.")]
    KindLost,
    #[strum(message = "Live instances are working on them.")]
    Leased,
    #[strum(message = "Another session has locked them or other rows of their streams.")]
    Locked,
    #[strum(message = "Some of their original values can't be restored.")]
    Lossy,
    #[strum(message = "The service's own retry would damage them, and `replay` avoids that.")]
    LossyRecovery,
    #[strum(message = "Their lines in the file are invalid.")]
    Malformed,
    // Only stored audit records have this code.
    #[strum(message = "They are not valid ids.")]
    MalformedId,
    #[strum(message = "They changed in the meantime.")]
    Moved,
    #[strum(message = "They have run or changed since the operation.")]
    MovedOn,
    #[strum(
        message = "Their streams need waves to stay in order, so wait until an instance claims work."
    )]
    NeedsWaves,
    #[strum(message = "The service never retries messages with their failure reason.")]
    NeverRecovered,
    #[strum(message = "Their events were never stored, and this service would not add them.")]
    NeverStored,
    #[strum(message = "Their messages have failed again, and have newer dead letters.")]
    NewerIncarnation,
    #[strum(message = "They have no bodies that can be edited.")]
    NoBody,
    #[strum(message = "They are not leased.")]
    NoLease,
    #[strum(message = "They have no stream, and a projection needs one.")]
    NoStream,
    #[strum(message = "They were not part of the change that you confirmed.")]
    NotAgreed,
    #[strum(message = "Nothing that can be changed has these ids.")]
    NotFound,
    #[strum(message = "They are not on hold.")]
    NotHeld,
    #[strum(message = "The service's function did not move them.")]
    NotMoved,
    #[strum(message = "They are not parked.")]
    NotParked,
    #[strum(message = "The projection handles none of their events.")]
    NotProjected,
    #[strum(message = "They have not been purged.")]
    NotPurged,
    #[strum(message = "This service did not receive them, but emitted them itself.")]
    NotReceived,
    #[strum(message = "They aren't stored events, so only their senders can repeat them.")]
    NotStored,
    #[strum(message = "An older version of whizbang did not record enough to undo them.")]
    NotRecorded,
    #[strum(message = "Their envelopes could not be restored after a purge.")]
    OddBody,
    #[strum(message = "Only old copies are left, in a table that another service uses.")]
    OldCopiesInUse,
    #[strum(message = "Their messages have other open dead letters.")]
    OlderIncarnations,
    #[strum(message = "Newer messages of their streams may have run already.")]
    OrderUnknown,
    #[strum(message = "Their messages have other dead letters, and could run twice.")]
    OtherIncarnation,
    #[strum(message = "They could run out of order, or must wait for others that were skipped.")]
    OutOfOrder,
    #[strum(message = "They may belong to another service.")]
    OwnerUnknown,
    #[strum(message = "They are already parked.")]
    Parked,
    #[strum(message = "The service would dead-letter them even while they are parked.")]
    PastCap,
    #[strum(message = "Someone has held, parked or promoted them.")]
    Postponed,
    #[strum(message = "The service already has dead letters with these ids.")]
    Present,
    #[strum(message = "They have already been processed.")]
    Processed,
    #[strum(message = "Their saved rows are no longer in the audit log.")]
    Pruned,
    #[strum(message = "RabbitMQ has rejected publishes, so they could be lost.")]
    PublishesRejected,
    #[strum(message = "Their messages were requeued before, and have probably run.")]
    RanSince,
    #[strum(message = "Their receptors would be skipped, so hold them until the service restarts.")]
    ReceptorsSkipped,
    #[strum(message = "They have already been recovered.")]
    Recovered,
    #[strum(message = "The service started to requeue them, but did not finish.")]
    Recovering,
    #[strum(message = "They can't be requeued until maintenance deletes their inbox rows.")]
    RefusedRowRemains,
    #[strum(message = "They are already resolved.")]
    Resolved,
    #[strum(message = "Their streams could not be restored from the archive.")]
    RestoreFailed,
    #[strum(message = "They were requeued, but not sent.")]
    Returned,
    #[strum(message = "Their sagas have ended or were compensated.")]
    SagaClosed,
    #[strum(message = "Their sagas may be closed.")]
    SagaUnknown,
    #[strum(message = "They would run without their tenants.")]
    ScopeLost,
    #[strum(message = "The database refused to change them.")]
    ServerRefused,
    #[strum(message = "Only the service can requeue them.")]
    ServiceOnly,
    #[strum(
        serialize = "set-aside",
        message = "They were postponed or given up after the plan was stored."
    )]
    StoppedSincePlan,
    #[strum(message = "Their rows in wh_inbox_state are missing.")]
    StateMissing,
    #[strum(message = "Other dead letters rely on them as proof that their messages ran.")]
    StillNeeded,
    #[strum(message = "Their streams are archived.")]
    StreamArchived,
    #[strum(message = "They have ephemeral or compacted events, which the service can't rebuild.")]
    StreamEphemeral,
    #[strum(message = "Their streams can't have both ephemeral and permanent events.")]
    StreamMixed,
    #[strum(message = "Their streams were purged.")]
    StreamPurged,
    #[strum(message = "Their streams are sealed, and accept no more events.")]
    StreamSealed,
    #[strum(message = "Newer events supersede them.")]
    Superseded,
    #[strum(message = "They were already swept for this generation.")]
    Swept,
    #[strum(message = "They have values that are too long for their queues.")]
    TooLong,
    #[strum(message = "Their messages were selected twice.")]
    Twice,
    #[strum(message = "They are still open, so they can't be purged.")]
    Unfinished,
    #[strum(message = "Their projections already have work rows for their events.")]
    UniqueConflict,
    #[strum(message = "Their recovery status is unknown.")]
    UnknownStatus,
    #[strum(message = "Their source tables are unknown.")]
    UnknownTable,
    #[strum(message = "They, or other dead letters of their messages, could not be read.")]
    Unreadable,
    #[strum(
        message = "The service releases a whole cohort, and some of this one can't be released."
    )]
    WholeCohort,
}

impl ObjectionCode {
    /// The name in JSON and in the audit log.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Reads a recorded code. Returns `None` for that of a repair, or of a newer version.
    pub fn from_recorded(code: Option<&str>) -> Option<Self> {
        code?.parse().ok()
    }

    pub fn about_many(self) -> &'static str {
        self.get_message().unwrap_or_default()
    }

    /// Whether [`about_many`](Self::about_many) is of little use without the reason of one item,
    /// such as an error of the database.
    pub fn needs_details(self) -> bool {
        matches!(
            self,
            Self::Expectation
                | Self::GrantMissing
                | Self::Malformed
                | Self::NotMoved
                | Self::Returned
                | Self::Postponed
                | Self::PublishesRejected
                | Self::SagaUnknown
                | Self::ServerRefused
                | Self::Unreadable
        )
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantArray;

    use super::*;

    #[test]
    fn every_code_has_one_plain_sentence() {
        for code in ObjectionCode::VARIANTS {
            let sentence = code.about_many();
            assert!(sentence.starts_with(char::is_uppercase), "{code:?}");
            assert!(sentence.ends_with('.'), "{code:?}");
            assert!(!sentence.contains([':', ';']), "{code:?}");
        }
    }
}
