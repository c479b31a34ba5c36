//! The role that commands run as in tests. It has exactly the grants that `migrate grants` prints.

use std::collections::{BTreeMap, HashSet};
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
        if applied.insert(config.to_owned())
            && let Some(grants) = self.print_once(config)
        {
            psql(&self.cluster, &self.database, &grants).expect_status(0);
        }
    }

    /// Prints the grants, unless another test has done so for the same configuration and objects.
    fn print_once(&self, config: &str) -> Option<String> {
        static PRINTED: Mutex<BTreeMap<[String; 2], String>> = Mutex::new(BTreeMap::new());
        const ANY_DATABASE: &str = "{database}";

        let objects = psql(&self.cluster, &self.database, OBJECTS_DIGEST);
        let key = [config.to_owned(), objects.stdout];
        if objects.status == 0
            && let Some(grants) = PRINTED.lock().unwrap().get(&key)
        {
            return Some(grants.replace(ANY_DATABASE, &self.database));
        }

        let printed = print_grants(&self.cluster, &self.database, config);
        // Some tests break the configuration or the schema on purpose. Their own command reports
        // that.
        let grants = (printed.status == 0).then(|| only_grants(&printed.stdout))?;
        let general = grants.replace(&self.database, ANY_DATABASE);
        PRINTED.lock().unwrap().insert(key, general);
        Some(grants)
    }
}

/// Identifies everything in a database that the grants depend on. Built-in objects have lower oids.
const OBJECTS_DIGEST: &str = "
    SELECT md5(string_agg(line, ',' ORDER BY line)) FROM (
        SELECT concat(c.oid::regclass, c.relkind, a.attname, a.atttypid::regtype)
        FROM pg_class AS c JOIN pg_attribute AS a ON a.attrelid = c.oid AND a.attnum > 0
        WHERE c.oid >= 16384 AND c.relnamespace <> 'pg_toast'::regnamespace
        UNION ALL
        SELECT concat(oid::regprocedure, prosecdef, md5(prosrc)) FROM pg_proc WHERE oid >= 16384
        UNION ALL
        SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE NOT tgisinternal
        UNION ALL
        SELECT md5(ev_action) FROM pg_rewrite WHERE oid >= 16384
    ) AS object (line)";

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
