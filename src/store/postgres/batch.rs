//! Sends statements in as few round trips as their arguments allow.

use std::time::{Duration, Instant};

use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, Column, Either, Execute, Postgres, Row};
use tracing::debug;

use super::read::ReadTx;
use super::silence::{Channel, MAX_SILENT_STATEMENTS};
use super::statement::{ALLOW_SORTING, AVOID_SORTING, BoundStatement, Statement, WireStatement};
use crate::error::Result;

/// The server holds its replies back until a message's last statement has run, or it has 8 kB to
/// send. Once a message has taken a second, this fills that buffer, so that a slow server doesn't
/// pass for a silent one. A notice would need PL/pgSQL, which a role may not be allowed to use.
const PADDING: &str = include_str!("batch/padding.sql").trim_ascii_end();
/// The idle timeout with which `probe.sql` begins every transaction.
const IDLE_TIMEOUT: Duration = Duration::from_secs(15);

/// Settings, savepoints and notifications that have not been sent yet. They are sent together with
/// the next statement that has no bound parameters.
///
/// A command that can fail must not be queued, because its error would be attributed to another
/// statement.
#[derive(Default)]
pub(in crate::store) struct CommandQueue {
    commands: Vec<String>,
    /// Whether a command has to run before the next statement, even if that takes an extra round
    /// trip.
    is_urgent: bool,
    is_idle_timeout_raised: bool,
}

impl CommandQueue {
    pub fn starting_with(command: String) -> Self {
        Self {
            commands: vec![command],
            is_urgent: true,
            is_idle_timeout_raised: false,
        }
    }

    /// Queues a command that has to run before the next statement.
    pub fn push(&mut self, command: String) {
        self.commands.push(command);
        self.is_urgent = true;
    }

    /// Queues a command that need not run promptly: bound statements may run before it, and a
    /// commit or rollback makes it unnecessary.
    pub fn push_deferred(&mut self, command: String) {
        self.commands.push(command);
    }
}

/// The result of one statement.
#[derive(Default)]
pub(super) struct StatementReply {
    pub rows: Vec<PgRow>,
    pub rows_affected: u64,
}

impl StatementReply {
    fn is_padding(&self) -> bool {
        let column = self.rows.first().and_then(|row| row.columns().first());
        column.is_some_and(|column| column.name() == "whizbang_padding")
    }
}

