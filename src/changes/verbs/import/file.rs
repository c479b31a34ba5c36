//! Reads an import file without holding it in memory.
//!
//! The file is scanned once, and single lines are then read on demand. CSV records are converted to
//! lines of ndjson.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::fs::File;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};

use encoding_rs::{Encoding, UTF_8};
use serde_json::value::RawValue;
use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::from_csv::CsvColumns;
use crate::base::text::abbreviate;
use crate::error::{Error, ExitStatus, Result};
use crate::input::blocking::interruptible;
use crate::input::limits::{MAX_MESSAGE_BYTES, describe_exceeded_limit};
use crate::input::records::{RecordReader, read_error};
use crate::input::times;
use crate::input::unicode::decode;
use crate::output::terminal::{Console, ProgressIndicator};
use crate::store::service::dead_letters::copies::DeadLetterColumn;

const BUFFER_BYTES: usize = 256 * 1024;
/// The scan yields this often, so that Ctrl-C is noticed.
const BYTES_PER_YIELD: u64 = 256 * 1024;
/// A batch of lines for the server ends with the line that reaches this many bytes. The server
/// counts a transaction as idle while it receives one, so a slow link must carry it in seconds.
const BATCH_BYTES: usize = 1024 * 1024;
/// How many bad lines an error lists.
const MAX_LISTED_ERRORS: usize = 5;

/// A file with one dead letter on each line, indexed by their unique ids.
pub struct ImportFile {
    file: RefCell<File>,
    /// Set if the file is CSV.
    columns: Option<CsvColumns>,
    /// Sorted by id.
    positions: Vec<LinePosition>,
    /// The SHA-256 of the whole file.
    digest: String,
}

/// An error in a line, or in one of its columns.
#[derive(Debug)]
pub(super) struct LineError {
    column: Option<String>,
    reason: String,
}

impl LineError {
    pub(super) fn in_column(column: &str, reason: impl Into<String>) -> Self {
        Self {
            column: Some(column.to_owned()),
            reason: reason.into(),
        }
    }
}

impl From<String> for LineError {
    fn from(reason: String) -> Self {
        Self {
            column: None,
            reason,
        }
    }
}

impl fmt::Display for LineError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(column) = &self.column {
            write!(f, ", column {column}")?;
        }
        write!(f, ": {}", self.reason)
    }
}

/// Counts the bad lines of a file, and describes the first few.
#[derive(Default)]
pub(super) struct BadLines {
    count: u64,
    examples: Vec<String>,
}

impl BadLines {
    pub(super) fn add(&mut self, line: u64, error: LineError) {
        self.count += 1;
        if self.has_room_for_example() {
            self.examples
                .push(abbreviate(&format!("line {line}{error}")).into_owned());
        }
    }

    /// Whether the next bad line would still be described.
    pub(super) fn has_room_for_example(&self) -> bool {
        self.examples.len() < MAX_LISTED_ERRORS
    }

    /// Fails with a usage error if there are any bad lines.
    pub(super) fn into_result(self, name: &str) -> Result<()> {
        let lines = match self.count {
            0 => return Ok(()),
            1 => "an invalid line".to_owned(),
            count => format!("at least {count} invalid lines"),
        };
        let error = Error::usage(format!(
            "{} has {lines}; nothing was changed",
            display_name(name)
        ));

        Err(self.examples.into_iter().fold(error, Error::hint))
    }
}

struct LinePosition {
    id: Uuid,
    start: u64,
    length: usize,
    line: u64,
    checksum: u64,
}

/// A non-cryptographic checksum, which is enough to detect that a line was edited since the scan.
fn checksum(bytes: &[u8]) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(bytes)
}

/// Opens a file, or standard input for `-`. Input that is not seekable or not UTF-8 is copied to a
/// temporary file.
pub fn open(name: &str, console: &mut Console) -> Result<File> {
    interruptible(|| open_seekable(name, console))
}

fn open_seekable(name: &str, console: &mut Console) -> Result<File> {
    let read_error = |error: io::Error| read_error(display_name(name), error);
    let mut file = open_or_copy(name, console).map_err(read_error)?;

    let mut bytes = Vec::new();
    (&file)
        .take(3)
        .read_to_end(&mut bytes)
        .map_err(read_error)?;
    if Encoding::for_bom(&bytes).is_none_or(|(encoding, _)| encoding == UTF_8) {
        return file.rewind().map(|()| file).map_err(read_error);
    }

    file.read_to_end(&mut bytes).map_err(read_error)?;
    decode(&bytes)
        .and_then(|text| temporary_copy(&mut text.as_bytes()))
        .map_err(read_error)
}

fn open_or_copy(name: &str, console: &mut Console) -> io::Result<File> {
    if name == "-" {
        return temporary_copy(console.stdin());
    }

    let mut file = File::open(name)?;
    if file.metadata()?.file_type().is_file() {
        Ok(file)
    } else {
        // A pipe can be read only once, but an import reads twice.
        temporary_copy(&mut file)
    }
}

