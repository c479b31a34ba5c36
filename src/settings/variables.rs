//! The environment variables that are documented and validated. A few others are read too, such as `WHIZBANG_NOW`,
//! `TERM` and `PATH`.

#[derive(Clone, Copy, Debug)]
pub struct Variable {
    pub name: &'static str,
    /// What it does, as a sentence without a full stop.
    pub meaning: &'static str,
}

const fn variable(name: &'static str, meaning: &'static str) -> Variable {
    Variable { name, meaning }
}

/// Passes a runbook's operation id to its steps.
pub const PARENT_OPERATION: &str = "WHIZBANG_PARENT_OPERATION";

/// Tells a runbook's steps which of several servers the runbook is connected to.
pub const PARENT_SERVER: &str = "WHIZBANG_PARENT_SERVER";

/// Set by the shell's completion script to request completions.
pub const ASKS_FOR_COMPLETIONS: &str = "WHIZBANG_COMPLETE";

/// All variables: our own, those of terminals and folders, then libpq's.
pub const VARIABLES: &[Variable] = &[
    variable("WHIZBANG_DATABASE_URL", "Connection URL; goes before profiles and DATABASE_URL"),
    variable("WHIZBANG_PROFILE", "Profile of the configuration to use"),
    variable("WHIZBANG_CONFIG", "Path of the configuration file"),
    variable("WHIZBANG_SCHEMA", "Schema of the service"),
    variable("WHIZBANG_PARTIAL_VIEW", "1 accepts that row-level security hides rows, like --partial-view"),
    variable("WHIZBANG_ACTOR", "Name to record beside the operating system's user"),
    variable("WHIZBANG_REASON", "Reason of changes, where --reason is not given"),
    variable("WHIZBANG_TICKET", "Ticket of changes, where --ticket is not given"),
    variable(PARENT_OPERATION, "Operation that changes are parts of; a runbook sets it for its steps"),
    variable(PARENT_SERVER, "Server that the steps of a runbook keep to; a runbook sets it for them"),
    variable("WHIZBANG_STATEMENT_TIMEOUT", "Limit of one statement, such as 30s"),
    variable("WHIZBANG_LOCK_TIMEOUT", "Limit of waiting for a lock, such as 2s"),
    variable("WHIZBANG_CONNECT_TIMEOUT", "Limit of connecting, such as 10s"),
    variable("WHIZBANG_TIMEOUT", "Limit of the whole command, such as 5m"),
    variable(ASKS_FOR_COMPLETIONS, "Shell that asks what can follow; the scripts for completions set it"),
    variable("WHIZBANG_COMPLETE_TIMEOUT", "Limit of what completions ask the database, by default 150ms"),
    variable("WHIZBANG_QUICK_ROWS", "Rows that a report reads of a very large table, by default 200000"),
    variable("WHIZBANG_DEMO_DIR", "Folder of the demo"),
    variable("WHIZBANG_PG_BIN", "Folder of PostgreSQL's server programs, for the demo"),
    variable(
        "WHIZBANG_INSTALL_POSTGRES",
        "1 has the demo install PostgreSQL without asking, where it is missing",
    ),
    variable("NO_COLOR", "No colours, whatever its value"),
    variable("CLICOLOR_FORCE", "Colours even where the output is not a terminal"),
    variable("XDG_CONFIG_HOME", "Folder of configurations; the file is whizbang/config.toml in it"),
    variable("XDG_STATE_HOME", "Folder of states; the demo keeps its own in whizbang/demo"),
    variable("VISUAL", "Editor for bodies; goes before EDITOR"),
    variable("EDITOR", "Editor for bodies"),
    variable("TMPDIR", "Folder of the files that are edited, by default /tmp"),
    variable("HOME", "Home folder"),
    variable("DATABASE_URL", "Connection URL, where neither ours nor a profile gives one"),
    variable("PGSERVICE", "Service of the service file, whose values go before the variables below"),
    variable("PGSERVICEFILE", "Path of the service file, by default ~/.pg_service.conf"),
    variable("PGSYSCONFDIR", "Folder of the service file pg_service.conf of all users"),
    variable("PGHOST", "Host, or folder of a socket; several with commas are tried in their order"),
    variable("PGHOSTADDR", "Address to connect to; the name to verify is still that of PGHOST"),
    variable("PGPORT", "Port, or one for each host"),
    variable("PGTARGETSESSIONATTRS", "any, read-write, read-only, primary, standby or prefer-standby"),
    variable("PGLOADBALANCEHOSTS", "random tries several hosts in any order; by default disable"),
    variable("PGDATABASE", "Database"),
    variable("PGUSER", "Role that logs in"),
    variable("PGPASSWORD", "Password"),
    variable("PGPASSFILE", "Path of the password file, by default ~/.pgpass"),
    variable("PGOPTIONS", "Server settings of the session, as -c name=value"),
    variable("PGCONNECT_TIMEOUT", "Limit of connecting to each host, in seconds"),
    variable("PGSSLMODE", "disable, allow, prefer, require, verify-ca or verify-full"),
    variable("PGSSLROOTCERT", "File of the authorities that may sign the server's certificate, or system"),
    variable("PGSSLCERT", "File of the client certificate"),
    variable("PGSSLKEY", "File of the client certificate's private key"),
    variable("PGAPPNAME", "Without effect: the session is called whizbang-cli"),
    variable("PGCLIENTENCODING", "Without effect: the session speaks UTF-8"),
    variable("PGSSLCOMPRESSION", "Without effect"),
    variable("PGKRBSRVNAME", "Without effect"),
    variable("PGGSSLIB", "Without effect"),
    variable("PGMINPROTOCOLVERSION", "Refused, except 3.0"),
    variable("PGMAXPROTOCOLVERSION", "Refused, except 3.0, 3.2 and latest"),
    variable("PGCHANNELBINDING", "Refused, except disable and prefer"),
    variable("PGGSSENCMODE", "Refused, except disable and prefer"),
    variable("PGGSSDELEGATION", "Refused, except 0"),
    variable("PGSSLMINPROTOCOLVERSION", "Refused, except up to TLSv1.2"),
    variable("PGSSLMAXPROTOCOLVERSION", "Refused"),
    variable("PGSSLSNI", "Refused, except 1"),
    variable("PGSSLNEGOTIATION", "Refused, except postgres"),
    variable("PGSSLCERTMODE", "Refused, except allow"),
    variable("PGSSLCRL", "Refused"),
    variable("PGSSLCRLDIR", "Refused"),
    variable("PGREQUIREPEER", "Refused"),
    variable("PGREQUIREAUTH", "Refused"),
    variable("PGREQUIRESSL", "Refused"),
];
