//! Reads the data for a report. Each part has its own transaction, so that a failure affects only
//! that part.

use std::collections::BTreeSet;
use std::time::Duration;

use super::incident::{
    ErrorGroup, Incident, ReportGap, ReportPart, ReportedChange, ReportedHold, ReportedProblem,
    StuckStreamSeries, TopRows,
};
use super::summary::format_count;
use super::{ReportArgs, money, results};
use crate::base::duration::format_exact;
use crate::base::instant::Instant;
use crate::base::time_bound::TimeBound;
use crate::base::time_window::{PeriodCounts, TimeWindow};
use crate::commands::operation::describe::terms;
use crate::domain::cause::FailedMessages;
use crate::domain::change::ChangeAction;
use crate::domain::filter::{DeadLetterFilter, MessageFilter};
use crate::domain::postponement::{Postponement, PostponementKind};
use crate::domain::redact::Redactor;
use crate::domain::signature::{mask_variable_parts, normalize_error};
use crate::domain::sort_order::TimeOrder;
use crate::domain::status_filter::StatusFilter;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::time::parse_bound;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::monitoring::health::attention::{self, CalmVerdict};
use crate::monitoring::health::checks::CheckName;
use crate::monitoring::health::vitals::ServiceVitals;
use crate::session::context::Context;
use crate::settings::Settings;
use crate::store::operator::audit::{self, OperationFilter};
use crate::store::operator::checks;
use crate::store::service::dead_letters::groups::{self, GroupDetails};
use crate::store::service::health::incident::{self, AffectedCustomer};
use crate::store::service::partial_reads::TablePart;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::streams::{self, BlockedFilter};
use crate::store::{ReadTx, Store};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(2);
/// How many errors, tenants and customers are listed.
const MAX_LISTED: i64 = 20;
const MAX_CHARTED_STREAMS: i64 = 500;
const MAX_CHANGES: usize = 200;
/// The resolution of PostgreSQL's timestamps. Shifting a bound by this much changes whether it is
/// inclusive.
const TIME_RESOLUTION: Duration = Duration::from_micros(1);

impl ReportArgs {
    /// Reads the report of each service in scope, without printing anything.
    pub async fn gather(&self, context: &mut Context<'_>) -> Result<Vec<Incident>> {
        let previous_timeout = context.store.timeouts().statement;
        let timeout = self.within.unwrap_or(previous_timeout.min(DEFAULT_TIMEOUT));

        // Allow at least a millisecond, because PostgreSQL reads zero as no limit.
        context
            .store
            .set_statement_timeout(timeout.max(Duration::from_millis(1)));
        let incidents = self.read_services(context).await;
        context.store.set_statement_timeout(previous_timeout);

        context.update_layout();
        incidents
    }

    async fn read_services(&self, context: &mut Context<'_>) -> Result<Vec<Incident>> {
        let since = parse_bound("--since", Some(self.since.clone()))?;
        let until = parse_bound("--until", self.until.clone())?;
        let services = context
            .store
            .read_each(async |tx| Ok((tx.capabilities().clone(), tx.now())))
            .await?;
        let Some(&(_, now)) = services.first() else {
            return Ok(Vec::new());
        };

        let since = since.map_or(now, |time| time.resolve(now));
        let until = until.map_or(now, |time| time.resolve(now)).min(now);
        let window = &TimeWindow::new(since, until).ok_or_else(|| {
            Error::usage(format!("invalid report period: {since} to {until}"))
                .hint("`--since` must be in the past and before `--until`")
        })?;

        let options = ServiceVitals::check_options(context, None);
        let vitals = ServiceVitals::fetch(&mut context.store, &options).await;
        let redactor = &context.settings.redactor();
        let mut summed = money::SummedSagas::new();
        let mut incidents = Vec::new();
        for (capabilities, read_at) in services {
            let reader = IncidentReader {
                store: &mut context.store,
                capabilities: &capabilities,
                service: &capabilities.service,
                read_at,
                window,
                redactor,
                gaps: Vec::new(),
            };
            let mut incident = self
                .read_service(reader, &context.settings, &vitals, &mut summed)
                .await;
            incident.redact(redactor);
            incidents.push(incident);
        }

        Ok(incidents)
    }

