//! Dead letters whole, with whatever columns the table has: out of it and into it. The database makes and reads their JSON,
//! so that every digit and letter stays.

use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use super::filters::{self, Seen, on_dead_letters};
use super::judged::{self, Admitted};
use crate::domain::filter::DeadLetterFilter;
use crate::error::{ExitStatus, Result};
use crate::store::postgres::read::{ReadTx, statement};

/// Most dead letters of a page.
const MOST: i64 = 20_000;
/// Dead letters of the first page, of whose size nothing is known.
const FIRST: i64 = 1_000;
/// Bytes of a page, but for the last dead letter on it.
const BYTES: i64 = 8 * 1024 * 1024;

/// How dead letters are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// One JSON object a line.
    Ndjson,
    /// RFC 4180, without the heading. Nothing is an empty field, an empty text one in quotes.
    Csv,
}

/// Where an export stands.
#[derive(Clone, Copy, Debug)]
pub struct Place {
    after: Option<Uuid>,
    limit: i64,
}

impl Default for Place {
    fn default() -> Self {
        Self { after: None, limit: FIRST }
    }
}

/// The next dead letters of an export.
#[derive(Clone, Debug, Default)]
pub struct Page {
    /// As they are written.
    pub text: String,
    /// How many they are.
    pub count: u64,
    /// Where the next page begins; `None` when this was the last.
    pub next: Option<Place>,
}

#[derive(FromRow)]
struct Line {
    id: Uuid,
    line: String,
}

#[derive(FromRow)]
struct Fields {
    id: Uuid,
    fields: Vec<Option<String>>,
}

/// A column of wh_dead_letters.
#[derive(Clone, Debug, Default, FromRow)]
pub struct ColumnName {
    /// Its name.
    pub name: String,
    /// Whether it has to have a value.
    pub required: bool,
    /// Whether its text in csv is JSON.
    pub is_json: bool,
    /// Whether it holds text, which may be empty.
    pub is_text: bool,
    /// Whether it holds times with their offset.
    pub is_time: bool,
    /// Whether it holds whole numbers.
    pub is_number: bool,
}

/// The columns of wh_dead_letters, in their order.
///
/// # Errors
/// Schema (7) where there are none; what the database runs into.
pub async fn columns(tx: &mut ReadTx<'_>) -> Result<Vec<ColumnName>> {
    tx.capabilities().require_dead_letters()?;
    tx.rows("look at the columns", statement(sql!("service/dead_letters/columns.sql"))).await
}

/// A line of csv.
pub fn csv_line<'f>(fields: impl IntoIterator<Item = Option<&'f str>>, text: &mut String) {
    for (position, field) in fields.into_iter().enumerate() {
        if position > 0 {
            text.push(',');
        }
        let Some(field) = field else { continue };
        if !field.is_empty() && !field.contains(['"', ',', '\n', '\r']) {
            text.push_str(field);
            continue;
        }
        text.push('"');
        for (part, piece) in field.split('"').enumerate() {
            if part > 0 {
                text.push_str("\"\"");
            }
            text.push_str(piece);
        }
        text.push('"');
    }
    text.push_str("\r\n");
}

/// What an export with this filter goes by to its end.
///
/// # Errors
/// What the database runs into.
pub async fn admitted(tx: &mut ReadTx<'_>, filter: &DeadLetterFilter) -> Result<Admitted> {
    tx.capabilities().require_dead_letters()?;
    Ok(judged::dead_letters(tx, filter, false).await?.0)
}

#[derive(FromRow)]
struct Count {
    count: i64,
}

/// How many dead letters an export comes to, as far as it is known when it begins. The parameters are those of [`page`].
///
/// # Errors
/// As there; timeout (10) where counting takes longer than two seconds.
pub async fn count(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    only: Option<&[Uuid]>,
    admitted: &Admitted,
) -> Result<u64> {
    tx.capabilities().require_dead_letters()?;
    tx.limit(Duration::from_secs(2)).await?;
    let count = filters::dead_letters(
        on_dead_letters!("service/dead_letters/count.sql"),
        filter,
        admitted,
        Seen::by(tx),
    );
    let counted: Count = tx.row("count the dead letters", count.bind(only.map(<[Uuid]>::to_vec))).await?;
    Ok(counted.count.unsigned_abs())
}

