//! The checks that `doctor` runs for each service.

use std::collections::BTreeSet;
use std::time::Duration;

use super::finding::{DoctorFinding, recover_from_error};
use super::{
    attempts, bloat, grants, health, holds, publications, recovery, release, roles, visibility,
};
use crate::base::text::counted;
use crate::domain::diagnosis::{InstanceFacts, ServiceCircumstances};
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::{erasure, requests};
use crate::store::service::health::doctor::{
    self, InconsistentRows, IndexReport, REQUIRED_FUNCTIONS, ServiceFunction, TwinDeadLetters,
};
use crate::store::service::health::instances;
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::schema::privileges::{self, ConfiguredSql};
use crate::store::service::streams::{self, BlockedFilter};
use crate::store::{ReadTx, Store};

/// The timeout for a search without an index.
const SCAN_TIMEOUT: Duration = Duration::from_secs(2);

/// Checks a service, using a separate transaction for each check.
pub async fn check(context: &mut Context<'_>, service: &str) -> Result<Vec<DoctorFinding>> {
    let settings = &context.settings;
    let configured = privileges::configured_sql(
        &settings.sagas.or_default().value,
        &settings.invariants.or_default().value,
    );

    let mut checker = ServiceChecker {
        store: &mut context.store,
        service,
        findings: Vec::new(),
    };
    // Every other check would fail with the same error.
    if let Err(error) = checker.read(async |_| Ok(())).await
        && error.status() == ExitStatus::Schema
    {
        let finding = DoctorFinding::problem(release::CHECK, error.message_with_causes());
        return Ok(vec![finding.with_remedies(error.hints())]);
    }

    checker.check_version().await?;
    checker.check_setup(&configured).await?;
    checker.check_roles().await?;
    checker.check_processing().await?;
    checker.check_rows().await?;
    Ok(checker.findings)
}

/// Collects the findings about one service.
struct ServiceChecker<'a> {
    store: &'a mut Store,
    service: &'a str,
    findings: Vec<DoctorFinding>,
}

impl ServiceChecker<'_> {
    async fn read<T>(&mut self, read: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>) -> Result<T> {
        self.store.read_service(self.service, read).await
    }

    fn add(&mut self, check: &'static str, result: Result<Vec<DoctorFinding>>) -> Result<()> {
        self.findings.extend(recover_from_error(check, result)?);
        Ok(())
    }

    async fn run(
        &mut self,
        check: &'static str,
        read: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<Vec<DoctorFinding>>,
    ) -> Result<()> {
        let result = self.read(read).await;
        self.add(check, result)
    }

    async fn check_version(&mut self) -> Result<()> {
        let findings = release::check(self.store, self.service).await;
        self.add(release::CHECK, findings)
    }

    async fn check_setup(&mut self, configured: &[ConfiguredSql<'_>]) -> Result<()> {
        self.run("row-security", visibility::check_row_security)
            .await?;
        self.run("encoding", async |tx| {
            visibility::check_encoding(tx, SCAN_TIMEOUT).await
        })
        .await?;
        self.run("functions", async |tx| {
            if let Some(owner) = doctor::find_function_owner(tx).await? {
                return Ok(vec![foreign_functions_finding(&owner)]);
            }
            Ok(function_findings(&doctor::fetch_functions(tx).await?))
        })
        .await?;
        self.run(release::PARKS_CHECK, release::check_parks).await?;
        self.run(holds::CHECK, holds::check).await?;
        self.run(publications::CHECK, publications::check).await?;
        self.run("privileges", async |tx| grants::check(tx, configured).await)
            .await?;
        self.run("indexes", async |tx| {
            Ok(index_findings(&doctor::check_indexes(tx).await?))
        })
        .await
    }

    /// Lists who can do what. This also works for a DBA who may not use the service's schema.
    async fn check_roles(&mut self) -> Result<()> {
        let service = self.service;
        let findings = self
            .store
            .read_without_service(async |tx| {
                if !tx
                    .capabilities()
                    .services
                    .iter()
                    .any(|name| name == service)
                {
                    return Ok(Vec::new());
                }
                roles::check(tx, service).await
            })
            .await;
        self.add("writers", findings)
    }

    async fn check_processing(&mut self) -> Result<()> {
        self.run("inbox-claims", check_delays).await?;

        let instances = self.read(instances::list).await;
        let is_standby = self.store.is_on_standby();
        self.add(
            "instances",
            instances.map(|instances| vec![instances_finding(&instances, is_standby)]),
        )?;

        self.run("health", health::check).await?;
        self.run(bloat::CHECK, bloat::check).await?;
        self.run("runner", check_runner).await
    }

    async fn check_rows(&mut self) -> Result<()> {
        let service = self.service;

        self.run("twin-dead-letters", async |tx| {
            Ok(doctor::count_twins(tx)
                .await?
                .iter()
                .map(duplicates_finding)
                .collect())
        })
        .await?;
        self.run("purged-streams", check_purged_streams).await?;
        self.run(recovery::CHECK, recovery::check).await?;
        self.run(attempts::CHECK, attempts::check).await?;
        self.run("outbox-position", async |tx| {
            let rows = doctor::find_unplaced_outbox_rows(tx).await?;
            Ok(rows.iter().map(missing_position_finding).collect())
        })
        .await?;
        self.run("inbox-state", async |tx| {
            let rows = doctor::find_stateless_inbox_rows(tx).await?;
            Ok(rows
                .iter()
                .map(|rows| missing_state_finding(rows, service))
                .collect())
        })
        .await
    }
}

