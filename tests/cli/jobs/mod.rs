//! Runbooks that run on a schedule: what they leave in the audit log, and who notices if they stop.

mod history;
mod shipped;
mod watching;

use std::path::PathBuf;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::era::Era;

const HEAL: &str = r#"
reason = "heal"
yes = true
expect_every = "10m"
[[step]]
name = "replay"
run = ["replay", "--all"]
allow_skipped = true
"#;

/// A service with a job named `heal`.
struct Job {
    db: TestDatabase,
    folder: tempfile::TempDir,
}

impl Job {
    async fn new(runbook: &str) -> Self {
        let job = Self {
            db: TestDatabase::new(Era::StandAlone).await,
            folder: tempfile::tempdir().unwrap(),
        };
        job.rewrite(runbook);
        job
    }

    fn file(&self) -> PathBuf {
        self.folder.path().join("heal.toml")
    }

    fn rewrite(&self, runbook: &str) {
        std::fs::write(self.file(), runbook).unwrap();
    }

    fn run(&self) -> Output {
        let command = self.command("runbook -o json");
        command.args([self.file()]).run()
    }

    fn command(&self, line: &str) -> Whizbang {
        Whizbang::new(&self.db).args(line.split(' '))
    }

    fn change(&self, line: &str) -> Output {
        self.command(line).args(["--reason", "r", "--yes"]).run()
    }

    /// The numbers of operations, items and audit records.
    async fn count_stored(&self) -> String {
        let count = |table| format!("(SELECT count(*) FROM whizbang_operator.{table})");
        let counts = ["operations", "items", "audit"].map(count).join(", ");
        self.db
            .scalar(&format!("SELECT concat_ws(' ', {counts})"))
            .await
    }
}
