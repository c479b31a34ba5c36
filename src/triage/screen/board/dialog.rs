//! The dialogs, and what keys do while one is open.

use std::time::Instant;

use crossterm::event::KeyCode;

use super::browse::{Movement, PASTED_KEYS_REFUSAL};
use super::field::TextField;
use super::form::FormState;
use super::{Board, BoardEffect};
use crate::output::terminal::{KeyPress, parse_yes_or_no, strip_styles};
use crate::triage::screen::model::action::KeyCommand;
use crate::triage::screen::model::job::{JobId, JobOrigin};
use crate::triage::screen::view;

pub struct Dialog {
    pub content: DialogContent,
    /// The first line of its text that is shown.
    pub offset: usize,
    /// When it began to ask its question.
    pub asked_at: Instant,
}

pub enum DialogContent {
    Help,
    /// The output of a command. It has a form while the command waits for an answer.
    Job(JobId, Option<Box<FormState>>),
    /// A question of the screen's own.
    Question(Box<ScreenQuestion>),
}

/// A yes-or-no question. As at a prompt, it takes a whole answer and Enter.
pub struct ScreenQuestion {
    pub text: String,
    pub answer: TextField,
    action: PendingAction,
}

/// What answering a question with yes does.
pub enum PendingAction {
    Start(Box<KeyCommand>, JobOrigin),
    Stop(JobId),
    Quit(BoardEffect),
}

impl Board {
    pub(super) fn open_dialog(&mut self, content: DialogContent) {
        self.dialog = Some(Dialog {
            content,
            offset: 0,
            asked_at: self.now,
        });
    }

    pub(super) fn open_question(&mut self, text: String, action: PendingAction) {
        self.open_dialog(DialogContent::Question(Box::new(ScreenQuestion {
            text,
            answer: TextField::default(),
            action,
        })));
    }

    /// Whether the dialog has been open for long enough that a key is an answer to it.
    pub fn accepts_confirmation(&self, dialog: &Dialog) -> bool {
        !self.is_too_recent(dialog.asked_at)
    }

    pub(super) fn paste_into_dialog(&mut self, text: &str) {
        if let Some(DialogContent::Job(_, Some(form))) =
            self.dialog.as_mut().map(|dialog| &mut dialog.content)
        {
            form.paste(text);
        }
    }

    pub(super) fn handle_dialog_key(&mut self, press: KeyPress) -> Option<BoardEffect> {
        let mut dialog = self.dialog.take()?;
        let code = press.key.code;
        let is_deliberate = !press.is_in_burst && self.accepts_confirmation(&dialog);
        let has_fields = matches!(
            dialog.content,
            DialogContent::Job(_, Some(_)) | DialogContent::Question(_)
        );
        let is_ready =
            matches!(&dialog.content, DialogContent::Job(_, Some(form)) if form.is_complete());

        // Letters, Home and End belong to the fields.
        let is_scroll_key = !has_fields
            || matches!(
                code,
                KeyCode::Up | KeyCode::Down | KeyCode::PageUp | KeyCode::PageDown
            );
        let last_offset = view::dialog_overflow(self, &dialog);
        let movement = match code {
            // The hidden part of a preview may have a warning, so it is shown before Enter confirms.
            KeyCode::Enter if is_ready && dialog.offset < last_offset => Some(Movement::PAGE_DOWN),
            _ if is_scroll_key => Movement::of_key(press.key),
            _ => None,
        };
        if let Some(movement) = movement {
            dialog.offset = movement.apply(dialog.offset, last_offset);
            self.dialog = Some(dialog);
            return None;
        }

        let effect = match (&mut dialog.content, code) {
            (DialogContent::Help, _) => return None,
            (DialogContent::Job(id, _), KeyCode::Esc) => return self.dismiss_job(*id),
            (DialogContent::Job(id, Some(form)), KeyCode::Enter) if is_deliberate => {
                match form.submit() {
                    Some(answers) if form.form.is_preliminary => {
                        return self.resume_preview(*id, answers, form.overrides());
                    }
                    Some(answers) => return self.confirm_job(*id, answers, form.overrides()),
                    None => None,
                }
            }
            (DialogContent::Job(_, Some(form)), KeyCode::Enter) => {
                form.error = press.is_in_burst.then(|| PASTED_KEYS_REFUSAL.to_owned());
                None
            }
            (DialogContent::Job(_, Some(form)), _) => {
                form.handle_key(press.key);
                None
            }
            (DialogContent::Job(id, None), _) if self.job(*id)?.is_running() => None,
            (DialogContent::Job(id, None), KeyCode::Enter | KeyCode::Char('q')) => {
                return self.dismiss_job(*id);
            }
            (DialogContent::Job(id, None), KeyCode::Char('y')) if is_deliberate => {
                self.copy_output(*id)
            }
            (DialogContent::Question(_), KeyCode::Esc) => return None,
            (DialogContent::Question(question), KeyCode::Enter) => {
                let answer = std::mem::take(&mut question.answer);
                match parse_yes_or_no(answer.text(), false) {
                    Some(true) if is_deliberate => return self.proceed(dialog.content),
                    Some(false) => return None,
                    Some(true) | None => None,
                }
            }
            (DialogContent::Question(question), _) => {
                question.answer.handle_key(press.key);
                None
            }
            _ => None,
        };

        self.dialog = Some(dialog);
        effect
    }

    fn proceed(&mut self, content: DialogContent) -> Option<BoardEffect> {
        let DialogContent::Question(question) = content else {
            return None;
        };

        match question.action {
            PendingAction::Start(command, origin) => self.start_for_key(*command, origin),
            PendingAction::Stop(id) => Some(BoardEffect::Stop(id)),
            PendingAction::Quit(effect) => Some(effect),
        }
    }

    fn copy_output(&mut self, id: JobId) -> Option<BoardEffect> {
        let lines = self.job(id)?.output.lines.iter();
        let text = lines.map(|line| strip_styles(line) + "\n").collect();
        self.copy(text, "the output")
    }
}
