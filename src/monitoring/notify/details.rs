//! Adds what a command's result doesn't say to its alert: the causes, the place and the tenants.
//!
//! Each lookup has its own connection and timeout. An alert is still posted if one fails.

use std::time::Duration;

use super::Notifier;
use super::causes::{self, CausePurpose};
use crate::base::time_window::TimeWindow;
use crate::domain::alert::{Alert, AlertHistory, AlertPlace};
use crate::domain::cause::FailedMessages;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::causes::has_retried_row;
use crate::store::service::health::incident;

/// The timeout for finding the causes of one problem.
const CAUSES_TIMEOUT: Duration = Duration::from_secs(8);
/// The timeout for counting the affected tenants. The message is sent without them if it expires.
const TENANTS_TIMEOUT: Duration = Duration::from_secs(2);
/// How far back dead letters count toward the affected tenants.
const TENANTS_PERIOD: Duration = Duration::from_secs(24 * 3600);
const MAX_TENANTS: i64 = 20;
/// From how many attempts a retried message delays the all-clear. A requeued dead letter gets there
/// in seven minutes, and few others ever do.
const MIN_RETRIED_ATTEMPTS: i32 = 4;

impl Notifier<'_> {
    /// Adds its causes to each problem that has some.
    pub(super) fn read_causes(&mut self, alert: &mut Alert, purpose: CausePurpose) {
        for problem in &mut alert.problems {
            let Some(search) = &problem.cause_search else {
                continue;
            };

            let fetched = self.with_profile(search.profile.as_deref(), async |context| {
                context.store.set_statement_timeout(CAUSES_TIMEOUT);
                causes::fetch(context, search, purpose).await
            });
            match fetched {
                Ok(causes) => problem.causes = Some(causes),
                Err(error) => {
                    let unknown = match problem.causes {
                        Some(_) => "the verdicts and tenants of these errors",
                        None => "which errors these are",
                    };
                    let cause = error.message_with_causes();
                    let note = format!("whizbang can't tell {unknown}: {cause}");
                    self.console.warn(&note);
                    alert.notes.push(note);

                    // A second attempt in this run would only add to the load.
                    problem.cause_search = None;
                }
            }
        }
    }

    /// Finds out whether the failed messages that the job has posted are only being retried.
    pub(super) fn look_for_retries(&self, alert: &mut Alert, history: &AlertHistory) {
        for failures in &mut alert.quiet_failures {
            if !history.has_posted(&failures.key) {
                continue;
            }

            let found = self.with_profile(failures.profile.as_deref(), async |context| {
                let look =
                    async |tx: &mut ReadTx<'_>| has_retried_row(tx, MIN_RETRIED_ATTEMPTS).await;
                context.store.read_service(&failures.service, look).await
            });
            // A role that can't read the queues must still get its all-clear.
            failures.are_being_retried = found.unwrap_or(false);
        }
    }

    /// Adds what only a post needs, because finding it out takes time.
    pub(super) fn add_details(&mut self, alert: &mut Alert) {
        self.read_causes(alert, CausePurpose::Post);

        if self.launch.globals.connection.fleet.is_some() {
            return;
        }

        let describe_place = async |context: &mut Context<'_>| {
            let environment = context.settings.environment.as_ref();
            Ok(AlertPlace {
                environment: environment.map(|environment| environment.value.clone()),
                profile: context.profile_name().map(str::to_owned),
                server: Some(context.settings.target.hosts_and_ports()),
            })
        };
        alert.place = self.with_connection(describe_place).unwrap_or_default();

        let is_about_dead_letters = alert
            .problems
            .iter()
            .flat_map(|problem| &problem.cause_search)
            .any(|search| matches!(search.messages, FailedMessages::DeadLetters { .. }));
        if is_about_dead_letters && alert.source == "check" {
            alert.tenants = self
                .with_connection(fetch_affected_tenants)
                .unwrap_or_default();
        }
    }
}

/// Fetches the tenants that have the most recent dead letters, with their unrecovered counts.
async fn fetch_affected_tenants(context: &mut Context<'_>) -> Result<Vec<(String, i64)>> {
    context.store.set_statement_timeout(TENANTS_TIMEOUT);
    let affected = context
        .store
        .read_each(async |tx| {
            match TimeWindow::new(tx.now().saturating_sub(TENANTS_PERIOD), tx.now()) {
                Some(window) => incident::list_affected_customers(tx, &window, MAX_TENANTS).await,
                None => Ok(Vec::new()),
            }
        })
        .await?;

    Ok(affected
        .into_iter()
        .flatten()
        // A row without a customer is the total for its tenant.
        .filter(|row| row.customer.is_none())
        .filter_map(|row| Some((row.tenant?, row.not_recovered)))
        .collect())
}
