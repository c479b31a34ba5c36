//! The state of the screen, and how events change it. Nothing here reads the database, the terminal
//! or the clock.

mod act;
mod browse;
mod cursor;
pub mod dialog;
mod field;
pub mod form;
mod inventory;
mod jobs;
mod offers;
mod reads;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::{Duration, Instant};

use crossterm::event::KeyCode;
use ratatui::layout::Size;
use uuid::Uuid;

pub use self::cursor::{Cursor, Pane};
use self::dialog::Dialog;
pub use self::field::TextField;
pub use self::inventory::{Inventory, ListStatus, ProblemRow};
pub use self::offers::KeyAvailability;
use super::model::access::RoleAccess;
use super::model::action::ActionKey;
use super::model::facts::SelectionFacts;
use super::model::figures::ServiceFigures;
use super::model::item::Item;
use super::model::job::{Job, JobId};
use super::model::selection::{Selection, SelectionExtent, SelectionKey};
use super::read::ReadResult;
use crate::base::instant::Instant as ServerInstant;
use crate::domain::conclusion::Conclusion;
use crate::invocation::short_ids::IdAbbreviations;
use crate::output::format::{Layout, Tone};
use crate::output::terminal::{ConsentForm, FormAnswers, TerminalInput};

/// How long keys don't act after a refresh has moved the selection, or Enter doesn't confirm after
/// a dialog has opened. A key within this time was meant for what was there before.
const REACTION_TIME: Duration = Duration::from_millis(400);

pub enum BoardEvent {
    /// The time and the size of the terminal. This precedes every other event.
    Tick(Instant, Size),
    Input(TerminalInput),
    Read(ReadResult),
    Job(JobId, JobEvent),
}

pub enum JobEvent {
    Output(String),
    Remark(String),
    Failure(String),
    Progress(Option<String>),
    ChangeBegun(Uuid),
    Question(ConsentForm),
    Finished(Conclusion),
}

/// What the event loop has to do after an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BoardEffect {
    /// Start the command with these arguments, which exclude the program's name.
    Start(JobId, Vec<String>),
    Answer(JobId, FormAnswers),
    /// Decline the job's question, or else interrupt it.
    Stop(JobId),
    /// Give the terminal to the command with these arguments until it ends.
    RunInForeground(JobId, Vec<String>),
    Copy(String),
    /// Take the next sample now.
    Refresh,
    Quit,
    Interrupt,
}

/// What stays the same while the screen is open.
pub struct BoardSettings {
    pub service: String,
    pub database: String,
    pub profile: Option<String>,
    pub environment: Option<String>,
    pub is_read_only: bool,
    /// The value of `WHIZBANG_REASON`.
    pub incident_reason: Option<String>,
    pub layout: Layout,
}

/// A message above the footer, which stays until the next key.
pub struct Notice {
    pub text: String,
    pub tone: Option<Tone>,
    /// Whether it says why the last key did nothing.
    is_refusal: bool,
}

/// A line that is being typed in the footer.
pub enum FooterPrompt {
    Filter(TextField),
    Command(TextField),
}

struct CachedFacts {
    facts: SelectionFacts,
    /// Stale facts are shown until they have been read again.
    is_stale: bool,
}

pub struct Board {
    pub settings: BoardSettings,
    pub access: RoleAccess,
    pub figures: ServiceFigures,
    pub inventory: Inventory,
    pub jobs: Vec<Job>,

    pub filter: String,
    /// The problems that pass the filter.
    pub problems: Vec<ProblemRow>,
    /// The rows of the items pane.
    pub items: Vec<Rc<Item>>,
    pub cursor: Cursor,
    pub prompt: Option<FooterPrompt>,
    pub dialog: Option<Dialog>,
    pub notice: Option<Notice>,

    pub size: Size,
    now: Instant,
    sampled_at: Instant,
    /// The error of the last sample, if it failed.
    pub refresh_error: Option<String>,
    lists_expire_at: Instant,
    is_access_current: bool,
    facts: BTreeMap<SelectionKey, CachedFacts>,
    ids: IdAbbreviations,
    last_input_at: Option<Instant>,
    /// When a refresh last changed what the keys act on.
    selection_moved_at: Option<Instant>,
    /// The key that was last refused, whose command `:` then offers for adding an override.
    refused_key: Option<(ActionKey, SelectionKey)>,
    last_job_id: u64,
    last_reason: Option<jobs::LastReason>,
}

impl Board {
    pub fn new(settings: BoardSettings, access: RoleAccess, now: Instant, size: Size) -> Self {
        Self {
            access,
            figures: ServiceFigures::new(settings.layout.now),
            inventory: Inventory::default(),
            jobs: Vec::new(),
            filter: String::new(),
            problems: Vec::new(),
            items: Vec::new(),
            cursor: Cursor::default(),
            prompt: None,
            dialog: None,
            notice: None,
            size,
            now,
            sampled_at: now,
            refresh_error: None,
            lists_expire_at: now + reads::LIST_LIFETIME,
            is_access_current: true,
            facts: BTreeMap::new(),
            ids: settings.layout.ids.clone(),
            last_input_at: None,
            selection_moved_at: None,
            refused_key: None,
            last_job_id: 0,
            last_reason: None,
            settings,
        }
    }

