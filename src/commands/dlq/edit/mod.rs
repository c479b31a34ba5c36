//! `whizbang dlq edit`: supersedes a dead letter with a new message that has a corrected body.

mod body;

use std::ops::ControlFlow;

use clap::Args;
use serde_json::Value;
use uuid::Uuid;

use self::body::{complete_body, describe_path, describe_type_changes, parse_body};
use crate::base::ids::{parse_uuid, uuid_v7_beside};
use crate::base::json_diff::{DiffSide, JsonDifference, NumberComparison, differences};
use crate::base::text::{escape_terminal, truncate_width};
use crate::changes::engine::bulk::BulkArgs;
use crate::changes::engine::guards;
use crate::changes::selection::PostponedArgs;
use crate::changes::verbs::replay::{
    EditVerb, ReplayOptions, ReplayVerb, object_to_uneditable, warn_about_left_behind,
};
use crate::changes::{self, ConfiguredGuards, ItemBatch, SelectedItems, Verb};
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::domain::objection::ObjectionCode;
use crate::domain::redact::Redactor;
use crate::error::{Error, Result};
use crate::flags::reason::{ActionReason, ChangeArgs};
use crate::flags::view_reason::ViewReasonArgs;
use crate::input::limits::{MAX_MESSAGE_BYTES, read_file, read_text};
use crate::invocation::suggest::quote;
use crate::output::terminal::{self, EditorDraft};
use crate::reporting::payload::load_redactor;
use crate::reporting::view_log::ViewedMessages;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::writes::edits;

/// Changed values are truncated to this width when shown.
const VALUE_WIDTH: usize = 60;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("reset_observations", |arg| arg.hide(true)))]
#[command(mut_arg("resend", |arg| arg.hide(true)))]
pub struct DlqEditArgs {
    /// ID of the dead letter or its message
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    /// Read the new body, or just its payload, from a file (`-` for standard input) instead of
    /// opening an editor [env: VISUAL, EDITOR]
    #[arg(long, value_name = "FILE")]
    body: Option<String>,
    #[command(flatten)]
    options: ReplayOptions,
    #[command(flatten)]
    postponed: PostponedArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// A dead letter's body as stored.
struct OriginalBody {
    message_id: Uuid,
    text: String,
    /// The view to record in the audit log if the body is shown.
    viewed: ViewedMessages,
}

/// A new body, with the paths at which it differs from the old one.
#[derive(Default)]
struct Revision {
    old_body: String,
    new_body: String,
    changed_paths: Vec<String>,
}

impl DlqEditArgs {
    /// Edits the dead letter. The editor's draft file is kept on disk unless it was sent or the
    /// user declined, so that a failure doesn't lose the edit.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        if self.options.overrides.resend {
            return Err(Error::usage("a message that was sent can't be edited"));
        }

        let mut draft = None;
        let result = self.edit(context, &mut draft).await;
        if let Some(draft) = &mut draft {
            draft.keep &= match &result {
                Ok(conclusion) => conclusion.operation_id.is_none(),
                Err(error) => !error.is_answered_no(),
            };

            if draft.keep {
                let path = draft.path().display().to_string();
                context.console.warn(&format!(
                    "your edit was saved; to use it, add `--body {}`",
                    quote(&path)
                ));
            }
        }

