//! Prefetching: sends many queries in one message before their results are needed. On a slow link the number of round
//! trips matters far more than their size.
//!
//! Code that runs one of these queries later in the transaction transparently gets the stored result.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::postgres::PgRow;

use super::batch::Inline;
use super::failure::failure;
use super::read::ReadTx;
use crate::error::{ExitStatus, Result};

type Answer = Result<Vec<PgRow>, sqlx::Error>;

/// Prefetched results that have not been used yet, keyed by statement text.
#[derive(Default)]
pub(in crate::store) struct Answers(BTreeMap<String, Answer>);

impl Answers {
    fn contains_all(&self, questions: &[Inline]) -> bool {
        let mut asked = questions.iter().filter(|question| question.asks()).peekable();
        asked.peek().is_some() && asked.all(|question| self.0.contains_key(&question.text()))
    }

    fn take(&mut self, question: &Inline) -> Answer {
        self.0.remove(&question.text()).unwrap_or_else(|| Ok(Vec::new()))
    }
}

impl ReadTx<'_> {
    /// Prefetches the results of `questions`. A failure is reported when its result is requested, and does not abort
    /// the transaction.
    pub async fn foresee(&mut self, questions: Vec<Inline>) {
        let mut asked: BTreeSet<String> = self.answers.0.keys().cloned().collect();
        let questions: Vec<Inline> = questions
            .into_iter()
            .filter(|question| question.sets() || asked.insert(question.text()))
            .collect();
        let answers = self.run_isolated(&questions, None).await;
        let answered = questions.iter().zip(answers).filter(|(question, _)| question.asks());
        self.answers.0.extend(answered.map(|(question, answer)| (question.text(), answer)));
    }

    /// Takes the prefetched results of `questions`, provided that all of them were prefetched.
    pub(super) fn foreseen<const N: usize>(
        &mut self,
        doing: &str,
        questions: &[Inline; N],
    ) -> Result<Option<[Vec<PgRow>; N]>> {
        if !self.answers.contains_all(questions) {
            return Ok(None);
        }
        let mut rows = std::array::from_fn(|_| Vec::new());
        for (rows, question) in rows.iter_mut().zip(questions) {
            *rows = self.answers.take(question).map_err(|error| failure(doing, error))?;
        }
        Ok(Some(rows))
    }

    /// Runs statements with a time limit for each (half a second by default). One that times out yields `None`.
    pub(in crate::store) async fn batch_within<const N: usize>(
        &mut self,
        doing: &str,
        limit: Option<Duration>,
        questions: [Inline; N],
    ) -> Result<[Option<Vec<PgRow>>; N]> {
        let answers: Vec<Answer> = if self.answers.contains_all(&questions) {
            questions.iter().map(|question| self.answers.take(question)).collect()
        } else {
            self.run_isolated(&questions, Some(limit.unwrap_or(IN_TIME))).await
        };
        let mut rows = std::array::from_fn(|_| None);
        for (rows, answer) in rows.iter_mut().zip(answers) {
            *rows = match answer.map_err(|error| failure(doing, error)) {
                Ok(answered) => Some(answered),
                Err(error) if error.status() == ExitStatus::Timeout => None,
                Err(error) => return Err(error),
            };
        }
        Ok(rows)
    }

    /// Runs statements so that one failure does not affect the others. This takes one message, plus one per failure.
    /// There are fewer answers than questions only if the transaction was aborted.
    async fn run_isolated(&mut self, questions: &[Inline], limit: Option<Duration>) -> Vec<Answer> {
        let mut answers: Vec<Answer> = Vec::new();
        if !questions.iter().any(Inline::asks) {
            return questions.iter().map(|_| Ok(Vec::new())).collect();
        }
        let texts: Vec<String> = questions.iter().map(|question| question.text_for(self)).collect();
        let limit = limit.map(|limit| Inline::limit(limit).text()).unwrap_or_default();
        let mut begin = sql!("postgres/session/within_savepoint.sql");
        loop {
            let done = answers.len();
            // Rolling back to the savepoint discarded the earlier settings.
            let again =
                (0..done).filter(|number| questions[*number].sets()).map(|number| texts[number].as_str());
            let before: Vec<&str> = [begin, &limit].into_iter().chain(again).collect();
            let end = sql!("postgres/session/within_end.sql");
            let rest = texts[done..].iter().map(String::as_str);
            let message: Vec<&str> = before.iter().copied().chain(rest).chain([end]).collect();
            let (answered, failed) = self.send(&message).await;
            // A failure outside the questions aborts the transaction, and so does a lost connection.
            let in_question = (before.len()..message.len() - 1).contains(&answered.len());
            answers.extend(answered.into_iter().skip(before.len()).take(questions.len() - done).map(Ok));
            let Some(error) = failed else { return answers };
            let aborted = !in_question || error.as_database_error().is_none();
            if answers.len() < questions.len() {
                answers.push(Err(error));
            }
            if aborted {
                self.broken = true;
                return answers;
            }
            begin = sql!("postgres/session/within_again.sql");
        }
    }
}

/// The time limit for queries whose result is useful but optional.
pub(in crate::store) const IN_TIME: Duration = Duration::from_millis(500);
