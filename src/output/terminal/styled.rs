//! Turns rendered text into lines for a full-screen program, so that it can show the same screens
//! as a command does.

use ansi_to_tui::IntoText;
use ratatui::text::{Line, Span};
use unicode_width::UnicodeWidthChar;

/// Parses the escape sequences for the colours of one line.
pub fn parse_styles(line: &str) -> Line<'static> {
    let text = line.into_text().unwrap_or_default();
    text.lines.into_iter().next().unwrap_or_default()
}

pub fn strip_styles(line: &str) -> String {
    parse_styles(line).to_string()
}

/// Like [`parse_styles`], and breaks the line wherever it exceeds `width`. Sentences are wrapped
/// when they are rendered, so this only affects text that must not be, such as commands.
pub fn fold_line(line: &str, width: usize) -> Vec<Line<'static>> {
    let parsed = parse_styles(line);
    if parsed.width() <= width {
        return vec![parsed];
    }

    let mut lines = Vec::new();
    let mut current = Line::default();
    let mut used = 0;
    for span in parsed.spans {
        let mut piece = String::new();
        for character in span.content.chars() {
            let character_width = character.width().unwrap_or(0);
            if used > 0 && used + character_width > width {
                current.push_span(Span::styled(std::mem::take(&mut piece), span.style));
                lines.push(std::mem::take(&mut current));
                used = 0;
            }
            piece.push(character);
            used += character_width;
        }
        current.push_span(Span::styled(piece, span.style));
    }

    lines.push(current);
    lines
}

#[cfg(test)]
mod tests {
    use ratatui::style::Color;

    use super::*;

    #[test]
    fn a_folded_line_keeps_its_text_and_its_colours() {
        let lines = fold_line("ab\x1b[31mc日本de\x1b[0m", 4);

        let texts: Vec<String> = lines.iter().map(Line::to_string).collect();
        assert_eq!(texts, ["abc", "日本", "de"]);
        assert_eq!(lines[2].spans[0].style.fg, Some(Color::Red));
    }
}
