//! Reads libpq's connection service file, in which `service` or `PGSERVICE` selects a section.

use std::path::PathBuf;

use super::connection_string::ConnectionString;
use super::env::Env;
use super::origin::{Origin, Sourced};
use super::parameters;
use crate::error::{Error, Result};
use crate::input::limits::{MAX_SETTINGS_BYTES, read_file};
use crate::platform::environment::{SERVICE_FILE, SYSTEM_SERVICE_DIRS};

/// Reads a service from the user's file, falling back to the system-wide file.
pub(super) fn read(
    service: &Sourced<String>,
    file: Option<&str>,
    env: &Env,
) -> Result<Sourced<ConnectionString>> {
    let files = candidate_files(file, env);
    for path in &files {
        let display_path = env.display_path(path);
        let text = match read_file(path, MAX_SETTINGS_BYTES) {
            Ok(text) => text,
            Err(cause) if cause.kind() == std::io::ErrorKind::NotFound => continue,
            Err(cause) => {
                return Err(Error::config(format!("cannot read {display_path}")).because(cause));
            }
        };

        if let Some(parameters) = parse_section(&text, &service.value, &display_path)? {
            let origin = Origin::Service {
                name: service.value.clone(),
                file: display_path,
            };
            return Ok(Sourced::new(parameters, origin));
        }
    }

    let Sourced {
        value: name,
        origin,
    } = service;
    let first_file = match files.first() {
        Some(path) => env.display_path(path),
        None => "a file".to_owned(),
    };
    Err(
        Error::config(format!("unknown service `{name}` (from {origin})"))
            .hint(format!("add a [{name}] section to {first_file}"))
            .hint("if the file is somewhere else, set PGSERVICEFILE to its path"),
    )
}

/// Lists the files to search: the user's, and then the system-wide ones.
fn candidate_files(file: Option<&str>, env: &Env) -> Vec<PathBuf> {
    let user_file = match file {
        Some(path) => Some(env.absolute_path(path)),
        None => env.user_path(SERVICE_FILE),
    };
    let system_dirs = match env.var("PGSYSCONFDIR") {
        Some(dir) => vec![env.absolute_path(dir)],
        None => SYSTEM_SERVICE_DIRS.iter().map(PathBuf::from).collect(),
    };

    let mut files = Vec::from_iter(user_file);
    for dir in system_dirs {
        files.push(dir.join("pg_service.conf"));
    }
    files
}

/// Parses the first `[name]` section. Errors never quote a line, because it may contain a password.
fn parse_section(text: &str, name: &str, display_path: &str) -> Result<Option<ConnectionString>> {
    let mut lines = (1..).zip(text.lines().map(str::trim));
    let heading = format!("[{name}]");
    if !lines.any(|(_, line): (usize, &str)| line == heading) {
        return Ok(None);
    }

    let mut pairs = Vec::new();
    for (line_number, line) in lines.take_while(|(_, line)| !line.starts_with('[')) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }

        let error =
            |problem: &str| Error::config(format!("{display_path}, line {line_number}: {problem}"));
        let Some((key, value)) = line.split_once('=') else {
            return Err(error("expected `key=value`")
                .hint("write parameters as `host=db.example`; LDAP lookups are not supported"));
        };

        if key == "service" || key == "servicefile" {
            return Err(
                error("a service cannot refer to another service").hint("copy its parameters here")
            );
        }

        if parameters::find(key).is_none() {
            return Err(error("unknown libpq parameter").hint("don't put spaces around the `=`"));
        }

        pairs.push((key.to_owned(), value.to_owned()));
    }

    // If a key is repeated, libpq uses the first value, whereas `from_pairs` keeps the last.
    pairs.reverse();
    Ok(Some(ConnectionString::from_pairs(pairs)))
}
