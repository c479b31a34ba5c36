//! Draws a dialog over the panes: its text, which scrolls, and below that the fields of its form.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout as Split, Margin, Rect, Size};
use ratatui::style::{Color, Style, Stylize};
use ratatui::text::{Line, Span, Text as TextBlock};
use ratatui::widgets::Clear;
use unicode_width::UnicodeWidthStr;

use super::geometry::BORDERS;
use super::pane::{self, hint};
use super::{bars, help};
use crate::base::sentences::capitalize;
use crate::base::text::escape_terminal;
use crate::output::format::{Layout, Screen, Text, Tone};
use crate::output::terminal::fold_line;
use crate::triage::screen::board::dialog::{Dialog, DialogContent};
use crate::triage::screen::board::form::{FormField, FormState};
use crate::triage::screen::board::{Board, TextField};
use crate::triage::screen::model::job::Job;

const MAX_WIDTH: u16 = 100;
/// The columns of the border and of the margin inside it.
const FRAME_WIDTH: u16 = 4;
const LABEL_WIDTH: u16 = 10;
const MAX_COMMAND_LINES: usize = 2;

pub fn dialog_text_width(terminal: Size) -> u16 {
    terminal.width.min(MAX_WIDTH).saturating_sub(FRAME_WIDTH)
}

/// How many lines of the dialog's text don't fit.
pub fn dialog_overflow(board: &Board, dialog: &Dialog) -> usize {
    DialogParts::new(board, dialog).overflow(board.size)
}

struct DialogParts<'d> {
    title: String,
    /// Whether it is about a change, which must show if it is in production.
    is_change: bool,
    text: Vec<Line<'static>>,
    form: Option<&'d FormState>,
    /// The lines below the fields.
    closing: Vec<Line<'static>>,
    keys: Vec<(String, String)>,
}

impl<'d> DialogParts<'d> {
    fn new(board: &Board, dialog: &'d Dialog) -> Self {
        let layout = board.layout(dialog_text_width(board.size));
        let is_ready = board.accepts_confirmation(dialog);
        let mut parts = Self {
            title: String::new(),
            is_change: false,
            text: Vec::new(),
            form: None,
            closing: Vec::new(),
            keys: Vec::new(),
        };

        match &dialog.content {
            DialogContent::Help => {
                parts.title = "Keys".to_owned();
                parts.text = pane::screen_lines(&help::screen(), &layout);
                parts.keys.push(hint("Esc", "close"));
            }
            DialogContent::Question(question) => {
                let mut screen = Screen::default();
                screen.line(question.text.as_str());
                screen.line(format!("Type yes or no: {}", question.answer.text()));

                parts.title = board.settings.service.clone();
                parts.is_change = true;
                parts.text = pane::screen_lines(&screen, &layout);
                parts.keys.extend(is_ready.then(|| hint("Enter", "submit")));
                parts.keys.push(hint("Esc", "close"));
            }
            DialogContent::Job(id, form) => {
                if let Some(job) = board.job(*id) {
                    parts.title = pane::dotted(&[&job.title, &board.settings.service], &layout);
                    parts.form = form.as_deref();
                    parts.add_job(job, &layout);
                }
            }
        }

        if parts.form.is_some() {
            let is_read = dialog.offset >= parts.overflow(board.size);
            let enter = if is_read { "confirm" } else { "read on" };
            parts.keys.extend(is_ready.then(|| hint("Enter", enter)));
            parts.keys.push(hint("Esc", "cancel"));
        }
        parts
    }

