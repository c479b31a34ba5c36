//! Asks the operator to confirm a change.

use crate::changes::engine::assessment::Assessment;
use crate::changes::report::wording::ActionWording;
use crate::domain::approval::{self, ApprovalStatus};
use crate::domain::change::ChangeAction;
use crate::error::{Error, ExitStatus, Result};
use crate::output::terminal::{self, Console};
use crate::session::context::{ChangeRoute, Context};
use crate::settings::Sourced;

/// What decides whether a change is confirmed with a prompt.
pub struct ConfirmationQuestion<'a> {
    pub action: ChangeAction,
    pub service: &'a str,
    pub ready_count: u64,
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
    if !must_ask(context, question, yes)? {
        return Ok(false);
    }

    describe_change(context.console);
    context.console.prepare_prompt();
    ask_to_continue(context).map(|()| true)
}

/// Whether to prompt. Fails with [`ExitStatus::Declined`] if the run is unattended and lacks
/// `--yes`.
pub fn must_ask(
    context: &mut Context<'_>,
    question: &ConfirmationQuestion<'_>,
    yes: bool,
) -> Result<bool> {
    if matches!(context.route, ChangeRoute::OnRunner(_)) {
        // The requester has already confirmed, and has seen the warnings about their connection.
        return Ok(false);
    }

    warn_about_target(context, question.service);
    match approval::status(yes, context.console.is_interactive(), question.ready_count) {
        ApprovalStatus::Given => Ok(false),
        ApprovalStatus::Missing => Err(confirmation_required_error(question.action)),
        ApprovalStatus::Ask => Ok(true),
    }
}

/// Whether the operator included the items that the prompt offered despite a risk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RiskAnswer {
    Accepted,
    Avoided,
}

/// Asks about a change that has been shown. If only some items carry a risk, the operator chooses
/// whether to include them. Fails with [`ExitStatus::Declined`] if they want no change at all.
pub fn ask_about(
    context: &mut Context<'_>,
    action: ChangeAction,
    assessment: &Assessment,
) -> Result<RiskAnswer> {
    if assessment.offer.count == 0 {
        return ask_to_continue(context).map(|()| RiskAnswer::Avoided);
    }
    if assessment.member_count == 1 {
        return ask_to_continue(context).map(|()| RiskAnswer::Accepted);
    }

    let verb = ActionWording::of(action).imperative;
    let all = assessment.ready_if_confirmed();
    let safe = assessment.ready_at_most();
    let only = match safe {
        0 => String::new(),
        _ if !assessment.is_fully_judged() => " [o]nly those that stay in order,".to_owned(),
        1 => " [o]nly the 1 that stays in order,".to_owned(),
        _ => format!(" [o]nly the {safe} that stay in order,"),
    };

    let question = format!("{verb} [a]ll {all},{only} or [n]one?");
    let answer = loop {
        match terminal::ask_for_word(&question, "n")?.as_str() {
            "a" | "all" => break RiskAnswer::Accepted,
            "o" | "only" if safe > 0 => break RiskAnswer::Avoided,
            "n" | "no" | "none" => return Err(terminal::declined_error()),
            // A yes could mean either, so it is not taken for an answer.
            _ => context
                .console
                .warn("answer with one of the letters in brackets"),
        }
    };

    if context.settings.is_production() {
        ask_to_continue(context)?;
    }
    Ok(answer)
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

/// Asks yes or no. In production, the operator has to type the name of the database instead.
fn ask_to_continue(context: &Context<'_>) -> Result<()> {
    let agreed = if context.settings.is_production() {
        let database = &context.settings.target.database.value;
        terminal::type_to_confirm(
            &format!("Type the database name ({database}) to continue"),
            database,
        )?
    } else {
        terminal::confirm("Continue?")?
    };

    if agreed {
        Ok(())
    } else {
        Err(terminal::declined_error())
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
