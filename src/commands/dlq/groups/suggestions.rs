//! Turns the advice about the groups into commands: first the replay of all transient failures for
//! which it is recommended, and then the steps for the largest group that remains. No command
//! selects a group that isn't shown, except for the hold of all that the headline counts.

use super::ErrorLine;
use crate::base::ids::IdSpace;
use crate::changes::consent::requirements::MAX_UNATTENDED_ITEMS;
use crate::changes::engine::bulk::pace::{MAX_REPLAY_WITHOUT_CANARY, SUGGESTED_CANARY};
use crate::domain::advice::{Hazard, LetterAction, LetterAdvice, LetterSituation, advise};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::judgement::ErrorCause;
use crate::domain::status_filter::StatusFilter;
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{InService, NextStep};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::declined;
use crate::store::service::dead_letters::groups::SignatureGroup;

type Step = (SuggestedCommand, String);

/// The canary for an unknown error. Each of its messages may use up all of its attempts again.
const TRIAL_SIZE: i64 = 5;

/// The members of a group that have one cause, with the advice about them.
struct GroupPart<'a> {
    line: &'a ErrorLine,
    group: &'a SignatureGroup,
    cause: ErrorCause,
    count: i64,
    advice: LetterAdvice,
}

impl GroupPart<'_> {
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
        let mut parts = Vec::new();
        for &(line, group) in self.groups.iter().filter(|(_, it)| it.needs_decision > 0) {
            for (cause, count) in group.causes() {
                let mut situation = LetterSituation {
                    status: DeadLetterStatus::NeedsDecision,
                    cause,
                    activity: line.activity(),
                    hazard: group.error.as_deref().and_then(Hazard::of_error),
                };
                if advise(situation).is_some_and(|advice| advice.recommends_replay())
                    && self.was_declined(context, group).await
                {
                    situation.hazard = Some(Hazard::OrderUnknown);
                }

                parts.extend(advise(situation).map(|advice| GroupPart {
                    line,
                    group,
                    cause,
                    count,
                    advice,
                }));
            }
        }
        parts
    }

    /// Whether a replay would only ask about order again, after someone has already said no.
    async fn was_declined(&self, context: &mut Context<'_>, group: &SignatureGroup) -> bool {
        // Without the audit log, the suggestions are those for a first look.
        let read = async |tx: &mut ReadTx<'_>| {
            Ok(tx.capabilities().operations_readable
                && declined::were_all_declined(tx, group.newest_ids.clone()).await?)
        };
        let result = context.store.read_service(&self.service, read).await;
        result.unwrap_or_default()
    }

    fn list_steps(&self, context: &Context<'_>, parts: &[GroupPart<'_>]) -> Vec<Step> {
        let (transient, others): (Vec<_>, Vec<_>) = parts.iter().partition(|part| {
            part.cause == ErrorCause::Transient && part.advice.recommends_replay()
        });
        // A group that can only wait has no step that would make the list shorter.
        let subject = others
            .iter()
            .min_by_key(|part| (!part.advice.recommends_replay(), !part.advice.allows_hold()));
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
            LetterAction::Replay | LetterAction::Try if self.would_end_holds(&[part]) => {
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
            LetterAction::DecideOnOrder => (
                command!("dlq histogram{to_decide} --by type"),
                "list their types, to ask the receiving teams".to_owned(),
            ),
            // Another attempt by the service would fail too, so the hold prevents it.
            LetterAction::Hold { until }
                if part.cause == ErrorCause::NeedsAFix
                    && part.group.needs_decision < part.group.count
                    && self.table.is_count_exact =>
            {
                let undecided = selection.with(FilterFlag::Status, [StatusFilter::Undecided]);
                (
                    command!("dlq hold{undecided}{limit}"),
                    format!("hold those until {until}, with any that would be retried"),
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

        let purpose = if are_all {
            "replay the transient ones"
        } else {
            "replay the transient ones that are ready"
        };
        let count = parts.iter().map(|part| part.count).sum();
        Some((replay(context, &selection, count), purpose.to_owned()))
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
