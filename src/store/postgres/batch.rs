//! Sends statements in as few round trips as their arguments allow.

use std::time::Instant;

use futures_util::TryStreamExt;
use futures_util::stream::BoxStream;
use sqlx::postgres::{PgQueryResult, PgRow};
use sqlx::{AssertSqlSafe, Either, Executor};
use tracing::debug;

use super::read::ReadTx;
use super::statement::{BoundStatement, Statement, WireStatement};
use crate::error::Result;

/// Settings, savepoints and notifications that have not been sent yet. They go with the next
/// statement that travels as text.
///
/// Nothing that can fail belongs here, because its error would be blamed on another statement.
#[derive(Default)]
pub(in crate::store) struct CommandQueue {
    commands: Vec<String>,
    /// Whether a command has to run before the next statement, even if that takes a trip of its
    /// own.
    is_urgent: bool,
}

impl CommandQueue {
    pub fn starting_with(command: String) -> Self {
        Self {
            commands: vec![command],
            is_urgent: true,
        }
    }

    /// Queues a command that has to run before the next statement.
    pub fn push(&mut self, command: String) {
        self.commands.push(command);
        self.is_urgent = true;
    }

    /// Queues a command that bound statements may overtake, and that a commit or rollback makes
    /// unnecessary.
    pub fn push_for_later(&mut self, command: String) {
        self.commands.push(command);
    }
}

/// The result of one statement.
#[derive(Default)]
pub(super) struct StatementReply {
    pub rows: Vec<PgRow>,
    pub changed: u64,
}

impl ReadTx<'_> {
    /// Runs statements in order and returns the rows of each. Those that go as text share one round
    /// trip.
    pub(in crate::store) async fn batch<const N: usize>(
        &mut self,
        doing: &str,
        statements: [Statement; N],
    ) -> Result<[Vec<PgRow>; N]> {
        let mut replies = self.run(doing, statements.into()).await?.into_iter();
        Ok(std::array::from_fn(|_| {
            replies.next().unwrap_or_default().rows
        }))
    }

    /// Returns one reply for each statement, from the prefetched results if they are all there.
    pub(super) async fn run(
        &mut self,
        doing: &str,
        statements: Vec<Statement>,
    ) -> Result<Vec<StatementReply>> {
        if let Some(replies) = self.take_prefetched(doing, &statements) {
            return replies;
        }

        let descriptions: Vec<&str> = statements
            .iter()
            .map(|statement| statement.doing.unwrap_or(doing))
            .collect();
        let wires = statements
            .into_iter()
            .map(|statement| self.wire(statement))
            .collect();

        let started = Instant::now();
        let (replies, failed) = self.send(wires).await;
        if let Some(error) = failed {
            return Err(self.abort_with(descriptions.get(replies.len()).unwrap_or(&doing), error));
        }

        let rows: u64 = replies.iter().map(|reply| reply.changed).sum();
        debug!(rows, elapsed = ?started.elapsed(), "{doing}");
        Ok(replies)
    }

    /// Runs a statement that can't fail and whose result is not needed. If it goes as text, it
    /// waits for the next one.
    pub(in crate::store) async fn enqueue(
        &mut self,
        doing: &str,
        statement: Statement,
    ) -> Result<()> {
        match self.wire(statement.clone()) {
            WireStatement::Text(text) => self.queue.push(text),
            WireStatement::Bound(_) => {
                self.run(doing, vec![statement]).await?;
            }
        }
        Ok(())
    }

    pub(super) fn wire(&self, statement: Statement) -> WireStatement {
        statement.into_wire(self.fit, &self.capabilities)
    }

    /// Returns the replies to the statements that completed, and the error of the next, if any.
    pub(super) async fn send(
        &mut self,
        wires: Vec<WireStatement>,
    ) -> (Vec<StatementReply>, Option<sqlx::Error>) {
        let mut replies = Vec::new();
        let failed = self.send_until_failure(wires, &mut replies).await.err();
        (replies, failed)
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
            let queued = std::mem::take(&mut self.queue).commands;
            let message = queued
                .iter()
                .chain(texts)
                .map(String::as_str)
                .collect::<Vec<_>>()
                .join(";\n");

            let results = self
                .connection
                .fetch_many(sqlx::raw_sql(AssertSqlSafe(message)));
            outcome = receive(results, &mut received).await;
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
        let results = self.connection.fetch_many(bound.into_query()?);
        receive(results, &mut received).await?;
        Ok(received.pop().unwrap_or_default())
    }

    /// Sends what has to run before the next statement.
    pub(in crate::store) async fn flush(&mut self, doing: &str) -> Result<()> {
        self.send_or_abort(doing, Vec::new()).await
    }

    /// Runs transaction control commands.
    pub(in crate::store) async fn control(&mut self, doing: &str, commands: &str) -> Result<()> {
        // Rolling back to a savepoint makes the transaction usable again.
        self.broken = false;
        self.send_or_abort(doing, vec![WireStatement::Text(commands.to_owned())])
            .await
    }

    async fn send_or_abort(&mut self, doing: &str, wires: Vec<WireStatement>) -> Result<()> {
        let (_, failed) = self.send(wires).await;
        match failed {
            Some(error) => Err(self.abort_with(doing, error)),
            None => Ok(()),
        }
    }
}

type Results<'c> = BoxStream<'c, sqlx::Result<Either<PgQueryResult, PgRow>>>;

async fn receive(mut results: Results<'_>, replies: &mut Vec<StatementReply>) -> sqlx::Result<()> {
    let mut rows = Vec::new();
    while let Some(result) = results.try_next().await? {
        match result {
            Either::Right(row) => rows.push(row),
            Either::Left(done) => {
                replies.push(StatementReply {
                    rows: std::mem::take(&mut rows),
                    changed: done.rows_affected(),
                });
            }
        }
    }
    Ok(())
}
