//! Builds HTML safely: `html!` escapes every argument that is not [`Html`] already.

use crate::base::text::escape_terminal;

/// Text that is valid HTML, and is not escaped again.
#[derive(Default)]
pub(super) struct Html(pub String);

/// Converts an argument of `html!` to HTML.
pub(super) trait Markup {
    fn markup(&self) -> String;
}

impl Markup for Html {
    fn markup(&self) -> String {
        self.0.clone()
    }
}

impl Markup for Option<Html> {
    fn markup(&self) -> String {
        self.as_ref().map(Html::markup).unwrap_or_default()
    }
}

impl Markup for str {
    fn markup(&self) -> String {
        // Characters that hide or reorder text mislead in a browser as they do in a terminal.
        escape_terminal(self)
            .replace('&', "&amp;")
            .replace('<', "&lt;")
            .replace('>', "&gt;")
            .replace('"', "&quot;")
            .replace('\'', "&#39;")
    }
}

/// An integer is a count, and gets thousands separators.
impl Markup for i64 {
    fn markup(&self) -> String {
        super::summary::format_number(self)
    }
}

/// A float is a coordinate, and gets two decimals.
impl Markup for f64 {
    fn markup(&self) -> String {
        format!("{self:.2}")
    }
}

impl FromIterator<Html> for Html {
    fn from_iter<I: IntoIterator<Item = Html>>(parts: I) -> Self {
        Self(parts.into_iter().map(|part| part.0).collect())
    }
}

/// Formats like `format!`, but escapes the arguments. `concat!` stops the template from capturing a
/// variable, which would bypass the escaping.
macro_rules! html {
    ($template:literal $(, $value:expr)* $(,)?) => {
        Html(std::fmt::format(format_args!(concat!($template) $(, $value.markup())*)))
    };
}
pub(super) use html;

/// Renders text in which backquotes mark code.
pub(super) fn render_prose(text: &str) -> Html {
    text.split('`')
        .enumerate()
        .map(|(index, part)| {
            if index % 2 == 1 {
                html!("<code>{}</code>", part)
            } else {
                html!("{}", part)
            }
        })
        .collect()
}
