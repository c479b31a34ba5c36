//! A certificate for the server, made by `openssl` where there is one.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fs, io};

use whizbang::testing::server::ServerAccount;

/// Creates a certificate and key owned by the server's user. Returns `None` without `openssl`.
pub fn certificate(folder: &Path) -> Option<(PathBuf, PathBuf)> {
    let certificate = folder.join("server.crt");
    let key = folder.join("server.key");
    let status = Command::new("openssl")
        .args([
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-days",
            "2",
            "-subj",
            "/CN=localhost",
            "-keyout",
        ])
        .arg(&key)
        .arg("-out")
        .arg(&certificate)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status();

    if !status.is_ok_and(|status| status.success()) {
        return None;
    }

    hand_to_server_account(folder, &[&certificate, &key]).unwrap();
    Some((certificate, key))
}

fn hand_to_server_account(folder: &Path, files: &[&Path]) -> io::Result<()> {
    let account = ServerAccount::for_server().map_err(io::Error::other)?;
    fs::set_permissions(folder, fs::Permissions::from_mode(0o755))?;
    for file in files {
        fs::set_permissions(file, fs::Permissions::from_mode(0o600))?;
        account.take_ownership(file)?;
    }
    Ok(())
}
