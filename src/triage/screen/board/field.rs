//! A line of text that the user edits.

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};
use tui_input::backend::crossterm::EventHandler;
use tui_input::{Input, InputRequest};

#[derive(Clone, Debug, Default)]
pub struct TextField {
    pub input: Input,
    /// Whether the text is only a suggestion, which typing a new one replaces.
    pub is_suggestion: bool,
}

impl TextField {
    pub fn suggesting(text: String) -> Self {
        Self {
            is_suggestion: !text.is_empty(),
            input: Input::new(text),
        }
    }

    /// Creates a field whose cursor is in front of its last character, such as a closing quote.
    pub fn before_last_character(text: String) -> Self {
        let mut input = Input::new(text);
        input.handle(InputRequest::GoToPrevChar);
        Self {
            input,
            is_suggestion: false,
        }
    }

    pub fn text(&self) -> &str {
        self.input.value().trim()
    }

    pub fn handle_key(&mut self, key: KeyEvent) {
        match typed_character(key) {
            Some(character) => self.insert(character),
            None => {
                self.is_suggestion = false;
                self.input.handle_event(&Event::Key(key));
            }
        }
    }

    /// Inserts text as one line, so that a line break in it submits nothing.
    pub fn paste(&mut self, text: &str) {
        for character in text.trim_end_matches(['\r', '\n']).chars() {
            self.insert(if character.is_control() {
                ' '
            } else {
                character
            });
        }
    }

    fn insert(&mut self, character: char) {
        // A space or the dash of a flag continues the suggestion.
        if std::mem::take(&mut self.is_suggestion) && !matches!(character, ' ' | '-') {
            self.input.reset();
        }
        self.input.handle(InputRequest::InsertChar(character));
    }
}

/// The character that a key stands for, unless it is a shortcut such as Ctrl-D.
pub fn typed_character(key: KeyEvent) -> Option<char> {
    let shortcuts = KeyModifiers::CONTROL | KeyModifiers::ALT;
    // Some terminals report AltGr as both.
    let is_shortcut = key.modifiers.intersects(shortcuts) && !key.modifiers.contains(shortcuts);
    match key.code {
        KeyCode::Char(character) if !is_shortcut && !character.is_control() => Some(character),
        _ => None,
    }
}
