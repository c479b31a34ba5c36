//! Maps Npgsql (.NET) and pgJDBC (Java) parameters to libpq's.
//!
//! As in Npgsql, names are compared ignoring case and spaces.

#[derive(Debug, PartialEq, Eq)]
pub(super) enum DriverParameter {
    /// The equivalent libpq parameter and value.
    Parameter(&'static str, String),
    /// A driver setting that affects neither the target nor the security of the connection.
    Ignored,
    /// A setting that can't be honoured, with the reason.
    Unsupported(&'static str),
}

/// The drivers' aliases for each libpq parameter.
const ALIASES: &[(&[&str], &str)] = &[
    (&["host", "server"], "host"),
    (&["port"], "port"),
    (&["database", "db", "dbname"], "dbname"),
    (&["username", "userid", "uid", "user"], "user"),
    (&["password", "pwd", "psw"], "password"),
    (&["passfile"], "passfile"),
    (&["options"], "options"),
    (
        &["timeout", "connecttimeout", "logintimeout"],
        "connect_timeout",
    ),
    (&["applicationname"], "application_name"),
    (&["clientencoding"], "client_encoding"),
    (&["sslmode"], "sslmode"),
    (&["ssl"], "ssl"),
    (&["rootcertificate", "sslrootcert"], "sslrootcert"),
    (
        &["sslcertificate", "clientcertificate", "sslcert"],
        "sslcert",
    ),
    (&["sslkey", "clientcertificatekey"], "sslkey"),
    (&["sslpassword"], "sslpassword"),
    (&["sslnegotiation"], "sslnegotiation"),
    (&["channelbinding"], "channel_binding"),
    (&["gssencryptionmode", "gssencmode"], "gssencmode"),
    (&["requireauth"], "require_auth"),
    (
        &["targetsessionattributes", "targetservertype"],
        "target_session_attrs",
    ),
    (&["loadbalancehosts"], "load_balance_hosts"),
    (&["searchpath", "currentschema"], "search_path"),
    (&["trustservercertificate"], "trust_server_certificate"),
];

/// Driver settings that affect neither the target nor the security of the connection.
const IGNORED_PARAMETERS: &[&str] = &[
    "adaptivefetch",
    "arraynullabilitymode",
    "assumeminserverversion",
    "autoprepareminusages",
    "autosave",
    "binarytransfer",
    "cancellationtimeout",
    "cancelsignaltimeout",
    "commandtimeout",
    "connectionidlelifetime",
    "connectionlifetime",
    "connectionpruninginterval",
    "convertinfinitydatetime",
    "defaultrowfetchsize",
    "efadmindatabase",
    "eftemplatedatabase",
    "encoding",
    "enlist",
    "entityadmindatabase",
    "entitytemplatedatabase",
    "hostrecheckseconds",
    "includeerrordetail",
    "includeerrordetails",
    "includefailedbatchedcommand",
    "includerealm",
    "internalcommandtimeout",
    "keepalive",
    "kerberosservicename",
    "krbsrvname",
    "loadbalancetimeout",
    "loadtablecomposites",
    "loggerlevel",
    "logparameters",
    "logservererrordetail",
    "maxautoprepare",
    "maximumpoolsize",
    "maxpoolsize",
    "minimumpoolsize",
    "minpoolsize",
    "multiplexing",
    "noresetonclose",
    "persistsecurityinfo",
    "pooling",
    "preferquerymode",
    "preloadreader",
    "preparedstatementcachequeries",
    "preparedstatementcachesizemib",
    "preparethreshold",
    "readbuffersize",
    "rewritebatchedinserts",
    "servercompatibilitymode",
    "socketreceivebuffersize",
    "socketsendbuffersize",
    "sockettimeout",
    "stringtype",
    "tcpkeepalive",
    "tcpkeepaliveinterval",
    "tcpkeepalivetime",
    "tcpnodelay",
    "timezone",
    "useextendedtypes",
    "useperfcounters",
    "usesslstream",
    "writebuffersize",
    "writecoalescingbufferthresholdbytes",
];

/// Translates a driver's parameter to libpq's. Returns `None` for an unknown parameter.
pub(super) fn translate(name: &str, value: &str) -> Option<DriverParameter> {
    let name = normalize_name(name);
    let translation = match (name.as_str(), value.to_lowercase().as_str()) {
        ("integratedsecurity" | "checkcertificaterevocation", "false") => DriverParameter::Ignored,
        ("integratedsecurity", _) => {
            DriverParameter::Unsupported("log in with a password or a token")
        }
        ("checkcertificaterevocation", _) => {
            DriverParameter::Unsupported("remove it; revocation lists are not checked")
        }
        // This JDBC factory verifies against the system's authorities, as we do without a root
        // certificate.
        ("sslfactory", "org.postgresql.ssl.defaultjavasslfactory") => DriverParameter::Ignored,
        (name, _) if IGNORED_PARAMETERS.contains(&name) => DriverParameter::Ignored,
        (name, _) => {
            let (_, parameter) = ALIASES
                .iter()
                .find(|(aliases, _)| aliases.contains(&name))?;
            DriverParameter::Parameter(parameter, to_libpq_value(parameter, value))
        }
    };
    Some(translation)
}

pub(super) fn normalize_name(name: &str) -> String {
    name.replace(' ', "").to_lowercase()
}

/// Converts a keyword value to libpq's spelling.
fn to_libpq_value(parameter: &str, value: &str) -> String {
    let lowercase = value.to_lowercase();
    let keyword = match (parameter, lowercase.as_str()) {
        ("sslmode", "verifyca") => "verify-ca",
        ("sslmode", "verifyfull") => "verify-full",
        ("target_session_attrs", "master") => "primary",
        ("target_session_attrs", "slave" | "secondary") => "standby",
        ("target_session_attrs", "preferslave" | "prefersecondary" | "preferstandby") => {
            "prefer-standby"
        }
        ("target_session_attrs", "preferprimary") => "prefer-primary",
        ("target_session_attrs", "readwrite") => "read-write",
        ("target_session_attrs", "readonly") => "read-only",
        ("load_balance_hosts", "true") => "random",
        ("load_balance_hosts", "false") => "disable",
        (
            "ssl"
            | "sslmode"
            | "sslnegotiation"
            | "channel_binding"
            | "gssencmode"
            | "target_session_attrs"
            | "trust_server_certificate",
            keyword,
        ) => keyword,
        _ => value,
    };
    keyword.to_owned()
}
