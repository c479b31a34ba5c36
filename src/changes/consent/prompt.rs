//! Asks the operator to confirm a change.

use crate::domain::approval::{self, ApprovalStatus};
use crate::domain::change::ChangeAction;
use crate::error::{Error, ExitStatus, Result};
use crate::output::terminal::{self, Console};
use crate::session::context::{ChangeRoute, Context};
use crate::settings::Sourced;

/// The details of the prompt that asks whether to change `ready` of `matched` items.
pub struct ConfirmationQuestion<'a> {
    pub action: ChangeAction,
    pub service: &'a str,
    pub ready_count: u64,
    pub matched_count: u64,
}

/// Obtains the operator's confirmation, and returns whether a prompt was shown.
///
/// `describe_change` is called only before a prompt. Fails with [`ExitStatus::Declined`] if the
/// operator declines, or if the run is unattended and lacks `--yes`.
pub fn confirm_change(
    context: &mut Context<'_>,
    question: &ConfirmationQuestion<'_>,
    yes: bool,
    describe_change: impl FnOnce(&mut Console),
) -> Result<bool> {
    if matches!(context.route, ChangeRoute::OnRunner(_)) {
        // The requester has already confirmed, and has seen the warnings about their connection.
        return Ok(false);
    }

    warn_about_target(context, question.service);
    match approval::status(yes, context.console.is_interactive(), question.ready_count) {
        ApprovalStatus::Given => Ok(false),
        ApprovalStatus::Missing => Err(confirmation_required_error(question.action)),
        ApprovalStatus::Ask => {
            describe_change(context.console);
            if prompt(context, question)? {
                Ok(true)
            } else {
                Err(terminal::declined_error())
            }
        }
    }
}

/// Warns if the target is in production, or replaces a default profile that is.
fn warn_about_target(context: &mut Context<'_>, service: &str) {
    let target = &context.settings.target;
    if context.settings.is_production() {
        context
            .console
            .warn(&format!("production: {target}, schema {service}"));
    } else if let Some(Sourced {
        value: profile,
        origin,
    }) = &context.settings.overridden_production_profile
    {
        context.console.warn(&format!(
            "{origin} overrides the default profile {profile}, including its production \
             environment and schema; using {target}"
        ));
    }
}

/// Shows the prompt and returns whether the operator agreed. In production, the operator has to
/// type the name of the database.
fn prompt(context: &Context<'_>, question: &ConfirmationQuestion<'_>) -> Result<bool> {
    let action = question.action.name();
    let text = format!(
        "{action} {} of {}?",
        question.ready_count, question.matched_count
    );
    if context.settings.is_production() {
        let database = &context.settings.target.database.value;
        terminal::type_to_confirm(
            &format!("{text} Type the database name ({database})"),
            database,
        )
    } else {
        terminal::confirm(&text)
    }
}

/// The error for an unattended run without `--yes`.
pub fn confirmation_required_error(action: ChangeAction) -> Error {
    Error::new(
        ExitStatus::Declined,
        format!("{} needs confirmation", action.name()),
    )
    .hint("preview the change with `--dry-run`, then confirm it with `--yes`")
}
