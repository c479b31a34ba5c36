//! Checks of one service.

use std::collections::BTreeSet;
use std::time::Duration;

use super::finding::{Finding, Status, isolated};
use super::grants;
use crate::base::text::counted;
use crate::domain::diagnosis::{Circumstances, InstanceFacts};
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::{erasure, requests};
use crate::store::service::health::doctor::{self, Function, Indexes, OddRows, REQUIRED, Twins};
use crate::store::service::health::instances;
use crate::store::service::messages::rerun::PURGE_MARKERS;
use crate::store::service::partial_reads::{self, Part};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::schema::privileges;
use crate::store::service::streams::{self, BlockedFilter};

/// The timeout for a search without an index.
const SCAN_LIMIT: Duration = Duration::from_secs(2);

/// Checks a service, using a separate transaction for each check.
pub async fn check(context: &mut Context<'_>, service: &str) -> Result<Vec<Finding>> {
    let Context {
        store, settings, ..
    } = context;
    let mut findings = Vec::new();

    let found = store
        .read_of(service, async |tx| Ok(tx.capabilities().clone()))
        .await;
    let unknown = found
        .as_ref()
        .map(|found| found.unknown.join(", "))
        .unwrap_or_default();
    findings.extend(isolated("era", found.map(|found| vec![era(&found)]))?);

    if !unknown.is_empty() {
        let tried = store.try_out(service).await;
        findings.extend(isolated(
            "unknown-schema",
            unknown_schema(&unknown, tried).map(|found| vec![found]),
        )?);
    }

    let dead_letters = store
        .read_of(service, async |tx| Ok(tx.capabilities().dead_letters()))
        .await;
    let dead_letters = dead_letters.unwrap_or_default();

    let found = store
        .read_of(service, async |tx| {
            super::visibility::row_security(tx).await
        })
        .await;
    findings.extend(isolated("row-security", found)?);

    let found = store
        .read_of(service, async |tx| {
            super::visibility::encoding(tx, SCAN_LIMIT).await
        })
        .await;
    findings.extend(isolated("encoding", found)?);

    let found = store
        .read_of(service, async |tx| doctor::functions(tx).await)
        .await;
    findings.extend(isolated(
        "functions",
        found.map(|found| functions(&found, dead_letters)),
    )?);

    let configured = privileges::configured_sql(
        &settings.sagas.shown().value,
        &settings.invariants.shown().value,
    );
    let found = store
        .read_of(service, async |tx| grants::check(tx, &configured).await)
        .await;
    findings.extend(isolated("privileges", found)?);

    let found = store
        .read_of(service, async |tx| doctor::indexes(tx).await)
        .await;
    findings.extend(isolated("indexes", found.map(|found| indexes(&found)))?);

    let found = store
        .read_of(service, async |tx| {
            let mut around = streams::circumstances(tx).await?;
            if partial_reads::bound(tx, Part::Outbox).is_some() {
                let gap = "the outbox is too large to check quickly for messages that are overdue \
                           for grouping; use `--thorough`";
                return Ok(hindrances(&around, tx.capabilities(), Some(gap)));
            }

            let outbox = BlockedFilter {
                tables: vec![WorkTable::Outbox],
                scan_limit: Some(SCAN_LIMIT),
                ..BlockedFilter::default()
            };
            let found = streams::blocked(tx, &outbox, None, &around, 0).await?;
            around.grouped = found.grouped;

            Ok(hindrances(
                &around,
                tx.capabilities(),
                found.gaps.first().map(String::as_str),
            ))
        })
        .await;
    findings.extend(isolated("inbox-claims", found)?);

    let found = store
        .read_of(service, async |tx| instances::list(tx).await)
        .await;
    findings.extend(isolated(
        "instances",
        found.map(|found| vec![live(&found, store.is_on_standby())]),
    )?);

    let found = store
        .read_of(service, async |tx| super::health::check(tx).await)
        .await;
    findings.extend(isolated("health", found)?);

    let found = store.read_of(service, async |tx| runner(tx).await).await;
    findings.extend(isolated("runner", found)?);
    let found = store
        .read_of(service, async |tx| doctor::twins(tx).await)
        .await;
    findings.extend(isolated(
        "twin-dead-letters",
        found.map(|found| found.as_ref().map(twins).into_iter().collect()),
    )?);

    let found = store
        .read_of(service, async |tx| purged_streams(tx).await)
        .await;
    findings.extend(isolated("purged-streams", found)?);

    let found = store
        .read_of(service, async |tx| doctor::unplaced_outbox_rows(tx).await)
        .await;
    findings.extend(isolated(
        "outbox-position",
        found.map(|found| found.iter().map(unplaced).collect()),
    )?);

    let found = store
        .read_of(service, async |tx| doctor::stateless_inbox_rows(tx).await)
        .await;
    let stateless = |found: Option<OddRows>| {
        found
            .iter()
            .map(|found| stateless(found, service))
            .collect()
    };
    findings.extend(isolated("inbox-state", found.map(stateless))?);
    Ok(findings)
}

