//! Runs a program on a pseudo-terminal, and records both its raw output and the rendered screen.

use std::fs::File;
use std::io::{Read, Write};
use std::path::PathBuf;
use std::process::{Child, Command};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use nix::pty::{Winsize, openpty};
use nix::sys::signal::{Signal, kill};
use nix::sys::termios::{LocalFlags, tcgetattr};
use nix::unistd::{Pid, ttyname};

use super::command::{Output, exit_code};

const WAIT_TIMEOUT: Duration = Duration::from_secs(90);

/// The escape sequences around a synchronized update.
const BEGIN_FRAME: &[u8] = b"\x1b[?2026h";
const END_FRAME: &[u8] = b"\x1b[?2026l";

/// A program on a terminal. Killed when dropped.
pub struct Terminal {
    child: Child,
    args: String,
    keyboard: File,
    screen: Arc<(Mutex<Screen>, Condvar)>,
    /// The offset in the output at which the last `expect` match ended.
    matched_until: usize,
    tty_path: PathBuf,
}

struct Screen {
    bytes: Vec<u8>,
    /// How many of the bytes the emulator has processed.
    drawn: usize,
    emulator: vt100::Parser,
    is_closed: bool,
}

impl Screen {
    fn new(rows: u16, columns: u16) -> Self {
        Self {
            bytes: Vec::new(),
            drawn: 0,
            emulator: vt100::Parser::new(rows, columns, 0),
            is_closed: false,
        }
    }

    /// Feeds output to the emulator. An unfinished frame is held back, as on a real terminal, so
    /// that no test sees half of one.
    fn receive(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);

        // An earlier read may have ended inside an escape sequence.
        let from = self.drawn.saturating_sub(BEGIN_FRAME.len());
        let last = |mark: &[u8]| {
            self.bytes[from..]
                .windows(mark.len())
                .rposition(|part| part == mark)
        };
        let complete = match last(BEGIN_FRAME) {
            Some(begin) if last(END_FRAME) < Some(begin) => self.drawn.max(from + begin),
            _ => self.bytes.len(),
        };
        self.emulator.process(&self.bytes[self.drawn..complete]);
        self.drawn = complete;
    }
}

impl Terminal {
    pub(super) fn spawn(mut command: Command, args: String, (rows, columns): (u16, u16)) -> Self {
        let size = Winsize {
            ws_row: rows,
            ws_col: columns,
            ws_xpixel: 0,
            ws_ypixel: 0,
        };
        let pair = openpty(Some(&size), None).unwrap();
        // Unlike the originals, copies are not inherited by the programs that other tests start,
        // which would keep this terminal open.
        let master = pair.master.try_clone().unwrap();
        let slave = pair.slave.try_clone().unwrap();
        drop(pair);

        let tty_path = ttyname(&slave).unwrap();
        command
            .stdin(slave.try_clone().unwrap())
            .stdout(slave.try_clone().unwrap())
            .stderr(slave);

        let child = command.spawn().unwrap();
        // Close our copies of the slave, or the reader would never see the end.
        drop(command);
        let keyboard = File::from(master);
        let mut output = keyboard.try_clone().unwrap();
        let screen = Arc::new((Mutex::new(Screen::new(rows, columns)), Condvar::new()));
        let shared = Arc::clone(&screen);
        thread::spawn(move || {
            let mut buffer = [0; 4096];
            loop {
                // Linux reports the end as EIO, and that can overtake the program's last output.
                let first_try = output.read(&mut buffer);
                let length = first_try.or_else(|_| output.read(&mut buffer)).unwrap_or(0);
                let mut screen = shared.0.lock().unwrap();
                screen.receive(&buffer[..length]);
                screen.is_closed = length == 0;
                shared.1.notify_all();

                if length == 0 {
                    return;
                }
            }
        });

        Self {
            child,
            args,
            keyboard,
            screen,
            matched_until: 0,
            tty_path,
        }
    }

    pub fn signal(&self, signal: Signal) {
        kill(
            Pid::from_raw(i32::try_from(self.child.id()).unwrap()),
            signal,
        )
        .unwrap();
    }

    /// Resizes the terminal and notifies whizbang.
    pub fn resize(&self, rows: u16, columns: u16) {
        self.screen
            .0
            .lock()
            .unwrap()
            .emulator
            .screen_mut()
            .set_size(rows, columns);

        let rows = rows.to_string();
        let columns = columns.to_string();
        let mut stty = Command::new("stty");
        stty.arg("-F")
            .arg(&self.tty_path)
            .args(["rows", &rows, "cols", &columns]);
        assert!(stty.status().unwrap().success());
    }

