//! What the values of arguments are: those of the configuration, and what a short look at the database finds. The look is one
//! read on one connection, under one time limit for everything, and the server keeps it as well.

use std::sync::Arc;
use std::time::Duration;

use clap_complete::engine::{ArgValueCandidates, CompletionCandidate};
use tokio::time::Instant as Clock;

use crate::context::scope;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::diagnosis::cause;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::invariant::BuiltIn;
use crate::domain::order::TimeOrder;
use crate::domain::tools::text::first_line;
use crate::domain::tools::time_input::parse_duration;
use crate::error::Result;
use crate::settings::{Env, Settings, SettingsFlags, resolve, usable_profiles};
use crate::store::record::audit::{self, Operation, OperationFilter};
use crate::store::service::streams::{self, BlockedFilter};
use crate::store::service::{dead_letter_totals, dead_letters};
use crate::store::{Decoded, Limits, ReadTx, Scope, Store};
use crate::view::{short_error, short_type};

/// How long a person waits for a key at most, where WHIZBANG_COMPLETE_TIMEOUT says nothing else.
const PATIENCE: Duration = Duration::from_millis(150);
/// How many rows are offered.
const MOST: i64 = 30;

/// What the values of an argument are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Values {
    Profiles,
    Services,
    Reasons,
    Invariants,
    Sagas,
    /// Operations that have not ended.
    OpenOperations,
    /// All operations, those first that have not ended.
    Operations,
    DeadLetters,
    /// Streams that are stuck.
    Streams,
    /// The messages by which they are stuck.
    Messages,
}

impl Values {
    /// Those of an argument of a command, such as `dlq show`.
    fn of(command: &str, argument: &clap::Arg) -> Option<Self> {
        let is_id = argument.get_value_names().is_some_and(|names| names.iter().any(|name| name == "ID"));
        Some(match (command, argument.get_long()) {
            (_, Some("profile")) => Self::Profiles,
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
            ("park" | "unpark" | "promote" | "retry" | "release-lease" | "message show", _) => Self::Messages,
            _ => match command.split(' ').next() {
                Some("operation") => Self::OpenOperations,
                Some("dlq") => Self::DeadLetters,
                Some("stream") => Self::Streams,
                _ => return None,
            },
        })
    }
}

/// Tells each argument of a command, and of those below it, where its values come from.
pub(super) fn with_values(program: clap::Command, asked: Asked) -> clap::Command {
    below(program, "", &Arc::new(asked))
}

fn below(command: clap::Command, path: &str, asked: &Arc<Asked>) -> clap::Command {
    let known = command.mut_args(|argument| match Values::of(path, &argument) {
        Some(values) => {
            let asked = Arc::clone(asked);
            argument.add(ArgValueCandidates::new(move || asked.candidates(values)))
        }
        None => argument,
    });
    known.mut_subcommands(|command| {
        let path = format!("{path} {}", command.get_name());
        below(command, path.trim_start(), asked)
    })
}

/// Who asks, and until when.
pub(super) struct Asked {
    flags: SettingsFlags,
    env: Env,
    until: Clock,
}

impl Asked {
    /// From now on, for the database that the flags and the surroundings name.
    pub fn new(flags: SettingsFlags, env: Env) -> Self {
        let patience = env.var("WHIZBANG_COMPLETE_TIMEOUT").and_then(|text| parse_duration(text).ok());
        Self { flags, env, until: Clock::now() + patience.unwrap_or(PATIENCE) }
    }

    fn candidates(&self, values: Values) -> Vec<CompletionCandidate> {
        let settings = || resolve(&self.flags, &self.env).ok();
        let found = match values {
            Values::Profiles => {
                Some(usable_profiles(&self.env).into_iter().map(|name| offer(name, "")).collect())
            }
            Values::Invariants => settings().map(|settings| invariants(&settings)),
            Values::Sagas => settings().map(|settings| {
                settings.sagas.shown().value.iter().map(|saga| offer(&saga.name, "")).collect()
            }),
            Values::Reasons => Some(reasons(self.look(values).unwrap_or_default())),
            _ => self.look(values),
        };
        found.unwrap_or_default()
    }

    /// Looks into the database; `None` where that fails or takes too long.
    fn look(&self, values: Values) -> Option<Vec<CompletionCandidate>> {
        let settings = resolve(&self.flags, &self.env).ok()?;
        let left = self.until.saturating_duration_since(Clock::now());
        let limits = Limits { connect: left, statement: left, lock: left };
        let scope = if values == Values::Services { Scope::All } else { scope(&settings) };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
        let mut store = Store::new(settings.target, limits, scope);
        let found = runtime.block_on(async {
            let look = async {
                let found = store.read_each(async |tx| read(tx, values).await).await;
                store.close().await;
                found
            };
            tokio::time::timeout_at(self.until, look).await
        });
        // A name that is still being looked up must not hold up the answer.
        runtime.shutdown_background();
        Some(found.ok()?.ok()?.into_iter().flatten().collect())
    }
}

