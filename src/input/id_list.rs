//! Collects the UUIDs that an operator lists, in arguments or in text pasted from chat.

use std::io::Read;

use uuid::Uuid;

use super::comments::{block_comment_error, find_block_opener, split_comment};
use super::ids::{IdEntry, REPORT_ID_FIELDS, for_each_entry};
use super::limits::MAX_MALFORMED_IDS;
use super::records::error_at;
use super::report_rows::{
    IdColumn, ReportLine, has_ids_between_tabs, has_word, is_csv_row, mentions_id,
};
use crate::base::ids::parse_uuid;
use crate::error::{Error, Result};

/// Whether a word is a list number such as `1.` or `1)`.
fn is_list_number(word: &str) -> bool {
    let number = word.strip_suffix(['.', ')']).unwrap_or_default();
    !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit())
}

/// The error for a list whose line breaks the shell has removed, as in `$(cat FILE)`. It is unknown
/// where its comments end.
pub fn comment_in_arguments_error() -> Error {
    Error::usage("the ids on the command line contain a comment marker, such as `#` or `--`")
        .hint("pass a list that has comments as `@FILE`, or on standard input with `-`")
}

/// Ids given by an operator. There may be a million, so no per-id metadata is kept.
#[derive(Clone, Debug, Default)]
pub struct IdList {
    ids: Vec<Uuid>,
    /// The entries that are not ids, in input order.
    pub malformed: Vec<MalformedEntry>,
    /// The lines that have an id in a comment, or struck through.
    pub commented_out_lines: Vec<u64>,
    /// The titles above the list.
    pub title_lines: Vec<u64>,
    /// Whether it has rows of whizbang's own tables, whose other columns are ignored.
    pub has_report_rows: bool,
    /// Set below the headings of a table that has values from payloads.
    id_column: Option<IdColumn>,
}

/// Text found where an id was expected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MalformedEntry {
    /// The line number, or `None` for a command-line argument.
    pub line: Option<u64>,
    /// The offending word, escaped for a terminal. Empty if the entry has no text.
    pub word: String,
}

impl IdList {
    /// Adds the ids in `source`. `name` identifies the source in errors.
    pub fn read(&mut self, name: &str, source: impl Read) -> Result<()> {
        let mut block_comment = None;
        let mut headless_table = None;
        let earlier_count = self.ids.len();
        self.id_column = None;
        for_each_entry(name, source, REPORT_ID_FIELDS, |line, entry| {
            if let IdEntry::Text(text) = entry {
                if let Some(opener) = find_block_opener(text) {
                    block_comment.get_or_insert((line, opener));
                }
                if is_csv_row(text) {
                    headless_table.get_or_insert((line, "CSV"));
                } else if has_ids_between_tabs(text) {
                    headless_table.get_or_insert((line, "a table"));
                }
            }
            let has_rows_above = self.id_column.is_none() && self.ids.len() > earlier_count;
            self.add_entry(line, entry);
            // `sort` moves the header below rows that may have been read by the wrong column.
            if has_rows_above && self.id_column.is_some_and(|column| !column.is_first()) {
                headless_table.get_or_insert((1, "a table"));
            }
        })?;

        if let Some((line, opener)) = block_comment {
            return Err(block_comment_error(name, line, opener));
        }
        // Its rows may span lines, so no line can be trusted.
        if let Some((line, format)) = headless_table {
            let problem = format!(
                "this seems to be {format} without a header, so its column of ids is unknown"
            );
            return Err(error_at(name, line, None, &problem)
                .hint("keep the header, or list only the ids with `-o ids`"));
        }
        if self.has_too_many_malformed() {
            return Err(Error::usage(format!(
                "{name} has more than {MAX_MALFORMED_IDS} entries that are not ids"
            )));
        }
        Ok(())
    }

    /// Adds the ids in one command-line argument.
    pub fn add_argument(&mut self, argument: &str) -> Result<()> {
        let (_, comment) = split_comment(argument);
        if comment.is_some() || find_block_opener(argument).is_some() {
            return Err(comment_in_arguments_error());
        }

        self.add_words(None, argument);
        Ok(())
    }

