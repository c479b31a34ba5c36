//! Suggests next steps after `dlq groups`: first the replay of everything that is safe, and then
//! what to do with the largest group that remains. It suggests no replay while an error occurs.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::ErrorLine;
use crate::base::ids::IdSpace;
use crate::changes::consent::requirements::MAX_UNATTENDED_ITEMS;
use crate::changes::engine::bulk::pace::{MAX_REPLAY_WITHOUT_CANARY, SUGGESTED_CANARY};
use crate::changes::verbs::replay::{ReplayPreview, harmless_flag, preview_replays};
use crate::domain::judgement::ErrorCause;
use crate::domain::objection::SuggestedFlags;
use crate::domain::rerun::{ALLOW_UNKNOWN_ORDER, MAX_INCARNATIONS};
use crate::domain::status_filter::StatusFilter;
use crate::flags::filters::DeadLetterFilterArgs;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{InService, NextStep};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::declined;
use crate::store::service::dead_letters::groups::{MAX_NEWEST_IDS, SignatureGroup};

type Step = (SuggestedCommand, String);
type Group<'a> = (&'a ErrorLine, &'a SignatureGroup);

/// The canary for an unknown error. Each of its messages may use up all of its attempts again.
const TRIAL_SIZE: u64 = 5;

/// Why a replay is suggested.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReplayReason {
    Transient,
    /// It is transient, and unlike others it no longer occurs.
    NotFailing,
    HasPassed,
    /// Nothing else can show whether an unknown error has passed.
    Trial,
}

impl ReplayReason {
    /// `count` is `None` if it isn't known exactly.
    fn purpose(self, count: Option<i64>) -> String {
        match (self, count) {
            (Self::Transient, Some(1)) => "replay the transient one".to_owned(),
            (Self::Transient, Some(count)) => format!("replay the {count} transient ones"),
            (Self::Transient, None) => "replay the transient ones".to_owned(),
            (Self::NotFailing, _) => "replay this transient group".to_owned(),
            (Self::HasPassed, _) => "replay those whose error has passed".to_owned(),
            (Self::Trial, Some(1)) => "try it again".to_owned(),
            (Self::Trial, _) => "try a few first, then the rest".to_owned(),
        }
    }
}

/// The dead letters of some groups that one command would replay.
struct ReplayCandidates<'a> {
    reason: ReplayReason,
    groups: Vec<&'a SignatureGroup>,
    selection: String,
    count: i64,
}

/// Suggests steps for the groups of the first service that has any.
pub(super) struct GroupAdvisor<'a> {
    service: String,
    groups: Vec<Group<'a>>,
    flags: &'a DeadLetterFilterArgs,
    /// Whether a replay matches exactly the dead letters that the groups count.
    is_count_exact: bool,
    /// The number of dead letters in the groups beyond the limit.
    unlisted_count: i64,
}

impl<'a> GroupAdvisor<'a> {
    pub fn new(
        rows: &'a [InService<ErrorLine>],
        flags: &'a DeadLetterFilterArgs,
        is_count_exact: bool,
        unlisted_count: i64,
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
            is_count_exact,
            unlisted_count,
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

        // If several services share the dead letters, it is unknown which one should replay them.
        if let [only] = &context.store.services_listed_under(&self.service)[..] {
            self.service.clone_from(only);
        }

        context
            .console
            .abbreviate(IdSpace::DeadLetters, [group.sample_id]);
        let show = vec![(
            command!("dlq show {}", group.sample_id),
            format!("look at the newest in group {}", line.selector()),
        )];

        let replay = match self.find_transient() {
            Some(candidates) => self.replay(context, candidates).await,
            None => Vec::new(),
        };
        let steps = match lasting {
            None => [replay, show, Vec::new()],
            Some((line, group, cause)) if line.activity().favors_replay(cause.0) => {
                let candidates = self.select(ReplayReason::HasPassed, (line, group), cause);
                [replay, self.replay(context, candidates).await, show]
            }
            Some((line, _, (ErrorCause::Unknown, _))) if line.activity().calls_for_waiting() => {
                [replay, show, Vec::new()]
            }
            // Nobody can decide about the next two without reading the error.
            Some((line, group, cause @ (ErrorCause::Unknown, _))) => {
                let candidates = self.select(ReplayReason::Trial, (line, group), cause);
                let trial = self.replay(context, candidates).await;
                let newest = self.preview(context, [group.sample_id].into_iter()).await;
                let harmless = harmless_flag(context.console.is_interactive());
                if newest.as_ref().is_some_and(has_failed_again) {
                    [replay, show, vec![self.decide(line, group, cause)]]
                } else if replay.is_empty()
                    && newest.is_some_and(|newest| needing_at_most(&newest, &[harmless]).is_empty())
                {
                    [show, trial, vec![self.decide(line, group, cause)]]
                } else {
                    [replay, show, trial]
                }
            }
            Some((line, group, cause @ (ErrorCause::CheckFirst, _))) => {
                [replay, show, vec![self.decide(line, group, cause)]]
            }
            Some((line, group, cause)) => [replay, vec![self.decide(line, group, cause)], show],
        };

        steps
            .into_iter()
            .flatten()
            .map(|(command, purpose)| {
                NextStep::new(&command.for_service(self.service.as_str()), purpose)
            })
            .collect()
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

        // The cause would select the failing groups too, so this takes only the largest other one.
        if !failing.is_empty() {
            let &(line, group) = transient.first()?;
            let cause = (ErrorCause::Transient, count_transient(group));
            return Some(self.select(ReplayReason::NotFailing, (line, group), cause));
        }

        let selection = match transient[..] {
            [(line, group)] if count_transient(group) == group.count => self.select_group(line),
            _ => format!("--cause transient{}", self.flags.format_flags(&["--cause"])),
        };
        let groups = Vec::from_iter(transient.iter().map(|(_, group)| *group));
        Some(ReplayCandidates {
            reason: ReplayReason::Transient,
            count: groups.iter().copied().map(count_transient).sum(),
            groups,
            selection,
        })
    }

