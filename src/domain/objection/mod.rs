//! The reasons not to change an item, and the warnings about changing it.
//!
//! Each has one wording for a single item, with its ids and numbers, and one for many. Reports
//! count items by the second.

mod code;

use std::collections::BTreeMap;
use std::fmt;

use uuid::Uuid;

pub use self::code::ObjectionCode;
use super::postponement::Postponement;
use crate::base::sentences::Sentences;

/// A reason not to change an item, which is then refused unless the operator gave `flag`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Objection {
    pub code: ObjectionCode,
    pub about_one: Sentences,
    /// One sentence.
    pub about_many: &'static str,
    /// The flag that overrides the objection, or `None` if it can't be overridden.
    pub flag: Option<&'static str>,
    /// A flag that overrides this objection and no other. The prompt offers to grant it.
    pub narrow_flag: Option<&'static str>,
    /// The flag that gets past the objection, and as little else as possible.
    pub suggested_flag: Option<SuggestedFlag>,
    /// The objection no longer applies if this dead letter is part of the same change.
    pub lapses_with: Option<Uuid>,
    /// The earlier dead letter that the text names, because the operator has to decide about it.
    pub overtaken: Option<Uuid>,
    /// The stop that the change must not end, if that is the objection.
    pub stop: Option<Box<Postponement>>,
}

impl Objection {
    /// Creates an objection that can't be overridden.
    pub fn new(code: ObjectionCode, about_one: impl Into<Sentences>) -> Self {
        Self {
            code,
            about_one: about_one.into(),
            about_many: code.about_many(),
            flag: None,
            narrow_flag: None,
            suggested_flag: None,
            lapses_with: None,
            overtaken: None,
            stop: None,
        }
    }

    /// Creates an objection that only `flag` overrides.
    pub fn unless(
        flag: &'static str,
        code: ObjectionCode,
        about_one: impl Into<Sentences>,
    ) -> Self {
        Self {
            flag: Some(flag),
            suggested_flag: Some(flag.into()),
            ..Self::new(code, about_one)
        }
    }

    /// Gives many items a more specific sentence than that of the code.
    #[must_use]
    pub fn with_plural(self, about_many: &'static str) -> Self {
        Self { about_many, ..self }
    }

    #[must_use]
    pub fn with_lapse_on(self, dead_letter: Uuid) -> Self {
        Self {
            lapses_with: Some(dead_letter),
            ..self
        }
    }

    #[must_use]
    pub fn with_suggestion(self, suggested_flag: Option<SuggestedFlag>) -> Self {
        Self {
            suggested_flag,
            ..self
        }
    }

    /// Lets the operator override the objection at the prompt, which grants `narrow_flag`.
    #[must_use]
    pub fn or_confirmed_as(self, narrow_flag: &'static str) -> Self {
        Self {
            narrow_flag: Some(narrow_flag),
            ..self.with_suggestion(Some(narrow_flag.into()))
        }
    }

    pub fn can_be_confirmed(&self) -> bool {
        self.narrow_flag.is_some()
    }

    /// Whether the objection only follows from that to another item of the change, and goes away
    /// with it.
    pub fn is_consequence(&self) -> bool {
        self.lapses_with.is_some() && self.suggested_flag.is_none()
    }

    /// The flag among `overrides` that overrides the objection, if there is one.
    pub fn overridden_by(&self, overrides: &[&'static str]) -> Option<&'static str> {
        let mut flags = self.flag.into_iter().chain(self.narrow_flag);
        flags.find(|flag| overrides.contains(flag))
    }

    /// Whether the objection still applies when the flags in `overrides` are given.
    pub fn applies_despite(&self, overrides: &[&'static str]) -> bool {
        self.overridden_by(overrides).is_none()
    }

    /// Explains the objection to one item, and how to override it.
    pub fn explain(&self) -> Sentences {
        let mut sentences = self.about_one.clone();
        if let Some(flag) = self.suggested_flag
            && !sentences
                .iter()
                .any(|sentence| sentence.contains(flag.name))
        {
            sentences.push(format!("{REMEDY_START}{flag}{REMEDY_END}"));
        }
        sentences
    }

    /// The sentence about many items. For a stop, it says whose that is.
    pub fn describe_many(&self) -> String {
        match &self.stop {
            Some(stop) => format!("They were {}.", stop.describe_decision()),
            None => self.about_many.to_owned(),
        }
    }

    /// The warning for an operator who overrides the objection.
    pub fn to_warning(&self) -> Warning {
        Warning::new(self.about_one.clone(), self.about_many)
    }
}

const REMEDY_START: &str = "Use ";
const REMEDY_END: &str = " to allow this.";

/// Finds the first flag that [`Objection::explain`] has put into a recorded message.
pub fn find_suggested_flag(message: &str) -> Option<&str> {
    let (before, _) = message.split_once(REMEDY_END)?;
    let (_, flag) = before.rsplit_once(REMEDY_START)?;
    Some(flag)
}

/// Adds the flag that overrides an objection after its sentence about many items.
pub fn with_flag(about_many: &str, flag: Option<impl fmt::Display>) -> String {
    match flag.map(|flag| flag.to_string()) {
        Some(flag) if !about_many.contains(&flag) => {
            format!("{about_many} {REMEDY_START}{flag}{REMEDY_END}")
        }
        _ => about_many.to_owned(),
    }
}

/// A flag to add to a command. If it has a value, then that is a limit, and a higher one does too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SuggestedFlag {
    pub name: &'static str,
    pub value: Option<usize>,
}

impl From<&'static str> for SuggestedFlag {
    fn from(name: &'static str) -> Self {
        Self { name, value: None }
    }
}

impl fmt::Display for SuggestedFlag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.value {
            Some(value) => write!(f, "{} {value}", self.name),
            None => f.write_str(self.name),
        }
    }
}

