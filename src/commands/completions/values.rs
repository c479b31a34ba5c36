//! Completes argument values from the configuration or the database.
//!
//! A database lookup is one read on one connection, under an overall timeout that the server
//! enforces too.

use std::sync::Arc;
use std::time::Duration;

use clap_complete::engine::{ArgValueCandidates, CompletionCandidate};
use tokio::time::Instant as Clock;

use crate::base::text::first_line;
use crate::base::time_input::parse_duration;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::diagnosis::cause;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::invariant::BuiltIn;
use crate::domain::scope::Scope;
use crate::domain::sort_order::TimeOrder;
use crate::error::Result;
use crate::output::format::{short_error, short_type};
use crate::settings::{Env, Settings, SettingsFlags, fleet_names, resolve, usable_profiles};
use crate::store::operator::audit::{self, Operation, OperationFilter};
use crate::store::service::dead_letters::{self, totals};
use crate::store::service::streams::{self, BlockedFilter};
use crate::store::{Decoded, Limits, ReadTx, Store};

/// The timeout for a completion, unless WHIZBANG_COMPLETE_TIMEOUT overrides it.
const DEFAULT_TIMEOUT: Duration = Duration::from_millis(150);
/// The most rows that one query fetches.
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
    fn of(command: &str, argument: &clap::Arg) -> Option<Self> {
        let is_id = argument
            .get_value_names()
            .is_some_and(|names| names.iter().any(|name| name == "ID"));
        Some(match (command, argument.get_long()) {
            (_, Some("profile")) => Self::Profiles,
            (_, Some("fleet")) => Self::Fleets,
            (_, Some("schema")) => Self::Services,
            (_, Some("failure-reason")) => Self::Reasons,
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
pub(super) fn with_values(program: clap::Command, completer: Completer) -> clap::Command {
    attach(program, "", &Arc::new(completer))
}

fn attach(command: clap::Command, path: &str, completer: &Arc<Completer>) -> clap::Command {
    let known = command.mut_args(|argument| match ValueKind::of(path, &argument) {
        Some(values) => {
            let completer = Arc::clone(completer);
            argument.add(ArgValueCandidates::new(move || {
                completer.candidates(values)
            }))
        }
        None => argument,
    });

    known.mut_subcommands(|command| {
        let path = format!("{path} {}", command.get_name());
        attach(command, path.trim_start(), completer)
    })
}

/// Finds candidates within a deadline.
pub(super) struct Completer {
    flags: SettingsFlags,
    env: Env,
    until: Clock,
}

impl Completer {
    /// Starts the clock. The flags and the environment select the database.
    pub fn new(flags: SettingsFlags, env: Env) -> Self {
        let timeout = env
            .var("WHIZBANG_COMPLETE_TIMEOUT")
            .and_then(|text| parse_duration(text).ok());
        Self {
            flags,
            env,
            until: Clock::now() + timeout.unwrap_or(DEFAULT_TIMEOUT),
        }
    }

    fn candidates(&self, values: ValueKind) -> Vec<CompletionCandidate> {
        let settings = || resolve(&self.flags, &self.env).ok();
        let found = match values {
            ValueKind::Profiles => Some(
                usable_profiles(&self.env)
                    .into_iter()
                    .map(|name| offer(name, ""))
                    .collect(),
            ),
            ValueKind::Fleets => Some(
                fleet_names(&self.env)
                    .into_iter()
                    .map(|name| offer(name, ""))
                    .collect(),
            ),
            ValueKind::Invariants => settings().map(|settings| invariants(&settings)),
            ValueKind::Sagas => settings().map(|settings| {
                settings
                    .sagas
                    .shown()
                    .value
                    .iter()
                    .map(|saga| offer(&saga.name, ""))
                    .collect()
            }),
            ValueKind::Reasons => Some(reasons(self.query(values).unwrap_or_default())),
            _ => self.query(values),
        };

        found.unwrap_or_default()
    }

    /// Queries the database. Returns `None` on failure or timeout.
    fn query(&self, values: ValueKind) -> Option<Vec<CompletionCandidate>> {
        let settings = resolve(&self.flags, &self.env).ok()?;
        let left = self.until.saturating_duration_since(Clock::now());
        let limits = Limits {
            connect: left,
            statement: left,
            lock: left,
        };
        let scope = if values == ValueKind::Services {
            Scope::All
        } else {
            settings.schemas.value.clone()
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .ok()?;
        let mut store = Store::new(settings.target, limits, scope);
        let found = runtime.block_on(async {
            let query = async {
                let found = store.read_each(async |tx| read(tx, values).await).await;
                store.close().await;
                found
            };
            tokio::time::timeout_at(self.until, query).await
        });

        // A pending DNS lookup must not delay the answer.
        runtime.shutdown_background();
        Some(found.ok()?.ok()?.into_iter().flatten().collect())
    }
}

async fn read(tx: &mut ReadTx<'_>, values: ValueKind) -> Result<Vec<CompletionCandidate>> {
    match values {
        ValueKind::Services => Ok(vec![offer(&tx.capabilities().service, "")]),
        ValueKind::Reasons => {
            let totals = totals::count(tx, None, false)
                .await?
                .unrecovered_by_reason();
            let about = |count| {
                if count == 1 {
                    "1 dead letter".to_owned()
                } else {
                    format!("{count} dead letters")
                }
            };

            Ok(totals
                .into_iter()
                .map(|(reason, count)| offer(reason.to_string(), &about(count)))
                .collect())
        }
        ValueKind::DeadLetters => dead_letters(tx).await,
        ValueKind::Streams | ValueKind::Messages => stuck(tx, values == ValueKind::Streams).await,
        ValueKind::OpenOperations | ValueKind::Operations => {
            operations(tx, values == ValueKind::Operations).await
        }
        ValueKind::Profiles | ValueKind::Fleets | ValueKind::Invariants | ValueKind::Sagas => {
            Ok(Vec::new())
        }
    }
}

async fn dead_letters(tx: &mut ReadTx<'_>) -> Result<Vec<CompletionCandidate>> {
    let newest = dead_letters::list(
        tx,
        &DeadLetterFilter::default(),
        TimeOrder::Newest,
        None,
        MAX_CANDIDATES,
    )
    .await?;

    let now = tx.now();
    let offer = |letter: Decoded<DeadLetter>| {
        let letter = letter.read()?;
        let error = letter.error_text.as_deref().map(error).unwrap_or_default();
        let died = letter.dead_lettered_at.ago(now);
        let about = format!("{died}, {}: {error}", short_type(&letter.message_type));
        Some(offer(letter.dead_letter_id.to_string(), &about))
    };

    Ok(newest
        .into_iter()
        .filter_map(|(_, letter)| offer(letter))
        .collect())
}

/// Offers stuck streams or their head messages, each described by its error or cause.
async fn stuck(tx: &mut ReadTx<'_>, streams: bool) -> Result<Vec<CompletionCandidate>> {
    let around = streams::circumstances(tx).await?;
    let filter = BlockedFilter {
        stalled: true,
        hidden_in: Some(Vec::new()),
        ..BlockedFilter::default()
    };
    let found = streams::blocked(tx, &filter, None, &around, MAX_CANDIDATES).await?;

    let offer = |lane: streams::Blocked| {
        let stream = lane.stream_id();
        let head = lane.head.read()?;
        let error = head
            .row
            .error
            .as_deref()
            .map(error)
            .filter(|error| !error.is_empty());
        let about = error.map_or_else(|| cause(&head, &around).name().to_owned(), str::to_owned);
        let id = if streams {
            stream?
        } else {
            head.row.message_id
        };

        Some(offer(id.to_string(), &about))
    };

    Ok(found.lanes.into_iter().filter_map(offer).collect())
}

async fn operations(tx: &mut ReadTx<'_>, ended: bool) -> Result<Vec<CompletionCandidate>> {
    let open = ["awaiting-approval", "planned", "running"]
        .map(str::to_owned)
        .to_vec();
    let filter = OperationFilter {
        states: open,
        ..OperationFilter::default()
    };
    let mut found = audit::list(tx, &filter, TimeOrder::Newest, None, MAX_CANDIDATES).await?;

    if ended {
        let newest = audit::list(
            tx,
            &OperationFilter::default(),
            TimeOrder::Newest,
            None,
            MAX_CANDIDATES,
        )
        .await?;

        let known: Vec<_> = found
            .iter()
            .map(|operation| operation.operation_id)
            .collect();

        found.extend(
            newest
                .into_iter()
                .filter(|operation| !known.contains(&operation.operation_id)),
        );
    }

    let now = tx.now();
    let offer = |one: Operation| {
        let about = format!(
            "{}, {}, {}: {}",
            one.action,
            one.state,
            one.started_at.ago(now),
            one.reason
        );

        offer(one.operation_id.to_string(), &about)
    };

    Ok(found.into_iter().map(offer).collect())
}

fn error(text: &str) -> &str {
    short_error(first_line(text))
}

/// Appends all other failure reasons after those that current dead letters have.
fn reasons(mut found: Vec<CompletionCandidate>) -> Vec<CompletionCandidate> {
    let others: Vec<_> = FailureReason::names()
        .filter(|name| !found.iter().any(|one| one.get_value() == *name))
        .map(|name| offer(name, ""))
        .collect();
    found.extend(others);
    found
}

fn invariants(settings: &Settings) -> Vec<CompletionCandidate> {
    let configured = settings
        .invariants
        .shown()
        .value
        .iter()
        .map(|invariant| offer(&invariant.name, ""));

    configured
        .chain(
            BuiltIn::ALL
                .into_iter()
                .map(|built_in| offer(built_in.name(), "built in")),
        )
        .collect()
}

fn offer(value: impl Into<String>, about: &str) -> CompletionCandidate {
    let about = Some(about).filter(|about| !about.is_empty());
    CompletionCandidate::new(value.into()).help(about.map(|about| about.to_owned().into()))
}
