//! Lists every command with its help topic and its properties.

use super::CommandId;
use crate::base::ids::IdSpace;

/// What a command does. Options can change this, so ask [`super::Invocation::effect`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandEffect {
    /// Only reads.
    Reads,
    /// Reads, and writes the result to a file or posts it to a webhook.
    Exports,
    /// Reads, and lets the user run any other command.
    RunsCommands,
    /// Reports its result as the exit code, which is unknown if the command is interrupted. It may
    /// record what it finds, and start programs.
    Answers,
    /// Shows what a change would do. It may lock rows briefly, record findings and run probes.
    Previews,
    /// Changes data and needs a reason. With `--fleet`, it prints one command for each service.
    Changes,
    /// Acts on a stored operation, and uses that operation's reason by default.
    Continues,
    /// Needs no profile, and changes no database.
    Local,
}

impl CommandEffect {
    pub fn is_change(self) -> bool {
        matches!(self, Self::Changes | Self::Continues)
    }
}

#[derive(Clone, Copy, Debug)]
pub struct CommandSpec {
    pub id: CommandId,
    /// The effect that is typical of the command.
    pub effect: CommandEffect,
    /// The kind of report to merge, if the command runs unchanged on each database of a fleet.
    pub fleet_report: Option<&'static str>,
    /// Whether a role that can't write may ask a runner to execute the command.
    pub can_be_requested: bool,
    /// Whether a change asks for confirmation on a terminal.
    pub prompts: bool,
    /// Whether the command may read only part of a very large table. Changes never may.
    pub allows_partial_reads: bool,
    /// Whether `--wide` on a terminal adds to the command's screen, instead of showing its fields.
    pub widens_screen: bool,
    /// Where the command looks up short ids, in the order of the search.
    pub id_spaces: &'static [IdSpace],
}

impl CommandSpec {
    const fn new(id: CommandId, effect: CommandEffect) -> Self {
        Self {
            id,
            effect,
            fleet_report: None,
            can_be_requested: false,
            prompts: true,
            allows_partial_reads: false,
            widens_screen: false,
            id_spaces: &[IdSpace::Messages],
        }
    }

    const fn with_fleet_report(self, report: &'static str) -> Self {
        Self {
            fleet_report: Some(report),
            ..self
        }
    }

    const fn with_ids(self, id_spaces: &'static [IdSpace]) -> Self {
        Self { id_spaces, ..self }
    }

    const fn with_partial_reads(self) -> Self {
        Self {
            allows_partial_reads: true,
            ..self
        }
    }

    const fn with_wide_screen(self) -> Self {
        Self {
            widens_screen: true,
            ..self
        }
    }

    const fn without_prompt(self) -> Self {
        Self {
            prompts: false,
            ..self
        }
    }

    /// Allows a runner to execute the command. Use this only if the command opens no file other
    /// than an id list, and starts no program other than those configured for a saga.
    const fn requestable(self) -> Self {
        Self {
            can_be_requested: true,
            ..self
        }
    }
}

const fn reads(id: CommandId) -> CommandSpec {
    CommandSpec::new(id, CommandEffect::Reads)
}

const fn answers(id: CommandId) -> CommandSpec {
    CommandSpec::new(id, CommandEffect::Answers)
}

const fn changes(id: CommandId) -> CommandSpec {
    CommandSpec::new(id, CommandEffect::Changes)
}

const fn continues(id: CommandId) -> CommandSpec {
    CommandSpec::new(id, CommandEffect::Continues)
}

const fn local(id: CommandId) -> CommandSpec {
    CommandSpec::new(id, CommandEffect::Local)
}

const DEAD_LETTERS: &[IdSpace] = &[IdSpace::DeadLetters, IdSpace::Messages];
const FINDINGS: &[IdSpace] = &[IdSpace::Findings];
const OPERATIONS: &[IdSpace] = &[IdSpace::Operations];
const OPERATIONS_AND_MESSAGES: &[IdSpace] = &[IdSpace::Operations, IdSpace::Messages];
const SAGAS: &[IdSpace] = &[IdSpace::Sagas];

