//! Parses id lists from plain lines, JSON, tables and text pasted from chat.
//!
//! Every line with content yields an entry, so nothing is dropped silently.

use std::cell::Cell;
use std::io::{self, BufRead, Read};
use std::rc::Rc;

use serde::Deserializer;
use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use uuid::Uuid;

use super::blocking::interruptible;
use super::limits::{MALFORMED_IDS, MESSAGE_BYTES, exceeded};
use super::records::{Records, refuse, unreadable};
use super::table::{Heading, same_name};
use super::unicode::utf8;
use crate::base::ids::parse_uuid;
use crate::error::{Error, Result};

/// The id fields of our reports. If a row has several, the first wins, as in `-o ids`.
pub const OF_REPORTS: &[&str] = &[
    "id",
    "finding_id",
    "dead_letter_id",
    "message_id",
    "event_work_id",
    "operation_id",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry<'e> {
    /// A line as it was written, or the value of an id field.
    Text(&'e str),
    /// A row or JSON value that contains no id.
    Nameless,
}

/// Calls `take` with each entry and its line. `fields` names the id fields in JSON and tables.
pub fn entries(
    name: &str,
    source: impl Read,
    fields: &[&str],
    mut take: impl FnMut(u64, Entry<'_>),
) -> Result<()> {
    interruptible(|| read_entries(name, source, fields, &mut take))
}

fn read_entries(
    name: &str,
    source: impl Read,
    fields: &[&str],
    take: &mut dyn FnMut(u64, Entry<'_>),
) -> Result<()> {
    let source = utf8(source).map_err(|error| unreadable(name, error))?;
    let mut records = Records::new(name, source, MESSAGE_BYTES)?;
    if !records.next_line()? {
        return Ok(());
    }

    let first = records.text().map_err(|why| records.refuse(None, &why))?;
    if is_json(first) {
        return json(records, fields, take);
    }

    if let Some((heading, place)) = Heading::naming(first, fields) {
        while records.next_record()? {
            let row = records.text().and_then(|text| heading.fields(text));
            let Some(mut row) = row.map_err(|why| records.refuse(None, &why))? else {
                continue;
            };

            let id = row.swap_remove(place);
            take(
                records.line(),
                id.as_deref().map_or(Entry::Nameless, Entry::Text),
            );
        }
        return Ok(());
    }

    loop {
        let text = records.text().map_err(|why| records.refuse(None, &why))?;
        take(records.line(), Entry::Text(text));
        if !records.next_line()? {
            return Ok(());
        }
    }
}

/// Whether this first line starts JSON rather than an id in braces.
fn is_json(line: &str) -> bool {
    let mut signs = line.chars().filter(|c| !c.is_whitespace());
    matches!(
        (signs.next(), signs.next()),
        (Some('{' | '['), None | Some('"' | '{' | '[' | ']' | '}'))
    )
}

fn json<R: BufRead>(
    records: Records<R>,
    fields: &[&str],
    take: &mut dyn FnMut(u64, Entry<'_>),
) -> Result<()> {
    let name = records.name().to_owned();
    let first = records.line();
    let line = Rc::new(Cell::new(first));
    let source = LineCounter {
        source: records.rest(),
        line: Rc::clone(&line),
        room: MESSAGE_BYTES,
    };
    let mut values = serde_json::Deserializer::from_reader(source);

    let wrong = |error: serde_json::Error| {
        let line = first - 1 + error.line().max(1) as u64;
        let message = error.to_string();

        // Drop serde's position, which is relative to the start of the JSON.
        let why = message.split(" at line ").next().unwrap_or_default();
        let what = if error.is_io() {
            "cannot read the JSON"
        } else {
            "invalid JSON"
        };
        refuse(&name, line, None, &format!("{what}: {why}"))
    };

    loop {
        // White space may follow any value.
        match values.end() {
            Ok(()) => return Ok(()),
            Err(error) if error.is_io() => return Err(wrong(error)),
            Err(_) => {}
        }

        Value {
            fields,
            line: &line,
            take: &mut *take,
        }
        .deserialize(&mut values)
        .map_err(wrong)?;
    }
}

struct LineCounter<R> {
    source: R,
    line: Rc<Cell<u64>>,
    /// How many more bytes the current line may have.
    room: usize,
}

impl<R: Read> Read for LineCounter<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let read = self.source.read(out)?;
        let ends = out[..read].iter().filter(|byte| **byte == b'\n').count();
        self.line.set(self.line.get() + ends as u64);

        let room = if ends > 0 {
            Some(MESSAGE_BYTES)
        } else {
            self.room.checked_sub(read)
        };
        self.room = room.ok_or_else(|| io::Error::other(exceeded("the line", MESSAGE_BYTES)))?;
        Ok(read)
    }
}

/// Streams a JSON value that is an id, an object with an id, or a list of those.
struct Value<'v> {
    fields: &'v [&'v str],
    line: &'v Cell<u64>,
    take: &'v mut dyn FnMut(u64, Entry<'_>),
}

