//! Finds the variable that was probably meant to choose the database, although the default profile does.

use std::fmt;

use super::connection_string::ConnectionString;
use super::env::Env;
use super::lookup::ParameterLookup;
use super::origin::{Origin, Sourced};
use super::problems::ConfigProblems;
use super::servers::Host;
use super::target::{self, ConnectTarget};

/// The variables that can name a database, in the order of their precedence.
const NAMING_VARIABLES: [&str; 4] = ["DATABASE_URL", "PGSERVICE", "PGHOST", "PGDATABASE"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RivalVariable {
    /// It would have replaced the default profile if it had a value.
    Empty(&'static str),
    NamesAnother(&'static str),
}

impl fmt::Display for RivalVariable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Empty(name) => write!(f, "{name} is set but empty"),
            Self::NamesAnother(name) => write!(f, "{name} names another database"),
        }
    }
}

/// `target` is that of the default profile.
pub(super) fn find(target: &ConnectTarget, env: &Env) -> Option<RivalVariable> {
    let mut own = ["WHIZBANG_DATABASE_URL", "WHIZBANG_PROFILE"].into_iter();
    if let Some(name) = own.find(|name| env.is_set_but_empty(name)) {
        return Some(RivalVariable::Empty(name));
    }

    let first = NAMING_VARIABLES
        .into_iter()
        .find(|name| env.var(name).is_some())?;
    // What can't be read as a PostgreSQL database is not this one.
    let Some(named) = resolve_without_profile(env) else {
        return Some(RivalVariable::NamesAnother(first));
    };

    let is_known_server = target.servers().any(|server| {
        let host = &named.server.host;
        (agrees(host, &server.host) || is_same_machine(&host.value, &server.host.value))
            && agrees(&named.server.port, &server.port)
    });
    let differing = if !is_known_server {
        &named.server.host.origin
    } else if !agrees(&named.database, &target.database) {
        &named.database.origin
    } else {
        return None;
    };
    Some(RivalVariable::NamesAnother(match differing {
        Origin::Variable(name) => name,
        _ => first,
    }))
}

fn resolve_without_profile(env: &Env) -> Option<ConnectTarget> {
    let url = match env.sourced_var("DATABASE_URL") {
        Some(text) => {
            let url = ConnectionString::parse(&text.value, &text.origin).ok()?;
            Some(Sourced::new(url, text.origin))
        }
        None => None,
    };
    let lookup = ParameterLookup::open(url.as_ref(), env).ok()?;
    target::resolve(&lookup, env, &mut ConfigProblems::default())
}

/// A value that the variables leave open says nothing.
fn agrees<T: PartialEq>(named: &Sourced<T>, actual: &Sourced<T>) -> bool {
    matches!(named.origin, Origin::Default | Origin::Derived(_)) || named.value == actual.value
}

/// Two socket folders may belong to two servers, but a local port has only one.
fn is_same_machine(one: &Host, other: &Host) -> bool {
    let is_loopback = |host: &Host| matches!(host, Host::Tcp(name) if ["localhost", "127.0.0.1", "::1"].contains(&name.as_str()));
    let is_local = |host: &Host| is_loopback(host) || matches!(host, Host::Socket(_));
    is_loopback(one) && is_local(other) || is_local(one) && is_loopback(other)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find_with(variables: &[(&str, &str)]) -> Option<String> {
        let base = Env::empty().with_os_user("ada");
        let profile = base.clone().with_var(
            "DATABASE_URL",
            "postgresql://ops@db1:6432,db2:6432,localhost:6432/orders",
        );
        let target = resolve_without_profile(&profile).unwrap();
        let env = variables
            .iter()
            .fold(base, |env, (name, value)| env.with_var(name, value));
        find(&target, &env).map(|rival| rival.to_string())
    }

    #[test]
    fn a_variable_that_names_another_database_is_a_rival() {
        for (name, value) in [
            ("DATABASE_URL", "postgresql://db1:6432/staging"),
            ("DATABASE_URL", "postgresql://db1:5432/orders"),
            ("DATABASE_URL", "mysql://db1/orders"),
            ("PGHOST", "staging"),
            ("PGDATABASE", "staging"),
            ("PGSERVICE", "staging"),
        ] {
            let expected = format!("{name} names another database");
            assert_eq!(find_with(&[(name, value)]), Some(expected), "{value}");
        }
    }

    #[test]
    fn a_variable_that_agrees_or_says_nothing_is_none() {
        for variables in [
            &[(
                "DATABASE_URL",
                "postgresql://app:secret@db1:6432/orders?sslmode=require",
            )][..],
            &[("DATABASE_URL", "")],
            &[("PGHOST", "db2")],
            &[("PGHOST", "127.0.0.1")],
            &[("PGHOST", "/run/postgresql")],
            &[("PGHOST", "db1"), ("PGUSER", "postgres")],
            &[("PGDATABASE", "orders")],
            &[("PGUSER", "postgres")],
        ] {
            assert_eq!(find_with(variables), None, "{variables:?}");
        }
    }
}
