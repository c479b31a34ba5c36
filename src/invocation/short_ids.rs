//! Abbreviates ids for a terminal, if they can be pasted back and looked up quickly.
//!
//! Messages about a row are also stored in the audit log and printed as JSON, so they are written
//! with whole ids. They are abbreviated here, just before they are printed. An id stays whole
//! unless a command has said where it can be found.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::shell::split_words;
use super::suggest::program_name;
use super::{Flag, Invocation, TypedCommand};
use crate::base::ids::{IdSpace, ShortId};

/// The ids that are printed in their short form. The default abbreviates nothing.
#[derive(Clone, Debug, Default)]
pub struct IdAbbreviations {
    is_enabled: bool,
    /// The spaces that are too large to search while a person waits.
    slow_spaces: BTreeSet<IdSpace>,
    /// The known ids by their short form, each with the spaces that contain it.
    known: BTreeMap<ShortId, BTreeMap<Uuid, BTreeSet<IdSpace>>>,
}

impl IdAbbreviations {
    pub fn enabled() -> Self {
        Self {
            is_enabled: true,
            ..Self::default()
        }
    }

    pub fn is_enabled(&self) -> bool {
        self.is_enabled
    }

    pub fn set_slow_spaces(&mut self, spaces: impl IntoIterator<Item = IdSpace>) {
        self.slow_spaces = spaces.into_iter().collect();
    }

    /// Records that a search of `space` finds `id`.
    pub fn add(&mut self, space: IdSpace, id: Uuid) {
        // The nil id stands for "no stream", and its zeros would look like a real id.
        if !self.is_enabled || id.is_nil() {
            return;
        }

        let ids = self.known.entry(ShortId::of(id)).or_default();
        let spaces = ids.entry(id).or_default();
        spaces.insert(space);
        if space == IdSpace::DeadLetters {
            spaces.insert(IdSpace::Messages);
        }
    }

    /// The ids that have been added, each with a space that contains it.
    pub fn declared(&self) -> impl Iterator<Item = (IdSpace, Uuid)> {
        let ids = self.known.values().flatten();
        ids.flat_map(|(id, spaces)| spaces.iter().map(|space| (*space, *id)))
    }

    /// Formats an id that stands alone, as in a table.
    pub fn format(&self, id: Uuid) -> String {
        self.shorten(id, |_| true)
            .map_or_else(|| id.to_string(), |short| short.to_string())
    }

    /// Returns the short form of `id`, if it is unambiguous and a quick search finds it.
    fn shorten(&self, id: Uuid, is_searched: impl Fn(&IdSpace) -> bool) -> Option<ShortId> {
        let short = ShortId::of(id);
        let ids = self.known.get(&short).filter(|ids| ids.len() == 1)?;
        let is_found_quickly = ids.get(&id)?.difference(&self.slow_spaces).any(is_searched);
        is_found_quickly.then_some(short)
    }

    /// Abbreviates the ids in a command line that begins with the program name. Any other line is
    /// returned unchanged.
    pub fn in_command(&self, line: &str) -> String {
        let Some(invocation) = outline_command(line) else {
            return line.to_owned();
        };

        // A change accepts a short id only if it shows what the id stands for.
        let spec = invocation.command.spec();
        if self.known.is_empty()
            || invocation.has(Flag::Yes)
            || invocation.has(Flag::Fleet)
            || !spec.prompts
        {
            return line.to_owned();
        }

        let shorten = |word: &str| {
            parse_hyphenated(word)
                .and_then(|id| self.shorten(id, |space| spec.id_spaces.contains(space)))
                .map_or_else(|| word.to_owned(), |short| short.to_string())
        };
        let words: Vec<String> = split_words(line).into_iter().map(shorten).collect();
        words.join(" ")
    }

    /// Abbreviates the ids in a sentence. Text in backticks is code, and changes only if it is a
    /// command.
    pub fn in_sentence(&self, sentence: &str) -> String {
        if self.known.is_empty() {
            return sentence.to_owned();
        }

        // The parts alternate between prose and code, starting with prose.
        let parts: Vec<String> = sentence
            .split('`')
            .enumerate()
            .map(|(index, part)| {
                if index % 2 == 0 {
                    self.in_prose(part)
                } else {
                    self.in_command(part)
                }
            })
            .collect();
        parts.join("`")
    }