async fn read(tx: &mut ReadTx<'_>, values: Values) -> Result<Vec<CompletionCandidate>> {
    match values {
        Values::Services => Ok(vec![offer(&tx.capabilities().service, "")]),
        Values::Reasons => {
            let totals = dead_letter_totals::count(tx, None, false).await?.unrecovered_by_reason();
            let about =
                |count| if count == 1 { "1 dead letter".to_owned() } else { format!("{count} dead letters") };
            Ok(totals.into_iter().map(|(reason, count)| offer(reason.to_string(), &about(count))).collect())
        }
        Values::DeadLetters => dead_letters(tx).await,
        Values::Streams | Values::Messages => stuck(tx, values == Values::Streams).await,
        Values::OpenOperations | Values::Operations => operations(tx, values == Values::Operations).await,
        Values::Profiles | Values::Invariants | Values::Sagas => Ok(Vec::new()),
    }
}

async fn dead_letters(tx: &mut ReadTx<'_>) -> Result<Vec<CompletionCandidate>> {
    let newest = dead_letters::list(tx, &DeadLetterFilter::default(), TimeOrder::Newest, None, MOST).await?;
    let now = tx.now();
    let offer = |letter: Decoded<DeadLetter>| {
        let letter = letter.read()?;
        let error = letter.error_text.as_deref().map(error).unwrap_or_default();
        let died = letter.dead_lettered_at.ago(now);
        let about = format!("{died}, {}: {error}", short_type(&letter.message_type));
        Some(offer(letter.dead_letter_id.to_string(), &about))
    };
    Ok(newest.into_iter().filter_map(offer).collect())
}

/// Streams that are stuck or their first messages, with what is wrong with these.
async fn stuck(tx: &mut ReadTx<'_>, streams: bool) -> Result<Vec<CompletionCandidate>> {
    let around = streams::circumstances(tx).await?;
    let filter = BlockedFilter { stalled: true, hidden_in: Some(Vec::new()), ..BlockedFilter::default() };
    let found = streams::blocked(tx, &filter, None, &around, MOST).await?;
    let offer = |lane: streams::Blocked| {
        let stream = lane.stream_id();
        let head = lane.head.read()?;
        let error = head.row.error.as_deref().map(error).filter(|error| !error.is_empty());
        let about = error.map_or_else(|| cause(&head, &around).name().to_owned(), str::to_owned);
        let id = if streams { stream? } else { head.row.message_id };
        Some(offer(id.to_string(), &about))
    };
    Ok(found.lanes.into_iter().filter_map(offer).collect())
}

async fn operations(tx: &mut ReadTx<'_>, ended: bool) -> Result<Vec<CompletionCandidate>> {
    let open = ["awaiting-approval", "planned", "running"].map(str::to_owned).to_vec();
    let filter = OperationFilter { states: open, ..OperationFilter::default() };
    let mut found = audit::list(tx, &filter, TimeOrder::Newest, None, MOST).await?;
    if ended {
        let newest = audit::list(tx, &OperationFilter::default(), TimeOrder::Newest, None, MOST).await?;
        let known: Vec<_> = found.iter().map(|operation| operation.operation_id).collect();
        found.extend(newest.into_iter().filter(|operation| !known.contains(&operation.operation_id)));
    }
    let now = tx.now();
    let offer = |one: Operation| {
        let about = format!("{}, {}, {}: {}", one.action, one.state, one.started_at.ago(now), one.reason);
        offer(one.operation_id.to_string(), &about)
    };
    Ok(found.into_iter().map(offer).collect())
}

fn error(text: &str) -> &str {
    short_error(first_line(text))
}

/// Reasons that dead letters have come first; all others can be typed as well.
fn reasons(mut found: Vec<CompletionCandidate>) -> Vec<CompletionCandidate> {
    let others: Vec<_> = FailureReason::names()
        .filter(|name| !found.iter().any(|one| one.get_value() == *name))
        .map(|name| offer(name, ""))
        .collect();
    found.extend(others);
    found
}

fn invariants(settings: &Settings) -> Vec<CompletionCandidate> {
    let configured = settings.invariants.shown().value.iter().map(|invariant| offer(&invariant.name, ""));
    configured.chain(BuiltIn::ALL.into_iter().map(|built_in| offer(built_in.name(), "built in"))).collect()
}

fn offer(value: impl Into<String>, about: &str) -> CompletionCandidate {
    let about = Some(about).filter(|about| !about.is_empty());
    CompletionCandidate::new(value.into()).help(about.map(|about| about.to_owned().into()))
}
