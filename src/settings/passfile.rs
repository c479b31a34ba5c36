//! Reads the password file (`PGPASSFILE`, `~/.pgpass`) by libpq's rules.
//!
//! A file that other users can read is ignored, with a note.

use std::path::Path;

use super::env::Env;
use super::lookup::ParameterLookup;
use super::mask::Secret;
use super::origin::{Origin, Sourced};
use super::servers::Host;
use crate::input::limits::{MAX_SETTINGS_BYTES, read_bytes};
use crate::input::unicode::utf8_reader;
use crate::platform::environment::{PASSWORD_FILE, SOCKET_DIRS};
use crate::platform::files::is_open_to_others;

/// The connection details that a line of the file must match.
pub(super) struct Login<'a> {
    pub host: &'a Host,
    pub port: u16,
    pub database: &'a str,
    pub user: &'a str,
}

/// Returns the password of the first matching line. If the file is ignored, a note says why.
pub(super) fn find(
    lookup: &ParameterLookup<'_>,
    env: &Env,
    login: &Login<'_>,
    notes: &mut Vec<String>,
) -> Option<Sourced<Secret>> {
    let path = match lookup.value("passfile") {
        Some(path) => env.absolute_path(path.value),
        None => env.user_path(PASSWORD_FILE)?,
    };
    let display_path = env.display_path(&path);
    let metadata = std::fs::metadata(&path).ok()?;

    if !metadata.is_file() {
        notes.push(format!(
            "the password file {display_path} is ignored because it is not a regular file"
        ));
        return None;
    }
    if is_open_to_others(&metadata) {
        notes.push(format!(
            "the password file {display_path} is ignored because other users can read it; \
             run `chmod 600 {display_path}`"
        ));
        return None;
    }

    let reader = std::fs::File::open(&path).map(utf8_reader);
    let bytes = match reader.and_then(|reader| read_bytes(reader, MAX_SETTINGS_BYTES)) {
        Ok(bytes) => bytes,
        Err(cause) => {
            notes.push(format!(
                "the password file {display_path} is ignored: {cause}"
            ));
            return None;
        }
    };

    // Skip lines that aren't UTF-8, so that the others can still match.
    let password = bytes
        .split(|byte| *byte == b'\n')
        .filter_map(|line| std::str::from_utf8(line).ok())
        .find_map(|line| matching_password(line.trim_end_matches('\r'), login))?;
    Some(Sourced::new(
        Secret::new(password),
        Origin::File(display_path),
    ))
}

/// Returns the password of a `host:port:database:user:password` line if the line matches `login`.
/// `*` matches anything, and a backslash escapes the next character.
fn matching_password(line: &str, login: &Login<'_>) -> Option<String> {
    if line.starts_with('#') {
        return None;
    }

    let mut rest = line;
    for expected in [
        &host_field(login.host),
        &login.port.to_string(),
        login.database,
        login.user,
    ] {
        let (field, after) = split_field(rest)?;
        if field != "*" && unescape(field) != *expected {
            return None;
        }
        rest = after;
    }

    let password = split_field(rest).map_or(rest, |(password, _)| password);
    let password = unescape(password);
    (!password.is_empty()).then_some(password)
}

/// Returns the host as the file spells it. A socket in a default directory is `localhost`. Upstream
/// and the distributions use different defaults.
fn host_field(host: &Host) -> String {
    let is_default_dir = |dir: &Path| SOCKET_DIRS.iter().any(|default| dir == Path::new(default));
    match host {
        Host::Tcp(name) => name.clone(),
        Host::Socket(dir) if is_default_dir(dir) => "localhost".to_owned(),
        Host::Socket(dir) => dir.display().to_string(),
    }
}

/// Splits at the first unescaped colon.
fn split_field(text: &str) -> Option<(&str, &str)> {
    let mut is_escaped = false;
    for (index, character) in text.char_indices() {
        match character {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            ':' => return Some((&text[..index], &text[index + 1..])),
            _ => {}
        }
    }
    None
}

fn unescape(field: &str) -> String {
    let mut unescaped = String::with_capacity(field.len());
    let mut characters = field.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' => unescaped.extend(characters.next()),
            other => unescaped.push(other),
        }
    }
    unescaped
}

#[cfg(test)]
mod tests {
    use super::*;

    fn password_for(line: &str, host: &Host) -> Option<String> {
        matching_password(
            line,
            &Login {
                host,
                port: 5433,
                database: "or:ders",
                user: r"a\nn",
            },
        )
    }

    #[test]
    fn lines_match_as_in_libpq() {
        let db = Host::Tcp("db".to_owned());
        let tmp = Host::Socket("/tmp".into());
        let custom = Host::Socket("/srv/pg".into());
        for (line, host, expected) in [
            (r"db:5433:or\:ders:a\\nn:pw", &db, Some("pw")),
            (r"*:*:*:*:pw", &db, Some("pw")),
            (r"*:*:*:*:p\:w\\", &db, Some(r"p:w\")),
            (r"*:*:*:*:pw:comment", &db, Some("pw")),
            (r"#*:*:*:*:pw", &db, None),
            (r"other:*:*:*:pw", &db, None),
            (r"db:5432:*:*:pw", &db, None),
            (r"db:*:orders:*:pw", &db, None),
            (r"db:*:*:ann:pw", &db, None),
            (r"\*:*:*:*:pw", &db, None),
            (r"localhost:*:*:*:pw", &tmp, Some("pw")),
            (r"/tmp:*:*:*:pw", &tmp, None),
            (r"/srv/pg:*:*:*:pw", &custom, Some("pw")),
            (r"localhost:*:*:*:pw", &custom, None),
            (r"*:*:*:*:", &db, None),
            (r"*:*:*", &db, None),
            ("", &db, None),
        ] {
            assert_eq!(password_for(line, host).as_deref(), expected, "{line}");
        }
    }
}
