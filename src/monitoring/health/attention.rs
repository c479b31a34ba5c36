//! Lists what needs attention in a service, according to the checks. `overview`, `watch` and
//! `report` share this list.

use super::checks::{CheckName, InvariantGaps};
use super::vitals::ServiceVitals;
use crate::base::duration::format_coarse;
use crate::base::text::counted;
use crate::domain::check::CheckState;
use crate::domain::claim_window::BusyCause;
use crate::domain::recovery_policy::longest_wait_if_busy;
use crate::domain::tables::WorkTable;
use crate::error::ExitStatus;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::monitoring::health::CheckResult;
use crate::output::format::{Field, NestedRows, fields};
use crate::store::service::dead_letters::totals::DeadLetterVitals;
use crate::store::service::partial_reads::TablePart;
use crate::store::service::streams::BlockedLaneHead;

/// A problem that needs an operator, with the command to start with.
pub struct AttentionItem<'f> {
    pub result: &'f CheckResult,
    pub text: &'f str,
    pub command: SuggestedCommand,
    /// A command that shows more than this problem, but fits beside it.
    pub short_command: SuggestedCommand,
    /// Why the problem exists, as a clause that can follow "because".
    pub cause: Option<&'f str>,
    pub remedy: Option<&'f str>,
}

impl AttentionItem<'_> {
    /// How serious the problem is that the text describes.
    pub fn state(&self) -> CheckState {
        let advice = self.result.advice.as_ref();
        advice
            .and_then(|it| it.lesser_state)
            .unwrap_or(self.result.state)
    }

    /// The text together with its cause.
    pub fn explanation(&self) -> String {
        match self.cause {
            Some(cause) => format!("{} because {cause}", self.text),
            None => self.text.to_owned(),
        }
    }
}

/// Lists what needs attention and is not acknowledged, most urgent first.
pub fn list_items(results: &[CheckResult]) -> Vec<AttentionItem<'_>> {
    let mut items: Vec<AttentionItem<'_>> = results
        .iter()
        .filter(|result| result.effective_state() != CheckState::Ok)
        .filter_map(|result| {
            let advice = result.advice.as_ref()?;
            let command =
                |words: &str| SuggestedCommand::new(words).for_service(result.service.as_str());
            let short_command = match advice.only_stream {
                Some(stream) => command(&format!("stream blocked {stream}")),
                None => command(advice.short_command.unwrap_or(&advice.command)),
            };
            Some(AttentionItem {
                result,
                text: &advice.text,
                command: command(&advice.command),
                short_command,
                cause: advice.cause.as_deref(),
                remedy: advice.remedy.as_deref(),
            })
        })
        .collect();

    items.sort_by_key(|item| {
        let result = item.result;
        let ranks_with = result.advice.as_ref().and_then(|advice| advice.ranks_with);
        let check = ranks_with.unwrap_or(result.name);
        (
            item.state() != CheckState::Critical,
            result.state == CheckState::Unknown,
            check.is_symptom(),
            check,
        )
    });
    items
}

/// Like [`list_items`], with one item for the checks that are about the same problem.
pub fn list_joined_items(results: &[CheckResult]) -> Vec<AttentionItem<'_>> {
    let mut items = list_items(results);
    for result in results {
        let Some((other, text)) = result
            .advice
            .as_ref()
            .and_then(|it| it.joined_with.as_ref())
        else {
            continue;
        };
        let position = |name| items.iter().position(|item| item.result.name == name);
        if let Some((one, another)) = position(result.name).zip(position(*other)) {
            // The more urgent one stays.
            items[one.min(another)].text = text;
            items.remove(one.max(another));
        }
    }
    items
}

/// Work that an operator has postponed. It needs no attention now, but must not be forgotten.
pub struct PostponedWork {
    /// The check that would otherwise report this work.
    pub check: CheckName,
    /// Whether the check was acknowledged. Otherwise this is about held dead letters, or the sagas
    /// that wait for them.
    pub is_acknowledged: bool,
    pub text: String,
    pub command: SuggestedCommand,
}

/// Lists the dead letters that operators hold, the sagas that wait for them, and the
/// acknowledged checks.
pub fn list_postponed(vitals: &ServiceVitals) -> Vec<PostponedWork> {
    let service = vitals.service.as_str();
    let mut postponed = Vec::new();

    if let Some(totals) = &vitals.dead_letters
        && let Some((count, oldest)) = totals.on_hold()
    {
        let at_least = if vitals.partial_tables.contains(&TablePart::DeadLetters) {
            "at least "
        } else {
            ""
        };
        let dead_letters = counted(count, "dead letter", "dead letters");
        postponed.push(PostponedWork {
            check: CheckName::DeadLetters,
            is_acknowledged: false,
            text: format!(
                "{at_least}{dead_letters}, oldest {}",
                oldest.ago(vitals.now)
            ),
            command: suggest_held_list(totals).for_service(service),
        });
    }

    if let Some(text) = describe_postponed_sagas(vitals) {
        postponed.push(PostponedWork {
            check: CheckName::StuckSagas,
            is_acknowledged: false,
            text,
            command: command!("saga stuck").for_service(service),
        });
    }

    for result in &vitals.check_results {
        let Some((record, terms)) = &result.acknowledgement else {
            continue;
        };
        let (text, command) = match &result.advice {
            Some(advice) => (&advice.text, &advice.command),
            None => (&result.message, &result.command),
        };
        let until = terms.expires_at.relative_to(vitals.now);
        postponed.push(PostponedWork {
            check: result.name,
            is_acknowledged: true,
            text: format!("{text} (acknowledged by {}, expires {until})", record.actor),
            command: SuggestedCommand::new(command).for_service(service),
        });
    }

    postponed
}

