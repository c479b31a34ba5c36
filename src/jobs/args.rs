//! The arguments of `runbook`, and the settings that its steps inherit.

use std::path::{Path, PathBuf};

use clap::Args;

use super::process::StepLauncher;
use super::steps::RunbookRun;
use super::{file, retire};
use crate::base::text::counted;
use crate::changes::consent::prompt;
use crate::domain::conclusion::Conclusion;
use crate::domain::redact::command_line::redact_argv;
use crate::domain::redact::redact_credentials;
use crate::domain::runbook::Runbook;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::input::audit_text::AuditText;
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{program_name, with_program_name};
use crate::output::terminal::Console;
use crate::session::child_process;
use crate::session::context::Context;
use crate::session::single_run::SingleRunArgs;
use crate::settings::{Env, PARENT_FLAGS, PARENT_OPERATION, PARENT_SHOWS_PROGRESS, load_redactor};

#[derive(Args, Clone, Debug)]
#[command(after_long_help = concat!(include_str!("format.txt"), include_str!("../../docs/jobs/transient.toml")))]
pub struct RunbookArgs {
    /// Runbook file
    #[arg(value_name = "FILE", required_unless_present_any = ["example", "retire"])]
    file: Option<PathBuf>,
    /// Print a working example runbook
    #[arg(long, conflicts_with_all = ["file", "check", "notify", "dry_run", "yes"])]
    example: bool,
    /// Validate the file and list its steps without running them
    #[arg(long, conflicts_with_all = ["dry_run", "yes"])]
    check: bool,
    /// Stop watching the job with this name, because it no longer runs
    #[arg(long, value_name = "NAME", conflicts_with_all = ["file", "example", "check", "notify"])]
    retire: Option<String>,
    /// Post to the webhook configured as `[notify.NAME]` when a step starts to fail, and when it
    /// succeeds again
    #[arg(long, value_name = "NAME", conflicts_with_all = ["check", "dry_run"])]
    pub notify: Option<String>,
    #[command(flatten)]
    alone: SingleRunArgs,
    /// Reason for the changes, for the audit log [default: from the file] [env: WHIZBANG_REASON]
    // The id differs from that of a change's `--reason`, which is required. This one may come from
    // the file.
    #[arg(
        long = "reason",
        id = "runbook_reason",
        value_name = "TEXT",
        help_heading = "Change"
    )]
    reason: Option<String>,
    /// Ticket for the changes [default: from the file] [env: WHIZBANG_TICKET]
    #[arg(long, value_name = "TEXT", help_heading = "Change")]
    ticket: Option<String>,
    /// Run the read-only steps and preview the others without changing anything
    #[arg(long, help_heading = "Change")]
    dry_run: bool,
    /// Skip confirmation prompts, even if the file doesn't set `yes = true`
    #[arg(long, short_alias = 'y', help_heading = "Change")]
    yes: bool,
}

/// The example that `--example` prints. The help and the documentation show it too.
const EXAMPLE: &str = include_str!("../../docs/jobs/transient.toml");

impl RunbookArgs {
    /// Handles `--example` and `--check`, which need no database.
    pub fn run_offline(
        &self,
        console: &mut Console,
        env: &Env,
        program: clap::Command,
    ) -> Result<Option<ExitStatus>> {
        if self.example {
            console.print(&with_program_name(EXAMPLE))?;
            return Ok(Some(ExitStatus::Ok));
        }

        if !self.check {
            return Ok(None);
        }

        let runbook = file::read(self.file(), program)?;
        console.note(&format!(
            "runbook {} is valid: {}",
            runbook.name,
            counted(runbook.steps.len(), "step", "steps")
        ));

        let Some(redactor) = load_redactor(env) else {
            console.warn("the steps are not shown because the redaction settings are invalid");
            return Ok(Some(ExitStatus::Ok));
        };

        for (number, step) in (1..).zip(&runbook.steps) {
            let args: Vec<String> = redact_argv(&step.args, &redactor)
                .iter()
                .map(|arg| quote_argument(arg))
                .collect();
            console.note(&format!(
                "  {number}. {}: {} {}",
                step.name,
                program_name(),
                args.join(" ")
            ));
        }

        console.note("use `--dry-run` instead of `--check` to preview its changes");
        Ok(Some(ExitStatus::Ok))
    }

