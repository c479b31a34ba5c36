//! The state of the screen, and what each key does to it. Nothing here reads the database or the
//! terminal.

use std::collections::VecDeque;

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};
use tui_input::Input;
use tui_input::backend::crossterm::EventHandler;
use uuid::Uuid;

use super::keys::{BINDINGS, TriageSelection};
use super::page::TriagePage;
use super::row::{KeyTarget, ListBand, LoadedDetails, Section, TriageRow};
use crate::base::instant::Instant;
use crate::invocation::catalog::ACKNOWLEDGE_FLAGS;
use crate::invocation::catalog::{self, CommandEffect};
use crate::invocation::suggest::{PROGRAM_NAMES, SuggestedCommand};

/// How far Page Up and Page Down move.
const PAGE_LINES: isize = 10;

/// The action that the event loop must take after a key press.
#[derive(Clone, Debug, PartialEq)]
pub enum KeyAction {
    Nothing,
    /// Run the command with these arguments, which exclude the program name and connection flags.
    Run(Vec<String>),
    Quit,
    Interrupt,
}

/// Determines how key presses are interpreted.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum InputMode {
    #[default]
    List,
    /// The arrow keys scroll the details. Holds the index of the first visible line.
    Details(usize),
    Help,
    Filter,
    Command,
    /// The user is typing the reason for the command with these arguments.
    Reason(Vec<String>),
}

/// The figures of the latest sample, and their history.
#[derive(Debug)]
pub struct BoardFigures {
    /// The server's time of the sample.
    pub now: Instant,
    /// The description of the live instances, such as "2 live instances".
    pub instances: String,
    /// The lines of the overview's table of work rows.
    pub table: Vec<String>,
    pub is_complete: bool,
    /// One point for each sample, oldest first.
    pub trend: VecDeque<TrendPoint>,
}

/// The values that one sample adds to the charts.
#[derive(Debug)]
pub struct TrendPoint {
    pub backlog: i64,
    pub dead_letters_per_minute: Option<i64>,
}

/// The whole state of the triage screen.
#[derive(Debug)]
pub struct Board {
    /// The service, database and environment.
    pub title: String,
    pub is_production: bool,
    pub read_only: bool,
    pub figures: BoardFigures,
    pub home: TriagePage,
    /// The pages that were opened with Enter.
    pub opened_pages: Vec<TriagePage>,
    pub mode: InputMode,
    pub input: Input,
    /// The last reason that was entered, which is the default for the next change.
    pub last_reason: String,
    /// The most recently loaded details, which may belong to a row that is no longer selected.
    pub loaded_details: Option<LoadedDetails>,
    /// How many lines of the details didn't fit in the last frame.
    pub hidden_detail_lines: usize,
    /// A message in the footer about the last key or command.
    pub notice: Option<String>,
    /// The error from the last refresh, if it failed.
    pub last_error: Option<String>,
}

impl Board {
    pub fn new(title: String, figures: BoardFigures) -> Self {
        Self {
            title,
            is_production: false,
            read_only: false,
            figures,
            home: TriagePage::default(),
            opened_pages: Vec::new(),
            mode: InputMode::List,
            input: Input::default(),
            last_reason: String::new(),
            loaded_details: None,
            hidden_detail_lines: 0,
            notice: None,
            last_error: None,
        }
    }

    /// The page that is currently shown.
    pub fn page(&self) -> &TriagePage {
        self.opened_pages.last().unwrap_or(&self.home)
    }

    pub fn page_mut(&mut self) -> &mut TriagePage {
        self.opened_pages.last_mut().unwrap_or(&mut self.home)
    }

    /// The sections of all pages.
    pub fn sections_mut(&mut self) -> impl Iterator<Item = &mut Section> {
        std::iter::once(&mut self.home)
            .chain(&mut self.opened_pages)
            .flat_map(|page| &mut page.sections)
    }

    /// Collects everything that a key could act on now.
    pub fn key_targets(&self) -> TriageSelection<'_> {
        let last_change = self.log().iter().rev().find_map(|row| match row.target {
            KeyTarget::Change(id) => Some(id),
            _ => None,
        });

