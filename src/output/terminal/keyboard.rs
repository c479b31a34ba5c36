//! Reads the keyboard in raw mode, and tells typed keys from pasted text.

use std::time::Duration;

use crossterm::event::{self, Event, EventStream, KeyCode, KeyEvent, KeyEventKind, MouseEventKind};
use crossterm::terminal;
use futures_util::StreamExt;

use super::screen::terminal_error;
use crate::error::{Error, ExitStatus, Result};

/// Nobody types this many keys between two reads of the terminal.
const MIN_BURST_LENGTH: usize = 3;

#[derive(Clone, Debug)]
pub enum TerminalInput {
    Key(KeyPress),
    /// Text that the terminal marked as pasted.
    Paste(String),
}

#[derive(Clone, Copy, Debug)]
pub struct KeyPress {
    pub key: KeyEvent,
    /// Whether it arrived together with several others. That happens if text is pasted into a
    /// terminal that doesn't mark it, or if someone types ahead on a slow connection.
    pub is_in_burst: bool,
}

/// Keeps the terminal in raw mode until it is dropped.
pub(super) struct Keyboard {
    events: EventStream,
}

impl Keyboard {
    pub fn open() -> Result<Self> {
        terminal::enable_raw_mode().map_err(terminal_error)?;

        // Keys that were typed earlier were meant for something else.
        for _discarded in pending_events() {}
        Ok(Self {
            events: EventStream::new(),
        })
    }

    /// Waits for an event, and returns the input that has arrived. There may be none, for example
    /// if the terminal was resized.
    pub async fn next_input(&mut self) -> Result<Vec<TerminalInput>> {
        let Some(Ok(first)) = self.events.next().await else {
            return Err(Error::new(
                ExitStatus::Interrupted,
                "the terminal was closed",
            ));
        };

        let events: Vec<Event> = std::iter::once(first).chain(pending_events()).collect();
        let key_count = events.iter().filter(|event| event.is_key_press()).count();
        let is_in_burst = key_count >= MIN_BURST_LENGTH;

        let inputs = events.into_iter();
        Ok(inputs
            .filter_map(|event| to_input(event, is_in_burst))
            .collect())
    }
}

impl Drop for Keyboard {
    fn drop(&mut self) {
        // There is nowhere to report a failure.
        let _ = terminal::disable_raw_mode();
    }
}

/// The events that can be read without waiting.
fn pending_events() -> impl Iterator<Item = Event> {
    std::iter::from_fn(|| {
        let is_pending = event::poll(Duration::ZERO).ok()?;
        is_pending.then(event::read)?.ok()
    })
}

fn to_input(event: Event, is_in_burst: bool) -> Option<TerminalInput> {
    let key = match event {
        Event::Paste(text) => return Some(TerminalInput::Paste(text)),
        Event::Key(key) if key.kind != KeyEventKind::Release => key,
        Event::Mouse(mouse) if mouse.kind == MouseEventKind::ScrollUp => KeyCode::Up.into(),
        Event::Mouse(mouse) if mouse.kind == MouseEventKind::ScrollDown => KeyCode::Down.into(),
        _ => return None,
    };
    Some(TerminalInput::Key(KeyPress { key, is_in_burst }))
}
