//! Runs a change as a script would, with a reason and without a prompt.

use uuid::Uuid;

use super::command::{Output, Whizbang};
use super::database::TestDatabase;

/// The arguments of a command, either listed or as one line without quotes.
pub trait Words {
    fn words(&self) -> Vec<&str>;
}

impl Words for str {
    fn words(&self) -> Vec<&str> {
        self.split(' ').collect()
    }
}

impl Words for String {
    fn words(&self) -> Vec<&str> {
        self.as_str().words()
    }
}

impl Words for [&str] {
    fn words(&self) -> Vec<&str> {
        self.to_vec()
    }
}

impl<const N: usize> Words for [&str; N] {
    fn words(&self) -> Vec<&str> {
        self.to_vec()
    }
}

impl Words for Vec<&str> {
    fn words(&self) -> Vec<&str> {
        self.clone()
    }
}

/// For a test that looks at the reason.
pub fn change_because(db: &TestDatabase, args: &(impl Words + ?Sized), reason: &str) -> Whizbang {
    let program = Whizbang::new(db).args(args.words());
    program.args(["--reason", reason, "--yes"])
}

pub fn change(db: &TestDatabase, args: &(impl Words + ?Sized)) -> Whizbang {
    change_because(db, args, "r")
}

/// Runs a change whose report is JSON.
pub fn run_change(db: &TestDatabase, args: &(impl Words + ?Sized)) -> Output {
    change(db, args).json_output().run()
}

/// Runs a change that has to succeed, and returns the id of its operation.
pub fn make_change(db: &TestDatabase, args: &(impl Words + ?Sized)) -> String {
    let report = run_change(db, args).expect_status(0).json();
    report["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

/// Leaves a dead letter as `dlq hold --until-deploy` of whizbang 0.11.0 did.
pub async fn hold_until_deploy(db: &TestDatabase, actor: &str, letter: Uuid) {
    db.execute(&format!(
        r#"UPDATE wh_dead_letters
           SET recovery_status = 2, operator_disposition = 0, operator_actor = '{actor}',
               operator_notes = concat_ws(E'\n', operator_notes,
                   to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"')
                   || ' {actor}: hold: the order was cancelled')
           WHERE '{letter}' IN (dead_letter_id, source_id)"#
    ))
    .await;
}
