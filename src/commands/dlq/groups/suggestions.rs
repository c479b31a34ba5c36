//! Suggests next steps after `dlq groups`: first the replay of everything that is safe, and then
//! what to do with the largest group that remains. Once nothing is safe, it suggests one hold for
//! all that the headline counts. It suggests no replay while an error occurs, or of a group that
//! isn't shown.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::ErrorLine;
use super::choice::{
    Head, LastingGroup, Outlook, ReplayReason, ReplaySituation, ReplayStep, Situation, StepKind,
    choose_replay, choose_steps,
};
use crate::base::ids::IdSpace;
use crate::changes::consent::requirements::MAX_UNATTENDED_ITEMS;
use crate::changes::engine::bulk::pace::{MAX_REPLAY_WITHOUT_CANARY, SUGGESTED_CANARY};
use crate::changes::verbs::replay::{ReplayPreview, preview_replays};
use crate::domain::judgement::ErrorCause;
use crate::domain::objection::SuggestedFlags;
use crate::domain::rerun::{ALLOW_UNKNOWN_ORDER, MAX_INCARNATIONS};
use crate::domain::status_filter::StatusFilter;
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{InService, NextStep};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::declined;
use crate::store::service::dead_letters::groups::{MAX_NEWEST_IDS, SignatureGroup};

type Step = (SuggestedCommand, String);
type Replayable<'a> = (&'a ReplayPreview, &'a SuggestedFlags);
type Group<'a> = (&'a ErrorLine, &'a SignatureGroup);

/// The canary for an unknown error. Each of its messages may use up all of its attempts again.
const TRIAL_SIZE: u64 = 5;

/// The dead letters of some groups that one command would replay.
struct ReplayCandidates<'a> {
    reason: ReplayReason,
    groups: Vec<&'a SignatureGroup>,
    selection: SuggestedFilter,
    count: i64,
}

/// What to suggest about some candidates for a replay.
#[derive(Default)]
struct ReplayAdvice {
    step: Option<Step>,
    /// Whether a preview has shown that none of them can be replayed in order.
    is_exhausted: bool,
}

impl ReplayAdvice {
    fn exhausted(command: SuggestedCommand, purpose: impl Into<String>) -> Self {
        Self {
            step: Some((command, purpose.into())),
            is_exhausted: true,
        }
    }

    fn outlook(&self) -> Outlook {
        match self.step {
            None => Outlook::Nothing,
            Some(_) if self.is_exhausted => Outlook::Exhausted,
            Some(_) => Outlook::Promising,
        }
    }
}

/// Suggests steps for the groups of the first service that has any.
pub(super) struct GroupAdvisor<'a> {
    service: String,
    groups: Vec<Group<'a>>,
    flags: &'a DeadLetterFilterArgs,
    table: TableExtent,
}

/// How the table relates to the dead letters that its filter matches.
#[derive(Clone, Copy, Default)]
pub(super) struct TableExtent {
    /// Whether it has every group.
    pub has_all_groups: bool,
    /// Whether a replay matches exactly the dead letters that its groups count.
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
        let lasting = self.groups.iter().find_map(|&(line, group)| {
            let mut causes = group.causes().into_iter();
            let cause = causes.find(|(cause, _)| *cause != ErrorCause::Transient)?;
            (group.needs_decision > 0).then_some((line, group, cause))
        });
        let subject = lasting.map(|(line, group, _)| (line, group));
        let Some((line, group)) = subject.or(self.groups.first().copied()) else {
            return Vec::new();
        };

        context
            .console
            .abbreviate(IdSpace::DeadLetters, [group.sample_id]);
        let show = (
            command!("dlq show {}", group.sample_id),
            format!("look at the newest in group {}", line.selector()),
        );

