//! `whizbang metrics`: the state of each service in Prometheus format.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;

use crate::base::instant::Instant;
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::change::Action;
use crate::domain::check::State;
use crate::domain::failure_reason::FailureReason;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::health::CheckOptions;
use crate::health::vitals::Vitals;
use crate::output::format::{Exposition, Family, Format};
use crate::output::terminal::{Console, Destination};
use crate::reporting::partial_reads;
use crate::session::context::Context;
use crate::session::fleet::{Answer, Fleet};
use crate::store::operator::activity::{self, OperationCount};
use crate::store::operator::findings::{self, LastCheck};
use crate::store::service::dead_letters::counts::{self, CountBy};
use crate::store::service::dead_letters::totals::unrecovered;
use crate::store::{ReadTx, Store};

#[derive(Args, Clone, Debug)]
pub struct Metrics {
    /// Write to this file for the node exporter's textfile collector, replacing it atomically
    #[arg(long, value_name = "PATH")]
    textfile: Option<PathBuf>,
    /// Number of message types to report individually; the rest are grouped as "other"
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = at_least(0_i64))]
    types: i64,
    /// Number of attempts at which a message counts as repeatedly failing
    #[arg(long, value_name = "N", default_value_t = DEFAULT_MAX_ATTEMPTS, value_parser = at_least(0_i32))]
    min_attempts: i32,
}

struct ServiceMetrics {
    vitals: Vitals,
    /// Unrecovered dead letters by type, and their total.
    types: Option<(Vec<(String, i64)>, i64)>,
    operations: Option<Vec<OperationCount>>,
    /// The latest check of each invariant, where known.
    checks: Vec<LastCheck>,
}

impl Metrics {
    /// Prints or writes the metrics of each service in scope.
    ///
    /// Unreadable parts are omitted with a warning and determine the exit code. Any failure leaves
    /// the text file unchanged.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let file = self.destination(context.console)?;
        let (mut exposition, status) = match self.collect(context).await {
            Ok((exposition, status)) => (exposition, Ok(status)),
            Err(error) => (Exposition::of(FAMILIES), Err(error)),
        };
        let up = matches!(status, Ok(ExitStatus::Ok));
        let mut liveness = Exposition::of(FAMILIES);
        liveness.count(
            "whizbang_up",
            &[("database", &context.settings.target.database.value)],
            up.into(),
        );
        exposition.append(&liveness);

        // Keep the old file. Its age reveals the problem, whereas missing metrics would go
        // unnoticed.
        if file.is_none() || up {
            write(context.console, file, &exposition)?;
        }

