//! Tests of the board and its frames, without a database or a terminal.

mod frames;
mod incident;
mod rules;

use std::time::{Duration, Instant};

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::layout::Size;

use super::board::{Board, BoardEffect, BoardEvent, JobEvent};
use super::model::action::ActionKey;
use super::model::facts::{KeyPreview, SelectionFacts};
use super::model::job::JobId;
use super::read::ReadResult;
use super::view;
use crate::domain::judgement::ErrorCause;
use crate::output::terminal::{ConsentForm, KeyPress, TerminalInput};

/// A board, and the clock of the person in front of it.
struct Tester {
    board: Board,
    now: Instant,
}

impl Tester {
    fn wait(&mut self, duration: Duration) {
        self.now += duration;
        self.board
            .update(BoardEvent::Tick(self.now, self.board.size));
    }

    /// Sends keys without any time passing, and returns their effects.
    fn send(&mut self, keys: &str, is_in_burst: bool) -> Vec<BoardEffect> {
        let presses = keys.chars().map(|character| KeyPress {
            key: to_key(character),
            is_in_burst,
        });
        presses
            .filter_map(|press| {
                self.board
                    .update(BoardEvent::Input(TerminalInput::Key(press)))
            })
            .collect()
    }

    /// Types keys as a person would who has read the screen.
    fn press(&mut self, keys: &str) -> Vec<BoardEffect> {
        self.wait(Duration::from_secs(1));
        self.send(keys, false)
    }

    fn paste(&mut self, text: &str) -> Option<BoardEffect> {
        self.board
            .update(BoardEvent::Input(TerminalInput::Paste(text.to_owned())))
    }

    /// Presses keys that start a command, and returns its job and its command line.
    #[track_caller]
    fn start(&mut self, keys: &str) -> (JobId, String) {
        match &self.press(keys)[..] {
            [BoardEffect::Start(id, args)] => (*id, args.join(" ")),
            other => panic!("{keys:?} had the effects {other:?}: {}", self.notice()),
        }
    }

    fn job(&mut self, id: JobId, event: JobEvent) -> Option<BoardEffect> {
        self.board.update(BoardEvent::Job(id, event))
    }

    fn ask_for_reason(&mut self, id: JobId) {
        let form = ConsentForm {
            asks_reason: true,
            ..ConsentForm::default()
        };
        self.job(id, JobEvent::Question(form));
    }

    fn read(&mut self, result: ReadResult) {
        self.board.update(BoardEvent::Read(result));
    }

    /// Supplies the facts about the selection.
    fn preview_key(&mut self, cause: ErrorCause, previews: &[(ActionKey, KeyPreview)]) {
        self.read_facts(SelectionFacts {
            causes: vec![(cause, 1)],
            previews: previews.iter().cloned().collect(),
            ..SelectionFacts::default()
        });
    }

    fn read_facts(&mut self, facts: SelectionFacts) {
        self.read(ReadResult::Facts(
            self.board.selection().unwrap().key(),
            Box::new(facts),
        ));
    }

    fn notice(&self) -> &str {
        self.board.notice.as_ref().map_or("", |notice| &notice.text)
    }

    fn offered_keys(&self) -> String {
        let offers = self.board.offers(&self.board.selection().unwrap());
        offers.iter().map(|(key, _)| key.to_char()).collect()
    }

    fn frame(&mut self, width: u16, height: u16) -> String {
        self.board
            .update(BoardEvent::Tick(self.now, Size::new(width, height)));
        let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
        terminal
            .draw(|frame| view::draw(frame, &self.board))
            .unwrap();

        let cells = terminal
            .backend()
            .buffer()
            .content
            .chunks(usize::from(width).max(1));
        let lines = cells.map(|row| row.iter().map(|cell| cell.symbol()).collect::<String>());
        lines.map(|line| format!("{}\n", line.trim_end())).collect()
    }

    #[track_caller]
    fn assert_shows(&mut self, text: &str) {
        let frame = self.frame(80, 24);
        assert!(frame.contains(text), "{text:?} is not in\n{frame}");
    }
}

const ESC: &str = "\u{1b}";

fn to_key(character: char) -> KeyEvent {
    match character {
        '\r' => KeyCode::Enter.into(),
        '\t' => KeyCode::Tab.into(),
        '\u{1b}' => KeyCode::Esc.into(),
        '←' => KeyCode::Left.into(),
        '→' => KeyCode::Right.into(),
        '↓' => KeyCode::Down.into(),
        '\u{3}' => KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL),
        '\u{4}' => KeyEvent::new(KeyCode::Char('d'), KeyModifiers::CONTROL),
        '\u{15}' => KeyEvent::new(KeyCode::Char('u'), KeyModifiers::CONTROL),
        other => KeyCode::Char(other).into(),
    }
}

fn works(key: ActionKey, effect: &str) -> (ActionKey, KeyPreview) {
    (key, KeyPreview::Works(effect.to_owned()))
}

fn refused(key: ActionKey, reason: &str) -> (ActionKey, KeyPreview) {
    (key, KeyPreview::Refused(reason.to_owned()))
}
