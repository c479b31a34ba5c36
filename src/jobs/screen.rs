//! What a runbook shows to people when it ends: whether it succeeded, and each step's result.

use serde_json::Value;

use super::report::StepReport;
use crate::base::text::counted;
use crate::domain::runbook::{StepOutput, StepResult};
use crate::output::format::{Entry, Mark, Screen, Text};

/// Says how the runbook ended.
pub(super) fn describe_outcome(name: &str, steps: &[StepReport], is_dry_run: bool) -> String {
    let total = steps.len();
    let failed = steps
        .iter()
        .position(|step| step.result == StepResult::Failed);
    let done_count = steps
        .iter()
        .filter(|step| step.result == StepResult::Done)
        .count();

    let outcome = match failed {
        Some(index) => format!("failed at step {} of {total}", index + 1),
        None if done_count == total => format!("ran {}", counted(total, "step", "steps")),
        None => format!("ran {done_count} of {}", counted(total, "step", "steps")),
    };
    if is_dry_run {
        format!("Runbook {name} {outcome}. This was a dry run, so nothing was changed.")
    } else {
        format!("Runbook {name} {outcome}.")
    }
}

pub(super) fn draw(outcome: &str, steps: &[StepReport]) -> Screen {
    let mut screen = Screen::with_headline(outcome);
    screen.gap().entries(steps.iter().map(to_entry));
    screen
}

fn to_entry(step: &StepReport) -> Entry {
    let output = step.output.as_ref();
    let (mark, result) = match (step.result, output) {
        (StepResult::Done, _) => {
            let size = output.and_then(describe_size);
            (Mark::Done, size.unwrap_or_else(|| "done".to_owned()))
        }
        (StepResult::Failed, Some(output)) => {
            (Mark::Failed, format!("exit code {}", output.exit_code))
        }
        (StepResult::Failed, None) => (Mark::Failed, "failed".to_owned()),
        (StepResult::Skipped, _) => (Mark::Bullet, "skipped".to_owned()),
        (StepResult::NotRun, _) => (Mark::Bullet, "not run".to_owned()),
    };
    let message = step.message.as_deref().unwrap_or_default();

    Entry::marked(mark, Text::data(&step.name))
        .cell(result)
        .cell(Text::muted(&step.command))
        .details(message.lines().map(Text::data))
}

/// The rows of a change's report are not its items, so a change is measured by its summary.
fn describe_size(output: &StepOutput) -> Option<String> {
    let count = |key| output.summary.get(key).and_then(Value::as_i64);
    let Some(matched) = count("matched") else {
        return output.row_count.map(|count| counted(count, "row", "rows"));
    };

    Some(match (count("done"), count("skipped")) {
        (Some(done @ 1..), Some(skipped @ 1..)) => {
            format!("{matched} matched, {done} done, {skipped} skipped")
        }
        (_, Some(skipped @ 1..)) => format!("{matched} matched, {skipped} skipped"),
        _ => format!("{matched} matched"),
    })
}