    async fn read_service(
        &self,
        mut reader: IncidentReader<'_>,
        settings: &Settings,
        vitals: &Result<Vec<ServiceVitals>>,
        summed: &mut money::SummedSagas,
    ) -> Incident {
        if reader.capabilities.has_partial_view {
            reader.note_omission(
                ReportPart::DeadLetters,
                "All figures are partial: row-level security may hide rows.",
            );
        }

        let window = reader.window;
        let dead_letters = reader
            .read(ReportPart::DeadLetters, "the dead letters", async |tx| {
                incident::count_dead_letters(tx, window).await
            })
            .await;
        let (tenants, customers) = reader.read_affected().await.unzip();
        let mut sums =
            money::sum_dead_letters(&mut reader, self.amount.as_ref(), self.currency.as_ref())
                .await;
        sums.extend(money::sum_sagas(&mut reader, settings, summed).await);

        let mut services = vitals.as_deref().unwrap_or_default().iter();
        let current = services.find(|vitals| vitals.service == reader.service);

        Incident {
            service: reader.service.to_owned(),
            database: reader.store.target().database.value.clone(),
            profile: settings
                .profile
                .as_ref()
                .map(|profile| profile.value.clone()),
            read_at: reader.read_at,
            window: window.clone(),
            shared_dead_letters: reader.capabilities.dead_letters_in_public,
            dead_letter_series: dead_letters,
            stuck_streams: reader.read_stuck_streams(current).await,
            backlog: reader.read_backlog().await,
            current_backlog: current
                .filter(|vitals| !vitals.partial_tables.contains(&TablePart::Outbox))
                .and_then(ServiceVitals::backlog),
            dead_letter_states: current.and_then(ServiceVitals::dead_letter_states),
            calm_verdict: current.map(CalmVerdict::of),
            postponed_sagas: current
                .map(|it| it.postponed_sagas.clone())
                .unwrap_or_default(),
            invariant_gaps: current
                .map(|vitals| attention::find_invariant_gaps(vitals).describe())
                .unwrap_or_default(),
            errors: reader.read_errors().await,
            tenants,
            customers,
            money: sums,
            changes: reader.read_changes().await,
            problems: reader.collect_problems(vitals),
            on_hold: reader.read_holds(vitals).await,
            gaps: reader.gaps,
        }
    }
}

/// Reads the parts of one service's report, and records a gap for each part that it can't read.
pub(super) struct IncidentReader<'r> {
    store: &'r mut Store,
    service: &'r str,
    capabilities: &'r Capabilities,
    read_at: Instant,
    pub window: &'r TimeWindow,
    /// Redacts error texts. This must precede normalizing, which breaks up tokens and checksums.
    redactor: &'r Redactor,
    gaps: Vec<ReportGap>,
}

