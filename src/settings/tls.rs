//! Resolves TLS settings by libpq's rules. Where sqlx behaves differently, we compensate or reject
//! the setting.

use std::fmt;
use std::path::{MAIN_SEPARATOR, PathBuf};

use super::env::Env;
use super::lookup::ParameterLookup;
use super::origin::{Origin, Sourced};
use crate::error::{Error, Result};
use crate::input::limits::{MAX_CERTIFICATE_BYTES, read_bytes};
use crate::platform::environment::CERTIFICATE_DIR;
use crate::platform::files::is_key_open_to_others;

/// `sslmode`, with libpq's meanings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum SslMode {
    Disable,
    /// libpq tries without TLS first. Here TLS is tried first, which is never weaker.
    Allow,
    /// TLS if the server offers it.
    Prefer,
    /// TLS always; verified as by [`SslMode::VerifyCa`] if there is a root certificate.
    Require,
    /// TLS, and the server's certificate comes from a trusted authority.
    VerifyCa,
    /// Like `VerifyCa`, and the certificate must match the host name.
    VerifyFull,
}

impl SslMode {
    /// All modes, weakest first.
    pub const ALL: [Self; 6] = [
        Self::Disable,
        Self::Allow,
        Self::Prefer,
        Self::Require,
        Self::VerifyCa,
        Self::VerifyFull,
    ];

    /// libpq's name of the mode.
    pub fn name(self) -> &'static str {
        self.into()
    }

    fn parse(setting: &Sourced<String>) -> Result<Self> {
        Self::ALL
            .into_iter()
            .find(|mode| mode.name() == setting.value)
            .ok_or_else(|| {
                Error::config(format!(
                    "sslmode from {} has an invalid value",
                    setting.origin
                ))
                .hint("use one of disable, allow, prefer, require, verify-ca, verify-full")
            })
    }
}

impl fmt::Display for SslMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The authorities that may sign the server's certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RootCertificates {
    /// The authorities that the operating system trusts (`sslrootcert=system`).
    System,
    /// The authorities in a PEM file. sqlx also trusts the system's, and the target's notes warn of
    /// that.
    File(PathBuf),
}

impl fmt::Display for RootCertificates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::System => f.write_str("system"),
            Self::File(path) => write!(f, "{}", path.display()),
        }
    }
}

/// Whether a verified certificate must also be for the host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostNameCheck {
    Required,
    /// Any name will do, as in the `VerifyCA` mode of Npgsql and JDBC.
    Waived,
    /// It was waived, and the server has shown a certificate for this name from the authority in
    /// `sslrootcert`.
    Replaced(String),
}

#[derive(Debug)]
pub(super) struct Tls {
    pub mode: Sourced<SslMode>,
    pub roots: Option<Sourced<RootCertificates>>,
    pub client_certificate: Option<Sourced<PathBuf>>,
    pub client_key: Option<Sourced<PathBuf>>,
    pub host_name_check: HostNameCheck,
    pub notes: Vec<String>,
}

impl Tls {
    fn disabled(origin: Origin) -> Self {
        Self {
            mode: Sourced::new(SslMode::Disable, origin),
            roots: None,
            client_certificate: None,
            client_key: None,
            host_name_check: HostNameCheck::Required,
            notes: Vec::new(),
        }
    }

    /// As in libpq, a socket uses no TLS, whatever was requested.
    pub fn on_socket() -> Self {
        Self::disabled(Origin::Derived("Unix sockets don't use TLS"))
    }
}

/// Resolves TLS for a TCP connection.
pub(super) fn resolve(lookup: &ParameterLookup<'_>, env: &Env) -> Result<Tls> {
    let mode = resolve_mode(lookup)?;
    if mode.value == SslMode::Disable {
        return Ok(Tls::disabled(mode.origin));
    }

    let roots = resolve_roots(lookup, env, &mode)?;
    let (client_certificate, client_key) = resolve_client_files(lookup, env)?.unzip();
    let host_name_check = match mode.value {
        SslMode::Require | SslMode::VerifyCa if is_drivers_mode(lookup) => HostNameCheck::Waived,
        _ => HostNameCheck::Required,
    };

    let notes = collect_notes(mode.value, roots.as_ref(), &host_name_check, env);
    Ok(Tls {
        mode,
        roots,
        client_certificate,
        client_key,
        host_name_check,
        notes,
    })
}

