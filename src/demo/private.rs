//! The demo's private server: where its files are, and how the incident on it is replaced.

use std::fs;
use std::path::{Path, PathBuf};

use super::config::{DemoConfig, dir_error, ignore_not_found};
use super::database::DemoDatabase;
use super::incident::{self, execute, setup_error};
use super::server::{LocalServer, ServerAccount};
use crate::error::Result;
use crate::settings::Env;

const DATABASE: &str = "shop";
/// The role that gives approvals.
const APPROVER: &str = "hana";

/// The server's directory when root runs the demo. The server then runs as another user, who cannot
/// enter root's state directory.
const SERVER_DIR_FOR_ROOT: &str = "/var/lib/whizbang/demo";

/// Returns the directory of the configuration, unless the server's user cannot reach it.
pub fn server_dir(config: &DemoConfig, env: &Env) -> Result<PathBuf> {
    let is_explicit = env.var("WHIZBANG_DEMO_DIR").is_some();
    if is_explicit || ServerAccount::for_server()?.can_reach(config.dir()) {
        Ok(config.dir().to_owned())
    } else {
        Ok(PathBuf::from(SERVER_DIR_FOR_ROOT))
    }
}

pub fn database(server: &LocalServer, env: &Env) -> Result<DemoDatabase> {
    DemoDatabase::from_url(&server.url(DATABASE), env)
}

pub fn approver_url(server: &LocalServer) -> String {
    server.url_as(APPROVER, DATABASE)
}

/// Whether a complete incident exists.
pub async fn has_incident(server: &LocalServer, env: &Env) -> Result<bool> {
    let maintenance = DemoDatabase::from_url(&server.url("postgres"), env)?;
    sqlx::query_scalar("SELECT EXISTS (SELECT FROM pg_database WHERE datname = $1)")
        .bind(DATABASE)
        .fetch_one(&mut maintenance.connect().await?)
        .await
        .map_err(setup_error)
}

/// Creates a fresh incident. An existing incident is replaced, with all its changes, only once the
/// new one is complete.
pub async fn create_incident(server: &LocalServer, env: &Env) -> Result<()> {
    let maintenance = DemoDatabase::from_url(&server.url("postgres"), env)?;
    let mut connection = maintenance.connect().await?;

    for statement in [
        include_str!("sql/approver.sql"),
        "DROP DATABASE IF EXISTS shop_building WITH (FORCE)",
        "CREATE DATABASE shop_building TEMPLATE template0",
    ] {
        execute(&mut connection, statement).await?;
    }

    incident::load(&DemoDatabase::from_url(&server.url("shop_building"), env)?).await?;

    for statement in [
        // Dropping or renaming a database waits only five seconds for sessions to end, which is too
        // short on a busy machine.
        "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity \
         WHERE datname IN ('shop', 'shop_building')",
        "DROP DATABASE IF EXISTS shop WITH (FORCE)",
        "ALTER DATABASE shop_building RENAME TO shop",
    ] {
        execute(&mut connection, statement).await?;
    }
    Ok(())
}

/// Deletes the server's files, and leaves anything else in the directory.
pub fn delete_data(server_dir: &Path) -> Result<()> {
    // Every removal is attempted before the first error is reported.
    let results = [
        fs::remove_file(server_dir.join("server.log")),
        fs::remove_file(server_dir.join("password")),
        fs::remove_file(server_dir.join("start.lock")),
        fs::remove_dir_all(server_dir.join("data")),
    ];
    for result in results {
        ignore_not_found(result).map_err(|error| dir_error(server_dir, error))?;
    }

    // This fails, as intended, if the directory contains other files.
    let _ = fs::remove_dir(server_dir);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_explicit_dir_holds_both_the_data_and_the_configuration() {
        let env = Env::empty().with_var("WHIZBANG_DEMO_DIR", "/somewhere/demo");
        let config = DemoConfig::from_env(&env).unwrap();
        assert_eq!(config.dir(), Path::new("/somewhere/demo"));
        assert_eq!(server_dir(&config, &env).unwrap(), config.dir());
    }

    #[test]
    fn deleting_the_data_keeps_unrelated_files() {
        let home = tempfile::tempdir().unwrap();
        let dir = home.path().join("demo");
        fs::create_dir_all(dir.join("data/base")).unwrap();
        fs::write(dir.join("server.log"), "").unwrap();
        fs::write(dir.join("notes.txt"), "mine").unwrap();

        delete_data(&dir).unwrap();

        let remaining: Vec<_> = fs::read_dir(&dir)
            .unwrap()
            .map(|entry| entry.unwrap().file_name())
            .collect();
        assert_eq!(remaining, ["notes.txt"]);

        fs::remove_file(dir.join("notes.txt")).unwrap();
        delete_data(&dir).unwrap();
        assert!(!dir.exists());
    }
}