        result
    }

    /// Gets the new body, shows the differences, and sends the new message.
    async fn edit(
        self,
        context: &mut Context<'_>,
        draft: &mut Option<EditorDraft>,
    ) -> Result<Conclusion> {
        let view_reason = self.view_reason(context)?;
        let actor = context.actor()?.name;
        let redactor = load_redactor(&context.settings)?;

        // The message gets a new id, which has no observations yet.
        let options = ReplayOptions {
            reset_observations: true,
            ..self.options
        };
        let replay = ReplayVerb::new(options, &context.settings)?;
        let mut guards = ConfiguredGuards::new(&context.settings, context.operator()?);
        // A prompt can still include someone else's stop.
        guards.stops.includes_others = self.postponed.include_postponed
            || (context.console.is_interactive() && !self.change.yes);
        let original = context
            .store
            .read(async |tx| read_editable_body(tx, &replay, &guards, self.id).await)
            .await?;
        // Older workers send by id (facts §18.10).
        let original_id = original.as_ref().map(|original| original.message_id);
        let message_id = original_id.map_or_else(Uuid::now_v7, uuid_v7_beside);

        let revision = match original {
            Some(original) => match self
                .revise(context, original, &view_reason, &redactor, draft)
                .await?
            {
                ControlFlow::Continue(revision) => revision,
                ControlFlow::Break(conclusion) => return Ok(conclusion),
            },
            // The dead letter can't be edited. `changes::run` reports the reason below.
            None => Revision::default(),
        };

        let verb = EditVerb {
            replay,
            options: self.options,
            edit: edits::BodyEdit {
                message_id,
                old_body: revision.old_body,
                new_body: revision.new_body,
            },
            changed_paths: revision.changed_paths,
            actor,
        };
        let mut items = SelectedItems::from_ids(vec![self.id]);
        self.postponed.apply_to(context, &mut items)?;
        let conclusion =
            changes::run(context, &verb, &items, &self.change, &BulkArgs::default()).await?;
        if verb.replay.may_leave_letters_behind() {
            warn_about_left_behind(context, &conclusion).await;
        }
        Ok(conclusion)
    }

    /// The reason to record for viewing the body. The view comes before any prompt for a reason.
    fn view_reason(&self, context: &Context<'_>) -> Result<ActionReason> {
        if let Some(reason) = changes::reason_before_preview(context, &self.change)? {
            return Ok(reason);
        }

        let flags = ViewReasonArgs {
            reason: None,
            ticket: self.change.ticket.clone(),
        };
        flags.action_reason(&context.settings)
    }

    /// Gets the new body and shows the differences. Breaks if there is nothing to send.
    async fn revise(
        &self,
        context: &mut Context<'_>,
        original: OriginalBody,
        reason: &ActionReason,
        redactor: &Redactor,
        draft: &mut Option<EditorDraft>,
    ) -> Result<ControlFlow<Conclusion, Revision>> {
        // A fleet run writes nothing to the audit log, not even a view, so it shows no values
        // from the body.
        let shows_values = context.fleet_member().is_none();
        if shows_values {
            original.viewed.record(context, reason).await;
        } else if self.body.is_none() {
            context.console.note(
                "this command opens the body in your editor and sends the result as a new message",
            );
            return Ok(ControlFlow::Break(PreviewCounts::ready(1).into()));
        }

        let before: Value = serde_json::from_str(&original.text).map_err(|error| {
            Error::conflict("the body is too deeply nested to edit").because(error)
        })?;
        let given = self.obtain_new_body(context, &original.text, draft)?;
        let after = complete_body(&before, given).map_err(|problem| problem.into_error(self.id))?;

        let differences = compare(&before, &after, redactor);
        if differences.is_empty() {
            // The editor may have changed the encoding or the line endings, but nothing else.
            if let Some(draft) = draft {
                draft.keep = false;
            }
            context
                .console
                .note("the body is unchanged, so nothing was sent");
            return Ok(ControlFlow::Break(PreviewCounts::SKIPPED.into()));
        }

        for difference in &differences {
            let line = if shows_values {
                describe_difference(difference)
            } else {
                format!(
                    "{} would change",
                    escape_terminal(&changed_path(difference))
                )
            };
            context.console.note(&line);
        }

        for warning in describe_type_changes(&before, &after) {
            context.console.warn(&warning);
        }

        Ok(ControlFlow::Continue(Revision {
            old_body: original.text,
            new_body: after.to_string(),
            changed_paths: differences.iter().map(changed_path).collect(),
        }))
    }

    /// Reads the new body from `--body` or from the editor.
    fn obtain_new_body(
        &self,
        context: &mut Context<'_>,
        old_body: &str,
        draft: &mut Option<EditorDraft>,
    ) -> Result<Value> {
        if let Some(file) = &self.body {
            return read_body(context, file);
        }

        if !context.console.is_interactive() {
            return Err(Error::usage("can't open an editor without a terminal")
                .hint("pass the new body with `--body FILE`, or `--body -` for standard input"));
        }

        let editor = context
            .env
            .var("VISUAL")
            .or(context.env.var("EDITOR"))
            .map(str::to_owned);
        let Some(editor) = editor else {
            return Err(Error::usage("no editor is configured")
                .hint("set VISUAL or EDITOR, or pass the new body with `--body FILE`"));
        };

        let draft = draft.insert(EditorDraft::new(&context.env.temp_dir(), old_body)?);

        loop {
            let edited = draft.edit(&editor);
            // The editor may have saved before it failed.
            draft.keep =
                std::fs::read(draft.path()).is_ok_and(|saved| saved != old_body.as_bytes());
            edited?;

            let text = read_file(draft.path(), MAX_MESSAGE_BYTES);
            let problem = match text.as_deref().map(parse_body) {
                Ok(Ok(body)) => return Ok(body),
                Ok(Err(problem)) => format!("the body is not valid JSON: {problem}"),
                Err(error) => format!("could not read the body: {error}"),
            };
            context.console.warn(&problem);

            if !terminal::confirm_with_default("Edit it again?", true)? {
                return Err(terminal::declined_error());
            }
        }
    }
}