impl ReadTx<'_> {
    /// Lets a transaction that locks no rows stay idle while the next statement's many rows are on
    /// their way. The server counts that time from when it has sent the last one.
    pub(in crate::store) fn allow_slow_transfer(&mut self) {
        if !self.is_read_only {
            return;
        }
        let Some(limit) = self.channel.silence_limit() else {
            return;
        };
        let milliseconds = i32::try_from(limit.max(IDLE_TIMEOUT).as_millis()).unwrap_or(i32::MAX);
        let raise = format!("SET LOCAL idle_in_transaction_session_timeout = {milliseconds}");
        self.queue.push(raise);
        self.queue.is_idle_timeout_raised = true;
    }

    /// Ends [`Self::allow_slow_transfer`] with the next statement.
    pub(super) fn end_slow_transfer(&mut self) {
        if std::mem::take(&mut self.queue.is_idle_timeout_raised) {
            let milliseconds = IDLE_TIMEOUT.as_millis();
            self.queue.push_deferred(format!(
                "SET LOCAL idle_in_transaction_session_timeout = {milliseconds}"
            ));
        }
    }

    /// Runs statements in order and returns the rows of each. Statements without bound parameters
    /// share one round trip.
    pub(in crate::store) async fn batch<const N: usize>(
        &mut self,
        error_context: &str,
        statements: [Statement; N],
    ) -> Result<[Vec<PgRow>; N]> {
        let mut replies = self
            .run(error_context, statements.into())
            .await?
            .into_iter();
        Ok(std::array::from_fn(|_| {
            replies.next().unwrap_or_default().rows
        }))
    }

    /// Runs statements and returns one reply for each. Uses the prefetched results if all of the
    /// statements were prefetched.
    pub(super) async fn run(
        &mut self,
        error_context: &str,
        statements: Vec<Statement>,
    ) -> Result<Vec<StatementReply>> {
        if let Some(replies) = self.take_prefetched(error_context, &statements) {
            return replies;
        }

        let error_contexts: Vec<&str> = statements
            .iter()
            .map(|statement| statement.error_context.unwrap_or(error_context))
            .collect();
        if statements.iter().any(|statement| statement.is_large) {
            self.allow_slow_transfer();
        }
        let avoids_sorting = statements.iter().any(|statement| statement.avoids_sorting);
        let mut wires: Vec<_> = statements
            .into_iter()
            .map(|statement| self.prepare_to_send(statement))
            .collect();
        if avoids_sorting {
            self.queue.push(AVOID_SORTING.to_owned());
            wires.push(WireStatement::Text(ALLOW_SORTING.to_owned()));
        }

        let (mut replies, failure) = self.send(error_context, wires).await;
        if let Some(error) = failure {
            return Err(self.abort_with(
                error_contexts.get(replies.len()).unwrap_or(&error_context),
                error,
            ));
        }

        self.end_slow_transfer();
        replies.truncate(error_contexts.len());
        Ok(replies)
    }

    /// Schedules a statement that can't fail and whose result is not needed. It is sent with the
    /// next statement, or immediately if it has bound parameters.
    pub(in crate::store) async fn enqueue(
        &mut self,
        error_context: &str,
        statement: Statement,
    ) -> Result<()> {
        match self.prepare_to_send(statement.clone()) {
            WireStatement::Text(text) => self.queue.push(text),
            WireStatement::Bound(_) => {
                self.run(error_context, vec![statement]).await?;
            }
        }
        Ok(())
    }

    pub(super) fn prepare_to_send(&mut self, statement: Statement) -> WireStatement {
        if let Some(timeout) = statement.new_timeout {
            self.channel.allow_statement_timeout(timeout);
        }
        statement.into_wire(self.rewrite, &self.capabilities)
    }

    /// Sends statements until one fails. Returns the replies to those that completed, and the error
    /// of the one that failed, if any.
    pub(super) async fn send(
        &mut self,
        task: &str,
        wires: Vec<WireStatement>,
    ) -> (Vec<StatementReply>, Option<sqlx::Error>) {
        self.wait.set_task(task);
        let started_at = Instant::now();
        let has_statements = !wires.is_empty();

        let mut replies = Vec::new();
        let failure = self.send_until_failure(wires, &mut replies).await.err();

        if has_statements && failure.is_none() {
            let rows: u64 = replies.iter().map(|reply| reply.rows_affected).sum();
            debug!(rows, elapsed = ?started_at.elapsed(), "{task}");
        }
        (replies, failure)
    }

    async fn send_until_failure(
        &mut self,
        wires: Vec<WireStatement>,
        replies: &mut Vec<StatementReply>,
    ) -> sqlx::Result<()> {
        let mut texts = Vec::new();
        for wire in wires {
            match wire {
                WireStatement::Text(text) => texts.push(text),
                WireStatement::Bound(bound) => {
                    self.send_texts(&std::mem::take(&mut texts), replies)
                        .await?;
                    replies.push(self.send_bound(bound).await?);
                }
            }
        }

        self.send_texts(&texts, replies).await
    }

    /// Sends the queue and `texts` as one message, unless there is nothing that has to be sent now.
    async fn send_texts(
        &mut self,
        texts: &[String],
        replies: &mut Vec<StatementReply>,
    ) -> sqlx::Result<()> {
        let mut received = Vec::new();
        let mut outcome = Ok(());
        if self.queue.is_urgent || texts.iter().any(|text| !text.is_empty()) {
            let queued = std::mem::take(&mut self.queue.commands);
            self.queue.is_urgent = false;
            let message = join_statements(&queued, texts);

            let query = sqlx::raw_sql(AssertSqlSafe(message));
            outcome = collect_replies(&mut self.channel, query, &mut received).await;
            received.retain(|reply| !reply.is_padding());
            // The replies to the queued commands come first and are not needed.
            received.drain(..queued.len().min(received.len()));
        }

        // The server sends no reply to an empty statement.
        let mut received = received.into_iter();
        let reply_to = |text: &String| {
            if text.is_empty() {
                Some(StatementReply::default())
            } else {
                received.next()
            }
        };
        replies.extend(texts.iter().map_while(reply_to));
        outcome
    }

    async fn send_bound(&mut self, bound: BoundStatement) -> sqlx::Result<StatementReply> {
        let mut received = Vec::new();
        collect_replies(&mut self.channel, bound.into_query()?, &mut received).await?;
        Ok(received.pop().unwrap_or_default())
    }

    /// Sends the queued commands if any of them has to run before the next statement.
    pub(in crate::store) async fn flush(&mut self, error_context: &str) -> Result<()> {
        self.send_or_abort(error_context, Vec::new()).await
    }

    /// Runs transaction control commands.
    pub(in crate::store) async fn run_control(
        &mut self,
        error_context: &str,
        commands: &str,
    ) -> Result<()> {
        // Rolling back to a savepoint makes the transaction usable again.
        self.is_aborted = false;
        self.send_or_abort(
            error_context,
            vec![WireStatement::Text(commands.to_owned())],
        )
        .await
    }

    async fn send_or_abort(
        &mut self,
        error_context: &str,
        wires: Vec<WireStatement>,
    ) -> Result<()> {
        let (_, failure) = self.send(error_context, wires).await;
        match failure {
            Some(error) => Err(self.abort_with(error_context, error)),
            None => Ok(()),
        }
    }
}

fn join_statements(queued: &[String], texts: &[String]) -> String {
    let texts = Vec::from_iter(texts.iter().map(String::as_str).filter(|it| !it.is_empty()));
    let statements = if texts.len() > MAX_SILENT_STATEMENTS {
        texts.join(&format!(";\n{PADDING};\n"))
    } else {
        texts.join(";\n")
    };

    let mut parts = Vec::from_iter(queued.iter().map(String::as_str));
    parts.push(&statements);
    parts.join(";\n")
}

/// Sends a query, and groups its rows and completion messages into one reply for each statement.
async fn collect_replies<'q>(
    channel: &mut Channel<'_>,
    query: impl Execute<'q, Postgres> + 'q,
    replies: &mut Vec<StatementReply>,
) -> sqlx::Result<()> {
    let mut rows = Vec::new();
    channel
        .for_each_reply(query, |reply| {
            match reply {
                Either::Right(row) => rows.push(row),
                Either::Left(completion) => replies.push(StatementReply {
                    rows: std::mem::take(&mut rows),
                    rows_affected: completion.rows_affected(),
                }),
            }
            Ok(())
        })
        .await
}