    pub fn update(&mut self, event: BoardEvent) -> Option<BoardEffect> {
        match event {
            BoardEvent::Tick(now, size) => {
                self.now = now;
                self.size = size;
                None
            }
            BoardEvent::Input(input) => {
                self.last_input_at = Some(self.now);

                // Esc would otherwise also go back, and so widen what the next key acts on.
                let was_refused = self.notice.take().is_some_and(|notice| notice.is_refusal);
                let is_escape =
                    matches!(&input, TerminalInput::Key(press) if press.key.code == KeyCode::Esc);
                if was_refused && is_escape && self.dialog.is_none() && self.prompt.is_none() {
                    return None;
                }
                self.handle_input(input)
            }
            BoardEvent::Read(result) => {
                self.apply_read(result);
                None
            }
            BoardEvent::Job(id, event) => self.apply_job_event(id, event),
        }
    }

    /// The layout for text that is `width` columns wide.
    pub fn layout(&self, width: u16) -> Layout {
        let layout = &self.settings.layout;
        Layout {
            width: Some(width.into()),
            now: self.server_time(),
            ids: self.ids.clone(),
            ..layout.clone()
        }
    }

    fn server_time(&self) -> ServerInstant {
        self.figures.sampled_at.saturating_add(self.sample_age())
    }

    pub fn sample_age(&self) -> Duration {
        self.now.duration_since(self.sampled_at)
    }

    pub fn selected_problem(&self) -> Option<&ProblemRow> {
        let mut rows = self.problems.iter();
        rows.find(|row| Some(row.problem.id) == self.cursor.problem)
    }

    pub fn item_index(&self) -> Option<usize> {
        let key = self.cursor.item.as_ref()?;
        self.items.iter().position(|item| item.key() == *key)
    }

    /// The index of the item under the cursor, if the cursor is in the pane of the items.
    pub fn focused_item_index(&self) -> Option<usize> {
        if self.cursor.pane == Pane::Items {
            self.item_index()
        } else {
            None
        }
    }

    /// The marked items, or else the item under the cursor, or else the whole problem.
    pub fn selection(&self) -> Option<Selection> {
        let row = self.selected_problem()?;
        let (items, extent) = match (self.cursor.pane, self.item_index()) {
            (Pane::Items, _) if !self.cursor.marks.is_empty() => {
                let items = self.items.iter();
                let marked = items.filter(|item| self.cursor.marks.contains(&item.key()));
                (marked.cloned().collect(), SelectionExtent::Marked)
            }
            (Pane::Items, Some(index)) => {
                (vec![Rc::clone(&self.items[index])], SelectionExtent::Item)
            }
            // An opened list is loading, and keys must not fall back on its problem.
            (Pane::Items, None) => return None,
            (Pane::Problems, _) if row.is_whole => {
                (row.items.clone(), SelectionExtent::WholeProblem)
            }
            (Pane::Problems, _) => (row.items.clone(), SelectionExtent::ListedItems),
        };

        Some(Selection {
            problem: row.problem.clone(),
            items,
            extent,
        })
    }

    pub fn facts_about(&self, selection: &Selection) -> Option<&SelectionFacts> {
        Some(&self.facts.get(&selection.key())?.facts)
    }

    /// Whether a person may not yet have seen what happened at `time`.
    fn is_too_recent(&self, time: Instant) -> bool {
        self.now.duration_since(time) < REACTION_TIME
    }

    /// Recomputes the rows of both panes, and keeps the cursor on them.
    fn arrange(&mut self) {
        let problems = self.inventory.rows(&self.filter, self.your_changes());
        self.cursor.follow_problems(&self.problems, &problems);
        self.problems = problems;

        if let Some(opened) = &self.cursor.opened
            && self.inventory.is_known_empty(opened.source)
        {
            self.items = self.cursor.close_list().unwrap_or_default();
        }

        let items = match (&self.cursor.opened, self.selected_problem()) {
            (Some(opened), _) => self.inventory.opened_items(opened.source, &self.filter),
            (None, Some(row)) => row.items.clone(),
            (None, None) => Vec::new(),
        };
        self.cursor.follow_items(&self.items, &items);
        self.items = items;
    }

    fn tell(&mut self, text: impl Into<String>, tone: impl Into<Option<Tone>>) {
        self.notice = Some(Notice {
            text: text.into(),
            tone: tone.into(),
            is_refusal: false,
        });
    }

    /// Says why a key does nothing.
    fn refuse(&mut self, reason: impl Into<String>) -> Option<BoardEffect> {
        self.notice = Some(Notice {
            text: reason.into(),
            tone: Some(Tone::Warning),
            is_refusal: true,
        });
        None
    }
}
