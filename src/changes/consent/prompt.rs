//! Asks the operator to confirm a change: one question after another at a prompt, or all of them in
//! one form on the triage screen.

use crate::changes::engine::preview::Preview;
use crate::changes::report::order;
use crate::domain::approval::{self, ApprovalStatus};
use crate::domain::change::ChangeAction;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::validate_reason;
use crate::output::terminal::{self, CommandHost, ConsentForm, ConsentOption};
use crate::session::context::Context;

/// What decides whether a change is confirmed with a prompt.
pub struct ConfirmationQuestion<'a> {
    pub action: ChangeAction,
    pub service: &'a str,
    pub ready_count: u64,
}

/// Whether to prompt. Fails with [`ExitStatus::Declined`] if the run is unattended and lacks
/// `--yes`.
pub fn must_ask(
    context: &mut Context<'_>,
    question: &ConfirmationQuestion<'_>,
    yes: bool,
) -> Result<bool> {
    if context.prior_consent().is_some() {
        // The operator has already confirmed, and has seen the warnings about their connection.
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

/// Asks about a change that has been shown, beginning with its reason if `needs_reason`. If only
/// some items carry a risk, the operator chooses whether to include them. Fails with
/// [`ExitStatus::Declined`] if they want no change at all.
pub fn ask_about(
    context: &mut Context<'_>,
    action: ChangeAction,
    preview: &Preview,
    needs_reason: bool,
) -> Result<RiskAnswer> {
    if preview.offer.count == 0 {
        return ask_to_continue(context, needs_reason).map(|()| RiskAnswer::Avoided);
    }
    if let Some(host) = context.console.host() {
        let (answers, options): (Vec<_>, _) = risk_options(preview).into_iter().unzip();
        let form = ConsentForm {
            options,
            ..consent_form(context, needs_reason)
        };
        let chosen = submit_form(context, host, form)?;
        return chosen
            .and_then(|index| answers.get(index).copied())
            .ok_or_else(terminal::declined_error);
    }
    if preview.member_count == 1 {
        return ask_to_continue(context, needs_reason).map(|()| RiskAnswer::Accepted);
    }

    if needs_reason {
        ask_for_reason(context)?;
    }
    let answer = ask_which_items(context, action, preview)?;
    if context.settings.is_production() {
        confirm_at_prompt(context)?;
    }
    Ok(answer)
}

/// The alternatives of a form, beginning with the one that takes no risk, if there is one.
fn risk_options(preview: &Preview) -> Vec<(RiskAnswer, ConsentOption)> {
    let avoid = describe_safe_items(preview).map(|safe_items| ConsentOption {
        label: format!("only {safe_items}"),
        takes_risk: false,
        overrides: Vec::new(),
    });
    let accept = ConsentOption {
        label: match preview.ready_if_confirmed() {
            1 => "accept the risk".to_owned(),
            _ => format!("all {}", count_all(preview)),
        },
        takes_risk: true,
        overrides: preview.offer.flags.iter().copied().collect(),
    };

    let avoid = avoid.map(|option| (RiskAnswer::Avoided, option));
    avoid
        .into_iter()
        .chain([(RiskAnswer::Accepted, accept)])
        .collect()
}

/// Says how many items "all" are.
fn count_all(preview: &Preview) -> String {
    let count = preview.expected_counts().changed();
    if preview.has_unsampled_stream_ends {
        format!("(up to {})", preview.ready_if_confirmed())
    } else if preview.is_estimated() {
        format!("(about {count})")
    } else {
        count.to_string()
    }
}

/// Names the items that carry no risk. Returns `None` if there are none.
fn describe_safe_items(preview: &Preview) -> Option<String> {
    preview
        .has_safe_part()
        .then(|| match preview.ready_at_most() {
            _ if preview.overrides_order() => "those that you have allowed".to_owned(),
            count if preview.has_late_types && preview.covers_all_members() => {
                format!("the other {count}")
            }
            _ if preview.has_late_types => "the others".to_owned(),
            _ if !preview.covers_all_members() => "those in order".to_owned(),
            1 => "the 1 in order".to_owned(),
            count => format!("the {count} in order"),
        })
}

fn ask_which_items(
    context: &mut Context<'_>,
    action: ChangeAction,
    preview: &Preview,
) -> Result<RiskAnswer> {
    let all = count_all(preview);
    let safe_items = describe_safe_items(preview);
    let verb = match action {
        ChangeAction::Replay => "Replay",
        _ => "Continue with",
    };
    let (question, hint) = match &safe_items {
        Some(safe_items) => (
            format!("{verb} [a]ll {all}, [o]nly {safe_items}, or [n]one?"),
            "n, ? explains",
        ),
        None if all == "1" => (format!("{verb} that one?"), "y/N, ? explains"),
        None => (format!("{verb} all {all}?"), "y/N, ? explains"),
    };

    loop {
        match terminal::ask_for_word(&question, hint)?.as_str() {
            "?" | "h" | "help" => {
                let file = &context.settings.late_types.or_default().origin;
                context
                    .console
                    .show_before_prompt(&order::draw_help(preview, file));
                context.console.prepare_prompt();
            }
            "a" | "all" => return Ok(RiskAnswer::Accepted),
            "y" | "yes" if safe_items.is_none() => return Ok(RiskAnswer::Accepted),
            "o" | "only" if safe_items.is_some() => return Ok(RiskAnswer::Avoided),
            "" | "n" | "no" | "none" => return Err(terminal::declined_error()),
            // With three answers, a yes could mean either of two.
            _ => context
                .console
                .warn("answer with one of the letters in brackets"),
        }
    }
}

/// Fails if a variable suggests that the default profile isn't what was meant.
pub fn refuse_ambiguous_target(context: &Context<'_>) -> Result<()> {
    let Some(rival) = context.settings.rival_variable else {
        return Ok(());
    };

    let target = &context.settings.target;
    let message = format!("{rival}, but this change would go to the default profile ({target})");
    Err(Error::config(message)
        .hint("pass `--profile` or `--database-url` to say which database you mean"))
}

/// Warns if the target is in production.
pub fn warn_about_target(context: &mut Context<'_>, service: &str) {
    // Cron would mail it after every run.
    let is_quiet_step = context.globals.output.quiet && context.is_runbook_step();
    if context.settings.is_production() && !is_quiet_step {
        let warning = format!("production: {}, schema {service}", context.settings.target);
        context.console.warn(&warning);
    }
}

/// Asks for the reason of a change, and keeps it in the context. A command asks only once.
pub fn ask_for_reason(context: &Context<'_>) -> Result<()> {
    if context.prompted_reason.get().is_some() {
        return Ok(());
    }
    if let Some(host) = context.console.host() {
        let form = ConsentForm {
            asks_reason: true,
            ..ConsentForm::default()
        };
        return submit_form(context, host, form).map(drop);
    }

    let mut reason = terminal::prompt_line("Reason", None)?;
    while reason.trim().is_empty() {
        reason = terminal::prompt_line("Reason (required; Ctrl-C cancels)", None)?;
    }
    keep_reason(context, reason)
}

fn keep_reason(context: &Context<'_>, reason: String) -> Result<()> {
    validate_reason(&reason)?;
    context.prompted_reason.get_or_init(|| reason);
    Ok(())
}

/// Asks for the reason if `needs_reason`, and then whether to make the change.
pub fn ask_to_continue(context: &Context<'_>, needs_reason: bool) -> Result<()> {
    if let Some(host) = context.console.host() {
        return submit_form(context, host, consent_form(context, needs_reason)).map(drop);
    }

    if needs_reason {
        ask_for_reason(context)?;
    }
    confirm_at_prompt(context)
}

/// Asks whether a change should also take some risky items, before its preview. Enter leaves them out.
pub fn ask_to_include(
    context: &Context<'_>,
    question: &str,
    those: &str,
    overrides: Vec<&'static str>,
) -> Result<bool> {
    let Some(host) = context.console.host() else {
        return terminal::confirm(question);
    };

    let leave = ConsentOption {
        label: format!("leave {those} alone"),
        takes_risk: false,
        overrides: Vec::new(),
    };
    let include = ConsentOption {
        label: format!("include {those}"),
        takes_risk: true,
        overrides,
    };
    let answers = host.ask(ConsentForm {
        is_preliminary: true,
        options: vec![leave, include],
        ..ConsentForm::default()
    })?;
    Ok(answers.option == Some(1))
}

fn consent_form(context: &Context<'_>, needs_reason: bool) -> ConsentForm {
    let settings = &context.settings;
    ConsentForm {
        asks_reason: needs_reason && context.prompted_reason.get().is_none(),
        database_to_type: settings
            .is_production()
            .then(|| settings.target.database.value.clone()),
        ..ConsentForm::default()
    }
}

/// Waits for the operator to submit a form. Keeps its reason, and returns the chosen option.
fn submit_form(
    context: &Context<'_>,
    host: &CommandHost,
    form: ConsentForm,
) -> Result<Option<usize>> {
    let asks_reason = form.asks_reason;
    let answers = host.ask(form)?;
    if asks_reason {
        keep_reason(context, answers.reason)?;
    }
    Ok(answers.option)
}

/// Asks yes or no. In production, the operator has to type the name of the database instead.
fn confirm_at_prompt(context: &Context<'_>) -> Result<()> {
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
    .with_missing_flag()
}
