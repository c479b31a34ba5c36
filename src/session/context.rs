//! The context of a database command: console, settings, store, clock and actor.

use std::cell::OnceCell;

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::sentences::as_clause;
use crate::base::sentences::as_sentence;
use crate::base::sentences::list_in_prose;
use crate::domain::change::Actor;
use crate::domain::change::ChangeAction;
use crate::domain::consent::PriorConsent;
use crate::domain::invariant::{BuiltInInvariant, Invariant};
use crate::domain::postponement::{Operator, OperatorRole};
use crate::domain::redact::command_line::redact_argv;
use crate::domain::redact::redact_credentials;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::flags::view_reason::ViewReasonArgs;
use crate::input::audit_text::AuditText;
use crate::invocation::Invocation;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{Layout, NextStep, ReportKind, Screen, Summary};
use crate::output::terminal::Console;
use crate::platform::environment::host_name;
use crate::settings::{Env, PARENT_OPERATION, Settings};
use crate::store::Store;
use crate::store::operator::production::SessionFacts;
use crate::store::service::messages::short_ids;

/// The state that every database command runs with.
pub struct Context<'a> {
    pub console: &'a mut Console,
    pub settings: Settings,
    pub store: Store,
    pub globals: GlobalArgs,
    pub env: Env,
    /// The command line, without passwords.
    pub argv: Vec<String>,
    /// Whether `WHIZBANG_NOW` fixes the clock, which is otherwise taken from the server.
    pub clock_is_fixed: bool,
    /// The reason that was entered at the prompt, cached so that a command asks only once.
    pub prompted_reason: OnceCell<String>,
    /// What the command line gives as the reason for showing payload columns.
    pub view_reason: ViewReasonArgs,
    pub route: ChangeRoute,
    /// What [`load_session_facts`](Self::load_session_facts) has read.
    pub(super) session_facts: Option<SessionFacts>,
}

/// How a change reaches the database.
#[derive(Default)]
pub enum ChangeRoute {
    #[default]
    Direct,
    /// This role can't write, so it asks a runner to execute this command.
    ToRunner(Invocation),
    /// The change was confirmed elsewhere, and is made here.
    Delegated(Box<DelegatedChange>),
}

pub struct DelegatedChange {
    /// The id that the change is known by there. A new operation gets the same.
    pub id: Uuid,
    /// The database role on whose behalf it is made, if that is not the session's.
    pub requester: Option<String>,
    /// Whether the requester's name is that of their login, and not one that they chose.
    pub has_default_actor: bool,
    pub consent: PriorConsent,
}