    fn add_job(&mut self, job: &Job, layout: &Layout) {
        let width = layout.width.unwrap_or(usize::MAX);
        self.is_change = job.outline.is_change();
        self.text = job
            .output
            .lines
            .iter()
            .flat_map(|line| fold_line(line, width))
            .collect();
        while self.text.pop_if(|line| line.width() == 0).is_some() {}

        match self.form {
            Some(form) => {
                if form.focus == Some(FormField::Options) {
                    self.keys.push(hint(
                        if layout.is_ascii {
                            "Left Right"
                        } else {
                            "← →"
                        },
                        "choose",
                    ));
                }
                self.keys
                    .extend((form.fields().len() > 1).then(|| hint("Tab", "next")));
            }
            None if job.is_running() => {
                let progress = job
                    .progress
                    .as_deref()
                    .map_or_else(|| "Working".to_owned(), capitalize);
                self.text.push(format!("{progress}...").dim().into());
                self.keys.push(hint("Esc", "cancel"));
            }
            None => self.keys.extend([hint("y", "copy"), hint("Esc", "close")]),
        }

        let remark = self.form.map(describe_missing_answer).unwrap_or_default();
        self.closing = pane::screen_lines(Screen::default().line(remark), layout);

        let overrides = self.form.map_or(&[][..], FormState::overrides);
        self.closing
            .extend(command_lines(&job.command_with(overrides).line(), layout));
    }

    /// The height of what doesn't scroll.
    fn fixed_height(&self) -> usize {
        let field_count = self.form.map_or(0, |form| form.fields().len());
        let gap = usize::from(field_count > 0);
        usize::from(BORDERS) + gap + field_count + self.closing.len()
    }

    /// The dialog leaves the header visible, unless the terminal is very small.
    fn height(&self, terminal: Size) -> usize {
        let fixed_height = self.fixed_height();
        let available = usize::from(terminal.height.saturating_sub(1)).max(fixed_height + 1);
        (fixed_height + self.text.len())
            .min(available)
            .min(terminal.height.into())
    }

    fn overflow(&self, terminal: Size) -> usize {
        let text_height = self.height(terminal).saturating_sub(self.fixed_height());
        self.text.len() - text_height
    }
}

/// The line below the fields, which may be empty.
fn describe_missing_answer(form: &FormState) -> Text {
    match (&form.error, &form.form.database_to_type) {
        (Some(error), _) => Text::data(error).toned(Tone::Warning),
        (None, Some(name)) => Text::data(format!(
            "This is production. Type the database name, {name}, to confirm."
        )),
        (None, None) => Text::default(),
    }
}

/// Wraps the command that does the same in a shell.
fn command_lines(line: &str, layout: &Layout) -> Vec<Line<'static>> {
    let width = layout.width.unwrap_or(usize::MAX).max(1);
    let line = format!("$ {}", layout.ids.in_command(&escape_terminal(line)));
    let options = textwrap::Options::new(width)
        .subsequent_indent("  ")
        .word_splitter(textwrap::WordSplitter::NoHyphenation);

    let mut lines: Vec<String> = textwrap::wrap(&line, options)
        .into_iter()
        .map(Into::into)
        .collect();
    if lines.len() > MAX_COMMAND_LINES {
        // The overrides come last and must stay in view, so the middle is left out.
        let ends = line.match_indices(' ').map(|(index, _)| &line[index..]);
        let mut ends = ends.map(|end| format!(" {end}"));
        let end = ends.find(|end| end.width() <= width);
        lines = vec![layout.truncate(&line, width), end.unwrap_or_default()];
    }
    lines.into_iter().map(|line| line.dim().into()).collect()
}

