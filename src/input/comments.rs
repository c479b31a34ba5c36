//! Recognizes comments in id lists, so that an id that was commented out is never acted on.

use super::records::error_at;
use crate::error::Error;

/// The openers of comments that may span lines, in SQL and C#, in HTML and Markdown, and in
/// PowerShell.
const BLOCK_OPENERS: [&str; 3] = ["/*", "<!--", "<#"];

/// Splits a line into its content and its comment, which starts with `#`, `--` or `//`, or with
/// `;` as in an INI file. Text that a chat program strikes through with `~` counts as one too.
pub fn split_comment(line: &str) -> (&str, Option<&str>) {
    let start = line
        .match_indices(['#', '-', '/', '~', ';'])
        .map(|(index, _)| index)
        .find(|&index| is_comment_start(line, index));

    match start {
        Some(index) => (&line[..index], Some(&line[index..])),
        None => (line, None),
    }
}

/// Whether the whole line is a comment.
pub fn is_comment(line: &str) -> bool {
    is_comment_start(line.trim_start(), 0)
}

/// Returns the opener of a block comment that starts in this line, if there is one.
pub fn find_block_opener(line: &str) -> Option<&'static str> {
    let (content, _) = split_comment(line);

    // Two of the openers contain a line comment's marker, so they begin in the content but end
    // after it.
    BLOCK_OPENERS
        .into_iter()
        .find(|opener| line.find(opener).is_some_and(|index| index < content.len()))
}

/// Whether a row starts like `#1042`. That is either its first value, or a commented-out row whose
/// first value is a number.
pub fn starts_with_number_sign(row: &str) -> bool {
    row.trim_start().starts_with('#') && !is_comment(row)
}

/// The error for a comment that may span lines.
pub fn block_comment_error(name: &str, line: u64, opener: &str) -> Error {
    let problem = format!("comments that start with `{opener}` are not supported");
    error_at(name, line, None, &problem).hint("start each line that should be ignored with `# `")
}

fn is_comment_start(line: &str, index: usize) -> bool {
    let (before, rest) = line.split_at(index);
    if let Some(after_sign) = rest.strip_prefix('#') {
        return !starts_with_number(after_sign);
    }

    // Elsewhere, a semicolon separates ids or fields.
    if rest.starts_with("; ") {
        return before.trim().is_empty();
    }

    let is_in_url = before.ends_with(':');
    rest.starts_with("--") || rest.starts_with('~') || (rest.starts_with("//") && !is_in_url)
}

/// Whether the first word or field is a number, such as that of the ticket or order `#1042`.
fn starts_with_number(text: &str) -> bool {
    let is_separator = |c: char| c.is_whitespace() || matches!(c, ',' | ';' | ':' | '|' | '"');
    let word = text.split(is_separator).next().unwrap_or_default();
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comment_runs_to_the_end_of_its_line() {
        for (line, content) in [
            ("# a", ""),
            ("#01980c7e-3f5a", ""),
            ("#01900000-3f5a", ""),
            ("a # b -- c", "a "),
            ("a, --b", "a, "),
            ("- // a", "- "),
            ("; a", ""),
            ("a ~skip b~", "a "),
        ] {
            assert_eq!(split_comment(line).0, content, "{line}");
        }
    }

    #[test]
    fn numbers_urls_and_bullets_are_not_comments() {
        for line in [
            "#1042",
            "#1042,a",
            "https://a.example/b",
            "- a-b",
            "a; b",
            ";a",
        ] {
            assert_eq!(split_comment(line), (line, None));
        }
    }

    #[test]
    fn a_block_opener_counts_only_outside_a_comment() {
        assert_eq!(find_block_opener("a /* b"), Some("/*"));
        assert_eq!(find_block_opener("<!--"), Some("<!--"));
        assert_eq!(find_block_opener("<# a"), Some("<#"));
        assert_eq!(find_block_opener("# from logs/*.txt"), None);
    }
}
