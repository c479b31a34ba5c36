//! Keeps the passwords on the command line out of errors.
//!
//! Many errors quote the argument that they are about, and any argument may be a misplaced
//! connection string. Errors end up in logs and tickets.

use crate::domain::redact::REDACTED;
use crate::error::Error;

/// The keys of a password in a connection string.
const PASSWORD_KEYS: [&str; 2] = ["password=", "pwd="];

/// Each password with the characters around it, and the text that replaces them. A password alone
/// might be an ordinary word, such as `postgres`.
pub struct ArgumentPasswords(Vec<(String, String)>);

impl ArgumentPasswords {
    pub fn find(argv: &[String]) -> Self {
        let in_urls = argv.iter().filter_map(|argument| {
            let password = find_in_url(argument)?;
            Some((format!(":{password}@"), format!(":{REDACTED}@")))
        });
        let in_pairs = argv.iter().filter_map(|argument| {
            let (key, rest) = find_in_pairs(argument)?;
            Some((format!("{key}{rest}"), format!("{key}{REDACTED}")))
        });

        Self(in_urls.chain(in_pairs).collect())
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

/// Finds the password in `user:password@host`, which may follow a scheme.
fn find_in_url(argument: &str) -> Option<&str> {
    let (credentials, _host) = argument.rsplit_once('@')?;
    let credentials = match credentials.split_once(":/") {
        Some((_scheme, rest)) => rest,
        // Without a scheme, this is more likely a sentence.
        None if credentials.contains(' ') => return None,
        None => credentials,
    };

    let (_user, password) = credentials.split_once(':')?;
    (!password.is_empty()).then_some(password)
}

/// Finds a password's key, and all that follows it. The value may contain any separator.
fn find_in_pairs(argument: &str) -> Option<(&str, &str)> {
    let lowercase = argument.to_ascii_lowercase();
    PASSWORD_KEYS.iter().find_map(|key| {
        let start = lowercase.find(key)?;
        let (key, rest) = argument[start..].split_at(key.len());
        (!rest.is_empty()).then_some((key, rest))
    })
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
            ("postgres://a@db:5432", "postgres://a@db:5432"),
            ("note: ask a@b", "note: ask a@b"),
        ] {
            assert_eq!(hide(argument), format!("postgres rejects {expected}"));
        }
    }
}
