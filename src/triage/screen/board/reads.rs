//! Decides what to read next, and applies the results.

use std::time::Duration;

use super::inventory::ListFreshness;
use super::{Board, CachedFacts};
use crate::domain::operation::OperationState;
use crate::output::format::{Mark, Tone};
use crate::triage::sample::Sample;
use crate::triage::screen::model::change::RecordStatus;
use crate::triage::screen::model::item::{Item, ListSource};
use crate::triage::screen::model::job::JobId;
use crate::triage::screen::model::problem::{self, Problem, ProblemId};
use crate::triage::screen::read::{ReadResult, ReadTask};

/// A list is read again after this time, even if its number is unchanged.
pub(super) const LIST_LIFETIME: Duration = Duration::from_secs(30);
/// The facts about a selection are read once it has rested this long, so that scrolling causes no
/// queries.
const FACTS_DELAY: Duration = Duration::from_millis(100);

impl Board {
    /// The most urgent read other than a sample. What is on the screen comes first.
    pub fn next_read(&self) -> Option<ReadTask> {
        if let Some(task) = self.next_change_to_read() {
            return Some(task);
        }

        let shown = self.shown_list();
        if let Some(source) = shown
            && self.inventory.freshness(source) != ListFreshness::Current
        {
            return Some(ReadTask::List(source));
        }
        if let Some(task) = self.next_facts_to_read() {
            return Some(task);
        }

        let mut sources = self
            .inventory
            .problems
            .iter()
            .filter_map(Problem::list_source);
        sources
            .find(|source| self.inventory.freshness(*source) == ListFreshness::Expired)
            .map(ReadTask::List)
            .or((!self.is_access_current).then_some(ReadTask::Access))
    }

    pub fn shown_list(&self) -> Option<ListSource> {
        match &self.cursor.opened {
            Some(opened) => Some(opened.source),
            None => self.selected_problem()?.problem.list_source(),
        }
    }

    fn next_change_to_read(&self) -> Option<ReadTask> {
        let mut outdated = self
            .jobs
            .iter()
            .filter(|job| job.is_change() && !job.is_record_current);
        outdated.find_map(|job| Some(ReadTask::Change(job.id, job.operation_to_read()?)))
    }

    fn next_facts_to_read(&self) -> Option<ReadTask> {
        let is_moving = |pressed_at| self.now.duration_since(pressed_at) < FACTS_DELAY;
        if self.last_input_at.is_some_and(is_moving) || self.dialog.is_some() {
            return None;
        }

        let selection = self.selection()?;
        let cached = self.facts.get(&selection.key());
        let is_needed = selection.problem.id != ProblemId::YourChanges
            && cached.is_none_or(|cached| cached.is_stale);
        is_needed.then(|| ReadTask::Facts(Box::new(selection)))
    }

    pub(super) fn apply_read(&mut self, result: ReadResult) {
        match result {
            ReadResult::Sample(Ok(sample)) => self.apply_sample(&sample),
            // The server may come back, so the screen stays open.
            ReadResult::Sample(Err(error)) => self.refresh_error = Some(error),
            ReadResult::List(source, list) => self.inventory.set_list(source, list),
            ReadResult::Facts(key, facts) => {
                let cached = CachedFacts {
                    facts: *facts,
                    is_stale: false,
                };
                self.facts.insert(key, cached);
            }
            ReadResult::Change(id, record) => self.apply_record(id, record),
            ReadResult::Access(access) => {
                self.is_access_current = true;
                if let Some(access) = access {
                    self.access = access;
                }
            }
        }

        self.arrange_after_refresh();
        self.collect_ids();
    }

    /// Applies the record of a job, which is `None` if it could not be read.
    fn apply_record(&mut self, id: JobId, record: Option<RecordStatus>) {
        let Some(job) = self.job_mut(id) else {
            return;
        };

        let before = job.summarize(false);
        let state_before = job.followed_record().map(|record| record.state.clone());
        job.is_record_current = true;
        if let Some(record) = record {
            job.record = record;
        }

        let after = job.summarize(false);
        let is_decided = state_before == Some(OperationState::AwaitingApproval)
            && after.sentence != before.sentence;
        let has_failed_since = before.mark == Mark::Done && after.mark != Mark::Done;
        if is_decided || has_failed_since {
            self.tell(after.sentence + " See \"Your changes\".", Tone::Warning);
        }
    }

    fn apply_sample(&mut self, sample: &Sample) {
        self.figures.update(sample);
        self.apply_problems(problem::list_problems(sample));
    }

    /// Applies the problems of a new sample.
    pub fn apply_problems(&mut self, problems: Vec<Problem>) {
        self.sampled_at = self.now;
        if self.refresh_error.take().is_some() || self.now >= self.lists_expire_at {
            self.expire();
        }

        // Outcomes take a query for each change, so they are followed closely only while they are
        // shown.
        let are_changes_shown = self.cursor.problem == Some(ProblemId::YourChanges);
        for job in &mut self.jobs {
            if job.has_open_operation() || (are_changes_shown && job.has_pending_messages()) {
                job.is_record_current = false;
            }
        }

        // A requester's keys depend on whether a runner is alive.
        let has_runner_problem = |problems: &[Problem]| {
            problems
                .iter()
                .any(|problem| problem.id == ProblemId::RUNNER)
        };
        if has_runner_problem(&problems) != has_runner_problem(&self.inventory.problems) {
            self.is_access_current = false;
        }

        let opened = self.cursor.opened.as_ref().map(|opened| opened.source);
        self.inventory.set_problems(problems);
        self.inventory.drop_unused_lists(opened);
        self.arrange_after_refresh();
    }

    /// Marks everything as stale. The facts about the selection are shown until they are read again.
    fn expire(&mut self) {
        self.lists_expire_at = self.now + LIST_LIFETIME;
        self.is_access_current = false;
        self.inventory.expire_lists();
        for job in &mut self.jobs {
            if job.has_pending_messages() || matches!(job.record, RecordStatus::Unread) {
                job.is_record_current = false;
            }
        }

        let selected = self.selection().map(|selection| selection.key());
        self.facts.retain(|key, cached| {
            cached.is_stale = true;
            Some(key) == selected.as_ref()
        });
    }

    /// Like [`Self::expire`], after a change. The old facts may now offer keys that fail.
    pub(super) fn expire_after_change(&mut self) {
        self.expire();
        self.facts.clear();
    }

    /// Arranges the panes, and notes if that has put something else under the cursor.
    pub(super) fn arrange_after_refresh(&mut self) {
        let position = |board: &Self| {
            let selection = board.selection()?;
            let keys = if selection.is_problem() {
                Vec::new()
            } else {
                selection.items.iter().map(|item| item.key()).collect()
            };
            Some((selection.problem.id, keys))
        };

        let before = position(self);
        self.arrange();
        if before.is_some() && before != position(self) {
            self.selection_moved_at = Some(self.now);
        }
    }

    /// Lets the layout abbreviate the ids that can be on the screen, and forgets all others.
    fn collect_ids(&mut self) {
        let items = self.inventory.all_items().chain(&self.items);
        let facts = self.facts.values().flat_map(|cached| &cached.facts.ids);
        let origins = self
            .jobs
            .iter()
            .flat_map(|job| &job.origin)
            .flat_map(|origin| &origin.ids);
        let ids = items
            .map(|item| &**item)
            .filter_map(Item::uuid)
            .chain(facts.chain(origins).copied());

        let mut abbreviations = self.settings.layout.ids.clone();
        for (space, id) in ids {
            abbreviations.add(space, id);
        }
        self.ids = abbreviations;
    }
}
