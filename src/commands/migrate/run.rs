//! `whizbang migrate run`: applies the pending migrations of the `whizbang_operator` schema.

use clap::Args;
use serde_json::json;

use crate::changes::{OneStepChange, check_expected, warn_about_unused_flags};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::output::format::{Entry, Mark, NextStep, Screen, Text, Tone};
use crate::session::context::Context;
use crate::store::operator::lock_holders::LockWaiter;
use crate::store::operator::migrate::{self, MigrationStatus, StandAlonePlan, StandAloneTask};
use crate::store::service::schema::privileges::saved_rows;
use crate::store::{OperationResult, Store};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("break_glass", |arg| arg.hide(true)))]
pub struct MigrateRunArgs {
    /// Also create a Whizbang schema (--schema, default public) in a database without a service. One
    /// that whizbang has created before stays as it is
    #[arg(long)]
    stand_alone: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

impl MigrateRunArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let (status, stand_alone) = fetch_status(context, self.stand_alone).await?;
        status.require_known()?;
        let mut planned = planned_outcomes(&status, stand_alone.as_ref());
        let is_refused = stand_alone.as_ref().is_some_and(StandAlonePlan::is_refused);
        if is_refused && context.console.layout().shows_screen() {
            // The skipped migrations would push the reason for the refusal off the screen.
            planned.truncate(1);
        }

        let up_to_date = planned.is_empty();
        let mut change = self.start_change(context, up_to_date)?;
        let precondition = if up_to_date {
            // Deploy scripts rerun the same command, so an unmet `--expect` is only a warning here.
            let expects_some = self.change.expect.is_some_and(|expected| expected > 0);
            let unused_flag = expects_some.then_some("--expect");
            warn_about_unused_flags(context.console, unused_flag, "when no migration is pending");
            context
                .console
                .note("The whizbang_operator schema is up to date.");
            // The note has said it all, so there is nothing to draw.
            change = change.screen(Screen::default());
            Ok(())
        } else {
            check_preconditions(context, &status, planned.len() as u64, self.change.expect).await
        };

        let versions: Vec<_> = status
            .pending()
            .map(|migration| migration.version)
            .collect();

        let installation = Installation::of(&status, stand_alone.as_ref());
        if let Some(installation) = &installation {
            change = change.screen(installation.draw_preview(self.change.dry_run));
        }

        let conclusion = change
            .items(planned)
            .selection(json!({"migrations": versions}))
            .parameters(json!({"stand_alone": stand_alone.as_ref().map(|plan| &plan.schema)}))
            .precondition(precondition)
            .run(context, async |context, spec| {
                let result = if up_to_date {
                    OperationResult {
                        operation_id: spec.operation_id,
                        outcomes: Vec::new(),
                    }
                } else {
                    match context.store.migrate(spec, self.stand_alone).await {
                        Ok(result) => result,
                        Err(error) => {
                            return Err(self.explain_failure(&mut context.store, error).await);
                        }
                    }
                };

                // Another session may have migrated the database since the plan was made.
                let applied_all = result.tally().done == spec.requested_ids.len() as u64;
                let screen = match installation {
                    Some(installation) if applied_all => Some(installation.draw_result()),
                    _ => up_to_date.then(Screen::default),
                };
                OneStepChange::report_with_screen(context, ChangeAction::Migrate, &result, screen)
            })
            .await?;

        if !self.stand_alone {
            note_missing_service(context, &status);
        }
        if !up_to_date {
            warn_about_misfit_roles(context).await;
        }
        Ok(conclusion)
    }

    fn start_change(&self, context: &Context<'_>, up_to_date: bool) -> Result<OneStepChange> {
        let mut flags = self.change.clone();
        // `--expect` is a precondition instead, so that a dry run still lists the migrations.
        flags.expect = None;
        if up_to_date {
            // This is never recorded, because such a run applies nothing, not even a migration that
            // becomes pending in the meantime.
            flags.reason = Some("no migration is pending".to_owned());
        }
        OneStepChange::new(context, ChangeAction::Migrate, &flags)
    }

    /// Says who should run a migration that was denied, or which sessions blocked it.
    ///
    /// It suggests no grant, because that would make this role the owner of the audit log.
    async fn explain_failure(&self, store: &mut Store, error: Error) -> Error {
        if error.status() != ExitStatus::Forbidden {
            return store.with_lock_holders(LockWaiter::Migration, error).await;
        }

        error.without_hints().hint(if self.stand_alone {
            format!(
                "run it as the owner of the database, or give a DBA the output of {}",
                command!("migrate plan --stand-alone")
            )
        } else {
            format!(
                "run it as the owner of the service's schema, who needs CREATE on the database, or \
                 give a DBA the output of {}",
                command!("migrate plan")
            )
        })
    }
}

/// A first installation. Its migrations are of no interest, because nothing existed before them.
struct Installation {
    /// What is installed, such as `the audit log`.
    parts: String,
}

