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
}

impl Declaration {
    const fn merges(self, report: &'static str) -> Self {
        Self { fleet_report: Some(report), ..self }
    }
}

const fn reads(path: &'static str) -> Declaration {
    Declaration { path, effect: Effect::Reads, fleet_report: None }
}

const fn answers(path: &'static str) -> Declaration {
    Declaration { path, effect: Effect::Answers, fleet_report: None }
}

const fn changes(path: &'static str) -> Declaration {
    Declaration { path, effect: Effect::Changes, fleet_report: None }
}

const fn continues(path: &'static str) -> Declaration {
    Declaration { path, effect: Effect::Continues, fleet_report: None }
}

const fn local(path: &'static str) -> Declaration {
    Declaration { path, effect: Effect::Local, fleet_report: None }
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
            changes("stream park"),
            changes("stream quarantine"),
            changes("stream unpark"),
            changes("stream release"),
            changes("stream erase"),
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
            changes("dlq replay"),
            changes("dlq hold"),
            changes("dlq unhold"),
            changes("dlq give-up"),
            changes("dlq retry-by-service"),
            changes("dlq note"),
            changes("dlq sweep"),
            changes("dlq release-cohort"),
            changes("dlq purge"),
            changes("dlq restore"),
            changes("dlq edit"),
            changes("dlq import"),
            changes("retry"),
            changes("replay"),
            changes("park"),
            changes("unpark"),
            changes("promote"),
            changes("dead-letter"),
            changes("release-lease"),
            changes("release"),
            changes("undo"),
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
            changes("saga compensate"),
            changes("saga complete"),
            changes("reconcile"),
            reads("invariant list").merges("invariants"),
            answers("invariant check"),
            reads("finding list").merges("invariant-findings"),
            reads("finding show"),
            changes("finding resolve"),
        ],
    ),
    (
        "Audit and approval",
        &[
            reads("operation list").merges("operations"),
            reads("operation show"),
            reads("operation watch"),
            continues("operation apply"),
            continues("operation resume"),
            continues("operation cancel"),
            changes("operation approve"),
            changes("operation reject"),
            changes("operation undo"),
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
            answers("check"),
            reads("metrics"),
            answers("runbook"),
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
    ("Others", &[local("completions"), local("man"), local("demo"), local("help")]),
];

/// The command that a line begins with. The line excludes whizbang's name.
pub fn find(line: &str) -> Option<&'static Declaration> {
    TOPICS.iter().flat_map(|(_, commands)| *commands).find(|command| {
        line.strip_prefix(command.path).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    })
}

/// The effect of a command line. An empty line is the overview, which reads.
pub fn effect(line: &str) -> Effect {
    find(line).map_or(Effect::Reads, |command| command.effect)
}

pub fn is_change(line: &str) -> bool {
    matches!(effect(line), Effect::Changes | Effect::Continues)
}
