//! Gets the operator's own approval of a change.

use crate::domain::approval::{self, Approval};
use crate::domain::change::Action;
use crate::error::{Error, ExitStatus, Result};
use crate::output::terminal::{self, Console};
use crate::session::context::{Context, Route};
use crate::settings::Sourced;

/// Asks whether to change `ready` of `matched` items.
pub struct Question<'a> {
    pub action: Action,
    pub service: &'a str,
    pub ready: u64,
    pub matched: u64,
}

/// Gets the operator's approval, and returns whether there was a prompt.
///
/// `describe_change` is called only if there is a prompt. Fails (5) if the operator declines or
/// nobody can be asked.
pub fn agree(
    context: &mut Context<'_>,
    question: &Question<'_>,
    yes: bool,
    describe_change: impl FnOnce(&mut Console),
) -> Result<bool> {
    let Question {
        action,
        service,
        ready,
        matched,
    } = *question;

    if matches!(context.route, Route::OnRunner(_)) {
        // The requester has agreed, and has seen the warnings about their own connection.
        return Ok(false);
    }

    if context.settings.is_production() {
        let target = &context.settings.target;
        context
            .console
            .warn(&format!("production: {target}, schema {service}"));
    } else if let Some(Sourced {
        value: profile,
        origin,
    }) = &context.settings.overridden_production_profile
    {
        let target = &context.settings.target;
        context.console.warn(&format!(
            "{origin} overrides the default profile {profile}, including its production \
             environment and schema; using {target}"
        ));
    }

    match approval::needed(yes, context.console.interactive(), ready) {
        Approval::Given => Ok(false),
        Approval::Missing => Err(missing(action)),
        Approval::Ask => {
            describe_change(context.console);
            let question = format!("{} {ready} of {matched}?", action.name());
            let yes = if context.settings.is_production() {
                let database = context.settings.target.database.value.clone();
                terminal::type_to_confirm(
                    &format!("{question} Type the database name ({database})"),
                    &database,
                )?
            } else {
                terminal::confirm(&question)?
            };

            if yes {
                Ok(true)
            } else {
                Err(crate::output::terminal::declined())
            }
        }
    }
}

/// The error for an unattended run without `--yes`.
pub fn missing(action: Action) -> Error {
    Error::new(
        ExitStatus::Declined,
        format!("{} needs confirmation", action.name()),
    )
    .hint("preview the change with `--dry-run`, then confirm it with `--yes`")
}
