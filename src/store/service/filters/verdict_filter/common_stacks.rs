//! Spares the server from sending the same stack trace with thousands of dead letters.
//!
//! The *message* of an error is the text before its first frame. Its *stack* is the whole text with
//! a placeholder for each copy of the message, of which an inbox error has two (facts §15.2). If
//! whizbang already has an error's stack, the server sends only the message.

use std::collections::HashMap;

use sqlx::FromRow;

use crate::error::Result;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    SAMPLE = [include_str!("common_stacks.sql")], needs: ["wh_dead_letters"];
}

/// The placeholder for the message, as the `error_stack` macro writes it.
const PLACEHOLDER: char = '\u{1}';
/// About how many dead letters are sampled. A table with fewer is not worth sampling.
const SAMPLE_ROWS: i64 = 4_000;

/// The stacks that occur several times in a sample of the dead letters, split at the placeholders.
#[derive(Default)]
pub(super) struct CommonStacks(HashMap<i64, Vec<String>>);

#[derive(FromRow)]
struct StackRow {
    hash: i64,
    #[sqlx(try_from = "LossyText")]
    stack: String,
}

impl CommonStacks {
    pub async fn fetch(tx: &mut ReadTx<'_>) -> Result<Self> {
        let estimate = tx.capabilities().estimated_rows.get("wh_dead_letters");
        let Some(&table_rows) = estimate.filter(|&&rows| rows > SAMPLE_ROWS) else {
            return Ok(Self::default());
        };

        let query = statement(SAMPLE)
            .param("sample_rows", SAMPLE_ROWS)
            .param("table_rows", table_rows);
        let rows: Vec<StackRow> = tx.fetch_all("read the errors", query).await?;

        let split = |stack: &str| stack.split(PLACEHOLDER).map(str::to_owned).collect();
        let stacks = rows.into_iter().map(|row| (row.hash, split(&row.stack)));
        Ok(Self(stacks.collect()))
    }

    pub fn hashes(&self) -> Vec<i64> {
        self.0.keys().copied().collect()
    }

    /// Returns the whole error. `text` is only its message if `stack` names a common stack.
    pub fn restore(&self, text: String, stack: Option<i64>) -> String {
        match stack.and_then(|hash| self.0.get(&hash)) {
            Some(parts) => parts.join(&text),
            None => text,
        }
    }
}