        TriageSelection {
            last_change,
            ..self.page().key_targets()
        }
    }

    /// The commands that were run from this screen, oldest first.
    pub fn log(&self) -> &[TriageRow] {
        self.home
            .sections
            .last()
            .filter(|section| section.band == ListBand::Log)
            .map_or(&[], |section| &section.rows)
    }

    /// Adds an entry to the log. If its command undid the change `undone`, that change can no
    /// longer be selected for undo.
    pub fn append_to_log(&mut self, entry: TriageRow, undone: Option<Uuid>) {
        if self.log().is_empty() {
            let heading = TriageRow {
                id: "log".to_owned(),
                text: "Commands run this session".to_owned(),
                ..TriageRow::default()
            };

            self.home.sections.push(Section {
                is_expanded: true,
                ..Section::new(ListBand::Log, heading)
            });
        }

        let Some(log) = self.home.sections.last_mut() else {
            return;
        };

        if let Some(id) = undone {
            for row in &mut log.rows {
                if row.target == KeyTarget::Change(id) {
                    row.target = KeyTarget::Nothing;
                }
            }
        }

        self.notice = Some(entry.text.clone());
        log.rows.push(TriageRow {
            id: log.rows.len().to_string(),
            ..entry
        });
    }

    /// Marks all lists as stale, so that they are read again.
    pub fn invalidate_lists(&mut self) {
        for section in self.sections_mut() {
            section.is_current = false;
        }
    }

    pub fn handle_key(&mut self, key: KeyEvent) -> KeyAction {
        if key.code == KeyCode::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL) {
            return match self.mode {
                InputMode::Filter | InputMode::Command | InputMode::Reason(_) => {
                    self.handle_key(KeyCode::Esc.into())
                }
                InputMode::List | InputMode::Details(_) | InputMode::Help => KeyAction::Interrupt,
            };
        }

        self.notice = None;
        match (self.mode.clone(), key.code) {
            (InputMode::Filter, KeyCode::Esc) => {
                self.page_mut().set_filter("");
                self.mode = InputMode::List;
            }
            (InputMode::Help, _) | (InputMode::Filter, KeyCode::Enter) => {
                self.mode = InputMode::List;
            }
            (InputMode::Command | InputMode::Reason(_) | InputMode::Details(_), KeyCode::Esc) => {
                self.mode = InputMode::List;
            }
            (InputMode::Command, KeyCode::Enter) => {
                let line = self.input.value().to_owned();
                return self.submit_command(&line);
            }
            (InputMode::Reason(args), KeyCode::Enter) => return self.submit_reason(args),
            (InputMode::Filter, _) => {
                self.input.handle_event(&Event::Key(key));
                let filter = self.input.value().to_owned();
                self.page_mut().set_filter(&filter);
            }
            (InputMode::Command | InputMode::Reason(_), _) => {
                self.input.handle_event(&Event::Key(key));
            }
            (InputMode::Details(_), KeyCode::Tab) => self.mode = InputMode::List,
            // Ignore Ctrl-D and similar keys, instead of treating them as plain letters.
            _ if key
                .modifiers
                .intersects(KeyModifiers::CONTROL | KeyModifiers::ALT) => {}
            (mode @ (InputMode::List | InputMode::Details(_)), code) => {
                match (mode, movement_distance(code)) {
                    (InputMode::Details(top), Some(lines)) => {
                        let top = top
                            .min(self.hidden_detail_lines)
                            .saturating_add_signed(lines);
                        self.mode = InputMode::Details(top.min(self.hidden_detail_lines));
                    }
                    (_, Some(lines)) => self.page_mut().move_selection(lines),
                    (_, None) => return self.handle_list_key(code),
                }
            }
        }

        KeyAction::Nothing
    }

    fn handle_list_key(&mut self, key: KeyCode) -> KeyAction {
        self.mode = InputMode::List;
        let page = self.page_mut();
        match key {
            KeyCode::Enter | KeyCode::Right | KeyCode::Char('l') => {
                match page
                    .selected_line()
                    .and_then(|line| TriagePage::for_row(line.row()))
                {
                    Some(opened) => self.opened_pages.push(opened),
                    None if page.selected_line().is_some_and(|line| line.row.is_none()) => {
                        page.toggle_expanded();
                    }
                    None => self.mode = InputMode::Details(0),
                }
            }
            KeyCode::Esc if !page.marked_lines().is_empty() => page.clear_marks(),
            KeyCode::Esc if !page.filter().is_empty() => page.set_filter(""),
            KeyCode::Esc | KeyCode::Left | KeyCode::Backspace | KeyCode::Char('h') => {
                self.opened_pages.pop();
            }
            // The guard toggles the mark, so this arm runs only if the row can't be marked.
            KeyCode::Char(' ') if !page.toggle_mark() => {
                self.notice =
                    Some("Only messages, dead letters and error groups can be marked.".to_owned());
            }
            KeyCode::Tab => self.mode = InputMode::Details(0),
            KeyCode::Char('/') => {
                page.set_filter("");
                self.input = Input::default();
                self.mode = InputMode::Filter;
            }
            KeyCode::Char(':') => {
                self.input = self.key_targets().default_command().into();
                self.mode = InputMode::Command;
            }
            KeyCode::Char('?') => self.mode = InputMode::Help,
            KeyCode::Char('q') => return KeyAction::Quit,
            KeyCode::Char(key) => return self.handle_command_key(key),
            _ => {}
        }

        KeyAction::Nothing
    }

    fn handle_command_key(&mut self, key: char) -> KeyAction {
        let Some(binding) = BINDINGS.iter().find(|binding| binding.key == key) else {
            return KeyAction::Nothing;
        };

        if let Some(offer) = (binding.offer)(&self.key_targets()) {
            return self.submit_command(&SuggestedCommand::new(offer.command).arguments());
        }

        match self.page().selected_line() {
            Some(line) if line.row().is_gone => self.refuse("This row is no longer listed."),
            Some(line) if line.section.is_loading() => self.refuse("This list is still loading."),
            _ => self.refuse(&format!("`{key}` works on {}.", binding.works_on)),
        }
    }

    /// Checks a command line and asks to run it, or prompts for a reason if it makes a change.
    fn submit_command(&mut self, line: &str) -> KeyAction {
        let Some(mut args) = shlex::split(line) else {
            return self.refuse("Missing closing quote.");
        };

        if args
            .first()
            .is_some_and(|word| PROGRAM_NAMES.contains(&word.as_str()))
        {
            args.remove(0);
        }

        self.mode = InputMode::List;
        let Some(command) = catalog::find(&args.join(" ")) else {
            return self.refuse(&format!(
                "Unknown command `{}`. Run `help all` to list commands.",
                args.join(" ")
            ));
        };
        if self.read_only && !is_read_only(line) {
            return self.refuse("This screen is read-only.");
        }

        let has_flag = |flag: &str| args.iter().any(|word| word.split('=').next() == Some(flag));
        let is_change =
            command.effect == CommandEffect::Changes || ACKNOWLEDGE_FLAGS.into_iter().any(has_flag);
        if is_change && !has_flag("--reason") && !has_flag("--dry-run") {
            self.input = Input::default();
            self.mode = InputMode::Reason(args);
            return KeyAction::Nothing;
        }

        KeyAction::Run(args)
    }

    fn submit_reason(&mut self, mut args: Vec<String>) -> KeyAction {
        let input = self.input.value().trim();
        if !input.is_empty() {
            input.clone_into(&mut self.last_reason);
        }
        if self.last_reason.is_empty() {
            return self.refuse("Enter a reason for this change, for the audit log.");
        }

        self.mode = InputMode::List;
        let end_of_flags = args
            .iter()
            .position(|word| word == "--")
            .unwrap_or(args.len());
        args.insert(end_of_flags, format!("--reason={}", self.last_reason));
        KeyAction::Run(args)
    }

    fn refuse(&mut self, message: &str) -> KeyAction {
        self.notice = Some(message.to_owned());
        KeyAction::Nothing
    }
}

/// Returns how many lines a movement key moves down (or up, if negative).
fn movement_distance(key: KeyCode) -> Option<isize> {
    Some(match key {
        KeyCode::Up | KeyCode::Char('k') => -1,
        KeyCode::Down | KeyCode::Char('j') => 1,
        KeyCode::PageUp => -PAGE_LINES,
        KeyCode::PageDown => PAGE_LINES,
        KeyCode::Home | KeyCode::Char('g') => isize::MIN,
        KeyCode::End | KeyCode::Char('G') => isize::MAX,
        _ => return None,
    })
}

/// Whether a command line is certain to change nothing. This is false for commands such as
/// `runbook` and `check`, whose effect depends on their arguments.
pub fn is_read_only(line: &str) -> bool {
    let args = shlex::split(line).unwrap_or_default();
    let args: Vec<&str> = args
        .iter()
        .map(String::as_str)
        .skip_while(|word| PROGRAM_NAMES.contains(word))
        .collect();
    catalog::find(&args.join(" "))
        .is_some_and(|command| command.effect == CommandEffect::Reads || command.path == "help")
}
