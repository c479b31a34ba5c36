//! Keeps a script from reaching production unawares.

use crate::changes::consent::prompt;
use crate::error::{Error, Result};
use crate::invocation::{CommandId, Flag, Invocation};
use crate::session::context::Context;
use crate::store::ReadTx;

/// Refuses a change that goes to production only because a variable is empty, unless a prompt will
/// name the database. The steps of a runbook decide for themselves.
pub(super) fn refuse_accidental_change(
    context: &Context<'_>,
    invocation: &Invocation,
) -> Result<()> {
    let will_prompt = context.console.is_interactive()
        && invocation.command.spec().prompts
        && !invocation.has(Flag::Yes)
        && !invocation.has(Flag::PlanOnly);
    if !invocation.is_change() || will_prompt || invocation.command == CommandId::Runbook {
        return Ok(());
    }
    let Some(variable) = context.settings.empty_target_variable(&context.env) else {
        return Ok(());
    };

    let target = &context.settings.target;
    let message = format!(
        "{variable} is set but empty, so this change would go to the default profile, which is \
         production ({target})"
    );
    Err(Error::config(message).hint("give the variable a value, or pass `--profile`"))
}

/// Gives a dry run the warning with which the real change names a production database.
pub(super) async fn name_target(context: &mut Context<'_>) {
    // The triage screen has a badge for that.
    if !context.settings.is_production() || context.console.host().is_some() {
        return;
    }
    let read = async |tx: &mut ReadTx<'_>| Ok(tx.capabilities().service.clone());
    // Changes of our own schema need no service.
    let service = context.store.read(read).await;
    prompt::warn_about_target(context, service.as_deref().unwrap_or("whizbang_operator"));
}
