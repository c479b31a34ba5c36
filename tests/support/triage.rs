//! Uses the triage screen as a person would, who reads it before pressing the next key.

use std::ops::{Deref, DerefMut};

use super::command::{Output, Whizbang};
use super::terminal::Terminal;

pub struct TriageScreen {
    terminal: Terminal,
    /// Its home folder has the configuration, which each command reads again.
    _program: Whizbang,
}

impl Deref for TriageScreen {
    type Target = Terminal;

    fn deref(&self) -> &Terminal {
        &self.terminal
    }
}

impl DerefMut for TriageScreen {
    fn deref_mut(&mut self) -> &mut Terminal {
        &mut self.terminal
    }
}

impl TriageScreen {
    /// Runs `watch` at 80x24.
    pub fn open(program: Whizbang) -> Self {
        Self::open_with_size(program, 24, 80)
    }

    pub fn open_with_size(program: Whizbang, rows: u16, columns: u16) -> Self {
        let watch = program.args(["watch", "--every", "1s"]);
        let terminal = watch.spawn_on_terminal_with_size(rows, columns);
        terminal.expect_screen("q quit");
        Self {
            terminal,
            _program: watch,
        }
    }

    /// Sends keys, and waits until the screen shows `result`. The screen takes a key that arrives
    /// together with others for pasted text, so each step has to be seen before the next.
    #[track_caller]
    pub fn press(&mut self, keys: &str, result: &str) {
        self.send(keys);
        self.expect_screen(result);
    }

    /// Moves to the problem with this label.
    #[track_caller]
    pub fn select_problem(&mut self, label: &str) {
        let screen = self.wait_for(label, |screen| {
            problem_rows(screen).any(|row| row.contains(label))
        });
        if has_item_cursor(&screen) {
            self.send("h");
            self.wait_for("the focus on the problems", |screen| {
                !has_item_cursor(screen)
            });
        }

        loop {
            let screen = self.wait_for("a selection", |screen| selected_problem(screen).is_some());
            let selected = selected_problem(&screen).unwrap();
            if selected.contains(label) {
                return;
            }

            let mut above = problem_rows(&screen).take_while(|row| !row.starts_with('>'));
            self.send(if above.any(|row| row.contains(label)) {
                "k"
            } else {
                "j"
            });
            self.wait_for("another problem", |screen| {
                selected_problem(screen).is_some_and(|other| name_of(other) != name_of(selected))
            });
        }
    }

    /// Waits until the footer has a hint such as `d promote`, and presses its key.
    #[track_caller]
    pub fn use_offer(&mut self, hint: &str) {
        self.wait_for(hint, |screen| {
            screen
                .lines()
                .last()
                .is_some_and(|footer| footer.contains(hint))
        });
        self.send(&hint[..1]);
    }

    /// Includes someone else's park, about which the dialog that is opening asks first.
    #[track_caller]
    pub fn include_stop(&mut self) {
        self.expect_screen("(•) leave that one alone");
        self.expect_screen("Enter confirm");
        self.press("\u{1b}[C", "(•) include that one");
        self.send("\r");
        self.wait_for("the next question", |screen| {
            !screen.contains("include that one")
        });
    }

    /// Like [`confirm`](Self::confirm), but first includes the sagas that haven't been quiet for long
    /// enough, if the repair has any.
    #[track_caller]
    pub fn confirm_repair(&mut self, reason: &str) {
        let has_early_sagas = std::cell::Cell::new(false);
        self.wait_for("a question", |screen| {
            has_early_sagas.set(screen.contains("(•) leave "));
            screen.contains("Enter confirm") || screen.contains("Enter read on")
        });
        if has_early_sagas.get() {
            self.press("\u{1b}[C", "(•) include ");
            self.send("\r");
            self.wait_for("the next question", |screen| {
                !screen.contains("(•) include ")
            });
        }
        self.confirm(reason);
    }

    /// Gives the reason in the dialog that is opening, and confirms the change.
    #[track_caller]
    pub fn confirm(&mut self, reason: &str) {
        self.wait_for("a question", |screen| {
            screen.contains("Enter confirm") || screen.contains("Enter read on")
        });
        // Page Down does nothing once the end of the preview is shown.
        self.press(&"\u{1b}[6~".repeat(2), "Enter confirm");
        self.press(reason, &format!("Reason    {reason}"));
        self.send("\r");
        self.wait_for("a closed dialog", |screen| !screen.contains("Esc cancel"));
    }

    /// Waits until a problem has this number, or else is gone.
    #[track_caller]
    pub fn expect_number(&self, label: &str, number: Option<u64>) {
        self.wait_for(&format!("{label} {number:?}"), |screen| {
            let row = problem_rows(screen).find(|row| row.contains(label));
            let shown = row.map(|row| row.split_whitespace().last().unwrap().to_owned());
            shown == number.map(|number| number.to_string())
        });
    }

    pub fn quit(mut self) -> Output {
        self.send("q");
        self.finish().expect_status(0)
    }

    pub fn finish(self) -> Output {
        self.terminal.finish()
    }
}

fn has_item_cursor(screen: &str) -> bool {
    screen.contains("││>")
}

/// The rows of the problems pane.
fn problem_rows(screen: &str) -> impl Iterator<Item = &str> {
    let lines = screen
        .lines()
        .skip(2)
        .take_while(|line| line.starts_with('│'));
    lines.filter_map(|line| line.split('│').nth(1))
}

fn selected_problem(screen: &str) -> Option<&str> {
    problem_rows(screen).find(|row| row.starts_with('>'))
}

/// The label of a problem's row, without the number that a refresh may change.
fn name_of(row: &str) -> &str {
    row.trim_end_matches(|character: char| !character.is_alphabetic())
}
