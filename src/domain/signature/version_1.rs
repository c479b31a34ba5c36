//! The signatures that whizbang 0.2.0 printed, which for English errors are those of 0.1.0 too.
//!
//! They are only computed for filters and rules, which must keep selecting the same errors. Nothing
//! here may change.

use super::ErrorSignature;
use super::scrub::scrub;
use crate::base::text::first_chars;
use crate::domain::error_text::exception::{
    ARROW, after_arrow, find_line, is_trace_line, parse_frame_method, starts_with_type,
    strip_inner_label,
};
use crate::domain::error_text::{DotNetException, join_type_and_message, last_error, localized};

/// How many characters of an error these releases read.
pub(super) const RELEASED_CHARS_READ: usize = 4_000;
const HASHED_FRAMES: usize = 3;
/// The line that ends the frames of an inner exception.
const END_OF_INNER: &str = "--- End of inner exception stack trace ---";
const FRAMEWORK_PREFIXES: [&str; 4] = ["System.", "Microsoft.", "Npgsql.", "Whizbang."];

/// Hashes the innermost exception's type and scrubbed message, and the innermost frames.
pub(super) fn signature(text: &str) -> Option<ErrorSignature> {
    let text = last_error(first_chars(text, RELEASED_CHARS_READ));
    let start = innermost_start(text).unwrap_or_default();
    let text = strip_inner_label(&text[start..]).trim_start();

    let ends_message = |line: &str| is_trace_line(line) || line.trim_start().starts_with(ARROW);
    let (message, trace) = text.split_at(find_line(text, ends_message).unwrap_or(text.len()));
    let exception = DotNetException::parse(message);

    let mut lines = vec![join_type_and_message(
        exception.type_name,
        &scrub(exception.message),
    )];
    lines.extend(innermost_methods(trace));

    let is_blank = lines == [""];
    (!is_blank).then(|| ErrorSignature::hash(1, &lines))
}

/// Finds the start of the innermost exception, if the text has inner exceptions.
fn innermost_start(text: &str) -> Option<usize> {
    let end = text
        .find(END_OF_INNER)
        .or_else(|| find_line(text, localized::ends_inner_exception));
    let innermost = end.map_or(text, |end| &text[..end]);

    innermost
        .rmatch_indices(ARROW)
        .map(|(at, _)| after_arrow(innermost, at))
        .find(|at| starts_with_type(&innermost[*at..]))
}

/// Returns the innermost methods of the application or, if it has none, of the framework.
fn innermost_methods(trace: &str) -> Vec<String> {
    let all_methods = || trace.lines().filter_map(parse_frame_method);
    let is_framework = |method: &str| {
        FRAMEWORK_PREFIXES
            .iter()
            .any(|prefix| method.starts_with(prefix))
    };
    let application_methods: Vec<String> = all_methods()
        .filter(|method| !is_framework(method))
        .take(HASHED_FRAMES)
        .collect();

    if application_methods.is_empty() {
        all_methods().take(HASHED_FRAMES).collect()
    } else {
        application_methods
    }
}
