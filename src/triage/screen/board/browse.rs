//! Routes input, and moves around while no dialog is open.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::dialog::DialogContent;
use super::field::{TextField, typed_character};
use super::{Board, BoardEffect, FooterPrompt, ListStatus, Pane};
use crate::invocation::suggest::{command, quote};
use crate::output::format::Tone;
use crate::output::terminal::{KeyPress, TerminalInput};
use crate::triage::screen::model::action::ActionKey;
use crate::triage::screen::model::item::{Item, ListSource};
use crate::triage::screen::view;

pub(super) const PASTED_KEYS_REFUSAL: &str =
    "Those keys arrived together, like pasted text. Press the last one again.";
const PAGE_LINES: isize = 10;

/// A number of lines to move down, or up if it is negative.
#[derive(Clone, Copy)]
pub(super) struct Movement(isize);

impl Movement {
    pub const PAGE_DOWN: Self = Self(PAGE_LINES);

    pub fn of_key(key: KeyEvent) -> Option<Self> {
        Some(Self(match (key.code, typed_character(key)) {
            (KeyCode::Up, _) | (_, Some('k')) => -1,
            (KeyCode::Down, _) | (_, Some('j')) => 1,
            (KeyCode::PageUp, _) => -PAGE_LINES,
            (KeyCode::PageDown, _) => PAGE_LINES,
            (KeyCode::Home, _) | (_, Some('g')) => isize::MIN,
            (KeyCode::End, _) | (_, Some('G')) => isize::MAX,
            _ => return None,
        }))
    }

    pub fn apply(self, position: usize, last: usize) -> usize {
        position.min(last).saturating_add_signed(self.0).min(last)
    }
}

impl Board {
    pub(super) fn handle_input(&mut self, input: TerminalInput) -> Option<BoardEffect> {
        let mut press = match input {
            TerminalInput::Key(press) => press,
            TerminalInput::Paste(text) => return self.paste(&text),
        };

        let is_ctrl_c = press.key.code == KeyCode::Char('c')
            && press.key.modifiers.contains(KeyModifiers::CONTROL);
        if is_ctrl_c {
            if self.dialog.is_none() && self.prompt.is_none() {
                return self.quit(BoardEffect::Interrupt);
            }
            press.key = KeyCode::Esc.into();
        }

        if self.dialog.is_some() {
            self.handle_dialog_key(press)
        } else if let Some(prompt) = self.prompt.take() {
            self.handle_prompt_key(prompt, press)
        } else {
            self.handle_pane_key(press)
        }
    }

    fn paste(&mut self, text: &str) -> Option<BoardEffect> {
        match &mut self.prompt {
            _ if self.dialog.is_some() => self.paste_into_dialog(text),
            Some(FooterPrompt::Command(field)) => field.paste(text),
            Some(FooterPrompt::Filter(field)) => {
                field.paste(text);
                let filter = field.text().to_owned();
                self.set_filter(filter);
            }
            None => return self.refuse("Pasted text is ignored here. Press / to filter by it."),
        }
        None
    }

    fn handle_prompt_key(&mut self, prompt: FooterPrompt, press: KeyPress) -> Option<BoardEffect> {
        match (prompt, press.key.code) {
            (FooterPrompt::Filter(_), KeyCode::Esc) => self.set_filter(String::new()),
            (FooterPrompt::Filter(_), KeyCode::Enter)
            | (FooterPrompt::Command(_), KeyCode::Esc) => {}
            (FooterPrompt::Filter(mut field), _) => {
                field.handle_key(press.key);
                self.set_filter(field.text().to_owned());
                self.prompt = Some(FooterPrompt::Filter(field));
            }
            (FooterPrompt::Command(field), KeyCode::Enter) if field.text().is_empty() => {}
            (FooterPrompt::Command(field), KeyCode::Enter) => {
                let effect = if press.is_in_burst {
                    self.refuse(PASTED_KEYS_REFUSAL)
                } else {
                    self.run_line(field.text())
                };
                // A refused line stays, so that it can be corrected.
                self.prompt = effect.is_none().then_some(FooterPrompt::Command(field));
                return effect;
            }
            (FooterPrompt::Command(mut field), _) => {
                field.handle_key(press.key);
                self.prompt = Some(FooterPrompt::Command(field));
            }
        }
        None
    }

    fn set_filter(&mut self, filter: String) {
        self.filter = filter;
        self.arrange();
    }