impl IncidentReader<'_> {
    pub fn timeout(&self) -> Duration {
        self.store.timeouts().statement
    }

    /// Reads one part, and notes a gap if that fails. `subject` completes the sentence
    /// "Could not read ...".
    pub async fn read<T>(
        &mut self,
        part: ReportPart,
        subject: &str,
        work: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
    ) -> Option<T> {
        match self.store.read_service(self.service, work).await {
            Ok(value) => Some(value),
            Err(error) => {
                self.note_error(part, subject, &error);
                None
            }
        }
    }

    pub fn note_error(&mut self, part: ReportPart, subject: &str, error: &Error) {
        self.note_failure(
            part,
            subject,
            Some(error.status()),
            &error.message_with_causes(),
        );
    }

    fn note_failure(
        &mut self,
        part: ReportPart,
        subject: &str,
        status: Option<ExitStatus>,
        error: &str,
    ) {
        let why = match status {
            Some(ExitStatus::Timeout) => {
                let seconds = self.timeout().as_secs().saturating_mul(4).max(60);
                format!(
                    "Could not read {subject} within {}. \
                     Use `--within {seconds}s` to allow more time.",
                    format_exact(self.timeout())
                )
            }
            None | Some(ExitStatus::Schema | ExitStatus::Forbidden) => {
                format!("Could not read {subject}: {error}")
            }
            // Mask the error, because the server may quote a value from a row in it.
            Some(_) => format!(
                "Could not read {subject}: {}",
                mask_variable_parts(&self.redactor.redact_text(error))
            ),
        };

        self.gaps.push(ReportGap {
            part,
            explanation: why,
            is_failure: status != Some(ExitStatus::Schema),
        });
    }

    /// Records a gap that is not a failure, such as a truncated list.
    pub fn note_omission(&mut self, part: ReportPart, why: impl Into<String>) {
        self.gaps.push(ReportGap {
            part,
            explanation: why.into(),
            is_failure: false,
        });
    }

    /// Reads the most affected tenants and the most affected customers, in that order.
    async fn read_affected(
        &mut self,
    ) -> Option<(TopRows<AffectedCustomer>, TopRows<AffectedCustomer>)> {
        let window = self.window;
        let rows = self
            .read(ReportPart::Customers, "the customers", async |tx| {
                incident::list_affected_customers(tx, window, MAX_LISTED).await
            })
            .await?;

        // A row without a customer holds the totals of a tenant.
        let (tenants, customers): (Vec<_>, Vec<_>) =
            rows.into_iter().partition(|row| row.customer.is_none());
        let to_top_rows = |rows: Vec<AffectedCustomer>| TopRows {
            total: rows.first().map_or(0, |row| row.among),
            rows,
        };

        Some((to_top_rows(tenants), to_top_rows(customers)))
    }

    async fn read_backlog(&mut self) -> Vec<(WorkTable, PeriodCounts)> {
        let window = self.window;
        let mut tables = Vec::new();
        for table in WorkTable::ALL {
            let subject = format!("the {} backlog", table.name());
            let series = self
                .read(ReportPart::Backlog, &subject, async |tx| {
                    incident::count_backlog(tx, window, table).await
                })
                .await;
            tables.extend(series.map(|series| (table, series)));
        }
        tables
    }

    /// Charts the stuck streams. It doesn't scan again for what the checks have ruled out.
    async fn read_stuck_streams(
        &mut self,
        vitals: Option<&ServiceVitals>,
    ) -> Option<StuckStreamSeries> {
        if vitals.is_some_and(ServiceVitals::has_no_stuck_streams) {
            return Some(StuckStreamSeries {
                count: 0,
                series: self.window.sum_by_period([]),
            });
        }

        let filter = BlockedFilter {
            stalled_only: true,
            scan_limit: Some(self.timeout()),
            tables_with_unindexed_rows: vitals.and_then(ServiceVitals::tables_with_hidden_rows),
            ..BlockedFilter::default()
        };
        let search = async |tx: &mut ReadTx<'_>| {
            let circumstances = streams::fetch_circumstances(tx).await?;
            streams::find_blocked(tx, &filter, None, &circumstances, MAX_CHARTED_STREAMS).await
        };
        let blocked = self
            .read(ReportPart::StuckStreams, "the stuck streams", search)
            .await?;

        if !blocked.gaps.is_empty() {
            let timeout = Some(ExitStatus::Timeout);
            self.note_failure(ReportPart::StuckStreams, "all streams", timeout, "");
        }

        // A stream that is stuck in several tables counts once, by its oldest message.
        let mut seen = BTreeSet::new();
        let oldest_lanes = blocked
            .lanes
            .iter()
            .filter(|lane| seen.insert(lane.stream_id().unwrap_or(lane.position.head)));
        let series = self.window.sum_by_period(
            oldest_lanes.map(|lane| (self.window.period_of(lane.position.since), 1)),
        );

        if series.total() < blocked.streams.stuck || blocked.streams.is_lower_bound {
            let list_command = command!("stream blocked --stuck").for_service(self.service);
            self.note_omission(
                ReportPart::StuckStreams,
                format!(
                    "The chart shows only the oldest stuck streams ({}). \
                     Run {list_command} to list them all.",
                    series.total()
                ),
            );
        }

        Some(StuckStreamSeries {
            count: blocked.streams.stuck,
            series,
        })
    }

    async fn read_errors(&mut self) -> Option<TopRows<ErrorGroup>> {
        let messages = MessageFilter {
            newer_than: Some(TimeBound::from_instant(
                self.window.since.saturating_sub(TIME_RESOLUTION),
            )),
            older_than: Some(TimeBound::from_instant(self.window.until)),
            ..MessageFilter::default()
        };
        let filter = DeadLetterFilter {
            messages,
            ..DeadLetterFilter::default()
        };
        let grouped = self
            .read(ReportPart::Errors, "the errors", async |tx| {
                groups::group_by_signature(tx, &filter, MAX_LISTED, GroupDetails::default()).await
            })
            .await?;

        let rows = grouped.groups.into_iter().map(|group| ErrorGroup {
            signature: group.signature.map(|signature| signature.to_string()),
            // A report is made to be shared, so it has no real example.
            error: normalize_error(&self.redactor.redact_text(&group.error.unwrap_or_default())),
            count: group.count,
            needs_decision: group.needs_decision,
            first_seen: group.oldest,
            last_seen: group.newest,
            command: command!("dlq show {}", group.sample_id)
                .for_service(self.service)
                .line(),
        });

        Some(TopRows {
            rows: rows.collect(),
            total: grouped.group_count,
        })
    }

    async fn read_changes(&mut self) -> Option<Vec<ReportedChange>> {
        let actions = ChangeAction::ALL
            .iter()
            .filter(|action| **action != ChangeAction::Look)
            .map(|action| action.name());
        let filter = OperationFilter {
            // A change of the whole database may name no service.
            services: vec![self.service.to_owned(), String::new()],
            since: Some(TimeBound::from_instant(self.window.since)),
            until: Some(TimeBound::from_instant(
                self.window.until.saturating_sub(TIME_RESOLUTION),
            )),
            actions: actions.map(str::to_owned).collect(),
            idle: Some(false),
            fair_to_actors: true,
            ..OperationFilter::default()
        };

        let list = async |tx: &mut ReadTx<'_>| {
            audit::list(tx, &filter, TimeOrder::Newest, None, MAX_CHANGES as i64 + 1).await
        };
        let mut operations = self
            .read(ReportPart::Changes, "the audit log", list)
            .await?;

        if operations.len() > MAX_CHANGES {
            operations.truncate(MAX_CHANGES);
            let list_command =
                command!("audit list --since {}", self.window.since).for_service(self.service);
            self.note_omission(
                ReportPart::Changes,
                format!(
                    "Showing {MAX_CHANGES} changes (each actor's most recent). \
                     Run {list_command} to list them all."
                ),
            );
        }

        operations.sort_by_key(|operation| (operation.ran_at(), operation.operation_id));
        let changes = operations.into_iter().map(|operation| ReportedChange {
            item_counts: results::describe(&operation),
            command: command!("audit show {}", operation.operation_id)
                .for_service(self.service)
                .line(),
            filter: terms::describe_filter_for_sharing(&operation.selection),
            accepted_risks: terms::list_overrides(&operation.parameters),
            operation_id: operation.operation_id,
            started_at: operation.ran_at(),
            actor: operation.ran_by().to_owned(),
            action: operation.action,
            state: operation.state,
            done: operation.done,
            undone: operation.undone,
            approval_skipped: operation.glass_broken_at.is_some(),
            reason: operation.reason,
            ticket: operation.ticket,
        });

        Some(changes.collect())
    }

    /// Lists held dead letters, parked messages and acknowledged checks.
    async fn read_holds(&mut self, vitals: &Result<Vec<ServiceVitals>>) -> Vec<ReportedHold> {
        let service = self.service;
        let statuses = [StatusFilter::ON_HOLD, StatusFilter::PROMOTED];

        let held = self
            .read(ReportPart::OnHold, "the held dead letters", async |tx| {
                incident::count_held(tx, &statuses, MAX_LISTED + 1).await
            })
            .await;
        let parked = self
            .read(ReportPart::OnHold, "the parked messages", async |tx| {
                checks::list_parking_operations(tx, MAX_LISTED + 1).await
            })
            .await;
        let held = held.unwrap_or_default();
        let parked = parked.unwrap_or_default();

        if held.len().max(parked.len()) > MAX_LISTED as usize {
            self.note_omission(
                ReportPart::OnHold,
                format!("Showing the latest {MAX_LISTED} holds and parks."),
            );
        }

        let mut holds = Vec::new();
        for (hold, count) in held.iter().take(MAX_LISTED as usize) {
            holds.push(describe_held_dead_letters(service, hold, *count));
        }
        for operation in parked.into_iter().take(MAX_LISTED as usize) {
            holds.push(describe_parked_messages(service, operation));
        }
        for vitals in vitals.as_deref().unwrap_or_default() {
            if vitals.service == service {
                holds.extend(describe_acknowledged_checks(vitals));
            }
        }
        holds
    }

    fn collect_problems(
        &mut self,
        vitals: &Result<Vec<ServiceVitals>>,
    ) -> Option<Vec<ReportedProblem>> {
        let services = match vitals {
            Ok(services) => services,
            Err(error) => {
                self.note_error(ReportPart::Needs, "the checks", error);
                return None;
            }
        };
        let findings = &services
            .iter()
            .find(|vitals| vitals.service == self.service)?
            .check_results;

        for (finding, names) in attention::group_by_message(attention::unknown_results(findings)) {
            let check = command!("check {}", names.join(" ")).for_service(self.service);
            let subject = format!("the result of {check}");
            self.note_failure(
                ReportPart::Needs,
                &subject,
                finding.error_status,
                &finding.message,
            );
        }

        let problems = attention::list_items(findings)
            .into_iter()
            .map(|need| ReportedProblem {
                check: need.result.name,
                failed_messages: match need.result.name {
                    CheckName::DeadLetters => Some(FailedMessages::DeadLetters {
                        status: StatusFilter::NEEDS_DECISION,
                        within: None,
                    }),
                    _ => need.result.failed_messages,
                },
                state: need.result.state.json_name(),
                text: need.explanation(),
                command: need.command.line(),
                suggestion: need.command,
            });
        Some(problems.collect())
    }
}

