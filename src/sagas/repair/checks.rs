//! Checks that a repair is still the one that was planned.

use super::attempt::RepairSession;
use super::history::RepairHistory;
use crate::domain::saga::repair::{ParticipantAnswer, RepairFacts, steps_done, steps_duplicated};
use crate::invocation::suggest::command;
use crate::store::operator::repairs::RepairRefusal;

impl RepairSession<'_> {
    /// Checks the plan and the saga's other repairs for a reason to refuse.
    pub(super) fn check_records(&self, history: &RepairHistory) -> Result<(), RepairRefusal> {
        history.check_effect(self.task)?;
        history.check_other_plans(self.task, self.operation)?;

        if let Some(earlier) = history.repair_to_verify(self.task) {
            let resume = command!("operation resume {}", earlier.operation_id);
            let why = format!("another operation has made this repair, and {resume} confirms it");
            return Err(RepairRefusal::new("other-repair", why));
        }

        if let Some(change) = self.operation.options.describe_saga_change(self.task.saga) {
            let why = format!("{change} since the repair was planned");
            return Err(RepairRefusal::new("moved", why));
        }

        // `--again` repeats the attempts that its planner saw, and not one that came later.
        if let Some(known) = &self.operation.options.follows
            && let Some(newer) = history
                .attempts()
                .find(|attempt| !known.contains(&attempt.operation_id))
        {
            let why = format!(
                "{} has made another attempt since this one was planned (operation {})",
                newer.actor, newer.operation_id
            );
            return Err(RepairRefusal::new("moved", why));
        }
        Ok(())
    }

    /// Checks the participants' answers against the rules of the repair, and against its plan. A
    /// payment can take effect without changing the saga, and nobody has agreed to undo it then.
    pub(super) fn check_answers(&self, answers: &[ParticipantAnswer]) -> Result<(), RepairRefusal> {
        self.task.check_answers(answers)?;

        let Some(change) = self.describe_change(answers) else {
            return Ok(());
        };

        let mut why = format!("{change} since the repair was planned");
        if let Some(planned) = &self.operation.options.facts
            && let Some(advice) =
                planned.advise_on_change(&RepairFacts::new(self.task.saga, answers))
        {
            why = format!("{why}. {advice}");
        }
        Err(RepairRefusal::new("moved", why))
    }

    fn describe_change(&self, answers: &[ParticipantAnswer]) -> Option<String> {
        let options = &self.operation.options;
        if options.facts.is_some() {
            return options.describe_change(&RepairFacts::new(self.task.saga, answers));
        }

        // A stored plan without facts lists at most the steps.
        let late = find_unplanned(steps_done(answers), options.undoes.as_ref()?)
            .or_else(|| find_unplanned(steps_duplicated(answers), &options.duplicates))?;
        Some(format!("the step {late} has taken effect"))
    }

    /// Refuses an effect that the plan's preview did not announce.
    pub(super) fn check_announced(&self) -> Result<(), RepairRefusal> {
        let options = &self.operation.options;
        let was_refused = options.facts.is_some() && options.preview.is_empty();
        if was_refused || options.confirms.is_some() {
            let why = "the saga has changed since the preview, which showed no repair";
            return Err(RepairRefusal::new("moved", why));
        }
        Ok(())
    }
}

fn find_unplanned<'s>(steps: Vec<&'s str>, planned: &[String]) -> Option<&'s str> {
    steps
        .into_iter()
        .find(|step| planned.iter().all(|planned| planned != step))
}
