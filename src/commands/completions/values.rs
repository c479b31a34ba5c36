//! Completes argument values from the configuration or the database.
//!
//! A database lookup is one read on one connection, under an overall timeout that the server
//! enforces too.

use std::sync::Arc;
use std::time::Duration;

use clap_complete::engine::{ArgValueCandidates, CompletionCandidate};
use tokio::time::Instant;

use crate::base::time_input::parse_duration;
use crate::domain::diagnosis::diagnose_row;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::invariant::BuiltInInvariant;
use crate::domain::operation::OperationState;
use crate::domain::scope::ServiceScope;
use crate::domain::sort_order::TimeOrder;
use crate::error::Result;
use crate::output::format::short_type;
use crate::reporting::error_cells::short_headline;
use crate::settings::{
    ConnectionArgs, Env, Settings, load_fleet_names, load_profile_names, resolve,
};
use crate::store::operator::audit::{self, OperationFilter};
use crate::store::service::dead_letters::{self, totals};
use crate::store::service::streams::{self, BlockedFilter};
use crate::store::{ReadTx, Store, StoreTimeouts};

/// The timeout for a completion, unless WHIZBANG_COMPLETE_TIMEOUT overrides it.
const DEFAULT_TIMEOUT: Duration = Duration::from_millis(150);
/// The maximum number of rows that one query fetches.
const MAX_CANDIDATES: i64 = 30;

/// The kind of value that an argument takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ValueKind {
    Profiles,
    Fleets,
    Services,
    Reasons,
    Invariants,
    Sagas,
    /// Operations that have not ended.
    OpenOperations,
    /// Open operations, followed by the newest of the others.
    Operations,
    DeadLetters,
    /// Streams that are stuck.
    Streams,
    /// The head messages of stuck streams.
    Messages,
}

impl ValueKind {
    /// Classifies an argument of `command`, which is a path such as `dlq show`.
    fn for_argument(command: &str, argument: &clap::Arg) -> Option<Self> {
        let is_id = argument
            .get_value_names()
            .is_some_and(|names| names.iter().any(|name| name == "ID"));
        Some(match (command, argument.get_long()) {
            (_, Some("profile")) => Self::Profiles,
            (_, Some("fleet")) => Self::Fleets,
            (_, Some("schema")) => Self::Services,
            (_, Some("failed-with" | "failure-reason")) => Self::Reasons,
            (_, Some("invariant")) | ("invariant check", None) => Self::Invariants,
            (_, Some("saga")) => Self::Sagas,
            (_, Some("stream")) => Self::Streams,
            (_, Some(_)) => return None,
            (_, None) if !is_id => return None,
            ("operation show" | "operation undo" | "audit show" | "undo", _) => Self::Operations,
            ("dlq restore", _) => return None,
            ("replay" | "classify", _) => Self::DeadLetters,
            ("park" | "unpark" | "promote" | "retry" | "release-lease" | "message show", _) => {
                Self::Messages
            }
            _ => match command.split(' ').next() {
                Some("operation") => Self::OpenOperations,
                Some("dlq") => Self::DeadLetters,
                Some("stream") => Self::Streams,
                _ => return None,
            },
        })
    }
}

/// Attaches value completion to the arguments of a command and all its subcommands.
pub(super) fn with_value_completion(program: clap::Command, completer: Completer) -> clap::Command {
    attach_recursively(program, "", &Arc::new(completer))
}

fn attach_recursively(
    command: clap::Command,
    path: &str,
    completer: &Arc<Completer>,
) -> clap::Command {
    let command = command.mut_args(|argument| match ValueKind::for_argument(path, &argument) {
        Some(kind) => {
            let completer = Arc::clone(completer);
            argument.add(ArgValueCandidates::new(move || completer.candidates(kind)))
        }
        None => argument,
    });

    command.mut_subcommands(|command| {
        let path = format!("{path} {}", command.get_name());
        attach_recursively(command, path.trim_start(), completer)
    })
}

/// Finds candidates within a deadline.
pub(super) struct Completer {
    flags: ConnectionArgs,
    env: Env,
    deadline: Instant,
}

