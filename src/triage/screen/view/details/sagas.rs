//! The details of stuck sagas.

use super::{Details, DetailsInput, count_values, others};
use crate::base::sentences::{Sentences, as_sentence};
use crate::domain::saga::SagaStatus;
use crate::domain::saga::money::MoneyTotals;
use crate::domain::saga::steps::SagaCompletion;
use crate::output::format::Text;
use crate::sagas::commands::saga::show::screen;
use crate::sagas::commands::saga::stuck::StuckSaga;
use crate::sagas::needs::command_for_message;
use crate::triage::screen::board::KeyAvailability;
use crate::triage::screen::model::action::ActionKey;
use crate::triage::screen::model::facts::SelectionBackground;
use crate::triage::screen::model::item::{Item, ListedSaga};

pub(super) fn describe_one(input: &DetailsInput<'_>, listed: &ListedSaga) -> Details {
    let stuck = &listed.stuck;
    let saga = &stuck.saga;
    let mut details = Details {
        title: vec![format!("The {} saga {}", stuck.kind, saga.saga_id)],
        advice: stuck.next_step.map(str::to_owned),
        ..Details::default()
    };
    details
        .title
        .extend([saga.money(), saga.state.clone()].into_iter().flatten());

    let loaded = match input.facts.map(|facts| &facts.background) {
        Some(SelectionBackground::Saga(row)) => Some(row),
        _ => None,
    };
    let obstacle = loaded.and_then(|row| row.details.problems().next());
    details.lead.lines(
        obstacle
            .and_then(|problem| problem.remark.as_ref())
            .map(Text::data),
    );

    details.field("Stuck", input.brief(describe_reasons(stuck).into()));
    details.field(
        "Held up by",
        obstacle.map(|problem| Text::data(&problem.description).one_line()),
    );
    details.field("Progress", saga.progress.as_ref().map(Text::data));

    if let Some(row) = loaded {
        if obstacle.is_none() && listed.definition.is_library_saga() {
            details.field(
                "Messages",
                Text::from("No dead letter or failing message of it was found."),
            );
        }
        details.field(
            "Reported",
            row.details.completion.as_ref().and_then(describe_steps),
        );
        details.appendix = screen::draw_history(row, input.layout);
    }

    if let Some(need) = &stuck.need
        && listed.waits_for_message()
    {
        let mut advice = Sentences::from_iter([need.sentence()]);
        if let Some((command, purpose)) = command_for_message(need) {
            advice.push(format!("Run {command} to {purpose}."));
        }
        details.advice = Some(advice.to_string());
    } else if input.facts.is_some_and(|facts| facts.is_saga_finished()) {
        details.advice = Some(
            "Every step is done, so don't compensate it. Press `:` to complete it.".to_owned(),
        );
    } else if listed.can_be_completed() {
        details.advice = Some(
            "Press `c` to see which steps took effect. If all did, cancel and press `:` to complete \
             it instead."
                .to_owned(),
        );
    } else if stuck.status == SagaStatus::CompensationFailed && stuck.next_step.is_none() {
        details.advice =
            Some("Fix what made the compensation fail, and then run it again.".to_owned());
    }
    details
}

fn describe_reasons(stuck: &StuckSaga) -> String {
    if stuck.status == SagaStatus::CompensationFailed {
        return "Its compensation failed, and the service won't retry it.".to_owned();
    }

    // The last one is the most telling.
    let reasons = stuck.judgement.reasons.iter().rev();
    let reasons: Sentences = reasons.map(|reason| as_sentence(&reason.why)).collect();
    reasons.to_string()
}

/// Lists the steps by their state, as in `PAID done, SHIPPED not recorded`.
fn describe_steps(steps: &SagaCompletion) -> Option<Text> {
    let groups = [
        (&steps.done, "done"),
        (&steps.unknown, "unknown"),
        (&steps.unfinished, "not recorded"),
    ];
    let described = groups
        .into_iter()
        .flat_map(|(names, state)| names.iter().map(move |name| format!("{name} {state}")));

    let described: Vec<String> = described.collect();
    (!described.is_empty()).then(|| Text::data(described.join(", ")))
}

pub(super) fn describe_several(input: &DetailsInput<'_>) -> Details {
    let mut details = others::begin_several(input, "saga", "sagas");
    let listed = input.selection.all(Item::as_saga).unwrap_or_default();
    let sagas = || listed.iter().map(|listed| &listed.stuck);

    let money = MoneyTotals::of_sagas(sagas().map(|stuck| Some(&stuck.saga)));
    details.field(
        "Kinds",
        count_values(sagas().map(|stuck| stuck.kind.as_str())),
    );
    details.field(
        "States",
        count_values(sagas().filter_map(|stuck| stuck.saga.state.as_deref())),
    );
    details.field(
        "At risk",
        money.has_amounts().then(|| Text::from(money.to_string())),
    );

    let availability = input
        .board
        .availability(ActionKey::Compensate, input.selection);
    if matches!(availability, KeyAvailability::Refused(_)) {
        details.advice = Some("Press Enter, and decide about each one.".to_owned());
    }
    details
}