        let steps = match &context.store.services_listed_under(&self.service)[..] {
            [only] => {
                self.service.clone_from(only);
                self.find_steps(context, lasting, show).await
            }
            // If several services share the dead letters, it is unknown which should change them.
            _ => vec![show],
        };
        steps
            .into_iter()
            .map(|(command, purpose)| {
                NextStep::new(&command.for_service(self.service.as_str()), purpose)
            })
            .collect()
    }

    /// `lasting` is the largest group that needs a decision and isn't only transient.
    async fn find_steps(
        &self,
        context: &mut Context<'_>,
        lasting: Option<(&'a ErrorLine, &'a SignatureGroup, (ErrorCause, i64))>,
        show: Step,
    ) -> Vec<Step> {
        let transient = match self.find_transient() {
            Some(candidates) => self.replay(context, candidates).await,
            None => ReplayAdvice::default(),
        };
        let mut undecided = self.groups.iter().filter(|(_, it)| it.needs_decision > 0);
        let mut situation = Situation {
            transient: transient.outlook(),
            lasting: None,
            undecided_count: undecided.clone().count(),
            is_outage: undecided
                .any(|(line, it)| count_transient(it) > 0 && line.activity().calls_for_waiting()),
        };

        let mut other = ReplayAdvice::default();
        if let Some((line, group, cause)) = lasting {
            let reason = self.find_reason(context, (line, group), cause.0).await;
            if let Some(reason) = reason {
                let candidates = self.select(reason, (line, group), cause);
                other = self.replay(context, candidates).await;
            }
            situation.lasting = Some(LastingGroup {
                cause: cause.0,
                is_occurring: line.activity().calls_for_waiting(),
                reason,
                outlook: other.outlook(),
            });
        }

        let to_step = |kind| match kind {
            StepKind::Transient => transient.step.clone(),
            StepKind::Lasting => other.step.clone(),
            StepKind::Decide => {
                lasting.map(|(line, group, cause)| self.decide(context, line, group, cause))
            }
            StepKind::HoldAll => self.hold_all(context),
            StepKind::Show => Some(show.clone()),
        };
        choose_steps(situation)
            .into_iter()
            .filter_map(to_step)
            .collect()
    }

    /// Finds a reason to replay a group whose cause isn't transient.
    async fn find_reason(
        &self,
        context: &mut Context<'_>,
        (line, group): Group<'_>,
        cause: ErrorCause,
    ) -> Option<ReplayReason> {
        let activity = line.activity();
        if activity.favors_replay(cause) {
            Some(ReplayReason::HasPassed)
        } else if cause == ErrorCause::Unknown && !activity.calls_for_waiting() {
            let newest = self.preview(context, [group.sample_id].into_iter()).await;
            (!newest.as_ref().is_some_and(has_failed_again)).then_some(ReplayReason::Trial)
        } else {
            None
        }
    }

    /// Finds the transient failures, apart from those whose error still occurs.
    fn find_transient(&self) -> Option<ReplayCandidates<'a>> {
        let (failing, transient): (Vec<Group<'_>>, Vec<Group<'_>>) = self
            .groups
            .iter()
            .filter(|(_, group)| group.is_open && count_transient(group) > 0)
            .partition(|(line, _)| line.activity().calls_for_waiting());
        // Somebody has decided about those on hold, and the service retries the others.
        if transient.iter().all(|(_, group)| group.needs_decision == 0) {
            return None;
        }

        let selection = match transient[..] {
            [(line, group)] if count_transient(group) == group.count => self.select_group(line),
            _ => self.select_transient(&transient, !failing.is_empty()),
        };
        let reason = if failing.is_empty() {
            ReplayReason::Transient
        } else {
            ReplayReason::NotFailing
        };
        let groups = Vec::from_iter(transient.iter().map(|(_, group)| *group));
        Some(ReplayCandidates {
            reason,
            count: groups.iter().copied().map(count_transient).sum(),
            groups,
            selection,
        })
    }

    /// Selects the transient members of these groups. The cause alone does that, unless other
    /// groups, shown or not, may have it too.
    fn select_transient(&self, groups: &[Group<'_>], has_others: bool) -> SuggestedFilter {
        let filter = self.flags.to_suggestion();
        if self.table.has_all_groups && !has_others {
            return filter.led_by(FilterFlag::Cause, [ErrorCause::Transient]);
        }

        let names = groups.iter().map(|(line, _)| line.selector());
        let filter = filter.led_by(FilterFlag::Group, names);
        let is_mixed = |(_, group): &Group<'_>| count_transient(group) < group.count;
        if groups.iter().any(is_mixed) || filter.has(FilterFlag::Cause) {
            return filter.with(FilterFlag::Cause, [ErrorCause::Transient]);
        }
        filter
    }

    /// Selects the members of one group that have this cause.
    fn select(
        &self,
        reason: ReplayReason,
        (line, group): Group<'a>,
        (cause, count): (ErrorCause, i64),
    ) -> ReplayCandidates<'a> {
        let mut selection = self.select_group(line);
        if count < group.count {
            selection = selection.with(FilterFlag::Cause, [cause]);
        }
        ReplayCandidates {
            reason,
            groups: vec![group],
            selection,
            count,
        }
    }

    /// Suggests replaying the candidates or, if none of them is safe, finding out why.
    async fn replay(
        &self,
        context: &mut Context<'_>,
        candidates: ReplayCandidates<'_>,
    ) -> ReplayAdvice {
        let ReplayCandidates {
            reason,
            groups,
            selection,
            count,
        } = candidates;
        // With such a status, the replay would also end the holds of colleagues.
        if self.flags.statuses().contains(&StatusFilter::ON_HOLD)
            && groups.iter().any(|it| it.needs_decision < it.count)
        {
            return ReplayAdvice::default();
        }

        let ids = groups.iter().flat_map(|group| &group.newest_ids).copied();
        let Some(previews) = self.preview(context, ids.take(MAX_NEWEST_IDS)).await else {
            return ReplayAdvice::default();
        };
        let member_count: i64 = groups.iter().map(|group| group.count).sum();

        let limits = self.limits(context, reason, count);
        // A prompt asks about the messages whose order is unknown.
        let asked = context
            .console
            .is_interactive()
            .then_some(ALLOW_UNKNOWN_ORDER);
        let safe = needing_at_most(&previews, asked.as_slice());
        let at_risk = needing_at_most(&previews, reason.acceptable_flags());
        let situation = ReplaySituation {
            reason,
            best_head: find_best_head(&safe, &at_risk),
            is_sample: member_count.unsigned_abs() > MAX_NEWEST_IDS as u64,
            was_declined: was_declined(context, &self.service, &previews).await,
        };

        match choose_replay(situation) {
            ReplayStep::ListTypes => {
                let flags = match self.flags.statuses() {
                    [] => selection.with(FilterFlag::Status, [StatusFilter::NEEDS_DECISION]),
                    _ => selection,
                };
                let histogram = command!("dlq histogram{flags} --by type");
                ReplayAdvice::exhausted(histogram, "list their types, to ask the receiving teams")
            }
            ReplayStep::AcceptRisks => {
                let overrides = all_flags(&at_risk).as_suffix();
                let purpose = format!("{}, unless their order matters", reason.purpose(false));
                ReplayAdvice::exhausted(command!("replay{selection}{overrides}{limits}"), purpose)
            }
            ReplayStep::ExplainSkips => {
                let preview = command!("replay{selection} --dry-run");
                ReplayAdvice::exhausted(preview, "see why a replay would skip them")
            }
            ReplayStep::AskAboutOrder => {
                let replay = command!("replay{selection}{limits}");
                ReplayAdvice::exhausted(replay, "see which types may arrive late, and decide")
            }
            ReplayStep::Replay => {
                let purpose = reason.purpose(count == 1 && self.table.is_count_exact);
                ReplayAdvice {
                    step: Some((command!("replay{selection}{limits}"), purpose.to_owned())),
                    is_exhausted: false,
                }
            }
        }
    }

    /// The guide's advice for whatever can't be replayed in order. Returns `None` if the filter's
    /// status may hide some of the dead letters that need a decision.
    fn hold_all(&self, context: &Context<'_>) -> Option<Step> {
        let statuses = self.flags.statuses();
        if !statuses.is_empty() && !statuses.iter().any(|status| status.means_undecided()) {
            return None;
        }
        let letters = match self.table.decision_count {
            Some(1) => "it".to_owned(),
            Some(count) => format!("all {count}"),
            None => "all that need a decision".to_owned(),
        };

        let flags = self
            .flags
            .to_suggestion()
            .with(FilterFlag::Status, [StatusFilter::NEEDS_DECISION]);
        let purpose = format!("hold {letters} until you know more");
        let limit = self.table.decision_count.map(|it| max_items(context, it));
        let limit = limit.unwrap_or_default();
        Some((command!("dlq hold{flags}{limit}"), purpose))
    }

    /// The canary of a trial, and the flags without which the replay would be refused.
    fn limits(&self, context: &Context<'_>, reason: ReplayReason, listed_count: i64) -> String {
        let count = listed_count.unsigned_abs();
        let mut flags = max_items(context, listed_count);
        if reason == ReplayReason::Trial && listed_count > 1 {
            let size = TRIAL_SIZE.min(listed_count.unsigned_abs() / 2);
            flags += &format!(" --canary {size}");
        } else if context.settings.is_production() && count > MAX_REPLAY_WITHOUT_CANARY {
            flags += &format!(" --canary {SUGGESTED_CANARY}");
        }
        flags
    }

    /// Returns `None` if a replay can't be previewed, because then it probably can't be made.
    async fn preview(
        &self,
        context: &mut Context<'_>,
        ids: impl Iterator<Item = Uuid>,
    ) -> Option<BTreeMap<Uuid, ReplayPreview>> {
        let letters: Vec<_> = ids.map(|id| (self.service.clone(), id)).collect();
        let previews = preview_replays(context, &letters).await;
        previews.ok().filter(|previews| !previews.is_empty())
    }

    /// The command that holds or gives up the members of a group that have a lasting cause.
    fn decide(
        &self,
        context: &Context<'_>,
        line: &ErrorLine,
        group: &SignatureGroup,
        (cause, count): (ErrorCause, i64),
    ) -> Step {
        let mut selection = self.select_group(line);
        // Giving up all of a mixed group could lose messages that a replay would deliver.
        if count < group.count || selection.has(FilterFlag::Cause) {
            selection = selection.with(FilterFlag::Cause, [cause]);
        }
        // Another attempt by the service would fail too, so a hold until the fix prevents it.
        let is_retried = group.needs_decision < group.count && self.table.is_count_exact;
        let status = if cause == ErrorCause::NeedsAFix && is_retried {
            StatusFilter::Undecided
        } else {
            StatusFilter::NEEDS_DECISION
        };
        let selection = selection.with(FilterFlag::Status, [status]);

        let is_counted = status == StatusFilter::Undecided && self.shows_count(group);
        let is_whole = is_counted || group.needs_decision == group.count;
        let letters = if is_whole && self.shows_causes(group) {
            count.to_string()
        } else {
            "those".to_owned()
        };
        let limit = max_items(context, count);
        let hold = command!("dlq hold{selection}{limit}");
        match cause {
            ErrorCause::Rejected => (
                command!("dlq give-up{selection}{limit}"),
                format!("give up {letters} if the rejection is final"),
            ),
            // In a mixed group, the retries may be those of the other members.
            ErrorCause::NeedsAFix if is_retried && count == group.count => (
                hold,
                format!("hold {letters} until the fix, and stop their retries"),
            ),
            ErrorCause::NeedsAFix => (hold, format!("hold {letters} until the fix")),
            _ => (hold, format!("hold {letters} while you find out")),
        }
    }

    /// Whether the table has the exact number of dead letters that `--group` selects. A narrow one
    /// counts only those that need a decision.
    fn shows_count(&self, group: &SignatureGroup) -> bool {
        let shows_totals = self
            .groups
            .iter()
            .all(|(line, _)| line.style.shows_totals());
        self.table.is_count_exact && (shows_totals || group.needs_decision == group.count)
    }

    /// Whether the screen says how many of a group have each cause. Its warning about mixed groups
    /// does that only for the first.
    fn shows_causes(&self, group: &SignatureGroup) -> bool {
        let is_mixed = |group: &SignatureGroup| group.causes().len() > 1;
        let first_mixed = self.groups.iter().find(|(_, it)| is_mixed(it));
        !is_mixed(group) || first_mixed.is_some_and(|(_, first)| first.sample_id == group.sample_id)
    }

    fn select_group(&self, line: &ErrorLine) -> SuggestedFilter {
        self.flags
            .to_suggestion()
            .led_by(FilterFlag::Group, [line.selector()])
    }
}

