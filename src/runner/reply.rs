//! Records what a requested command prints, and turns that into the reply.

use clap::ValueEnum;

use crate::domain::conclusion::Conclusion;
use crate::domain::request::{RunnerReply, RunnerSubmission};
use crate::error::Result;
use crate::output::format::{Format, Layout};
use crate::output::terminal::{Console, RemarkKind};
use crate::session::context::Context;

/// Gives the command an empty console with the requester's input and layout.
pub(super) fn start_recording(context: &mut Context<'_>, submission: &RunnerSubmission) {
    let presentation = &submission.presentation;
    let ignore_case = false;
    let layout = Layout {
        format: Format::from_str(&presentation.format, ignore_case).unwrap_or_default(),
        columns: presentation.columns.clone(),
        width: presentation.width.map(usize::from),
        wide: presentation.wide,
        exact_csv: presentation.exact,
        absolute_times: presentation.absolute,
        colour: false,
        ..context.console.layout().clone()
    };

    context.globals.output.fail_if_empty = presentation.fail_if_empty;
    presentation.connection.clone().set_for_thread();
    *context.console = Console::recording(layout, submission.input.clone().into_bytes());
}

/// Builds the reply from the command's result and its recorded output.
pub(super) fn build(context: &mut Context<'_>, result: Result<Conclusion>) -> RunnerReply {
    let layout = context.console.layout().clone();
    let empty = Console::recording(layout.clone(), Vec::new());
    let mut transcript = std::mem::replace(context.console, empty).into_transcript();
    transcript.narrow_to_change();

    let mut reply = match result {
        Ok(conclusion) => RunnerReply {
            exit_code: conclusion.status as u8,
            made: conclusion.operation_id,
            repair: conclusion.repair.map(|repair| *repair),
            ..RunnerReply::default()
        },
        Err(error) => RunnerReply {
            exit_code: error.status() as u8,
            error: Some(error.message_with_causes()),
            hints: error.hints().to_vec(),
            ..RunnerReply::default()
        },
    };

    let rendered = transcript.report.map(|report| report.render(&layout));
    match rendered.transpose() {
        Ok(report) => reply.output = transcript.text + &report.unwrap_or_default(),
        Err(error) => reply.warnings.push(error.message_with_causes()),
    }

    for (remark, text) in transcript.remarks {
        match remark {
            RemarkKind::Warning => reply.warnings.push(text),
            RemarkKind::Note => reply.notes.push(text),
        }
    }

    let steps = transcript.next_steps.into_iter();
    reply.next_steps = steps.map(|step| (step.line, step.purpose)).collect();
    reply
}
