//! Prints the preview of a change.

use serde_json::json;
use uuid::Uuid;

use super::closing::format_matched;
use super::kinds::{PLAN, PlanRow};
use super::preview_screen::show_dry_run;
use super::wording::ActionWording;
use super::{ItemReport, ReportStage, needs_totals_line, preview_counts, should_list_items};
use crate::changes::engine::preview::Preview;
use crate::domain::change::{ChangeAction, ItemResult};
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::error::{ExitStatus, Result};
use crate::output::format::{Format, Summary};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::OperationResult;

pub(in crate::changes) struct PreviewReport<'a> {
    pub action: ChangeAction,
    pub preview: &'a Preview,
    /// Whether ids selected the items.
    pub selected_by_ids: bool,
    pub overrides: &'a [&'static str],
    /// Identifies the plan, if one was made.
    pub digest: Option<&'a str>,
    /// The id of the operation, if its plan was saved to be applied later.
    pub saved_operation: Option<Uuid>,
}

impl PreviewReport<'_> {
    pub fn print(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let members = self.preview.member_count;
        let layout = context.console.layout();
        let is_for_people = layout.is_default_for_people();
        let lists_each_item = if is_for_people {
            layout.wide && should_list_items(self.preview, layout.wide)
        } else {
            self.selected_by_ids
        };

        if self.saved_operation.is_none() && lists_each_item {
            self.print_items(context)?;
        } else if is_for_people {
            self.show_screen(context.console)?;
        } else {
            self.print_groups(context)?;
        }

        let counts = PreviewCounts {
            is_estimated: self.preview.is_estimated(),
            ..preview_counts(self.preview.tally(), self.preview.unknown_count)
        };
        let status = if self.selected_by_ids {
            ExitStatus::Ok
        } else {
            context.list_exit_status(members)
        };
        Ok(Conclusion::from(counts).with_status(status))
    }

    fn print_items(&self, context: &mut Context<'_>) -> Result<()> {
        let mut outcomes = self.preview.items.clone();
        for outcome in &mut outcomes {
            if outcome.result == ItemResult::Done {
                outcome.result = ItemResult::Pending;
            }
        }

        let result = OperationResult {
            operation_id: Uuid::nil(),
            outcomes,
        };
        ItemReport::new(self.action, ReportStage::Preview, &result)
            .with_overrides(self.overrides)
            .print(context)?;
        Ok(())
    }

    fn show_screen(&self, console: &mut Console) -> Result<()> {
        show_dry_run(console, self.action, self.preview)?;
        if needs_totals_line(console.layout()) {
            console.note(&self.format_totals());
        }
        Ok(())
    }

    fn print_groups(&self, context: &mut Context<'_>) -> Result<()> {
        let Self {
            action,
            preview,
            digest,
            saved_operation: kept,
            ..
        } = *self;

        let mut groups = preview.groups();
        if context.console.layout().format == Format::Ids {
            // Print the operation id only once. A plan that is not saved has no id.
            groups.truncate(if kept.is_some() { 1 } else { 0 });
        }
        let rows: Vec<_> = groups
            .into_iter()
            .map(|group| PlanRow {
                operation: kept,
                group,
            })
            .collect();

        let mut summary = Summary::new();
        summary.insert("operation_id".to_owned(), json!(kept));
        summary.insert("action".to_owned(), json!(action.name()));
        for (key, value) in preview.tally().summary_fields() {
            summary.insert(key.to_owned(), value);
        }
        summary.insert("digest".to_owned(), json!(digest));
        summary.insert("judged".to_owned(), json!(preview.checked_count));
        summary.insert("ready".to_owned(), json!(preview.ready_count()));

        context.console.emit(&PLAN, &rows, None, &summary)?;
        context.console.note(&self.format_totals());
        Ok(())
    }

    /// Formats the numbers of items that would and would not be changed as a sentence.
    fn format_totals(&self) -> String {
        let Preview {
            member_count: members,
            checked_count: checked,
            ..
        } = *self.preview;
        let action = self.action.name();
        if self.digest.is_none() && !self.selected_by_ids && checked == 0 && members > 0 {
            return format!("{action}: {members} matched; the items were not checked individually");
        }

        let ready = checked - self.preview.skipped_count();
        let participle = ActionWording::of(self.action).participle;
        let separator = if checked < members {
            format!("; in a sample of {checked},")
        } else {
            ",".to_owned()
        };

        let counts = preview_counts(self.preview.tally(), self.preview.unknown_count);
        let matched = format_matched(members, counts.unknown);
        let mut text = format!("{action}: {matched}{separator} {ready} would be {participle}");
        for (count, label) in [(counts.skipped, "skipped"), (counts.unknown, "not found")] {
            if count > 0 {
                text += &format!(", {count} {label}");
            }
        }
        text
    }
}
