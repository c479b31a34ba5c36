//! Parses the help examples in `examples.txt`.
//!
//! In that file, `[command]` starts a command's examples, an unindented line states a purpose, an
//! indented line is a command line, and `#` starts a comment.

/// An example command line and its purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HelpExample {
    /// The command that the example illustrates, such as `dlq list`.
    pub command: &'static str,
    pub purpose: &'static str,
    pub line: &'static str,
}

/// Every example, in the order of the file.
pub fn examples() -> impl Iterator<Item = HelpExample> {
    let mut command = "";
    let mut purpose = "";
    let mut examples = Vec::new();

    for line in include_str!("examples.txt").lines() {
        match line.split_at_checked(1) {
            None | Some(("#", _)) => {}
            Some(("[", rest)) => command = rest.trim_end_matches(']'),
            Some((" ", rest)) => examples.push(HelpExample {
                command,
                purpose,
                line: rest.trim(),
            }),
            Some(_) => purpose = line,
        }
    }

    examples.into_iter()
}
