//! Asks separately before a change ends other people's holds, parks or promotions.

use std::collections::BTreeMap;

use super::prompt::ask_to_include;
use crate::base::text::counted;
use crate::changes::report::wording::ActionWording;
use crate::domain::change::ChangeAction;
use crate::domain::objection::Objection;
use crate::domain::postponement::INCLUDE_POSTPONED;
use crate::error::Result;
use crate::output::format::{Entry, Screen, Text};
use crate::session::context::Context;

/// The items of a preview that are refused because of other people's stops.
#[derive(Debug, Default)]
pub struct StoppedItems {
    pub count: u64,
    /// How many each decision applies to. An item can have several.
    by_decision: BTreeMap<String, u64>,
}

impl StoppedItems {
    /// Counts an item with these objections, if one of them is a stop.
    pub fn add(&mut self, objections: &[&Objection]) {
        let stops = Vec::from_iter(objections.iter().filter_map(|it| it.stop.as_ref()));
        self.count += u64::from(!stops.is_empty());
        for stop in stops {
            *self
                .by_decision
                .entry(stop.describe_decision())
                .or_default() += 1;
        }
    }

    /// Shows who has stopped them and why, and asks whether to include them.
    pub fn ask(&self, context: &mut Context<'_>, action: ChangeAction) -> Result<bool> {
        context.console.show_before_prompt(&self.draw());
        context.console.prepare_prompt();

        let those = if self.count == 1 { "that one" } else { "those" };
        let change = ActionWording::of(action).title(those);
        let question = format!("{change} anyway?");
        ask_to_include(context, &question, those, vec![INCLUDE_POSTPONED])
    }

    fn draw(&self) -> Screen {
        if self.by_decision.len() == 1
            && let Some(how) = self.by_decision.keys().next()
        {
            let messages = counted(self.count, "message was", "messages were");
            return Screen::with_headline(format!("{messages} {how}."));
        }

        let messages = counted(self.count, "message", "messages");
        let mut screen = Screen::with_headline(format!("Others have stopped {messages}."));
        screen.indented(|list| {
            let decisions = self.by_decision.iter();
            list.entries(decisions.map(|(how, count)| Entry::counted(*count, Text::data(how))));
        });
        screen
    }
}
