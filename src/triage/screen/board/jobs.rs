//! Starts commands, and follows them.
//!
//! A job stays in its dialog until the operator confirms it. It then continues in the background,
//! and is listed under "Your changes".

use std::collections::BTreeSet;

use super::dialog::{DialogContent, PendingAction};
use super::form::FormState;
use super::offers::READ_ONLY_REFUSAL;
use super::{Board, BoardEffect, JobEvent};
use crate::base::sentences::capitalize;
use crate::invocation::shell::{parse_arguments, quote_argument};
use crate::invocation::suggest::{PROGRAM_NAMES, SuggestedCommand};
use crate::invocation::{CommandId, Flag, Invocation, TypedCommand};
use crate::output::format::{Mark, Tone};
use crate::output::terminal::{ConsentForm, FormAnswers};
use crate::triage::screen::model::action::{ActionKey, KeyCommand};
use crate::triage::screen::model::change::ChangeSummary;
use crate::triage::screen::model::item::ItemTopic;
use crate::triage::screen::model::job::{Job, JobId, JobOrigin};
use crate::triage::screen::model::problem::ProblemId;

/// The commands that start an editor or other programs on the terminal, or draw on it themselves.
const NEED_THE_TERMINAL: [CommandId; 6] = [
    CommandId::Connect,
    CommandId::Demo,
    CommandId::DlqEdit,
    CommandId::Runbook,
    CommandId::Runner,
    CommandId::Watch,
];

/// The reason for the last change, which is offered again for the same key on similar items.
pub(super) struct LastReason {
    key: ActionKey,
    problem: ProblemId,
    topics: BTreeSet<ItemTopic>,
    text: String,
}

impl LastReason {
    fn applies_to(&self, origin: &JobOrigin) -> bool {
        origin.key == self.key
            && origin.problem == self.problem
            && origin.topics.is_subset(&self.topics)
    }
}

impl Board {
    pub fn job(&self, id: JobId) -> Option<&Job> {
        self.jobs.iter().find(|job| job.id == id)
    }

    pub(super) fn job_mut(&mut self, id: JobId) -> Option<&mut Job> {
        self.jobs.iter_mut().find(|job| job.id == id)
    }

    pub fn is_undone(&self, job: &Job) -> bool {
        self.jobs.iter().any(|other| other.has_undone(job))
    }

    /// Sums up the changes, the latest first.
    pub fn your_changes(&self) -> Vec<ChangeSummary> {
        let changes = self.jobs.iter().rev().filter(|job| job.is_change());
        let summaries = changes.map(|job| job.summarize(self.is_undone(job)));
        summaries
            .map(|summary| ChangeSummary {
                sentence: self.ids.in_sentence(&summary.sentence),
                ..summary
            })
            .collect()
    }

    pub fn running_change(&self) -> Option<&Job> {
        self.jobs
            .iter()
            .rfind(|job| job.is_running() && job.is_change())
    }

    pub(super) fn run_key_command(
        &mut self,
        mut command: KeyCommand,
        origin: JobOrigin,
    ) -> Option<BoardEffect> {
        match command.question.take() {
            Some(question) => {
                let action = PendingAction::Start(Box::new(command), origin);
                self.open_question(question, action);
                None
            }
            None => self.start_for_key(command, origin),
        }
    }

    pub(super) fn start_for_key(
        &mut self,
        command: KeyCommand,
        origin: JobOrigin,
    ) -> Option<BoardEffect> {
        let effect = self.run_line(&command.command.arguments())?;

        let job = self.jobs.last_mut()?;
        job.title = capitalize(command.label);
        job.origin = Some(origin);
        Some(effect)
    }

    /// Starts a command line, which may begin with the program's name.
    pub(super) fn run_line(&mut self, line: &str) -> Option<BoardEffect> {
        let Some(mut args) = parse_arguments(line) else {
            return self.refuse("The closing quote is missing.");
        };
        if args
            .first()
            .is_some_and(|word| PROGRAM_NAMES.contains(&word.as_str()))
        {
            args.remove(0);
        }

        let mut typed = TypedCommand::new(&args);
        typed.begin_with_name();
        let Some(outline) = typed.outline() else {
            let line = args.join(" ");
            return self.refuse(format!("`{line}` is not a command. `help all` lists them."));
        };

        // A dialog shows this screen's database, so a command for another one gets the terminal.
        let is_for_this_service = self.is_for_this_service(&outline);
        if is_for_this_service {
            typed.remove(Flag::Profile);
            typed.remove(Flag::Schema);
        }
        let needs_terminal = NEED_THE_TERMINAL.contains(&outline.command) || !is_for_this_service;
        let opens_screen = outline.command == CommandId::Watch;
        if self.settings.is_read_only && (opens_screen || !outline.is_read_only()) {
            return self.refuse(READ_ONLY_REFUSAL);
        }

        self.last_job_id += 1;
        let id = JobId(self.last_job_id);
        let args = typed.into_words();
        let words: Vec<String> = args.iter().map(|word| quote_argument(word)).collect();
        let mut job = Job::new(
            id,
            SuggestedCommand::new(words.join(" ")),
            outline,
            self.server_time(),
        );
        job.is_in_foreground = needs_terminal;
        self.jobs.push(job);

        if needs_terminal {
            return Some(BoardEffect::RunInForeground(id, args));
        }
        self.open_dialog(DialogContent::Job(id, None));
        Some(BoardEffect::Start(id, args))
    }

