//! Tells a dry run what the same command would do in the other mode: with `--yes` instead of a
//! prompt, or the reverse.
//!
//! The prompt of a replay includes the messages that only failed during an outage, and asks about
//! those whose order is unknown. Released scripts rely on `--yes` skipping both.

use super::ChangeRun;
use super::preview::{ItemProspect, Preview};
use super::read_preview::ListedItems;
use crate::base::text::counted;
use crate::changes::consent::requirements::MAX_UNATTENDED_ITEMS;
use crate::domain::objection::SuggestedFlags;
use crate::domain::rerun::{ALLOW_UNKNOWN_ORDER, MAX_INCARNATIONS};
use crate::error::Result;
use crate::invocation::{Flag, TypedCommand};
use crate::output::format::NextStep;
use crate::session::context::Context;

impl ChangeRun<'_> {
    pub(super) async fn describe_other_mode(
        &self,
        context: &mut Context<'_>,
        items: &ListedItems<'_>,
        shown: &Preview,
    ) -> Result<()> {
        let is_prompt = self.previews_prompt(context);
        let may_differ = if is_prompt {
            shown.ready_if_confirmed() > 0
        } else {
            !flags_like_prompt(shown, &[MAX_INCARNATIONS, ALLOW_UNKNOWN_ORDER])
                .0
                .is_empty()
        };
        // A runbook's dry run previews a script.
        if !may_differ || !context.console.layout().shows_screen() || context.is_runbook_step() {
            return Ok(());
        }
        let Some(verb) = self.verb.with_prompt(!is_prompt, &context.settings) else {
            if shown.offer.count > 0 && !self.action().refuses_unknown_order() {
                let note = "With --yes, it would include messages of unknown order without asking.";
                context.console.note(note);
            }
            return Ok(());
        };

        let other = self.read_counts(context, items, &*verb, !is_prompt).await?;
        if is_prompt {
            self.describe_unattended(context, shown, &other);
        } else if other.ready_if_confirmed() > shown.ready_if_confirmed() {
            context.console.note(&describe_prompt(&other));
        }
        Ok(())
    }

    fn describe_unattended(&self, context: &mut Context<'_>, prompt: &Preview, script: &Preview) {
        if script.ready_if_confirmed() == prompt.ready_if_confirmed() {
            return;
        }

        let count = |preview: &Preview, prospect| preview.expected_counts().of(prospect);
        let in_order = count(prompt, ItemProspect::Ready);
        let at_risk = prompt.expected_counts().changed() - in_order;
        let about = if prompt.is_estimated() { "about " } else { "" };

        // A limit that was given holds at the prompt too, so a script needs no higher one.
        let typed = TypedCommand::new(&context.argv[1..]).outline();
        let has_limit = typed.is_some_and(|it| it.has(Flag::MaxIncarnations));
        let limit: &[&str] = if has_limit { &[] } else { &[MAX_INCARNATIONS] };

        let (flags, added_count) = flags_like_prompt(script, limit);
        // The flag can also admit messages that have failed again for good.
        let admits_more = prompt.covers_all_members()
            && script.ready_count() + added_count > prompt.ready_count();

        let mut note = match count(script, ItemProspect::Ready) {
            0 => "With --yes alone, it would replay none.".to_owned(),
            count => format!("With --yes alone, it would replay only {about}{count}."),
        };
        if at_risk > 0 && !admits_more {
            let flags = flags_like_prompt(script, &[limit, &[ALLOW_UNKNOWN_ORDER]].concat()).0;
            note += &format!(" With {flags}, it would include the {about}{at_risk} at risk.");
        }
        context.console.note(&note);

        if admits_more {
            context
                .console
                .note("To get a command for the rest, repeat this dry run with --cause transient.");
        } else if in_order > 0 {
            // With an override, those that are ready may be out of order.
            let which = if prompt.overrides_order() {
                format!("{about}{in_order} with the same risks")
            } else if prompt.may_be_reordered {
                format!("the {about}{in_order} that need no override")
            } else if prompt.has_late_types {
                format!("the {about}{in_order} that are in order or may be late")
            } else {
                format!("the {about}{in_order} in order")
            };
            let step = NextStep {
                line: self.format_unattended(context, &flags, prompt.member_count),
                purpose: format!("replay {which}, without a prompt"),
            };
            context.console.suggest([step]);
        }
    }

    /// Repeats the command line as a real run with `--yes` and these flags.
    fn format_unattended(
        &self,
        context: &Context<'_>,
        flags: &SuggestedFlags,
        count: u64,
    ) -> String {
        let mut typed = TypedCommand::new(&context.argv[1..]);
        typed.remove(Flag::DryRun);
        let has_reason = typed.outline().is_some_and(|it| !it.lacks_reason());

        let mut line = self.format_again(typed, &[], flags);
        let has_limit = self.flags.expect.is_some() || self.bulk.max_items.is_some();
        if count > MAX_UNATTENDED_ITEMS && !has_limit {
            line += &format!(" --max-items {count}");
        }
        line + if has_reason {
            " --yes"
        } else {
            " --yes --reason '..'"
        }
    }
}

/// Finds the flags among `names` that would admit more items of a script's preview, and how many.
fn flags_like_prompt(script: &Preview, names: &[&str]) -> (SuggestedFlags, u64) {
    let mut requirements = script.requirements();
    let sets = &mut requirements.ready_with_flags;
    sets.retain(|flags, _| flags.iter().all(|flag| names.contains(&flag.name)));
    requirements.override_flags()
}

fn describe_prompt(prompt: &Preview) -> String {
    let expected = prompt.expected_counts();
    let in_order = expected.of(ItemProspect::Ready);
    let about = if prompt.is_estimated() { "about " } else { "" };
    let messages = counted(expected.changed(), "message", "messages");

    let offer = format!("On a terminal without --yes, you could replay {about}{messages}");
    match expected.changed() - in_order {
        0 => format!("{offer}, including any that failed during an outage."),
        _ if in_order == 0 => format!("{offer} whose order is unknown."),
        at_risk => {
            format!("{offer}. You would have to decide on {at_risk} whose order is unknown.")
        }
    }
}
