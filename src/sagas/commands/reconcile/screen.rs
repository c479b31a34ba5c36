//! Shows the cases in groups that get the same treatment, with their money, the worst first.

use std::collections::BTreeMap;

use super::RepairIntent;
use super::cases::{SagaCase, describe_worth};
use crate::base::sentences::{as_sentence, list_in_prose};
use crate::base::text::counted;
use crate::domain::change::ItemResult;
use crate::domain::saga::Saga;
use crate::domain::saga::repair::{RepairProposal, SagaRepair, steps_to_undo};
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};

/// The lines around the screen: the suggestions, and the shell's prompts.
const OTHER_SCREEN_LINES: usize = 7;
/// How many sagas a line of the brief screen names.
const MAX_NAMED_SAGAS: usize = 2;

/// What became of a case, or is proposed for it. The order is that of the screen.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum CaseStanding {
    RepairFailed,
    NeedsPerson,
    /// The service's own compensation is overdue.
    NotUndone,
    Unconfirmed,
    Skipped,
    Waiting,
    Repaired(Option<SagaRepair>),
    /// An earlier repair has taken effect, and that has yet to be recorded.
    Confirmable,
    Proposed(SagaRepair),
}

impl CaseStanding {
    fn of(case: &SagaCase) -> Self {
        let result = case
            .repair_report
            .as_ref()
            .map(|report| report.outcome.result);
        match (result, &case.proposal) {
            (Some(ItemResult::Failed), _) => Self::RepairFailed,
            (Some(ItemResult::Pending), _) => Self::Unconfirmed,
            (Some(ItemResult::Skipped), _) => Self::Skipped,
            (Some(ItemResult::Done), Some(RepairProposal::Make(repair))) => {
                Self::Repaired(Some(*repair))
            }
            // This run only confirmed the repair of an earlier one.
            (Some(ItemResult::Done), _) => Self::Repaired(None),
            (None, _) if case.is_repair_confirmable() => Self::Confirmable,
            (None, Some(RepairProposal::Make(repair))) => Self::Proposed(*repair),
            (None, Some(RepairProposal::NotUndone)) => Self::NotUndone,
            (None, Some(RepairProposal::Human(_))) => Self::NeedsPerson,
            (None, Some(RepairProposal::Wait(_)) | None) => Self::Waiting,
        }
    }

    fn mark(self) -> Mark {
        match self {
            Self::RepairFailed => Mark::Failed,
            Self::NeedsPerson | Self::NotUndone => Mark::Critical,
            Self::Skipped => Mark::Warning,
            Self::Unconfirmed | Self::Waiting => Mark::Unknown,
            Self::Repaired(_) => Mark::Done,
            Self::Confirmable | Self::Proposed(_) => Mark::Bullet,
        }
    }

    fn title(self, cases: &[&SagaCase]) -> String {
        let worth = describe_worth(cases);
        let sagas = counted(cases.len(), "saga", "sagas") + &worth;
        match self {
            Self::RepairFailed => format!("Failed to repair {sagas}"),
            Self::NeedsPerson if cases.len() == 1 => format!("{sagas} needs a person"),
            Self::NeedsPerson => format!("{sagas} need a person"),
            Self::NotUndone => format!("The service is late in compensating {sagas}"),
            Self::Unconfirmed => format!("Can't confirm the repair of {sagas} yet"),
            Self::Skipped => format!("Skipped {sagas}"),
            Self::Waiting => format!("{sagas} must wait"),
            Self::Repaired(Some(SagaRepair::Compensate)) => format!("Compensated {sagas}"),
            Self::Repaired(Some(SagaRepair::Complete)) => format!("Completed {sagas}"),
            Self::Repaired(None) => format!("Confirmed the earlier repair of {sagas}"),
            Self::Confirmable => format!("Can confirm the earlier repair of {sagas}"),
            Self::Proposed(repair) => format!("Can {repair} {sagas}"),
        }
    }

    /// What a repair does to this case. Only cases with the same effect form a group.
    fn effect(self, case: &SagaCase) -> Option<String> {
        match self {
            Self::Proposed(repair) => Some(repair.describe_effect(&case.answers)),
            Self::Repaired(Some(SagaRepair::Compensate)) => {
                Some(match &steps_to_undo(&case.answers)[..] {
                    [] => "No step took effect, so there was nothing to reverse.".to_owned(),
                    steps => format!("This undid {}.", list_in_prose(steps)),
                })
            }
            _ => None,
        }
    }
}

/// `is_complete` says whether every saga and every invariant was checked.
pub(super) fn draw(
    kind: &str,
    cases: &[SagaCase],
    intent: RepairIntent,
    is_complete: bool,
    layout: &Layout,
) -> Screen {
    let mut groups: BTreeMap<_, Vec<&SagaCase>> = BTreeMap::new();
    for case in cases {
        let standing = CaseStanding::of(case);
        groups
            .entry((standing, standing.effect(case)))
            .or_default()
            .push(case);
    }

    let mut full = Screen::with_headline(headline(kind, cases, intent, is_complete));
    let mut brief = full.clone();
    brief.gap();
    for ((standing, effect), cases) in groups {
        let title = Text::from(standing.title(&cases)).toned(Tone::Strong);
        let title = Entry::marked(standing.mark(), title);

        brief.entries([title
            .clone()
            .details(summarize(standing, effect.as_deref(), &cases))]);
        full.gap()
            .entries([title.details(effect)])
            .indented(|list| add_cases(list, standing, &cases));
    }

    if cases.len() < 2 || layout.has_room_for(&full, OTHER_SCREEN_LINES) {
        return full;
    }
    brief.gap().line(Text::muted(match intent {
        RepairIntent::Apply => "The audit log has the details of each repair.",
        _ => "Add --id ID to see the details of one saga.",
    }));
    brief
}