/// The name of the file in messages.
pub fn display_name(name: &str) -> &str {
    if name == "-" { "standard input" } else { name }
}

/// Copies the input to an unlinked file, which disappears when the process ends.
fn temporary_copy(source: &mut dyn Read) -> io::Result<File> {
    let mut file = tempfile::tempfile()?;

    // Input without line ends must not fill the disk. UTF-16 takes twice the space.
    let mut chunk = vec![0; BUFFER_BYTES];
    let mut line_bytes = 0;
    while line_bytes <= 2 * MAX_MESSAGE_BYTES {
        let bytes = match source.read(&mut chunk) {
            Ok(0) => return file.rewind().map(|()| file),
            Ok(length) => &chunk[..length],
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(error),
        };
        file.write_all(bytes)?;

        line_bytes = if bytes.contains(&b'\n') || bytes.contains(&b'\r') {
            0
        } else {
            line_bytes + bytes.len()
        };
    }

    Err(io::Error::other(describe_exceeded_limit(
        "a line",
        MAX_MESSAGE_BYTES,
    )))
}

struct HashingReader<'f> {
    file: &'f File,
    hasher: &'f mut Sha256,
}

impl Read for HashingReader<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let read = self.file.read(out)?;
        self.hasher.update(&out[..read]);
        Ok(read)
    }
}

/// The result of scanning a file.
#[derive(Default)]
struct LineIndex {
    /// The valid lines, in file order.
    positions: Vec<LinePosition>,
    bad_lines: BadLines,
}

impl LineIndex {
    /// Reads all records. `csv_columns` is set if the file is CSV.
    async fn build<R: BufRead>(
        name: &str,
        records: &mut RecordReader<R>,
        csv_columns: Option<&CsvColumns>,
        table_columns: &[DeadLetterColumn],
        progress: &ProgressIndicator,
    ) -> Result<Self> {
        let mut index = Self::default();
        let mut last_yield_offset = 0;
        loop {
            let has_record = match csv_columns {
                Some(_) => records.next_record()?,
                None => records.next_line()?,
            };
            if !has_record {
                return Ok(index);
            }

            let line = records.line();
            let (start, length) = records.byte_span();
            let id = match record_as_json(records, csv_columns) {
                Ok(Some(json)) => validate_line(&json, table_columns)
                    .map_err(|reason| column_mismatch_error(name, line, &reason))?,
                Ok(None) => continue,
                Err(error) => Err(error),
            };
            match id {
                Ok(id) => index.positions.push(LinePosition {
                    id,
                    start,
                    length,
                    line,
                    checksum: checksum(records.record()),
                }),
                Err(error) => index.bad_lines.add(line, error),
            }

            if start - last_yield_offset >= BYTES_PER_YIELD {
                last_yield_offset = start;
                progress.set_position(index.positions.len() as u64);
                tokio::task::yield_now().await;
            }
        }
    }
}

/// Reads the header if the file is CSV. Returns `None` for ndjson.
fn read_csv_columns<R: BufRead>(
    name: &str,
    records: &mut RecordReader<R>,
    table_columns: &[DeadLetterColumn],
) -> Result<Option<CsvColumns>> {
    match records.peek_non_whitespace()? {
        Some(b'{') | None => Ok(None),
        Some(b'[') => {
            let message = format!("{name} is a JSON array, but import expects one object per line");
            Err(Error::usage(message).hint("convert it with `jq -c '.[]'`"))
        }
        Some(_) => CsvColumns::read_header(records, table_columns).map(Some),
    }
}

/// Returns the current record as a line of ndjson, or `None` if it is an empty CSV record.
fn record_as_json<'r, R: BufRead>(
    records: &'r RecordReader<R>,
    csv_columns: Option<&CsvColumns>,
) -> Result<Option<Cow<'r, str>>, LineError> {
    Ok(match csv_columns {
        Some(columns) => columns.record_to_json(records.record())?.map(Cow::Owned),
        None => Some(Cow::Borrowed(records.text()?)),
    })
}

impl ImportFile {
    /// Validates and indexes the file, and returns the ids in file order.
    ///
    /// Columns that do not match the table are a schema error (exit code 7). Other bad lines are
    /// listed in a usage error (exit code 2).
    pub(super) async fn scan(
        name: &str,
        file: File,
        table_columns: Vec<DeadLetterColumn>,
        progress: &ProgressIndicator,
    ) -> Result<(Self, Vec<Uuid>)> {
        let name = display_name(name);
        let mut hasher = Sha256::new();
        let source = HashingReader {
            file: &file,
            hasher: &mut hasher,
        };
        let reader = BufReader::with_capacity(BUFFER_BYTES, source);
        let mut records = RecordReader::new(name, reader, MAX_MESSAGE_BYTES)?;

        let columns = read_csv_columns(name, &mut records, &table_columns)?;
        let LineIndex {
            mut positions,
            mut bad_lines,
        } = LineIndex::build(
            name,
            &mut records,
            columns.as_ref(),
            &table_columns,
            progress,
        )
        .await?;
        drop(records);
        let ids = positions.iter().map(|position| position.id).collect();

        positions.sort_by_key(|position| position.id);
        for pair in positions.windows(2) {
            if let [first, second] = pair
                && first.id == second.id
            {
                let reason = format!(
                    "dead letter {} already appears on line {}",
                    first.id, first.line
                );
                bad_lines.add(second.line, reason.into());
            }
        }
        bad_lines.into_result(name)?;

        let digest = hex::encode(hasher.finalize());
        let import_file = Self {
            file: RefCell::new(file),
            columns,
            positions,
            digest,
        };
        Ok((import_file, ids))
    }