async fn check_delays(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let mut circumstances = streams::fetch_circumstances(tx).await?;
    if partial_reads::row_limit(tx, TablePart::Outbox).is_some() {
        let gap = "the outbox is too large to check quickly for messages that are overdue for \
                   grouping. Use `--thorough`";
        return Ok(delay_findings(&circumstances, tx.capabilities(), Some(gap)));
    }

    let outbox_filter = BlockedFilter {
        tables: vec![WorkTable::Outbox],
        scan_limit: Some(SCAN_TIMEOUT),
        ..BlockedFilter::default()
    };
    // Only the summary is needed, not the lanes themselves.
    let lane_limit = 0;
    let blocked =
        streams::find_blocked(tx, &outbox_filter, None, &circumstances, lane_limit).await?;
    circumstances.overdue_for_grouping = blocked.overdue_for_grouping;

    let gap = blocked.gaps.first().map(String::as_str);
    Ok(delay_findings(&circumstances, tx.capabilities(), gap))
}

/// Checks that a runner is alive, if one has ever registered or this role depends on one.
async fn check_runner(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let runners = requests::fetch_runner_summary(tx).await?;
    if runners.seen_at.is_none() && !tx.capabilities().is_requester {
        return Ok(Vec::new());
    }

    let text = runners.describe(tx.now());
    let finding = match (runners.alive, &runners.problem) {
        (0, Some(_)) => DoctorFinding::warning("runner", text).with_remedy(
            "fix that on the runner's host. Until then, requesters can't make changes",
        ),
        (0, None) => DoctorFinding::warning("runner", text)
            .with_remedy("start the runner. Until then, requesters can't make changes"),
        _ => DoctorFinding::ok("runner", text),
    };
    Ok(vec![finding])
}

fn foreign_functions_finding(owner: &str) -> DoctorFinding {
    let text = format!(
        "the functions belong to the schema {owner} and work on its tables, as after a schema is \
         renamed"
    );
    DoctorFinding::problem("functions", text).with_remedy(format!(
        "only read this schema, or restore it into another database under the name {owner}"
    ))
}

fn function_findings(functions: &[ServiceFunction]) -> Vec<DoctorFinding> {
    let mut findings = Vec::new();
    let present: BTreeSet<&str> = functions
        .iter()
        .map(|function| function.name.as_str())
        .collect();
    let missing: Vec<&str> = REQUIRED_FUNCTIONS
        .into_iter()
        .filter(|name| !present.contains(name))
        .collect();

    if !missing.is_empty() {
        let text = format!("missing service functions: {}", missing.join(", "));
        findings.push(
            DoctorFinding::problem("functions", text)
                .with_remedy("start the service once to create its functions"),
        );
    }

    for function in functions
        .iter()
        .filter(|function| function.overloads.len() > 1)
    {
        let ServiceFunction { name, overloads } = function;
        let text = format!(
            "{name} has {} overloads but should have only one, so calls may fail",
            overloads.len()
        );
        let statements = overloads
            .iter()
            .map(|arguments| format!("DROP FUNCTION {name}({arguments});"));
        findings.push(
            DoctorFinding::problem("functions", text)
                .with_remedy("drop the overloads that the service's library doesn't define:")
                .with_code(statements),
        );
    }

    if findings.is_empty() {
        findings.push(DoctorFinding::ok(
            "functions",
            "the service's functions are present, with no duplicates",
        ));
    }

    findings
}

