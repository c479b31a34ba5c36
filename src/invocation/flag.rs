//! The flags that code outside of a command has to recognize.

/// A flag that changes what a command does, or how it may be run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "kebab-case", prefix = "--")]
pub enum Flag {
    Ack,
    Actor,
    AllowUnknownSchema,
    Apply,
    BreakGlass,
    Chunk,
    Columns,
    DatabaseUrl,
    DryRun,
    Expect,
    FailIfFound,
    FailIfNew,
    Fleet,
    Follow,
    Ledger,
    MaxIncarnations,
    MaxItems,
    NoCanary,
    NoRecord,
    Notify,
    Output,
    PlanOnly,
    Profile,
    Raw,
    ReadOnly,
    Reason,
    Report,
    Reserve,
    Schema,
    Textfile,
    Ticket,
    To,
    Unack,
    Yes,
}

impl Flag {
    /// The flag as it is typed, such as `--dry-run`.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub fn takes_value(self) -> bool {
        matches!(
            self,
            Self::Ack
                | Self::Actor
                | Self::Chunk
                | Self::Columns
                | Self::DatabaseUrl
                | Self::Expect
                | Self::FailIfNew
                | Self::Fleet
                | Self::Ledger
                | Self::MaxIncarnations
                | Self::MaxItems
                | Self::Notify
                | Self::Output
                | Self::Profile
                | Self::Reason
                | Self::Schema
                | Self::Textfile
                | Self::Ticket
                | Self::To
                | Self::Unack
        )
    }
}