    fn add_entry(&mut self, line: u64, entry: IdEntry<'_>) {
        if self.has_too_many_malformed() {
            return;
        }

        match entry {
            IdEntry::Text(text) => match ReportLine::parse(text) {
                Some(ReportLine::Headings(id_column)) => {
                    self.has_report_rows = true;
                    self.id_column = id_column;
                }
                _ if self.id_column.is_some() && mentions_id(text) => {
                    match self.id_column.and_then(|column| column.find_in(text)) {
                        Some(id) => self.add_words(Some(line), id),
                        None => self.add_missing_id(line),
                    }
                }
                Some(ReportLine::Row(id)) => {
                    self.has_report_rows = true;
                    self.add_words(Some(line), id);
                }
                // Within a table, an id in running text is only a mention.
                None if self.has_report_rows && has_word(split_comment(text).0) => {
                    self.add_missing_id(line);
                }
                None => self.add_text(line, text),
            },
            IdEntry::Title => self.title_lines.push(line),
            IdEntry::Comment(comment) => self.add_comment(line, comment),
            IdEntry::NoId => self.add_missing_id(line),
        }
    }

    fn add_text(&mut self, line: u64, text: &str) {
        let count_before = self.ids.len() + self.malformed.len();
        let (content, comment) = split_comment(text);
        self.add_words(Some(line), content);

        if let Some(comment) = comment {
            self.add_comment(line, comment);
            return;
        }

        // A line of only bullets or separators is fine, but an empty string is a missing id.
        let has_words = self.ids.len() + self.malformed.len() > count_before;
        if !has_words && (text.is_empty() || text.contains(['"', '\''])) {
            self.add_missing_id(line);
        }
    }

    fn add_comment(&mut self, line: u64, comment: &str) {
        let mut words = comment.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
        if words.any(|word| parse_uuid(word.trim_matches('-')).is_ok()) {
            self.commented_out_lines.push(line);
        }
    }

    fn add_missing_id(&mut self, line: u64) {
        self.malformed.push(MalformedEntry {
            line: Some(line),
            word: String::new(),
        });
    }

    fn has_too_many_malformed(&self) -> bool {
        self.malformed.len() > MAX_MALFORMED_IDS
    }

    /// Reads the ids in one argument or line, ignoring list punctuation and numbering.
    fn add_words(&mut self, line: Option<u64>, text: &str) {
        for (position, word) in text.split_whitespace().enumerate() {
            if self.has_too_many_malformed() {
                return;
            }
            if position == 0 && is_list_number(word) && text.trim() != word {
                continue;
            }

            let ids: Result<Vec<Uuid>, _> = word
                .split([',', ';', '|'])
                .map(|part| part.trim_matches(|c: char| !c.is_alphanumeric()))
                .filter(|part| !part.is_empty())
                .map(parse_uuid)
                .collect();
            match ids {
                Ok(ids) => self.ids.extend(ids),
                // This may be a table row without its header. It is unclear which of its ids are
                // meant, so none is used.
                Err(error) => self.malformed.push(MalformedEntry {
                    line,
                    word: error.word().to_owned(),
                }),
            }
        }
    }