/// Describes a group in a few lines, for a terminal that has no room for its cases. What went wrong
/// in a repair is never left out.
fn summarize(standing: CaseStanding, effect: Option<&str>, cases: &[&SagaCase]) -> Vec<Text> {
    let explain = |case: &&SagaCase| match &case.repair_report {
        _ if matches!(
            standing,
            CaseStanding::Repaired(_) | CaseStanding::Proposed(_) | CaseStanding::Confirmable
        ) =>
        {
            None
        }
        Some(report) => Some(as_sentence(&report.outcome.message())),
        None => case.why_not_repaired(),
    };

    let mut ids_by_remark: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for case in cases {
        let remark = explain(case).or(effect.map(str::to_owned));
        let ids = ids_by_remark.entry(remark.unwrap_or_default()).or_default();
        ids.push(&case.saga_id);
    }

    let to_line = |(remark, ids): (String, Vec<&str>)| {
        let named = ids.len().min(MAX_NAMED_SAGAS);
        let mut names = ids[..named].join(", ");
        if named < ids.len() {
            names += &format!(" and {} more", ids.len() - named);
        }
        Text::from(format!("{remark} ({names})").trim_start().to_owned())
    };
    ids_by_remark.into_iter().map(to_line).collect()
}

fn headline(kind: &str, cases: &[SagaCase], intent: RepairIntent, is_complete: bool) -> String {
    let problems = match cases.len() {
        0 if is_complete => return format!("No {kind} saga needs a repair."),
        0 => {
            return format!(
                "No {kind} saga is known to need a repair, but the check is incomplete."
            );
        }
        1 => format!("1 {kind} saga has a problem."),
        count => format!("{count} {kind} sagas have problems."),
    };

    let select = |is_wanted: fn(CaseStanding) -> bool| -> Vec<&SagaCase> {
        let cases = cases.iter();
        cases
            .filter(|case| is_wanted(CaseStanding::of(case)))
            .collect()
    };
    let proposed = select(|standing| {
        matches!(
            standing,
            CaseStanding::Confirmable | CaseStanding::Proposed(_)
        )
    });
    let repaired = select(|standing| matches!(standing, CaseStanding::Repaired(_)));

    let early_count = proposed.iter().filter(|case| case.is_early).count();
    let are_all_waiting = select(|standing| standing == CaseStanding::Waiting).len() == cases.len();

    match intent {
        RepairIntent::Propose | RepairIntent::Apply if are_all_waiting => {
            format!("{problems} None can be repaired yet.")
        }
        RepairIntent::Propose if proposed.is_empty() => {
            format!("{problems} None can be repaired automatically.")
        }
        RepairIntent::Propose if early_count > 0 => format!(
            "{problems} {} can be repaired, {early_count} of which may be active.",
            proposed.len()
        ),
        RepairIntent::Propose => format!("{problems} {} can be repaired.", proposed.len()),
        RepairIntent::Refuse => format!("{problems} Nothing was repaired."),
        RepairIntent::Apply if repaired.is_empty() => {
            format!("{problems} No repair was finished.")
        }
        RepairIntent::Apply => {
            let noun = if repaired.len() == 1 { "saga" } else { "sagas" };
            let worth = describe_worth(&repaired);
            let done = format!("Repaired {} {kind} {noun}{worth}.", repaired.len());
            match cases.len() - repaired.len() {
                0 => done,
                others => format!("{done} {}", counted(others, "remains.", "remain.")),
            }
        }
    }
}

/// Adds a line for each case, with its explanation below it.
fn add_cases(list: &mut Screen, standing: CaseStanding, cases: &[&SagaCase]) {
    let money = |case: &SagaCase| case.saga.as_ref().and_then(Saga::money);
    let widths = cases.iter().filter_map(|case| Some(money(case)?.len()));
    let width = widths.max().unwrap_or(0);

    list.entries(cases.iter().map(|case| {
        // The state was read before the repair, which may have changed it.
        let saga = case.saga.as_ref().filter(|_| case.repair_report.is_none());
        let state = saga.and_then(|saga| saga.state.clone());
        let amount = money(case).map(|money| format!("{money:>width$}"));
        let cells: Vec<String> = [Some(case.saga_id.clone()), amount, state]
            .into_iter()
            .flatten()
            .collect();

        let is_new_repair = matches!(
            standing,
            CaseStanding::Proposed(_) | CaseStanding::Repaired(Some(_))
        );
        let details = case.describe_details().filter(|_| is_new_repair);

        // Details begin under the second cell, where a whole id would leave them no room.
        Entry::new(cells.join("  "))
            .details(explain(standing, case))
            .details(details.map(Text::data))
    }));
}

fn explain(standing: CaseStanding, case: &SagaCase) -> Vec<Text> {
    let problems = case
        .describe_problems()
        .map(|problems| Text::data(problems).toned(Tone::Muted));
    let others: Vec<String> = match (standing, &case.repair_report) {
        (CaseStanding::Repaired(_), _) => return Vec::new(),
        (CaseStanding::Confirmable | CaseStanding::Proposed(_), _) => Vec::new(),
        (_, Some(report)) => vec![as_sentence(&report.outcome.message())],
        (_, None) => {
            let sentences = [case.describe_answers(), case.why_not_repaired()];
            sentences.into_iter().flatten().collect()
        }
    };
    problems
        .into_iter()
        .chain(others.into_iter().map(Text::data))
        .chain(case.advise_on_message().map(Text::from))
        .collect()
}
