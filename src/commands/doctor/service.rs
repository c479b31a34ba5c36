//! Checks of one service.

use std::collections::BTreeSet;
use std::time::Duration;

use super::finding::{DoctorFinding, DoctorStatus, isolated};
use super::{grants, health, visibility};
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
use crate::store::service::messages::rerun::PURGE_MARKERS;
use crate::store::service::partial_reads::{self, TablePart};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::schema::privileges::{self, ConfiguredSql};
use crate::store::service::streams::{self, BlockedFilter};
use crate::store::{ReadTx, Store};

/// The timeout for a search without an index.
const SCAN_LIMIT: Duration = Duration::from_secs(2);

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
    checker.check_version().await?;
    checker.check_setup(&configured).await?;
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
        self.findings.extend(isolated(check, result)?);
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

    /// Checks the era of the schema, and tries out its functions if it has unknown objects.
    async fn check_version(&mut self) -> Result<()> {
        let capabilities = self.read(async |tx| Ok(tx.capabilities().clone())).await;
        let unknown = match &capabilities {
            Ok(capabilities) => capabilities.unknown.join(", "),
            Err(_) => String::new(),
        };
        self.add(
            "era",
            capabilities.map(|capabilities| vec![era(&capabilities)]),
        )?;

        if !unknown.is_empty() {
            let trial = self.store.run_trial(self.service).await;
            let finding = unknown_schema(&unknown, trial);
            self.add("unknown-schema", finding.map(|finding| vec![finding]))?;
        }
        Ok(())
    }

    async fn check_setup(&mut self, configured: &[ConfiguredSql<'_>]) -> Result<()> {
        let has_dead_letters = self
            .read(async |tx| Ok(tx.capabilities().dead_letters()))
            .await
            .unwrap_or_default();

        self.run("row-security", visibility::row_security).await?;
        self.run("encoding", async |tx| {
            visibility::encoding(tx, SCAN_LIMIT).await
        })
        .await?;
        self.run("functions", async |tx| {
            Ok(functions(&doctor::functions(tx).await?, has_dead_letters))
        })
        .await?;
        self.run("privileges", async |tx| grants::check(tx, configured).await)
            .await?;
        self.run("indexes", async |tx| {
            Ok(indexes(&doctor::indexes(tx).await?))
        })
        .await
    }

    async fn check_processing(&mut self) -> Result<()> {
        self.run("inbox-claims", delays).await?;

        let instances = self.read(instances::list).await;
        let is_standby = self.store.is_on_standby();
        self.add(
            "instances",
            instances.map(|instances| vec![live_instances(&instances, is_standby)]),
        )?;

        self.run("health", health::check).await?;
        self.run("runner", runner).await
    }

    async fn check_rows(&mut self) -> Result<()> {
        let service = self.service;

        self.run("twin-dead-letters", async |tx| {
            Ok(doctor::twins(tx).await?.iter().map(twins).collect())
        })
        .await?;
        self.run("purged-streams", purged_streams).await?;
        self.run("outbox-position", async |tx| {
            let rows = doctor::unplaced_outbox_rows(tx).await?;
            Ok(rows.iter().map(unplaced).collect())
        })
        .await?;
        self.run("inbox-state", async |tx| {
            let rows = doctor::stateless_inbox_rows(tx).await?;
            Ok(rows.iter().map(|rows| stateless(rows, service)).collect())
        })
        .await
    }
}

async fn delays(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let mut circumstances = streams::circumstances(tx).await?;
    if partial_reads::bound(tx, TablePart::Outbox).is_some() {
        let gap = "the outbox is too large to check quickly for messages that are overdue for \
                   grouping; use `--thorough`";
        return Ok(delay_findings(&circumstances, tx.capabilities(), Some(gap)));
    }

    let outbox = BlockedFilter {
        tables: vec![WorkTable::Outbox],
        scan_limit: Some(SCAN_LIMIT),
        ..BlockedFilter::default()
    };
    let blocked = streams::blocked(tx, &outbox, None, &circumstances, 0).await?;
    circumstances.grouped = blocked.grouped;

    let gap = blocked.gaps.first().map(String::as_str);
    Ok(delay_findings(&circumstances, tx.capabilities(), gap))
}

