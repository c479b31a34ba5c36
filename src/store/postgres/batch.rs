//! Several statements as one message, where their number would cost more than they do.
//!
//! A statement with parameters takes two round trips, and each end has to wake up for each. The simple protocol takes
//! any number of statements at once, but no parameters; so they are written into the text, in one place, from types
//! that can only be written one way. For ids, numbers and names of our own making; what somebody typed goes the other way.

use std::fmt::Write;
use std::time::{Duration, Instant};

use futures_util::TryStreamExt;
use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, Either};
use tracing::debug;
use uuid::Uuid;

use super::read::ReadTx;
use crate::domain::tools::instant::Instant as Time;
use crate::error::Result;

/// Begins conditions that a statement needs only where more is asked than an [`Inline`] one can hold.
const MORE: &str = "-- where more is asked:";
/// Ends them.
const END: &str = "-- end";

/// A statement from one of the `.sql` files with what its parameters stand for.
pub struct Inline {
    sql: &'static str,
    values: Vec<String>,
    sets: bool,
}

impl Inline {
    /// A statement whose parameters come next, in their order.
    pub(in crate::store) fn new(sql: &'static str) -> Self {
        Self { sql, values: Vec::new(), sets: false }
    }

    /// Whether it is there to be answered.
    pub(super) fn asks(&self) -> bool {
        !self.sets && !self.sql.is_empty()
    }

    /// Whether it is there for what it does to the transaction.
    pub(super) fn sets(&self) -> bool {
        self.sets
    }

    fn setting(self) -> Self {
        Self { sets: true, ..self }
    }

    /// The time limit of each of the statements that follow in the transaction.
    pub(in crate::store) fn limit(limit: Duration) -> Self {
        let milliseconds = limit.as_millis().max(1).to_string();
        Self::new(sql!("postgres/session/limit.sql")).name(&milliseconds).setting()
    }

    /// An id.
    pub(in crate::store) fn id(mut self, id: Uuid) -> Self {
        self.values.push(format!("'{id}'::uuid"));
        self
    }

    /// Ids.
    pub(in crate::store) fn ids(mut self, ids: &[Uuid]) -> Self {
        let ids: Vec<String> = ids.iter().map(Uuid::to_string).collect();
        self.values.push(format!("'{{{}}}'::uuid[]", ids.join(",")));
        self
    }

    /// Numbers.
    pub(in crate::store) fn ints(mut self, numbers: &[i32]) -> Self {
        let numbers: Vec<String> = numbers.iter().map(i32::to_string).collect();
        self.values.push(format!("'{{{}}}'::int[]", numbers.join(",")));
        self
    }

    /// A number.
    pub(in crate::store) fn int(mut self, number: i32) -> Self {
        self.values.push(format!("({number})"));
        self
    }

    /// What another statement answers, which has one value.
    pub(in crate::store) fn answer(mut self, question: &Self) -> Self {
        self.values.push(format!("({})", question.text()));
        self
    }

    /// A moment.
    pub(in crate::store) fn time(mut self, time: Time) -> Self {
        self.values.push(format!("'{time}'::timestamptz"));
        self
    }

    /// A text that somebody may have typed: by its bytes, which can be written in one way only.
    pub(in crate::store) fn typed(mut self, text: &str) -> Self {
        let bytes: String = text.bytes().map(|byte| format!("{byte:02x}")).collect();
        self.values.push(format!("convert_from(decode('{bytes}', 'hex'), 'UTF8')"));
        self
    }

    /// A span of time.
    pub(in crate::store) fn interval(mut self, span: Duration) -> Self {
        self.values.push(format!("'{} milliseconds'::interval", span.as_millis()));
        self
    }

    /// Parameters that stand for nothing.
    pub(in crate::store) fn nulls(mut self, count: usize) -> Self {
        self.values.extend(std::iter::repeat_n("NULL".to_owned(), count));
        self
    }

    /// A condition.
    pub(in crate::store) fn flag(mut self, flag: bool) -> Self {
        self.values.push(flag.to_string());
        self
    }

    /// A name or a setting of our own making.
    pub(in crate::store) fn name(mut self, name: &str) -> Self {
        // Escapes are spelled out, so that it does not matter what the server takes a backslash for.
        let escaped = name.replace('\\', r"\\").replace('\'', r"\'");
        self.values.push(format!("E'{escaped}'"));
        self
    }

