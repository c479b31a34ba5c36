//! Size limits for input. They are far above realistic sizes, and exist to reject a wrong file
//! before it exhausts memory.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use super::blocking::interruptible;
use super::unicode::decode;

const MIB: usize = 1024 * 1024;

/// The limit for a message body, and for a line that may hold a whole dead letter or list of ids.
/// Brokers allow up to 100 MB.
pub const MAX_MESSAGE_BYTES: usize = 128 * MIB;
/// The limit for standard input when it is buffered for use with several databases.
pub const MAX_SHARED_INPUT_BYTES: usize = 1024 * MIB;
/// The limit for a row of a payment provider's report.
pub const MAX_LEDGER_ROW_BYTES: usize = MIB;
/// The limit for the header line of a table.
pub const MAX_HEADER_BYTES: usize = 64 * 1024;
/// The maximum number of columns in a table, which is also the maximum in a spreadsheet.
pub const MAX_COLUMNS: usize = 16_384;
/// The maximum number of ids in a list.
pub const MAX_LISTED_IDS: usize = 10_000_000;
/// The maximum number of entries in an id list that are not ids.
pub const MAX_MALFORMED_IDS: usize = 100_000;
/// The limit for the configuration, a runbook, a password file or a connection service file.
pub const MAX_SETTINGS_BYTES: usize = MIB;
/// The limit for a file of certificates or a private key.
pub const MAX_CERTIFICATE_BYTES: usize = 16 * MIB;
/// The maximum number of errors that are reported for one TOML file.
pub const MAX_REPORTED_ERRORS: usize = 100;

/// Formats the message that `subject` exceeds `limit` bytes.
pub fn describe_exceeded_limit(subject: &str, limit: usize) -> String {
    format!("{subject} exceeds the limit of {}", format_size(limit))
}

fn format_size(bytes: usize) -> String {
    if bytes >= MIB {
        format!("{} MiB", bytes / MIB)
    } else {
        format!("{} KiB", bytes / 1024)
    }
}

/// Reads all of `source`, or fails as soon as it exceeds `limit` bytes.
pub fn read_bytes(source: impl Read, limit: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    interruptible(|| source.take(limit as u64 + 1).read_to_end(&mut bytes))?;
    if bytes.len() > limit {
        return Err(io::Error::new(
            io::ErrorKind::FileTooLarge,
            describe_exceeded_limit("its size", limit),
        ));
    }
    Ok(bytes)
}

/// Like [`read_bytes`], for text. It accepts UTF-16 and a byte-order mark, which programs on Windows
/// write.
pub fn read_text(source: impl Read, limit: usize) -> io::Result<String> {
    Ok(decode(&read_bytes(source, limit)?)?.into_owned())
}

/// Like [`read_text`], for a file.
pub fn read_file(path: impl AsRef<Path>, limit: usize) -> io::Result<String> {
    // Opening a named pipe waits for its writer.
    read_text(interruptible(|| File::open(path))?, limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reference_states_each_limit() {
        let page = include_str!("../../docs/reference/limits.md").replace(',', "");
        let sizes = [
            MAX_MESSAGE_BYTES,
            MAX_SHARED_INPUT_BYTES,
            MAX_LEDGER_ROW_BYTES,
            MAX_HEADER_BYTES,
            MAX_SETTINGS_BYTES,
            MAX_CERTIFICATE_BYTES,
        ];
        let counts = [MAX_COLUMNS, MAX_LISTED_IDS, MAX_MALFORMED_IDS];

        let limits = sizes.map(format_size).into_iter();
        for limit in limits.chain(counts.map(|count| count.to_string())) {
            assert!(page.contains(&format!("| {limit} |")), "{limit}");
        }
    }

    #[test]
    fn text_may_be_saved_as_on_windows() {
        assert_eq!(read_text(&b"\xef\xbb\xbfab"[..], 9).unwrap(), "ab");
        assert_eq!(read_text(&b"\xff\xfea\0b\0"[..], 9).unwrap(), "ab");
    }

    #[test]
    fn reading_stops_just_past_the_limit() {
        assert_eq!(read_text(&b"abcd"[..], 4).unwrap(), "abcd");
        assert_eq!(
            read_text(&b"abcde"[..], 4).unwrap_err().kind(),
            io::ErrorKind::FileTooLarge
        );
        assert_eq!(
            read_bytes(io::repeat(b'a'), 4).unwrap_err().kind(),
            io::ErrorKind::FileTooLarge
        );
    }
}