    /// Abbreviates the ids in text that may end with an unquoted command.
    fn in_prose(&self, text: &str) -> String {
        let command_start = text
            .match_indices(program_name())
            .map(|(start, _)| start)
            .find(|&start| outline_command(&text[start..]).is_some());
        let (prose, command) = text.split_at(command_start.unwrap_or(text.len()));

        let shorten = |word: &str| {
            let bare = word.trim_matches(['(', ')', ',', '.', ':', ';', '?', ' ']);
            match parse_hyphenated(bare) {
                Some(id) => word.replacen(bare, &self.format(id), 1),
                None => word.to_owned(),
            }
        };
        let prose: String = prose.split_inclusive(' ').map(shorten).collect();
        prose + &self.in_command(command)
    }
}

/// Returns the command that a line runs, if it is one of ours.
fn outline_command(line: &str) -> Option<Invocation> {
    let arguments = line.strip_prefix(program_name())?.strip_prefix(' ')?;
    TypedCommand::new(&split_words(arguments)).outline()
}

fn parse_hyphenated(word: &str) -> Option<Uuid> {
    Uuid::try_parse(word).ok().filter(|_| word.contains('-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: Uuid = Uuid::from_u128(0x0198_0c7e_3f5a_7c11_8a2b_0123_4567_89ab);
    const SAME_END: Uuid = Uuid::from_u128(0x0199_0c7e_3f5a_7c11_8a2b_0123_4567_89ab);

    fn knowing(space: IdSpace) -> IdAbbreviations {
        let mut ids = IdAbbreviations::enabled();
        ids.add(space, ID);
        ids
    }

    fn is_short_in(ids: &IdAbbreviations, arguments: &str) -> bool {
        let line = format!("whizbang {}", arguments.replace("ID", &ID.to_string()));
        ids.in_command(&line) != line
    }

    #[test]
    fn only_a_known_id_is_abbreviated() {
        let ids = knowing(IdSpace::Messages);
        assert_eq!(ids.format(ID), "456789ab");
        assert_eq!(ids.format(SAME_END), SAME_END.to_string());

        let mut disabled = IdAbbreviations::default();
        disabled.add(IdSpace::Messages, ID);
        assert_eq!(disabled.format(ID), ID.to_string());
    }

    #[test]
    fn ids_with_the_same_end_stay_whole() {
        let mut ids = knowing(IdSpace::Messages);
        ids.add(IdSpace::Messages, SAME_END);
        assert_eq!(ids.format(ID), ID.to_string());
    }

    #[test]
    fn a_command_gets_a_short_id_only_if_it_accepts_it() {
        let ids = knowing(IdSpace::DeadLetters);
        for arguments in ["replay ID", "message show ID", "dlq list --stream ID"] {
            assert!(is_short_in(&ids, arguments), "{arguments}");
        }
        for arguments in [
            "replay ID --yes",
            "dlq list --stream ID --fleet all",
            "dlq list --where 'payload.id = ID'",
            "find ID",
            "undo ID",
        ] {
            assert!(!is_short_in(&ids, arguments), "{arguments}");
        }

        let ids = knowing(IdSpace::Operations);
        assert!(is_short_in(&ids, "undo ID"));
        assert!(!is_short_in(&ids, "operation cancel ID"));
    }

    #[test]
    fn a_command_that_would_search_large_queues_gets_the_whole_id() {
        let mut ids = knowing(IdSpace::DeadLetters);
        ids.set_slow_spaces([IdSpace::Messages]);
        assert!(is_short_in(&ids, "dlq show ID"));
        assert!(!is_short_in(&ids, "message show ID"));
    }

    #[test]
    fn code_in_a_sentence_keeps_its_ids_unless_it_is_a_command() {
        let sentence = format!(
            "it waits for {ID}, see `whizbang dlq show {ID}` or `SELECT {ID}`: whizbang find {ID}"
        );
        assert_eq!(
            knowing(IdSpace::DeadLetters).in_sentence(&sentence),
            format!(
                "it waits for 456789ab, see `whizbang dlq show 456789ab` or `SELECT {ID}`: \
                 whizbang find {ID}"
            )
        );
    }
}