impl Context<'_> {
    /// The command line for the audit log, from which nothing can be erased.
    pub fn recorded_argv(&self) -> Vec<String> {
        redact_argv(&self.argv, &self.settings.redactor())
    }

    /// Makes a context that prints to another console, and moves this context's connection into it.
    pub fn with_console<'c>(&mut self, console: &'c mut Console) -> Context<'c> {
        let unconnected = self.store.new_connection();
        Context {
            console,
            settings: self.settings.clone(),
            store: std::mem::replace(&mut self.store, unconnected),
            globals: self.globals.clone(),
            env: self.env.clone(),
            argv: self.argv.clone(),
            clock_is_fixed: self.clock_is_fixed,
            prompted_reason: OnceCell::new(),
            view_reason: ViewReasonArgs::default(),
            route: ChangeRoute::Direct,
            session_facts: None,
        }
    }

    /// Whether this role can only request changes from a runner.
    pub fn is_requester(&self) -> bool {
        matches!(self.route, ChangeRoute::ToRunner(_))
    }

    /// The operator's confirmation, if it was given elsewhere.
    pub fn prior_consent(&self) -> Option<&PriorConsent> {
        match &self.route {
            ChangeRoute::Delegated(change) => Some(&change.consent),
            ChangeRoute::Direct | ChangeRoute::ToRunner(_) => None,
        }
    }

    /// The role on whose behalf this session makes a change, if that is not its own.
    pub fn requester_role(&self) -> Option<&str> {
        match &self.route {
            ChangeRoute::Delegated(change) => change.requester.as_deref(),
            ChangeRoute::Direct | ChangeRoute::ToRunner(_) => None,
        }
    }

    /// Tells the layout what the server has reported. Relative times use its clock, which also
    /// produced the timestamps in the rows, and ids stay whole if its tables are large.
    pub fn update_layout(&mut self) {
        let layout = self.console.layout_mut();
        layout
            .ids
            .set_slow_spaces(short_ids::slow_spaces(&self.store));

        if !self.clock_is_fixed
            && let Some(now) = self.store.server_now()
        {
            layout.now = now;
        }
    }

    /// The active profile, however it was selected. Commands that are read elsewhere must name it.
    pub fn profile_name(&self) -> Option<&str> {
        let profile = self.settings.profile.as_ref()?;
        Some(&profile.value)
    }

    /// The name of the profile, if this database is queried as part of a fleet.
    pub fn fleet_member(&self) -> Option<&str> {
        let flags = &self.globals.connection;
        flags.fleet.as_ref().and(flags.profile.as_deref())
    }

    /// The prefix for the service name in a cursor, so that one cursor orders the rows of a fleet.
    pub fn cursor_prefix(&self) -> String {
        self.fleet_member()
            .map(|profile| format!("{profile}:"))
            .unwrap_or_default()
    }

    /// The time that reports are relative to.
    pub fn now(&self) -> Instant {
        self.console.layout().now
    }

    /// Prints a report whose rows are all in memory, and returns the exit status of a read-only
    /// command.
    pub fn emit<R>(
        &mut self,
        kind: &ReportKind<R>,
        rows: &[R],
        summary: &Summary,
    ) -> Result<ExitStatus> {
        self.update_layout();
        let summary = add_omissions(summary.clone(), &self.store);
        self.console.emit(kind, rows, None, &summary)?;
        Ok(self.list_exit_status(rows.len() as u64))
    }

    /// Like [`emit`](Self::emit), but shows people the screen that `draw` returns. `--wide` and
    /// `--columns` still print the report.
    pub fn show_or_emit<R>(
        &mut self,
        kind: &ReportKind<R>,
        rows: &[R],
        summary: &Summary,
        draw: impl FnOnce(&Layout) -> Screen,
    ) -> Result<ExitStatus> {
        if !self.console.layout().shows_screen() {
            return self.emit(kind, rows, summary);
        }

        self.update_layout();
        let screen = draw(self.console.layout());
        self.console.show(&screen)?;
        Ok(self.list_exit_status(rows.len() as u64))
    }

    /// Suggests a command to run next. Machine-readable formats omit this.
    pub fn suggest(&mut self, command: &SuggestedCommand, purpose: impl Into<String>) {
        self.console.suggest([NextStep::new(command, purpose)]);
    }

    /// Call this before waiting for the service, because the demo's doesn't run by itself.
    pub fn start_demo_service(&mut self) {
        if self.settings.is_demo() {
            self.store.progress().mark_awaiting_service();
            self.console
                .note("The demo's service processes all waiting messages meanwhile.");
        }
    }

    /// Returns the exit status for a list of `count` rows: 0, or 4 if it is empty and
    /// `--fail-if-empty` was given.
    pub fn list_exit_status(&self, count: u64) -> ExitStatus {
        if count == 0 && self.globals.output.fail_if_empty {
            ExitStatus::Empty
        } else {
            ExitStatus::Ok
        }
    }

    /// All invariants of the current profile.
    ///
    /// Fails with a configuration error (78) if the configuration file was skipped, because its
    /// invariants are then unknown.
    pub fn invariants(&self) -> Result<Vec<Invariant>> {
        let configured = self
            .settings
            .invariants
            .require("which invariants are defined")?;
        let mut invariants = configured.value.clone();
        invariants.extend(BuiltInInvariant::ALL.map(Invariant::from));
        Ok(invariants)
    }

    /// Whether this process is a step of a runbook that makes changes.
    pub fn is_runbook_step(&self) -> bool {
        self.env.var(PARENT_OPERATION).is_some()
    }

    /// Prints a warning, or only a note in a step of a runbook, because cron would mail a warning
    /// after every run.
    pub fn warn_unless_in_job(&mut self, text: &str) {
        if self.is_runbook_step() {
            self.console.note(text);
        } else {
            self.console.warn(&as_clause(text));
        }
    }

    /// Identifies the operator for the audit record.
    pub fn actor(&self) -> Result<Actor> {
        let os_user = self.env.os_user().unwrap_or("unknown").to_owned();
        let host = host_name().unwrap_or_default();
        let name = match &self.settings.actor {
            Some(actor) => redact_credentials(AuditText::Actor.validate(&actor.value)?),
            None => format!("{os_user}@{host}"),
        };

        let parent_operation = match self.env.var(PARENT_OPERATION).map(str::parse) {
            None => None,
            Some(Ok(id)) => Some(id),
            Some(Err(_)) => {
                return Err(Error::config(format!(
                    "{PARENT_OPERATION} is not a valid operation id"
                )));
            }
        };

        Ok(Actor {
            name,
            os_user,
            host,
            parent_operation,
            environments: self.settings.environment_names(),
        })
    }

    /// Identifies the operator for telling their own postponements from those of others.
    pub fn operator(&self) -> Result<Operator> {
        let role = match &self.route {
            ChangeRoute::Delegated(change) if change.has_default_actor => {
                let requester = change.requester.clone();
                requester.map_or(OperatorRole::Session, OperatorRole::Named)
            }
            _ if self.settings.actor.is_some() => OperatorRole::Any,
            _ => OperatorRole::Session,
        };
        Ok(Operator {
            name: self.actor()?.name,
            role,
        })
    }

    /// Like [`operator`](Self::operator), for a screen. An invalid actor owns nothing, because
    /// only a change has to fail for it.
    pub fn reader(&self) -> Operator {
        self.operator().unwrap_or_default()
    }

    /// Fails if a trial disproves a rule that this change relies on. Call this before its preview.
    pub async fn verify_rules_of(&mut self, action: ChangeAction) -> Result<()> {
        if !action.changes_the_service() {
            return Ok(());
        }

        let verified = self.store.verify_rules_of(action).await;
        self.note_assumed_rules();
        verified
    }

    /// Says once that a change assumes the rules of another release, if it does.
    fn note_assumed_rules(&mut self) {
        if let Some(version) = self.store.take_assumed_version() {
            self.console.note(&as_sentence(&version.describe()));
        }
    }

    /// Warns if the result may be incomplete because of a standby or missing grants. `doctor` has
    /// the details.
    pub fn warn_about_schema(&mut self) {
        let doctor = command!("doctor");
        if self.store.is_on_standby() {
            self.console.warn(
                "this server is a standby: results may lag, and instances that seem gone may be \
                 alive",
            );
        }

        self.note_assumed_rules();

        for error in self.store.skipped_checks() {
            self.console.warn(&error);
        }

        let mut denied = self.store.denied_objects();
        if !denied.is_empty() {
            const MAX_NAMED: usize = 3;
            if denied.len() > MAX_NAMED {
                denied.splice(MAX_NAMED.., ["others".to_owned()]);
            }
            self.console.warn(&format!(
                "some checks were skipped because this role lacks grants on {}; see {doctor}",
                list_in_prose(&denied)
            ));
        }
    }
}

/// Adds to a summary which parts of very large tables were not read, and whether rows may be
/// hidden.
pub fn add_omissions(mut summary: Summary, store: &Store) -> Summary {
    let left_out = store.omissions();
    if !left_out.is_empty() {
        summary.insert("left_out".to_owned(), left_out.into());
    }
    if store.has_partial_view() {
        summary.insert("partial_view".to_owned(), true.into());
    }
    summary
}
