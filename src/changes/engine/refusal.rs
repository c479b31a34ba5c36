//! Ends a change that was refused altogether with a command that would work.
//!
//! The command comes from a preview, so it has every flag that the items need. If it accepts a
//! risk, a read-only command comes before it, because people follow the first suggestion.

use uuid::Uuid;

use super::ChangeRun;
use super::declined::MAX_SUGGESTED_IDS;
use super::read_preview::ListedItems;
use crate::base::ids::IdSpace;
use crate::changes::verbs::replay;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::objection::SuggestedFlags;
use crate::domain::postponement::{ChangeEffect, INCLUDE_POSTPONED};
use crate::domain::rerun::MAX_INCARNATIONS;
use crate::error::Result;
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{command, program_name};
use crate::invocation::{Flag, TypedCommand};
use crate::output::format::NextStep;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{self, SparedPostponements};
use crate::store::service::dead_letters;

/// A larger change gets no suggestion, because previewing it again would take too long.
const MAX_PREVIEWED_ITEMS: u64 = 500;

impl ChangeRun<'_> {
    pub(super) async fn suggest_after_refusal(&self, context: &mut Context<'_>) {
        let is_read_by_person = context.console.layout().shows_screen()
            && !context.globals.output.quiet
            && context.console.host().is_none()
            && !context.is_runbook_step();
        if !is_read_by_person {
            return;
        }

        // The refusal has been reported, and a missing suggestion must not change its exit code.
        if let Ok(steps) = self.find_next_steps(context).await {
            context.console.suggest(steps);
        }
    }

    async fn find_next_steps(&self, context: &mut Context<'_>) -> Result<Vec<NextStep>> {
        let items = self.list_items(context).await?;
        if items.count() > MAX_PREVIEWED_ITEMS {
            return Ok(Vec::new());
        }
        let will_prompt = self.previews_prompt(context);
        let preview = self
            .read_counts(context, &items, self.verb, will_prompt)
            .await?;

        // A replay that names a dead letter's id lifts its hold.
        let targets = preview.items.iter().filter_map(|item| item.target.as_ref());
        let letter_ids = Vec::from_iter(targets.filter_map(|target| target.dead_letter_id));
        if self.action() == ChangeAction::Replay
            && let Some(show) = show_first_hold(context, &letter_ids).await?
        {
            return Ok(vec![show]);
        }

        let row_ids = preview
            .items
            .iter()
            .filter_map(|item| item.target.as_ref()?.row());
        let row_ids = Vec::from_iter(row_ids.filter(|row| row.table.is_some()).map(|row| row.id));
        if let Some(explain) = explain_first_park(context, &row_ids).await? {
            return Ok(vec![explain]);
        }

        let overtaking = preview.items.iter().find_map(find_overtaken_letter);
        if let Some((target, earlier)) = overtaking {
            if let Some(show) = show_first_hold(context, &[earlier]).await? {
                return Ok(vec![show]);
            }
            return match (self.action(), self.named_ids) {
                (ChangeAction::Replay, Some(ids)) => {
                    self.replay_with_earlier(context, ids, &letter_ids, target)
                        .await
                }
                _ => Ok(Vec::from_iter(preview_stream(target))),
            };
        }

        let (flags, count) = preview.requirements().override_flags();
        let has_flag = |item: &&ItemOutcome| item.objections.iter().any(|it| it.flag.is_some());
        let first = preview.items.iter().find(has_flag);
        let Some(target) = first.and_then(|item| item.target.as_ref()) else {
            return Ok(Vec::new());
        };
        if count == 0 || !preview.covers_all_members() {
            return Ok(Vec::new());
        }

        let look = NextStep::new(
            &match target.dead_letter_id {
                Some(id) => command!("dlq show {id}"),
                None => command!("message show {}", target.message_id),
            },
            "check the message before overriding",
        );
        // On a filter, this flag would also select whatever else is postponed.
        if flags.contains(INCLUDE_POSTPONED) && self.named_ids.is_none() {
            return Ok(vec![look]);
        }
        let purpose = "repeat the change".to_owned();
        Ok(self.steps_with_flags(context, &[], &flags, look, purpose))
    }

    /// Suggests replaying the named dead letters together with the earlier ones of their streams.
    async fn replay_with_earlier(
        &self,
        context: &mut Context<'_>,
        named_ids: &[Uuid],
        letter_ids: &[Uuid],
        overtaking: &ItemTarget,
    ) -> Result<Vec<NextStep>> {
        let find = async |tx: &mut ReadTx<'_>| replay::find_earlier_letters(tx, letter_ids).await;
        let earlier = context.store.read(find).await?;
        if earlier.is_empty() || earlier.len() + named_ids.len() > MAX_SUGGESTED_IDS {
            return Ok(Vec::from_iter(preview_stream(overtaking)));
        }

        context
            .console
            .abbreviate(IdSpace::DeadLetters, earlier.iter().copied());
        if let Some(show) = show_first_hold(context, &earlier).await? {
            return Ok(vec![show]);
        }

        // A new verb keeps this preview out of what the refused one has collected.
        let verb = replay::from_plan(&self.verb.parameters(), &context.settings)?;
        let all_ids = [&earlier, named_ids].concat();
        let will_prompt = self.previews_prompt(context);
        let preview = self
            .read_counts(context, &ListedItems::Named(&all_ids), &verb, will_prompt)
            .await?;
        let requirements = preview.requirements();

        let has_no_flag = |id: &&Uuid| requirements.flags_by_letter.get(id) == Some(&None);
        if let Some(id) = earlier.iter().find(has_no_flag) {
            let show = command!("dlq show {id}");
            return Ok(vec![NextStep::new(
                &show,
                "see why an earlier one can't be replayed",
            )]);
        }

        // With the flags, the dry run shows the warnings about the earlier ones too.
        let flags = requirements.override_flags().0;
        let ids = Vec::from_iter(all_ids.iter().map(Uuid::to_string)).join(" ");
        let look = NextStep::new(
            &command!("replay {ids}{} --dry-run", flags.as_suffix()),
            "preview a replay of them together",
        );
        let purpose = match earlier.len() {
            1 => "include the earlier dead letter".to_owned(),
            count => format!("include the {count} earlier dead letters"),
        };
        Ok(self.steps_with_flags(context, &earlier, &flags, look, purpose))
    }

    /// Repeats the command with more ids and flags. `look` comes first if a flag accepts a risk, or
    /// if nothing else would show the added items before they are changed.
    fn steps_with_flags(
        &self,
        context: &Context<'_>,
        added_ids: &[Uuid],
        flags: &SuggestedFlags,
        look: NextStep,
        purpose: String,
    ) -> Vec<NextStep> {
        let mut typed = TypedCommand::new(&context.argv[1..]);
        if !added_ids.is_empty() {
            typed.remove(Flag::Expect);
            typed.remove(Flag::MaxItems);
        }
        let has_many_ids = self
            .named_ids
            .is_none_or(|ids| ids.len() > MAX_SUGGESTED_IDS);
        if has_many_ids && context.argv.iter().any(|word| word == "-") {
            return vec![look];
        }

        let line = self.format_again(typed, added_ids, flags);
        if !flags.is_at_most(MAX_INCARNATIONS) {
            let purpose = format!("{purpose}, despite the risks");
            vec![look, NextStep { line, purpose }]
        } else if self.flags.yes && !added_ids.is_empty() {
            vec![look, NextStep { line, purpose }]
        } else {
            vec![NextStep { line, purpose }]
        }
    }

    /// Formats a command line of this change with more ids and flags.
    fn format_again(
        &self,
        mut typed: TypedCommand,
        added_ids: &[Uuid],
        flags: &SuggestedFlags,
    ) -> String {
        if flags.contains(MAX_INCARNATIONS) {
            typed.remove(Flag::MaxIncarnations);
        }
        let mut words = typed.into_words();
        let operands_start = words.iter().position(|word| word == "--");
        let trailing_words = words.split_off(operands_start.unwrap_or(words.len()));

        let is_item = |word: &String| word == "-" || self.complete_id(word).is_some();
        let items_start = words.iter().position(is_item).unwrap_or(words.len());
        words.splice(
            items_start..items_start,
            added_ids.iter().map(Uuid::to_string),
        );

        let format_word = |word: &String| match self.named_ids {
            // Standard input has been read, so a few ids take its place.
            Some(ids) if word == "-" && ids.len() <= MAX_SUGGESTED_IDS => {
                Vec::from_iter(ids.iter().map(Uuid::to_string)).join(" ")
            }
            // `--yes` accepts only whole ids.
            _ => quote_argument(&self.complete_id(word).unwrap_or_else(|| word.clone())),
        };
        let mut parts = vec![program_name().to_owned()];
        parts.extend(words.iter().map(format_word));
        parts.extend(flags.iter().map(|flag| flag.to_string()));
        parts.extend(trailing_words.iter().map(format_word));
        parts.join(" ")
    }
}

