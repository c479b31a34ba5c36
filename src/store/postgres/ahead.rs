//! Questions that are asked before anybody needs their answers, many in one message: who is far from the database waits for
//! each message, and hardly for what is in it.
//!
//! Whoever asks one of them later in the same transaction is given its answer, and need not know of this.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sqlx::postgres::PgRow;

use super::batch::Inline;
use super::failure::failure;
use super::read::ReadTx;
use crate::error::{ExitStatus, Result};

/// What a statement came to.
type Answer = Result<Vec<PgRow>, sqlx::Error>;

/// What was answered and not asked for yet, by the text of the statement.
#[derive(Default)]
pub(in crate::store) struct Answers(BTreeMap<String, Answer>);

impl Answers {
    /// Whether all of these were answered.
    fn hold(&self, questions: &[Inline]) -> bool {
        let mut asked = questions.iter().filter(|question| question.asks()).peekable();
        asked.peek().is_some() && asked.all(|question| self.0.contains_key(&question.text()))
    }

    fn take(&mut self, question: &Inline) -> Answer {
        self.0.remove(&question.text()).unwrap_or_else(|| Ok(Vec::new()))
    }
}

impl ReadTx<'_> {
    /// Asks questions ahead. One that fails is as if it had failed when it is asked, except that the transaction goes on.
    pub async fn foresee(&mut self, questions: Vec<Inline>) {
        let mut asked: BTreeSet<String> = self.answers.0.keys().cloned().collect();
        let questions: Vec<Inline> = questions
            .into_iter()
            .filter(|question| question.sets() || asked.insert(question.text()))
            .collect();
        let answers = self.apart(&questions, None).await;
        let answered = questions.iter().zip(answers).filter(|(question, _)| question.asks());
        self.answers.0.extend(answered.map(|(question, answer)| (question.text(), answer)));
    }

    /// What was answered ahead, where that is all of these questions.
    pub(super) fn foreseen<const N: usize>(
        &mut self,
        doing: &str,
        questions: &[Inline; N],
    ) -> Result<Option<[Vec<PgRow>; N]>> {
        if !self.answers.hold(questions) {
            return Ok(None);
        }
        let mut rows = std::array::from_fn(|_| Vec::new());
        for (rows, question) in rows.iter_mut().zip(questions) {
            *rows = self.answers.take(question).map_err(|error| failure(doing, error))?;
        }
        Ok(Some(rows))
    }

    /// The rows of statements that are given so long each, or half a second; `None` where that was not enough.
    pub(in crate::store) async fn batch_within<const N: usize>(
        &mut self,
        doing: &str,
        limit: Option<Duration>,
        questions: [Inline; N],
    ) -> Result<[Option<Vec<PgRow>>; N]> {
        let answers: Vec<Answer> = if self.answers.hold(&questions) {
            questions.iter().map(|question| self.answers.take(question)).collect()
        } else {
            self.apart(&questions, Some(limit.unwrap_or(IN_TIME))).await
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

    /// What each of these comes to, whatever becomes of the others: one message, and another one for each that fails. Shorter
    /// only where the transaction ends with it.
    async fn apart(&mut self, questions: &[Inline], limit: Option<Duration>) -> Vec<Answer> {
        let mut answers: Vec<Answer> = Vec::new();
        if !questions.iter().any(Inline::asks) {
            return questions.iter().map(|_| Ok(Vec::new())).collect();
        }
        let texts: Vec<String> = questions.iter().map(Inline::text).collect();
        let limit = limit.map(|limit| Inline::limit(limit).text()).unwrap_or_default();
        let mut begin = sql!("postgres/session/within_savepoint.sql");
        loop {
            let done = answers.len();
            // What the earlier ones set went with the savepoint.
            let again =
                (0..done).filter(|number| questions[*number].sets()).map(|number| texts[number].as_str());
            let before: Vec<&str> = [begin, &limit].into_iter().chain(again).collect();
            let end = sql!("postgres/session/within_end.sql");
            let rest = texts[done..].iter().map(String::as_str);
            let message: Vec<&str> = before.iter().copied().chain(rest).chain([end]).collect();
            let (answered, failed) = self.send(&message).await;
            // What goes wrong before or behind the questions ends the transaction, and so does a lost connection.
            let in_question = (before.len()..message.len() - 1).contains(&answered.len());
            answers.extend(answered.into_iter().skip(before.len()).take(questions.len() - done).map(Ok));
            let Some(error) = failed else { return answers };
            let over = !in_question || error.as_database_error().is_none();
            if answers.len() < questions.len() {
                answers.push(Err(error));
            }
            if over {
                self.broken = true;
                return answers;
            }
            begin = sql!("postgres/session/within_again.sql");
        }
    }
}

/// How long something may take that is good to know and not needed.
pub(in crate::store) const IN_TIME: Duration = Duration::from_millis(500);