    pub fn file(&self) -> &Path {
        self.file.as_deref().unwrap_or(Path::new(""))
    }

    /// Validates the steps against the command definitions in `program`, and runs them.
    pub async fn run(
        self,
        context: &mut Context<'_>,
        program: clap::Command,
    ) -> Result<Conclusion> {
        if let Some(name) = &self.retire {
            if self.yes && !self.dry_run {
                prompt::refuse_ambiguous_target(context)?;
            }
            let flags = ChangeArgs {
                reason: self.reason.clone(),
                ticket: self.ticket.clone(),
                dry_run: self.dry_run,
                yes: self.yes,
                ..ChangeArgs::default()
            };
            return retire::run(context, name, &flags).await;
        }

        let runbook = file::read(self.file(), program)?;
        if context.globals.connection.all_schemas || context.globals.connection.schemas.len() > 1 {
            return Err(Error::usage("a runbook can only run against one service")
                .hint("pass a single `--schema`"));
        }

        let runbook = self.with_reason_and_ticket(runbook, context)?;
        // The shape `busy_operations` builds the same name.
        let lock_name = format!("runbook:{}", runbook.name);
        let Some(mut lock) = self.alone.lock(context, &[lock_name]).await? else {
            return Ok(ExitStatus::Ok.into());
        };

        let run = RunbookRun {
            runbook: &runbook,
            dry_run: self.dry_run,
            yes: self.yes || runbook.yes,
            redactor: context.settings.redactor(),
        };
        run.run(context, &mut lock).await
    }

    /// Takes the reason and the ticket from the flags, the file or the environment, in that order.
    fn with_reason_and_ticket(
        &self,
        mut runbook: Runbook,
        context: &Context<'_>,
    ) -> Result<Runbook> {
        let settings = &context.settings;
        let env_reason = settings.reason.as_ref().map(|reason| reason.value.clone());
        let env_ticket = settings.ticket.as_ref().map(|ticket| ticket.value.clone());
        let reason = self.reason.clone().or(runbook.reason).or(env_reason);
        let ticket = self.ticket.clone().or(runbook.ticket).or(env_ticket);
        runbook.reason = reason.as_deref().map(redact_credentials);
        runbook.ticket = ticket.as_deref().map(redact_credentials);

        if let Some(reason) = &runbook.reason {
            AuditText::Reason.validate(reason)?;
        }
        if let Some(ticket) = &runbook.ticket {
            AuditText::Ticket.validate(ticket)?;
        }

        Ok(runbook)
    }
}

/// Creates the launcher that passes the runbook's settings on to its steps.
pub fn create_launcher(
    context: &Context<'_>,
    runbook: &Runbook,
    parent: Option<uuid::Uuid>,
) -> StepLauncher {
    let connection_flags = context.globals.connection.for_suggestions();
    let variables = [
        (PARENT_FLAGS, serde_json::to_string(&connection_flags).ok()),
        ("WHIZBANG_REASON", runbook.reason.clone()),
        ("WHIZBANG_TICKET", runbook.ticket.clone()),
        (
            PARENT_OPERATION,
            Some(parent.map(|parent| parent.to_string()).unwrap_or_default()),
        ),
        (
            PARENT_SHOWS_PROGRESS,
            context.console.draws_progress().then(|| "1".to_owned()),
        ),
    ];

    let output = &context.globals.output;
    let mut flags = Vec::new();
    if output.quiet {
        flags.push("--quiet");
    }
    if output.no_color {
        flags.push("--no-color");
    }
    flags.extend(std::iter::repeat_n("--verbose", output.verbose.into()));

    StepLauncher::new(
        context,
        flags,
        child_process::build_environment(context, variables),
    )
}