/// The dead letters from `place` on that pass the filter, oldest first, as many as have room on a page. `only`: these of them.
/// `admitted`: as [`admitted`] gave it.
///
/// # Errors
/// Schema (7) where there are none; what the database runs into.
pub async fn page(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    only: Option<&[Uuid]>,
    admitted: &Admitted,
    form: Form,
    place: Place,
) -> Result<Page> {
    tx.capabilities().require_dead_letters()?;
    let sql = match form {
        Form::Ndjson => on_dead_letters!("service/dead_letters/export.sql"),
        Form::Csv => on_dead_letters!("service/dead_letters/export_csv.sql"),
    };
    let rows = filters::dead_letters(sql, filter, admitted, Seen::by(tx))
        .bind(place.after)
        .bind(place.limit)
        .bind(BYTES)
        .bind(only.map(<[Uuid]>::to_vec));
    let (mut page, mut bytes, mut last) = (Page::default(), 0, None);
    let doing = "read the dead letters";
    match form {
        Form::Ndjson => {
            tx.each(doing, rows, |row: Line| {
                (page.count, last) = (page.count + 1, Some(row.id));
                bytes += row.line.len();
                page.text.push_str(&row.line);
                page.text.push('\n');
            })
            .await?;
        }
        Form::Csv => {
            tx.each(doing, rows, |row: Fields| {
                (page.count, last) = (page.count + 1, Some(row.id));
                bytes += row.fields.iter().flatten().map(String::len).sum::<usize>();
                csv_line(row.fields.iter().map(Option::as_deref), &mut page.text);
            })
            .await?;
        }
    }
    page.next = last.map(|id| Place {
        after: Some(id),
        limit: next_limit(i64::try_from(page.count).unwrap_or(i64::MAX), bytes),
    });
    Ok(page)
}

/// How many dead letters the next page asks for, by the size of those of this one: a few more than have room, for the
/// server makes the text of every row that it is asked for.
fn next_limit(seen: i64, bytes: usize) -> i64 {
    let size = i64::try_from(bytes).unwrap_or(i64::MAX) / seen.max(1);
    let room = BYTES / size.max(1);
    (room + room / 32 + 1).min(MOST)
}

/// A dead letter that is to come in, beside what is there.
#[derive(Clone, Debug, FromRow)]
pub struct Arrival {
    /// Its id.
    pub dead_letter_id: Uuid,
    /// Where its message came from.
    pub source_table: String,
    /// Its message.
    pub source_id: Uuid,
    /// Its stream.
    pub stream_id: Option<Uuid>,
    /// Neither recovered nor given up.
    pub open: bool,
    /// Whether the table has one with its id.
    pub there: bool,
    /// Whether that one is the same, but for what operators and recovery change.
    pub same: bool,
}

/// Dead letters as an export wrote them, held against what is there; for one that the table cannot hold, why. One entry a
/// line, in their order.
///
/// # Errors
/// Schema (7) where the service keeps none; what the database runs into.
pub async fn arrivals(
    tx: &mut ReadTx<'_>,
    lines: &[String],
) -> Result<Vec<std::result::Result<Arrival, String>>> {
    tx.capabilities().require_dead_letters()?;
    if let Some(all) = try_arrivals(tx, lines).await? {
        return Ok(all.into_iter().map(Ok).collect());
    }
    // One of them cannot be read; which, the server tells only of one alone.
    let mut each = Vec::with_capacity(lines.len());
    for line in lines {
        let one = try_arrivals(tx, std::slice::from_ref(line)).await?.and_then(|mut one| one.pop());
        each.push(one.ok_or_else(|| "a value does not fit its column".to_owned()));
    }
    Ok(each)
}

/// `None` where the server cannot read one of them.
async fn try_arrivals(tx: &mut ReadTx<'_>, lines: &[String]) -> Result<Option<Vec<Arrival>>> {
    let doing = "compare with what is there";
    tx.control(doing, "SAVEPOINT lines").await?;
    let look = statement(sql!("service/dead_letters/import_look.sql")).bind(lines.to_vec());
    match tx.rows(doing, look).await {
        Ok(arrivals) => {
            tx.control(doing, "RELEASE SAVEPOINT lines").await?;
            Ok(Some(arrivals))
        }
        Err(error) if error.status() == ExitStatus::Failed => {
            tx.control(doing, "ROLLBACK TO SAVEPOINT lines; RELEASE SAVEPOINT lines").await?;
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_and_an_empty_text_are_told_apart_in_csv() {
        let mut text = String::new();
        csv_line([None, Some(""), Some("a"), Some("b,\"c\"\nd"), None], &mut text);
        assert_eq!(text, ",\"\",a,\"b,\"\"c\"\"\nd\",\r\n");
    }

    #[test]
    fn a_page_asks_for_hardly_more_than_has_room_and_for_one_at_the_least() {
        let room = BYTES / 1_000;
        let asked = next_limit(5_000, 5_000 * 1_000);
        assert!(asked > room && asked < room + room / 16, "{asked} of {room}");
        assert_eq!(next_limit(1, 1_000_000_000), 1);
        assert_eq!(next_limit(10, 10), MOST);
    }
}