impl Completer {
    /// Creates a completer and starts its timeout. `flags` and `env` select the database.
    pub fn new(flags: ConnectionArgs, env: Env) -> Self {
        let timeout = env
            .var("WHIZBANG_COMPLETE_TIMEOUT")
            .and_then(|text| parse_duration(text).ok());
        Self {
            flags,
            env,
            deadline: Instant::now() + timeout.unwrap_or(DEFAULT_TIMEOUT),
        }
    }

    fn candidates(&self, kind: ValueKind) -> Vec<CompletionCandidate> {
        let settings = || resolve(&self.flags, &self.env).ok();
        match kind {
            ValueKind::Profiles => candidates_without_help(load_profile_names(&self.env)),
            ValueKind::Fleets => candidates_without_help(load_fleet_names(&self.env)),
            ValueKind::Invariants => settings()
                .as_ref()
                .map(invariant_candidates)
                .unwrap_or_default(),
            ValueKind::Sagas => settings().as_ref().map(saga_candidates).unwrap_or_default(),
            ValueKind::Reasons => with_other_reasons(self.query(kind).unwrap_or_default()),
            _ => self.query(kind).unwrap_or_default(),
        }
    }

    /// Queries the database. Returns `None` on failure or timeout.
    fn query(&self, kind: ValueKind) -> Option<Vec<CompletionCandidate>> {
        let settings = resolve(&self.flags, &self.env).ok()?;
        let remaining = self.deadline.saturating_duration_since(Instant::now());
        let timeouts = StoreTimeouts {
            connect: remaining,
            statement: remaining,
            lock: remaining,
        };
        let scope = if kind == ValueKind::Services {
            ServiceScope::All
        } else {
            settings.schemas.value.clone()
        };

        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .ok()?;
        let mut store = Store::new(settings.target, timeouts, scope);
        let result = runtime.block_on(async {
            let query = async {
                let result = store
                    .read_each(async |tx| read_candidates(tx, kind).await)
                    .await;
                store.close().await;
                result
            };
            tokio::time::timeout_at(self.deadline, query).await
        });

        // A pending DNS lookup must not delay the response.
        runtime.shutdown_background();
        Some(result.ok()?.ok()?.into_iter().flatten().collect())
    }
}

async fn read_candidates(tx: &mut ReadTx<'_>, kind: ValueKind) -> Result<Vec<CompletionCandidate>> {
    match kind {
        ValueKind::Services => Ok(vec![candidate(&tx.capabilities().service, "")]),
        ValueKind::Reasons => read_reason_candidates(tx).await,
        ValueKind::DeadLetters => read_dead_letter_candidates(tx).await,
        ValueKind::Streams | ValueKind::Messages => read_stuck_candidates(tx, kind).await,
        ValueKind::OpenOperations | ValueKind::Operations => {
            read_operation_candidates(tx, kind).await
        }
        ValueKind::Profiles | ValueKind::Fleets | ValueKind::Invariants | ValueKind::Sagas => {
            Ok(Vec::new())
        }
    }
}

/// Offers the failure reasons of unrecovered dead letters.
async fn read_reason_candidates(tx: &mut ReadTx<'_>) -> Result<Vec<CompletionCandidate>> {
    let by_hour = false;
    let totals = totals::count(tx, None, by_hour).await?;

    let mut candidates = Vec::new();
    for (reason, count) in totals.unrecovered_by_reason() {
        let help = match count {
            1 => "1 dead letter".to_owned(),
            _ => format!("{count} dead letters"),
        };
        candidates.push(candidate(reason.to_string(), &help));
    }
    Ok(candidates)
}

