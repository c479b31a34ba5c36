//! Turns the advice about the groups into commands: first the replay of all transient failures for
//! which it is recommended, and then the steps for the largest group that remains. No command
//! selects a group that isn't shown, except for the hold of all that the headline counts.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::ErrorLine;
use crate::base::ids::IdSpace;
use crate::changes::consent::requirements::MAX_UNATTENDED_ITEMS;
use crate::changes::engine::bulk::pace::{MAX_REPLAY_WITHOUT_CANARY, SUGGESTED_CANARY};
use crate::changes::engine::declined::MAX_SUGGESTED_IDS;
use crate::changes::verbs::replay::{ReplayPreview, preview_replays};
use crate::domain::advice::{Hazard, LetterAction, LetterAdvice, LetterSituation, advise};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::judgement::ErrorCause;
use crate::domain::status_filter::StatusFilter;
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{InService, NextStep};
use crate::session::context::Context;
use crate::store::service::dead_letters::groups::{MAX_NEWEST_IDS, SignatureGroup};

type Step = (SuggestedCommand, String);

/// The canary for an unknown error. Each of its messages may use up all of its attempts again.
const TRIAL_SIZE: i64 = 5;

/// Says why a command selects more dead letters than need a decision.
const WITH_RETRIED: &str = ", with any that would be retried";

/// The members of a group that have one cause, with the advice about them.
struct GroupPart<'a> {
    line: &'a ErrorLine,
    group: &'a SignatureGroup,
    cause: ErrorCause,
    count: i64,
    advice: LetterAdvice,
}

impl<'a> GroupPart<'a> {
    fn new(
        (line, group): (&'a ErrorLine, &'a SignatureGroup),
        (cause, count): (ErrorCause, i64),
        hazard: Option<Hazard>,
    ) -> Option<Self> {
        let advice = advise(LetterSituation {
            status: DeadLetterStatus::NeedsDecision,
            cause,
            activity: line.activity(),
            hazard: hazard.or_else(|| Hazard::of_error(group.error.as_deref()?)),
        })?;
        Some(Self {
            line,
            group,
            cause,
            count,
            advice,
        })
    }

    fn is_whole_group(&self) -> bool {
        self.count == self.group.count
    }
}

/// Suggests steps for the groups of the first service that has any.
pub(super) struct GroupAdvisor<'a> {
    service: String,
    groups: Vec<(&'a ErrorLine, &'a SignatureGroup)>,
    flags: &'a DeadLetterFilterArgs,
    table: TableExtent,
}

/// How the table relates to the dead letters that its filter matches.
#[derive(Clone, Copy, Default)]
pub(super) struct TableExtent {
    /// Whether it has every group.
    pub has_all_groups: bool,
    /// Whether its groups count exactly the undecided dead letters.
    pub is_count_exact: bool,
    /// How many dead letters its headline counts as needing a decision, if that is exact.
    pub decision_count: Option<i64>,
}

impl<'a> GroupAdvisor<'a> {
    pub fn new(
        rows: &'a [InService<ErrorLine>],
        flags: &'a DeadLetterFilterArgs,
        table: TableExtent,
    ) -> Self {
        let first = rows.iter().find(|line| line.dead_letters.is_some());
        let service = first.map_or("", |line| line.service.as_str());
        let groups: Vec<_> = rows
            .iter()
            .filter(|line| line.service == service)
            .filter_map(|line| Some((&line.row, line.dead_letters.as_ref()?)))
            .collect();

        Self {
            service: service.to_owned(),
            groups,
            flags,
            table,
        }
    }

    pub async fn suggest(mut self, context: &mut Context<'_>) -> Vec<NextStep> {
        // If several services share the dead letters, it is unknown which should change them.
        let mut parts = Vec::new();
        if let [only] = &context.store.services_listed_under(&self.service)[..] {
            self.service.clone_from(only);
            parts = self.advise_on_parts(context).await;
        }

        let samples = self.groups.iter().map(|(_, group)| group.sample_id);
        context.console.abbreviate(IdSpace::DeadLetters, samples);

        self.list_steps(context, &parts)
            .into_iter()
            .map(|(command, purpose)| {
                NextStep::new(&command.for_service(self.service.as_str()), purpose)
            })
            .collect()
    }

    /// Advises on the groups that need a decision, the largest first.
    async fn advise_on_parts(&self, context: &mut Context<'_>) -> Vec<GroupPart<'a>> {
        let parts = self.split_groups(&BTreeMap::new());

        // Otherwise a replay that is always refused would be suggested again and again. A group
        // that is too large to preview probably has some members that are ready.
        let mut letters = Vec::new();
        let would_run = |part: &&GroupPart<'_>| {
            part.advice.recommends_replay()
                || part.advice.has_trial()
                || part.group.is_of_projection
        };
        for part in parts.iter().filter(would_run) {
            let ids = &part.group.newest_ids;
            if letters.len() as i64 + part.group.count <= MAX_NEWEST_IDS as i64 {
                letters.extend(ids.iter().map(|id| (self.service.clone(), *id)));
            } else if part.advice.has_trial() {
                letters.push((self.service.clone(), part.group.sample_id));
            }
        }
        letters.sort_unstable();
        letters.dedup();

        let previews = preview_replays(context, &letters).await;
        self.split_groups(&previews.unwrap_or_default())
    }

