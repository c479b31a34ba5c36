//! Parses the `PATH=VALUE` of `--where`.
//!
//! The store compares `document #>> path = value`, so numbers and booleans are compared by their
//! JSON text. A path is either relative to metadata, scope or body, or begins with `metadata`,
//! `scope` or `body`.

use std::fmt;
use std::str::FromStr;

/// One `--where` condition. Keys and array indexes are both strings, as `#>>` expects.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct WhereClause {
    /// The keys, outermost first. There is at least one.
    pub path: Vec<String>,
    /// The expected value at the path, which may be empty.
    pub value: String,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidWhere {
    /// There is no `=` outside of quotes.
    #[error("missing `=`; use PATH=VALUE, such as `customer.id=42` or `items[0].sku=A-1`")]
    NoValue,
    /// A key between two dots, or the whole path, is empty.
    #[error("the path has an empty key; use `\"\"` if that is intended")]
    EmptyKey,
    #[error("a quoted key has no closing quote")]
    UnclosedQuote,
    #[error("unexpected `{0}`; quote keys that contain special characters, such as `\"a.b\".c=1`")]
    Unexpected(char),
    #[error("an index must be a whole number, such as `items[0]`")]
    BadIndex,
    #[error(
        "only `=` can compare, and without spaces, as in `payload.Total=500`; quote a key that \
         really ends in `{0}`"
    )]
    Operator(char),
    /// `a==5` would otherwise compare with the text `=5`, and silently match nothing.
    #[error(
        "use a single `=`, as in `payload.Total=500`; if the value really begins with `=`, quote \
         the key, as in `'payload.\"Formula\"==A1'`"
    )]
    DoubleEquals,
    /// PostgreSQL text cannot contain NUL.
    #[error("a condition cannot contain a NUL character")]
    Nul,
}

/// The readable names of scope keys, and their stored abbreviations (facts §3.6).
const SCOPE_KEYS: [(&str, &str); 8] = [
    ("tenant", "t"),
    ("tenantId", "t"),
    ("user", "u"),
    ("userId", "u"),
    ("customer", "c"),
    ("customerId", "c"),
    ("organization", "o"),
    ("organizationId", "o"),
];

impl WhereClause {
    /// The condition on the tenant, which the envelope stores as `scope.t`.
    pub fn for_tenant(value: String) -> Self {
        let path = vec!["scope".into(), "t".into()];
        Self { path, value }
    }

    /// The path as it is stored: `scope.tenantId` is `scope.t`.
    pub fn stored_path(&self) -> Vec<&str> {
        let path: Vec<&str> = self.path.iter().map(String::as_str).collect();
        match path[..] {
            ["scope", key] => {
                let stored_key = SCOPE_KEYS
                    .iter()
                    .find(|(name, _)| *name == key)
                    .map_or(key, |(_, stored_key)| stored_key);
                vec!["scope", stored_key]
            }
            _ => path,
        }
    }

    /// A hint for an empty result, because a wrong path prefix looks the same as no match.
    pub fn empty_result_hint(conditions: &[Self]) -> Option<&'static str> {
        if conditions.is_empty() {
            return None;
        }
        Some(
            "--tenant and --where are case-sensitive. A --where condition looks like \
             `scope.user=ada` or `payload.OrderNumber=4711`, whose key is spelled like the C# \
             property",
        )
    }
}

impl FromStr for WhereClause {
    type Err = InvalidWhere;

    /// Parses `PATH=VALUE`. Dots separate keys, `[0]` selects an array element (`[-1]` the last),
    /// and a quoted key such as `"a.b"` may contain any character. In any key, a backslash escapes
    /// the next character. The value may begin with `=` only after a quoted key.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text.contains('\0') {
            return Err(InvalidWhere::Nul);
        }

        let mut path = Vec::new();
        let mut rest = text;
        loop {
            let starts_with_index = path.is_empty() && rest.starts_with('[');
            if !starts_with_index {
                let (key, after) = if let Some(quoted) = rest.strip_prefix('"') {
                    parse_quoted_key(quoted)?
                } else {
                    parse_plain_key(rest)?
                };
                path.push(key);
                rest = after;
            }

            while let Some(index) = rest.strip_prefix('[') {
                let (index, after) = index.split_once(']').ok_or(InvalidWhere::BadIndex)?;
                let index: i32 = index.trim().parse().map_err(|_| InvalidWhere::BadIndex)?;
                path.push(index.to_string());
                rest = after;
            }

            let follows_quote = text[..text.len() - rest.len()].ends_with('"');
            let mut chars = rest.chars();
            match chars.next() {
                Some('=') if rest.starts_with("==") && !follows_quote => {
                    return Err(InvalidWhere::DoubleEquals);
                }
                Some('=') => {
                    return Ok(Self {
                        path,
                        value: chars.as_str().to_owned(),
                    });
                }
                Some('.') => rest = chars.as_str(),
                Some(c) => return Err(InvalidWhere::Unexpected(c)),
                None => return Err(InvalidWhere::NoValue),
            }
        }
    }
}

/// Parses a path without a value.
pub fn parse_path(text: &str) -> Result<Vec<String>, InvalidWhere> {
    let clause: WhereClause = format!("{text}=").parse()?;
    if clause.value.is_empty() {
        Ok(clause.path)
    } else {
        Err(InvalidWhere::Unexpected('='))
    }
}

