//! Verifies a server's certificate by its authority alone, as Npgsql's `VerifyCA` does.
//!
//! sqlx trusts the system's authorities in addition to `sslrootcert`, so without a check of the
//! name it would accept any public certificate. Instead, a handshake that trusts only `sslrootcert`
//! finds out which name the certificate is for, and sqlx then requires that name.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{CertificateError, ClientConfig, ClientConnection, RootCertStore};

use crate::settings::ConnectTarget;

/// The message that asks a PostgreSQL server for TLS: its length, and the code 80877103.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];

/// Returns a name from the server's certificate, if the target's root certificate has signed it.
pub(super) async fn fetch(target: &ConnectTarget, timeout: Duration) -> Option<String> {
    let server = &target.server;
    let address = SocketAddr::new(server.address.as_ref()?.value, server.port.value);
    let config = trust_only(target.root_file()?)?;

    let handshake = move || list_names(address, config, timeout);
    let names = tokio::task::spawn_blocking(handshake).await.ok()??;
    names.iter().find_map(|name| to_host_name(name))
}

#[expect(
    deprecated,
    reason = "ring lacks post-quantum algorithms, but unlike aws-lc it builds without CMake"
)]
fn trust_only(root_file: &Path) -> Option<ClientConfig> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(CertificateDer::pem_file_iter(root_file).ok()?.flatten());

    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let builder = ClientConfig::builder_with_provider(provider);
    let builder = builder.with_safe_default_protocol_versions().ok()?;
    Some(builder.with_root_certificates(roots).with_no_client_auth())
}

/// Begins a handshake, and takes the names from its error. rustls compares names only after it has
/// verified the chain of certificates.
fn list_names(address: SocketAddr, config: ClientConfig, timeout: Duration) -> Option<Vec<String>> {
    let mut socket = TcpStream::connect_timeout(&address, timeout).ok()?;
    socket.set_read_timeout(Some(timeout)).ok()?;
    socket.write_all(&SSL_REQUEST).ok()?;
    socket.read_exact(&mut [0]).ok()?;

    let server_name = ServerName::from(address.ip());
    let mut connection = ClientConnection::new(Arc::new(config), server_name).ok()?;
    let Err(error) = connection.complete_io(&mut socket) else {
        return Some(vec![format!("IpAddress({})", address.ip())]);
    };

    match error.get_ref()?.downcast_ref()? {
        rustls::Error::InvalidCertificate(CertificateError::NotValidForNameContext {
            presented,
            ..
        }) => Some(presented.clone()),
        _ => None,
    }
}

/// Converts a name as rustls prints it, such as `DnsName("*.db.example")`, to a host that matches.
fn to_host_name(presented: &str) -> Option<String> {
    let (kind, name) = presented.strip_suffix(')')?.split_once('(')?;
    let is_host = matches!(kind, "DnsName" | "IpAddress");
    is_host.then(|| name.trim_matches('"').replace('*', "any"))
}
