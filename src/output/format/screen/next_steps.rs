//! The commands that are suggested at the end of a screen.

use unicode_width::UnicodeWidthStr;

use super::text::Text;
use crate::invocation::suggest::SuggestedCommand;
use crate::output::format::fit::GAP;
use crate::output::format::layout::Layout;

/// Without a terminal, one command with many ids must not push all purposes out of sight.
const MAX_ALIGNED_WIDTH: usize = 400;
const LABEL: &str = "Next:  ";

/// A command that works as pasted, and what it is for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NextStep {
    /// The whole command line.
    pub line: String,
    /// A short imperative in lower case, such as `run it again`.
    pub purpose: String,
}

impl NextStep {
    /// People stop reading a longer list, and then miss the step that matters.
    pub const USUAL_LIMIT: usize = 3;

    pub fn new(command: &SuggestedCommand, purpose: impl Into<String>) -> Self {
        Self {
            line: command.line(),
            purpose: purpose.into(),
        }
    }

    /// Renders the steps. The purposes are beside their commands if all of them fit there,
    /// and otherwise below.
    pub fn render_all(steps: &[Self], layout: &Layout) -> Vec<String> {
        let steps: Vec<(Text, Text)> = steps
            .iter()
            .map(|step| (Text::command_line(&step.line), Text::muted(&step.purpose)))
            .collect();

        let width_of = |text: &Text| text.plain(layout).width();
        let widest_command = steps.iter().map(|step| width_of(&step.0)).max();
        let widest_purpose = steps.iter().map(|step| width_of(&step.1)).max();
        let purpose_offset = widest_command.unwrap_or(0) + GAP;
        let width = layout.width.unwrap_or(MAX_ALIGNED_WIDTH);
        let width = width.saturating_sub(LABEL.len());
        let fits_beside = purpose_offset + widest_purpose.unwrap_or(0) <= width;

        let mut lines = Vec::new();
        for (command, purpose) in &steps {
            let line = command.render(width, layout).concat();
            let purpose = purpose.render(width.saturating_sub(GAP), layout);
            if fits_beside {
                let padding = purpose_offset - width_of(command);
                lines.push(format!("{line}{:padding$}{}", "", purpose.join(" ")));
            } else {
                lines.push(line);
                lines.extend(purpose.iter().map(|line| format!("{:GAP$}{line}", "")));
            }
        }

        for (index, line) in lines.iter_mut().enumerate() {
            let label = if index == 0 { LABEL } else { "" };
            *line = format!("{label:0$}{line}", LABEL.len());
        }
        lines
    }
}
