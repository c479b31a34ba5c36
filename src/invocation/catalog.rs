//! Lists every command with its help topic, its effect, and its behaviour with `--fleet`.

use crate::base::ids::IdSpace;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandEffect {
    /// Only reads.
    Reads,
    /// Reads, and reports its result as the exit code. The result is unknown if the command is
    /// interrupted.
    Answers,
    /// Changes data and needs a reason. With `--fleet`, it prints one command for each service.
    Changes,
    /// Acts on a stored operation, and uses that operation's reason by default.
    Continues,
    /// Needs no profile, and changes no database.
    Local,
}

#[derive(Clone, Copy, Debug)]
pub struct CommandSpec {
    /// The subcommand path, such as `dlq list`. An alias has its own entry.
    pub path: &'static str,
    pub effect: CommandEffect,
    /// The kind of report to merge, if the command runs unchanged on each database of a fleet.
    pub fleet_report: Option<&'static str>,
    /// Whether a role that can't write may ask a runner to execute the command.
    pub can_be_requested: bool,
}

impl CommandSpec {
    const fn new(path: &'static str, effect: CommandEffect) -> Self {
        Self {
            path,
            effect,
            fleet_report: None,
            can_be_requested: false,
        }
    }

    const fn with_fleet_report(self, report: &'static str) -> Self {
        Self {
            fleet_report: Some(report),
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

const fn reads(path: &'static str) -> CommandSpec {
    CommandSpec::new(path, CommandEffect::Reads)
}

const fn answers(path: &'static str) -> CommandSpec {
    CommandSpec::new(path, CommandEffect::Answers)
}

const fn changes(path: &'static str) -> CommandSpec {
    CommandSpec::new(path, CommandEffect::Changes)
}

const fn continues(path: &'static str) -> CommandSpec {
    CommandSpec::new(path, CommandEffect::Continues)
}

const fn local(path: &'static str) -> CommandSpec {
    CommandSpec::new(path, CommandEffect::Local)
}

/// The flags that turn `check` into a change.
pub const ACKNOWLEDGE_FLAGS: [&str; 2] = ["--ack", "--unack"];

/// All commands by topic, in the order of `help all`.
pub const TOPICS: &[(&str, &[CommandSpec])] = &[
    (
        "Diagnose problems",
        &[
            reads("overview").with_fleet_report("overview"),
            reads("find").with_fleet_report("found"),
            reads("watch"),
            reads("stream blocked").with_fleet_report("blocked-streams"),
            reads("stream show"),
            changes("stream park").requestable(),
            changes("stream quarantine").requestable(),
            changes("stream unpark").requestable(),
            changes("stream release").requestable(),
            changes("stream erase").requestable(),
            reads("message show"),
            reads("message report"),
            reads("poison list").with_fleet_report("poison-candidates"),
            reads("poison histogram").with_fleet_report("poison-histogram"),
            reads("classify"),
            reads("backlog").with_fleet_report("backlog"),
        ],
    ),
    (
        "Fix problems",
        &[
            reads("dlq list").with_fleet_report("dead-letters"),
            reads("dlq due").with_fleet_report("due-dead-letters"),
            reads("dlq histogram").with_fleet_report("dead-letter-histogram"),
            reads("dlq campaigns").with_fleet_report("campaign"),
            reads("dlq show"),
            reads("dlq groups"),
            reads("dlq diff"),
            reads("dlq export"),
            changes("dlq replay").requestable(),
            changes("dlq hold").requestable(),
            changes("dlq unhold").requestable(),
            changes("dlq give-up").requestable(),
            changes("dlq retry-by-service").requestable(),
            changes("dlq note").requestable(),
            changes("dlq sweep").requestable(),
            changes("dlq release-cohort").requestable(),
            changes("dlq purge").requestable(),
            changes("dlq restore").requestable(),
            changes("dlq edit"),
            changes("dlq import"),
            changes("retry").requestable(),
            changes("replay").requestable(),
            changes("park").requestable(),
            changes("unpark").requestable(),
            changes("promote").requestable(),
            changes("dead-letter").requestable(),
            changes("release-lease").requestable(),
            changes("release").requestable(),
            changes("undo").requestable(),
        ],
    ),
    (
        "Sagas and rules",
        &[
            reads("saga list").with_fleet_report("sagas"),
            reads("saga stuck").with_fleet_report("stuck-sagas"),
            reads("saga show"),
            reads("saga report"),
            answers("saga probe"),
            changes("saga compensate").requestable(),
            changes("saga complete").requestable(),
            changes("reconcile"),
            reads("invariant list").with_fleet_report("invariants"),
            answers("invariant check"),
            reads("finding list").with_fleet_report("invariant-findings"),
            reads("finding show"),
            changes("finding resolve").requestable(),
        ],
    ),
    (
        "Audit and approval",
        &[
            reads("operation list").with_fleet_report("operations"),
            reads("operation show"),
            reads("operation watch"),
            continues("operation apply").requestable(),
            continues("operation resume").requestable(),
            continues("operation cancel").requestable(),
            changes("operation approve"),
            changes("operation reject"),
            changes("operation undo").requestable(),
            reads("audit list").with_fleet_report("operations"),
            reads("audit show"),
            reads("audit export"),
            answers("audit verify"),
            changes("audit prune"),
            reads("report"),
            reads("policy show"),
            changes("policy set"),
        ],
    ),
    (
        "Monitoring, automation, set-up",
        &[
            // Requestable only with one of `ACKNOWLEDGE_FLAGS`.
            answers("check").requestable(),
            reads("metrics"),
            answers("runbook"),
            answers("runner"),
            reads("doctor").with_fleet_report("finding"),
            reads("migrate status").with_fleet_report("migration"),
            reads("migrate plan"),
            reads("migrate grants"),
            changes("migrate run"),
            local("connect"),
            reads("config show"),
            answers("config check"),
        ],
    ),
    (
        "Others",
        &[
            local("completions"),
            local("man"),
            local("demo"),
            local("help"),
        ],
    ),
];

/// Finds the command that `line` begins with. The line excludes the program name.
pub fn find(line: &str) -> Option<&'static CommandSpec> {
    TOPICS
        .iter()
        .flat_map(|(_, commands)| *commands)
        .find(|command| {
            line.strip_prefix(command.path)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
        })
}

/// The effect of a command line. An empty line is the overview, which reads.
pub fn effect(line: &str) -> CommandEffect {
    find(line).map_or(CommandEffect::Reads, |command| command.effect)
}

pub fn is_change(line: &str) -> bool {
    matches!(
        effect(line),
        CommandEffect::Changes | CommandEffect::Continues
    )
}

/// Whether a change asks for confirmation on a terminal.
pub fn prompts(line: &str) -> bool {
    !matches!(path(line), "operation cancel" | "operation reject")
}

/// Where a command looks up short ids, in the order of the search.
pub fn id_spaces(line: &str) -> &'static [IdSpace] {
    let path = path(line);
    match path.split(' ').next().unwrap_or_default() {
        // Its argument is any text.
        "find" => &[],
        "saga" => &[IdSpace::Sagas],
        "finding" => &[IdSpace::Findings],
        "undo" | "operation" => &[IdSpace::Operations],
        "audit" | "message" | "classify" => &[IdSpace::Operations, IdSpace::Messages],
        "dlq" if path == "dlq restore" => &[IdSpace::Operations],
        "dlq" | "replay" => &[IdSpace::DeadLetters, IdSpace::Messages],
        _ => &[IdSpace::Messages],
    }
}

fn path(line: &str) -> &'static str {
    find(line).map_or("", |command| command.path)
}