/// Whether the mode is from a .NET or JDBC connection string, and has that driver's meaning.
fn is_drivers_mode(lookup: &ParameterLookup<'_>) -> bool {
    let string = lookup.connection_string_with("sslmode");
    string.is_some_and(|string| string.is_driver_syntax)
}

fn resolve_mode(lookup: &ParameterLookup<'_>) -> Result<Sourced<SslMode>> {
    let uses_system_roots = lookup
        .value("sslrootcert")
        .is_some_and(|roots| roots.value == "system");
    let Some(setting) = lookup.value("sslmode") else {
        if uses_system_roots {
            // As in libpq, the default is the strongest mode, because anyone can get a certificate
            // from the system's authorities.
            return Ok(Sourced::new(
                SslMode::VerifyFull,
                Origin::Derived("sslrootcert=system"),
            ));
        }
        return Ok(Sourced::default(SslMode::Prefer));
    };

    let mode = SslMode::parse(&setting)?;
    let origin = setting.origin;
    if uses_system_roots && mode != SslMode::VerifyFull {
        let message = format!("sslmode {mode} from {origin} is too weak for sslrootcert=system");
        return Err(Error::config(message).hint(
            "use sslmode=verify-full, because anyone can get a certificate from a public CA",
        ));
    }
    Ok(Sourced::new(mode, origin))
}

fn resolve_roots(
    lookup: &ParameterLookup<'_>,
    env: &Env,
    mode: &Sourced<SslMode>,
) -> Result<Option<Sourced<RootCertificates>>> {
    let must_verify = matches!(mode.value, SslMode::VerifyCa | SslMode::VerifyFull);
    let trust = lookup.value("trust_server_certificate");
    if !must_verify && trust.is_some_and(|trust| trust.value == "true") {
        return Ok(None);
    }

    let file = match lookup.value("sslrootcert") {
        Some(roots) if roots.value == "system" => {
            return Ok(Some(Sourced::new(RootCertificates::System, roots.origin)));
        }
        Some(roots) => Some(require_readable_file("sslrootcert", roots, env)?),
        None => find_default_file(env, "root.crt"),
    };
    if let Some(file) = file {
        // sqlx would silently ignore an invalid file.
        require_certificate(&file)?;
        return Ok(Some(file.map(RootCertificates::File)));
    }

    if !must_verify {
        return Ok(None);
    }

    // Npgsql and JDBC verify against the system's authorities by default.
    if is_drivers_mode(lookup) {
        let origin = Origin::Derived("no root certificate was specified");
        return Ok(Some(Sourced::new(RootCertificates::System, origin)));
    }

    // Fail as libpq does. sqlx would silently fall back to the system's authorities.
    let message = format!(
        "sslmode {} from {} needs a root certificate",
        mode.value, mode.origin
    );
    Err(Error::config(message)
        .hint(format!(
            "set sslrootcert to your CA certificate file, or copy it to \
             {CERTIFICATE_DIR}{MAIN_SEPARATOR}root.crt"
        ))
        .hint("use sslrootcert=system with sslmode=verify-full to trust the system CAs"))
}

/// Returns the client's certificate and its key.
fn resolve_client_files(
    lookup: &ParameterLookup<'_>,
    env: &Env,
) -> Result<Option<(Sourced<PathBuf>, Sourced<PathBuf>)>> {
    let (certificate, key) = match (lookup.value("sslcert"), lookup.value("sslkey")) {
        (Some(certificate), Some(key)) => (
            require_readable_file("sslcert", certificate, env)?,
            require_readable_file("sslkey", key, env)?,
        ),
        (None, None) => {
            let certificate = find_default_file(env, "postgresql.crt");
            let key = find_default_file(env, "postgresql.key");
            let Some(files) = certificate.zip(key) else {
                return Ok(None);
            };
            files
        }
        (Some(certificate), None) => {
            return Err(incomplete_pair_error(
                "sslcert",
                "sslkey",
                &certificate.origin,
            ));
        }
        (None, Some(key)) => return Err(incomplete_pair_error("sslkey", "sslcert", &key.origin)),
    };

    require_certificate(&certificate)?;
    require_pem(&key, "private key without a passphrase", "PRIVATE KEY-----")?;
    check_key_permissions(&key)?;
    Ok(Some((certificate, key)))
}