    /// Returns each id once, in order of first occurrence, and the number of ids that were
    /// repeated.
    pub fn into_distinct(self) -> (Vec<Uuid>, usize) {
        let mut ids = self.ids;
        let mut indexes: Vec<usize> = (0..ids.len()).collect();
        indexes.sort_unstable_by_key(|&index| (ids[index], index));

        let mut is_repeat = vec![false; ids.len()];
        let mut repeated_count = 0;
        for occurrences in indexes.chunk_by(|&a, &b| ids[a] == ids[b]) {
            if occurrences.len() > 1 {
                repeated_count += 1;
            }
            for &index in &occurrences[1..] {
                is_repeat[index] = true;
            }
        }

        let mut is_repeat = is_repeat.into_iter();
        ids.retain(|_| is_repeat.next() == Some(false));
        (ids, repeated_count)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const A: &str = "01980c7e-3f5a-7c11-8a2b-0123456789ab";
    const B: &str = "01980c7e-3f5a-7c11-8a2b-000000000000";

    /// Returns the ids in `text`, and the numbers of the malformed lines.
    fn read(text: &[u8]) -> Result<(Vec<Uuid>, Vec<u64>)> {
        let mut list = IdList::default();
        list.read("ids.txt", text)?;
        let lines = list
            .malformed
            .iter()
            .filter_map(|malformed| malformed.line)
            .collect();

        Ok((list.into_distinct().0, lines))
    }

    #[test]
    fn pasted_json_and_tables_give_only_their_id_field() {
        let json = format!("{{\n \"id\": \"{A}\", \n \"payload\": {{\"CausedBy\": \"{B}\"}}\n}}");
        let table = format!("dead_letter_id,\"note\" \n{A},\"see {B}\"  ");

        for list in [json, table] {
            for text in [
                format!("```\n{list}\n```\n"),
                format!("please replay these:\n```json \n{list}\n```"),
            ] {
                let expected = (vec![A.parse().unwrap()], Vec::new());
                assert_eq!(read(text.as_bytes()).unwrap(), expected, "{text}");
            }
        }
    }

    #[test]
    fn a_record_with_one_field_to_a_line_gives_only_its_id_field() {
        let leading = String::from_iter((0..9).map(|number| format!("field{number} : text\n")));
        for text in [
            format!("dead_letter_id : {A}\nerror          : waiting for {B} took too long\n"),
            format!("\r\nerror : waiting for\r\n        {B}\r\nId    : {A}\r\n\r\n"),
            format!("error        : see {B}\n\n               {B}\nDeadLetterId : {A}\n"),
            format!("message_id     : {B}\ndead_letter_id : {A}\n"),
            format!("dead_letter_id :\nmessage_id     : {A}\nstream_id      : {B}\n"),
            format!("To give up:\n\ntable : outbox\nid    : {A}\nerror : {B}\n"),
            format!("{leading}id : {A}\nerror : {B}\n\n{leading}id : {A}\nerror : {B}\n"),
            format!("\r\nmessage_id     : \r\nerror : for {B}\r\ndead_letter_id : {A}\r\n"),
            format!("\x1b[32;1mid    : \x1b[0m{A}\n\x1b[32;1merror : \x1b[0mfor {B}\n"),
            format!("  id    : {A}\n  error : it has\n          id : {B}\n"),
            format!("Error text : see {B}\nx-trace    : {B}\nid         : {A}\n"),
            format!("#id        : {B}\nmessage_id : {B}\n\nid         : {A}\nmessage_id : {B}\n"),
            format!("last error (short) : see {B}\ndead_letter_id : {A}\n"),
            format!("Dead letter id :\n  {A}\n"),
            format!("Message id :\n{A}\n"),
            format!("Remarque : urgent\n{A}\n"),
        ] {
            let expected = (vec![A.parse().unwrap()], vec![]);
            assert_eq!(read(text.as_bytes()).unwrap(), expected, "{text}");
        }

        for second in ["id", "message_id"] {
            let two = format!("id : {A}\nn  : 1\n\n{second} : {B}\n");
            assert_eq!(read(two.as_bytes()).unwrap().0.len(), 2, "{two}");
        }
        let below_note = format!("Note : timeouts\n       {A}\n");
        assert_eq!(read(below_note.as_bytes()).unwrap(), (vec![], vec![2]));
        let below_id = format!("id : {A}\n  {B}\n");
        assert_eq!(read(below_id.as_bytes()).unwrap().1, [2]);
        let without_id = format!("stream_id : {A}\nerror     : see {B}\n");
        assert_eq!(read(without_id.as_bytes()).unwrap(), (vec![], vec![1]));
    }

    #[test]
    fn too_many_malformed_entries_are_refused() {
        let (_, malformed_lines) = read("x\n".repeat(MAX_MALFORMED_IDS).as_bytes()).unwrap();
        assert_eq!(malformed_lines.len(), MAX_MALFORMED_IDS);
        assert!(read("x ".repeat(MAX_MALFORMED_IDS + 1).as_bytes()).is_err());
    }

    #[test]
    fn ids_are_read_as_commands_print_them_and_people_copy_them() {
        let a: Uuid = A.parse().unwrap();
        let b: Uuid = B.parse().unwrap();
        let upper = A.to_uppercase();
        for text in [
            format!("{A}\n{B}\n"),
            format!(" dead_letter_id | n \n------+---\n {A} | 5\n {B} | 5\n(2 rows)\n\n"),
            format!("\u{feff}{A}\r\n\r\n{B}\r\n"),
            format!("\"{A}\"\n\"{B}\"\n"),
            format!("'{A}', '{B}'"),
            format!("[\n  \"{A}\",\n  \"{B}\"\n]\n"),
            format!("[\"{A}\",\"{B}\"]"),
            format!(
                "{{\"stream_id\":\"{B}\",\"message_id\":\"{B}\",\"dead_letter_id\":\"{A}\"}}\n\
                 {{\"MessageId\":\"{B}\"}}\n"
            ),
            format!(
                "{{\n  \"message_id\": \"{A}\",\n  \"n\": 1.5\n}}\n\
                 {{\n  \"message_id\": \"{B}\"\n}}\n"
            ),
            format!(
                "{{\"kind\": \"x\", \"data\": [{{\"id\": \"{A}\"}}, {{\"id\": \"{B}\"}}], \
                 \"page\": null}}"
            ),
            format!("table,dead_letter_id,note\noutbox,{A},a\ninbox,{B},\n"),
            format!("Message ID\n{A}\n{B}\n"),
            format!("- {upper}\n\u{2022} {{{B}}}\n"),
            format!("1. {A}\n2) {B}\n---\n"),
            format!("{upper};{B};\n"),
            format!("* `{A}` | <{B}>."),
            format!("1.  {A}  {B}"),
            format!("Failed parcels, 2026-12-21\nid\n{A}\n{B}\n"),
            format!("sep=;\nid;n\n{A};1\n{B};2\n"),
            format!("Parcels to replay:\n\n{A}\n{B}\n"),
        ] {
            assert_eq!(
                read(text.as_bytes()).unwrap(),
                (vec![a, b], vec![]),
                "{text}"
            );
        }

        let utf16: Vec<u8> = format!("\u{feff}{A}\r\n{B}")
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect();
        assert_eq!(read(&utf16).unwrap(), (vec![a, b], vec![]));
    }

    #[test]
    fn a_row_of_our_own_table_gives_only_its_id() {
        for text in [
            format!("{A}   2m  SendReceipt  needs a decision  Timeout (caused by {B})"),
            format!("ID  AGE  BLOCKED BY\n{A}  2m  Invalid: -- Id: {B}\n"),
            format!("orders  {A}  SendReceipt  {B}"),
            format!("{A}  Timeout"),
            format!("> {A}  2m  Timeout (caused by {B})"),
            format!("| `{A}` | outbox | Timeout (caused by {B}) |"),
        ] {
            let expected = (vec![A.parse().unwrap()], vec![]);
            assert_eq!(read(text.as_bytes()).unwrap(), expected, "{text}");
        }

        let without_ids = format!("MESSAGE_TYPE  ERROR\nReceipt  Timeout (caused by {B})");
        assert_eq!(read(without_ids.as_bytes()).unwrap(), (vec![], vec![2]));
        for csv in [
            format!("{A},outbox,\"see\n{B}\n\""),
            format!("see {B} first,{A}"),
        ] {
            assert!(read(csv.as_bytes()).is_err(), "{csv}");
        }

        for start in ["456789ab", &format!("7:{A}")] {
            let text = format!("{start}  2m  Timeout (caused by {B})");
            assert_eq!(read(text.as_bytes()).unwrap(), (vec![], vec![1]), "{text}");
        }
    }

    #[test]
    fn an_id_that_is_commented_out_is_counted_but_not_used() {
        for text in [
            format!("{A}\n# {B}\n"),
            format!("#{B}\n\n  # a note\n{A}\n"),
            format!("{A}\r\n--{B}\r\n"),
            format!("'{A}',\n// '{B}',\n"),
            format!("{A}  # the same as {B}\n"),
            format!("- {A}\n- # {B}\n"),
            format!("{A}\n~~- {B} (duplicate)~~\n"),
            format!("{A}\n\"# {B}\"\n"),
            format!("# from the report\ntable,id\noutbox,{A}\n#inbox,{B}\n"),
            format!("#,id\n#1,{A}\n# 2,{B}\n"),
            format!("# {{\"id\": \"{B}\"}}\n{{\"id\": \"{A}\"}}\n"),
        ] {
            let mut list = IdList::default();
            list.read("ids.txt", text.as_bytes()).unwrap();

            assert_eq!(list.malformed, [], "{text}");
            assert_eq!(list.commented_out_lines.len(), 1, "{text}");
            assert_eq!(list.ids, [A.parse::<Uuid>().unwrap()], "{text}");
        }
    }

    #[test]
    fn a_comment_whose_end_is_unclear_is_refused() {
        for text in [
            format!("{A}\n/*\n{B}\n*/\n"),
            format!("attempts,id\n1,{A}\n/* 2,{B} */\n"),
            format!("attempts,id\n1,{A}\n#10,{B}\n"),
            format!("<!--\n{B}\n-->\n{A}\n"),
            format!("id,size\n# 5\" wide\n{A},1\n"),
        ] {
            assert!(read(text.as_bytes()).is_err(), "{text}");
        }

        for argument in ["#", "//", "/*", &format!("#{B}"), &format!("{A}\n# {B}")] {
            assert!(IdList::default().add_argument(argument).is_err());
        }
    }

    #[test]
    fn lines_without_an_id_are_reported() {
        for (text, lines) in [
            (format!("{A}\n\nnull\n{}\n", &A[..35]), vec![3, 4]),
            (format!("\"{A}\"\nnull\n"), vec![2]),
            (
                format!("[\n\"{A}\",\n null,\n7,\n{{\"stream_id\": \"{B}\"}}]"),
                vec![3, 4, 5],
            ),
            (format!("message_id,n\n{A},1\n,2\n"), vec![3]),
            (format!("{A}\n\"\"\n"), vec![2]),
            (format!("[\"{A}\",\n\"\"]"), vec![2]),
            (format!("{A} 12\n3.\n"), vec![1, 2]),
            (format!("null\n{A}\n"), vec![1]),
            (format!("Hi.  Hold {A}.\n"), vec![1, 1]),
            (format!("replay:  {A}  {A}\n"), vec![1]),
            (format!("{}\n{A}\n", &A[..35]), vec![1]),
            (format!("{A} urgent\nsome text\n"), vec![1, 2, 2]),
        ] {
            assert_eq!(
                read(text.as_bytes()).unwrap(),
                (vec![A.parse().unwrap()], lines),
                "{text}"
            );
        }

        for (text, reason) in [
            (
                format!("\n[\n\"{A}\",\n}}\n").into_bytes(),
                "ids.txt, line 4: invalid JSON: ",
            ),
            (b"a\nM\xfcller".to_vec(), "ids.txt, line 2: the byte 0xFC"),
        ] {
            let message = read(&text).unwrap_err().to_string();
            assert!(message.starts_with(reason), "{message}");
        }
    }

    #[test]
    fn arguments_keep_their_order_and_malformed_words_are_reported() {
        let mut list = IdList::default();
        for text in [&format!("{A} {B}"), "", &format!("{{{A}}}"), "junk"] {
            list.add_argument(text).unwrap();
        }

        assert_eq!(
            list.malformed,
            [MalformedEntry {
                line: None,
                word: "junk".to_owned()
            }]
        );
        assert_eq!(
            list.into_distinct(),
            (vec![A.parse().unwrap(), B.parse().unwrap()], 1)
        );
    }

    proptest! {
        #[test]
        fn parsing_a_list_never_panics(
            bytes: Vec<u8>,
            json_like in "([\\[\\]{}:,\"\n 1]|id|null){0,30}",
        ) {
            let _ = read(&bytes);
            let _ = read(json_like.as_bytes());
        }
    }
}