fn index_findings(indexes: &IndexReport) -> Vec<DoctorFinding> {
    let mut findings = Vec::new();
    for (wanted, relation) in &indexes.missing {
        let text = format!(
            "an index on {relation} would speed up {}",
            wanted.affected_commands
        );
        findings.push(
            DoctorFinding::note("indexes", text).with_code([wanted.create_statement(relation)]),
        );
    }

    for name in &indexes.invalid {
        let (text, verb) = if is_reindex_leftover(name) {
            ("was left behind by an interrupted REINDEX", "DROP")
        } else {
            ("is invalid because its build failed", "REINDEX")
        };
        findings.push(
            DoctorFinding::warning("indexes", format!("index {name} {text}"))
                .with_code([format!("{verb} INDEX CONCURRENTLY {name};")]),
        );
    }

    if findings.is_empty() {
        findings.push(DoctorFinding::ok("indexes", "no indexes are missing"));
    }

    findings
}

/// Returns whether `name` is a temporary index of `REINDEX CONCURRENTLY`, such as `idx_ccnew` or
/// `idx_ccold1`.
fn is_reindex_leftover(name: &str) -> bool {
    let name = name
        .trim_end_matches('"')
        .trim_end_matches(|c: char| c.is_ascii_digit());
    name.ends_with("_ccnew") || name.ends_with("_ccold")
}

fn instances_finding(instances: &[InstanceFacts], is_standby: bool) -> DoctorFinding {
    let live_count = instances.iter().filter(|instance| instance.live).count();
    let gone_count = instances.len() - live_count;
    if is_standby && gone_count > 0 {
        let text = format!(
            "some instances are unknown ({live_count} live, {gone_count} unknown), because a \
             standby can't see the primary's sessions and locks"
        );
        return DoctorFinding::note("instances", text).with_remedy("connect to the primary");
    }

    let text = format!("{live_count} live, {gone_count} gone");
    if live_count > 0 {
        return DoctorFinding::ok("instances", text);
    }

    DoctorFinding::warning(
        "instances",
        format!("no instance is processing waiting messages ({text})"),
    )
    .with_remedy(
        "start the service. If it is already running, check its logs to see why heartbeats are \
         missing",
    )
}

/// Reports dead letters that exist both in the service's schema and in `public`.
fn duplicates_finding(twins: &TwinDeadLetters) -> DoctorFinding {
    let TwinDeadLetters {
        twins,
        unrecovered_in_public,
    } = twins;

    if *twins == 0 {
        return DoctorFinding::ok(
            "twin-dead-letters",
            "no dead letters are duplicated in the public schema",
        );
    }

    let text = format!(
        "{} duplicated in the public schema ({unrecovered_in_public} unrecovered there)",
        counted(*twins, "dead letter is", "dead letters are")
    );

    DoctorFinding::warning("twin-dead-letters", text)
        .with_remedy("replay from the service's schema only. No service reads the copies in public")
        .with_remedy(
            "ask the service's team to delete the copies in public once all services have migrated",
        )
}

/// Checks for data that remains from streams that the service has purged.
async fn check_purged_streams(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    const CHECK: &str = "purged-streams";

    if !erasure::can_find_purged_streams(tx) {
        return Ok(Vec::new());
    }

    let streams = erasure::count_leftovers(tx, None).await?;
    if streams.is_empty() {
        return Ok(vec![DoctorFinding::ok(
            CHECK,
            "no data remains from purged streams",
        )]);
    }

    let dead_letters = streams.iter().map(|it| it.dead_letters + it.old_copies);
    let dead_letters: i64 = dead_letters.sum();
    let saved_rows: i64 = streams.iter().map(|stream| stream.saved_rows).sum();
    let text = format!(
        "{} {} and {} in the audit log",
        counted(
            streams.len(),
            "purged stream still has",
            "purged streams still have"
        ),
        counted(dead_letters, "dead letter", "dead letters"),
        counted(saved_rows, "saved row", "saved rows"),
    );

    let erase = command!("stream erase --all").for_service(tx.capabilities().service.as_str());
    let finding = DoctorFinding::warning(CHECK, text)
        .with_remedy(
            "delete them, because they contain payloads and the service may recover the dead \
             letters:",
        )
        .with_code([erase.line()]);

    Ok(vec![finding])
}