/// The flag without which a script's change of that many dead letters would be refused.
fn max_items(context: &Context<'_>, count: i64) -> String {
    if context.console.is_interactive() || count.unsigned_abs() <= MAX_UNATTENDED_ITEMS {
        return String::new();
    }
    format!(" --max-items {count}")
}

/// Whether a replay would only ask about order again, after someone has already said no.
async fn was_declined(
    context: &mut Context<'_>,
    service: &str,
    previews: &BTreeMap<Uuid, ReplayPreview>,
) -> bool {
    let needs_no_answer = |preview: &ReplayPreview| {
        let flags = preview.flags_in_bulk.as_ref();
        !preview.follows_dead_letter
            && !preview.is_redundant
            && flags.is_some_and(|flags| flags.is_at_most(MAX_INCARNATIONS))
    };
    if previews.values().any(needs_no_answer) {
        return false;
    }

    // Without the audit log, the suggestions are those for a first look.
    let read = async |tx: &mut ReadTx<'_>| {
        Ok(tx.capabilities().operations_readable
            && declined::was_any_declined(tx, previews.keys().copied().collect()).await?)
    };
    let result = context.store.read_service(service, read).await;
    result.unwrap_or_default()
}

/// The dead letters that a replay would run if it had these overrides, with the flags they need.
fn needing_at_most<'o>(
    previews: &'o BTreeMap<Uuid, ReplayPreview>,
    overrides: &[&str],
) -> Vec<Replayable<'o>> {
    let is_allowed =
        |flags: &SuggestedFlags| flags.iter().all(|flag| overrides.contains(&flag.name));
    previews
        .values()
        .filter_map(|preview| Some((preview, preview.flags_in_bulk.as_ref()?)))
        .filter(|(preview, flags)| !preview.is_redundant && is_allowed(flags))
        .collect()
}