/// Says nothing unless a runner has registered, or this role depends on one.
async fn runner(tx: &mut ReadTx<'_>) -> Result<Vec<Finding>> {
    let runners = requests::runners(tx).await?;
    let finding = match runners.alive {
        0 => Finding::new(Status::Warning, "runner", runners.sentence(tx.now()))
            .remedy("start the runner; until then, requesters can't make changes".to_owned()),
        _ => Finding::ok("runner", runners.sentence(tx.now())),
    };

    Ok(Vec::from_iter(
        (runners.seen_at.is_some() || tx.capabilities().is_requester).then_some(finding),
    ))
}

fn era(capabilities: &Capabilities) -> Finding {
    let era = capabilities.era();
    let dead_letters = match (
        capabilities.dead_letters(),
        capabilities.dead_letters_in_public,
    ) {
        (false, _) => "no dead-letter support",
        (true, true) => "dead letters in public, shared by all services",
        (true, false) => "dead letters in the service's schema",
    };

    let inbox = if capabilities.split_inbox() {
        "inbox split across two tables"
    } else {
        "inbox in one table"
    };
    let text = format!("era {era}: {dead_letters}, {inbox}");
    if capabilities.dead_letters() {
        return Finding::ok("era", text);
    }

    Finding::new(Status::Warning, "era", text).remedy(
        "upgrade the service's Whizbang library to June 2026 or later; until then, failing \
         messages are retried indefinitely",
    )
}

/// Reports unknown objects. `tried` has what went wrong in the trial of the service's functions, if
/// anything.
fn unknown_schema(unknown: &str, tried: Result<Option<String>>) -> Result<Finding> {
    let finding = |status, trial: &str| {
        Finding::new(
            status,
            "unknown-schema",
            format!("this version of whizbang doesn't recognize {unknown}; {trial}"),
        )
    };

    let finding = match tried {
        Ok(None) => finding(
            Status::Warning,
            "the service's functions still work as expected",
        ),
        Ok(Some(wrong)) => finding(Status::Problem, &format!("in a test run, {wrong}"))
            .remedy("changes are refused unless you use `--allow-unknown-schema`"),
        Err(error) if error.status() == ExitStatus::Forbidden => finding(
            Status::Warning,
            "a read-only session can't test the service's functions",
        ),
        Err(error) => return Err(error),
    };

    Ok(finding.remedy("a newer version of whizbang may support this schema"))
}

fn functions(functions: &[Function], dead_letters: bool) -> Vec<Finding> {
    let mut findings = Vec::new();
    let here: BTreeSet<&str> = functions
        .iter()
        .map(|function| function.name.as_str())
        .collect();
    let missing: Vec<&str> = REQUIRED
        .into_iter()
        .filter(|name| !here.contains(name))
        .collect();

    if dead_letters && !missing.is_empty() {
        let text = format!("missing service functions: {}", missing.join(", "));
        findings.push(
            Finding::new(Status::Problem, "functions", text)
                .remedy("start the service once to create its functions"),
        );
    }

    for function in functions
        .iter()
        .filter(|function| function.overloads.len() > 1)
    {
        let Function { name, overloads } = function;
        let text = format!(
            "{name} has {} overloads but should have only one, so calls may fail",
            overloads.len()
        );
        let finding = Finding::new(Status::Problem, "functions", text)
            .remedy("drop the overloads that the service's library doesn't define:");

        findings.push(overloads.iter().fold(finding, |finding, arguments| {
            finding.remedy(format!("DROP FUNCTION {name}({arguments});"))
        }));
    }

    if findings.is_empty() {
        findings.push(Finding::ok(
            "functions",
            "the service's functions are present, with no duplicates",
        ));
    }

    findings
}

