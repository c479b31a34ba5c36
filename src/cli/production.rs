//! Keeps a script from reaching production unawares.

use crate::changes::consent::prompt;
use crate::error::Result;
use crate::invocation::{CommandId, Flag, Invocation};
use crate::session::context::Context;
use crate::store::ReadTx;

/// Refuses a change whose database is in doubt, unless someone will see its preview and confirm it.
pub(super) fn refuse_accidental_change(
    context: &mut Context<'_>,
    invocation: &Invocation,
) -> Result<()> {
    let will_prompt = context.console.is_interactive()
        && invocation.command.spec().prompts
        && !invocation.has(Flag::Yes)
        && !invocation.has(Flag::PlanOnly);
    if invocation.is_change() && !will_prompt {
        return prompt::refuse_ambiguous_target(context);
    }

    if let Some(rival) = context.settings.rival_variable
        && (invocation.is_change() || invocation.has(Flag::DryRun))
    {
        let target = &context.settings.target;
        context.console.warn(&format!(
            "{rival}, but the default profile is used ({target}); without a prompt, a change needs `--profile`"
        ));
    }
    Ok(())
}

/// Whether the command runs the steps of a runbook, each of which names its own target.
pub(super) fn runs_steps(invocation: &Invocation) -> bool {
    invocation.command == CommandId::Runbook && !invocation.has_option("retire")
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
