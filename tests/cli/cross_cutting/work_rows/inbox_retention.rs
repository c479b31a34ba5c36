//! The service deletes inbox rows some days after they were received, even if they never ran.

use serde_json::json;
use uuid::Uuid;

use super::{first_item, item_codes, run_change, text};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[suite::test(full, each_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_row_that_is_allowed_to_run_is_not_deleted(db: TestDatabase) {
    let gone = db.insert(Row::gone_instance()).await;
    let inbox = if db.era() >= Era::V0_2603 {
        "wh_inbox AS i JOIN wh_inbox_state AS s USING (message_id)"
    } else {
        "wh_inbox AS i JOIN wh_inbox AS s USING (message_id)"
    };

    let steps: [&[&str]; 4] = [
        &["unpark", "--include-postponed"],
        &["retry"],
        &["retry", "--at", "+6h"],
        &["release-lease"],
    ];

    for verb in steps {
        // A row is renewed once half or less of its seven days of retention is left.
        for (age, renewed) in [("-3d", false), ("-4d", true), ("-8d", true)] {
            for by_filter in [false, true] {
                let kind = format!("Kept.{}", Uuid::now_v7());
                let row = Row::inbox().at(age).message_type(&kind);
                let row = match verb[0] {
                    "unpark" => row.parked(),
                    "release-lease" => row.leased_by(gone, "1h"),
                    _ => row.scheduled_in("5m"),
                };
                let id = db.insert(row).await;
                let row_sql = format!(
                    "SELECT to_jsonb(i) || to_jsonb(s) FROM {inbox} WHERE message_id = '{id}'"
                );
                let before: serde_json::Value = db.scalar(&row_sql).await;

                let id = text(id);
                let selection: &[&str] = if by_filter {
                    &["--type", &kind]
                } else {
                    &[&id]
                };
                let output = run_change(&db, 0, &[verb, selection].concat());

                let items = output.json()["data"].as_array().unwrap().clone();
                let mentions_renewal = items
                    .iter()
                    .any(|item| item["message"].to_string().contains("arrival time"));
                assert_eq!(
                    mentions_renewal, renewed,
                    "{verb:?} {age}: {}",
                    output.stdout
                );

                db.execute("SELECT perform_maintenance()").await;
                let young = "least(i.received_at, s.received_at) > now() - interval '1 minute'";
                let is_renewed: bool = db
                    .scalar(&format!(
                        "SELECT {young} FROM {inbox} WHERE message_id = '{id}'"
                    ))
                    .await;
                assert_eq!(is_renewed, renewed, "{verb:?} {age}");

                let operation = output.json()["summary"]["operation_id"]
                    .as_str()
                    .unwrap()
                    .to_owned();
                run_change(&db, 0, &["operation", "undo", &operation]);
                assert_eq!(
                    db.scalar::<serde_json::Value>(&row_sql).await,
                    before,
                    "{verb:?} {age}"
                );
            }
        }
    }
}

#[suite::test(any_era)]
async fn no_verb_silently_lets_a_row_wait_past_its_deletion(db: TestDatabase) {
    let gone = db.insert(Row::gone_instance()).await;
    let row = || {
        Row::inbox()
            .at("-5d")
            .scheduled_in("8d")
            .message_type("Kept.Parked")
    };
    let parked = db.insert(row()).await;
    run_change(&db, 0, &["park", &text(parked), "--accept-deletion"]);

    let leased = db
        .insert(row().message_type("Kept.Leased").leased_by(gone, "1h"))
        .await;
    let retried = db
        .insert(Row::inbox().at("-5d").message_type("Kept.Retried"))
        .await;
    let steps: [(&[&str], Uuid, &str); 3] = [
        (&["unpark"], parked, "Kept.Parked"),
        (&["release-lease"], leased, "Kept.Leased"),
        (&["retry", "--at", "+8d"], retried, "Kept.Retried"),
    ];

    for (verb, id, kind) in steps {
        let before = db.checksum_wh_tables().await;
        for selection in [&[text(id).as_str()][..], &["--type", kind]] {
            let output = run_change(&db, 6, &[verb, selection].concat());
            assert_eq!(item_codes(&output), [json!("deletion")], "{verb:?}");
            output.assert_stdout_contains(&format!("whizbang promote {id}"));
        }

        assert_eq!(before, db.checksum_wh_tables().await);

        let output = run_change(&db, 0, &[verb, &[&text(id), "--accept-deletion"]].concat());
        assert!(
            !first_item(&output)["message"]
                .as_str()
                .unwrap()
                .contains("received_at"),
            "{verb:?}"
        );
    }
}