fn indexes(indexes: &Indexes) -> Vec<Finding> {
    let mut findings: Vec<Finding> = indexes
        .missing
        .iter()
        .map(|(wanted, relation)| {
            let text = format!("{relation} has no index for: {}", wanted.commands);
            Finding::new(Status::Note, "indexes", text).remedy(wanted.statement(relation))
        })
        .collect();

    findings.extend(indexes.invalid.iter().map(|name| {
        let (text, verb) = if is_reindex_leftover(name) {
            ("was left behind by an interrupted REINDEX", "DROP")
        } else {
            ("is invalid because its build failed", "REINDEX")
        };
        Finding::new(Status::Warning, "indexes", format!("index {name} {text}"))
            .remedy(format!("{verb} INDEX CONCURRENTLY {name};"))
    }));

    if findings.is_empty() {
        findings.push(Finding::ok("indexes", "no indexes are missing"));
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

fn live(instances: &[InstanceFacts], standby: bool) -> Finding {
    let live = instances.iter().filter(|instance| instance.live).count();
    let gone = instances.len() - live;
    if standby && gone > 0 {
        let text = format!(
            "{live} live, {gone} unknown: a standby can't see the primary's sessions and locks"
        );
        return Finding::new(Status::Note, "instances", text).remedy("connect to the primary");
    }

    let text = format!("{live} live, {gone} gone");
    if live > 0 {
        return Finding::ok("instances", text);
    }

    Finding::new(
        Status::Warning,
        "instances",
        format!("{text}; no instance is processing waiting messages"),
    )
    .remedy(
        "start the service; if it is already running, check its logs to see why heartbeats are \
         missing",
    )
}

fn twins(twins: &Twins) -> Finding {
    let Twins {
        twins,
        unrecovered_in_public,
    } = twins;

    if *twins == 0 {
        return Finding::ok(
            "twin-dead-letters",
            "no dead letters are duplicated in the public schema",
        );
    }

    let text = format!(
        "{} duplicated in the public schema ({unrecovered_in_public} unrecovered there)",
        counted(*twins, "dead letter is", "dead letters are")
    );

    Finding::new(Status::Warning, "twin-dead-letters", text)
        .remedy("replay from the service's schema only; no service reads the copies in public")
        .remedy(
            "ask the service's team to delete the copies in public once all services have migrated",
        )
}

/// Reports what is left of streams that the service has purged.
async fn purged_streams(tx: &mut ReadTx<'_>) -> Result<Vec<Finding>> {
    const CHECK: &str = "purged-streams";

    if !tx.can_check(PURGE_MARKERS) {
        return Ok(Vec::new());
    }

    let left = erasure::leftovers(tx, None).await?;
    if left.is_empty() {
        return Ok(vec![Finding::ok(
            CHECK,
            "no data remains from purged streams",
        )]);
    }

    let text = format!(
        "{} {} and {} in the audit log",
        counted(
            left.len(),
            "purged stream still has",
            "purged streams still have"
        ),
        counted(
            left.iter().map(|left| left.dead_letters).sum::<i64>(),
            "dead letter",
            "dead letters"
        ),
        counted(
            left.iter().map(|left| left.saved_rows).sum::<i64>(),
            "saved row",
            "saved rows"
        ),
    );

    let erase = command!("stream erase --all").of(tx.capabilities().service.as_str());
    let finding = Finding::new(Status::Warning, CHECK, text)
        .remedy(
            "delete them, because they contain payloads and the service may recover the dead \
             letters:",
        )
        .remedy(erase.line());

    Ok(vec![finding])
}

fn unplaced(found: &OddRows) -> Finding {
    let OddRows { count, earliest } = found;
    let ids: Vec<String> = earliest.iter().map(ToString::to_string).collect();
    match count {
        0 => Finding::ok(
            "outbox-position",
            "every waiting outbox message has a position",
        ),
        count => Finding::new(
            Status::Problem,
            "outbox-position",
            format!(
                "{} no position and may be published twice: {}",
                counted(
                    *count,
                    "waiting outbox message has",
                    "waiting outbox messages have"
                ),
                ids.join(", ")
            ),
        )
        .remedy(
            "find out what inserted them; a row is assigned a position when the INSERT omits that \
             column",
        ),
    }
}

/// Checks for causes of delay that no stream shows, as far as they apply to this schema.
///
/// `gap` describes what could not be searched in the outbox.
fn hindrances(around: &Circumstances, has: &Capabilities, gap: Option<&str>) -> Vec<Finding> {
    let found = |check, status, why: Option<String>, fine: &str| match why {
        Some(why) => Finding::new(status, check, why),
        None => Finding::ok(check, fine),
    };
    let mut findings = Vec::new();
    if around.split_inbox {
        let fine = "no message is blocking the rest of the inbox";
        findings.push(found(
            "inbox-claims",
            Status::Problem,
            around.starved(Some(&has.service)),
            fine,
        ));
    }

    if has.column("wh_outbox", "sequence_hold_until") {
        let fine = "no outbox message is waiting for its event's commit sequence";
        findings.push(found(
            "outbox-sequence",
            Status::Warning,
            around.unstamped(),
            fine,
        ));
    }

    if has.column("wh_outbox", "coalesce_group") {
        let fine = "no outbox message is overdue for grouping";
        findings.push(match (around.grouped(), gap) {
            (None, Some(gap)) => Finding::new(Status::Note, "outbox-grouping", gap),
            (late, _) => found("outbox-grouping", Status::Warning, late, fine),
        });
    }

    if !around.partitions.is_empty() {
        let fine = "every partition has a live owner";
        findings.push(found(
            "partition-owners",
            Status::Problem,
            around.without_owner(),
            fine,
        ));
    }

    findings.extend(
        around
            .overdue()
            .map(|why| Finding::new(Status::Problem, "partition-owners", why)),
    );

    findings
}

/// Reports inbox messages that have no state row. The suggested command names the earliest ones,
/// because no list shows them.
fn stateless(found: &OddRows, service: &str) -> Finding {
    let OddRows { count, earliest } = found;
    let ids: Vec<String> = earliest.iter().map(ToString::to_string).collect();
    let rows = match count {
        0 => {
            return Finding::ok(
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

    Finding::new(
        Status::Problem,
        "inbox-state",
        format!(
            "{rows} no row in wh_inbox_state and can never run, {which} {}",
            ids.join(", ")
        ),
    )
    .remedy("create the missing rows so that the messages can run:")
    .remedy(command!("retry {}", ids.join(" ")).of(service).line())
}
