//! What a change does to an item. Previews and results show the same effects.
//!
//! Like a warning, an effect has one wording for a single item, with its ids and numbers, and one
//! for many. Summaries count items by the second, so it must not contain a value that differs
//! between items. Both are in the present tense, so that they suit a preview and a result.

use crate::base::sentences::Sentences;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Effect {
    pub kind: EffectKind,
    pub about_one: Sentences,
    /// Empty for a detail.
    pub about_many: Sentences,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EffectKind {
    Risk,
    News,
    /// News that the engine replaces with what has really happened.
    Forecast,
    Detail,
}

impl Effect {
    /// Says where the item goes, or how long it waits.
    pub fn new(about_one: impl Into<Sentences>, about_many: impl Into<Sentences>) -> Self {
        Self {
            kind: EffectKind::News,
            about_one: about_one.into(),
            about_many: about_many.into(),
        }
    }

    /// An effect that is shown with the warnings: followers run without their head, something is
    /// given up or lost, the service will hold a message instead of retrying it, or the change
    /// won't do what its name says.
    pub fn risk(about_one: impl Into<Sentences>, about_many: impl Into<Sentences>) -> Self {
        Self {
            kind: EffectKind::Risk,
            ..Self::new(about_one, about_many)
        }
    }

    /// An effect that summaries omit, such as an id or an earlier state.
    pub fn detail(about_one: impl Into<Sentences>) -> Self {
        Self {
            kind: EffectKind::Detail,
            ..Self::new(about_one, Sentences::default())
        }
    }

    pub fn is_risk(&self) -> bool {
        self.kind == EffectKind::Risk
    }

    /// The effect of making a message due at once.
    pub fn due_now() -> Self {
        Self::new("It becomes due now.", "They become due now.")
    }

    /// The risk of making a message due while nothing can claim it.
    pub fn no_instance() -> Self {
        Self::risk(
            "No instance of the service is running, so it has to wait.",
            "No instance of the service is running, so they have to wait.",
        )
    }
}

/// Collects the sentences that describe a single item.
pub fn describe_one<'e>(effects: impl IntoIterator<Item = &'e Effect>) -> Sentences {
    let effects = effects.into_iter();
    effects.flat_map(|it| it.about_one.iter()).collect()
}