        status
    }

    /// One database must not silence the others, so the file is always written, and `whizbang_up`
    /// tells who is missing.
    pub fn run_fleet(self, fleet: &mut Fleet<'_>) -> Result<ExitStatus> {
        let file = self.destination(fleet.console)?;
        let answers = fleet.ask(async |context| {
            partial_reads::choose(context, false)?;
            let collected = self.collect(context).await;
            partial_reads::warn(context);
            collected
        });

        let mut all = Exposition::of(FAMILIES);
        let mut status = ExitStatus::Ok;
        for Answer {
            profile,
            value: (exposition, own),
        } in answers
        {
            all.append(&exposition);
            all.count(
                "whizbang_up",
                &[("profile", &profile)],
                (own == ExitStatus::Ok).into(),
            );

            if own != ExitStatus::Ok {
                status = ExitStatus::Partial;
            }
        }

        fleet
            .failures()
            .for_each(|(profile, _)| all.count("whizbang_up", &[("profile", profile)], 0));
        write(fleet.console, file, &all)?;
        Ok(status)
    }

    /// Opens the file, if there is one, so that it is known to be writable before any database is
    /// asked.
    fn destination(&self, console: &mut Console) -> Result<Option<Destination>> {
        if console.layout().format != Format::Table {
            return Err(
                Error::usage("metrics are always printed in Prometheus format")
                    .hint("remove `--output`"),
            );
        }

        let file = self
            .textfile
            .as_deref()
            .map(|path| Destination::create(path, true))
            .transpose()?;

        if self
            .textfile
            .as_ref()
            .is_some_and(|path| path.extension().is_none_or(|end| end != "prom"))
        {
            console.warn("the textfile collector only reads files ending in .prom");
        }

        Ok(file)
    }

    async fn collect(&self, context: &mut Context<'_>) -> Result<(Exposition, ExitStatus)> {
        let mut services = Vec::new();
        let options = CheckOptions::of(context, self.min_attempts);
        for vitals in Vitals::fetch(&mut context.store, &options).await? {
            services.push(self.fetch(&mut context.store, vitals).await);
        }

        // Two databases may each have a service of the same name.
        let mut labels = Vec::from_iter(context.fleet_member().map(|profile| ("profile", profile)));
        labels.push(("database", &context.settings.target.database.value));
        let mut exposition = Exposition::of(FAMILIES).labelled(&labels);
        let partial_view = context.store.has_partial_view();
        services
            .iter()
            .for_each(|metrics| metrics.expose(&mut exposition, partial_view));
        exposition.comments.extend(partial_reads::warning(context));

        for error in services.iter().flat_map(|metrics| &metrics.vitals.errors) {
            context.console.warn(&format!(
                "some metrics were omitted: {}",
                error.with_causes()
            ));
        }

        Ok((
            exposition,
            Vitals::status(services.iter().map(|metrics| &metrics.vitals)),
        ))
    }

    /// Fetches the data that only `metrics` reports.
    async fn fetch(&self, store: &mut Store, mut vitals: Vitals) -> ServiceMetrics {
        let mut types = None;
        if vitals.dead_letters.is_some() {
            types = vitals.ask(store, async |tx| self.types(tx).await).await;
        }

        let operations = vitals
            .ask(store, async |tx| activity::operations(tx).await)
            .await
            .flatten();
        let checks = vitals
            .ask(store, async |tx| findings::last_checks(tx).await)
            .await
            .unwrap_or_default();

        ServiceMetrics {
            vitals,
            types,
            operations,
            checks,
        }
    }

    async fn types(&self, tx: &mut ReadTx<'_>) -> Result<(Vec<(String, i64)>, i64)> {
        let mut named = Vec::new();
        let mut total = 0;
        let statuses = unrecovered(tx.capabilities().recovery());
        let filter = DeadLetterFilter {
            statuses,
            ..DeadLetterFilter::default()
        };

        // The total comes with each row, so at least one row is needed.
        let limit = Some(self.types.max(1));
        counts::count(tx, &filter, CountBy::Type, limit, |counted| {
            total = counted.total;
            // A type that is literally named "other" joins the catch-all label.
            let key = counted.key.filter(|key| key != OTHER);
            named.extend(key.map(|key| (key, counted.count)));
        })
        .await?;

        named.truncate(usize::try_from(self.types).unwrap_or(usize::MAX));
        Ok((named, total))
    }
}

fn write(console: &mut Console, file: Option<Destination>, exposition: &Exposition) -> Result<()> {
    let Some(mut file) = file else {
        return console.print(&exposition.text());
    };
    file.readable_by_all()?;
    file.write(&exposition.text())?;
    file.finish()
}

impl ServiceMetrics {
    fn expose(&self, out: &mut Exposition, partial_view: bool) {
        let vitals = &self.vitals;
        let service = ("service", vitals.service.as_str());
        if let Some(micros) = vitals.now.unix_micros() {
            out.add(
                "whizbang_collected_timestamp_seconds",
                &[service],
                micros.div_euclid(1_000_000) as f64,
            );
        }

        for table in WorkTable::ALL {
            self.expose_table(out, table);
        }

        for finding in &vitals.findings {
            let state = match finding.state {
                State::Ok => 0,
                State::Warning => 1,
                State::Critical => 2,
                State::Unknown => 3,
            };

            out.count(
                "whizbang_check_state",
                &[service, ("check", finding.name)],
                state,
            );

            let acknowledged = finding.acknowledged.is_some().into();
            out.count(
                "whizbang_check_acknowledged",
                &[service, ("check", finding.name)],
                acknowledged,
            );

            for measured in &finding.measured {
                if let Some(value) = measured.value.number().filter(|_| !finding.partial) {
                    let labels = [
                        service,
                        ("check", finding.name),
                        ("measure", measured.label.as_str()),
                    ];
                    out.add("whizbang_check_value", &labels, value);
                }
            }
        }

        if partial_view || !vitals.parts.is_empty() {
            out.count("whizbang_partial", &[service], 1);
        }

        if let Some(totals) = &vitals.dead_letters {
            let counts = totals.by_status();
            for status in STATUSES {
                let count = counts
                    .iter()
                    .find(|one| one.status == status)
                    .map_or(0, |one| one.count);

                out.count(
                    "whizbang_dead_letters",
                    &[service, ("status", &status.to_string())],
                    count,
                );
            }

            for (reason, count) in bounded_reasons(&totals.unrecovered_by_reason()) {
                let labels = [service, ("reason", reason.as_str())];
                out.count(
                    "whizbang_unrecovered_dead_letters_by_reason",
                    &labels,
                    count,
                );
            }
        }

        if let Some((named, total)) = &self.types {
            for (name, count) in named {
                out.count(
                    "whizbang_unrecovered_dead_letters_by_type",
                    &[service, ("type", name)],
                    *count,
                );
            }

            let other = total - named.iter().map(|(_, count)| count).sum::<i64>();
            out.count(
                "whizbang_unrecovered_dead_letters_by_type",
                &[service, ("type", OTHER)],
                other,
            );
        }

        if let Some((live, gone)) = vitals.instances() {
            out.count("whizbang_instances", &[service, ("state", "live")], live);
            out.count("whizbang_instances", &[service, ("state", "gone")], gone);
        }

        if let Some(latest) = self
            .checks
            .iter()
            .filter_map(|one| one.checked_at.unix_micros())
            .max()
        {
            let (critical, open) = self.checks.iter().fold((0, 0), |(critical, open), one| {
                (critical + one.critical, open + one.open)
            });
            out.count(
                "whizbang_open_findings",
                &[service, ("severity", "critical")],
                critical,
            );
            out.count(
                "whizbang_open_findings",
                &[service, ("severity", "warning")],
                open - critical,
            );
            let name = "whizbang_invariants_checked_timestamp_seconds";

            out.add(name, &[service], latest.div_euclid(1_000_000) as f64);
        }

        if let Some(operations) = &self.operations {
            expose_operations(out, service, operations);
        }
    }

