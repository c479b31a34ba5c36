//! How error texts are classified and searched.

use serde_json::json;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[suite::test]
async fn errors_that_differ_only_in_a_number_can_have_different_verdicts() {
    let db = TestDatabase::new(Era::StandAlone).await;
    for (status, code) in [(503, 71), (503, 72), (503, 73), (400, 71)] {
        db.insert(
            DeadLetter::outbox()
                .reason(99)
                .error(&format!("status {status} with code {code}")),
        )
        .await;
    }

    let config = "[[classify]]\nname = 'code'\nverdict = 'probe'\nerror_contains = ['code 73']\n";
    let groups = |extra_args: &[&str]| {
        let program = Whizbang::new(&db)
            .config(config)
            .args(["dlq", "groups", "-o", "json"]);
        program.args(extra_args).run().expect_status(0).json()["data"].clone()
    };
    assert_eq!(groups(&[])[0]["count"], 3);

    for (verdict, count) in [("retry", 2), ("quarantine", 1), ("probe", 1)] {
        assert_eq!(
            groups(&["--verdict", verdict])[0]["count"],
            count,
            "{verdict}"
        );
    }
}

#[suite::test]
async fn find_ignores_case_and_json_escapes() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let text = "Say \"Hi\" to C:\\Größe 山田";
    db.insert(DeadLetter::outbox().body(json!({"p": {"note": text}})))
        .await;
    db.insert(Row::outbox().failed(text)).await;

    for search_text in ["SAY \"hi\" TO", "c:\\größe", "山田"] {
        let found = Whizbang::new(&db)
            .args(["find", search_text, "--within", "1m", "-o", "json"])
            .run();
        assert_eq!(
            found.expect_status(0).json()["data"]
                .as_array()
                .unwrap()
                .len(),
            2,
            "{search_text}"
        );
    }
}