/// The command that lists the dead letters that are on hold or promoted.
pub fn suggest_held_list(totals: &DeadLetterVitals) -> SuggestedCommand {
    let names = totals.held_statuses().into_iter().map(|it| it.name());
    command!("dlq list --status {}", Vec::from_iter(names).join(","))
}

/// Says how many holds a start of the service can end, if any.
pub fn describe_weak_holds(totals: &DeadLetterVitals) -> Option<String> {
    let count = totals.weak_hold_count();
    (count > 0).then(|| {
        format!(
            "A restart of the service can end {}. See {}.",
            counted(count, "hold", "holds"),
            command!("doctor")
        )
    })
}

pub fn describe_postponed_sagas(vitals: &ServiceVitals) -> Option<String> {
    let count = vitals.postponed_sagas.len();
    (count > 0).then(|| {
        counted(
            count,
            "stuck saga waits for a message on hold",
            "stuck sagas wait for messages on hold",
        )
    })
}

pub fn has_postponed_work(vitals: &ServiceVitals) -> bool {
    !list_postponed(vitals).is_empty()
}

/// Claims no more than the rows show, because code that throws leaves no trace in them, and a
/// message that has failed may be waiting for its retry.
pub const ALL_CLEAR: &str = "No message is stuck or needs a decision.";

/// The state of a service that has no problem to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CalmVerdict {
    /// A check is critical, but its cause has been postponed.
    StillCritical,
    NotAllChecked,
    OnlyPostponed,
    AllClear,
}

impl CalmVerdict {
    pub fn of(vitals: &ServiceVitals) -> Self {
        let gaps = find_invariant_gaps(vitals);
        let is_all_known = unexplained_results(vitals).is_empty() && gaps.describe().is_empty();
        if find_critical(vitals).is_some() {
            Self::StillCritical
        } else if !is_all_known || !vitals.is_loaded() {
            Self::NotAllChecked
        } else if has_postponed_work(vitals) {
            Self::OnlyPostponed
        } else {
            Self::AllClear
        }
    }

    pub const fn sentence(self) -> &'static str {
        match self {
            Self::StillCritical => "No problem is left undecided, but a check is still critical.",
            Self::NotAllChecked => "No problems were found, but not everything was checked.",
            Self::OnlyPostponed => "Nothing is urgent, but some work has only been postponed.",
            Self::AllClear => ALL_CLEAR,
        }
    }
}

pub fn find_critical(vitals: &ServiceVitals) -> Option<&CheckResult> {
    let mut results = vitals.check_results.iter();
    results.find(|result| result.effective_state() == CheckState::Critical)
}

/// Whether retries can lose messages, so that no screen may present them as harmless.
fn are_retries_harmful(vitals: &ServiceVitals) -> bool {
    vitals.check_results.iter().any(|result| {
        result.name.finds_harmful_retries()
            && matches!(result.state, CheckState::Warning | CheckState::Critical)
    })
}

/// Describes what the service will retry automatically. Returns `None` if there is nothing, or if
/// the service is not claiming work.
pub fn describe_automatic_retries(vitals: &ServiceVitals) -> Option<String> {
    if are_retries_harmful(vitals) || vitals.circumstances.as_ref()?.standstill_reason().is_some() {
        return None;
    }

    // A message that waits for a lock isn't retried, and may wait indefinitely.
    let stream_count = match vitals.survey() {
        Some(survey) if !vitals.lanes().iter().any(BlockedLaneHead::awaits_lock) => {
            survey.streams.resuming_count()
        }
        _ => 0,
    };
    let dead_letter_count = vitals
        .dead_letters
        .as_ref()
        .filter(|totals| totals.overdue_count() == 0)
        .map_or(0, DeadLetterVitals::retried_automatically);

    let mut parts = Vec::new();
    if stream_count > 0 {
        parts.push(counted(stream_count, "stream", "streams"));
    }
    if dead_letter_count > 0 {
        parts.push(counted(dead_letter_count, "dead letter", "dead letters"));
    }
    if parts.is_empty() {
        return None;
    }

    let is_exact = stream_count == 0 || vitals.survey().is_some_and(|survey| survey.is_exact());
    let at_least = if is_exact && vitals.partial_tables.is_empty() {
        ""
    } else {
        "at least "
    };
    Some(format!(
        "{at_least}{} will be retried automatically",
        parts.join(" and ")
    ))
}

