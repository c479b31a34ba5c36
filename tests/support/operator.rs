//! The role that commands run as in tests. It has exactly the grants that `migrate grants` prints.

use std::collections::HashSet;
use std::io::Write;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};

use super::cluster::Cluster;
use super::command::{Output, Whizbang};

/// The role's name and password. All databases on a server share the role, but each has its own
/// grants.
pub const OPERATOR: &str = "whizbang_test_operator";

/// Keeps the operator's grants in one database up to date, as a DBA does after a deploy or a change
/// of configuration.
pub struct Grants {
    cluster: Arc<Cluster>,
    database: String,
    /// The configurations whose grants were applied since the schema last changed.
    applied: Mutex<HashSet<String>>,
}

impl Grants {
    /// Starts with the grants for an empty configuration, which the template of each era has.
    pub fn new(cluster: Arc<Cluster>, database: &str) -> Self {
        Self {
            cluster,
            database: database.to_owned(),
            applied: Mutex::new(HashSet::from([String::new()])),
        }
    }

    /// Makes the next command print and apply the grants again.
    pub fn expire(&self) {
        self.applied
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clear();
    }

    /// Applies the grants that `migrate grants` prints for `config`, unless they are already
    /// applied.
    pub fn ensure(&self, config: &str) {
        let affects_grants = config.contains("[saga") || config.contains("[invariant");
        let config = if affects_grants { config } else { "" };
        let mut applied = self.applied.lock().unwrap_or_else(PoisonError::into_inner);
        if applied.insert(config.to_owned()) {
            let printed = print_grants(&self.cluster, &self.database, config);
            // Some tests break the configuration or the schema on purpose. Their own command
            // reports that.
            if printed.status == 0 {
                let grants = only_grants(&printed.stdout);
                psql(&self.cluster, &self.database, &grants).expect_status(0);
            }
        }
    }
}

/// Removes the final check from a script, which fails if a test has dropped our schema or a grant.
pub fn only_grants(script: &str) -> String {
    let grants = script.lines().filter(|line| line.starts_with("GRANT "));
    grants.collect::<Vec<_>>().join("\n")
}

/// Runs `migrate grants` for the operator.
pub fn print_grants(cluster: &Cluster, database: &str, config: &str) -> Output {
    Whizbang::without_database()
        .config(config)
        .args([
            "migrate",
            "grants",
            "--all-schemas",
            "--role",
            OPERATOR,
            "--database-url",
            &cluster.url(database),
        ])
        .run()
}

/// Runs a script as the owner with `psql -1`: in one transaction, and with the default search_path.
pub fn psql(cluster: &Cluster, database: &str, script: &str) -> Output {
    let mut child = Command::new(cluster.psql())
        .args([
            "-X",
            "-q",
            "-1",
            "-v",
            "ON_ERROR_STOP=1",
            "-d",
            &cluster.url(database),
            "-f",
            "-",
        ])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();

    // psql closes its input at the first error, which its status then reports.
    let _ = child.stdin.take().unwrap().write_all(script.as_bytes());
    let output = child.wait_with_output().unwrap();
    Output {
        args: String::new(),
        status: output.status.code().unwrap(),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr: String::from_utf8(output.stderr).unwrap(),
    }
}