    pub(super) fn digest(&self) -> &str {
        &self.digest
    }

    /// Reads the line of a dead letter as JSON. Fails if the line has changed since the scan.
    fn read_line(&self, id: Uuid) -> Result<String> {
        let file_changed_error = || {
            Error::new(
                ExitStatus::Failed,
                "the file changed while it was being read",
            )
        };

        let position = self.position(id).ok_or_else(file_changed_error)?;
        let mut bytes = vec![0; position.length];
        let mut file = self.file.borrow_mut();
        file.seek(SeekFrom::Start(position.start))
            .and_then(|_| file.read_exact(&mut bytes))
            .map_err(|error| file_changed_error().because(error))?;
        if checksum(&bytes) != position.checksum {
            return Err(file_changed_error());
        }

        match &self.columns {
            Some(columns) => columns
                .record_to_json(&bytes)
                .ok()
                .flatten()
                .ok_or_else(file_changed_error),
            None => String::from_utf8(bytes).map_err(|error| file_changed_error().because(error)),
        }
    }

    pub(super) fn read_lines(&self, ids: &[Uuid]) -> Result<Vec<String>> {
        ids.iter().map(|id| self.read_line(*id)).collect()
    }

    /// Splits the ids into batches whose lines fit in memory together.
    pub(super) fn batches<'i>(&self, ids: &'i [Uuid]) -> Vec<&'i [Uuid]> {
        let mut batches = Vec::new();
        let mut start_index = 0;
        let mut bytes = 0;
        for (index, id) in ids.iter().enumerate() {
            bytes += self.position(*id).map_or(0, |position| position.length);
            if bytes >= BATCH_BYTES || index + 1 == ids.len() {
                batches.push(&ids[start_index..=index]);
                start_index = index + 1;
                bytes = 0;
            }
        }
        batches
    }

    pub(super) fn line_number(&self, id: Uuid) -> u64 {
        self.position(id).map_or(0, |position| position.line)
    }

    fn position(&self, id: Uuid) -> Option<&LinePosition> {
        let index = self
            .positions
            .binary_search_by_key(&id, |position| position.id)
            .ok()?;
        Some(&self.positions[index])
    }
}

/// Builds the error for a line whose columns do not match the table.
fn column_mismatch_error(name: &str, line: u64, reason: &str) -> Error {
    Error::schema(format!(
        "{name}, line {line}: {}; nothing was changed",
        abbreviate(reason)
    ))
    .hint("if you added or removed the column yourself, undo that in the file")
    .hint("otherwise, the service's Whizbang schema must be at least as new as the export's")
}

/// Validates a line and returns its dead letter id.
///
/// The outer error is an unknown column or a missing required one. The inner error affects only
/// this line.
fn validate_line(
    line: &str,
    columns: &[DeadLetterColumn],
) -> Result<Result<Uuid, LineError>, String> {
    let fields: BTreeMap<String, &RawValue> = match serde_json::from_str(line) {
        Ok(fields) => fields,
        Err(error) => return Ok(Err(format!("not a JSON object: {error}").into())),
    };

    // Columns that the service has added since the export may be missing.
    if let Some(missing) = columns.iter().find(|column| {
        column.required && !column.may_be_missing && !fields.contains_key(&column.name)
    }) {
        return Err(format!("missing column {}", missing.name));
    }

    if let Some(unknown) = fields
        .keys()
        .find(|name| !columns.iter().any(|column| column.name == **name))
    {
        return Err(format!("the table has no column {unknown}"));
    }

    for column in columns {
        let Some(value) = fields.get(&column.name).map(|value| value.get()) else {
            continue;
        };

        if value == "null" {
            if column.required {
                return Ok(Err(LineError::in_column(&column.name, "must not be null")));
            }
        } else if column.is_time {
            let time: String = serde_json::from_str(value).unwrap_or_else(|_| value.to_owned());
            if let Err(reason) = times::validate_timestamp(&time) {
                return Ok(Err(LineError::in_column(&column.name, reason)));
            }
        }
    }

    let id = fields.get("dead_letter_id").map_or("", |id| id.get());
    Ok(serde_json::from_str(id)
        .map_err(|_| LineError::in_column("dead_letter_id", format!("{id} is not a valid id"))))
}