/// Reports outbox messages that have no position.
fn missing_position_finding(rows: &InconsistentRows) -> DoctorFinding {
    const CHECK: &str = "outbox-position";

    if rows.count == 0 {
        return DoctorFinding::ok(CHECK, "every waiting outbox message has a position");
    }

    let subject = counted(
        rows.count,
        "waiting outbox message has",
        "waiting outbox messages have",
    );
    let ids: Vec<String> = rows.earliest.iter().map(ToString::to_string).collect();
    let text = format!(
        "{subject} no position and may be published twice: {}",
        ids.join(", ")
    );
    DoctorFinding::problem(CHECK, text).with_remedy(
        "find out what inserted them. A row is assigned a position when the INSERT omits that \
         column",
    )
}

/// Reports the service-wide causes of delay that apply to this schema.
///
/// `gap` describes what could not be searched in the outbox.
fn delay_findings(
    circumstances: &ServiceCircumstances,
    capabilities: &Capabilities,
    gap: Option<&str>,
) -> Vec<DoctorFinding> {
    let mut findings = Vec::new();

    if circumstances.rules.skips_streamless_rows {
        const CHECK: &str = "inbox-claims";
        findings.push(
            match circumstances.starved_inbox_note(Some(&capabilities.service)) {
                Some(cause) => DoctorFinding::problem(CHECK, cause),
                None => DoctorFinding::ok(CHECK, "no message is blocking the rest of the inbox"),
            },
        );
    }

    if capabilities.holds_messages_for_sequence() {
        const CHECK: &str = "outbox-sequence";
        findings.push(match circumstances.unstamped_events_note() {
            Some(cause) => DoctorFinding::warning(CHECK, cause),
            None => DoctorFinding::ok(
                CHECK,
                "no outbox message is waiting for its event's commit sequence",
            ),
        });
    }

    if capabilities.groups_messages() {
        const CHECK: &str = "outbox-grouping";
        findings.push(match (circumstances.late_grouping_note(), gap) {
            (Some(cause), _) => DoctorFinding::warning(CHECK, cause),
            (None, Some(gap)) => DoctorFinding::note(CHECK, gap),
            (None, None) => DoctorFinding::ok(CHECK, "no outbox message is overdue for grouping"),
        });
    }

    if !circumstances.partitions.is_empty() {
        findings.push(match circumstances.orphaned_partitions_note() {
            Some(cause) => DoctorFinding::problem("partition-owners", cause),
            None => DoctorFinding::ok("partition-owners", "every partition has a live owner"),
        });
    }
    for cause in circumstances.overdue_handover_notes() {
        findings.push(DoctorFinding::problem("partition-owners", cause));
    }

    findings
}

/// Reports inbox messages that have no state row. The suggested command includes their ids,
/// because no list command shows these messages.
fn missing_state_finding(inconsistent: &InconsistentRows, service: &str) -> DoctorFinding {
    let InconsistentRows { count, earliest } = inconsistent;
    let ids: Vec<String> = earliest.iter().map(ToString::to_string).collect();
    let subject = match count {
        0 => {
            return DoctorFinding::ok(
                "inbox-state",
                "every inbox message has a row in wh_inbox_state",
            );
        }
        1 => "1 inbox message has".to_owned(),
        count => format!("{count} inbox messages have"),
    };

    let list_intro = if *count > ids.len() as i64 {
        "starting with"
    } else {
        "namely"
    };

    DoctorFinding::problem(
        "inbox-state",
        format!(
            "{subject} no row in wh_inbox_state and can never run, {list_intro} {}",
            ids.join(", ")
        ),
    )
    .with_remedy("create the missing rows so that the messages can run:")
    .with_code([command!("retry {}", ids.join(" "))
        .for_service(service)
        .line()])
}
