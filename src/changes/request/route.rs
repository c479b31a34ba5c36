//! Decides whether a command goes to a runner.

use crate::domain::request::{find_unrequestable, without_local_flags};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::{CommandId, Invocation};
use crate::session::context::{ChangeRoute, Context};
use crate::settings::{Origin, Sourced};
use crate::store::operator::requests::{self, RunnerSummary};

/// Routes a requester's command to a runner. Fails at once if it is a change that no runner would
/// execute.
pub async fn choose_route(context: &mut Context<'_>, invocation: &Invocation) -> Result<()> {
    match context.load_session_facts().await.map(|it| it.is_requester) {
        Ok(true) => {}
        Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
        // The command itself reports other errors, after any mistakes in its flags.
        Ok(false) | Err(_) => return Ok(()),
    }

    let runners = context
        .store
        .read(async |tx| requests::fetch_runner_summary(tx).await)
        .await?;
    context.update_layout();

    // These need no write privilege, and are recorded under the person's own role.
    if matches!(
        invocation.command,
        CommandId::OperationApprove | CommandId::OperationReject | CommandId::OperationCancel
    ) {
        return Ok(());
    }

    match find_unrequestable(invocation) {
        Some(_) if !invocation.is_change() => return Ok(()),
        Some(command_or_flag) => return Err(unrequestable_error(command_or_flag)),
        None => {}
    }

    if invocation.is_change() && runners.alive == 0 {
        return Err(no_runner_error(&runners));
    }

    // The runner may be in another time zone.
    let invocation = invocation.clone().with_absolute_times(context.now());
    context.route = ChangeRoute::ToRunner(without_local_flags(invocation));

    // Prompt as for production if the runner says that it is.
    if let Some(environment) = runners.environment
        && !context.settings.is_production()
    {
        let environment = Sourced::new(environment, Origin::Derived("the runner"));
        context.settings.adopt_environment(environment);
    }
    Ok(())
}

pub fn unrequestable_error(command_or_flag: &str) -> Error {
    let message = format!("`{command_or_flag}` can't be sent to a runner");
    Error::new(ExitStatus::Forbidden, message).hint("use a role with direct access")
}

/// The error for a request that no runner would execute.
pub(super) fn no_runner_error(runners: &RunnerSummary) -> Error {
    let (message, remedy) = match &runners.problem {
        Some(problem) => (
            format!("the runner accepts no requests ({problem}); nothing was changed"),
            "fix",
        ),
        None => (
            "no runner is alive, and this role can only request changes; nothing was changed"
                .to_owned(),
            "start",
        ),
    };

    Error::new(ExitStatus::Unavailable, message).hint(format!(
        "ask whoever operates the runner to {remedy} it, or use a role with direct access"
    ))
}
