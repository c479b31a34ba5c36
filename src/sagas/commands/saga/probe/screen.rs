//! Shows the participants' answers, saga by saga.

use serde_json::Value;

use super::ProbeRow;
use crate::base::text::counted;
use crate::domain::saga::call::ProbeAnswer;
use crate::output::format::{Entry, Mark, Screen, Text};
use crate::sagas::commands::invariant::details::describe_details_without;

pub(super) fn draw(rows: &[ProbeRow]) -> Screen {
    let mut screen = Screen::default();
    for probes in rows.chunk_by(|a, b| (&a.kind, &a.saga_id) == (&b.kind, &b.saga_id)) {
        screen.heading(headline(probes)).indented(|list| {
            list.entries(probes.iter().map(answer_entry));
        });
    }
    screen
}

fn headline(probes: &[ProbeRow]) -> String {
    let ProbeRow { kind, saga_id, .. } = &probes[0];
    let answers = probes.iter().map(|row| &row.reply.answer);
    let done_count = answers.clone().filter(|answer| answer.is_done()).count();
    let unknown_count = answers.filter_map(ProbeAnswer::unknown_reason).count();

    let steps = match (done_count, probes.len()) {
        (0, _) => "none of the steps".to_owned(),
        (1, 1) => "the only step".to_owned(),
        (done, all) => format!("{done} of the {all} steps"),
    };
    let headline = format!("The probes confirm {steps} of {kind} saga {saga_id}.");
    match unknown_count {
        0 => headline,
        count => format!(
            "{headline} {} gave no answer.",
            counted(count, "probe", "probes")
        ),
    }
}

fn answer_entry(row: &ProbeRow) -> Entry {
    let answer = &row.reply.answer;
    let mark = match answer {
        ProbeAnswer::Durable { .. } => Mark::Done,
        ProbeAnswer::Repeated => Mark::Critical,
        ProbeAnswer::NotDurable => Mark::Failed,
        ProbeAnswer::Unknown(_) => Mark::Unknown,
    };

    let remark = match answer.unknown_reason() {
        Some(why) => Text::data(why),
        None => Text::data(other_values(row.reply.details.as_ref())).one_line(),
    };
    Entry::marked(mark, Text::data(&row.probe))
        .cell(answer.label())
        .cell(remark)
}

/// Describes whatever a participant returned besides its answer.
fn other_values(details: Option<&Value>) -> String {
    let is_answer = |name: &str| name == "durable" || name == "unique";
    details.map_or_else(String::new, |details| {
        describe_details_without(details, is_answer)
    })
}
