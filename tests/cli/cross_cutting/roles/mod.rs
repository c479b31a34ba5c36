//! The three kinds of role on the newest schema, set up as the documentation says.

mod configured;
mod write_access;

use serde_json::Value;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

const READER: &[&str] = &["--read-only"];
const OPERATOR: &[&str] = &[];
const APPROVER: &[&str] = &["--approver"];

/// A role that runs commands with one configuration.
struct Role<'a> {
    db: &'a TestDatabase,
    name: String,
    url: String,
    config: &'a str,
}

impl<'a> Role<'a> {
    async fn without_grants(db: &'a TestDatabase, config: &'a str) -> Self {
        let (name, url) = db.create_role().await;
        Self {
            db,
            name,
            url,
            config,
        }
    }

    /// Creates a role and applies its grants, like `migrate grants | psql -1`.
    async fn new(db: &'a TestDatabase, config: &'a str, kind: &[&str]) -> Self {
        let role = Self::without_grants(db, config).await;
        db.psql(&role.printed_grants(kind)).expect_status(0);
        role
    }

    fn printed_grants(&self, kind: &[&str]) -> String {
        let program = Whizbang::new(self.db).by_owner().config(self.config);
        program
            .args(["migrate", "grants", "--role", &self.name])
            .args(kind)
            .run()
            .expect_status(0)
            .stdout
    }

    fn run(&self, args: &[&str]) -> Output {
        let program = Whizbang::without_database().env("WHIZBANG_DATABASE_URL", &self.url);
        program
            .config(self.config)
            .args(args)
            .args(["-o", "json"])
            .run()
    }

    fn run_change(&self, args: &[&str]) -> Output {
        self.run(&[args, &["--reason", "known cause", "--yes"]].concat())
    }

    /// The warnings and problems that `doctor` reports about the schema and the privileges.
    fn doctor_complaints(&self) -> Vec<Value> {
        let report = self.run(&["doctor"]).expect_status(0).json();
        let findings = report["data"].as_array().unwrap();
        assert!(
            findings
                .iter()
                .any(|finding| finding["check"] == "privileges"),
            "{report}"
        );

        let checks = ["era", "trial", "operator-schema", "functions", "privileges"];

        let complains = |finding: &&Value| {
            // A check that fails for a missing grant is reported as a problem under its own name.
            finding["status"] == "problem"
                || finding["status"] == "warning"
                    && checks.iter().any(|check| finding["check"] == *check)
        };
        findings.iter().filter(complains).cloned().collect()
    }

    /// Applies the GRANT statements that `doctor` prints, and checks that they are enough.
    fn apply_doctor_grants(&self) {
        let complaints = self.doctor_complaints();
        let remedies = complaints
            .iter()
            .flat_map(|finding| finding["remedies"].as_array().unwrap());
        let grants: Vec<&str> = remedies
            .filter_map(Value::as_str)
            .filter(|text| text.starts_with("GRANT "))
            .collect();
        assert!(!grants.is_empty(), "{complaints:#?}");

        self.db.psql(&grants.join("\n")).expect_status(0);
        assert_eq!(self.doctor_complaints(), [] as [Value; 0]);
    }
}

fn warnings(output: &Output) -> Vec<&str> {
    output
        .stderr
        .lines()
        .filter(|line| line.starts_with("warning:"))
        .collect()
}

#[suite::test]
async fn doctor_accepts_the_printed_grants_of_every_kind_of_role() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(Row::live_instance()).await;
    for kind in [READER, OPERATOR, APPROVER] {
        let role = Role::new(&db, "", kind).await;
        assert_eq!(role.doctor_complaints(), [] as [Value; 0], "{kind:?}");
        assert_eq!(
            warnings(&role.run(&["dlq", "list"]).expect_status(0)),
            [""; 0],
            "{kind:?}"
        );
    }
}

#[suite::test]
async fn doctor_prints_the_grants_that_a_role_lacks_and_no_others() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(Row::live_instance()).await;
    for kind in [READER, OPERATOR, APPROVER] {
        let role = Role::new(&db, "", kind).await;
        let name = &role.name;
        db.execute(&format!(
            "REVOKE ALL ON wh_dead_letters, wh_settings FROM {name};
             REVOKE ALL ON FUNCTION whizbang_operator.is_approved FROM {name}"
        ))
        .await;
        role.apply_doctor_grants();

        let writes_sql = format!(
            "SELECT has_table_privilege('{name}', 'wh_dead_letters', 'INSERT, UPDATE, DELETE')"
        );
        assert_eq!(
            db.scalar::<bool>(&writes_sql).await,
            kind == OPERATOR,
            "{kind:?}"
        );
    }
}

#[suite::test]
async fn an_unknown_trigger_costs_readers_and_approvers_no_warning() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.execute(
        "CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
         CREATE TRIGGER pass BEFORE UPDATE ON wh_dead_letters FOR EACH ROW EXECUTE FUNCTION pass();
         INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('hold', 0)",
    )
    .await;

    db.insert(DeadLetter::outbox()).await;
    let operator = Role::new(&db, "", OPERATOR).await;
    let planned = operator
        .run_change(&["dlq", "hold", "--all"])
        .expect_status(5)
        .json();
    let operation = planned["summary"]["operation_id"].as_str().unwrap();

    let listed = Role::new(&db, "", READER)
        .await
        .run(&["dlq", "list"])
        .expect_status(0);
    assert_eq!(listed.json()["data"].as_array().unwrap().len(), 1);

    let approved = Role::new(&db, "", APPROVER)
        .await
        .run_change(&["operation", "approve", operation])
        .expect_status(0);

    for output in [listed, approved] {
        assert_eq!(warnings(&output), [""; 0]);
    }

    assert_eq!(
        operator
            .run_change(&["operation", "apply", operation])
            .expect_status(0)
            .json()["summary"]["done"],
        1
    );
}

#[suite::test]
async fn a_reader_gets_the_previews_of_an_operator() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox_without_stream()).await;
    db.insert(DeadLetter::outbox().given_up()).await;
    db.insert(Row::outbox().failed("timeout")).await;
    let operator = Role::new(&db, "", OPERATOR).await;
    let reader = Role::new(&db, "", READER).await;

    for change in [&["replay"][..], &["dlq", "hold"], &["park"], &["promote"]] {
        let args = [change, &["--all", "--dry-run"]].concat();
        let preview = reader.run(&args).expect_status(0);
        let expected = operator.run(&args).json();

        for count in ["matched", "judged", "ready"] {
            let summary = &preview.json()["summary"];
            assert_eq!(summary[count], expected["summary"][count], "{preview:?}");
        }
        assert!(!preview.stderr.contains("GRANT"), "{preview:?}");
    }
}
