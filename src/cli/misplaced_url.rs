//! Explains the usage errors that come from a connection string without its flag, or without
//! quotes. They never quote the string, because it may hold a password.

use crate::error::Error;
use crate::settings::looks_like_connection_string;

const DATABASE_URL: &str = "--database-url";
const INTO: &str = "--into";

/// Builds the error for an argument that was rejected, if it is a connection string or the rest of
/// one.
pub(super) fn detect(argv: &[String], rejected: &str) -> Option<Error> {
    let position = argv.iter().position(|word| word == rejected)?;
    let earlier = &argv[..position];

    // The shell splits `host=db port=5433`, `User Id=ann` and `Password= x` at their spaces.
    if let Some(flag) = find_trailing_flag(earlier)
        && (rejected.contains('=') || earlier.last().is_some_and(|word| word.ends_with('=')))
        && !rejected.starts_with('-')
    {
        let error = Error::usage(format!(
            "the value of {flag} has spaces, so it must be quoted"
        ));
        return Some(error.hint(format!("write it as `{flag} 'host=db dbname=orders'`")));
    }

    let flag = if is_demo_command(earlier) {
        INTO
    } else {
        DATABASE_URL
    };
    looks_like_connection_string(rejected).then(|| {
        Error::usage("got an unexpected connection string").hint(format!("pass it as `{flag} URL`"))
    })
}

/// Finds the flag whose connection string is the last of these words.
fn find_trailing_flag(words: &[String]) -> Option<&'static str> {
    let (last, earlier) = words.split_last()?;
    let name = match last.split_once('=')? {
        (name, _) if name.starts_with("--") => name,
        _ => earlier.last()?,
    };
    [DATABASE_URL, INTO].into_iter().find(|flag| *flag == name)
}

fn is_demo_command(words: &[String]) -> bool {
    let is_command = |pair: &[String]| pair[1] == "demo" && pair[0] != "--profile";
    words.windows(2).any(is_command)
}