fn find_best_head(safe: &[Replayable<'_>], at_risk: &[Replayable<'_>]) -> Option<Head> {
    let is_head = |(preview, _): &Replayable<'_>| !preview.follows_dead_letter;
    if safe.iter().any(|it| is_head(it) && it.1.is_empty()) {
        Some(Head::Ready)
    } else if safe.iter().any(is_head) {
        Some(Head::NeedsAnswer)
    } else {
        at_risk.iter().any(is_head).then_some(Head::AtRisk)
    }
}

/// Whether a message has been requeued and has failed again, which answers what a trial would ask.
fn has_failed_again(previews: &BTreeMap<Uuid, ReplayPreview>) -> bool {
    let flags = previews
        .values()
        .filter_map(|preview| preview.flags_in_bulk.as_ref());
    flags
        .flat_map(SuggestedFlags::iter)
        .any(|flag| flag.name == MAX_INCARNATIONS)
}

fn all_flags(letters: &[Replayable<'_>]) -> SuggestedFlags {
    letters.iter().flat_map(|(_, flags)| flags.iter()).collect()
}

fn count_transient(group: &SignatureGroup) -> i64 {
    let classes = group.classes.iter();
    let transient = classes.filter(|(class, _)| class.cause == ErrorCause::Transient);
    transient.map(|(_, count)| count).sum()
}