/// Reads the body of the dead letter that `id` names. Returns `None` if it cannot be edited.
async fn read_editable_body(
    tx: &mut ReadTx<'_>,
    replay: &ReplayVerb,
    guards: &ConfiguredGuards,
    id: Uuid,
) -> Result<Option<OriginalBody>> {
    let mut planned = guards::plan(tx, replay, ItemBatch::from_ids(&[id]), Some(guards)).await?;
    object_to_uneditable(&mut planned, tx.rules());
    // No instance has tried the copy, so its receptors will run.
    let is_ready = planned.iter().any(|item| {
        item.decisive_objections(&replay.overrides())
            .iter()
            .all(|it| it.can_be_confirmed() || it.code == ObjectionCode::ReceptorsSkipped)
    });
    if !is_ready {
        return Ok(None);
    }

    let Some(target) = planned.iter().find_map(|item| item.target.as_ref()) else {
        return Ok(None);
    };
    let Some(dead_letter_id) = target.dead_letter_id else {
        return Ok(None);
    };

    let mut viewed = ViewedMessages::default();
    viewed.add(
        &tx.capabilities().service,
        [target.message_id, dead_letter_id],
    );
    let body = edits::fetch_body(tx, dead_letter_id).await?;
    Ok(body.map(|text| OriginalBody {
        message_id: target.message_id,
        text,
        viewed,
    }))
}

/// Reads the body from `file`, or from standard input if it is `-`.
fn read_body(context: &mut Context<'_>, file: &str) -> Result<Value> {
    let text = if file == "-" {
        read_text(context.console.stdin(), MAX_MESSAGE_BYTES).map_err(|error| {
            Error::usage("could not read the body from standard input").because(error)
        })?
    } else {
        read_file(file, MAX_MESSAGE_BYTES).map_err(|error| {
            Error::usage(format!("could not read the --body file {file}")).because(error)
        })?
    };
    parse_body(&text)
        .map_err(|problem| Error::usage(format!("the body is not valid JSON: {problem}")))
}

fn compare(before: &Value, after: &Value, redactor: &Redactor) -> Vec<JsonDifference> {
    differences(
        DiffSide {
            value: before,
            redacted: &redacted(before, redactor),
        },
        DiffSide {
            value: after,
            redacted: &redacted(after, redactor),
        },
        NumberComparison::AsWritten,
    )
}

fn redacted(body: &Value, redactor: &Redactor) -> Value {
    let mut body = body.clone();
    redactor.redact(&mut body);
    body
}

fn changed_path(difference: &JsonDifference) -> String {
    describe_path(&difference.path)
}

fn describe_difference(difference: &JsonDifference) -> String {
    let format_value = |value: &Option<Value>| match value {
        None => "nothing".to_owned(),
        Some(value) => {
            truncate_width(&escape_terminal(&value.to_string()), VALUE_WIDTH).into_owned()
        }
    };
    let before = format_value(&difference.left);
    let after = format_value(&difference.right);

    let path = changed_path(difference);
    let path = escape_terminal(&path);
    if difference.left == difference.right {
        format!("{path}: changed, but its value is hidden")
    } else {
        format!("{path}: {before} -> {after}")
    }
}
