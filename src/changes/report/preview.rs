//! Prints what a change would do.

use serde_json::json;
use uuid::Uuid;

use super::kinds::{PLAN, PlanRow};
use super::{ItemReport, Stage, is_for_people, lists_items, previewed};
use crate::base::text::escape_terminal;
use crate::changes::engine::assessment::Assessment;
use crate::domain::change::{Action, ItemResult, Outcome};
use crate::domain::conclusion::Conclusion;
use crate::error::{ExitStatus, Result};
use crate::output::format::{Format, Summary};
use crate::session::context::Context;
use crate::store::Settled;

pub(in crate::changes) struct Preview<'a> {
    pub action: Action,
    pub assessment: &'a Assessment,
    /// Whether ids selected the items.
    pub named: bool,
    pub overrides: &'a [&'static str],
    /// Identifies the plan, if one was made.
    pub digest: Option<&'a str>,
    /// The operation, if its plan can be applied later.
    pub kept: Option<Uuid>,
}

impl Preview<'_> {
    pub fn print(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let Assessment {
            members,
            judged,
            items,
            ..
        } = self.assessment;

        let layout = context.console.layout();
        let one_by_one = if is_for_people(layout) {
            lists_items(self.assessment, layout.wide)
        } else {
            self.named && items.len() as u64 == *members
        };

        if self.kept.is_none() && one_by_one {
            self.print_items(context)?;
        } else if is_for_people(layout) {
            self.print_summary(context)?;
        } else {
            self.print_groups(context)?;
        }

        let skipped = judged - self.assessment.ready();
        let conclusion =
            Conclusion::from(previewed(members.saturating_sub(skipped), skipped, items));
        Ok(conclusion.with_status(if self.named {
            ExitStatus::Ok
        } else {
            context.status_of_list(*members)
        }))
    }

    fn print_items(&self, context: &mut Context<'_>) -> Result<()> {
        let for_people = is_for_people(context.console.layout());
        let would_be = |outcome: &Outcome| Outcome {
            result: match outcome.result {
                ItemResult::Done => ItemResult::Pending,
                result => result,
            },
            message: if for_people {
                self.assessment.describe(outcome)
            } else {
                outcome.message.clone()
            },
            ..outcome.clone()
        };
        let outcomes = self.assessment.items.iter().map(would_be).collect();
        let settled = Settled {
            operation_id: Uuid::nil(),
            outcomes,
        };
        let report = ItemReport::new(self.action, Stage::Preview, &settled);

        ItemReport {
            overrides: self.overrides,
            ..report
        }
        .print(context)
        .map(drop)
    }

    /// Prints what the items have in common, the warnings and the objections.
    fn print_summary(&self, context: &mut Context<'_>) -> Result<()> {
        let common = self.assessment.common();
        let text: String = common
            .iter()
            .map(|line| format!("  {}\n", escape_terminal(line)))
            .collect();
        context.console.print(&text)?;

        let wide = context.console.layout().wide;
        self.assessment
            .warning_lines(wide)
            .iter()
            .for_each(|line| context.console.warn(line));
        context.console.note(&self.totals());
        self.assessment
            .skip_reasons(wide)
            .iter()
            .for_each(|line| context.console.note(&format!("  {line}")));

        Ok(())
    }

    fn print_groups(&self, context: &mut Context<'_>) -> Result<()> {
        let Self {
            action,
            assessment,
            digest,
            kept,
            ..
        } = *self;

        // Print the operation id only once. A plan that is not kept has no id.
        let ids = context.console.layout().format == Format::Ids;
        let groups = assessment.groups().into_iter().take(if ids {
            usize::from(kept.is_some())
        } else {
            usize::MAX
        });
        let rows: Vec<_> = groups
            .map(|group| PlanRow {
                operation: kept,
                group,
            })
            .collect();

        let mut summary = Summary::new();
        summary.insert("operation_id".to_owned(), json!(kept));
        summary.insert("action".to_owned(), json!(action.name()));
        summary.insert("matched".to_owned(), json!(assessment.members));
        summary.insert("digest".to_owned(), json!(digest));
        summary.insert("judged".to_owned(), json!(assessment.judged));
        summary.insert("ready".to_owned(), json!(assessment.ready()));
        context.console.emit(&PLAN, &rows, None, &summary)?;
        context.console.note(&self.totals());
        Ok(())
    }

    /// How many items would be changed, and how many would not, as a sentence.
    fn totals(&self) -> String {
        let Self {
            action, assessment, ..
        } = *self;
        let (members, judged, action, past) = (
            assessment.members,
            assessment.judged,
            action.name(),
            action.past(),
        );
        if self.digest.is_none() && !self.named && judged == 0 && members > 0 {
            return format!("{action}: {members} matched; the items were not checked individually");
        }

        let left = match judged - assessment.ready() {
            0 => String::new(),
            left => format!(", {left} skipped"),
        };
        let so_far = if judged < members {
            format!(" of the {judged} checked so far")
        } else {
            String::new()
        };

        format!(
            "{action}: {members} matched, {} would be {past}{left}{so_far}",
            assessment.ready()
        )
    }
}
