//! Prefetching: sends many queries in one message before their results are needed. On a slow link
//! the number of round trips matters far more than their size.
//!
//! Code that runs one of these queries later in the transaction transparently gets the stored
//! result, once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::postgres::PgRow;

use super::batch::StatementReply;
use super::failure::failure;
use super::read::ReadTx;
use super::statement::{Statement, WireStatement};
use crate::error::{ExitStatus, Result};

/// The timeout for queries whose result is useful but optional.
pub(in crate::store) const OPTIONAL_QUERY_TIMEOUT: Duration = Duration::from_millis(500);

/// Ends the savepoint `within`, and with it the timeouts and failures since it was set.
pub(in crate::store) const LEAVE_SAVEPOINT: &str =
    "ROLLBACK TO SAVEPOINT within; RELEASE SAVEPOINT within";

type StatementResult = Result<StatementReply, sqlx::Error>;

/// Prefetched results that have not been used yet, keyed by statement text.
#[derive(Default)]
pub(in crate::store) struct PrefetchedResults(BTreeMap<String, StatementResult>);

impl ReadTx<'_> {
    /// Prefetches the results of `statements`. A failure is reported when its result is requested,
    /// and does not abort the transaction. Statements with bound arguments are left for later,
    /// because they can't share a round trip.
    pub async fn prefetch(&mut self, statements: Vec<Statement>) {
        let mut seen: BTreeSet<String> = self.prefetched.0.keys().cloned().collect();
        let mut to_send = Vec::new();
        let mut texts = Vec::new();
        for statement in statements {
            if let Some(text) = self.text_of(&statement)
                && (statement.changes_setting() || seen.insert(text.clone()))
            {
                to_send.push(statement);
                texts.push(text);
            }
        }

        let results = self.run_isolated(&to_send, None).await;
        for ((statement, text), result) in to_send.iter().zip(texts).zip(results) {
            if statement.returns_result() {
                self.prefetched.0.insert(text, result);
            }
        }
    }

    /// Drops the prefetched results. What was read before a lock or a change says nothing about the
    /// time after it.
    pub(in crate::store) fn forget_prefetched(&mut self) {
        self.prefetched.0.clear();
    }

    fn text_of(&self, statement: &Statement) -> Option<String> {
        self.wire(statement.clone()).text().map(str::to_owned)
    }

    /// Takes the prefetched results of `statements`, provided that all of them were prefetched.
    fn take_results(&mut self, statements: &[Statement]) -> Option<Vec<StatementResult>> {
        if self.prefetched.0.is_empty() || !statements.iter().any(Statement::returns_result) {
            return None;
        }

        let texts: Vec<String> = statements
            .iter()
            .map(|statement| self.text_of(statement))
            .collect::<Option<_>>()?;
        let all_prefetched = statements.iter().zip(&texts).all(|(statement, text)| {
            !statement.returns_result() || self.prefetched.0.contains_key(text)
        });
        if !all_prefetched {
            return None;
        }

        let results = texts
            .iter()
            .map(|text| {
                self.prefetched
                    .0
                    .remove(text)
                    .unwrap_or(Ok(StatementReply::default()))
            })
            .collect();
        Some(results)
    }

    /// Like [`take_results`](Self::take_results), but the first failure fails all.
    pub(super) fn take_prefetched(
        &mut self,
        doing: &str,
        statements: &[Statement],
    ) -> Option<Result<Vec<StatementReply>>> {
        let replies = self
            .take_results(statements)?
            .into_iter()
            .zip(statements)
            .map(|(result, statement)| {
                result.map_err(|error| failure(statement.doing.unwrap_or(doing), error))
            })
            .collect();
        Some(replies)
    }

    /// Runs statements with a timeout for each (half a second by default). One that times out
    /// yields `None`.
    pub(in crate::store) async fn batch_within<const N: usize>(
        &mut self,
        doing: &str,
        limit: Option<Duration>,
        statements: [Statement; N],
    ) -> Result<[Option<Vec<PgRow>>; N]> {
        let results = match self.take_results(&statements) {
            Some(results) => results,
            None => {
                self.run_isolated(&statements, Some(limit.unwrap_or(OPTIONAL_QUERY_TIMEOUT)))
                    .await
            }
        };

        let mut rows = std::array::from_fn(|_| None);
        for (rows, result) in rows.iter_mut().zip(results) {
            *rows = match result.map_err(|error| failure(doing, error)) {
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
        statements: &[Statement],
        limit: Option<Duration>,
    ) -> Vec<StatementResult> {
        if !statements.iter().any(Statement::returns_result) {
            return statements
                .iter()
                .map(|_| Ok(StatementReply::default()))
                .collect();
        }

        let mut results: Vec<StatementResult> = Vec::new();
        let mut begin = "SAVEPOINT within";
        loop {
            let (done, pending) = statements.split_at(results.len());

            let mut message = vec![WireStatement::Text(begin.to_owned())];
            if let Some(limit) = limit {
                message.push(self.wire(Statement::set_timeout(limit)));
            }
            // Rolling back to the savepoint discarded the earlier settings.
            for setting in done.iter().filter(|statement| statement.changes_setting()) {
                message.push(self.wire(setting.clone()));
            }

            let first = message.len();
            message.extend(pending.iter().map(|statement| self.wire(statement.clone())));
            message.push(WireStatement::Text(LEAVE_SAVEPOINT.to_owned()));

            let (replies, failed) = self.send(message).await;
            // A failure outside the statements aborts the transaction, and so does a lost
            // connection.
            let failed_in_statement = (first..first + pending.len()).contains(&replies.len());
            results.extend(replies.into_iter().skip(first).take(pending.len()).map(Ok));
            let Some(error) = failed else { return results };

            let aborted = !failed_in_statement || error.as_database_error().is_none();
            if results.len() < statements.len() {
                results.push(Err(error));
            }

            if aborted {
                self.broken = true;
                return results;
            }

            begin = "ROLLBACK TO SAVEPOINT within";
        }
    }
}