    fn handle_pane_key(&mut self, press: KeyPress) -> Option<BoardEffect> {
        if let Some(movement) = Movement::of_key(press.key) {
            self.move_by(movement);
            return None;
        }

        let cursor = &mut self.cursor;
        match (press.key.code, typed_character(press.key)) {
            (KeyCode::Tab | KeyCode::Esc | KeyCode::Left, _) | (_, Some('h'))
                if cursor.is_in_details =>
            {
                cursor.leave_details();
            }
            (_, Some('z')) if cursor.is_maximized => cursor.leave_details(),
            (KeyCode::Tab, _) => cursor.is_in_details = true,
            (_, Some('z')) => self.maximize_details(),
            (KeyCode::Esc, _) => self.escape(),
            (KeyCode::Left | KeyCode::Backspace, _) | (_, Some('h')) => self.go_back(),
            (KeyCode::Right, _) | (_, Some('l')) => self.go_in(),
            (_, Some('/')) => {
                cursor.leave_details();
                self.set_filter(String::new());
                self.prompt = Some(FooterPrompt::Filter(TextField::default()));
            }
            (_, Some(':')) => self.prompt = Some(FooterPrompt::Command(self.suggest_command())),
            (_, Some('?')) => self.open_dialog(DialogContent::Help),

            // The remaining keys have effects, so pasted text must not trigger them.
            _ if press.is_in_burst => return self.refuse(PASTED_KEYS_REFUSAL),
            (KeyCode::Enter, _) => return self.enter(),
            (_, Some(' ')) => return self.toggle_mark(),
            (_, Some('y')) => return self.copy_ids(),
            (_, Some('q')) => return self.quit(BoardEffect::Quit),
            (_, Some(character)) => {
                return match ActionKey::from_char(character) {
                    Some(key) => self.act(key),
                    None => self.refuse(format!(
                        "`{character}` does nothing. Press ? to list the keys."
                    )),
                };
            }
            (_, None) => {}
        }
        None
    }

    fn move_by(&mut self, movement: Movement) {
        if self.cursor.is_in_details {
            let last_offset = view::details_overflow(self);
            self.cursor.details_offset = movement.apply(self.cursor.details_offset, last_offset);
        } else if self.cursor.pane == Pane::Items {
            let last = self.items.len().saturating_sub(1);
            let index = movement.apply(self.item_index().unwrap_or(0), last);
            self.cursor
                .select_item(self.items.get(index).map(|item| item.key()));
        } else {
            let mut ids = self.problems.iter().map(|row| row.problem.id);
            let current = ids.clone().position(|id| Some(id) == self.cursor.problem);
            let index = movement.apply(current.unwrap_or(0), self.problems.len().saturating_sub(1));
            self.cursor.select_problem(ids.nth(index));
            self.arrange();
        }
    }

    fn maximize_details(&mut self) {
        self.cursor.is_in_details = true;
        self.cursor.is_maximized = true;
    }

    /// Undoes one step of narrowing down: the marks, an opened list, the filter, or the pane.
    fn escape(&mut self) {
        if !self.cursor.marks.is_empty() {
            self.cursor.marks.clear();
        } else if self.cursor.opened.is_none() && !self.filter.is_empty() {
            self.set_filter(String::new());
        } else {
            self.go_back();
        }
    }

    fn go_back(&mut self) {
        match self.cursor.close_list() {
            Some(siblings) => self.items = siblings,
            None => self.cursor.focus(Pane::Problems),
        }
        self.arrange();
    }

    fn go_in(&mut self) {
        self.cursor.leave_details();
        if self.cursor.pane == Pane::Problems {
            self.cursor.focus(Pane::Items);
        } else if let Some((source, title)) = self.list_to_open() {
            self.cursor.open_list(source, title, self.items.clone());
        } else {
            self.maximize_details();
        }
        self.arrange();
    }

    /// The list that Enter opens on the item under the cursor, with its title.
    pub fn list_to_open(&self) -> Option<(ListSource, String)> {
        if self.cursor.pane != Pane::Items || self.cursor.opened.is_some() {
            return None;
        }

        match &*self.items[self.item_index()?] {
            Item::Group(group) => Some((
                ListSource::GroupMembers(group.id()),
                format!("Dead letters with {}", view::group_name(group)),
            )),
            Item::Message(message) => Some((
                ListSource::Stream(message.row.message_id),
                format!("Stream {}", message.row.stream_id?),
            )),
            _ => None,
        }
    }

    /// The read-only command that Enter runs, if there are no items to go to.
    pub fn command_to_open(&self) -> Option<String> {
        let command = match self.selected_problem() {
            None if !self.filter.is_empty() => command!("find {}", quote(&self.filter)),
            Some(row) if row.items.is_empty() && !self.is_list_loading() => {
                row.problem.command.clone()?
            }
            _ => return None,
        };
        command
            .outline()?
            .is_read_only()
            .then(|| command.arguments())
    }

    pub(super) fn is_list_loading(&self) -> bool {
        let status = self
            .shown_list()
            .map(|source| self.inventory.status(source));
        status == Some(ListStatus::Loading)
    }

    fn enter(&mut self) -> Option<BoardEffect> {
        if let Some(line) = self.command_to_open() {
            return self.run_line(&line);
        }
        self.go_in();
        None
    }

    /// Marks or unmarks the item under the cursor. On a problem, marks its items of one kind.
    fn toggle_mark(&mut self) -> Option<BoardEffect> {
        let index = self.focused_item_index();
        let toggled = index.map_or(&self.items[..], |index| &self.items[index..=index]);
        let Some(first) = toggled.first().filter(|item| item.combines_with(item)) else {
            return self
                .refuse("Only messages, dead letters, error groups and sagas can be marked.");
        };

        let marks = &mut self.cursor.marks;
        for item in &self.items {
            let is_toggled = toggled.iter().any(|other| other.key() == item.key());
            let is_marked = marks.remove(&item.key()) != is_toggled;
            if is_marked && item.combines_with(first) {
                marks.insert(item.key());
            }
        }
        self.cursor.pane = Pane::Items;

        if toggled.iter().any(|item| !item.combines_with(first)) {
            let notice =
                "Only the items of the first kind were marked, because no command takes both.";
            self.tell(notice, Tone::Warning);
        }
        None
    }
}