    fn expose_table(&self, out: &mut Exposition, table: WorkTable) {
        let vitals = &self.vitals;
        let labels = [
            ("service", vitals.service.as_str()),
            ("table", table.name()),
        ];

        if let Some(states) = vitals.table(table) {
            for (state, name) in STATES {
                // Only the outbox has rows that wait for the coalesce worker.
                if state != WorkState::Coalescing || table == WorkTable::Outbox {
                    let rows = vitals.rows(table, state).unwrap_or_default();
                    out.count(
                        "whizbang_work_rows",
                        &[labels[0], labels[1], ("state", name)],
                        rows,
                    );
                }
            }

            out.count("whizbang_failed_work_rows", &labels, states.failed);
            out.count("whizbang_poison_candidates", &labels, states.poison);
            if let Some(age) = age(vitals.now, vitals.oldest_waiting(table)) {
                out.add("whizbang_oldest_waiting_row_age_seconds", &labels, age);
            }
        }

        // Omit counts that are incomplete.
        let survey = vitals
            .streams
            .as_ref()
            .and_then(|streams| streams.surveys.get(&table));

        if let Some(survey) = survey.filter(|survey| !survey.partial) {
            if table != WorkTable::Inbox {
                out.count("whizbang_blocked_streams", &labels, survey.blocked);
            }
            out.count("whizbang_stalled_streams", &labels, survey.stalled);
        }
    }
}

/// The age in seconds: 0 if nothing waits, `None` if the time is -infinity.
fn age(now: Instant, oldest: Option<Instant>) -> Option<f64> {
    match oldest {
        None => Some(0.0),
        Some(oldest) if oldest >= now => Some(0.0),
        Some(oldest) => now.since(oldest).map(|age| age.as_secs_f64()),
    }
}

/// The known reasons by name, and the sum of all others.
fn bounded_reasons(reasons: &[(FailureReason, i64)]) -> BTreeMap<String, i64> {
    let mut named = BTreeMap::new();
    for (reason, count) in reasons {
        let name = reason.to_string();
        let known = FailureReason::names().any(|known| known == name);
        *named
            .entry(if known { name } else { OTHER.to_owned() })
            .or_default() += count;
    }
    named
}

fn expose_operations(
    out: &mut Exposition,
    service: (&'static str, &str),
    operations: &[OperationCount],
) {
    let known = |action: &str| {
        Action::ALL
            .iter()
            .map(|known| known.name())
            .find(|known| *known == action)
    };

    let mut open = 0;
    let mut ended: BTreeMap<(&str, &str), i64> = BTreeMap::new();
    let mut items: BTreeMap<(&str, &str), i64> = BTreeMap::new();

    // Prometheus sees no increase in a counter that first appears with a value above 0.
    for action in Action::ALL
        .iter()
        .map(|action| action.name())
        .chain([OTHER])
    {
        ended.extend(ENDED.map(|state| ((action, state), 0)));
        items.extend(RESULTS.map(|result| ((action, result), 0)));
    }

    for one in operations {
        let action = known(&one.action).unwrap_or(OTHER);
        match ENDED.iter().find(|state| **state == one.state) {
            None => open += one.operations,
            Some(state) => {
                *ended.entry((action, state)).or_default() += one.operations;
                for (result, count) in RESULTS.into_iter().zip([one.done, one.skipped, one.failed])
                {
                    *items.entry((action, result)).or_default() += count;
                }
            }
        }
    }

    out.count("whizbang_open_operations", &[service], open);
    for ((action, state), count) in ended {
        out.count(
            "whizbang_operations_total",
            &[service, ("action", action), ("state", state)],
            count,
        );
    }

    for ((action, result), count) in items {
        out.count(
            "whizbang_operation_items_total",
            &[service, ("action", action), ("result", result)],
            count,
        );
    }
}

/// The names of all metrics, for checking texts that refer to them.
pub fn names() -> impl Iterator<Item = &'static str> {
    FAMILIES.iter().map(|family| family.name)
}

