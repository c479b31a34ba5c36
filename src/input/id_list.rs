//! Collects the UUIDs that an operator lists, in arguments or in text pasted from chat.

use std::io::Read;

use uuid::Uuid;

use super::body_digest::BodyDigest;
use super::comments::{block_comment_error, find_block_opener, split_comment};
use super::ids::{IdEntry, REPORT_ID_FIELDS, for_each_entry};
use super::limits::{MAX_LISTED_IDS, MAX_MALFORMED_IDS};
use super::records::error_at;
use super::report_rows::{IdColumn, ReportLine, has_word, mentions_id, needs_heading};
use crate::base::ids::parse_uuid;
use crate::error::{Error, Result};

/// What to do about text in a list.
pub const ONLY_IDS_HINT: &str =
    "list only the ids that you mean, and put `# ` before any other text";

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

/// Ids given by an operator. There may be a million, so little is kept for each.
#[derive(Clone, Debug, Default)]
pub struct IdList {
    ids: Vec<Uuid>,
    /// The bodies, if the list is an export.
    pub bodies: Vec<ListedBody>,
    /// The entries that are not ids, in input order.
    pub malformed: Vec<MalformedEntry>,
    /// The lines that have an id in a comment, or struck through.
    pub commented_out_lines: Vec<u64>,
    /// The titles above the list.
    pub title_lines: Vec<u64>,
    /// Whether it has rows of whizbang's own tables, whose other columns are ignored.
    pub has_report_rows: bool,
    layout: ListLayout,
}

/// The body that an export has for a dead letter.
#[derive(Clone, Copy, Debug)]
pub struct ListedBody {
    pub id: Uuid,
    pub line: u64,
    pub digest: BodyDigest,
}

/// What the lines of one source have shown about its form.
#[derive(Clone, Debug, Default)]
struct ListLayout {
    /// The last title, which may be a header with unknown names.
    title: String,
    /// Whether it has the headings of one of whizbang's tables.
    has_headings: bool,
    /// Set below the headings of a table that has values from payloads.
    id_column: Option<IdColumn>,
    /// The first line that has other cells beside its id.
    first_report_row: Option<u64>,
    /// The number of lines that consist of ids. A wrapped line counts once.
    plain_line_count: u64,
    /// The first of those that has several ids.
    first_wide_line: Option<u64>,
    /// Whether the last of those continues on the next line.
    is_wrapped: bool,
}

impl ListLayout {
    fn add_plain_line(&mut self, line: u64, text: &str, id_count: usize) {
        if !self.is_wrapped {
            self.plain_line_count += 1;
        }
        if id_count > 1 {
            self.first_wide_line.get_or_insert(line);
        }
        // People put a space after a comma, and programs that write tables don't.
        self.is_wrapped = text.contains(", ") && text.trim_end().ends_with(',');
    }

    /// Several ids to a line are columns, unless that line is the whole list.
    fn first_line_with_columns(&self) -> Option<u64> {
        if self.plain_line_count > 1 || self.has_headings {
            self.first_wide_line
        } else {
            None
        }
    }

    /// Among plain ids, the text beside an id is a remark such as "not this one", and not a cell.
    fn first_line_with_remark(&self) -> Option<u64> {
        if self.plain_line_count > 0 && !self.has_headings {
            self.first_report_row
        } else {
            None
        }
    }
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
        let mut headless_row = None;
        let earlier_count = self.ids.len();
        self.layout = ListLayout::default();
        for_each_entry(name, source, REPORT_ID_FIELDS, |line, entry| {
            if self.ids.len() > MAX_LISTED_IDS {
                return;
            }
            if let IdEntry::Text(text) = entry {
                if let Some(opener) = find_block_opener(text) {
                    block_comment.get_or_insert((line, opener));
                }
                if needs_heading(text, &self.layout.title) {
                    headless_row.get_or_insert(line);
                }
            }
            let has_rows_above = self.layout.id_column.is_none() && self.ids.len() > earlier_count;
            self.add_entry(line, entry);
            // `sort` moves the header below rows that may have been read by the wrong column.
            if has_rows_above && self.layout.id_column.is_some_and(|it| !it.is_first()) {
                headless_row.get_or_insert(1);
            }
        })?;