pub fn draw(frame: &mut Frame<'_>, board: &Board, dialog: &Dialog) {
    let terminal = frame.area();
    let parts = DialogParts::new(board, dialog);
    let text_width = dialog_text_width(terminal.as_size());
    let layout = board.layout(text_width);

    let height = u16::try_from(parts.height(terminal.as_size())).unwrap_or(terminal.height);
    let area = Rect {
        y: (terminal.height - height).div_ceil(2),
        height,
        ..terminal.centered_horizontally(Constraint::Length(text_width + FRAME_WIDTH))
    };
    fade_panes(frame);
    frame.render_widget(Clear, area.outer(Margin::new(1, 0)).intersection(terminal));

    let mut block = pane::text_frame(&parts.title, true, area, &layout);
    if parts.is_change && board.access.is_production {
        block = block
            .border_style(Style::new().red())
            .title(bars::production_badge());
    }
    let keys = pane::key_hints(&parts.keys).spans;
    let keys = Line::from([vec![" ".into()], keys, vec![" ".into()]].concat());
    block = block.title_bottom(keys.fg(Color::Reset).right_aligned());

    let field_count = parts.form.map_or(0, |form| form.fields().len()) as u16;
    let [text_area, gap, fields_area, closing_area] = block.inner(area).layout(&Split::vertical([
        Constraint::Fill(1),
        Constraint::Length(field_count.min(1)),
        Constraint::Length(field_count),
        Constraint::Length(parts.closing.len() as u16),
    ]));

    let overflow = parts.overflow(terminal.as_size());
    let offset = dialog.offset.min(overflow);
    let more = pane::more_below(overflow - offset, &layout);
    match more.map(|more| format!("{more} (PgDn)").yellow().bold()) {
        // Show this where the text is cut, because a warning may be hidden.
        Some(more) if !gap.is_empty() => {
            frame.render_widget(block, area);
            frame.render_widget(more, gap);
        }
        more => frame.render_widget(
            block.title_bottom(Line::from_iter(
                more.into_iter()
                    .flat_map(|more| [" ".into(), more, " ".into()]),
            )),
            area,
        ),
    }

    let visible = parts
        .text
        .into_iter()
        .skip(offset)
        .take(text_area.height.into());
    frame.render_widget(TextBlock::from_iter(visible), text_area);
    frame.render_widget(TextBlock::from(parts.closing), closing_area);
    if let Some(form) = parts.form {
        draw_fields(frame, fields_area, form, &layout);
    }
}

/// Takes the colour out of everything below the header, so that the dialog stands out.
fn fade_panes(frame: &mut Frame<'_>) {
    let [_, panes] = frame.area().layout(&Split::vertical([
        Constraint::Length(1),
        Constraint::Fill(1),
    ]));
    frame.buffer_mut().set_style(panes, Style::reset().dim());
}

fn draw_fields(frame: &mut Frame<'_>, area: Rect, form: &FormState, layout: &Layout) {
    for (field, row) in form.fields().into_iter().zip(area.rows()) {
        let is_focused = form.focus == Some(field);
        let label = match field {
            FormField::Options => "Include",
            FormField::Reason => "Reason",
            FormField::DatabaseName => "Database",
        };
        let label = if is_focused {
            label.green().bold()
        } else {
            label.bold()
        };

        let [label_area, value_area] = row.layout(&Split::horizontal([
            Constraint::Length(LABEL_WIDTH),
            Constraint::Fill(1),
        ]));
        frame.render_widget(label, label_area);

        match field {
            FormField::Options => frame.render_widget(options_line(form, layout), value_area),
            FormField::Reason => draw_input(frame, value_area, &form.reason, is_focused),
            FormField::DatabaseName => {
                draw_input(frame, value_area, &form.database_name, is_focused);
            }
        }
    }
}

/// Draws a text field on a line, which shows where to type.
fn draw_input(frame: &mut Frame<'_>, area: Rect, field: &TextField, is_focused: bool) {
    let line = Style::new().underlined();
    frame
        .buffer_mut()
        .set_style(area, if is_focused { line } else { line.dim() });
    bars::draw_field(frame, area, field, is_focused);
}

fn options_line(form: &FormState, layout: &Layout) -> Line<'static> {
    let dot = if layout.is_ascii { '*' } else { '•' };
    let options = form.form.options.iter().enumerate();

    let spans = options.map(|(index, option)| {
        let label = &option.label;
        match form.option {
            Some(chosen) if chosen == index && !option.takes_risk => {
                format!("({dot}) {label}   ").bold()
            }
            Some(chosen) if chosen == index => format!("({dot}) {label}   ").yellow().bold(),
            _ => Span::raw(format!("( ) {label}   ")),
        }
    });
    spans.collect()
}