    fn split_groups(&self, previews: &BTreeMap<Uuid, ReplayPreview>) -> Vec<GroupPart<'a>> {
        let is_any_ready = previews.values().any(|preview| preview.is_replayable);
        let find_hazard = |id: &Uuid| previews.get(id)?.hazard();
        let follows = |id: &Uuid| previews.get(id).is_some_and(|it| it.follows_dead_letter);

        let mut parts = Vec::new();
        for &(line, group) in self.groups.iter().filter(|(_, it)| it.needs_decision > 0) {
            let ids = &group.newest_ids;
            // Its members may only wait for those of another group in the same replay.
            let hazard = if is_any_ready && ids.iter().all(follows) {
                None
            } else {
                Hazard::of_all(ids.iter().map(find_hazard))
            };
            let newest = &group.sample_id;
            let newest_hazard = find_hazard(newest).filter(|_| !follows(newest));

            for cause in group.causes() {
                let part = |hazard| GroupPart::new((line, group), cause, hazard);
                parts.extend(match part(hazard) {
                    // If the newest has failed again, it has answered what a trial would ask.
                    Some(it) if it.advice.has_trial() => part(hazard.or(newest_hazard)),
                    other => other,
                });
            }
        }
        parts
    }

    fn list_steps(&self, context: &Context<'_>, parts: &[GroupPart<'_>]) -> Vec<Step> {
        let (transient, others): (Vec<_>, Vec<_>) = parts.iter().partition(|part| {
            part.cause == ErrorCause::Transient && part.advice.recommends_replay()
        });
        // Prefer what may still run. A group that can only wait has no step that shortens the list.
        let subject = others.iter().min_by_key(|part| {
            let is_lasting = part.cause != ErrorCause::Transient;
            (
                !part.advice.recommends_replay(),
                !part.advice.allows_hold(),
                is_lasting,
            )
        });
        let Some(subject) = subject.or(transient.first()) else {
            return Vec::from_iter(self.groups.first().map(|(line, it)| show(line, it)));
        };

        let mut steps = Vec::from_iter(self.replay_transient(context, &transient));
        let is_hold_for_all = parts.len() > 1
            && parts
                .iter()
                .all(|part| part.advice.allows_hold() && !part.advice.recommends_replay());
        for &action in &subject.advice.actions {
            steps.extend(match action {
                LetterAction::Replay if subject.cause == ErrorCause::Transient => None,
                LetterAction::Hold { .. } if is_hold_for_all => self.hold_all(context),
                action => self.to_step(context, subject, action),
            });
        }
        steps.push(show(subject.line, subject.group));
        steps
    }

    fn to_step(
        &self,
        context: &Context<'_>,
        part: &GroupPart<'_>,
        action: LetterAction,
    ) -> Option<Step> {
        let selection = self.select(&[part]);
        let limit = max_items(context, part.count);
        // A label has a number only if the table has it too.
        let is_counted = part.is_whole_group() && part.group.needs_decision == part.count;
        let letters = if is_counted {
            part.count.to_string()
        } else {
            "those".to_owned()
        };
        let to_decide = selection
            .clone()
            .with(FilterFlag::Status, [StatusFilter::NEEDS_DECISION]);

        Some(match action {
            LetterAction::Replay | LetterAction::Try | LetterAction::DecideOnOrder
                if self.would_end_holds(&[part]) =>
            {
                return None;
            }
            LetterAction::Try if part.count > 1 => {
                let size = TRIAL_SIZE.min(part.count / 2);
                let replay = command!("replay{selection}{limit} --canary {size}");
                (replay, "try a few first, then the rest".to_owned())
            }
            LetterAction::Try => (command!("replay{selection}"), "try it again".to_owned()),
            LetterAction::Replay => (
                replay(context, &selection, part.count),
                "replay those whose error has passed".to_owned(),
            ),
            LetterAction::DecideOnOrder if context.console.is_interactive() => (
                replay(context, &selection, part.count),
                "see which types may arrive late, and decide".to_owned(),
            ),
            LetterAction::DecideOnOrder | LetterAction::Preview => (
                command!("replay{selection} --dry-run"),
                "see what a replay needs".to_owned(),
            ),
            LetterAction::Rebuild => {
                let ids = part.group.newest_ids.iter().take(MAX_SUGGESTED_IDS);
                let ids = Vec::from_iter(ids.map(Uuid::to_string));
                let purpose = match ids.len() as i64 {
                    count if count < part.group.count => format!("rebuild the streams of {count}"),
                    _ => "rebuild their streams".to_owned(),
                };
                (
                    command!("stream rebuild {} --follow", ids.join(" ")),
                    purpose,
                )
            }
            // Another attempt by the service would fail too, so the hold prevents it.
            LetterAction::Hold { until }
                if part.cause == ErrorCause::NeedsAFix && self.has_retried_members(part.group) =>
            {
                let undecided = selection.with(FilterFlag::Status, [StatusFilter::Undecided]);
                (
                    command!("dlq hold{undecided}{limit}"),
                    format!("hold those until {until}{WITH_RETRIED}"),
                )
            }
            LetterAction::Hold { until } => (
                command!("dlq hold{to_decide}{limit}"),
                format!("hold {letters} until {until}"),
            ),
            LetterAction::GiveUp { condition } => (
                command!("dlq give-up{to_decide}{limit}"),
                format!("give up {letters} if {condition}"),
            ),
            LetterAction::Inspect => show(part.line, part.group),
        })
    }

    /// Its label has no number, because the checks of order may skip some of the dead letters.
    fn replay_transient(&self, context: &Context<'_>, parts: &[&GroupPart<'_>]) -> Option<Step> {
        if parts.is_empty() || self.would_end_holds(parts) {
            return None;
        }

        let with_cause = self.groups.iter().filter(|(_, group)| {
            let mut classes = group.classes.keys();
            classes.any(|class| class.cause == ErrorCause::Transient)
        });
        let are_all = with_cause.count() == parts.len();
        let selection = if are_all && self.table.has_all_groups && parts.len() > 1 {
            let filter = self.flags.to_suggestion();
            filter.led_by(FilterFlag::Cause, [ErrorCause::Transient])
        } else {
            self.select(parts)
        };

        let mut purpose = "replay the transient ones".to_owned();
        if !are_all {
            purpose += " that are ready";
        }
        if parts
            .iter()
            .any(|part| self.has_retried_members(part.group))
        {
            purpose += WITH_RETRIED;
        }
        let count = parts.iter().map(|part| part.count).sum();
        Some((replay(context, &selection, count), purpose))
    }

    fn has_retried_members(&self, group: &SignatureGroup) -> bool {
        self.table.is_count_exact && group.needs_decision < group.count
    }

    /// Whether a replay with the typed filter could end the holds of colleagues.
    fn would_end_holds(&self, parts: &[&GroupPart<'_>]) -> bool {
        let mut groups = parts.iter().map(|part| part.group);
        self.flags.statuses().contains(&StatusFilter::ON_HOLD)
            && groups.any(|group| group.needs_decision < group.count)
    }

    /// Returns `None` if the filter's status may hide some of the dead letters that need a decision.
    fn hold_all(&self, context: &Context<'_>) -> Option<Step> {
        let statuses = self.flags.statuses();
        if !statuses.is_empty() && !statuses.iter().any(|status| status.means_undecided()) {
            return None;
        }
        let (letters, limit) = match self.table.decision_count {
            Some(count) => (format!("all {count}"), max_items(context, count)),
            None => ("all that need a decision".to_owned(), String::new()),
        };

        let flags = self
            .flags
            .to_suggestion()
            .with(FilterFlag::Status, [StatusFilter::NEEDS_DECISION]);
        let purpose = format!("hold {letters} until you know more");
        Some((command!("dlq hold{flags}{limit}"), purpose))
    }

    /// Selects parts that have the same cause.
    fn select(&self, parts: &[&GroupPart<'_>]) -> SuggestedFilter {
        let names = parts.iter().map(|part| part.line.selector());
        let filter = self.flags.to_suggestion().led_by(FilterFlag::Group, names);

        // Giving up all of a mixed group could lose messages that a replay would deliver.
        if parts.iter().any(|part| !part.is_whole_group()) || filter.has(FilterFlag::Cause) {
            return filter.with(FilterFlag::Cause, parts.first().map(|part| part.cause));
        }
        filter
    }
}

fn show(line: &ErrorLine, group: &SignatureGroup) -> Step {
    (
        command!("dlq show {}", group.sample_id),
        format!("look at the newest in group {}", line.selector()),
    )
}

/// A replay with the flags without which it would be refused.
fn replay(context: &Context<'_>, selection: &SuggestedFilter, count: i64) -> SuggestedCommand {
    let limit = max_items(context, count);
    if context.settings.is_production() && count.unsigned_abs() > MAX_REPLAY_WITHOUT_CANARY {
        return command!("replay{selection}{limit} --canary {SUGGESTED_CANARY}");
    }
    command!("replay{selection}{limit}")
}

/// The flag without which a script's change of that many dead letters would be refused.
fn max_items(context: &Context<'_>, count: i64) -> String {
    if context.console.is_interactive() || count.unsigned_abs() <= MAX_UNATTENDED_ITEMS {
        return String::new();
    }
    format!(" --max-items {count}")
}
