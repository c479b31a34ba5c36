//! Keeps the passwords on the command line out of errors.
//!
//! Many errors quote the argument that they are about, and any argument may be a misplaced
//! connection string. Errors end up in logs and tickets.

use crate::domain::redact::REDACTED;
use crate::domain::redact::passwords::find_passwords;
use crate::error::Error;

/// Each password with its key or user name, and the text that replaces them. A password alone
/// might be an ordinary word, such as `postgres`.
pub struct ArgumentPasswords(Vec<(String, String)>);

impl ArgumentPasswords {
    pub fn find(argv: &[String]) -> Self {
        let mut replacements = Vec::new();
        for argument in argv {
            for password in find_passwords(argument) {
                let label = label_before(&argument[..password.start]);
                let secret = format!("{label}{}", &argument[password]);
                replacements.push((secret, format!("{label}{REDACTED}")));
            }
        }
        Self(replacements)
    }

    pub fn hide_in(&self, error: Error) -> Error {
        error.map_text(|text| {
            let replacements = self.0.iter();
            replacements.fold(text.to_owned(), |text, (secret, redacted)| {
                text.replace(secret, redacted)
            })
        })
    }
}

/// The last word of `text` with the separator after it, such as `Password=`.
fn label_before(text: &str) -> &str {
    let without_separator = text.trim_end_matches(['=', ':', ' ']);
    let start = without_separator.trim_end_matches(char::is_alphanumeric);
    &text[start.len()..]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hide(argument: &str) -> String {
        let error = Error::usage(format!("postgres rejects {argument}"));
        let passwords = ArgumentPasswords::find(&[argument.to_owned()]);
        passwords.hide_in(error).to_string()
    }

    #[test]
    fn only_the_password_is_hidden() {
        for (argument, expected) in [
            ("postgres://a:postgres@db", "postgres://a:[redacted]@db"),
            ("a:p@ss@db:5432/x", "a:[redacted]@db:5432/x"),
            ("Host=db;Password='a;b'", "Host=db;Password=[redacted]"),
            ("Host=x;PSW=secret", "Host=x;PSW=[redacted]"),
            ("postgres://a@db:5432", "postgres://a@db:5432"),
            ("note: ask a@b", "note: ask a@b"),
        ] {
            assert_eq!(hide(argument), format!("postgres rejects {expected}"));
        }
    }
}