fn incomplete_pair_error(present: &str, missing: &str, origin: &Origin) -> Error {
    Error::config(format!("{present} from {origin} is set without {missing}"))
        .hint(format!("set {missing} as well"))
}

fn require_certificate(file: &Sourced<PathBuf>) -> Result<()> {
    require_pem(file, "certificate", "-----BEGIN CERTIFICATE-----")
}

/// Fails unless the file contains `marker` and is not encrypted. `description` names the expected
/// content.
fn require_pem(file: &Sourced<PathBuf>, description: &str, marker: &str) -> Result<()> {
    let path = file.value.display();
    let origin = &file.origin;
    let bytes = std::fs::File::open(&file.value)
        .and_then(|file| read_bytes(file, MAX_CERTIFICATE_BYTES))
        .map_err(|cause| {
            Error::config(format!("cannot read the file {path} from {origin}")).because(cause)
        })?;

    let text = String::from_utf8_lossy(&bytes);
    if !text.contains(marker) || text.contains("ENCRYPTED") {
        return Err(Error::config(format!(
            "the file {path} from {origin} contains no {description} in PEM format"
        )));
    }
    Ok(())
}

/// Rejects a key that other users can access, as libpq does.
fn check_key_permissions(key: &Sourced<PathBuf>) -> Result<()> {
    if !std::fs::metadata(&key.value).is_ok_and(|metadata| is_key_open_to_others(&metadata)) {
        return Ok(());
    }

    let path = key.value.display();
    Err(Error::config(format!(
        "the private key {path} from {} is accessible to other users",
        key.origin
    ))
    .hint(format!("run `chmod 600 {path}`")))
}

fn require_readable_file(name: &str, path: Sourced<String>, env: &Env) -> Result<Sourced<PathBuf>> {
    let file = path.map(|path| env.absolute_path(path));
    match std::fs::File::open(&file.value) {
        Ok(_) => Ok(file),
        Err(cause) => Err(Error::config(format!(
            "cannot read the file {} ({name} from {})",
            file.value.display(),
            file.origin
        ))
        .because(cause)),
    }
}

fn find_default_file(env: &Env, name: &str) -> Option<Sourced<PathBuf>> {
    let path = env.user_path(CERTIFICATE_DIR)?.join(name);
    let origin = Origin::File(env.display_path(&path));
    path.is_file().then(|| Sourced::new(path, origin))
}

/// Lists the ways in which certificate verification differs from libpq's.
fn collect_notes(
    mode: SslMode,
    roots: Option<&Sourced<RootCertificates>>,
    host_name_check: &HostNameCheck,
    env: &Env,
) -> Vec<String> {
    let verifies = matches!(
        mode,
        SslMode::Require | SslMode::VerifyCa | SslMode::VerifyFull
    );
    let has_root_file = roots.is_some_and(|roots| matches!(roots.value, RootCertificates::File(_)));
    let is_name_checked = *host_name_check == HostNameCheck::Required;
    if mode == SslMode::VerifyCa && !has_root_file && !is_name_checked {
        return vec![
            "without a root certificate, VerifyCA accepts any certificate from a public authority"
                .to_owned(),
        ];
    }
    if !verifies || !has_root_file {
        return Vec::new();
    }

    let mut notes = Vec::new();
    let system_roots_note =
        "the system's certificate authorities are trusted in addition to sslrootcert";
    if mode == SslMode::VerifyFull || !is_name_checked {
        notes.push(system_roots_note.to_owned());
    } else {
        notes.push(format!(
            "with sslmode {mode} the host name is checked as with verify-full, because \
             {system_roots_note}"
        ));
    }

    if let Some(list) = find_default_file(env, "root.crl") {
        notes.push(format!(
            "the revocation list {} is not checked",
            list.origin
        ));
    }
    notes
}
