//! CSV is safe to open in a spreadsheet.

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

#[suite::test(quick)]
async fn csv_escapes_formulas_unless_it_has_to_be_exact() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let formula = "=HYPERLINK(A1)";
    db.insert(DeadLetter::outbox().error(formula)).await;

    let list = |extra_args: &[&str]| {
        let args = [
            &["dlq", "list", "-o", "csv", "--columns", "error"],
            extra_args,
        ]
        .concat();
        Whizbang::new(&db).args(args).run().expect_status(0).stdout
    };

    assert_eq!(list(&[]), format!("error\r\n'{formula}\r\n"));
    assert_eq!(list(&["--exact"]), format!("error\r\n{formula}\r\n"));
}
