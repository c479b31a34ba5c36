//! What each command is: its topic in the help, its effect, and what it does with `--fleet`.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    Reads,
    /// Reads, and answers with its exit code, which is unknown if the command is cut short.
    Answers,
    /// Needs a reason. With `--fleet`, it prints one command for each service.
    Changes,
    /// Changes a stored operation, and defaults to its reason.
    Continues,
    /// Needs no profile, and changes no database.
    Local,
}

#[derive(Clone, Copy, Debug)]
pub struct Declaration {
    /// Such as `dlq list`. An alias has its own declaration.
    pub path: &'static str,
    pub effect: Effect,
    /// The kind of report to merge, if the command runs unchanged on each database of a fleet.
    pub fleet_report: Option<&'static str>,
    /// Whether a runner executes it for a role that can't write.
    pub can_be_requested: bool,
}

impl Declaration {
    const fn new(path: &'static str, effect: Effect) -> Self {
        Self {
            path,
            effect,
            fleet_report: None,
            can_be_requested: false,
        }
    }

    const fn merges(self, report: &'static str) -> Self {
        Self {
            fleet_report: Some(report),
            ..self
        }
    }

    /// Mark a command like this only if it opens no file other than an id list, and starts no
    /// program but a saga's.
    const fn or_requests(self) -> Self {
        Self {
            can_be_requested: true,
            ..self
        }
    }
}

const fn reads(path: &'static str) -> Declaration {
    Declaration::new(path, Effect::Reads)
}

const fn answers(path: &'static str) -> Declaration {
    Declaration::new(path, Effect::Answers)
}

const fn changes(path: &'static str) -> Declaration {
    Declaration::new(path, Effect::Changes)
}

const fn continues(path: &'static str) -> Declaration {
    Declaration::new(path, Effect::Continues)
}

const fn local(path: &'static str) -> Declaration {
    Declaration::new(path, Effect::Local)
}

/// All commands by topic, in the order of `help all`.
pub const TOPICS: &[(&str, &[Declaration])] = &[
    (
        "Diagnose problems",
        &[
            reads("overview").merges("overview"),
            reads("find").merges("found"),
            reads("watch"),
            reads("stream blocked").merges("blocked-streams"),
            reads("stream show"),
            changes("stream park").or_requests(),
            changes("stream quarantine").or_requests(),
            changes("stream unpark").or_requests(),
            changes("stream release").or_requests(),
            changes("stream erase").or_requests(),
            reads("message show"),
            reads("message report"),
            reads("poison list").merges("poison-candidates"),
            reads("poison histogram").merges("poison-histogram"),
            reads("classify"),
            reads("backlog").merges("backlog"),
        ],
    ),
    (
        "Fix problems",
        &[
            reads("dlq list").merges("dead-letters"),
            reads("dlq due").merges("due-dead-letters"),
            reads("dlq histogram").merges("dead-letter-histogram"),
            reads("dlq campaigns").merges("campaign"),
            reads("dlq show"),
            reads("dlq groups"),
            reads("dlq diff"),
            reads("dlq export"),
            changes("dlq replay").or_requests(),
            changes("dlq hold").or_requests(),
            changes("dlq unhold").or_requests(),
            changes("dlq give-up").or_requests(),
            changes("dlq retry-by-service").or_requests(),
            changes("dlq note").or_requests(),
            changes("dlq sweep").or_requests(),
            changes("dlq release-cohort").or_requests(),
            changes("dlq purge").or_requests(),
            changes("dlq restore").or_requests(),
            changes("dlq edit"),
            changes("dlq import"),
            changes("retry").or_requests(),
            changes("replay").or_requests(),
            changes("park").or_requests(),
            changes("unpark").or_requests(),
            changes("promote").or_requests(),
            changes("dead-letter").or_requests(),
            changes("release-lease").or_requests(),
            changes("release").or_requests(),
            changes("undo").or_requests(),
        ],
    ),
    (
        "Sagas and rules",
        &[
            reads("saga list").merges("sagas"),
            reads("saga stuck").merges("stuck-sagas"),
            reads("saga show"),
            reads("saga report"),
            answers("saga probe"),
            changes("saga compensate").or_requests(),
            changes("saga complete").or_requests(),
            changes("reconcile"),
            reads("invariant list").merges("invariants"),
            answers("invariant check"),
            reads("finding list").merges("invariant-findings"),
            reads("finding show"),
            changes("finding resolve").or_requests(),
        ],
    ),
    (
        "Audit and approval",
        &[
            reads("operation list").merges("operations"),
            reads("operation show"),
            reads("operation watch"),
            continues("operation apply").or_requests(),
            continues("operation resume").or_requests(),
            continues("operation cancel").or_requests(),
            changes("operation approve"),
            changes("operation reject"),
            changes("operation undo").or_requests(),
            reads("audit list").merges("operations"),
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
            // Only with `--ack`.
            answers("check").or_requests(),
            reads("metrics"),
            answers("runbook"),
            answers("runner"),
            reads("doctor").merges("finding"),
            reads("migrate status").merges("migration"),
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

/// The command that a line begins with. The line excludes whizbang's name.
pub fn find(line: &str) -> Option<&'static Declaration> {
    TOPICS
        .iter()
        .flat_map(|(_, commands)| *commands)
        .find(|command| {
            line.strip_prefix(command.path)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
        })
}

/// The effect of a command line. An empty line is the overview, which reads.
pub fn effect(line: &str) -> Effect {
    find(line).map_or(Effect::Reads, |command| command.effect)
}

pub fn is_change(line: &str) -> bool {
    matches!(effect(line), Effect::Changes | Effect::Continues)
}