impl Installation {
    fn of(status: &MigrationStatus, stand_alone: Option<&StandAlonePlan>) -> Option<Self> {
        let audit_log = status.is_new().then_some("the audit log");
        let parts = match (stand_alone, audit_log) {
            (None, audit_log) => audit_log?.to_owned(),
            (Some(plan), _) if !matches!(plan.task, StandAloneTask::Create) => return None,
            (Some(plan), None) if status.pending().next().is_none() => {
                format!("the Whizbang tables in schema {}", plan.schema)
            }
            (Some(plan), audit_log) => format!(
                "{} and the Whizbang tables in schema {}",
                audit_log?, plan.schema
            ),
        };
        Some(Self { parts })
    }

    fn draw_preview(&self, is_dry_run: bool) -> Screen {
        let verb = if is_dry_run {
            "This would install"
        } else {
            "Install"
        };
        Screen::with_headline(format!("{verb} {}.", self.parts))
    }

    fn draw_result(&self) -> Screen {
        let sentence = Text::from(format!("Installed {}.", self.parts));
        let mut screen = Screen::default();
        screen.entries([Entry::marked(Mark::Done, sentence.toned(Tone::Strong))]);
        screen
    }
}

/// Says so if the database has no service, because every other command would then fail.
pub(super) fn note_missing_service(context: &mut Context<'_>, status: &MigrationStatus) {
    if !status.whizbang_tables.is_empty() {
        return;
    }

    let console = &mut *context.console;
    console
        .note("This database has no Whizbang tables yet. A service creates them when it starts.");
    if console.layout().is_human_readable() {
        let create = command!("migrate run --stand-alone");
        console.suggest_first(NextStep::new(&create, "create them, if no service will"));
    }
}

/// Fails if `pending` differs from `--expect`, if this role can't or shouldn't own our schema, or if the
/// connection goes through a pooler.
async fn check_preconditions(
    context: &mut Context<'_>,
    status: &MigrationStatus,
    pending: u64,
    expected: Option<u64>,
) -> Result<()> {
    check_expected(pending, expected)?;

    if let Some(owner) = &status.service_owner
        && !status.schema_exists
    {
        let message = format!(
            "this role would own the audit log and could bypass approvals, although the \
             service's tables belong to role {owner}"
        );
        let plan = command!("migrate plan");
        return Err(Error::new(ExitStatus::Forbidden, message).hint(format!(
            "connect as {owner}. To give the audit log a separate owner, which must not be an on-call \
             role, have that owner apply the output of {plan}"
        )));
    }
    if let Some(owner) = &status.other_owner
        && status.pending().next().is_some()
    {
        let message = format!(
            "only the owner of the whizbang_operator schema can migrate it, which is role {owner}"
        );
        let plan = command!("migrate plan");
        return Err(Error::new(ExitStatus::Forbidden, message).hint(format!(
            "connect as that role, or give a DBA the output of {plan}"
        )));
    }
    context.store.require_direct().await
}

fn planned_outcomes(
    status: &MigrationStatus,
    stand_alone: Option<&StandAlonePlan>,
) -> Vec<ItemOutcome> {
    let is_refused = stand_alone.is_some_and(StandAlonePlan::is_refused);

    let mut outcomes = Vec::new();
    if let Some(stand_alone) = stand_alone {
        let is_done = false;
        outcomes.extend(stand_alone.outcome(is_done));
    }
    for migration in status.pending() {
        outcomes.push(if is_refused {
            migrate::skipped_outcome(migration)
        } else {
            let name = migrate::item_name(migration);
            ItemOutcome::new(name, ItemResult::Pending, "would be applied")
        });
    }
    outcomes
}

/// Reads the migration status and, if requested, the plan for the stand-alone schema.
pub(super) async fn fetch_status(
    context: &mut Context<'_>,
    stand_alone: bool,
) -> Result<(MigrationStatus, Option<StandAlonePlan>)> {
    let schema = if stand_alone {
        context.store.scope().single_schema()?.map(str::to_owned)
    } else {
        None
    };

    context
        .store
        .read_without_service(async |tx| {
            let status = migrate::fetch_status(tx).await?;
            let plan = if stand_alone {
                Some(migrate::plan_stand_alone(tx, schema.as_deref(), &status).await?)
            } else {
                None
            };
            Ok((status, plan))
        })
        .await
}

/// A migration moves the grants on the saved rows, which can make a backup fail.
async fn warn_about_misfit_roles(context: &mut Context<'_>) {
    let roles = context
        .store
        .read_without_service(saved_rows::list_misfit_roles);
    // The migration has succeeded, and `doctor` reports the same.
    for role in roles.await.unwrap_or_default() {
        let problem = role.describe();
        let remedy = role.remedy();
        context
            .console
            .warn(&format!("{problem}; to change that, run `{remedy}`"));
    }
}
