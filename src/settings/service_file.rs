//! Reads libpq's connection service file, in which `service` or `PGSERVICE` selects a section.

use std::path::PathBuf;

use super::connection_string::ConnectionString;
use super::env::Env;
use super::origin::{Origin, Sourced};
use super::parameters;
use crate::error::{Error, Result};
use crate::input::limits::{SETTINGS_BYTES, read_file};

/// Where the system-wide file is unless `PGSYSCONFDIR` is set: Debian packages, PGDG packages,
/// source builds.
const SYSTEM_FOLDERS: [&str; 3] = [
    "/etc/postgresql-common",
    "/etc/sysconfig/pgsql",
    "/usr/local/pgsql/etc",
];

/// Reads a service from the user's file, falling back to the system-wide file.
pub(super) fn read(
    service: &Sourced<String>,
    file: Option<&str>,
    env: &Env,
) -> Result<Sourced<ConnectionString>> {
    let files = files(file, env);
    for path in &files {
        let shown = env.display(path);
        let text = match read_file(path, SETTINGS_BYTES) {
            Ok(text) => text,
            Err(cause) if cause.kind() == std::io::ErrorKind::NotFound => continue,
            Err(cause) => return Err(Error::config(format!("cannot read {shown}")).because(cause)),
        };

        if let Some(found) = section(&text, &service.value, &shown)? {
            let origin = Origin::Service {
                name: service.value.clone(),
                file: shown,
            };
            return Ok(Sourced::new(found, origin));
        }
    }

    let looked: Vec<_> = files.iter().map(|path| env.display(path)).collect();
    Err(Error::config(format!(
        "unknown service `{}` (from {})",
        service.value, service.origin
    ))
    .hint(format!(
        "add a [{}] section to {}",
        service.value,
        looked.first().map_or("a file", String::as_str)
    ))
    .hint("if the file is somewhere else, set PGSERVICEFILE to its path"))
}

fn files(file: Option<&str>, env: &Env) -> Vec<PathBuf> {
    let own = match file {
        Some(path) => Some(env.absolute(path)),
        None => own_file(env),
    };
    let system = match env.var("PGSYSCONFDIR") {
        Some(folder) => vec![env.absolute(folder)],
        None => SYSTEM_FOLDERS.map(PathBuf::from).to_vec(),
    };

    own.into_iter()
        .chain(
            system
                .into_iter()
                .map(|folder| folder.join("pg_service.conf")),
        )
        .collect()
}

#[cfg(unix)]
fn own_file(env: &Env) -> Option<PathBuf> {
    Some(env.home()?.join(".pg_service.conf"))
}

#[cfg(not(unix))]
fn own_file(env: &Env) -> Option<PathBuf> {
    Some(
        PathBuf::from(env.var("APPDATA")?)
            .join("postgresql")
            .join(".pg_service.conf"),
    )
}

/// Parses the first `[name]` section. Errors never quote a line, because it may contain a password.
fn section(text: &str, name: &str, shown: &str) -> Result<Option<ConnectionString>> {
    let mut lines = text
        .lines()
        .enumerate()
        .map(|(at, line)| (at + 1, line.trim()));

    if !lines.by_ref().any(|(_, line)| {
        line.strip_prefix('[')
            .and_then(|line| line.strip_suffix(']'))
            == Some(name)
    }) {
        return Ok(None);
    }

    let mut found = Vec::new();
    for (number, line) in lines.take_while(|(_, line)| !line.starts_with('[')) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }

        let wrong = |what: &str| Error::config(format!("{shown}, line {number}: {what}"));
        let Some((key, value)) = line.split_once('=') else {
            return Err(wrong("expected `key=value`")
                .hint("write parameters as `host=db.example`; LDAP lookups are not supported"));
        };

        if key == "service" || key == "servicefile" {
            return Err(
                wrong("a service cannot refer to another service").hint("copy its parameters here")
            );
        }

        if parameters::find(key).is_none() {
            return Err(wrong("unknown libpq parameter").hint("don't put spaces around the `=`"));
        }

        found.push((key.to_owned(), value.to_owned()));
    }

    // If a key is repeated, libpq uses the first value.
    found.reverse();
    Ok(Some(ConnectionString::of_lines(found)))
}
