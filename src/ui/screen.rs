//! A full-screen terminal for live views. The terminal is restored on return, error, SIGTERM and panic.

use std::borrow::Cow;
use std::io::{self, Write};
use std::sync::Arc;

use crossterm::event::{Event, EventStream, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use crossterm::style::{Attribute, Print, SetAttribute};
use crossterm::terminal::{
    self, Clear, ClearType, DisableLineWrap, EnableLineWrap, EnterAlternateScreen, LeaveAlternateScreen,
};
use crossterm::{cursor, execute, queue};
use futures_util::StreamExt;

use crate::domain::tools::text::{escape_terminal, truncate_width};
use crate::error::{Error, ExitStatus, Result};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// Control characters are escaped when the line is drawn.
    pub text: String,
    pub bold: bool,
    pub chosen: bool,
    /// Whether the text contains colour codes. It must contain no other control sequences.
    pub coloured: bool,
}

impl Line {
    pub fn plain(text: impl Into<String>) -> Self {
        Self { text: text.into(), bold: false, chosen: false, coloured: false }
    }

    pub fn bold(text: impl Into<String>) -> Self {
        Self { bold: true, ..Self::plain(text) }
    }

    /// A line of a rendered table, with its colours.
    pub fn coloured(text: impl Into<String>) -> Self {
        Self { coloured: true, ..Self::plain(text) }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    Up,
    Down,
    Enter,
    Back,
    Quit,
    /// Ctrl-C, which does not raise a signal in raw mode.
    Interrupt,
    /// An unbound key or a resize. The caller should redraw.
    Other,
}

pub struct Screen {
    events: EventStream,
    /// The panic hook to restore.
    previous_hook: Arc<Hook>,
}

type Hook = Box<dyn Fn(&std::panic::PanicHookInfo<'_>) + Send + Sync>;

impl Screen {
    /// Switches to raw mode and the alternate screen.
    pub fn open() -> Result<Self> {
        let previous_hook: Arc<Hook> = Arc::new(std::panic::take_hook());
        let report_panic = Arc::clone(&previous_hook);
        // Leave the alternate screen first, or the panic message would vanish with it.
        std::panic::set_hook(Box::new(move |info| {
            leave();
            report_panic(info);
        }));
        let screen = Self { events: EventStream::new(), previous_hook };
        terminal::enable_raw_mode().map_err(failure)?;
        execute!(io::stdout(), EnterAlternateScreen, DisableLineWrap, cursor::Hide).map_err(failure)?;
        Ok(screen)
    }

    /// Columns and rows, each at least one.
    pub fn size(&self) -> (usize, usize) {
        let (columns, rows) = terminal::size().unwrap_or((80, 24));
        (usize::from(columns).max(1), usize::from(rows).max(1))
    }

    /// Draws the lines from the top of the screen. What does not fit its width or height is cut off.
    pub fn draw(&mut self, lines: &[Line]) -> Result<()> {
        let (columns, rows) = self.size();
        let mut out = io::BufWriter::new(io::stdout());
        let mut draw = || -> io::Result<()> {
            for row in 0..rows {
                let at = u16::try_from(row).unwrap_or(u16::MAX);
                // Clear before writing, because after a full line the cursor is still on its last character.
                let clear = Clear(ClearType::UntilNewLine);
                queue!(out, cursor::MoveTo(0, at), SetAttribute(Attribute::Reset), clear)?;
                if let Some(line) = lines.get(row) {
                    if line.bold {
                        queue!(out, SetAttribute(Attribute::Bold))?;
                    }
                    if line.chosen {
                        queue!(out, SetAttribute(Attribute::Reverse))?;
                    }
                    // Line wrapping is off, so the terminal truncates coloured lines for us.
                    let text = match line.coloured {
                        true => Cow::Borrowed(line.text.as_str()),
                        false => truncate_width(&escape_terminal(&line.text), columns).into_owned().into(),
                    };
                    queue!(out, Print(text), SetAttribute(Attribute::Reset))?;
                }
            }
            out.flush()
        };
        draw().map_err(failure)
    }

    pub async fn key(&mut self) -> Key {
        match self.events.next().await {
            Some(Ok(Event::Key(key))) if key.kind != KeyEventKind::Release => meaning(key),
            Some(Ok(_)) => Key::Other,
            // If input is gone, nobody is watching.
            Some(Err(_)) | None => Key::Quit,
        }
    }
}

fn meaning(key: KeyEvent) -> Key {
    match key.code {
        KeyCode::Char('c') if key.modifiers.contains(KeyModifiers::CONTROL) => Key::Interrupt,
        KeyCode::Char('q') => Key::Quit,
        KeyCode::Up | KeyCode::Char('k') => Key::Up,
        KeyCode::Down | KeyCode::Char('j') => Key::Down,
        KeyCode::Enter | KeyCode::Right | KeyCode::Char('l') => Key::Enter,
        KeyCode::Esc | KeyCode::Left | KeyCode::Backspace | KeyCode::Char('h') => Key::Back,
        _ => Key::Other,
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        leave();
        // The panic hook cannot be changed during a panic.
        if !std::thread::panicking() {
            let previous_hook = Arc::clone(&self.previous_hook);
            std::panic::set_hook(Box::new(move |info| previous_hook(info)));
        }
    }
}

/// Restores the terminal. It is safe to call this twice.
fn leave() {
    // There is nowhere to report a failure.
    let reset = SetAttribute(Attribute::Reset);
    let _ = execute!(io::stdout(), reset, EnableLineWrap, LeaveAlternateScreen, cursor::Show);
    let _ = terminal::disable_raw_mode();
}

fn failure(error: io::Error) -> Error {
    Error::new(ExitStatus::Output, "could not use the terminal in full-screen mode").because(error)
}
