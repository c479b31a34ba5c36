//! Fits a table to the terminal: which columns stay, how wide they are, and where text wraps.

use std::cmp::Reverse;

use unicode_width::UnicodeWidthStr;

use super::column::ColumnPriority;
use crate::base::message_type::MessageType;
use crate::invocation::suggest::PROGRAM_NAMES;

/// The number of spaces between two columns.
pub const GAP: usize = 2;
/// A sentence or a type name truncated to less than this would be useless.
pub const MIN_TRUNCATED_WIDTH: usize = 20;
/// Running text needs at least this many columns.
pub const MIN_WRAP_WIDTH: usize = 30;
/// A cell that wraps at this width leaves room for another sentence on a terminal of 80 columns.
/// Nothing is wrapped at a smaller one.
pub const MIN_WRAPPED_CELL_WIDTH: usize = 25;

/// The width requirements of a column.
#[derive(Clone, Copy, Debug)]
pub struct WidthRequest {
    /// The widest of its cells and its heading.
    pub width: usize,
    /// The minimum width. Sentences can be truncated, but single words cannot.
    pub min_width: usize,
    pub priority: ColumnPriority,
}

/// The total width of these columns, including gaps.
fn total_width(widths: impl Iterator<Item = usize>) -> usize {
    widths
        .map(|width| width + GAP)
        .sum::<usize>()
        .saturating_sub(GAP)
}

/// Assigns each column a width, or `None` if it is dropped.
///
/// Columns get space in order of priority. Ties go to sentences, which can be truncated, and then
/// to the leftmost. If the required columns do not fit, the table overflows the terminal.
pub fn assign_widths(requests: &[WidthRequest], terminal_width: usize) -> Vec<Option<usize>> {
    let mut order: Vec<usize> = (0..requests.len()).collect();
    order.sort_by_key(|&index| {
        let request = requests[index];
        let is_rigid = request.min_width == request.width;
        (Reverse(request.priority), is_rigid)
    });

    let mut widths = vec![None; requests.len()];
    let mut available_width = terminal_width + GAP;
    for index in order {
        let request = requests[index];
        let needed_width = request.min_width + GAP;
        if needed_width <= available_width || request.priority == ColumnPriority::Required {
            available_width = available_width.saturating_sub(needed_width);
            widths[index] = Some(request.width);
        }
    }

    // Narrow the widest column that can be truncated, until the table fits.
    while total_width(widths.iter().flatten().copied()) > terminal_width {
        let widest = widths
            .iter_mut()
            .zip(requests)
            .filter(|(width, request)| **width > Some(request.min_width))
            .max_by_key(|(width, _)| **width);
        let Some((Some(width), _)) = widest else {
            break;
        };
        *width -= 1;
    }

    widths
}

/// Wraps text at spaces to at most `width` columns.
///
/// Text that users copy is never split: ids, quoted code, and a command after a colon.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    if width < MIN_WRAPPED_CELL_WIDTH || text.width() <= width {
        return vec![text.to_owned()];
    }

    let words = match split_off_command(text) {
        Some((label, command)) => [split_unbreakable(label), vec![command.to_owned()]].concat(),
        None => split_unbreakable(text),
    };

    let mut lines: Vec<String> = Vec::new();
    for word in words {
        match lines.last_mut() {
            Some(line) if line.width() + 1 + word.width() <= width => {
                line.push(' ');
                line.push_str(&word);
            }
            _ => lines.push(word),
        }
    }
    lines
}

/// Splits `label: whizbang ..` after the colon.
fn split_off_command(text: &str) -> Option<(&str, &str)> {
    text.match_indices(": ").find_map(|(colon, _)| {
        let command = text[colon + 1..].trim_start();
        let (program, _) = command.split_once(' ')?;
        PROGRAM_NAMES
            .contains(&program)
            .then_some((&text[..=colon], command))
    })
}

/// Splits text at the spaces where a line may break. Quoted code stays together, and so does a flag
/// with its quoted value.
fn split_unbreakable(text: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    for next in text.split(' ') {
        match words.last_mut() {
            Some(word) if must_stay_together(word, next) => {
                word.push(' ');
                word.push_str(next);
            }
            _ => words.push(next.to_owned()),
        }
    }
    words
}

fn must_stay_together(word: &str, next: &str) -> bool {
    match word.trim_start_matches('(').strip_prefix('`') {
        Some(code) => !code.contains('`'),
        None => word.starts_with("--") && !word.contains(' ') && next.starts_with('\''),
    }
}

/// The name of a .NET type on screens, such as `OrderPlaced`.
pub fn short_type(name: &str) -> String {
    MessageType::new(name).short()
}

