//! Records the runs of runbooks, and reads the jobs that are watched.
//!
//! A run is an operation from its start, so that its steps can refer to it and a killed one stays
//! visible. `finish_job_run` (migration 21) decides whether the audit log keeps it.

use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use super::operations;
use crate::base::instant::Instant;
use crate::domain::change::ItemOutcome;
use crate::domain::job::{JobRun, WatchedJob};
use crate::error::Result;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    FINISH = ["
        SELECT whizbang_operator.finish_job_run(
            $service, $name, $run, make_interval(secs => $expected_seconds), $failure, $has_worked,
            $was_stopped)"];

    WATCHED = ["
        SELECT j.name, extract(epoch FROM j.expected_every)::bigint AS expected_seconds,
               j.finished_at, j.worked_at, j.failure
        FROM whizbang_operator.jobs AS j
        WHERE j.service = $service AND j.expected_every IS NOT NULL
        ORDER BY j.worked_at, j.name"];

    RETIRE = ["SELECT whizbang_operator.retire_job($operation)"];
}

const RECORDING_RUN: &str = "record the run";

impl Store {
    /// Commits the operation of a run as running.
    pub async fn begin_run(&mut self, spec: &OperationSpec) -> Result<()> {
        let begin = async |tx: &mut AuditedTx<'_>| operations::start(tx, spec).await;
        Ok(self.transact(spec, CommitMode::Apply, begin).await?)
    }

    /// Ends the operation from [`begin_run`](Self::begin_run).
    pub async fn end_run(
        &mut self,
        spec: &OperationSpec,
        outcomes: &[ItemOutcome],
        run: &JobRun,
    ) -> Result<()> {
        let end = async |tx: &mut AuditedTx<'_>| {
            operations::settle_by_outcomes(tx, outcomes).await?;
            tx.has_audit_record = true;
            let finish = finish_query(
                tx.capabilities().service.clone(),
                Some(spec.operation_id),
                run,
            );
            match tx.execute(RECORDING_RUN, finish).await {
                Ok(_) => Ok(()),
                Err(error) => Err(operations::to_audit_error(tx, error)),
            }
        };
        Ok(self.transact(spec, CommitMode::Apply, end).await?)
    }

    /// Records the run of a job that only reads. A read-only role can do this too.
    pub async fn record_reading_run(&mut self, run: &JobRun) -> Result<()> {
        let find_service = async |tx: &mut ReadTx<'_>| {
            super::checks::require_readable_audit_log(tx)?;
            Ok(tx.capabilities().service.clone())
        };
        let finish = finish_query(self.read(find_service).await?, None, run);
        self.write_unaudited::<(bool,)>(RECORDING_RUN, finish)
            .await
            .map(drop)
    }
}

fn finish_query(service: String, operation: Option<Uuid>, run: &JobRun) -> Statement {
    statement(FINISH)
        .param("service", service)
        .param("name", run.name.clone())
        .param("run", operation)
        .param(
            "expected_seconds",
            run.expected_every.map(|every| every.as_secs_f64()),
        )
        .param("failure", run.failure.clone())
        .param("has_worked", run.has_worked)
        .param("was_stopped", run.was_stopped)
}

#[derive(FromRow)]
struct WatchedRow {
    name: String,
    expected_seconds: i64,
    finished_at: Instant,
    worked_at: Instant,
    failure: Option<String>,
}

/// Lists the service's watched jobs. The one that last worked longest ago comes first.
pub async fn list_watched(tx: &mut ReadTx<'_>) -> Result<Vec<WatchedJob>> {
    const ERROR_CONTEXT: &str = "list the jobs";
    let [rows] = tx.batch(ERROR_CONTEXT, [watched_query(tx)]).await?;
    let rows: Vec<WatchedRow> = read(ERROR_CONTEXT, &rows)?;

    let to_job = |row: WatchedRow| WatchedJob {
        name: row.name,
        expected_every: Duration::from_secs(row.expected_seconds.unsigned_abs()),
        finished_at: row.finished_at,
        worked_at: row.worked_at,
        failure: row.failure,
    };
    Ok(rows.into_iter().map(to_job).collect())
}

/// The query of [`list_watched`], for prefetching.
pub fn watched_query(tx: &ReadTx<'_>) -> Statement {
    if tx.capabilities().operations_readable {
        statement(WATCHED).param("service", tx.service())
    } else {
        statement(NOTHING)
    }
}

/// Stops watching the job that the transaction's operation names.
pub async fn retire(tx: &mut AuditedTx<'_>) -> Result<()> {
    let retire = statement(RETIRE).param("operation", tx.operation_id());
    tx.execute("retire the job", retire).await.map(drop)
}
