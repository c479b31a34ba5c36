//! Checks a request, which may contain anything, and records those that are refused.

use serde_json::json;

use super::CommandDispatch;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::changes::new_operation_spec;
use crate::changes::request::unrequestable_error;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::operation::OperationState;
use crate::domain::redact::command_line::hide_passwords;
use crate::domain::request::{MAX_REQUEST_WORDS, find_unrequestable, without_local_flags};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ActionReason;
use crate::invocation::suggest::program_name;
use crate::invocation::{CommandId, Invocation};
use crate::session::context::Context;
use crate::store::CommitMode;
use crate::store::operator::bulk::OperationProgress;
use crate::store::operator::requests::ClaimedRequest;

/// The limit for the total length of a request's words.
const MAX_WORD_BYTES: usize = 1024 * 1024;
/// How much of a refused request, and of the reason for refusing it, is recorded.
const MAX_RECORDED_WORDS: usize = 20;
const MAX_RECORDED_CHARACTERS: usize = 300;

/// Parses a request, accepting only what whizbang itself would send: a command that can be
/// requested, without global flags or files.
pub(super) fn parse<D: CommandDispatch>(words: &[String], now: Instant) -> Result<Invocation> {
    // Parsing takes about a hundred times the memory of the words.
    let byte_count: usize = words.iter().map(String::len).sum();
    if words.len() > MAX_REQUEST_WORDS || byte_count > MAX_WORD_BYTES {
        return Err(refusal_error("its command line is too long")
            .hint("pass the ids on standard input, with `-`"));
    }

    let parsed = D::parse(&with_program_name(words.iter().cloned()), now)
        .map_err(|error| error.hint("the runner may be another version of whizbang"))?;
    if let Some(command_or_flag) = find_unrequestable(&parsed) {
        return Err(unrequestable_error(command_or_flag));
    }

    // The order of options doesn't matter, but every word must be one that was kept.
    let invocation = without_local_flags(parsed);
    let mut kept = invocation.to_args();
    let mut received = words.to_vec();
    kept.sort_unstable();
    received.sort_unstable();
    if kept != received {
        return Err(refusal_error(
            "it has global flags, or options that are not written as `--name=value`",
        ));
    }

    // The last argument of `dlq note` is free text, which may start with `@`.
    let ids = match invocation.operands.as_slice() {
        [ids @ .., _text] if invocation.command == CommandId::DlqNote => ids,
        ids => ids,
    };
    if ids.iter().any(|word| word.starts_with('@')) {
        return Err(refusal_error("it names a file"));
    }

    Ok(invocation)
}

/// Checks that a request may apply or cancel the stored operation that it names.
///
/// A role applies only what it has requested, because any other plan has options that no runner
/// has checked. It may stop anything that is running, and have any repair confirmed.
pub(super) fn check_ownership(
    request: &ClaimedRequest,
    invocation: &Invocation,
    operation: Option<&OperationProgress>,
) -> Result<()> {
    // The requester's wait and the audit log rely on the id that the database read from the request.
    let named = invocation.operands.first().map(|id| parse_uuid(id));
    if !matches!(named, Some(Ok(id)) if id == request.operation_id) {
        return Err(refusal_error(
            "it doesn't end with the operation's id in lowercase, with dashes",
        ));
    }

    let is_allowed = operation.is_some_and(|operation| {
        let is_own = operation.database_role == request.database_role && operation.is_requested();
        let is_running = operation.state == OperationState::Running || operation.wait.is_some();
        is_own || (invocation.command == CommandId::OperationCancel && is_running)
    });
    if is_allowed {
        return Ok(());
    }

    // Resuming such a repair only asks the participants.
    if operation.is_some_and(|operation| operation.is_in_effect) {
        return Ok(());
    }

    let message = format!(
        "role {} did not request operation {}",
        request.database_role, request.operation_id
    );
    Err(Error::new(ExitStatus::Forbidden, message)
        .hint("ask whoever started it, or use a role with direct access"))
}

/// Records a refused request in the audit log, and returns the refusal.
pub(super) async fn record_refusal(
    context: &mut Context<'_>,
    words: &[String],
    refusal: Error,
) -> Error {
    match try_record_refusal(context, words, &refusal).await {
        Ok(()) => refusal,
        Err(_) => refusal.hint("this refusal could not be recorded in the audit log"),
    }
}

async fn try_record_refusal(
    context: &mut Context<'_>,
    words: &[String],
    refusal: &Error,
) -> Result<()> {
    let redactor = context.settings.redactor();
    let words = words
        .iter()
        .take(MAX_RECORDED_WORDS)
        .map(|word| shorten(word));
    context.argv = hide_passwords(&with_program_name(words));

    let reason = ActionReason {
        reason: "the runner refused the request".to_owned(),
        ticket: None,
    };
    let spec = new_operation_spec(context, ChangeAction::Request, &reason)?;

    let why = redactor.redact_text(&shorten(&refusal.message_with_causes()));
    let outcome = ItemOutcome {
        code: Some("not-allowed".to_owned()),
        after: json!({"exit_code": refusal.status() as u8}),
        ..ItemOutcome::new("request", ItemResult::Skipped, why)
    };
    context
        .store
        .run_operation(&spec, CommitMode::Apply, async |_| Ok(vec![outcome]))
        .await
        .map(drop)
}

/// Cuts text that a requester controls down to a size that can be recorded and logged.
pub(super) fn shorten(text: &str) -> String {
    text.chars().take(MAX_RECORDED_CHARACTERS).collect()
}

fn with_program_name(words: impl Iterator<Item = String>) -> Vec<String> {
    std::iter::once(program_name().to_owned())
        .chain(words)
        .collect()
}

fn refusal_error(why: &str) -> Error {
    Error::new(
        ExitStatus::Forbidden,
        format!("the request was refused because {why}"),
    )
}