/// Strips the namespace from a .NET exception, leaving `TimeoutException: no answer`.
pub fn short_error(text: &str) -> &str {
    let end = text
        .find(|c: char| !c.is_alphanumeric() && !"._+".contains(c))
        .unwrap_or(text.len());
    let (name, rest) = text.split_at(end);
    let start = name.rfind(['.', '+']).map_or(0, |dot| dot + 1);
    let is_exception =
        name[start..].starts_with(char::is_uppercase) && rest.starts_with([':', ' ']);
    if is_exception { &text[start..] } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(width: usize, min_width: usize, priority: ColumnPriority) -> WidthRequest {
        WidthRequest {
            width,
            min_width,
            priority,
        }
    }

    #[test]
    fn space_goes_by_priority_then_to_sentences_then_left_to_right() {
        use ColumnPriority::{High, Low, Medium, Required};

        let requests = [
            request(10, 10, Low),
            request(36, 36, Required),
            request(12, 12, Low),
            request(20, 20, Medium),
            request(14, 14, High),
        ];
        assert_eq!(
            assign_widths(&requests, 100),
            [Some(10), Some(36), Some(12), Some(20), Some(14)]
        );
        assert_eq!(
            assign_widths(&requests, 90),
            [Some(10), Some(36), None, Some(20), Some(14)]
        );
        assert_eq!(
            assign_widths(&requests, 70),
            [Some(10), Some(36), None, None, Some(14)]
        );
        assert_eq!(
            assign_widths(&requests, 30),
            [None, Some(36), None, None, None]
        );
        assert_eq!(
            assign_widths(&[request(36, 36, High), request(80, 24, High)], 40),
            [None, Some(40)]
        );
    }

    #[test]
    fn the_widest_sentence_is_truncated_before_a_column_is_dropped() {
        let requests = [
            request(36, 36, ColumnPriority::Required),
            request(80, 24, ColumnPriority::High),
            request(30, 24, ColumnPriority::Low),
        ];
        assert_eq!(
            assign_widths(&requests, 100),
            [Some(36), Some(30), Some(30)]
        );
        assert_eq!(assign_widths(&requests, 88), [Some(36), Some(24), Some(24)]);
        assert_eq!(assign_widths(&requests, 80), [Some(36), Some(42), None]);
    }

    #[test]
    fn a_command_after_a_colon_gets_its_own_line_if_it_does_not_fit() {
        let command = "whizbang undo 019e0000 --reason '..'";
        assert_eq!(
            wrap(&format!("undo with: {command}"), 60),
            [format!("undo with: {command}")]
        );
        assert_eq!(
            wrap(&format!("undo with: {command}"), 40),
            ["undo with:", command]
        );

        let command = command.replace("whizbang", "whizbang-ops");
        assert_eq!(
            wrap(&format!("undo with: {command}"), 40),
            ["undo with:", &command]
        );
        assert_eq!(
            wrap("more of these rows follow: --after '1~2'", 38),
            ["more of these rows follow:", "--after '1~2'"]
        );
    }

    #[test]
    fn a_command_stays_on_one_line() {
        let text = "the rows wait for a person: `whizbang stream blocked 019e0000` says why, and \
                    Envelope`1 is no command";
        assert_eq!(
            wrap(text, 45),
            [
                "the rows wait for a person:",
                "`whizbang stream blocked 019e0000` says why,",
                "and Envelope`1 is no command"
            ]
        );
    }

    #[test]
    fn any_quoted_code_is_one_word() {
        assert_eq!(
            split_unbreakable("run (`GRANT a TO b`) or `ls`, now"),
            ["run", "(`GRANT a TO b`)", "or", "`ls`,", "now"]
        );
    }

    #[test]
    fn a_short_error_has_no_namespace() {
        for (text, short) in [
            (
                "Npgsql.PostgresException (0x80004005): 23505",
                "PostgresException (0x80004005): 23505",
            ),
            (
                "System.TimeoutException: no answer. Again",
                "TimeoutException: no answer. Again",
            ),
            ("broker.example.com: refused", "broker.example.com: refused"),
            (
                "MaxAttemptsExceeded: gave up",
                "MaxAttemptsExceeded: gave up",
            ),
            ("no route", "no route"),
            ("", ""),
        ] {
            assert_eq!(short_error(text), short);
        }
    }

    #[test]
    fn a_sentence_breaks_at_spaces_and_keeps_ids_intact() {
        let id = "019e0000-0001-7000-8000-000000000001";
        let text = format!("outbox is blocked by {id} which waits to be tried again");
        let lines = wrap(&text, 45);
        assert!(lines.iter().all(|line| line.width() <= 45), "{lines:?}");
        assert_eq!(lines.join(" "), text);
        assert!(lines.iter().any(|line| line.contains(id)));
    }
}