/// Describes the dead letters that one decision holds.
fn describe_held_dead_letters(service: &str, hold: &Postponement, count: i64) -> ReportedHold {
    let description = if hold.kind == PostponementKind::Promoted {
        format_count(count, "promoted message", "promoted messages")
    } else {
        format_count(count, "dead letter on hold", "dead letters on hold")
    };
    let status = match hold.kind {
        PostponementKind::Promoted => StatusFilter::PROMOTED,
        _ => StatusFilter::ON_HOLD,
    };
    ReportedHold {
        description,
        actor: hold.actor.clone(),
        since: hold.decided_at,
        reason: hold.reason.clone().unwrap_or_default(),
        command: command!("dlq list --status {status}")
            .for_service(service)
            .line(),
    }
}

fn describe_parked_messages(service: &str, operation: checks::ParkingOperation) -> ReportedHold {
    ReportedHold {
        description: format_count(operation.count, "parked message", "parked messages"),
        actor: Some(operation.actor),
        since: Some(operation.started_at),
        reason: operation.reason,
        command: command!("audit show {}", operation.operation_id)
            .for_service(service)
            .line(),
    }
}

fn describe_acknowledged_checks(vitals: &ServiceVitals) -> Vec<ReportedHold> {
    let mut holds = Vec::new();
    for finding in &vitals.check_results {
        if let Some((acknowledgement, terms)) = &finding.acknowledgement {
            let until = terms.expires_at.rfc3339();
            holds.push(ReportedHold {
                description: format!("Acknowledged until {until}: {}", finding.message),
                actor: Some(acknowledgement.actor.clone()),
                since: Some(terms.acknowledged_at),
                reason: acknowledgement.reason.clone(),
                command: SuggestedCommand::new(&finding.command)
                    .for_service(vitals.service.as_str())
                    .line(),
            });
        }
    }
    holds
}