impl Value<'_> {
    fn again(&mut self) -> Value<'_> {
        Value {
            fields: self.fields,
            line: self.line,
            take: &mut *self.take,
        }
    }

    fn emit<E>(self, entry: Entry<'_>) -> std::result::Result<(), E> {
        (self.take)(self.line.get(), entry);
        Ok(())
    }
}

impl<'de> DeserializeSeed<'de> for Value<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, value: D) -> std::result::Result<(), D::Error> {
        value.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Value<'_> {
    type Value = ();

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("an id")
    }

    fn visit_str<E>(self, text: &str) -> std::result::Result<(), E> {
        self.emit(Entry::Text(text))
    }

    fn visit_unit<E>(self) -> std::result::Result<(), E> {
        self.emit(Entry::Nameless)
    }

    fn visit_bool<E>(self, _: bool) -> std::result::Result<(), E> {
        self.emit(Entry::Nameless)
    }

    fn visit_u64<E>(self, _: u64) -> std::result::Result<(), E> {
        self.emit(Entry::Nameless)
    }

    fn visit_i64<E>(self, _: i64) -> std::result::Result<(), E> {
        self.emit(Entry::Nameless)
    }

    fn visit_f64<E>(self, _: f64) -> std::result::Result<(), E> {
        self.emit(Entry::Nameless)
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> std::result::Result<(), A::Error> {
        while list.next_element_seed(self.again())?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut object: A) -> std::result::Result<(), A::Error> {
        let line = self.line.get();
        let mut found: Option<(usize, String)> = None;
        let mut is_first = true;
        let mut is_report = false;
        while let Some(key) = object.next_key::<String>()? {
            // `-o json` has the rows of a report in `data`.
            if is_report && key == "data" {
                object.next_value_seed(self.again())?;
                while object.next_entry::<IgnoredAny, IgnoredAny>()?.is_some() {}
                return Ok(());
            }

            is_report |= is_first && key == "kind";
            is_first = false;
            let rank = self.fields.iter().position(|field| same_name(field, &key));
            match rank.filter(|rank| found.as_ref().is_none_or(|(best, _)| rank < best)) {
                Some(rank) => {
                    if let serde_json::Value::String(id) = object.next_value()? {
                        found = Some((rank, id));
                    }
                }
                None => _ = object.next_value::<IgnoredAny>()?,
            }
        }

        (self.take)(
            line,
            found
                .as_ref()
                .map_or(Entry::Nameless, |(_, id)| Entry::Text(id)),
        );

        Ok(())
    }
}

/// Whether a word is a list number such as `1.` or `1)`.
fn is_list_number(word: &str) -> bool {
    let number = word.strip_suffix(['.', ')']).unwrap_or_default();
    !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit())
}

/// Ids given by an operator. There may be a million, so no per-id metadata is kept.
#[derive(Clone, Debug, Default)]
pub struct IdList {
    ids: Vec<Uuid>,
    /// In input order.
    pub malformed: Vec<Malformed>,
}

/// Text found where an id was expected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Malformed {
    /// `None` for a command-line argument.
    pub line: Option<u64>,
    /// The word, safe to show; empty where there is none.
    pub word: String,
}

impl IdList {
    pub fn read(&mut self, name: &str, source: impl Read) -> Result<()> {
        entries(name, source, OF_REPORTS, |line, entry| {
            if self.has_too_many_malformed() {
                return;
            }

            let before = self.ids.len() + self.malformed.len();
            // A line of only bullets or separators is fine, but an empty string is a missing id.
            let may_be_empty = match entry {
                Entry::Text(text) => {
                    self.take(Some(line), text);
                    !text.is_empty() && !text.contains(['"', '\''])
                }
                Entry::Nameless => false,
            };

            if !may_be_empty && self.ids.len() + self.malformed.len() == before {
                self.malformed.push(Malformed {
                    line: Some(line),
                    word: String::new(),
                });
            }
        })?;

        if self.has_too_many_malformed() {
            return Err(Error::usage(format!(
                "{name} has more than {MALFORMED_IDS} entries that are not ids"
            )));
        }
        Ok(())
    }

    fn has_too_many_malformed(&self) -> bool {
        self.malformed.len() > MALFORMED_IDS
    }

    /// Reads the ids in one argument or line, ignoring list punctuation and numbering.
    pub fn take(&mut self, line: Option<u64>, text: &str) {
        for (position, word) in text.split_whitespace().enumerate() {
            if self.has_too_many_malformed() {
                return;
            }
            if position == 0 && is_list_number(word) && text.trim() != word {
                continue;
            }

            let parts = word
                .split([',', ';', '|'])
                .map(|part| part.trim_matches(|c: char| !c.is_alphanumeric()));

            match parts
                .filter(|part| !part.is_empty())
                .map(parse_uuid)
                .collect::<Result<Vec<Uuid>, _>>()
            {
                Ok(ids) => self.ids.extend(ids),
                // This may be a table row without its heading, so we cannot tell which of its ids
                // are meant.
                Err(error) => self.malformed.push(Malformed {
                    line,
                    word: error.word().to_owned(),
                }),
            }
        }
    }

