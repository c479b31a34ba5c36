//! The environment variables that are documented and validated. A few others are read too, such as
//! `WHIZBANG_NOW`, `TERM` and `PATH`.

#[derive(Clone, Copy, Debug)]
pub struct Variable {
    pub name: &'static str,
    /// The description for the manual, without a full stop.
    pub meaning: &'static str,
}

const fn variable(name: &'static str, meaning: &'static str) -> Variable {
    Variable { name, meaning }
}

/// Passes a runbook's operation id to its steps.
pub const PARENT_OPERATION: &str = "WHIZBANG_PARENT_OPERATION";

/// Tells a runbook's steps which of several servers the runbook is connected to.
pub const PARENT_SERVER: &str = "WHIZBANG_PARENT_SERVER";
/// Tells a step that the pipe of its standard output leads to a runbook that shows progress.
pub const PARENT_SHOWS_PROGRESS: &str = "WHIZBANG_PARENT_SHOWS_PROGRESS";
/// Tells a step which connection flags its runbook was started with, as JSON without secrets.
pub const PARENT_FLAGS: &str = "WHIZBANG_PARENT_FLAGS";

/// Set by the shell's completion script to request completions.
pub const COMPLETION_VARIABLE: &str = "WHIZBANG_COMPLETE";

/// All documented variables: whizbang's own, those for terminals and directories, then libpq's.
pub const VARIABLES: &[Variable] = &[
    variable(
        "WHIZBANG_DATABASE_URL",
        "Connection URL; overrides profiles and DATABASE_URL",
    ),
    variable("WHIZBANG_PROFILE", "Configuration profile to use"),
    variable("WHIZBANG_CONFIG", "Path to the configuration file"),
    variable("WHIZBANG_SCHEMA", "Schema of the service"),
    variable("WHIZBANG_PARTIAL_VIEW", "Set to 1 for --partial-view"),
    variable(
        "WHIZBANG_LIBRARY_SAGAS",
        "Set to 0 to disable detection of Whizbang.Sagas sagas",
    ),
    variable(
        "WHIZBANG_ACTOR",
        "Name to record in the audit log, alongside the OS user",
    ),
    variable("WHIZBANG_REASON", "Default for --reason"),
    variable("WHIZBANG_TICKET", "Default for --ticket"),
    variable(
        PARENT_OPERATION,
        "Parent operation for changes; set by a runbook for its steps",
    ),
    variable(
        PARENT_SERVER,
        "Server that runbook steps must use; set by the runbook",
    ),
    variable(
        "WHIZBANG_STATEMENT_TIMEOUT",
        "Statement timeout, such as 30s",
    ),
    variable("WHIZBANG_LOCK_TIMEOUT", "Lock timeout, such as 2s"),
    variable(
        "WHIZBANG_CONNECT_TIMEOUT",
        "Connection timeout, such as 10s",
    ),
    variable(
        "WHIZBANG_TIMEOUT",
        "Timeout for the whole command, such as 5m",
    ),
    variable(
        COMPLETION_VARIABLE,
        "Shell requesting completions; set by the completion scripts",
    ),
    variable(
        "WHIZBANG_COMPLETE_TIMEOUT",
        "Timeout for completion queries (default: 150ms)",
    ),
    variable(
        "WHIZBANG_QUICK_ROWS",
        "Number of rows a report reads from a very large table (default: 200000)",
    ),
    variable("WHIZBANG_DEMO_DIR", "Directory for the demo"),
    variable(
        "WHIZBANG_PG_BIN",
        "Directory of the PostgreSQL server binaries, for the demo",
    ),
    variable(
        "WHIZBANG_INSTALL_POSTGRES",
        "Set to 1 to let the demo install PostgreSQL without asking, if it is missing",
    ),
    variable("NO_COLOR", "Disables colour if set to any value"),
    variable(
        "CLICOLOR_FORCE",
        "Forces colour even if the output is not a terminal",
    ),
    variable("XDG_CONFIG_HOME", "Base directory for whizbang/config.toml"),
    variable(
        "XDG_STATE_HOME",
        "Base directory for the demo and for what --notify has posted",
    ),
    variable("VISUAL", "Editor for message bodies; overrides EDITOR"),
    variable("EDITOR", "Editor for message bodies"),
    variable("TMPDIR", "Directory for files being edited (default: /tmp)"),
    variable("HOME", "Home directory"),
    variable(
        "DATABASE_URL",
        "Connection URL, used if neither WHIZBANG_DATABASE_URL nor a profile sets one",
    ),
    variable(
        "PGSERVICE",
        "Entry in the service file; its values override the variables below",
    ),
    variable(
        "PGSERVICEFILE",
        "Path to the service file (default: ~/.pg_service.conf)",
    ),
    variable(
        "PGSYSCONFDIR",
        "Directory of the system-wide pg_service.conf",
    ),
    variable(
        "PGHOST",
        "Host or socket directory; a comma-separated list is tried in order",
    ),
    variable(
        "PGHOSTADDR",
        "Address to connect to; the certificate is still verified against PGHOST",
    ),
    variable("PGPORT", "Port, or one for each host"),
    variable(
        "PGTARGETSESSIONATTRS",
        "any, read-write, read-only, primary, standby or prefer-standby",
    ),
    variable(
        "PGLOADBALANCEHOSTS",
        "Set to random to try hosts in random order (default: disable)",
    ),
    variable("PGDATABASE", "Database"),
    variable("PGUSER", "Role to log in as"),
    variable("PGPASSWORD", "Password"),
    variable(
        "PGPASSFILE",
        "Path to the password file (default: ~/.pgpass)",
    ),
    variable("PGOPTIONS", "Session settings, as -c name=value"),
    variable(
        "PGCONNECT_TIMEOUT",
        "Connection timeout per host, in seconds",
    ),
    variable(
        "PGSSLMODE",
        "disable, allow, prefer, require, verify-ca or verify-full",
    ),
    variable(
        "PGSSLROOTCERT",
        "File of trusted CA certificates, or system",
    ),
    variable("PGSSLCERT", "Client certificate file"),
    variable("PGSSLKEY", "Private key file for the client certificate"),
    variable(
        "PGAPPNAME",
        "Ignored; the application name is always whizbang-cli",
    ),
    variable("PGCLIENTENCODING", "Ignored; the encoding is always UTF-8"),
    variable("PGSSLCOMPRESSION", "Ignored"),
    variable("PGKRBSRVNAME", "Ignored"),
    variable("PGGSSLIB", "Ignored"),
    variable("PGMINPROTOCOLVERSION", "Accepts only 3.0"),
    variable("PGMAXPROTOCOLVERSION", "Accepts only 3.0, 3.2 and latest"),
    variable("PGCHANNELBINDING", "Accepts only disable and prefer"),
    variable("PGGSSENCMODE", "Accepts only disable and prefer"),
    variable("PGGSSDELEGATION", "Accepts only 0"),
    variable(
        "PGSSLMINPROTOCOLVERSION",
        "Only versions up to TLSv1.2 are accepted",
    ),
    variable("PGSSLMAXPROTOCOLVERSION", "Refused"),
    variable("PGSSLSNI", "Accepts only 1"),
    variable("PGSSLNEGOTIATION", "Accepts only postgres"),
    variable("PGSSLCERTMODE", "Accepts only allow"),
    variable("PGSSLCRL", "Refused"),
    variable("PGSSLCRLDIR", "Refused"),
    variable("PGREQUIREPEER", "Refused"),
    variable("PGREQUIREAUTH", "Refused"),
    variable("PGREQUIRESSL", "Refused"),
];