/// Says how long the automatic retries of dead letters take, if blocked messages delay them.
pub fn describe_slow_retries(vitals: &ServiceVitals) -> Option<String> {
    let count = vitals.dead_letters.as_ref()?.retried_automatically();
    let is_running = vitals.circumstances.as_ref()?.standstill_reason().is_none();
    if count == 0 || !is_running || are_retries_harmful(vitals) {
        return None;
    }

    let wait = format_coarse(longest_wait_if_busy(count.unsigned_abs()));
    let service = vitals.service.as_str();
    let (blocked, way_out) = match vitals.busy_cause? {
        BusyCause::Behind(event) => (event.describe_followers(), event.describe_ways_out(service)),
        BusyCause::BlockedIn(WorkTable::Outbox | WorkTable::Inbox) => {
            let set_aside = command!("stream set-aside").for_service(service);
            (
                "blocked messages".to_owned(),
                format!("Run {set_aside} to let it become idle."),
            )
        }
        BusyCause::BlockedIn(_) => {
            let list = command!("stream blocked").for_service(service);
            (
                "blocked projection items".to_owned(),
                format!("Run {list} to see them."),
            )
        }
    };
    Some(format!(
        "Retrying the dead letters can take {wait}, because the service is busy with {blocked}. \
         {way_out}"
    ))
}

/// The invariants whose state is unknown, unless their check is acknowledged.
pub fn find_invariant_gaps(vitals: &ServiceVitals) -> InvariantGaps {
    let is_acknowledged = vitals
        .check_results
        .iter()
        .any(|result| result.name == CheckName::Invariants && result.acknowledgement.is_some());
    if is_acknowledged {
        return InvariantGaps::default();
    }
    vitals.invariant_gaps
}

/// Returns the results of the checks that could not determine their state.
pub fn unknown_results(results: &[CheckResult]) -> impl Iterator<Item = &CheckResult> {
    results
        .iter()
        .filter(|result| result.effective_state() == CheckState::Unknown && !lacks_schema(result))
}

/// Returns those of the [`unknown_results`] that the gaps in the invariants don't explain.
pub fn unexplained_results(vitals: &ServiceVitals) -> Vec<&CheckResult> {
    let has_gaps = !find_invariant_gaps(vitals).describe().is_empty();
    let is_explained = |result: &CheckResult| {
        result.name == CheckName::Invariants && result.error_status.is_none() && has_gaps
    };
    let results = unknown_results(&vitals.check_results);
    results.filter(|result| !is_explained(result)).collect()
}

/// Returns the results of the checks that do not apply because this database lacks their schema.
pub fn inapplicable_results(results: &[CheckResult]) -> impl Iterator<Item = &CheckResult> {
    results.iter().filter(|result| lacks_schema(result))
}

/// Groups the names of checks that have the same message, with the first result of each group.
pub fn group_by_message<'r>(
    results: impl Iterator<Item = &'r CheckResult>,
) -> Vec<(&'r CheckResult, Vec<&'static str>)> {
    let mut groups: Vec<(&CheckResult, Vec<&str>)> = Vec::new();
    for result in results {
        match groups
            .iter_mut()
            .find(|(first, _)| first.message == result.message)
        {
            Some((_, names)) => names.push(result.name.into_str()),
            None => groups.push((result, vec![result.name.into_str()])),
        }
    }
    groups
}

fn lacks_schema(result: &CheckResult) -> bool {
    result.error_status == Some(ExitStatus::Schema)
}

/// Builds report rows for the items that need attention, followed by the checks without a result.
pub fn to_rows(results: &[CheckResult]) -> NestedRows {
    let mut rows = Vec::new();
    for item in list_items(results) {
        let text = item.explanation();
        rows.push(AttentionRow::new(item.result, &text, item.command));
    }
    for result in unknown_results(results).chain(inapplicable_results(results)) {
        if result.advice.is_none() {
            let command =
                SuggestedCommand::new(&result.command).for_service(result.service.as_str());
            rows.push(AttentionRow::new(result, &result.message, command));
        }
    }
    NestedRows::new(COLUMNS, rows)
}

pub struct AttentionRow {
    check: CheckName,
    state: CheckState,
    text: String,
    command: SuggestedCommand,
    remedy: Option<String>,
}

impl AttentionRow {
    fn new(result: &CheckResult, text: &str, command: SuggestedCommand) -> Self {
        Self {
            check: result.name,
            state: result.state,
            text: text.to_owned(),
            command,
            remedy: result
                .advice
                .as_ref()
                .and_then(|advice| advice.remedy.clone()),
        }
    }
}

pub const COLUMNS: &[Field<AttentionRow>] = &fields!(|row| {
    /// the `whizbang check` check that found it
    check: row.check.into_str(),
    /// warning, critical, or unknown if the check has no result
    state: row.state.json_name(),
    /// description of the problem
    text,
    /// the command to run first
    command: row.command.line(),
    /// the cause and how to fix it, if the service itself is at fault
    [wide_only] remedy,
});

pub const POSTPONED_COLUMNS: &[Field<PostponedWork>] = &fields!(|row| {
    /// the `whizbang check` check that it belongs to
    check: row.check.into_str(),
    /// description of what was postponed
    text,
    /// the command that lists it
    command: row.command.line(),
});
