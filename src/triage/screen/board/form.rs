//! The answers that the operator gives before a change runs.

use crossterm::event::{KeyCode, KeyEvent};

use super::field::{TextField, typed_character};
use crate::base::sentences::as_sentence;
use crate::flags::reason::validate_reason;
use crate::output::terminal::{ConsentForm, FormAnswers};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FormField {
    Options,
    Reason,
    DatabaseName,
}

pub struct FormState {
    pub form: ConsentForm,
    pub option: Option<usize>,
    pub reason: TextField,
    pub database_name: TextField,
    /// `None` if the form has nothing to fill in.
    pub focus: Option<FormField>,
    /// Why the last Enter confirmed nothing.
    pub error: Option<String>,
}

impl FormState {
    pub fn new(form: ConsentForm, suggested_reason: Option<String>) -> Self {
        let mut options = form.options.iter();
        let mut state = Self {
            // A risk is never chosen for the operator.
            option: options.position(|option| !option.takes_risk),
            reason: TextField::suggesting(suggested_reason.unwrap_or_default()),
            database_name: TextField::default(),
            focus: None,
            error: None,
            form,
        };
        state.focus = state.fields().first().copied();
        state
    }

    pub fn fields(&self) -> Vec<FormField> {
        let form = &self.form;
        [
            (FormField::Options, !form.options.is_empty()),
            (FormField::Reason, form.asks_reason),
            (FormField::DatabaseName, form.database_to_type.is_some()),
        ]
        .into_iter()
        .filter_map(|(field, is_asked)| is_asked.then_some(field))
        .collect()
    }

    /// The override flags that the chosen option grants.
    pub fn overrides(&self) -> &[&'static str] {
        let option = self.option.and_then(|index| self.form.options.get(index));
        option.map_or(&[], |option| &option.overrides)
    }

    pub fn handle_key(&mut self, key: KeyEvent) {
        self.error = None;
        let last_option = self.form.options.len().saturating_sub(1);

        match (key.code, self.focus) {
            (KeyCode::Tab, _) => self.move_focus(1),
            (KeyCode::BackTab, _) => self.move_focus(-1),
            (KeyCode::Left, Some(FormField::Options)) => {
                self.option = self.option.map(|index| index.saturating_sub(1));
            }
            (KeyCode::Right, Some(FormField::Options)) => {
                self.option = Some(self.option.map_or(0, |index| (index + 1).min(last_option)));
            }
            (_, Some(FormField::Options)) if typed_character(key).is_none() => {}
            _ => {
                if let Some(field) = self.text_field() {
                    field.handle_key(key);
                }
            }
        }
    }

    pub fn paste(&mut self, text: &str) {
        if self.focus == Some(FormField::Options) {
            self.move_focus(1);
        }

        match self.focus {
            Some(FormField::Reason) => self.reason.paste(text),
            Some(FormField::DatabaseName) => {
                self.error = Some("Type the name. It can't be pasted.".to_owned());
            }
            Some(FormField::Options) | None => {}
        }
    }

    /// The field that takes typed text. Typing leaves the options, so that nobody has to press Tab.
    fn text_field(&mut self) -> Option<&mut TextField> {
        if self.focus == Some(FormField::Options) {
            self.move_focus(1);
        }

        match self.focus? {
            FormField::Options => None,
            FormField::Reason => Some(&mut self.reason),
            FormField::DatabaseName => Some(&mut self.database_name),
        }
    }

    fn move_focus(&mut self, step: isize) {
        let fields = self.fields();
        if let Some(index) = fields.iter().position(|field| Some(*field) == self.focus) {
            let next = (index + fields.len()).saturating_add_signed(step) % fields.len();
            self.focus = Some(fields[next]);
        }
    }

    /// Returns the answers if they are complete, and otherwise moves to the first that is missing.
    pub fn submit(&mut self) -> Option<FormAnswers> {
        let mut fields = self.fields().into_iter();
        let Some((field, error)) = fields.find_map(|field| Some((field, self.find_error(field)?)))
        else {
            return Some(FormAnswers {
                reason: self.reason.text().to_owned(),
                option: self.option,
            });
        };

        // Moving to a later field is normal, so it shows no error.
        let is_moving_on = self.focus.is_some_and(|focus| focus < field);
        self.error = (!is_moving_on).then_some(error);
        self.focus = Some(field);
        None
    }

    pub fn is_complete(&self) -> bool {
        let mut fields = self.fields().into_iter();
        fields.all(|field| self.find_error(field).is_none())
    }

    fn find_error(&self, field: FormField) -> Option<String> {
        match field {
            FormField::Options => self
                .option
                .is_none()
                .then(|| "Press the right arrow to choose, or Esc to change nothing.".to_owned()),
            FormField::Reason if self.reason.text().is_empty() => {
                Some("Enter a reason for the audit log.".to_owned())
            }
            FormField::Reason => {
                let error = validate_reason(self.reason.text()).err()?;
                Some(as_sentence(&error.to_string()))
            }
            FormField::DatabaseName => {
                let name = self.form.database_to_type.as_deref()?;
                (self.database_name.text() != name)
                    .then(|| format!("The name of the database is {name}. Type it to confirm."))
            }
        }
    }
}