/// Parses a key after its opening quote. Returns the key and the remaining text.
fn parse_quoted_key(text: &str) -> Result<(String, &str), InvalidWhere> {
    let mut key = String::new();
    let mut chars = text.chars();
    loop {
        match chars.next().ok_or(InvalidWhere::UnclosedQuote)? {
            '"' => return Ok((key, chars.as_str())),
            '\\' => key.push(chars.next().ok_or(InvalidWhere::UnclosedQuote)?),
            c => key.push(c),
        }
    }
}

/// Parses a key up to a dot, bracket or equals sign. Returns the key and the remaining text.
fn parse_plain_key(text: &str) -> Result<(String, &str), InvalidWhere> {
    let mut key = String::new();
    let mut chars = text.chars();
    loop {
        let rest = chars.as_str();
        match chars.next() {
            Some(c @ ('>' | '<' | '!' | ' ')) if chars.as_str().starts_with('=') => {
                return Err(InvalidWhere::Operator(c));
            }
            Some('\\') => key.push(chars.next().ok_or(InvalidWhere::NoValue)?),
            Some(c @ ('"' | ']')) => return Err(InvalidWhere::Unexpected(c)),
            None if key.is_empty() => return Err(InvalidWhere::NoValue),
            Some('.' | '[' | '=') if key.is_empty() => return Err(InvalidWhere::EmptyKey),
            None | Some('.' | '[' | '=') => return Ok((key, rest)),
            Some(c) => key.push(c),
        }
    }
}

impl fmt::Display for WhereClause {
    /// Formats the condition so that it can be parsed again.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut keys = Vec::from_iter(self.path.iter().map(|key| format_key(key)));
        if self.value.starts_with('=')
            && let Some(last) = keys.last_mut().filter(|key| !key.ends_with('"'))
        {
            *last = format!("\"{last}\"");
        }
        write!(f, "{}={}", keys.join("."), self.value)
    }
}

/// Formats a path in the syntax of `--where`, quoting keys where necessary.
pub fn format_path(path: &[String]) -> String {
    Vec::from_iter(path.iter().map(|key| format_key(key))).join(".")
}

fn format_key(key: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-' | '$');
    if !key.is_empty() && key.chars().all(is_plain) {
        key.to_owned()
    } else {
        format!("\"{}\"", key.replace('\\', "\\\\").replace('"', "\\\""))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn parse(text: &str) -> Result<(Vec<String>, String), InvalidWhere> {
        text.parse::<WhereClause>()
            .map(|clause| (clause.path, clause.value))
    }

    #[test]
    fn paths_are_split_into_keys() {
        for (text, path, value) in [
            ("tenant=acme", &["tenant"][..], "acme"),
            ("customer.id=42", &["customer", "id"], "42"),
            ("items[0].sku=A-1", &["items", "0", "sku"], "A-1"),
            ("items[-1][2]=x", &["items", "-1", "2"], "x"),
            ("[0].a=x", &["0", "a"], "x"),
            ("\"a.b\".c=1", &["a.b", "c"], "1"),
            ("a\\.b\\=c=1", &["a.b=c"], "1"),
            ("\"q\\\"\"=1", &["q\""], "1"),
            ("\"\"=1", &[""], "1"),
            ("a=b=c", &["a"], "b=c"),
            ("a=", &["a"], ""),
            ("a=YQ==", &["a"], "YQ=="),
            ("a.\"b\"==5", &["a", "b"], "=5"),
            ("größe=日本", &["größe"], "日本"),
        ] {
            let path = path.iter().map(|key| (*key).to_owned()).collect();
            assert_eq!(parse(text), Ok((path, value.to_owned())), "{text}");
        }
    }

    #[test]
    fn each_syntax_error_has_its_own_variant() {
        for (text, error) in [
            ("", InvalidWhere::NoValue),
            ("a.b", InvalidWhere::NoValue),
            ("a\\", InvalidWhere::NoValue),
            ("=x", InvalidWhere::EmptyKey),
            (".a=x", InvalidWhere::EmptyKey),
            ("a..b=x", InvalidWhere::EmptyKey),
            ("\"a=x", InvalidWhere::UnclosedQuote),
            ("\"a\"b=x", InvalidWhere::Unexpected('b')),
            ("a[0]b=x", InvalidWhere::Unexpected('b')),
            ("a]=x", InvalidWhere::Unexpected(']')),
            ("a.b>=5", InvalidWhere::Operator('>')),
            ("a<=5", InvalidWhere::Operator('<')),
            ("a!=x", InvalidWhere::Operator('!')),
            ("a = x", InvalidWhere::Operator(' ')),
            ("a==5", InvalidWhere::DoubleEquals),
            ("a[0]==5", InvalidWhere::DoubleEquals),
            ("\"a\".b==5", InvalidWhere::DoubleEquals),
            ("a[x]=1", InvalidWhere::BadIndex),
            ("a[0=1", InvalidWhere::BadIndex),
            ("a=\0", InvalidWhere::Nul),
        ] {
            assert_eq!(parse(text), Err(error), "{text}");
        }
    }

    proptest! {
        #[test]
        fn parsing_never_panics(text in any::<String>()) {
            let _ = text.parse::<WhereClause>();
        }

        #[test]
        fn display_and_parse_round_trip(
            path in prop::collection::vec("[^\0]{0,6}|[a-z.\"\\\\=\\[\\]]{0,5}", 1..4),
            value in "=?[^\0]{0,8}",
        ) {
            let clause = WhereClause { path, value };
            prop_assert_eq!(clause.to_string().parse(), Ok(clause));
        }
    }
}
