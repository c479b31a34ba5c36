//! .NET type names, as the service stores them.
//!
//! The queues have a type with its assembly's version, and the event store has it without
//! (facts §15.1), so two names must never be compared as they are. SQL has the same rules in
//! `store/service/schema/macros/messages.sql`.

use super::glob::Glob;

/// The parts of an assembly's name that change when the assembly is rebuilt.
const VERSION_ATTRIBUTES: [&str; 3] = ["Version=", "Culture=", "PublicKeyToken="];

/// A type's name, such as `Shop.OrderPlaced, Shop, Version=1.0.0.0`.
#[derive(Clone, Copy, Debug)]
pub struct MessageType<'a> {
    stored: &'a str,
}

impl<'a> MessageType<'a> {
    pub fn new(stored: &'a str) -> Self {
        Self { stored }
    }

    /// The name that stays the same across versions: `Shop.OrderPlaced, Shop`.
    pub fn without_version(self) -> String {
        self.without_parts(|part| {
            let part = part.trim_start();
            VERSION_ATTRIBUTES.iter().any(|key| part.starts_with(key))
        })
    }

    /// The name for screens, such as `Batch<OrderPlaced>` or `Orders+Created`. `--type` accepts it.
    pub fn short(self) -> String {
        let mut name = String::new();
        for piece in self
            .without_assemblies()
            .split_inclusive(['[', ']', ',', '<'])
        {
            let without_namespace = piece.rsplit('.').next().unwrap_or(piece);
            push_without_arity(without_namespace.trim(), &mut name);
        }
        if name.is_empty() {
            return self.stored.to_owned();
        }

        // The brackets of an array must not be taken for those around a type argument.
        name.replace("[]", "{}")
            .replace("],[", ",")
            .replace("[[", "<")
            .replace("]]", ">")
            .replace("{}", "[]")
    }

    /// Whether a pattern matches the name as it is stored, without its version, without its
    /// assembly, or in its short form. An envelope also matches by the type that it wraps.
    pub fn matches(self, pattern: &Glob) -> bool {
        pattern.matches(self.stored)
            || pattern.matches(&self.without_version())
            || pattern.matches(&self.without_assemblies())
            || pattern.matches(&self.short())
            || self.wrapped().is_some_and(|inner| inner.matches(pattern))
    }

    /// The type of the message, if this is the type of its envelope.
    fn wrapped(self) -> Option<Self> {
        let (name, arguments) = self.stored.split_once("[[")?;
        let (inner, _assembly) = arguments.rsplit_once("]]")?;
        name.ends_with("MessageEnvelope`1")
            .then(|| Self::new(inner))
    }

    pub fn without_assemblies(self) -> String {
        // Only a further type argument starts with a bracket.
        self.without_parts(|part| !part.starts_with('['))
    }

    /// Removes some of the parts that follow a comma, but keeps their closing brackets.
    fn without_parts(self, is_removed: impl Fn(&str) -> bool) -> String {
        let mut parts = self.stored.split(',');
        let mut name = parts.next().unwrap_or_default().to_owned();

        for part in parts {
            if !is_removed(part) {
                name.extend([",", part]);
            } else if let Some(bracket) = part.find(']') {
                name.push_str(&part[bracket..]);
            }
        }
        name
    }
}

/// Appends a name without the number of its type parameters, as in ``Batch`1``.
fn push_without_arity(piece: &str, name: &mut String) {
    let mut parts = piece.split('`');
    name.push_str(parts.next().unwrap_or_default());

    for part in parts {
        name.push_str(part.trim_start_matches(|c: char| c.is_ascii_digit()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VERSION: &str = ", Version=1.0.0.0, Culture=neutral, PublicKeyToken=null";

    #[test]
    fn the_version_is_removed_at_every_depth() {
        let stored = format!("Shop.Pair`2[[Shop.A, Shop{VERSION}],[B, B{VERSION}]], Shop{VERSION}");

        assert_eq!(
            MessageType::new(&stored).without_version(),
            "Shop.Pair`2[[Shop.A, Shop],[B, B]], Shop"
        );
    }

    #[test]
    fn a_short_name_keeps_what_tells_types_apart() {
        for (stored, short) in [
            (&*format!("Shop.OrderPlaced, Shop{VERSION}"), "OrderPlaced"),
            ("Shop.Orders+Created, Shop", "Orders+Created"),
            ("Shop.Batch`1[[Shop.Order, Shop]], Core", "Batch<Order>"),
            (
                "S.Pair`2[[S.List`1[[S.A, S]], S],[S.B[], S]], S",
                "Pair<List<A>,B[]>",
            ),
            ("perspective_event", "perspective_event"),
            ("odd.", "odd."),
        ] {
            assert_eq!(MessageType::new(stored).short(), short);
        }
    }

    #[test]
    fn a_pattern_matches_any_form_of_the_name() {
        let stored = format!("Shop.OrderPlaced, Shop{VERSION}");
        let envelope = format!("Whizbang.MessageEnvelope`1[[{stored}]], Whizbang.Core");
        let matches =
            |name: &str, pattern: &str| MessageType::new(name).matches(&pattern.parse().unwrap());

        for name in [&stored, &envelope] {
            for pattern in [
                &stored,
                "Shop.OrderPlaced, Shop",
                "Shop.*Placed",
                "OrderPlaced",
            ] {
                assert!(matches(name, pattern), "{pattern} {name}");
            }
            for pattern in ["Shop.OrderPlaced, Billing", "Placed", "Shop"] {
                assert!(!matches(name, pattern), "{pattern} {name}");
            }
        }
    }
}
