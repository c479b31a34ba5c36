//! Prefetching: sends many queries in one message before their results are needed. On a slow link
//! the number of round trips matters far more than their size.
//!
//! The first later run of a prefetched query in the same transaction transparently uses the stored
//! result.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::postgres::PgRow;

use super::batch::StatementReply;
use super::failure::convert_error;
use super::read::ReadTx;
use super::statement::{AVOID_SORTING, Statement, TextKey, WireStatement};
use crate::error::{ExitStatus, Result};

/// The timeout for queries whose result is useful but optional.
pub(in crate::store) const OPTIONAL_QUERY_TIMEOUT: Duration = Duration::from_millis(500);

/// Rolls back and releases the savepoint `within`, which discards the timeouts and failures since
/// it was set.
pub(in crate::store) const ROLL_BACK_SAVEPOINT: &str =
    "ROLLBACK TO SAVEPOINT within; RELEASE SAVEPOINT within";

type StatementResult = Result<StatementReply, sqlx::Error>;

/// Prefetched results that have not been used yet.
#[derive(Default)]
pub(in crate::store) struct PrefetchedResults(BTreeMap<TextKey, StatementResult>);

impl ReadTx<'_> {
    /// Prefetches the results of `statements`. A failure is reported when its result is requested,
    /// and does not abort the transaction. Statements with bound arguments are left for later,
    /// because they can't share a round trip. `task` describes them all, as an error context would.
    pub async fn prefetch(&mut self, task: &str, statements: Vec<Statement>) {
        let mut seen: BTreeSet<TextKey> = self.prefetched.0.keys().cloned().collect();
        let mut to_send = Vec::new();
        let mut keys = Vec::new();
        for statement in with_timeouts(statements) {
            if let Some(key) = statement.text_key()
                && (statement.changes_setting() || seen.insert(key.clone()))
            {
                to_send.push(statement);
                keys.push(key);
            }
        }

        let results = self.run_isolated(task, &to_send, None).await;
        for ((statement, key), result) in to_send.iter().zip(keys).zip(results) {
            if statement.returns_result() {
                self.prefetched.0.insert(key, result);
            }
        }
    }

    /// Runs a check that only feeds a warning, and whose statements are prefetched. If it times out,
    /// the result is empty, and the command ends by saying so.
    pub async fn skip_on_timeout<T: Default>(
        &mut self,
        check: impl AsyncFnOnce(&mut Self) -> Result<T>,
    ) -> Result<T> {
        match check(self).await {
            Err(error) if error.status() == ExitStatus::Timeout && !self.is_aborted => {
                self.bounds
                    .skipped_checks
                    .insert(error.message_with_causes());
                Ok(T::default())
            }
            result => result,
        }
    }

    /// Drops the prefetched results, because a lock or a change can make them stale.
    pub(in crate::store) fn forget_prefetched(&mut self) {
        self.prefetched.0.clear();
    }

    /// Takes the prefetched results of `statements`, provided that all of them were prefetched.
    fn take_results(&mut self, statements: &[Statement]) -> Option<Vec<StatementResult>> {
        if self.prefetched.0.is_empty() || !statements.iter().any(Statement::returns_result) {
            return None;
        }

        let keys: Vec<TextKey> = statements
            .iter()
            .map(Statement::text_key)
            .collect::<Option<_>>()?;
        let all_prefetched = statements.iter().zip(&keys).all(|(statement, key)| {
            !statement.returns_result() || self.prefetched.0.contains_key(key)
        });
        if !all_prefetched {
            return None;
        }

        let results = keys
            .iter()
            .map(|key| {
                self.prefetched
                    .0
                    .remove(key)
                    .unwrap_or(Ok(StatementReply::default()))
            })
            .collect();
        Some(results)
    }

    /// Like [`take_results`](Self::take_results), but returns only the first error if any statement
    /// failed.
    pub(super) fn take_prefetched(
        &mut self,
        error_context: &str,
        statements: &[Statement],
    ) -> Option<Result<Vec<StatementReply>>> {
        let replies = self
            .take_results(statements)?
            .into_iter()
            .zip(statements)
            .map(|(result, statement)| {
                result.map_err(|error| {
                    convert_error(statement.error_context.unwrap_or(error_context), error)
                })
            })
            .collect();
        Some(replies)
    }

    /// Runs statements with a timeout for each, which defaults to [`OPTIONAL_QUERY_TIMEOUT`]. A
    /// statement that times out yields `None`.
    pub(in crate::store) async fn batch_with_timeout<const N: usize>(
        &mut self,
        error_context: &str,
        timeout: Option<Duration>,
        statements: [Statement; N],
    ) -> Result<[Option<Vec<PgRow>>; N]> {
        let results = match self.take_results(&statements) {
            Some(results) => results,
            None => {
                let timeout = timeout.unwrap_or(OPTIONAL_QUERY_TIMEOUT);
                self.run_isolated(error_context, &statements, Some(timeout))
                    .await
            }
        };

        let mut rows = std::array::from_fn(|_| None);
        for (rows, result) in rows.iter_mut().zip(results) {
            *rows = match result.map_err(|error| convert_error(error_context, error)) {
                Ok(reply) => Some(reply.rows),
                Err(error) if error.status() == ExitStatus::Timeout => None,
                Err(error) => return Err(error),
            };
        }

        Ok(rows)
    }

    /// Runs statements so that one failure does not affect the others. This takes one message, plus
    /// one per failure. There are fewer results than statements only if the transaction was
    /// aborted.
    async fn run_isolated(
        &mut self,
        task: &str,
        statements: &[Statement],
        timeout: Option<Duration>,
    ) -> Vec<StatementResult> {
        if !statements.iter().any(Statement::returns_result) {
            return statements
                .iter()
                .map(|_| Ok(StatementReply::default()))
                .collect();
        }

        let mut results: Vec<StatementResult> = Vec::new();
        let mut savepoint_command = "SAVEPOINT within";
        loop {
            let (completed, pending) = statements.split_at(results.len());

            let mut message = vec![WireStatement::Text(savepoint_command.to_owned())];
            if let Some(timeout) = timeout {
                message.push(self.prepare_to_send(Statement::set_timeout(timeout)));
            }
            if pending.iter().any(|statement| statement.avoids_sorting) {
                message.push(WireStatement::Text(AVOID_SORTING.to_owned()));
            }
            // Rolling back to the savepoint discarded the earlier settings.
            for setting in completed
                .iter()
                .filter(|statement| statement.changes_setting())
            {
                message.push(self.prepare_to_send(setting.clone()));
            }

            let first_pending = message.len();
            message.extend(
                pending
                    .iter()
                    .map(|statement| self.prepare_to_send(statement.clone())),
            );
            message.push(WireStatement::Text(ROLL_BACK_SAVEPOINT.to_owned()));

            let (replies, send_error) = self.send(task, message).await;
            // A failure outside the statements aborts the transaction, and so does a lost
            // connection.
            let failed_in_statement =
                (first_pending..first_pending + pending.len()).contains(&replies.len());
            results.extend(
                replies
                    .into_iter()
                    .skip(first_pending)
                    .take(pending.len())
                    .map(Ok),
            );
            let Some(error) = send_error else {
                return results;
            };

            let is_aborted = !failed_in_statement || error.as_database_error().is_none();
            if results.len() < statements.len() {
                results.push(Err(error));
            }

            if is_aborted {
                self.is_aborted = true;
                return results;
            }

            savepoint_command = "ROLLBACK TO SAVEPOINT within";
        }
    }
}

/// Sets the timeouts that the statements ask for. A timeout applies to all later statements, so
/// those without one come first.
fn with_timeouts(mut statements: Vec<Statement>) -> Vec<Statement> {
    statements.sort_by_key(|statement| statement.prefetch_timeout);

    let mut sequence = Vec::new();
    for run in statements.chunk_by(|a, b| a.prefetch_timeout == b.prefetch_timeout) {
        sequence.extend(run[0].prefetch_timeout.map(Statement::set_timeout));
        sequence.extend_from_slice(run);
    }
    sequence
}