        if self.ids.len() > MAX_LISTED_IDS {
            let message = format!("{name} has more than {MAX_LISTED_IDS} ids");
            return Err(Error::usage(message).hint("split the list, or select by a filter"));
        }
        if let Some((line, opener)) = block_comment {
            return Err(block_comment_error(name, line, opener));
        }
        // Its rows may span lines, so no line can be trusted.
        if let Some(line) = headless_row.or(self.layout.first_line_with_columns()) {
            let problem = "this seems to be a table, but no heading names its column of ids";
            return Err(error_at(name, line, None, problem).hint(
                "give that column a heading such as `message_id` or `dead_letter_id`, or list one \
                 id per line",
            ));
        }
        if let Some(line) = self.layout.first_line_with_remark() {
            let problem = "there is text beside the id, so it is unclear whether the id is meant";
            return Err(error_at(name, line, None, problem).hint(ONLY_IDS_HINT));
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
                    self.layout.has_headings = true;
                    self.layout.id_column = id_column;
                }
                _ if self.layout.id_column.is_some() && mentions_id(text) => {
                    match self
                        .layout
                        .id_column
                        .and_then(|column| column.find_in(text))
                    {
                        Some(id) => self.add_words(Some(line), id),
                        None => self.add_missing_id(line),
                    }
                }
                Some(ReportLine::Row(id)) => {
                    self.has_report_rows = true;
                    self.layout.first_report_row.get_or_insert(line);
                    self.add_words(Some(line), id);
                }
                // Within a table, an id in running text is only a mention.
                None if self.has_report_rows && has_word(split_comment(text).0) => {
                    self.add_missing_id(line);
                }
                None => self.add_text(line, text),
            },
            // These stand for an id that is missing or damaged.
            IdEntry::Word(word) if word == "null" || word.contains(char::is_numeric) => {
                self.add_text(line, word);
            }
            IdEntry::Title(title) | IdEntry::Word(title) => {
                self.title_lines.push(line);
                title.clone_into(&mut self.layout.title);
            }
            IdEntry::Body(body) => {
                if let Some((&id, digest)) = self.ids.last().zip(BodyDigest::of_listed(body)) {
                    self.bodies.push(ListedBody { id, line, digest });
                }
            }
            IdEntry::Comment(comment) => self.add_comment(line, comment),
            IdEntry::NoId => self.add_missing_id(line),
        }
    }

    fn add_text(&mut self, line: u64, text: &str) {
        let count_before = self.ids.len() + self.malformed.len();
        let earlier_id_count = self.ids.len();
        let (content, comment) = split_comment(text);
        self.add_words(Some(line), content);

        // A line with other words is reported for those.
        let id_count = self.ids.len() - earlier_id_count;
        if id_count > 0 && !has_word(content) {
            self.layout.add_plain_line(line, content, id_count);
        }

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

    pub fn is_empty(&self) -> bool {
        self.ids.is_empty()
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
            format!("Parcels\r\n=======\r\n{A}\r\n{B}\r\n"),
            format!("Hi Ada, please replay:\n{A}, {B}\n"),
            format!("Failed parcels, 2026-12-21\n{A} {B}\n"),
            format!("Failed parcels,,\n,,\n{A},,\n{B},,\n"),
            format!(" source_id \n-----------\n {A}\n {B}\n(2 rows)\n"),
            format!("'{A}', '{B}',\n'{A}', '{B}'\n"),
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
    fn two_columns_of_ids_need_a_heading_that_decides() {
        for (text, line) in [
            (format!("Failed message,Caused by\n{A},{B}\n{B},{A}\n"), 2),
            (format!("Failed message,Caused by\r\n{A},{B}\r\n"), 2),
            (
                format!("Report\n\n\"Failed\";\"Cause\";\n\"{A}\";\"{B}\";\n"),
                4,
            ),
            (format!("Failed,Cause,Customer\n{A},{B},Ada\n"), 2),
            (format!("Failed;Customer\n{A};Ada\n"), 2),
            (format!("Caused by  Failed  Customer\n{B}  {A}  Ada\n"), 2),
            (
                format!("| Cause | Failed | Who |\n|---|---|---|\n| {B} | {A} | Ada |"),
                3,
            ),
            (
                format!(" failed | cause \n---+---\n {A} | {B}\n(1 row)\n"),
                3,
            ),
            (format!("FAILED  CAUSE\n{A}  {B}\n"), 2),
            (format!("{A}\n{A} {B}\n"), 2),
            (format!("{A},{B},\n{B},{A},\n"), 1),
            (format!("{A}\t{B}"), 1),
        ] {
            let message = read(text.as_bytes()).unwrap_err().to_string();
            let expected = format!("ids.txt, line {line}: this seems to be a table");
            assert!(message.starts_with(&expected), "{text}: {message}");
        }

        let twice = format!("message_id,message_id\n{A},{B}\n");
        assert!(read(twice.as_bytes()).is_err());
        let decided = format!("Caused by,Message ID\n{B},{A}\n");
        let expected = (vec![A.parse().unwrap()], vec![]);
        assert_eq!(read(decided.as_bytes()).unwrap(), expected);
    }

    #[test]
    fn a_remark_among_plain_ids_is_not_taken_for_a_row() {
        let text = format!("{A}\n{B}   not this one\n");
        let message = read(text.as_bytes()).unwrap_err().to_string();
        assert!(message.starts_with("ids.txt, line 2: "), "{message}");

        let empty_cell = format!("ID  NOTES\n{A}\n{B}  seen\n");
        assert_eq!(read(empty_cell.as_bytes()).unwrap().0.len(), 2);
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
