//! Suggests next steps after `dlq groups`: first the replay of everything that is safe, and then
//! what to do with the largest group that remains.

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
use crate::flags::filters::DeadLetterFilterArgs;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{InService, NextStep};
use crate::session::context::Context;
use crate::store::service::dead_letters::groups::{MAX_NEWEST_IDS, SignatureGroup};

type Step = (SuggestedCommand, String);

/// Suggests steps for the groups of the first service that has any.
pub(super) struct GroupAdvisor<'a> {
    service: &'a str,
    groups: Vec<(&'a ErrorLine, &'a SignatureGroup)>,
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
            service,
            groups,
            flags,
            is_count_exact,
            unlisted_count,
        }
    }

    pub async fn suggest(&self, context: &mut Context<'_>) -> Vec<NextStep> {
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

        let replay = self.replay_transient(context).await;
        let decision = lasting.map(|(line, group, cause)| self.decide(line, group, cause));
        let steps = match lasting {
            // Nobody can decide about these without reading the error.
            Some((.., (ErrorCause::Unknown | ErrorCause::CheckFirst, _))) => {
                [replay, Some(show), decision]
            }
            _ => [replay, decision, Some(show)],
        };

        steps
            .into_iter()
            .flatten()
            .map(|(command, purpose)| NextStep::new(&command.for_service(self.service), purpose))
            .collect()
    }

    /// Suggests replaying the transient failures or, if none of them is safe, finding out why.
    async fn replay_transient(&self, context: &mut Context<'_>) -> Option<Step> {
        let transient: Vec<_> = self
            .groups
            .iter()
            .filter(|(_, group)| group.is_open && count_transient(group) > 0)
            .collect();
        // Somebody has decided about those on hold, and the service retries the others.
        if transient.iter().all(|(_, group)| group.needs_decision == 0) {
            return None;
        }

        let selection = match transient[..] {
            [(line, group)] if count_transient(group) == group.count => self.select_group(line),
            _ => {
                let other_flags = self.flags.format_flags(&["--cause"]);
                format!("--cause transient{other_flags}")
            }
        };

        let groups = || transient.iter().map(|(_, group)| *group);
        let ids = groups().flat_map(|group| &group.newest_ids).copied();
        let previews = self.preview(context, ids.take(MAX_NEWEST_IDS)).await?;
        let member_count: i64 = groups().map(|group| group.count).sum();
        let is_sample = member_count.unsigned_abs() > MAX_NEWEST_IDS as u64;

        let count: i64 = groups().map(count_transient).sum();
        let will_prompt = context.console.is_interactive();
        let limits = self.required_limits(context, (count + self.unlisted_count).unsigned_abs());
        let safe = needing_at_most(&previews, &[harmless_flag(will_prompt)]);

        if !is_sample && safe.iter().all(|(preview, _)| preview.follows_dead_letter) {
            let at_risk = needing_at_most(&previews, &[MAX_INCARNATIONS, ALLOW_UNKNOWN_ORDER]);
            if at_risk
                .iter()
                .any(|(preview, _)| !preview.follows_dead_letter)
            {
                let overrides = all_flags(&at_risk).as_suffix();
                let purpose = "replay the transient ones, unless their order matters".to_owned();
                return Some((command!("replay {selection}{overrides}{limits}"), purpose));
            }

            let purpose = "see why the transient ones would be skipped".to_owned();
            return Some((command!("replay {selection} --dry-run"), purpose));
        }

        let purpose = match count {
            _ if will_prompt
                && !is_sample
                && safe
                    .iter()
                    .all(|(preview, flags)| !flags.is_empty() || preview.follows_dead_letter) =>
            {
                "decide about those whose order is unknown".to_owned()
            }
            1 if self.is_count_exact => "replay the transient one".to_owned(),
            _ if self.is_count_exact => format!("replay the {count} transient ones"),
            _ => "replay the transient ones".to_owned(),
        };

        let flags = if will_prompt {
            limits
        } else {
            all_flags(&safe).as_suffix() + &limits
        };
        Some((command!("replay {selection}{flags}"), purpose))
    }

    /// The flags without which a replay of up to `count` dead letters is refused.
    fn required_limits(&self, context: &Context<'_>, count: u64) -> String {
        let mut flags = String::new();
        if !context.console.is_interactive() && count > MAX_UNATTENDED_ITEMS {
            flags += &format!(" --max-items {count}");
        }
        if context.settings.is_production() && count > MAX_REPLAY_WITHOUT_CANARY {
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
        let letters: Vec<_> = ids.map(|id| (self.service.to_owned(), id)).collect();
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
        let is_retried = group.needs_decision < group.count && self.is_count_exact;
        selection += if cause == ErrorCause::NeedsAFix && is_retried {
            " --status undecided"
        } else {
            " --status needs-decision"
        };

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
        let hold = command!("dlq hold --cause needs-a-fix{other_flags} --status needs-decision");
        Some((hold, "hold all that need a fix".to_owned()))
    }

    fn select_group(&self, line: &ErrorLine) -> String {
        let other_flags = self.flags.format_flags(&["--group", "--signature"]);
        format!("--group {}{other_flags}", line.selector())
    }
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

fn all_flags(letters: &[(&ReplayPreview, &SuggestedFlags)]) -> SuggestedFlags {
    letters.iter().flat_map(|(_, flags)| flags.iter()).collect()
}

fn count_transient(group: &SignatureGroup) -> i64 {
    let classes = group.classes.iter();
    let transient = classes.filter(|(class, _)| class.cause == ErrorCause::Transient);
    transient.map(|(_, count)| count).sum()
}
