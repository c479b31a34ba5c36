//! Checks that a repair is still the one that was planned.

use super::attempt::RepairSession;
use super::history::RepairHistory;
use crate::domain::saga::repair::{ParticipantAnswer, steps_done, steps_duplicated};
use crate::invocation::suggest::command;
use crate::store::operator::repairs::RepairRefusal;

impl RepairSession<'_> {
    /// Checks the plan and the saga's other repairs for a reason to refuse.
    pub(super) fn check_records(&self, history: &RepairHistory) -> Result<(), RepairRefusal> {
        history.check_effect(self.task)?;

        if let Some(earlier) = history.repair_to_verify(self.task) {
            let resume = command!("operation resume {}", earlier.operation_id);
            let why = format!("another operation has made this repair, and {resume} confirms it");
            return Err(RepairRefusal::new("other-repair", why));
        }

        let planned = self.operation.options.revision.as_ref();
        if planned.is_some_and(|planned| *planned != self.task.saga.revision()) {
            let why = "the saga has changed since the repair was planned";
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
    /// step can take effect without changing the saga, and nobody has agreed to undo it then.
    pub(super) fn check_answers(&self, answers: &[ParticipantAnswer]) -> Result<(), RepairRefusal> {
        self.task.check_answers(answers)?;

        let options = &self.operation.options;
        let Some(undoes) = &options.undoes else {
            return Ok(());
        };
        let late = find_unplanned(steps_done(answers), undoes)
            .or_else(|| find_unplanned(steps_duplicated(answers), &options.duplicates));
        if let Some(late) = late {
            let why = format!("the step {late} has taken effect since the repair was planned");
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
