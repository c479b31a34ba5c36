//! A full-screen terminal that is restored when it is dropped or a panic occurs.
//!
//! `session::launch::signals` handles SIGTERM by cancelling the command, which drops the screen.

use std::io::{self, Stdout, Write};
use std::sync::Arc;
use std::time::Duration;

use crossterm::event::{self, Event, EventStream, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use crossterm::terminal::{
    self, BeginSynchronizedUpdate, EndSynchronizedUpdate, EnterAlternateScreen,
    LeaveAlternateScreen,
};
use crossterm::{cursor, execute, queue};
use futures_util::StreamExt;
use ratatui::backend::CrosstermBackend;
use ratatui::style::Color;
use ratatui::{Frame, Terminal};

use crate::error::{Error, ExitStatus, Result};

/// The columns and rows to assume if the terminal doesn't report its size.
const FALLBACK_SIZE: (u16, u16) = (80, 24);

pub struct FullScreen {
    terminal: Terminal<CrosstermBackend<Stdout>>,
    keyboard: Keyboard,
    colour: bool,
    /// The panic hook to restore.
    previous_hook: Arc<PanicHook>,
}

type PanicHook = Box<dyn Fn(&std::panic::PanicHookInfo<'_>) + Send + Sync>;

impl FullScreen {
    /// Switches to raw mode and the alternate screen.
    pub fn open(colour: bool) -> Result<Self> {
        let terminal =
            Terminal::new(CrosstermBackend::new(io::stdout())).map_err(terminal_error)?;
        let keyboard = Keyboard::open()?;
        let previous_hook: Arc<PanicHook> = Arc::new(std::panic::take_hook());
        let report_panic = Arc::clone(&previous_hook);

        // Leave the alternate screen first, or the panic message would vanish with it.
        std::panic::set_hook(Box::new(move |info| {
            restore_terminal();
            report_panic(info);
        }));

        let screen = Self {
            terminal,
            keyboard,
            colour,
            previous_hook,
        };

        execute!(
            io::stdout(),
            EnterAlternateScreen,
            terminal::Clear(terminal::ClearType::All)
        )
        .map_err(terminal_error)?;

        Ok(screen)
    }

    /// The terminal's size as `(columns, rows)`.
    pub fn size(&self) -> (u16, u16) {
        terminal::size().unwrap_or(FALLBACK_SIZE)
    }

    /// Draws one frame as a synchronized update, so that the terminal never shows parts of two
    /// frames together.
    pub fn draw(&mut self, draw: impl FnOnce(&mut Frame<'_>)) -> Result<()> {
        queue!(io::stdout(), BeginSynchronizedUpdate).map_err(terminal_error)?;
        self.terminal
            .draw(|frame| {
                draw(frame);
                if !self.colour {
                    for cell in &mut frame.buffer_mut().content {
                        cell.fg = Color::Reset;
                    }
                }
            })
            .map_err(terminal_error)?;
        execute!(io::stdout(), EndSynchronizedUpdate).map_err(terminal_error)
    }

    /// Waits for the next key press. Returns `None` for other events, such as a resize.
    pub async fn next_key(&mut self) -> Result<Option<KeyEvent>> {
        self.keyboard.next_key().await
    }

    /// Waits for Enter, Esc, `q` or Ctrl-C on the normal screen, so that the user can read what a
    /// command printed.
    pub async fn pause(prompt: &str) -> Result<()> {
        let mut keyboard = Keyboard::open()?;
        write!(io::stdout(), "{}", prompt.replace('\n', "\r\n"))
            .and_then(|()| io::stdout().flush())
            .map_err(terminal_error)?;

        while !keyboard.next_key().await?.is_some_and(ends_pause) {}

        execute!(
            io::stdout(),
            cursor::MoveToColumn(0),
            terminal::Clear(terminal::ClearType::CurrentLine)
        )
        .map_err(terminal_error)
    }
}

fn ends_pause(key: KeyEvent) -> bool {
    match key.code {
        KeyCode::Enter | KeyCode::Esc | KeyCode::Char('q') => true,
        KeyCode::Char('c') => key.modifiers.contains(KeyModifiers::CONTROL),
        _ => false,
    }
}

impl Drop for FullScreen {
    fn drop(&mut self) {
        restore_terminal();
        // The panic hook cannot be changed during a panic.
        if !std::thread::panicking() {
            let previous_hook = Arc::clone(&self.previous_hook);
            std::panic::set_hook(Box::new(move |info| previous_hook(info)));
        }
    }
}

/// Reads keys in raw mode until it is dropped.
struct Keyboard {
    events: EventStream,
}

impl Keyboard {
    /// Switches to raw mode and starts reading keys.
    fn open() -> Result<Self> {
        terminal::enable_raw_mode().map_err(terminal_error)?;
        discard_pending_input();
        Ok(Self {
            events: EventStream::new(),
        })
    }

    async fn next_key(&mut self) -> Result<Option<KeyEvent>> {
        match self.events.next().await {
            Some(Ok(Event::Key(key))) if key.kind != KeyEventKind::Release => Ok(Some(key)),
            Some(Ok(_)) => Ok(None),
            Some(Err(_)) | None => Err(Error::new(
                ExitStatus::Interrupted,
                "the terminal was closed",
            )),
        }
    }
}

impl Drop for Keyboard {
    fn drop(&mut self) {
        // There is nowhere to report a failure.
        let _ = terminal::disable_raw_mode();
    }
}

/// Discards the keys that were typed earlier, because they were meant for something else.
fn discard_pending_input() {
    while event::poll(Duration::ZERO).unwrap_or(false) && event::read().is_ok() {}
}

/// Restores the terminal. It is safe to call this twice.
fn restore_terminal() {
    let _ = execute!(
        io::stdout(),
        EndSynchronizedUpdate,
        LeaveAlternateScreen,
        cursor::Show
    );
    let _ = terminal::disable_raw_mode();
}

fn terminal_error(error: io::Error) -> Error {
    Error::new(
        ExitStatus::Output,
        "could not use the terminal in full-screen mode",
    )
    .because(error)
}
