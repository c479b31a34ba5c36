//! Sends several statements in one message, for cases where round trips cost more than the statements.
//!
//! A statement with parameters takes two round trips, and each one wakes up both ends. The simple protocol accepts any
//! number of statements at once, but no parameters. Values are therefore written into the text, only here, and only
//! from types with an unambiguous literal. Use this for ids, numbers and our own names. User input is bound as a
//! parameter, or hex-encoded by [`Inline::typed`].

use std::fmt::Write;
use std::time::{Duration, Instant};

use futures_util::TryStreamExt;
use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, Either};
use tracing::debug;
use uuid::Uuid;

use super::depth::Cut;
use super::read::ReadTx;
use super::statement::Sql;
use crate::domain::tools::instant::Instant as Time;
use crate::error::Result;

/// Starts a section of filter conditions that an [`Inline`] statement omits.
const MORE: &str = "-- where more is asked:";
/// Ends that section.
const END: &str = "-- end";

/// A statement from a `.sql` file, with the values of its parameters.
pub struct Inline {
    sql: Sql,
    values: Vec<String>,
    sets: bool,
    cut: Option<Cut>,
}

impl Inline {
    /// Starts a statement. Add its parameters in order.
    pub(in crate::store) fn new(sql: impl Into<Sql>) -> Self {
        Self { sql: sql.into(), values: Vec::new(), sets: false, cut: None }
    }

    /// Stops the statement's scan at `cut`.
    pub(in crate::store) fn up_to(self, cut: Option<Cut>) -> Self {
        Self { cut, ..self }
    }

    /// Whether the statement is run for its result.
    pub(super) fn asks(&self) -> bool {
        !self.sets && !self.sql.is_empty()
    }

    /// Whether the statement changes a setting of the transaction.
    pub(super) fn sets(&self) -> bool {
        self.sets
    }

    fn setting(self) -> Self {
        Self { sets: true, ..self }
    }

    /// Sets the timeout for each later statement of the transaction.
    pub(in crate::store) fn limit(limit: Duration) -> Self {
        let milliseconds = limit.as_millis().max(1).to_string();
        Self::new(sql!("postgres/session/limit.sql")).name(&milliseconds).setting()
    }

    pub(in crate::store) fn id(mut self, id: Uuid) -> Self {
        self.values.push(format!("'{id}'::uuid"));
        self
    }

    pub(in crate::store) fn ids(mut self, ids: &[Uuid]) -> Self {
        let ids: Vec<String> = ids.iter().map(Uuid::to_string).collect();
        self.values.push(format!("'{{{}}}'::uuid[]", ids.join(",")));
        self
    }

    pub(in crate::store) fn ints(mut self, numbers: &[i32]) -> Self {
        let numbers: Vec<String> = numbers.iter().map(i32::to_string).collect();
        self.values.push(format!("'{{{}}}'::int[]", numbers.join(",")));
        self
    }

    pub(in crate::store) fn int(mut self, number: i32) -> Self {
        self.values.push(format!("({number})"));
        self
    }

    /// Adds a scalar subquery. Like any value it is not fitted to the schema, so it cannot read a shape.
    pub(in crate::store) fn answer(mut self, question: &Self) -> Self {
        self.values.push(format!("({})", question.text()));
        self
    }

    pub(in crate::store) fn time(mut self, time: Time) -> Self {
        self.values.push(format!("'{time}'::timestamptz"));
        self
    }

    /// Adds text that may be user input. It is hex-encoded, so it needs no escaping.
    pub(in crate::store) fn typed(mut self, text: &str) -> Self {
        let bytes: String = text.bytes().map(|byte| format!("{byte:02x}")).collect();
        self.values.push(format!("convert_from(decode('{bytes}', 'hex'), 'UTF8')"));
        self
    }

    pub(in crate::store) fn interval(mut self, span: Duration) -> Self {
        self.values.push(format!("'{} milliseconds'::interval", span.as_millis()));
        self
    }

    pub(in crate::store) fn nulls(mut self, count: usize) -> Self {
        self.values.extend(std::iter::repeat_n("NULL".to_owned(), count));
        self
    }

    pub(in crate::store) fn flag(mut self, flag: bool) -> Self {
        self.values.push(flag.to_string());
        self
    }

    /// Adds a name or setting that this program generated.
    pub(in crate::store) fn name(mut self, name: &str) -> Self {
        // An E'' literal works regardless of `standard_conforming_strings`.
        let escaped = name.replace('\\', r"\\").replace('\'', r"\'");
        self.values.push(format!("E'{escaped}'"));
        self
    }

    /// Renders the statement with its parameters filled in, for any schema.
    pub(in crate::store) fn text(&self) -> String {
        self.filled(&self.code())
    }

    /// Like [`text`](Self::text), for the schema of `tx`. The values go in last, so that they are never rewritten.
    pub(super) fn text_for(&self, tx: &ReadTx<'_>) -> String {
        self.filled(&tx.fitted(&self.code()))
    }

    /// The statement without comments, because a value containing a newline could break out of one. The user's filters
    /// between [`MORE`] and [`END`] are stripped too.
    fn code(&self) -> String {
        let mut code = String::with_capacity(self.sql.len());
        let mut more = false;
        for line in self.sql.lines() {
            match line.trim_start() {
                MORE => more = true,
                END => more = false,
                _ => {}
            }
            if !more {
                code.extend([line.split("--").next().unwrap_or_default(), "\n"]);
            }
        }
        self.cut.map(|cut| cut.apply(&code)).unwrap_or(code)
    }

    fn filled(&self, mut code: &str) -> String {
        let mut text = String::with_capacity(code.len());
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
        text + code
    }
}

impl ReadTx<'_> {
    /// Returns the rows of each statement, with columns in text format. An empty statement yields no rows.
    pub(in crate::store) async fn batch<const N: usize>(
        &mut self,
        doing: &str,
        statements: [Inline; N],
    ) -> Result<[Vec<PgRow>; N]> {
        if let Some(answers) = self.foreseen(doing, &statements)? {
            return Ok(answers);
        }
        let begun = Instant::now();
        let texts = statements.each_ref().map(|statement| statement.text_for(self));
        let (answered, failed) = self.send(&texts.each_ref().map(String::as_str)).await;
        if let Some(error) = failed {
            return Err(self.abort_with(doing, error));
        }
        debug!(statements = N, elapsed = ?begun.elapsed(), "{doing}");
        let mut results = std::array::from_fn(|_| Vec::new());
        results.iter_mut().zip(answered).for_each(|(rows, answered)| *rows = answered);
        Ok(results)
    }

    /// Sends statements as one message. Returns the rows of those that completed, and the error of the next, if any.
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
            // The server sends no response for an empty statement.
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
    fn parameters_are_substituted_only_outside_comments() {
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