    /// Whether a command's connection flags, if it has any, select what the screen shows.
    fn is_for_this_service(&self, command: &Invocation) -> bool {
        let agrees = |flag, own: Option<&str>| !command.has(flag) || command.value(flag) == own;

        agrees(Flag::Profile, self.settings.profile.as_deref())
            && agrees(Flag::Schema, Some(&self.settings.service))
            && !command.has(Flag::DatabaseUrl)
            && !command.has(Flag::Fleet)
    }

    /// Closes a job's dialog, and stops the job if it is still running.
    pub(super) fn dismiss_job(&mut self, id: JobId) -> Option<BoardEffect> {
        let is_running = self.job(id)?.is_running();
        self.drop_finished_queries();
        is_running.then_some(BoardEffect::Stop(id))
    }

    pub(super) fn confirm_job(
        &mut self,
        id: JobId,
        answers: FormAnswers,
        overrides: &[&str],
    ) -> Option<BoardEffect> {
        let job = self.job_mut(id)?;
        job.confirm(overrides);

        let reason = Some(answers.reason.clone()).filter(|reason| !reason.is_empty());
        if let Some((origin, text)) = job.origin.as_ref().zip(reason) {
            self.last_reason = Some(LastReason {
                key: origin.key,
                problem: origin.problem,
                topics: origin.topics.clone(),
                text,
            });
        }

        self.cursor.marks.clear();
        self.arrange();
        Some(BoardEffect::Answer(id, answers))
    }

    /// Answers a preliminary question, and keeps the dialog open for the rest of the preview.
    pub(super) fn resume_preview(
        &mut self,
        id: JobId,
        answers: FormAnswers,
        overrides: &[&str],
    ) -> Option<BoardEffect> {
        let job = self.job_mut(id)?;
        job.command = job.command_with(overrides);
        self.open_dialog(DialogContent::Job(id, None));
        Some(BoardEffect::Answer(id, answers))
    }

    pub(super) fn apply_job_event(&mut self, id: JobId, event: JobEvent) -> Option<BoardEffect> {
        let job = self.job_mut(id)?;
        match event {
            JobEvent::Output(text) => job.output.add_output(&text),
            JobEvent::Remark(text) => job.output.add_remark(&text),
            JobEvent::Failure(message) => job.failure = Some(message),
            JobEvent::Progress(progress) if progress == job.progress => {}
            JobEvent::Progress(progress) => {
                job.progress = progress;
                self.arrange();
            }
            JobEvent::ChangeBegun(operation) => {
                job.begun_operation = Some(operation);
                self.arrange();
            }
            JobEvent::Question(form) => return self.ask(id, form),
            JobEvent::Finished(conclusion) => {
                job.conclusion = Some(conclusion);
                return self.finish(id);
            }
        }
        None
    }

    fn has_dialog(&self, id: JobId) -> bool {
        let content = self.dialog.as_ref().map(|dialog| &dialog.content);
        matches!(content, Some(DialogContent::Job(shown, _)) if *shown == id)
    }

    fn ask(&mut self, id: JobId, form: ConsentForm) -> Option<BoardEffect> {
        // Nobody is looking at a job whose dialog was closed, so nobody can consent.
        if !self.has_dialog(id) {
            return Some(BoardEffect::Stop(id));
        }

        let origin = self.job(id)?.origin.as_ref();
        let last_reason = self
            .last_reason
            .as_ref()
            .filter(|last| origin.is_some_and(|origin| last.applies_to(origin)));
        let reason = last_reason
            .map(|last| &last.text)
            .or(self.settings.incident_reason.as_ref());

        let form = FormState::new(form, reason.cloned());
        self.open_dialog(DialogContent::Job(id, Some(Box::new(form))));
        None
    }

    fn finish(&mut self, id: JobId) -> Option<BoardEffect> {
        let job = self.job(id)?;
        // A change that was never confirmed has done nothing.
        let may_have_written =
            job.is_change() || !(job.outline.is_read_only() || job.outline.is_change());

        if job.is_change() && !self.has_dialog(id) {
            let summary = job.summarize(false);
            let tone = match summary.mark {
                Mark::Done => Tone::Good,
                Mark::Failed => Tone::Urgent,
                _ => Tone::Warning,
            };
            let hint = if tone == Tone::Good {
                ""
            } else {
                " \"Your changes\" has the details."
            };
            self.tell(summary.sentence + hint, tone);
        }

        self.drop_finished_queries();
        self.arrange();
        may_have_written.then(|| {
            self.expire_after_change();
            BoardEffect::Refresh
        })
    }

    /// Forgets the jobs that have ended without a change, once nothing shows them.
    fn drop_finished_queries(&mut self) {
        let mut jobs = std::mem::take(&mut self.jobs);
        jobs.retain(|job| job.is_running() || job.is_change() || self.has_dialog(job.id));
        self.jobs = jobs;
    }
}
