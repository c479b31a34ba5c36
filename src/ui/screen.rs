//! The whole terminal as one screen, for a live view. However it ends (a return, an error, SIGTERM, a panic), the
//! terminal is left as it was.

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

/// A line, and how it stands out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The text; what would steer the terminal is made visible when it is drawn.
    pub text: String,
    /// Whether it is bold.
    pub bold: bool,
    /// Whether it is the chosen one.
    pub chosen: bool,
    /// Whether the text has its own colours, and nothing else that would steer the terminal.
    pub coloured: bool,
}

impl Line {
    /// A line among others.
    pub fn plain(text: impl Into<String>) -> Self {
        Self { text: text.into(), bold: false, chosen: false, coloured: false }
    }

    /// A line that stands out.
    pub fn bold(text: impl Into<String>) -> Self {
        Self { bold: true, ..Self::plain(text) }
    }

    /// A line as a report for people has it.
    pub fn coloured(text: impl Into<String>) -> Self {
        Self { coloured: true, ..Self::plain(text) }
    }
}

/// What somebody did at the terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    /// To the line above.
    Up,
    /// To the line below.
    Down,
    /// Into the chosen line.
    Enter,
    /// Back out of it.
    Back,
    /// To the end.
    Quit,
    /// Ctrl-C, which is no signal while the terminal is a screen.
    Interrupt,
    /// Something that has no meaning, or another size of the terminal: draw anew.
    Other,
}

/// The terminal, taken over.
pub struct Screen {
    events: EventStream,
    /// How panics were told before.
    told: Arc<Hook>,
}

type Hook = Box<dyn Fn(&std::panic::PanicHookInfo<'_>) + Send + Sync>;

impl Screen {
    /// Takes the terminal over.
    ///
    /// # Errors
    /// Output (74) where it cannot be.
    pub fn open() -> Result<Self> {
        let told: Arc<Hook> = Arc::new(std::panic::take_hook());
        let tell = Arc::clone(&told);
        // What a panic says would go with the screen.
        std::panic::set_hook(Box::new(move |info| {
            leave();
            tell(info);
        }));
        let screen = Self { events: EventStream::new(), told };
        terminal::enable_raw_mode().map_err(failure)?;
        execute!(io::stdout(), EnterAlternateScreen, DisableLineWrap, cursor::Hide).map_err(failure)?;
        Ok(screen)
    }

    /// Columns and rows, each at least one.
    pub fn size(&self) -> (usize, usize) {
        let (columns, rows) = terminal::size().unwrap_or((80, 24));
        (usize::from(columns).max(1), usize::from(rows).max(1))
    }

    /// Shows these lines from the top, each cut to the width; those beyond the last row are left out.
    ///
    /// # Errors
    /// Output (74).
    pub fn draw(&mut self, lines: &[Line]) -> Result<()> {
        let (columns, rows) = self.size();
        let mut out = io::BufWriter::new(io::stdout());
        let mut draw = || -> io::Result<()> {
            for row in 0..rows {
                let at = u16::try_from(row).unwrap_or(u16::MAX);
                // Cleared first: behind a full line the cursor still stands on its last column.
                let clear = Clear(ClearType::UntilNewLine);
                queue!(out, cursor::MoveTo(0, at), SetAttribute(Attribute::Reset), clear)?;
                if let Some(line) = lines.get(row) {
                    if line.bold {
                        queue!(out, SetAttribute(Attribute::Bold))?;
                    }
                    if line.chosen {
                        queue!(out, SetAttribute(Attribute::Reverse))?;
                    }
                    // The terminal cuts what is coloured, for lines are not wrapped.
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

    /// Waits for the next key.
    pub async fn key(&mut self) -> Key {
        match self.events.next().await {
            Some(Ok(Event::Key(key))) if key.kind != KeyEventKind::Release => meaning(key),
            Some(Ok(_)) => Key::Other,
            // Without a keyboard there is nobody to look.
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
        // While a panic unwinds its hook cannot be changed.
        if !std::thread::panicking() {
            let told = Arc::clone(&self.told);
            std::panic::set_hook(Box::new(move |info| told(info)));
        }
    }
}

/// Gives the terminal back. Twice does no harm.
fn leave() {
    // What fails here leaves nobody to tell.
    let reset = SetAttribute(Attribute::Reset);
    let _ = execute!(io::stdout(), reset, EnableLineWrap, LeaveAlternateScreen, cursor::Show);
    let _ = terminal::disable_raw_mode();
}

fn failure(error: io::Error) -> Error {
    Error::new(ExitStatus::Output, "could not use the terminal as a screen").because(error)
}
