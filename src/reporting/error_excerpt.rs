//! Shortens an error to the lines that tell what went wrong and where.

use super::error_cells::short_headline;
use crate::domain::error_text::{StackFrame, application_frames, describe_earlier_loss};
use crate::output::format::{Screen, Text, Tone};

pub const MAX_FRAMES: usize = 3;

/// Draws an error's type and message, followed by its first frames in the application.
pub fn draw(error: Option<&str>) -> Screen {
    draw_with_stack(error, &[])
}

/// Like [`draw`]. `stack` has the frames that the service stored separately, innermost first, which
/// are shown if the text has none.
pub fn draw_with_stack(error: Option<&str>, stack: &[String]) -> Screen {
    draw_frames(error, stack, MAX_FRAMES)
}

/// Like [`draw_with_stack`], with at most `max_frames` frames.
pub fn draw_frames(error: Option<&str>, stack: &[String], max_frames: usize) -> Screen {
    let error = error.unwrap_or_default();
    let headline = short_headline(error);

    let mut screen = Screen::default();
    if headline.is_empty() {
        screen.line(Text::muted("There is no error text."));
        return screen;
    }

    let frames = application_frames(error, max_frames);
    let lines: Vec<String> = if frames.is_empty() {
        stack.iter().take(max_frames).cloned().collect()
    } else {
        frames.iter().map(format_frame).collect()
    };

    let to_text = |line| Text::data(line).toned(Tone::Muted).one_line();
    screen.line(Text::data(headline)).indented(|trace| {
        trace.lines(lines.into_iter().map(to_text));
    });
    screen.lines(describe_earlier_loss(error));
    screen
}

fn format_frame(frame: &StackFrame) -> String {
    match &frame.location {
        Some(location) => format!("at {} ({location})", frame.method),
        None => format!("at {}", frame.method),
    }
}