/// All commands by topic, in the order of `help all`.
pub const TOPICS: &[(&str, &[CommandSpec])] = &[
    (
        "Diagnose problems",
        &[
            reads(CommandId::Overview)
                .with_partial_reads()
                .with_fleet_report("overview"),
            reads(CommandId::Find)
                .with_wide_screen()
                .with_ids(&[])
                .with_fleet_report("found"),
            reads(CommandId::Watch).with_partial_reads(),
            reads(CommandId::StreamBlocked)
                .with_wide_screen()
                .with_partial_reads()
                .with_fleet_report("blocked-streams"),
            reads(CommandId::StreamShow)
                .with_wide_screen()
                .with_partial_reads(),
            changes(CommandId::StreamPark).requestable(),
            changes(CommandId::StreamUnpark).requestable(),
            changes(CommandId::StreamSetAside).requestable(),
            changes(CommandId::StreamRebuild)
                .with_ids(OPERATIONS_AND_MESSAGES)
                .requestable(),
            changes(CommandId::StreamErase).requestable(),
            reads(CommandId::MessageShow).with_ids(OPERATIONS_AND_MESSAGES),
            reads(CommandId::MessageReport).with_ids(OPERATIONS_AND_MESSAGES),
            reads(CommandId::PoisonList)
                .with_wide_screen()
                .with_partial_reads()
                .with_fleet_report("poison-candidates"),
            reads(CommandId::PoisonHistogram)
                .with_wide_screen()
                .with_partial_reads()
                .with_fleet_report("poison-histogram"),
            reads(CommandId::Classify).with_ids(OPERATIONS_AND_MESSAGES),
            reads(CommandId::Backlog)
                .with_partial_reads()
                .with_fleet_report("backlog"),
        ],
    ),
    (
        "Fix problems",
        &[
            reads(CommandId::DlqList)
                .with_wide_screen()
                .with_ids(DEAD_LETTERS)
                .with_partial_reads()
                .with_fleet_report("dead-letters"),
            reads(CommandId::DlqDue)
                .with_wide_screen()
                .with_ids(DEAD_LETTERS)
                .with_partial_reads()
                .with_fleet_report("due-dead-letters"),
            reads(CommandId::DlqHistogram)
                .with_wide_screen()
                .with_ids(DEAD_LETTERS)
                .with_partial_reads()
                .with_fleet_report("dead-letter-histogram"),
            reads(CommandId::DlqCampaigns)
                .with_wide_screen()
                .with_ids(DEAD_LETTERS)
                .with_partial_reads()
                .with_fleet_report("campaign"),
            reads(CommandId::DlqShow).with_ids(DEAD_LETTERS),
            reads(CommandId::DlqGroups)
                .with_wide_screen()
                .with_ids(DEAD_LETTERS)
                .with_partial_reads(),
            reads(CommandId::DlqDiff).with_ids(DEAD_LETTERS),
            reads(CommandId::DlqExport).with_ids(DEAD_LETTERS),
            changes(CommandId::DlqReplay)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::DlqHold)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::DlqUnhold)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::DlqGiveUp)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::DlqRetryByService)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::DlqNote)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::DlqSweep)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::DlqReleaseCohort)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::DlqPurge)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::DlqRestore)
                .with_ids(OPERATIONS)
                .requestable(),
            changes(CommandId::DlqEdit).with_ids(DEAD_LETTERS),
            changes(CommandId::DlqImport).with_ids(DEAD_LETTERS),
            changes(CommandId::Retry).requestable(),
            changes(CommandId::Replay)
                .with_ids(DEAD_LETTERS)
                .requestable(),
            changes(CommandId::Park).requestable(),
            changes(CommandId::Unpark).requestable(),
            changes(CommandId::Promote).requestable(),
            changes(CommandId::DeadLetter).requestable(),
            changes(CommandId::ReleaseLease).requestable(),
            changes(CommandId::Undo).with_ids(OPERATIONS).requestable(),
        ],
    ),
    (
        "Sagas and rules",
        &[
            reads(CommandId::SagaList)
                .with_wide_screen()
                .with_ids(SAGAS)
                .with_fleet_report("sagas"),
            reads(CommandId::SagaStuck)
                .with_wide_screen()
                .with_ids(SAGAS)
                .with_fleet_report("stuck-sagas"),
            reads(CommandId::SagaShow)
                .with_wide_screen()
                .with_ids(SAGAS),
            reads(CommandId::SagaReport).with_ids(SAGAS),
            answers(CommandId::SagaProbe).with_ids(SAGAS).requestable(),
            changes(CommandId::SagaCompensate)
                .with_ids(SAGAS)
                .requestable(),
            changes(CommandId::SagaComplete)
                .with_ids(SAGAS)
                .requestable(),
            // Requestable only without `--apply` and `--ledger`.
            changes(CommandId::Reconcile).with_ids(SAGAS).requestable(),
            reads(CommandId::InvariantList)
                .with_wide_screen()
                .with_fleet_report("invariants"),
            answers(CommandId::InvariantCheck),
            reads(CommandId::FindingList)
                .with_wide_screen()
                .with_ids(FINDINGS)
                .with_fleet_report("invariant-findings"),
            reads(CommandId::FindingShow).with_ids(FINDINGS),
            changes(CommandId::FindingResolve)
                .with_ids(FINDINGS)
                .requestable(),
        ],
    ),
    (
        "Audit and approval",
        &[
            reads(CommandId::OperationList)
                .with_wide_screen()
                .with_ids(OPERATIONS)
                .with_fleet_report("operations"),
            reads(CommandId::OperationShow).with_ids(OPERATIONS),
            reads(CommandId::OperationWatch).with_ids(OPERATIONS),
            continues(CommandId::OperationApply)
                .with_ids(OPERATIONS)
                .requestable(),
            continues(CommandId::OperationResume)
                .with_ids(OPERATIONS)
                .requestable(),
            continues(CommandId::OperationCancel)
                .with_ids(OPERATIONS)
                .without_prompt()
                .requestable(),
            changes(CommandId::OperationApprove).with_ids(OPERATIONS),
            changes(CommandId::OperationReject)
                .with_ids(OPERATIONS)
                .without_prompt(),
            changes(CommandId::OperationUndo)
                .with_ids(OPERATIONS)
                .requestable(),
            reads(CommandId::AuditList)
                .with_wide_screen()
                .with_ids(OPERATIONS_AND_MESSAGES)
                .with_fleet_report("operations"),
            reads(CommandId::AuditShow).with_ids(OPERATIONS_AND_MESSAGES),
            reads(CommandId::AuditExport).with_ids(OPERATIONS_AND_MESSAGES),
            answers(CommandId::AuditVerify).with_ids(OPERATIONS_AND_MESSAGES),
            changes(CommandId::AuditPrune).with_ids(OPERATIONS_AND_MESSAGES),
            reads(CommandId::Report),
            reads(CommandId::PolicyShow),
            changes(CommandId::PolicySet),
            changes(CommandId::PolicyResetProduction),
        ],
    ),
    (
        "Monitoring, automation, set-up",
        &[
            // Requestable only with `--ack` or `--unack`.
            answers(CommandId::Check).with_partial_reads().requestable(),
            reads(CommandId::Metrics).with_partial_reads(),
            answers(CommandId::Runbook),
            answers(CommandId::Runner),
            reads(CommandId::Doctor)
                .with_partial_reads()
                .with_fleet_report("finding"),
            reads(CommandId::MigrateStatus).with_fleet_report("migration"),
            reads(CommandId::MigratePlan),
            reads(CommandId::MigrateGrants),
            changes(CommandId::MigrateRun),
            local(CommandId::Connect),
            reads(CommandId::ConfigShow),
            answers(CommandId::ConfigCheck),
        ],
    ),
    (
        "Others",
        &[
            local(CommandId::Completions),
            local(CommandId::Man),
            local(CommandId::Demo),
            local(CommandId::Help),
        ],
    ),
];

pub fn all_commands() -> impl Iterator<Item = &'static CommandSpec> {
    TOPICS.iter().flat_map(|(_, commands)| *commands)
}

impl CommandId {
    pub fn spec(self) -> CommandSpec {
        // A test checks that every command is listed. The fallback allows the least.
        all_commands()
            .find(|command| command.id == self)
            .map_or(changes(self), |command| *command)
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantArray;

    use super::*;

    #[test]
    fn every_command_is_listed_once() {
        for &id in CommandId::VARIANTS {
            let count = all_commands().filter(|command| command.id == id).count();
            assert_eq!(count, 1, "{id:?}");
        }
    }
}