    /// The text with the parameters in their places. Comments go first: a name in one could end it; and so does what stands
    /// between [`MORE`] and [`END`], which is about things that people type.
    pub(in crate::store) fn text(&self) -> String {
        let mut text = String::with_capacity(self.sql.len());
        let mut more = false;
        for line in self.sql.lines() {
            match line.trim_start() {
                MORE => more = true,
                END => more = false,
                _ => {}
            }
            if more {
                continue;
            }
            let mut code = line.split("--").next().unwrap_or_default();
            while let Some(at) = code.find('$') {
                text.push_str(&code[..at]);
                let digits = code[at + 1..].bytes().take_while(u8::is_ascii_digit).count();
                let number = code[at + 1..=at + digits].parse::<usize>().ok();
                match number.and_then(|number| self.values.get(number.checked_sub(1)?)) {
                    Some(value) => text.push_str(value),
                    None => text.push('$'),
                }
                code = &code[at + 1 + digits..];
            }
            text.push_str(code);
            text.push('\n');
        }
        text
    }
}

impl ReadTx<'_> {
    /// The rows of several statements, statement by statement. Their columns come as text. A statement without SQL
    /// gives none.
    pub(in crate::store) async fn batch<const N: usize>(
        &mut self,
        doing: &str,
        statements: [Inline; N],
    ) -> Result<[Vec<PgRow>; N]> {
        if let Some(answers) = self.foreseen(doing, &statements)? {
            return Ok(answers);
        }
        let begun = Instant::now();
        let texts = statements.each_ref().map(Inline::text);
        let (answered, failed) = self.send(&texts.each_ref().map(String::as_str)).await;
        if let Some(error) = failed {
            return Err(self.ran_into(doing, error));
        }
        debug!(statements = N, elapsed = ?begun.elapsed(), "{doing}");
        let mut results = std::array::from_fn(|_| Vec::new());
        results.iter_mut().zip(answered).for_each(|(rows, answered)| *rows = answered);
        Ok(results)
    }

    /// Sends statements as one message: the rows of those that were answered in full, and what the next one ran into.
    pub(super) async fn send(&mut self, statements: &[&str]) -> (Vec<Vec<PgRow>>, Option<sqlx::Error>) {
        let mut text = std::mem::take(&mut self.settings);
        let mut settling = !text.is_empty();
        if settling {
            text.push_str(";\n");
        }
        for statement in statements {
            let _ = writeln!(text, "{statement};");
        }
        let mut answered: Vec<Vec<PgRow>> = Vec::new();
        let mut rows = Vec::new();
        let mut stream = sqlx::raw_sql(AssertSqlSafe(text)).fetch_many(&mut *self.connection);
        loop {
            // The server passes over what is empty without a word.
            while !settling && statements.get(answered.len()).is_some_and(|next| next.trim().is_empty()) {
                answered.push(Vec::new());
            }
            match stream.try_next().await {
                Ok(Some(Either::Left(_))) if settling => settling = false,
                Ok(Some(Either::Left(_))) => answered.push(std::mem::take(&mut rows)),
                Ok(Some(Either::Right(row))) if !settling => rows.push(row),
                Ok(Some(Either::Right(_))) => {}
                Ok(None) => return (answered, None),
                Err(error) => return (answered, Some(error)),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_stand_where_they_are_named_and_nowhere_else() {
        let (a, b) = (Uuid::from_u128(1), Uuid::from_u128(2));
        let statement = Inline::new("-- $1 ids\nSELECT $2, $1 -- and $3\nWHERE x = $3 OR $4 OR $10")
            .ids(&[a, b])
            .int(-4)
            .name("o'b\\c\n-- x")
            .flag(true);
        assert_eq!(
            statement.text(),
            format!("\nSELECT (-4), '{{{a},{b}}}'::uuid[] \nWHERE x = E'o\\'b\\\\c\n-- x' OR true OR $\n")
        );
        assert_eq!(Inline::new("a = $1").id(a).text(), format!("a = '{a}'::uuid\n"));
        let more = "SELECT 1\n  -- where more is asked:\nWHERE $1\n  -- end\nLIMIT $2";
        assert_eq!(Inline::new(more).nulls(1).int(3).text(), "SELECT 1\n  \nLIMIT (3)\n");
    }
}