async fn read_dead_letter_candidates(tx: &mut ReadTx<'_>) -> Result<Vec<CompletionCandidate>> {
    let filter = DeadLetterFilter::default();
    let newest = dead_letters::list(tx, &filter, TimeOrder::Newest, None, MAX_CANDIDATES).await?;
    let now = tx.now();

    let mut candidates = Vec::new();
    for letter in newest
        .into_iter()
        .filter_map(|(_, letter)| letter.into_read())
    {
        let error = letter
            .error_text
            .as_deref()
            .map(short_headline)
            .unwrap_or_default();
        let age = letter.dead_lettered_at.ago(now);
        let help = format!("{age}, {}: {error}", short_type(&letter.message_type));
        candidates.push(candidate(letter.dead_letter_id.to_string(), &help));
    }
    Ok(candidates)
}

/// Offers stuck streams or their head messages, each described by its error or cause.
async fn read_stuck_candidates(
    tx: &mut ReadTx<'_>,
    kind: ValueKind,
) -> Result<Vec<CompletionCandidate>> {
    let circumstances = streams::fetch_circumstances(tx).await?;
    let filter = BlockedFilter {
        stalled_only: true,
        tables_with_unindexed_rows: Some(Vec::new()),
        ..BlockedFilter::default()
    };
    let blocked = streams::find_blocked(tx, &filter, None, &circumstances, MAX_CANDIDATES).await?;

    let candidates = blocked.lanes.into_iter().filter_map(|lane| {
        let stream_id = lane.stream_id();
        let head = lane.head.into_read()?;
        let id = match kind {
            ValueKind::Streams => stream_id?,
            _ => head.row.message_id,
        };
        let error = head.row.error.as_deref().map(short_headline);
        let help = match error.as_deref() {
            None | Some("") => diagnose_row(&head, &circumstances).name(),
            Some(error) => error,
        };
        Some(candidate(id.to_string(), help))
    });
    Ok(candidates.collect())
}

async fn read_operation_candidates(
    tx: &mut ReadTx<'_>,
    kind: ValueKind,
) -> Result<Vec<CompletionCandidate>> {
    let open_filter = OperationFilter {
        states: OperationState::OPEN.to_vec(),
        ..OperationFilter::default()
    };
    let mut operations =
        audit::list(tx, &open_filter, TimeOrder::Newest, None, MAX_CANDIDATES).await?;

    if kind == ValueKind::Operations {
        let any_state = OperationFilter::default();
        let mut newest =
            audit::list(tx, &any_state, TimeOrder::Newest, None, MAX_CANDIDATES).await?;
        newest.retain(|operation| {
            operations
                .iter()
                .all(|open| open.operation_id != operation.operation_id)
        });
        operations.extend(newest);
    }

    let now = tx.now();
    let candidates = operations.iter().map(|operation| {
        let help = format!(
            "{}, {}, {}: {}",
            operation.action,
            operation.state,
            operation.started_at.ago(now),
            operation.reason
        );
        candidate(operation.operation_id.to_string(), &help)
    });
    Ok(candidates.collect())
}

/// Appends all other failure reasons after those that current dead letters have.
fn with_other_reasons(mut current: Vec<CompletionCandidate>) -> Vec<CompletionCandidate> {
    let others = FailureReason::names()
        .filter(|name| !current.iter().any(|reason| reason.get_value() == *name));
    let others = candidates_without_help(others);
    current.extend(others);
    current
}

fn invariant_candidates(settings: &Settings) -> Vec<CompletionCandidate> {
    let configured = &settings.invariants.or_default().value;
    let mut candidates =
        candidates_without_help(configured.iter().map(|invariant| &invariant.name));
    candidates.extend(BuiltInInvariant::ALL.map(|built_in| candidate(built_in.name(), "built in")));
    candidates
}

fn saga_candidates(settings: &Settings) -> Vec<CompletionCandidate> {
    candidates_without_help(
        settings
            .sagas
            .or_default()
            .value
            .iter()
            .map(|saga| &saga.name),
    )
}

fn candidates_without_help(
    values: impl IntoIterator<Item = impl Into<String>>,
) -> Vec<CompletionCandidate> {
    values
        .into_iter()
        .map(|value| candidate(value, ""))
        .collect()
}

fn candidate(value: impl Into<String>, help: &str) -> CompletionCandidate {
    let help = (!help.is_empty()).then(|| help.to_owned().into());
    CompletionCandidate::new(value.into()).help(help)
}
