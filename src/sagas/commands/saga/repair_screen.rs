//! Draws what a repair was decided on, in the same way for its planner, its approver and the audit
//! log.

use serde::Deserialize;
use serde_json::Value;

use crate::base::sentences::{Sentences, capitalize};
use crate::changes::report::preview_screen::draw_warnings;
use crate::domain::audit_record::RepairRecord;
use crate::domain::saga::repair::{RepairFacts, StepAnswer, StepFacts};
use crate::flags::recorded;
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};
use crate::sagas::repair::RepairOptions;

/// How many of a probe's details are shown without `--wide`, unless more are sums of money.
const MAX_DETAILS: usize = 8;

/// Draws a repair that has yet to be made. Returns `None` if its plan has no preview.
pub fn draw_plan(options: &RepairOptions, layout: &Layout) -> Option<Screen> {
    let preview = Sentences::split(&options.preview);
    let mut sentences = preview.iter();
    let summary = sentences.next()?;

    let Some(facts) = &options.facts else {
        let mut screen = Screen::with_headline(summary);
        screen.indented(|details| {
            details.lines(sentences);
        });
        let warning = options.warn_about_missing_facts().map(str::to_owned);
        screen.gap().append(draw_warnings(warning));
        return Some(screen);
    };

    let verb = capitalize(&options.repair);
    let mut screen =
        Screen::with_headline(format!("{verb} {} saga {}.", options.saga, options.saga_id));

    // The refund is what the decision is about, so it comes before the facts.
    let refund = facts.warn_about_refund();
    let (risk, others): (Vec<_>, Vec<_>) =
        sentences.partition(|sentence| refund.as_deref() == Some(*sentence));
    let risk = risk
        .into_iter()
        .map(|risk| Text::from(risk).toned(Tone::Urgent));
    screen
        .entries(risk.map(|risk| Entry::marked(Mark::Warning, risk)))
        .gap()
        .append(draw_facts(facts, layout))
        .gap()
        .lines(others);
    Some(screen)
}

/// Draws what a recorded repair was decided on, and what the probes said after it. The screen is
/// empty for any other operation.
pub fn draw_record(parameters: &Value, after: Option<&Value>, layout: &Layout) -> Screen {
    let mut screen = Screen::default();
    let options: Option<RepairOptions> = recorded::parse_options(parameters).ok();
    if let Some(facts) = options.and_then(|options| options.facts) {
        screen
            .heading("When it was planned")
            .append(draw_facts(&facts, layout));
    }

    let record = after.and_then(|after| RepairRecord::deserialize(after).ok());
    let steps = record.unwrap_or_default().steps.after;
    if !steps.is_empty() {
        screen.heading("Afterwards").indented(|list| {
            list.entries(step_entries(&steps, layout));
        });
    }
    screen
}

/// Draws the saga's state and amount, the participants' answers, and the warnings.
fn draw_facts(facts: &RepairFacts, layout: &Layout) -> Screen {
    let state = facts.state.as_ref().map(|state| match facts.updated_at {
        Some(at) => Text::data(format!("{state}, updated {}", layout.format_past(at))),
        None => Text::data(state),
    });
    let amount = facts
        .money()
        .map_or_else(|| Text::from("unknown"), Text::data);
    let captured = facts.describe_captured().map(|sum| {
        let tone = facts.warn_about_deviating_sum().map(|_| Tone::Urgent);
        Text::data(sum).toned(tone)
    });
    let probed = facts.probed_at.map(|at| Text::data(layout.format_past(at)));
    let fields = [
        ("State", state),
        ("Amount", Some(amount.toned(Tone::Strong))),
        ("Captured", captured),
        ("Probed", probed),
    ];
    let fields = fields
        .into_iter()
        .filter_map(|(label, value)| Some(Entry::new(Text::muted(label)).cell(value?)));

    let mut screen = Screen::default();
    screen.indented(|list| {
        list.entries(fields.chain(step_entries(&facts.steps, layout)));
    });
    screen.gap().append(draw_warnings(facts.warnings.clone()));
    screen
}

/// An entry for each step, such as `charge  done, captured 62.24`.
fn step_entries(steps: &[StepFacts], layout: &Layout) -> Vec<Entry> {
    let entry = |step: &StepFacts| {
        let max_count = if layout.wide { usize::MAX } else { MAX_DETAILS };
        let mut parts = vec![step.answer.label().to_owned()];
        parts.extend(step.describe_details(max_count));

        let tone = (step.answer == StepAnswer::Repeated).then_some(Tone::Urgent);
        Entry::new(Text::data(&step.probe).toned(Tone::Muted))
            .cell(Text::data(parts.join(", ")).toned(tone))
    };
    steps.iter().map(entry).collect()
}
