//! Lists libpq's connection parameters and how each is handled.
//!
//! Unknown parameters are rejected, because they might be meant to secure the connection.

#[derive(Clone, Copy, Debug)]
pub(super) enum ParameterHandling {
    Used,
    /// Accepted without effect. Ignoring it neither weakens the connection nor changes its target.
    Ignored,
    /// Accepted only with one of the `allowed` values, all of which match whizbang's behaviour.
    Only {
        allowed: &'static [&'static str],
        /// Explains why other values are rejected, and what to do.
        hint: &'static str,
    },
    Refused {
        /// What to do instead.
        hint: &'static str,
    },
}

/// A connection parameter and its environment variable.
#[derive(Clone, Copy, Debug)]
pub(super) struct LibpqParameter {
    pub name: &'static str,
    pub variable: Option<&'static str>,
    pub handling: ParameterHandling,
}

const fn used(name: &'static str, variable: &'static str) -> LibpqParameter {
    LibpqParameter {
        name,
        variable: Some(variable),
        handling: ParameterHandling::Used,
    }
}

const fn ignored(name: &'static str, variable: Option<&'static str>) -> LibpqParameter {
    LibpqParameter {
        name,
        variable,
        handling: ParameterHandling::Ignored,
    }
}

const fn only(
    name: &'static str,
    variable: Option<&'static str>,
    allowed: &'static [&'static str],
    hint: &'static str,
) -> LibpqParameter {
    LibpqParameter {
        name,
        variable,
        handling: ParameterHandling::Only { allowed, hint },
    }
}

const fn refused(
    name: &'static str,
    variable: Option<&'static str>,
    hint: &'static str,
) -> LibpqParameter {
    LibpqParameter {
        name,
        variable,
        handling: ParameterHandling::Refused { hint },
    }
}

const GSSAPI_HINT: &str = "use TLS; GSSAPI is not supported";
const REVOCATION_HINT: &str = "remove it; revocation lists are not checked, so the connection \
                               would be less secure than requested";
const REQUIRE_AUTH_HINT: &str =
    "remove it; whizbang cannot restrict the server's authentication method";
const SCRAM_KEY_HINT: &str = "put the password in PGPASSWORD or the password file";
const OAUTH_HINT: &str = "log in with a password or certificate; OAuth is not supported";
const MIN_TLS_VERSION_HINT: &str =
    "remove it; the minimum is TLS 1.2, and whizbang cannot enforce a higher one";