    /// Selects the members of one group that have this cause.
    fn select(
        &self,
        reason: ReplayReason,
        (line, group): Group<'a>,
        (cause, count): (ErrorCause, i64),
    ) -> ReplayCandidates<'a> {
        let selection = if count < group.count {
            let other_flags = self
                .flags
                .format_flags(&["--group", "--signature", "--cause"]);
            format!("--group {}{other_flags} --cause {cause}", line.selector())
        } else {
            self.select_group(line)
        };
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
    ) -> Vec<Step> {
        let ReplayCandidates {
            reason,
            groups,
            selection,
            count,
        } = candidates;
        let ids = groups.iter().flat_map(|group| &group.newest_ids).copied();
        let Some(previews) = self.preview(context, ids.take(MAX_NEWEST_IDS)).await else {
            return Vec::new();
        };
        let member_count: i64 = groups.iter().map(|group| group.count).sum();
        let is_sample = member_count.unsigned_abs() > MAX_NEWEST_IDS as u64;

        let will_prompt = context.console.is_interactive();
        let limits = self.limits(context, reason, count);
        let safe = needing_at_most(&previews, &[harmless_flag(will_prompt)]);

        if was_declined(context, &self.service, &previews).await {
            let flags = format!(" {selection}{}", self.select_undecided(&previews));
            let histogram = command!("dlq histogram{flags} --by type");
            let ask = "list their types, to ask the receiving teams".to_owned();
            return vec![self.hold_for_order(&selection, &previews), (histogram, ask)];
        }

        if !is_sample && safe.iter().all(|(preview, _)| preview.follows_dead_letter) {
            // A message that has failed again has had its trial.
            let acceptable: &[&str] = match reason {
                ReplayReason::Trial => &[ALLOW_UNKNOWN_ORDER],
                _ => &[MAX_INCARNATIONS, ALLOW_UNKNOWN_ORDER],
            };
            let at_risk = needing_at_most(&previews, acceptable);
            if at_risk
                .iter()
                .any(|(preview, _)| !preview.follows_dead_letter)
            {
                let overrides = all_flags(&at_risk).as_suffix();
                let purpose = format!("{}, unless their order matters", reason.purpose(None));
                return vec![(command!("replay {selection}{overrides}{limits}"), purpose)];
            }

            let purpose = "see why a replay would skip them".to_owned();
            return vec![(command!("replay {selection} --dry-run"), purpose)];
        }

        let are_all_in_doubt = safe
            .iter()
            .all(|(preview, flags)| !flags.is_empty() || preview.follows_dead_letter);
        let is_transient = matches!(reason, ReplayReason::Transient | ReplayReason::NotFailing);
        if is_transient && will_prompt && !is_sample && are_all_in_doubt {
            let replay = "see which types may arrive late, and decide".to_owned();
            let replay = (command!("replay {selection}{limits}"), replay);
            return vec![self.hold_for_order(&selection, &previews), replay];
        }

        let purpose = reason.purpose(self.is_count_exact.then_some(count));
        let flags = if will_prompt {
            limits
        } else {
            all_flags(&safe).as_suffix() + &limits
        };
        vec![(command!("replay {selection}{flags}"), purpose)]
    }

    /// The guide's advice for someone who is in doubt about order.
    fn hold_for_order(&self, selection: &str, previews: &BTreeMap<Uuid, ReplayPreview>) -> Step {
        let hold = command!("dlq hold {selection}{}", self.select_undecided(previews));
        (
            hold,
            "hold them until you know whether their order matters".to_owned(),
        )
    }

    fn select_undecided(&self, previews: &BTreeMap<Uuid, ReplayPreview>) -> String {
        if self.flags.conditions_by_flag().contains_key("status") {
            String::new()
        } else if previews.values().any(|preview| preview.is_redundant) {
            // A replay may have handed those to the service, and a hold would cancel that.
            self.select_decisions()
        } else {
            " --status undecided".to_owned()
        }
    }

    /// The canary of a trial, and the flags without which the replay would be refused.
    fn limits(&self, context: &Context<'_>, reason: ReplayReason, listed_count: i64) -> String {
        let count = (listed_count + self.unlisted_count).unsigned_abs();
        let mut flags = String::new();
        if !context.console.is_interactive() && count > MAX_UNATTENDED_ITEMS {
            flags += &format!(" --max-items {count}");
        }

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
        line: &ErrorLine,
        group: &SignatureGroup,
        (cause, count): (ErrorCause, i64),
    ) -> Step {
        if cause == ErrorCause::NeedsAFix
            && let Some(step) = self.hold_all_needing_fix()
        {
            return step;
        }

        let other_flags =
            self.flags
                .format_flags(&["--group", "--signature", "--status", "--cause"]);
        let mut selection = format!("--group {}{other_flags}", line.selector());
        // Giving up all of a mixed group could lose messages that a replay would deliver.
        if count < group.count || self.flags.conditions_by_flag().contains_key("cause") {
            selection += &format!(" --cause {cause}");
        }
        // Another attempt by the service would fail too, so a hold until the fix prevents it.
        let is_retried = group.needs_operator() < group.count && self.is_count_exact;
        if cause == ErrorCause::NeedsAFix && is_retried {
            selection += " --status undecided";
        } else {
            selection += &self.select_decisions();
        }

        let letters = if group.needs_decision == group.count {
            count.to_string()
        } else {
            "those".to_owned()
        };
        let hold = command!("dlq hold {selection}");
        match cause {
            ErrorCause::Rejected => (
                command!("dlq give-up {selection}"),
                format!("give up {letters} if the rejection is final"),
            ),
            ErrorCause::NeedsAFix => (hold, format!("hold {letters} until the fix")),
            _ => (hold, format!("hold {letters} while you find out")),
        }
    }

    /// One command for all groups that need a fix, if there are several.
    fn hold_all_needing_fix(&self) -> Option<Step> {
        let needs_fix = |group: &SignatureGroup| {
            let mut causes = group.causes().into_iter();
            group.needs_decision > 0 && causes.any(|(cause, _)| cause == ErrorCause::NeedsAFix)
        };
        let group_count = self
            .groups
            .iter()
            .filter(|(_, group)| needs_fix(group))
            .count();
        if group_count < 2 {
            return None;
        }

        let other_flags = self.flags.format_flags(&["--status", "--cause"]);
        let status = self.select_decisions();
        let hold = command!("dlq hold --cause needs-a-fix{other_flags}{status}");
        Some((hold, "hold all that need a fix".to_owned()))
    }

    fn select_decisions(&self) -> String {
        let has_holds = self.groups.iter().any(|(_, it)| it.held_until_deploy > 0);
        format!(" --status {}", StatusFilter::for_decisions(has_holds))
    }

    fn select_group(&self, line: &ErrorLine) -> String {
        let other_flags = self.flags.format_flags(&["--group", "--signature"]);
        format!("--group {}{other_flags}", line.selector())
    }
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
) -> Vec<(&'o ReplayPreview, &'o SuggestedFlags)> {
    let is_allowed =
        |flags: &SuggestedFlags| flags.iter().all(|flag| overrides.contains(&flag.name));
    previews
        .values()
        .filter_map(|preview| Some((preview, preview.flags_in_bulk.as_ref()?)))
        .filter(|(preview, flags)| !preview.is_redundant && is_allowed(flags))
        .collect()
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

fn all_flags(letters: &[(&ReplayPreview, &SuggestedFlags)]) -> SuggestedFlags {
    letters.iter().flat_map(|(_, flags)| flags.iter()).collect()
}

fn count_transient(group: &SignatureGroup) -> i64 {
    let classes = group.classes.iter();
    let transient = classes.filter(|(class, _)| class.cause == ErrorCause::Transient);
    transient.map(|(_, count)| count).sum()
}