/// Flags that work together on one command line: each occurs once, with its highest value.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SuggestedFlags(BTreeMap<&'static str, Option<usize>>);

impl SuggestedFlags {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn iter(&self) -> impl Iterator<Item = SuggestedFlag> {
        let flags = self.0.iter();
        flags.map(|(&name, &value)| SuggestedFlag { name, value })
    }
}

impl FromIterator<SuggestedFlag> for SuggestedFlags {
    fn from_iter<I: IntoIterator<Item = SuggestedFlag>>(flags: I) -> Self {
        let mut highest = BTreeMap::new();
        for SuggestedFlag { name, value } in flags {
            let known = highest.entry(name).or_insert(value);
            *known = value.max(*known);
        }
        Self(highest)
    }
}

impl fmt::Display for SuggestedFlags {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let flags: Vec<String> = self.iter().map(|flag| flag.to_string()).collect();
        f.write_str(&flags.join(" "))
    }
}

/// Something about an item that might change the operator's decision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    pub about_one: Sentences,
    pub about_many: Sentences,
    pub kind: WarningKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WarningKind {
    Ordinary,
    /// Only scripts get it.
    Minor,
    /// It is what the change normally does, so a job has no reason to mail it.
    Routine,
    /// It questions the whole command, so a preview begins with it, and doesn't list it.
    Foremost,
    /// The item's order is unknown, and the configuration accepts that for its type.
    AllowedToBeLate,
    /// The operator has accepted a loss. The result repeats that, because it looks like a success.
    AcceptedLoss,
}

impl Warning {
    pub fn new(about_one: impl Into<Sentences>, about_many: impl Into<Sentences>) -> Self {
        Self {
            about_one: about_one.into(),
            about_many: about_many.into(),
            kind: WarningKind::Ordinary,
        }
    }

    /// Keeps the warning off the screen, because it wouldn't change the decision. This never
    /// applies to one about loss, duplication, order, money or a colleague's decision.
    #[must_use]
    pub fn minor(self) -> Self {
        Self {
            kind: WarningKind::Minor,
            ..self
        }
    }

    pub fn reads_like(&self, other: &Self) -> bool {
        self.about_one == other.about_one && self.about_many == other.about_many
    }

    /// Whether a screen lists it with the warnings about its item.
    pub fn is_listed(&self) -> bool {
        !matches!(self.kind, WarningKind::Minor | WarningKind::Foremost)
    }

    /// Creates a warning that reads the same for any number of items.
    pub fn general(text: impl Into<Sentences>) -> Self {
        let sentences: Sentences = text.into();
        Self::new(sentences.clone(), sentences)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limit(value: usize) -> SuggestedFlag {
        SuggestedFlag {
            name: "--limit",
            value: Some(value),
        }
    }

    #[test]
    fn a_flag_is_suggested_once_with_its_highest_value() {
        let flags = SuggestedFlags::from_iter([limit(3), "--force".into(), limit(5), limit(4)]);
        assert_eq!(flags.to_string(), "--force --limit 5");
    }

    #[test]
    fn the_suggested_flag_is_found_in_a_recorded_message() {
        let objection = Objection::unless("--force", ObjectionCode::Held, "It is held. Use care.");
        let message = objection.with_suggestion(Some(limit(3))).explain();

        assert_eq!(find_suggested_flag(&message.to_string()), Some("--limit 3"));
        assert_eq!(find_suggested_flag("It is held."), None);
    }
}
