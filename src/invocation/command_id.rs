//! The names of all commands.

/// A command, such as `dlq list`. An alias that the help shows is a command of its own.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr, strum::VariantArray,
)]
pub enum CommandId {
    #[strum(serialize = "overview")]
    Overview,
    #[strum(serialize = "find")]
    Find,
    #[strum(serialize = "watch")]
    Watch,
    #[strum(serialize = "stream blocked")]
    StreamBlocked,
    #[strum(serialize = "stream show")]
    StreamShow,
    #[strum(serialize = "stream park")]
    StreamPark,
    #[strum(serialize = "stream unpark")]
    StreamUnpark,
    #[strum(serialize = "stream set-aside")]
    StreamSetAside,
    #[strum(serialize = "stream rebuild")]
    StreamRebuild,
    #[strum(serialize = "stream erase")]
    StreamErase,
    #[strum(serialize = "message show")]
    MessageShow,
    #[strum(serialize = "message report")]
    MessageReport,
    #[strum(serialize = "poison list")]
    PoisonList,
    #[strum(serialize = "poison histogram")]
    PoisonHistogram,
    #[strum(serialize = "classify")]
    Classify,
    #[strum(serialize = "backlog")]
    Backlog,
    #[strum(serialize = "dlq list")]
    DlqList,
    #[strum(serialize = "dlq due")]
    DlqDue,
    #[strum(serialize = "dlq histogram")]
    DlqHistogram,
    #[strum(serialize = "dlq campaigns")]
    DlqCampaigns,
    #[strum(serialize = "dlq show")]
    DlqShow,
    #[strum(serialize = "dlq groups")]
    DlqGroups,
    #[strum(serialize = "dlq diff")]
    DlqDiff,
    #[strum(serialize = "dlq export")]
    DlqExport,
    #[strum(serialize = "dlq replay")]
    DlqReplay,
    #[strum(serialize = "dlq hold")]
    DlqHold,
    #[strum(serialize = "dlq unhold")]
    DlqUnhold,
    #[strum(serialize = "dlq give-up")]
    DlqGiveUp,
    #[strum(serialize = "dlq retry-by-service")]
    DlqRetryByService,
    #[strum(serialize = "dlq note")]
    DlqNote,
    #[strum(serialize = "dlq sweep")]
    DlqSweep,
    #[strum(serialize = "dlq release-cohort")]
    DlqReleaseCohort,
    #[strum(serialize = "dlq purge")]
    DlqPurge,
    #[strum(serialize = "dlq restore")]
    DlqRestore,
    #[strum(serialize = "dlq edit")]
    DlqEdit,
    #[strum(serialize = "dlq import")]
    DlqImport,
    #[strum(serialize = "retry")]
    Retry,
    #[strum(serialize = "replay")]
    Replay,
    #[strum(serialize = "park")]
    Park,
    #[strum(serialize = "unpark")]
    Unpark,
    #[strum(serialize = "promote")]
    Promote,
    #[strum(serialize = "dead-letter")]
    DeadLetter,
    #[strum(serialize = "release-lease")]
    ReleaseLease,
    #[strum(serialize = "undo")]
    Undo,
    #[strum(serialize = "saga list")]
    SagaList,
    #[strum(serialize = "saga stuck")]
    SagaStuck,
    #[strum(serialize = "saga show")]
    SagaShow,
    #[strum(serialize = "saga report")]
    SagaReport,
    #[strum(serialize = "saga probe")]
    SagaProbe,
    #[strum(serialize = "saga compensate")]
    SagaCompensate,
    #[strum(serialize = "saga complete")]
    SagaComplete,
    #[strum(serialize = "reconcile")]
    Reconcile,
    #[strum(serialize = "invariant list")]
    InvariantList,
    #[strum(serialize = "invariant check")]
    InvariantCheck,
    #[strum(serialize = "finding list")]
    FindingList,
    #[strum(serialize = "finding show")]
    FindingShow,
    #[strum(serialize = "finding resolve")]
    FindingResolve,
    #[strum(serialize = "operation list")]
    OperationList,
    #[strum(serialize = "operation show")]
    OperationShow,
    #[strum(serialize = "operation watch")]
    OperationWatch,
    #[strum(serialize = "operation apply")]
    OperationApply,
    #[strum(serialize = "operation resume")]
    OperationResume,
    #[strum(serialize = "operation cancel")]
    OperationCancel,
    #[strum(serialize = "operation approve")]
    OperationApprove,
    #[strum(serialize = "operation reject")]
    OperationReject,
    #[strum(serialize = "operation undo")]
    OperationUndo,
    #[strum(serialize = "audit list")]
    AuditList,
    #[strum(serialize = "audit show")]
    AuditShow,
    #[strum(serialize = "audit export")]
    AuditExport,
    #[strum(serialize = "audit verify")]
    AuditVerify,
    #[strum(serialize = "audit prune")]
    AuditPrune,
    #[strum(serialize = "report")]
    Report,
    #[strum(serialize = "policy show")]
    PolicyShow,
    #[strum(serialize = "policy set")]
    PolicySet,
    #[strum(serialize = "policy reset-production")]
    PolicyResetProduction,
    #[strum(serialize = "check")]
    Check,
    #[strum(serialize = "metrics")]
    Metrics,
    #[strum(serialize = "runbook")]
    Runbook,
    #[strum(serialize = "runner")]
    Runner,
    #[strum(serialize = "doctor")]
    Doctor,
    #[strum(serialize = "migrate status")]
    MigrateStatus,
    #[strum(serialize = "migrate plan")]
    MigratePlan,
    #[strum(serialize = "migrate grants")]
    MigrateGrants,
    #[strum(serialize = "migrate run")]
    MigrateRun,
    #[strum(serialize = "connect")]
    Connect,
    #[strum(serialize = "config show")]
    ConfigShow,
    #[strum(serialize = "config check")]
    ConfigCheck,
    #[strum(serialize = "completions")]
    Completions,
    #[strum(serialize = "man")]
    Man,
    #[strum(serialize = "demo")]
    Demo,
    #[strum(serialize = "help")]
    Help,
}

impl CommandId {
    /// Finds the command whose name these words begin with.
    pub fn from_words<'w>(words: impl IntoIterator<Item = &'w str>) -> Option<Self> {
        let mut words = words.into_iter();
        let first = words.next()?;
        if let Ok(command) = first.parse() {
            return Some(command);
        }

        let verb = match words.next()? {
            "ls" => "list",
            verb => verb,
        };
        format!("{first} {verb}").parse().ok()
    }

    /// The words that select the command, such as `dlq list`.
    pub fn path(self) -> &'static str {
        self.into()
    }
}
