//! What a release exported can still be imported.

use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::release::Release;

#[suite::test(quick)]
async fn an_export_is_imported_with_every_character_unchanged() {
    for release in [Release::ELEVENTH, Release::TWELFTH] {
        assert_exports_are_imported(release).await;
    }
}

async fn assert_exports_are_imported(release: Release) {
    let exported = release.read("export.ndjson");
    let rows = exported.lines().collect::<Vec<_>>().join(",");

    // The columns are compared as text, because `jsonb` takes 175.70 and 175.7 for equal. An
    // import puts an open dead letter on hold and says so in its notes.
    let unchanged_sql = format!(
        "SELECT count(*)
         FROM jsonb_populate_recordset(NULL::wh_dead_letters, $rows$[{rows}]$rows$) AS exported
         JOIN wh_dead_letters AS imported USING (dead_letter_id),
              LATERAL (SELECT '{{recovery_status,next_recovery_at,operator_disposition,
                                 operator_notes,operator_actor}}'::text[]) AS hold (columns)
         WHERE (to_jsonb(imported) - hold.columns)::text
             = (to_jsonb(exported) - hold.columns)::text"
    );

    for file in ["export.ndjson", "export.csv"] {
        let db = TestDatabase::new(Era::StandAlone).await;
        Whizbang::new(&db)
            .args(["dlq", "import", release.path(file).to_str().unwrap()])
            .args(["--reason", "a later version", "--yes"])
            .run()
            .expect_status(0);

        assert_eq!(db.scalar::<i64>(&unchanged_sql).await, 6, "{file}");
    }
}