/// Stands for every value that has no label of its own.
const OTHER: &str = "other";

const ENDED: [&str; 4] = ["settled", "refused", "failed", "cancelled"];

const RESULTS: [&str; 3] = ["done", "skipped", "failed"];

const STATUSES: [RecoveryStatus; 5] = [
    RecoveryStatus::PENDING,
    RecoveryStatus::RECOVERING,
    RecoveryStatus::HELD,
    RecoveryStatus::RECOVERED,
    RecoveryStatus::GIVEN_UP,
];

const STATES: [(WorkState, &str); 6] = [
    (WorkState::Waiting, "waiting"),
    (WorkState::Leased, "leased"),
    (WorkState::Retrying, "retrying"),
    (WorkState::Scheduled, "scheduled"),
    (WorkState::Parked, "parked"),
    (WorkState::Coalescing, "coalescing"),
];

/// All metrics, in output order.
static FAMILIES: &[Family] = &[
    Family::gauge(
        "whizbang_partial",
        "With --quick or --partial-view: 1 if the service's counts are lower bounds.",
    ),
    Family::gauge(
        "whizbang_up",
        "1 if the database was read completely, otherwise 0.",
    ),
    Family::gauge(
        "whizbang_collected_timestamp_seconds",
        "When the metrics were collected, by the database server's clock.",
    ),
    Family::gauge(
        "whizbang_check_state",
        "State of each `whizbang check` check with its default thresholds: 0 ok, 1 warning, 2 \
         critical, 3 unknown.",
    ),
    Family::gauge(
        "whizbang_check_acknowledged",
        "1 while an acknowledgement silences the check, else 0.",
    ),
    Family::gauge(
        "whizbang_check_value",
        "Value measured by each check, with the same name and unit as in `whizbang check`.",
    ),
    Family::gauge(
        "whizbang_work_rows",
        "Unprocessed rows by work table and state.",
    ),
    Family::gauge(
        "whizbang_failed_work_rows",
        "Unprocessed rows with the Failed bit set.",
    ),
    Family::gauge(
        "whizbang_poison_candidates",
        "Unprocessed rows that have reached the attempt threshold.",
    ),
    Family::gauge(
        "whizbang_oldest_waiting_row_age_seconds",
        "Age of the oldest claimable row, based on row state alone; 0 if there is none.",
    ),
    Family::gauge(
        "whizbang_blocked_streams",
        "Stream heads that block later rows; omitted if the scan was incomplete.",
    ),
    Family::gauge(
        "whizbang_stalled_streams",
        "Stream heads that are stuck until someone intervenes; omitted if the scan was incomplete.",
    ),
    Family::gauge("whizbang_dead_letters", "Dead letters by status."),
    Family::gauge(
        "whizbang_unrecovered_dead_letters_by_reason",
        "Dead letters that are neither recovered nor given up, by failure reason.",
    ),
    Family::gauge(
        "whizbang_unrecovered_dead_letters_by_type",
        "Dead letters that are neither recovered nor given up, by message type; less frequent \
         types are grouped as other.",
    ),
    Family::gauge(
        "whizbang_instances",
        "Registered service instances, live or gone.",
    ),
    Family::gauge(
        "whizbang_open_findings",
        "Unresolved invariant violations as of the latest checks.",
    ),
    Family::gauge(
        "whizbang_invariants_checked_timestamp_seconds",
        "When an invariant was last checked.",
    ),
    Family::gauge(
        "whizbang_open_operations",
        "Operations that are planned or in progress.",
    ),
    Family::counter("whizbang_operations_total", "Operations that have ended."),
    Family::counter(
        "whizbang_operation_items_total",
        "Items in ended operations, by result.",
    ),
];