pub(super) const PARAMETERS: &[LibpqParameter] = &[
    used("host", "PGHOST"),
    used("hostaddr", "PGHOSTADDR"),
    used("port", "PGPORT"),
    used("dbname", "PGDATABASE"),
    used("user", "PGUSER"),
    used("password", "PGPASSWORD"),
    used("passfile", "PGPASSFILE"),
    used("options", "PGOPTIONS"),
    used("connect_timeout", "PGCONNECT_TIMEOUT"),
    used("sslmode", "PGSSLMODE"),
    used("sslrootcert", "PGSSLROOTCERT"),
    used("sslcert", "PGSSLCERT"),
    used("sslkey", "PGSSLKEY"),
    used("service", "PGSERVICE"),
    used("servicefile", "PGSERVICEFILE"),
    used("target_session_attrs", "PGTARGETSESSIONATTRS"),
    used("load_balance_hosts", "PGLOADBALANCEHOSTS"),
    // Not a libpq parameter. It selects among the services of a database.
    LibpqParameter {
        name: "search_path",
        variable: None,
        handling: ParameterHandling::Used,
    },
    // Not a libpq parameter. With it, Npgsql's `Require` verifies nothing.
    LibpqParameter {
        name: "trust_server_certificate",
        variable: None,
        handling: ParameterHandling::Used,
    },
    // `channel_binding::reject_if_required` accepts only `disable` and `prefer`, and suggests an
    // alternative to other values.
    used("channel_binding", "PGCHANNELBINDING"),
    // These make no difference, because the session is always named whizbang-cli, uses UTF-8 and is
    // short.
    ignored("application_name", Some("PGAPPNAME")),
    ignored("fallback_application_name", None),
    ignored("client_encoding", Some("PGCLIENTENCODING")),
    ignored("keepalives", None),
    ignored("keepalives_idle", None),
    ignored("keepalives_interval", None),
    ignored("keepalives_count", None),
    ignored("tcp_user_timeout", None),
    ignored("sslcompression", Some("PGSSLCOMPRESSION")),
    ignored("krbsrvname", Some("PGKRBSRVNAME")),
    ignored("gsslib", Some("PGGSSLIB")),
    only(
        "gssencmode",
        Some("PGGSSENCMODE"),
        &["disable", "prefer"],
        GSSAPI_HINT,
    ),
    only(
        "gssdelegation",
        Some("PGGSSDELEGATION"),
        &["0"],
        GSSAPI_HINT,
    ),
    only(
        "ssl_min_protocol_version",
        Some("PGSSLMINPROTOCOLVERSION"),
        &["TLSv1", "TLSv1.1", "TLSv1.2"],
        MIN_TLS_VERSION_HINT,
    ),
    only(
        "sslsni",
        Some("PGSSLSNI"),
        &["1"],
        "remove it; the host name is always sent",
    ),
    only(
        "sslnegotiation",
        Some("PGSSLNEGOTIATION"),
        &["postgres"],
        "remove it; direct negotiation is not supported",
    ),
    only(
        "sslcertmode",
        Some("PGSSLCERTMODE"),
        &["allow"],
        "remove it; the server decides whether to request a certificate",
    ),
    only(
        "replication",
        None,
        &["false", "off", "no", "0"],
        "remove it; whizbang doesn't use replication connections",
    ),
    refused(
        "sslpassword",
        None,
        "use a private key without a passphrase",
    ),
    refused("sslcrl", Some("PGSSLCRL"), REVOCATION_HINT),
    refused("sslcrldir", Some("PGSSLCRLDIR"), REVOCATION_HINT),
    refused(
        "ssl_max_protocol_version",
        Some("PGSSLMAXPROTOCOLVERSION"),
        "remove it; the highest version is always used",
    ),
    refused(
        "requirepeer",
        Some("PGREQUIREPEER"),
        "remove it; whizbang cannot check the owner of a socket",
    ),
    refused("require_auth", Some("PGREQUIREAUTH"), REQUIRE_AUTH_HINT),
    refused(
        "requiressl",
        Some("PGREQUIRESSL"),
        "use sslmode=require or PGSSLMODE=require",
    ),
    only(
        "min_protocol_version",
        Some("PGMINPROTOCOLVERSION"),
        &["3.0"],
        "remove it; whizbang uses protocol version 3.0",
    ),
    only(
        "max_protocol_version",
        Some("PGMAXPROTOCOLVERSION"),
        &["3.0", "3.2", "latest"],
        "remove it; whizbang uses protocol version 3.0",
    ),
    refused(
        "sslkeylogfile",
        None,
        "remove it; session keys are never logged",
    ),
    refused("scram_client_key", None, SCRAM_KEY_HINT),
    refused("scram_server_key", None, SCRAM_KEY_HINT),
    refused("oauth_issuer", None, OAUTH_HINT),
    refused("oauth_client_id", None, OAUTH_HINT),
    refused("oauth_client_secret", None, OAUTH_HINT),
    refused("oauth_scope", None, OAUTH_HINT),
];

pub(super) fn find(name: &str) -> Option<&'static LibpqParameter> {
    PARAMETERS.iter().find(|parameter| parameter.name == name)
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;
    use crate::settings::VARIABLES;

    #[test]
    fn names_are_unique_and_every_variable_is_documented() {
        let mut names = HashSet::new();
        for parameter in PARAMETERS {
            assert!(names.insert(parameter.name), "{} twice", parameter.name);
            if let Some(variable) = parameter.variable {
                assert!(
                    VARIABLES
                        .iter()
                        .any(|documented| documented.name == variable),
                    "{variable} is not in VARIABLES"
                );
            }
        }
    }
}