    /// Each id once, in the order of its first occurrence, and how many were given more than once.
    pub fn distinct(self) -> (Vec<Uuid>, usize) {
        let mut ids = self.ids;
        let mut places: Vec<usize> = (0..ids.len()).collect();
        places.sort_unstable_by_key(|&place| (ids[place], place));

        let mut again = vec![false; ids.len()];
        let mut duplicates = 0;
        for same in places.chunk_by(|&a, &b| ids[a] == ids[b]) {
            duplicates += usize::from(same.len() > 1);
            same[1..].iter().for_each(|&place| again[place] = true);
        }

        let mut place = 0;
        ids.retain(|_| {
            place += 1;
            !again[place - 1]
        });

        (ids, duplicates)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const A: &str = "01980c7e-3f5a-7c11-8a2b-0123456789ab";
    const B: &str = "01980c7e-3f5a-7c11-8a2b-000000000000";

    /// The ids of a text, and the lines that hold something else.
    fn read(text: &[u8]) -> Result<(Vec<Uuid>, Vec<u64>)> {
        let mut list = IdList::default();
        list.read("ids.txt", text)?;
        let lines = list
            .malformed
            .iter()
            .filter_map(|malformed| malformed.line)
            .collect();

        Ok((list.distinct().0, lines))
    }

    #[test]
    fn a_text_that_is_no_id_list_is_refused() {
        assert_eq!(
            read("x\n".repeat(MALFORMED_IDS).as_bytes())
                .unwrap()
                .1
                .len(),
            MALFORMED_IDS
        );
        assert!(read("x ".repeat(MALFORMED_IDS + 1).as_bytes()).is_err());
    }

    #[test]
    fn later_lines_of_json_are_limited_too() {
        let read = |text: &[u8]| {
            let mut source = LineCounter {
                source: text,
                line: Rc::default(),
                room: 3,
            };
            io::copy(&mut source, &mut io::sink())
        };
        assert!(read(b"abc").is_ok() && read(b"abcd").is_err());
    }

    #[test]
    fn ids_are_read_as_commands_print_them_and_people_copy_them() {
        let a: Uuid = A.parse().unwrap();
        let b: Uuid = B.parse().unwrap();
        let upper = A.to_uppercase();
        for text in [
            format!("{A}\n{B}\n"),
            format!("\u{feff}{A}\r\n\r\n{B}\r\n"),
            format!("\"{A}\"\n\"{B}\"\n"),
            format!("'{A}', '{B}'"),
            format!("[\n  \"{A}\",\n  \"{B}\"\n]\n"),
            format!("[\"{A}\",\"{B}\"]"),
            format!(
                "{{\"stream_id\":\"{B}\",\"message_id\":\"{B}\",\"dead_letter_id\":\"{A}\"}}\n{{\"MessageId\":\"{B}\"}}\n"
            ),
            format!(
                "{{\n  \"message_id\": \"{A}\",\n  \"n\": 1.5\n}}\n{{\n  \"message_id\": \"{B}\"\n\
                 }}\n"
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
        ] {
            assert_eq!(
                read(text.as_bytes()).unwrap(),
                (vec![A.parse().unwrap()], lines),
                "{text}"
            );
        }

        for (text, why) in [
            (
                format!("\n[\n\"{A}\",\n}}\n").into_bytes(),
                "ids.txt, line 4: invalid JSON: ",
            ),
            (b"a\nM\xfcller".to_vec(), "ids.txt, line 2: the byte 0xFC"),
        ] {
            let message = read(&text).unwrap_err().to_string();
            assert!(message.starts_with(why), "{message}");
        }
    }

    #[test]
    fn arguments_keep_their_order_and_what_was_wrong() {
        let mut list = IdList::default();
        [&format!("{A} {B}"), "", &format!("{{{A}}}"), "junk"]
            .iter()
            .for_each(|text| list.take(None, text));
        assert_eq!(
            list.malformed,
            [Malformed {
                line: None,
                word: "junk".to_owned()
            }]
        );
        assert_eq!(
            list.distinct(),
            (vec![A.parse().unwrap(), B.parse().unwrap()], 1)
        );
    }

    proptest! {
        #[test]
        fn parsing_a_list_never_panics(bytes: Vec<u8>, signs in "([\\[\\]{}:,\"\n 1]|id|null){0,30}") {
            let _ = (read(&bytes), read(signs.as_bytes()));
        }
    }
}
