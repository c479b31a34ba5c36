//! A full-screen terminal that is restored when it is dropped or a panic occurs.
//!
//! `session::launch::signals` handles SIGTERM by cancelling the command, which drops the screen.

use std::io::{self, Stdout, Write};
use std::sync::Arc;

use crossterm::clipboard::CopyToClipboard;
use crossterm::event::{DisableBracketedPaste, EnableBracketedPaste, KeyCode, KeyModifiers};
use crossterm::style::Print;
use crossterm::terminal::{
    self, BeginSynchronizedUpdate, EndSynchronizedUpdate, EnterAlternateScreen,
    LeaveAlternateScreen,
};
use crossterm::{cursor, execute, queue};
use ratatui::backend::CrosstermBackend;
use ratatui::layout::Size;
use ratatui::style::Color;
use ratatui::{Frame, Terminal};

use super::keyboard::{KeyPress, Keyboard, TerminalInput};
use crate::error::{Error, ExitStatus, Result};

/// The columns and rows to assume if the terminal doesn't report its size.
const FALLBACK_SIZE: (u16, u16) = (80, 24);
/// Makes the mouse wheel send arrow keys. Capturing the mouse instead would keep people from
/// selecting an error or an id with it.
const ENABLE_ALTERNATE_SCROLL: &str = "\x1b[?1007h";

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
            EnableBracketedPaste,
            Print(ENABLE_ALTERNATE_SCROLL),
            terminal::Clear(terminal::ClearType::All)
        )
        .map_err(terminal_error)?;

        Ok(screen)
    }

    pub fn size() -> Size {
        let (columns, rows) = terminal::size().unwrap_or(FALLBACK_SIZE);
        Size::new(columns, rows)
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

    /// Waits for input, and returns all of it that has arrived.
    pub async fn next_input(&mut self) -> Result<Vec<TerminalInput>> {
        self.keyboard.next_input().await
    }

    /// Asks the terminal to put text on the clipboard (OSC 52), which also works over ssh.
    pub fn copy_to_clipboard(&mut self, text: &str) -> Result<()> {
        execute!(io::stdout(), CopyToClipboard::to_clipboard_from(text)).map_err(terminal_error)
    }

    /// Waits for Enter, Esc, `q` or Ctrl-C on the normal screen, so that the user can read what a
    /// command printed.
    pub async fn pause(prompt: &str) -> Result<()> {
        let mut keyboard = Keyboard::open()?;
        write!(io::stdout(), "{}", prompt.replace('\n', "\r\n"))
            .and_then(|()| io::stdout().flush())
            .map_err(terminal_error)?;

        while !keyboard.next_input().await?.iter().any(ends_pause) {}

        execute!(
            io::stdout(),
            cursor::MoveToColumn(0),
            terminal::Clear(terminal::ClearType::CurrentLine)
        )
        .map_err(terminal_error)
    }
}

fn ends_pause(input: &TerminalInput) -> bool {
    let TerminalInput::Key(KeyPress { key, .. }) = input else {
        return false;
    };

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

/// Restores the terminal. It is safe to call this twice.
fn restore_terminal() {
    let _ = execute!(
        io::stdout(),
        EndSynchronizedUpdate,
        DisableBracketedPaste,
        LeaveAlternateScreen,
        cursor::Show
    );
    let _ = terminal::disable_raw_mode();
}

pub(super) fn terminal_error(error: io::Error) -> Error {
    Error::new(
        ExitStatus::Output,
        "could not use the terminal in full-screen mode",
    )
    .because(error)
}
