//! Prefetching: sends many queries in one message before their results are needed. On a slow link
//! the number of round trips matters far more than their size.
//!
//! Code that runs one of these queries later in the transaction transparently gets the stored
//! result, once.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::postgres::PgRow;

use super::batch::Reply;
use super::failure::failure;
use super::read::ReadTx;
use super::statement::{Statement, Wire};
use crate::error::{ExitStatus, Result};

/// The timeout for queries whose result is useful but optional.
pub(in crate::store) const IN_TIME: Duration = Duration::from_millis(500);

/// Ends the savepoint `within`, and with it the timeouts and failures since it was set.
pub(in crate::store) const LEAVE_SAVEPOINT: &str =
    "ROLLBACK TO SAVEPOINT within; RELEASE SAVEPOINT within";

type Answer = Result<Reply, sqlx::Error>;

/// Prefetched results that have not been used yet, keyed by statement text.
#[derive(Default)]
pub(in crate::store) struct Answers(BTreeMap<String, Answer>);

impl ReadTx<'_> {
    /// Prefetches the results of `questions`. A failure is reported when its result is requested,
    /// and does not abort the transaction. Questions with bound arguments are left for later,
    /// because they can't share a trip.
    pub async fn foresee(&mut self, questions: Vec<Statement>) {
        let mut asked: BTreeSet<String> = self.answers.0.keys().cloned().collect();
        let (questions, texts): (Vec<Statement>, Vec<String>) = questions
            .into_iter()
            .filter_map(|question| self.text_of(&question).map(|text| (question, text)))
            .filter(|(question, text)| question.sets() || asked.insert(text.clone()))
            .unzip();
        let answers = self.run_isolated(&questions, None).await;
        let answered = texts.into_iter().zip(answers).zip(&questions);

        self.answers.0.extend(
            answered
                .filter(|(_, question)| question.asks())
                .map(|(answer, _)| answer),
        );
    }

    /// Drops the prefetched results. What was read before a lock or a change says nothing about the
    /// time after it.
    pub(in crate::store) fn forget_prefetched(&mut self) {
        self.answers.0.clear();
    }

    fn text_of(&self, question: &Statement) -> Option<String> {
        self.wire(question.clone()).text().map(str::to_owned)
    }

    /// Takes the prefetched results of `questions`, provided that all of them were prefetched.
    fn take_answers(&mut self, questions: &[Statement]) -> Option<Vec<Answer>> {
        if self.answers.0.is_empty() || !questions.iter().any(Statement::asks) {
            return None;
        }

        let texts: Vec<String> = questions
            .iter()
            .map(|one| self.text_of(one))
            .collect::<Option<_>>()?;
        let mut asked = questions
            .iter()
            .zip(&texts)
            .filter(|(question, _)| question.asks());
        if !asked.all(|(_, text)| self.answers.0.contains_key(text)) {
            return None;
        }

        Some(
            texts
                .iter()
                .map(|text| self.answers.0.remove(text).unwrap_or(Ok(Reply::default())))
                .collect(),
        )
    }

    /// Like [`take_answers`](Self::take_answers), but the first failure fails all.
    pub(super) fn foreseen(
        &mut self,
        doing: &str,
        questions: &[Statement],
    ) -> Option<Result<Vec<Reply>>> {
        let answers = self.take_answers(questions)?.into_iter().zip(questions);
        let reply = |(answer, question): (Answer, &Statement)| {
            answer.map_err(|error| failure(question.doing.unwrap_or(doing), error))
        };
        Some(answers.map(reply).collect())
    }

    /// Runs statements with a timeout for each (half a second by default). One that times out
    /// yields `None`.
    pub(in crate::store) async fn batch_within<const N: usize>(
        &mut self,
        doing: &str,
        limit: Option<Duration>,
        questions: [Statement; N],
    ) -> Result<[Option<Vec<PgRow>>; N]> {
        let answers = match self.take_answers(&questions) {
            Some(answers) => answers,
            None => {
                self.run_isolated(&questions, Some(limit.unwrap_or(IN_TIME)))
                    .await
            }
        };

        let mut rows = std::array::from_fn(|_| None);
        for (rows, answer) in rows.iter_mut().zip(answers) {
            *rows = match answer.map_err(|error| failure(doing, error)) {
                Ok(reply) => Some(reply.rows),
                Err(error) if error.status() == ExitStatus::Timeout => None,
                Err(error) => return Err(error),
            };
        }

        Ok(rows)
    }

    /// Runs statements so that one failure does not affect the others. This takes one message, plus
    /// one per failure. There are fewer answers than questions only if the transaction was aborted.
    async fn run_isolated(
        &mut self,
        questions: &[Statement],
        limit: Option<Duration>,
    ) -> Vec<Answer> {
        if !questions.iter().any(Statement::asks) {
            return questions.iter().map(|_| Ok(Reply::default())).collect();
        }

        let mut answers: Vec<Answer> = Vec::new();
        let mut begin = "SAVEPOINT within";
        loop {
            let (done, open) = questions.split_at(answers.len());
            // Rolling back to the savepoint discarded the earlier settings.
            let settings = done.iter().filter(|question| question.sets()).cloned();
            let mut message = vec![Wire::Text(begin.to_owned())];
            message.extend(
                limit
                    .map(Statement::limit)
                    .into_iter()
                    .chain(settings)
                    .map(|one| self.wire(one)),
            );

            let first = message.len();
            message.extend(open.iter().map(|question| self.wire(question.clone())));
            message.push(Wire::Text(LEAVE_SAVEPOINT.to_owned()));

            let (replies, failed) = self.send(message).await;
            // A failure outside the questions aborts the transaction, and so does a lost
            // connection.
            let in_question = (first..first + open.len()).contains(&replies.len());
            answers.extend(replies.into_iter().skip(first).take(open.len()).map(Ok));
            let Some(error) = failed else { return answers };

            let aborted = !in_question || error.as_database_error().is_none();
            if answers.len() < questions.len() {
                answers.push(Err(error));
            }

            if aborted {
                self.broken = true;
                return answers;
            }

            begin = "ROLLBACK TO SAVEPOINT within";
        }
    }
}