/// Reports nothing unless a runner has registered, or this role depends on one.
async fn runner(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let runners = requests::runners(tx).await?;
    if runners.seen_at.is_none() && !tx.capabilities().is_requester {
        return Ok(Vec::new());
    }

    let text = runners.sentence(tx.now());
    let finding = match runners.alive {
        0 => DoctorFinding::warning("runner", text)
            .remedy("start the runner; until then, requesters can't make changes"),
        _ => DoctorFinding::ok("runner", text),
    };
    Ok(vec![finding])
}

fn era(capabilities: &Capabilities) -> DoctorFinding {
    let era = capabilities.era();
    let dead_letters = if !capabilities.dead_letters() {
        "no dead-letter support"
    } else if capabilities.dead_letters_in_public {
        "dead letters in public, shared by all services"
    } else {
        "dead letters in the service's schema"
    };
    let inbox = if capabilities.split_inbox() {
        "inbox split across two tables"
    } else {
        "inbox in one table"
    };

    let text = format!("era {era}: {dead_letters}, {inbox}");
    if capabilities.dead_letters() {
        return DoctorFinding::ok("era", text);
    }

    DoctorFinding::warning("era", text).remedy(
        "upgrade the service's Whizbang library to June 2026 or later; until then, failing \
         messages are retried indefinitely",
    )
}

/// Reports unknown objects. `trial` has what went wrong when the service's functions were tried
/// out, if anything.
fn unknown_schema(unknown: &str, trial: Result<Option<String>>) -> Result<DoctorFinding> {
    let finding = |status, trial: &str| {
        DoctorFinding::new(
            status,
            "unknown-schema",
            format!("this version of whizbang doesn't recognize {unknown}; {trial}"),
        )
    };

    let finding = match trial {
        Ok(None) => finding(
            DoctorStatus::Warning,
            "the service's functions still work as expected",
        ),
        Ok(Some(failure)) => finding(DoctorStatus::Problem, &format!("in a test run, {failure}"))
            .remedy("changes are refused unless you use `--allow-unknown-schema`"),
        Err(error) if error.status() == ExitStatus::Forbidden => finding(
            DoctorStatus::Warning,
            "a read-only session can't test the service's functions",
        ),
        Err(error) => return Err(error),
    };

    Ok(finding.remedy("a newer version of whizbang may support this schema"))
}