    /// Waits until `text` appears after the previous match. Fails the test after 30 seconds.
    #[track_caller]
    pub fn expect(&mut self, text: &str) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let (screen, changed) = &*self.screen;
        let mut screen = screen.lock().unwrap();
        loop {
            let found = screen.bytes[self.matched_until..]
                .windows(text.len())
                .position(|part| part == text.as_bytes());

            if let Some(position) = found {
                self.matched_until += position + text.len();
                return;
            }

            let remaining = deadline.saturating_duration_since(Instant::now());
            if screen.is_closed || remaining.is_zero() {
                panic!(
                    "{text:?} was not written; the terminal shows:\n{}",
                    String::from_utf8_lossy(&screen.bytes)
                );
            }

            screen = changed.wait_timeout(screen, remaining).unwrap().0;
        }
    }

    /// Waits until the screen shows `text`.
    #[track_caller]
    pub fn expect_screen(&self, text: &str) {
        self.wait_for(text, |screen| screen.contains(text));
    }

    /// Waits until the screen meets a condition, and returns its text. Fails the test if that takes
    /// too long.
    #[track_caller]
    pub fn wait_for(&self, description: &str, condition: impl Fn(&str) -> bool) -> String {
        let (screen, changed) = &*self.screen;
        let should_wait = |screen: &mut Screen| {
            !screen.is_closed && !condition(&screen.emulator.screen().contents())
        };
        let (screen, _) = changed
            .wait_timeout_while(screen.lock().unwrap(), WAIT_TIMEOUT, should_wait)
            .unwrap();
        let text = screen.emulator.screen().contents();
        assert!(
            condition(&text),
            "{description:?} did not appear; the screen shows:\n{text}"
        );
        text
    }

    /// Waits until the last line meets a condition, and returns it. Returns `None` if the program
    /// exits first.
    #[track_caller]
    pub fn wait_for_last_line(&self, condition: impl Fn(&str) -> bool) -> Option<String> {
        let last_line = |screen: &Screen| {
            let text = screen.emulator.screen().contents();
            text.lines().last().unwrap_or_default().trim().to_owned()
        };

        let (screen, changed) = &*self.screen;
        let should_wait = |screen: &mut Screen| !screen.is_closed && !condition(&last_line(screen));
        let (screen, wait) = changed
            .wait_timeout_while(screen.lock().unwrap(), WAIT_TIMEOUT, should_wait)
            .unwrap();

        assert!(
            !wait.timed_out(),
            "the screen shows:\n{}",
            screen.emulator.screen().contents()
        );
        (!screen.is_closed).then(|| last_line(&screen))
    }

    /// A copy of what the terminal shows now.
    pub fn capture(&self) -> vt100::Screen {
        self.screen.0.lock().unwrap().emulator.screen().clone()
    }

    /// Whether `text` has been printed so far, even if it was erased again.
    pub fn has_printed(&self, text: &str) -> bool {
        let screen = self.screen.0.lock().unwrap();
        String::from_utf8_lossy(&screen.bytes).contains(text)
    }

    /// Types keys: `\r` is the return key, `\u{3}` Ctrl-C, `\u{4}` Ctrl-D.
    pub fn send(&mut self, keys: &str) {
        self.keyboard.write_all(keys.as_bytes()).unwrap();
    }

    /// Waits until the program reads single keys. A prompt does that only after it has been
    /// written, and until then Ctrl-C is a signal rather than a key, and an answer is shown twice.
    #[track_caller]
    pub fn wait_for_raw_mode(&self) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let local_flags = || tcgetattr(&self.keyboard).unwrap().local_flags;
        while local_flags().contains(LocalFlags::ISIG) {
            assert!(Instant::now() < deadline, "the program doesn't read keys");
            thread::sleep(Duration::from_millis(2));
        }
    }

    /// Answers one of whizbang's prompts. Use `send` to type ahead, or to talk to another program.
    #[track_caller]
    pub fn send_line(&mut self, line: &str) {
        self.wait_for_raw_mode();
        self.send(&format!("{line}\r"));
    }

    /// Waits for the program to exit. In the result, `stdout` is the whole transcript with `\r\n`
    /// replaced by `\n` and without progress, and `stderr` is empty.
    #[track_caller]
    pub fn finish(mut self) -> Output {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let (screen, changed) = &*self.screen;
        let mut screen = screen.lock().unwrap();
        while !screen.is_closed {
            let remaining = deadline.saturating_duration_since(Instant::now());
            if remaining.is_zero() {
                panic!(
                    "still running; the terminal shows:\n{}",
                    String::from_utf8_lossy(&screen.bytes)
                );
            }

            screen = changed.wait_timeout(screen, remaining).unwrap().0;
        }

        let transcript = String::from_utf8_lossy(&screen.bytes).replace("\r\n", "\n");
        let stdout = without_progress(&transcript);
        drop(screen);
        Output {
            args: std::mem::take(&mut self.args),
            status: exit_code(self.child.wait().unwrap()),
            stdout,
            stderr: String::new(),
        }
    }
}

/// Removes progress, which appears only on slow runs and is erased again.
fn without_progress(transcript: &str) -> String {
    transcript
        .split_inclusive('\n')
        .filter_map(|line| line.rsplit("\u{1b}[2K").next())
        .collect()
}

impl Drop for Terminal {
    fn drop(&mut self) {
        // Usually the process has already exited, so errors are ignored.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn talks_with_a_program_that_asks() {
    let mut command = Command::new("sh");
    command.args([
        "-c",
        "test -t 0 && test -t 1 && test -t 2 && printf 'name? ' && read name && echo \"<$name>\"; \
         exit 3",
    ]);

    let mut terminal = Terminal::spawn(command, String::new(), (24, 80));
    terminal.expect("name? ");
    terminal.send("ada\r");
    terminal.expect("<ada>");

    let output = terminal.finish();
    assert_eq!(output.status, 3);
    assert_eq!(output.stdout, "name? ada\n<ada>\n");
}

#[test]
fn a_frame_appears_whole_however_it_is_split() {
    let frame = |text: &str| [BEGIN_FRAME, b"\r", text.as_bytes(), END_FRAME].concat();
    let output = [frame("old"), frame("new")].concat();
    for size in 1..=output.len() {
        let mut screen = Screen::new(1, 10);
        for part in output.chunks(size) {
            screen.receive(part);
            let shown = screen.emulator.screen().contents();
            assert!(
                ["", "old", "new"].contains(&shown.as_str()),
                "{shown:?} in parts of {size}"
            );
        }

        assert_eq!(screen.emulator.screen().contents(), "new");
    }
}
