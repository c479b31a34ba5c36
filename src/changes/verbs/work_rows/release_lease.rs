//! The rules of `release`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::changes::verbs::work_rows::followers::Lines;
use crate::changes::verbs::work_rows::retention::{self, Renewals, RetentionFlag};
use crate::changes::verbs::work_rows::{self, attempt_limit};
use crate::changes::{Locks, OnLocked, Subject, Verb, done, moved};
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::change::{Action, Objection, Outcome, Planned};
use crate::domain::no_op::NoOp;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::operator::bulk::Members;
use crate::store::operator::images;
use crate::store::service::writes::result_check::{self, AssignedValues};
use crate::store::service::writes::{schedules, wakeups};
use crate::store::{AuditedTx, ReadTx};

pub struct Releasing {
    lines: Lines,
    retention: RetentionFlag,
    renewals: Renewals,
    guards: work_rows::Guards,
}

impl Releasing {
    pub fn new(retention: RetentionFlag, guards: work_rows::Guards) -> Self {
        Self {
            retention,
            guards,
            renewals: Renewals::default(),
            lines: Lines::default(),
        }
    }
}

impl Verb for Releasing {
    type Facts = WorkRow;

    fn action(&self) -> Action {
        Action::Release
    }

    fn begin(&self, table: Option<WorkTable>) {
        self.guards.only(table);
        self.lines.forget();
    }

    fn overrides(&self) -> Vec<&'static str> {
        [self.guards.given(), self.retention.given()].concat()
    }

    fn parameters(&self) -> Value {
        self.guards.parameters()
    }

    fn members(&self, selected: Members) -> Members {
        selected.without([NoOp::NotLeased])
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<WorkRow>>> {
        let mut planned = work_rows::find(tx, ids, &self.guards, self.action()).await?;
        self.lines.look(tx, &planned).await?;
        let retention = retention::of(tx, &planned).await?;
        let now = tx.now();
        for item in &mut planned {
            let Some(row) = item.facts.as_ref() else {
                continue;
            };
            let Some(holder) = row.instance_id else {
                item.objections
                    .extend(work_rows::state_missing(row, self.guards.table()));
                item.objections
                    .push(Objection::new("no-lease", "it is not leased"));
                continue;
            };

            let alive = item
                .objections
                .iter()
                .any(|objection| objection.code == "leased");
            let why = match row.lease_expiry {
                _ if alive => "instance is running".to_owned(),
                Some(expiry) if expiry < now => format!("expired {}", expiry.relative_to(now)),
                _ => "instance is gone".to_owned(),
            };
            item.effect = format!("lease of instance {holder} cleared ({why})");
            item.objections.extend(work_rows::at_most_once(row));
            item.warnings.extend(work_rows::coalesces(row));

            let later = row.scheduled_for.filter(|time| *time > now);
            self.lines.expect(row, later.is_none());
            if let Some(time) = later {
                item.warnings.push(match time {
                    Instant::Infinity => "it stays parked".to_owned(),
                    time => format!("it is still scheduled for {}", time.rfc3339()),
                });
            }

            if row.is_at_cap(DEFAULT_MAX_ATTEMPTS) {
                item.warnings
                    .push(attempt_limit::fate(row, DEFAULT_MAX_ATTEMPTS));
            }

            item.warnings
                .extend(work_rows::claim_warning(row, tx.capabilities()));
            let due = row.scheduled_for;
            self.renewals
                .check(item, due, retention, now, self.guards.table());
        }

        Ok(planned)
    }

    fn judge_batch(&self, planned: &mut [Planned<WorkRow>], overrides: &[&'static str]) {
        self.lines.warn_of_blockers(planned, overrides);
    }

    async fn subjects(
        &self,
        _tx: &mut ReadTx<'_>,
        planned: &[Planned<WorkRow>],
    ) -> Result<BTreeMap<Uuid, Subject>> {
        Ok(work_rows::subjects(planned))
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        let found = work_rows::locate(tx, ids, &self.guards).await?;
        work_rows::lock(tx, found, &self.lines).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &Planned<WorkRow>)],
    ) -> Result<Vec<Outcome>> {
        let mut changed = BTreeSet::new();
        let mut notified = BTreeMap::new();
        let now = tx.now();
        let given = |row: &WorkRow| {
            let mut given = json!({"instance_id": null, "lease_expiry": null});
            if self.renewals.has(row) {
                given["received_at"] = json!(now);
            }
            given
        };

        for table in WorkTable::ALL {
            let of_table: Vec<(i32, &WorkRow, Uuid)> = items
                .iter()
                .filter_map(|(ordinal, item)| Some((*ordinal, item.facts.as_ref()?)))
                .filter_map(|(ordinal, row)| Some((ordinal, row, row.instance_id?)))
                .filter(|(_, row, _)| row.table == table)
                .collect();
            if of_table.is_empty() {
                continue;
            }

            let ordinals: Vec<i32> = of_table.iter().map(|(ordinal, ..)| *ordinal).collect();
            let ids: Vec<Uuid> = of_table.iter().map(|(_, row, _)| row.message_id).collect();
            let streams: Vec<Option<Uuid>> =
                of_table.iter().map(|(_, row, _)| row.stream_id).collect();
            images::of_work_rows(tx, table, &ordinals, &ids).await?;

            let item = |&(ordinal, row, _): &(i32, &WorkRow, Uuid)| AssignedValues {
                ordinal,
                message_id: row.message_id,
                columns: given(row),
            };
            let items: Vec<AssignedValues> = of_table.iter().map(item).collect();
            let operation = tx.operation_id();

            let release = async |tx: &mut AuditedTx<'_>| {
                let released = schedules::release(tx, table, &ids).await?;
                self.renewals
                    .apply(tx, of_table.iter().map(|(_, row, _)| *row), &released)
                    .await?;
                Ok(released)
            };
            changed.extend(result_check::change_rows(tx, table, operation, items, release).await?);

            notified.insert(table, wakeups::work(tx, table, &streams).await?);
        }

        let outcome = |item: &Planned<WorkRow>| match item.facts.as_ref() {
            Some(row) if changed.contains(&row.message_id) => done(
                item,
                work_rows::with_notified(&item.effect, notified.get(&row.table)),
                given(row),
            ),
            _ => moved(item),
        };

        Ok(items.iter().map(|(_, item)| outcome(item)).collect())
    }
}
