//! Exports and imports complete dead letters, whatever columns the table has. The database writes
//! and parses the JSON, so values are preserved exactly.

use std::collections::BTreeMap;
use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::csv;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::recorded::Recorded;
use crate::domain::tables::SourceTable;
use crate::error::{ExitStatus, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters::verdict_filter::{self, AdmittedRows};
use crate::store::service::filters::{self, FilterContext};
use crate::store::service::fragments::FILTERED_DEAD_LETTERS;

queries! {
    COLUMNS = [include_str!("copies/columns.sql")], needs: ["wh_dead_letters"];

    // Counts the dead letters that pass the filter.
    COUNT = [FILTERED_DEAD_LETTERS, "
        SELECT count(*) AS count FROM passing AS d
        WHERE $only_ids::uuid[] IS NULL OR d.dead_letter_id = ANY ($only_ids)"],
        needs: ["wh_dead_letters"];

    // Fails if the table cannot store a value of the JSON object $values.
    PARSE = ["
        SELECT count(to_jsonb(r)) AS count
        FROM json_populate_record(NULL::wh_dead_letters, $values::text::json) AS r"],
        needs: ["wh_dead_letters"];

    NAMED = ["
        SELECT d.dead_letter_id, d.source_id FROM wh_dead_letters AS d WHERE d.dead_letter_id = ANY ($ids)
        UNION
        SELECT d.dead_letter_id, d.source_id FROM wh_dead_letters AS d
        WHERE d.source_id = ANY ($ids) AND d.source_table = ANY (source_tables())"],
        needs: ["wh_dead_letters"];

    BODIES = ["
        SELECT dead_letter_id AS id, envelope::text AS line FROM wh_dead_letters
        WHERE dead_letter_id = ANY ($ids) AND envelope IS NOT NULL"],
        needs: ["wh_dead_letters"];

    EXPORT = [FILTERED_DEAD_LETTERS, include_str!("copies/export.sql")], needs: ["wh_dead_letters"];
    EXPORT_CSV = [FILTERED_DEAD_LETTERS, include_str!("copies/export_csv.sql")],
        needs: ["wh_dead_letters"];
    pub(in crate::store) CHECK_IMPORT = [include_str!("copies/import_check.sql")],
        needs: ["wh_dead_letters"];
}

/// The maximum number of dead letters per page.
const MAX_PAGE_ROWS: i64 = 20_000;
/// The number of dead letters on the first page, before their size is known.
const FIRST_PAGE_ROWS: i64 = 1_000;
/// The size limit of a page. The last dead letter may exceed it.
const PAGE_BYTES: i64 = 8 * 1024 * 1024;

/// The timeout for counting the dead letters of an export.
const COUNT_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopyFormat {
    /// One JSON object per line.
    Ndjson,
    /// RFC 4180 without the header. NULL is an empty field, and an empty string is quoted.
    /// Unless it is exact, formulas are escaped, and a last column says so. COPY can load an exact
    /// export.
    Csv { is_exact: bool },
}

/// The position of an export.
#[derive(Clone, Copy, Debug)]
pub struct ExportCursor {
    after: Option<Uuid>,
    limit: i64,
}

impl Default for ExportCursor {
    fn default() -> Self {
        Self {
            after: None,
            limit: FIRST_PAGE_ROWS,
        }
    }
}

/// The next dead letters of an export.
#[derive(Clone, Debug, Default)]
pub struct ExportPage {
    pub text: String,
    pub count: u64,
    /// Where the next page begins; `None` when this was the last.
    pub next: Option<ExportCursor>,
}

#[derive(FromRow)]
struct JsonLineRow {
    id: Uuid,
    line: String,
}

#[derive(FromRow)]
struct CsvFieldsRow {
    id: Uuid,
    fields: Vec<Option<String>>,
}

/// A column of wh_dead_letters.
#[derive(Clone, Debug, Default, FromRow)]
pub struct DeadLetterColumn {
    pub name: String,
    pub required: bool,
    /// Whether an export may lack it although it is required, because it is newer and has a default.
    pub may_be_missing: bool,
    /// Whether its CSV field contains JSON.
    pub is_json: bool,
    pub is_array: bool,
    /// Whether it holds text, which may be empty.
    pub is_text: bool,
    /// Whether it holds times with their offset.
    pub is_time: bool,
}

/// Lists the columns of the dead letter table.
pub async fn list_columns(tx: &mut ReadTx<'_>) -> Result<Vec<DeadLetterColumn>> {
    tx.fetch_all("read the columns", statement(COLUMNS)).await
}

/// Reads the first line of a CSV export.
pub async fn fetch_csv_header(tx: &mut ReadTx<'_>, is_exact: bool) -> Result<String> {
    let columns = list_columns(tx).await?;
    let names = columns.iter().map(|column| column.name.as_str());
    let mark = (!is_exact).then_some(csv::ESCAPE_MARK_COLUMN);

    let mut header = String::new();
    csv::push_record(names.chain(mark).map(Some), &mut header);
    Ok(header)
}

fn push_csv_row(fields: &[Option<String>], is_exact: bool, text: &mut String) {
    let fields = fields.iter().map(Option::as_deref);
    if is_exact {
        csv::push_record(fields, text);
    } else {
        let escaped = fields.map(|field| field.map(csv::escape_formula));
        csv::push_record(escaped.chain([Some("yes".into())]), text);
    }
}

/// Evaluates the filter's signatures and verdicts once for the whole export.
pub async fn evaluate_filter(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
) -> Result<AdmittedRows> {
    verdict_filter::admitted_dead_letters(tx, filter).await
}

#[derive(FromRow)]
struct CopyCountRow {
    count: i64,
}

/// Finds the dead letters with these ids, or of these messages. Returns both ids of each.
pub async fn find_named(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<(Uuid, Uuid)>> {
    let query = statement(NAMED).param("ids", ids);
    tx.fetch_all("find the dead letters", query).await
}

/// Counts the dead letters that [`fetch_page`] will return over a whole export. Times out after
/// [`COUNT_TIMEOUT`].
pub async fn count(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    only_ids: Option<&[Uuid]>,
    admitted: &AdmittedRows,
) -> Result<u64> {
    tx.set_timeout(COUNT_TIMEOUT).await?;

    let query =
        filters::bind_dead_letter_filter(COUNT, filter, admitted, FilterContext::from_tx(tx))
            .param("only_ids", only_ids.map(<[Uuid]>::to_vec));
    let row: CopyCountRow = tx.fetch_one("count the dead letters", query).await?;
    Ok(row.count.unsigned_abs())
}

/// Reads one page of matching dead letters from `cursor` on, oldest first. `only_ids` restricts
/// them by id, and `admitted` comes from [`evaluate_filter`].
pub async fn fetch_page(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    only_ids: Option<&[Uuid]>,
    admitted: &AdmittedRows,
    format: CopyFormat,
    cursor: ExportCursor,
) -> Result<ExportPage> {
    let sql = match format {
        CopyFormat::Ndjson => EXPORT,
        CopyFormat::Csv { .. } => EXPORT_CSV,
    };
    let admitted = admitted.page_after(cursor.after, MAX_PAGE_ROWS as usize);
    let query =
        filters::bind_dead_letter_filter(sql, filter, &admitted, FilterContext::from_tx(tx))
            .param("after_id", cursor.after)
            .param("limit", cursor.limit)
            .param("max_bytes", PAGE_BYTES)
            .param("only_ids", only_ids.map(<[Uuid]>::to_vec));

    let mut page = ExportPage::default();
    let mut bytes = 0;
    let mut last = None;
    let error_context = "read the dead letters";

    match format {
        CopyFormat::Ndjson => {
            tx.for_each_row(error_context, query, |row: JsonLineRow| {
                page.count += 1;
                last = Some(row.id);
                bytes += row.line.len();
                page.text.push_str(&row.line);
                page.text.push('\n');
            })
            .await?;
        }
        CopyFormat::Csv { is_exact } => {
            let mut array_columns = Vec::new();
            if is_exact {
                let columns = list_columns(tx).await?.into_iter();
                array_columns.extend(columns.filter(|it| it.is_array).map(|it| it.name));
            }

            let query = query.param("array_columns", array_columns);
            tx.for_each_row(error_context, query, |row: CsvFieldsRow| {
                page.count += 1;
                last = Some(row.id);
                bytes += row.fields.iter().flatten().map(String::len).sum::<usize>();
                push_csv_row(&row.fields, is_exact, &mut page.text);
            })
            .await?;
        }
    }

    // If all admitted dead letters of this page were deleted, later ones may still exist.
    page.next = last.or(admitted.last_id()).map(|id| ExportCursor {
        after: Some(id),
        limit: next_limit(i64::try_from(page.count).unwrap_or(i64::MAX), bytes),
    });

    Ok(page)
}

/// Estimates the next page's row limit from this page's row sizes. It asks for only a few more than
/// fit, because the server serializes every requested row.
fn next_limit(row_count: i64, bytes: usize) -> i64 {
    let row_size = i64::try_from(bytes).unwrap_or(i64::MAX) / row_count.max(1);
    let fitting_rows = PAGE_BYTES / row_size.max(1);
    (fitting_rows + fitting_rows / 32 + 1).min(MAX_PAGE_ROWS)
}

/// Applies `convert` to the stored body of each of these dead letters that exists.
pub async fn map_bodies<T>(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    convert: impl Fn(&str) -> T,
) -> Result<BTreeMap<Uuid, T>> {
    let mut converted = BTreeMap::new();
    let query = statement(BODIES).param("ids", ids.to_vec());
    tx.for_each_row("read the bodies", query, |row: JsonLineRow| {
        converted.insert(row.id, convert(&row.line));
    })
    .await?;
    Ok(converted)
}

/// A dead letter to import, compared with the table's contents.
#[derive(Clone, Debug, FromRow)]
pub struct ImportCandidate {
    pub dead_letter_id: Uuid,
    pub source_table: Recorded<SourceTable>,
    pub source_id: Uuid,
    pub stream_id: Option<Uuid>,
    /// Whether it is neither recovered nor given up.
    pub open: bool,
    /// Whether the service could recover it, perhaps only after a deploy or in a campaign.
    pub may_run: bool,
    /// Whether the service's next scan would take it.
    pub is_due: bool,
    /// Its line of the export, if a check needs more than these fields.
    #[sqlx(skip)]
    pub line: Option<String>,
    pub recovered: bool,
    pub collective_event: Option<Uuid>,
    /// Whether a dead letter with this id already exists.
    pub there: bool,
    /// Whether the existing one is identical, ignoring columns that operators and recovery change.
    pub same: bool,
}

/// Compares exported dead letters with the table. Returns one entry per line, in order: the
/// comparison, or the reason why the table cannot store the line.
pub async fn compare_imports(
    tx: &mut ReadTx<'_>,
    lines: &[String],
) -> Result<Vec<std::result::Result<ImportCandidate, String>>> {
    if let Some(candidates) = try_import_candidates(tx, lines).await? {
        return Ok(candidates.into_iter().map(Ok).collect());
    }

    // The server does not say which line is invalid, so try them one at a time.
    let mut results = Vec::with_capacity(lines.len());
    for line in lines {
        let candidate = try_import_candidates(tx, std::slice::from_ref(line))
            .await?
            .and_then(|mut candidates| candidates.pop());
        results.push(candidate.ok_or_else(|| "a value does not fit its column".to_owned()));
    }
    Ok(results)
}

/// Whether the table can store the values of a JSON object, which may have any of its columns.
pub async fn can_store(tx: &mut ReadTx<'_>, values: String) -> Result<bool> {
    let parse = async |tx: &mut ReadTx<'_>| -> Result<CopyCountRow> {
        tx.fetch_one("check a value", statement(PARSE).param("values", values))
            .await
    };
    Ok(read_if_valid(tx, parse).await?.is_some())
}

async fn try_import_candidates(
    tx: &mut ReadTx<'_>,
    lines: &[String],
) -> Result<Option<Vec<ImportCandidate>>> {
    let query = statement(CHECK_IMPORT).param("lines", lines.to_vec());
    read_if_valid(tx, async |tx| {
        tx.fetch_all("compare with the existing dead letters", query)
            .await
    })
    .await
}

/// Runs `read` in a savepoint. Returns `None` if the server cannot parse its input, and keeps the
/// transaction usable.
async fn read_if_valid<T>(
    tx: &mut ReadTx<'_>,
    read: impl AsyncFnOnce(&mut ReadTx<'_>) -> Result<T>,
) -> Result<Option<T>> {
    let error_context = "check the dead letters";
    tx.run_control(error_context, "SAVEPOINT lines").await?;
    match read(tx).await {
        Ok(value) => {
            tx.run_control(error_context, "RELEASE SAVEPOINT lines")
                .await?;
            Ok(Some(value))
        }
        Err(error) if error.status() == ExitStatus::Failed => {
            tx.run_control(
                error_context,
                "ROLLBACK TO SAVEPOINT lines; RELEASE SAVEPOINT lines",
            )
            .await?;
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_limit_is_just_above_what_fits_and_at_least_one() {
        let fitting_rows = PAGE_BYTES / 1_000;
        let limit = next_limit(5_000, 5_000 * 1_000);
        assert!(
            limit > fitting_rows && limit < fitting_rows + fitting_rows / 16,
            "{limit} of {fitting_rows}"
        );
        assert_eq!(next_limit(1, 1_000_000_000), 1);
        assert_eq!(next_limit(10, 10), MAX_PAGE_ROWS);
    }
}