/// Suggests reading the first of these dead letters that someone holds, if there is one.
async fn show_first_hold(context: &mut Context<'_>, ids: &[Uuid]) -> Result<Option<NextStep>> {
    let read = async |tx: &mut ReadTx<'_>| dead_letters::resolve_ids(tx, ids).await;
    let letters = context.store.read(read).await?;

    let mut letters = letters.values().flat_map(|matches| &matches.resolved);
    let held = letters.find(|found| found.letter.status == DeadLetterStatus::OnHold);
    Ok(held.map(|found| {
        let show = command!("dlq show {}", found.letter.dead_letter_id);
        NextStep::new(&show, "see why this one is on hold")
    }))
}

/// Suggests reading about the first of these messages that a colleague has parked, if there is one.
async fn explain_first_park(context: &mut Context<'_>, ids: &[Uuid]) -> Result<Option<NextStep>> {
    let spared = SparedPostponements {
        effect: Some(ChangeEffect::Override),
        operator: context.operator()?,
        spares_own: false,
    };
    let read = async |tx: &mut ReadTx<'_>| bulk::find_spared(tx, ids, &spared).await;
    let parks = context.store.read(read).await?;

    Ok(parks.into_iter().find_map(|(id, park)| {
        let purpose = format!("see why {} has {} it", park.actor?, park.kind.participle());
        Some(NextStep::new(&command!("stream blocked {id}"), purpose))
    }))
}

/// Returns the item's row, and the dead letter outside the change that it would overtake.
fn find_overtaken_letter(item: &ItemOutcome) -> Option<(&ItemTarget, Uuid)> {
    let mut objections = item.objections.iter().filter(|it| !it.is_consequence());
    let earlier = objections.find_map(|objection| objection.lapses_with)?;
    Some((item.target.as_ref()?, earlier))
}

fn preview_stream(target: &ItemTarget) -> Option<NextStep> {
    // The earlier dead letter may be a promoted one, which a filter has to name.
    let stream = target.stream_id?;
    let replay =
        command!("replay --stream {stream} --status undecided --status promoted --dry-run");
    Some(NextStep::new(
        &replay,
        "preview a replay of the whole stream",
    ))
}