fn functions(functions: &[ServiceFunction], has_dead_letters: bool) -> Vec<DoctorFinding> {
    let mut findings = Vec::new();
    let present: BTreeSet<&str> = functions
        .iter()
        .map(|function| function.name.as_str())
        .collect();
    let missing: Vec<&str> = REQUIRED_FUNCTIONS
        .into_iter()
        .filter(|name| !present.contains(name))
        .collect();

    if has_dead_letters && !missing.is_empty() {
        let text = format!("missing service functions: {}", missing.join(", "));
        findings.push(
            DoctorFinding::problem("functions", text)
                .remedy("start the service once to create its functions"),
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
                .remedy("drop the overloads that the service's library doesn't define:")
                .remedies(statements),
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

fn indexes(indexes: &IndexReport) -> Vec<DoctorFinding> {
    let mut findings = Vec::new();
    for (wanted, relation) in &indexes.missing {
        let text = format!("{relation} has no index for: {}", wanted.commands);
        findings.push(DoctorFinding::note("indexes", text).remedy(wanted.statement(relation)));
    }

    for name in &indexes.invalid {
        let (text, verb) = if is_reindex_leftover(name) {
            ("was left behind by an interrupted REINDEX", "DROP")
        } else {
            ("is invalid because its build failed", "REINDEX")
        };
        findings.push(
            DoctorFinding::warning("indexes", format!("index {name} {text}"))
                .remedy(format!("{verb} INDEX CONCURRENTLY {name};")),
        );
    }

    if findings.is_empty() {
        findings.push(DoctorFinding::ok("indexes", "no indexes are missing"));
    }

    findings
}

/// Whether the name is that of a copy which `REINDEX CONCURRENTLY` makes, such as `idx_ccnew` or
/// `idx_ccold1`.
fn is_reindex_leftover(name: &str) -> bool {
    let name = name
        .trim_end_matches('"')
        .trim_end_matches(|c: char| c.is_ascii_digit());
    name.ends_with("_ccnew") || name.ends_with("_ccold")
}

fn live_instances(instances: &[InstanceFacts], is_standby: bool) -> DoctorFinding {
    let live = instances.iter().filter(|instance| instance.live).count();
    let gone = instances.len() - live;
    if is_standby && gone > 0 {
        let text = format!(
            "{live} live, {gone} unknown: a standby can't see the primary's sessions and locks"
        );
        return DoctorFinding::note("instances", text).remedy("connect to the primary");
    }

    let text = format!("{live} live, {gone} gone");
    if live > 0 {
        return DoctorFinding::ok("instances", text);
    }

    DoctorFinding::warning(
        "instances",
        format!("{text}; no instance is processing waiting messages"),
    )
    .remedy(
        "start the service; if it is already running, check its logs to see why heartbeats are \
         missing",
    )
}

fn twins(twins: &TwinDeadLetters) -> DoctorFinding {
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
        .remedy("replay from the service's schema only; no service reads the copies in public")
        .remedy(
            "ask the service's team to delete the copies in public once all services have migrated",
        )
}

/// Reports what is left of streams that the service has purged.
async fn purged_streams(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    const CHECK: &str = "purged-streams";

    if !tx.can_check(PURGE_MARKERS) {
        return Ok(Vec::new());
    }

    let streams = erasure::leftovers(tx, None).await?;
    if streams.is_empty() {
        return Ok(vec![DoctorFinding::ok(
            CHECK,
            "no data remains from purged streams",
        )]);
    }

    let dead_letters: i64 = streams.iter().map(|stream| stream.dead_letters).sum();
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
        .remedy(
            "delete them, because they contain payloads and the service may recover the dead \
             letters:",
        )
        .remedy(erase.line());

    Ok(vec![finding])
}

/// Reports outbox messages that have no position.
fn unplaced(rows: &InconsistentRows) -> DoctorFinding {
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
    DoctorFinding::problem(CHECK, text).remedy(
        "find out what inserted them; a row is assigned a position when the INSERT omits that \
         column",
    )
}

/// Checks for causes of delay that no stream shows, as far as they apply to this schema.
///
/// `gap` describes what could not be searched in the outbox.
fn delay_findings(
    circumstances: &ServiceCircumstances,
    capabilities: &Capabilities,
    gap: Option<&str>,
) -> Vec<DoctorFinding> {
    let mut findings = Vec::new();

    if circumstances.split_inbox {
        const CHECK: &str = "inbox-claims";
        findings.push(
            match circumstances.starved_inbox_note(Some(&capabilities.service)) {
                Some(cause) => DoctorFinding::problem(CHECK, cause),
                None => DoctorFinding::ok(CHECK, "no message is blocking the rest of the inbox"),
            },
        );
    }

    if capabilities.column("wh_outbox", "sequence_hold_until") {
        const CHECK: &str = "outbox-sequence";
        findings.push(match circumstances.unstamped_events_note() {
            Some(cause) => DoctorFinding::warning(CHECK, cause),
            None => DoctorFinding::ok(
                CHECK,
                "no outbox message is waiting for its event's commit sequence",
            ),
        });
    }

    if capabilities.column("wh_outbox", "coalesce_group") {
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

/// Reports inbox messages that have no state row. The suggested command names the earliest ones,
/// because no list shows them.
fn stateless(found: &InconsistentRows, service: &str) -> DoctorFinding {
    let InconsistentRows { count, earliest } = found;
    let ids: Vec<String> = earliest.iter().map(ToString::to_string).collect();
    let rows = match count {
        0 => {
            return DoctorFinding::ok(
                "inbox-state",
                "every inbox message has a row in wh_inbox_state",
            );
        }
        1 => "1 inbox message has".to_owned(),
        count => format!("{count} inbox messages have"),
    };

    let which = if *count > ids.len() as i64 {
        "starting with"
    } else {
        "namely"
    };

    DoctorFinding::problem(
        "inbox-state",
        format!(
            "{rows} no row in wh_inbox_state and can never run, {which} {}",
            ids.join(", ")
        ),
    )
    .remedy("create the missing rows so that the messages can run:")
    .remedy(
        command!("retry {}", ids.join(" "))
            .for_service(service)
            .line(),
    )
}
