//! `reconcile --ledger`: compares the sagas with a provider's report.

use super::*;
use crate::support::row::time;
use crate::support::screens::Screens;

fn compare_with_ledger(db: &TestDatabase, csv: impl AsRef<[u8]>, extra_args: &[&str]) -> Output {
    let program = Whizbang::new(db).config(&config_with_policy("compensate"));
    std::fs::write(program.home().join("captures.csv"), csv).unwrap();
    let args = [
        "reconcile",
        "checkout",
        "-o",
        "json",
        "--ledger",
        "captures.csv",
    ];

    program.args(args).args(extra_args).run()
}

#[suite::test]
async fn sagas_that_share_an_id_each_keep_their_difference() {
    let (db, _) = database_with_checkout("COMPLETED").await;
    let config = r#"
[saga.checkout]
query = """SELECT saga_id, 'DONE' AS state, amount, now() - interval '1 h' AS updated_at
           FROM (VALUES ('1', 5), ('2', 7), ('2', 9)) AS v (saga_id, amount)"""
terminal = ["DONE"]
succeeded = ["DONE"]
"#;
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("captures.csv");
    std::fs::write(&file, "saga_id,amount\n1,5\n").unwrap();

    let flags = ["--ledger", file.to_str().unwrap(), "--as-of", &time("-10m")];
    let output = reconcile(&db, config, &flags).expect_status(0);

    let wrong = rows(&output)[0]["wrong"].to_string();
    assert!(
        wrong.contains("expected 7") && wrong.contains("expected 9"),
        "{wrong}"
    );
}

#[suite::test]
async fn missing_orphaned_duplicate_and_wrong_amounts_are_left_to_people() {
    let (db, matching) = database_with_checkout("COMPLETED").await;
    let mut ids = vec![matching];
    for n in 2..=4 {
        ids.push(insert_captured_checkout(&db, n, "COMPLETED").await);
    }

    let young = checkout(5, "COMPLETED")
        .times("-2m", "-1m")
        .with("amount", "5")
        .insert(&db)
        .await;
    let orphan = checkout_id(99);
    let csv = format!(
        "when,order,total,unit\n\
         1,{},12.5,EUR\n\
         1,{},12.50,EUR\n\
         2,{},12.50,EUR\n\
         1,{},\"12.49\",EUR\n\
         1,{orphan},7,EUR\n",
        ids[0], ids[1], ids[1], ids[2]
    );
    let as_of = time("-10m");
    let columns = ["--key", "order", "--amount", "total", "--currency", "unit"];
    let flags = [&columns[..], &["--as-of", &as_of], APPLY].concat();

    let output = compare_with_ledger(&db, &csv, &flags).expect_status(0);

    let mismatch = |id: &str| {
        let rows = rows(&output);
        let row = rows.iter().find(|row| row["saga_id"] == id)?;
        assert_eq!(row["repair"], "human");
        Some(row["wrong"][0].as_str()?.split(':').next()?.to_owned())
    };

    let mismatches: Vec<Option<String>> = ids
        .iter()
        .chain([&orphan, &young])
        .map(|id| mismatch(id))
        .collect();

    let expected = [
        None,
        Some("double"),
        Some("amount-differs"),
        Some("missing"),
        Some("orphan"),
        None,
    ];
    assert_eq!(
        mismatches,
        expected.map(|word| word.map(str::to_owned)),
        "{}",
        output.stdout
    );
    assert_eq!(output.json()["summary"]["not_yet_reported"], 1);

    let findings_sql = "SELECT count(*) FROM whizbang_operator.findings \
                        WHERE invariant = 'checkout:ledger' AND state = 'open'";
    assert_eq!(db.scalar::<i64>(findings_sql).await, 4);
}

#[suite::test]
async fn a_ledger_reads_the_same_in_every_spreadsheet_format() {
    let (db, id) = database_with_checkout("COMPLETED").await;
    db.execute("UPDATE checkouts SET amount = 1228.98").await;
    let as_of = ["--as-of", "now"];
    let utf16 =
        |text: &str| -> Vec<u8> { text.encode_utf16().flat_map(u16::to_le_bytes).collect() };

    for text in [
        format!("saga_id,amount,currency\n{id},1228.98,EUR\n").into_bytes(),
        format!("saga_id,amount,currency\r{id},1228.98,EUR\r").into_bytes(),
        format!("saga_id;amount;currency\r\n{id};1228,98;EUR\r\n").into_bytes(),
        format!("\u{feff}\"Saga ID\";\"Amount\";\"Currency\"\r\n\"{id}\";\"1.228,98\";\"EUR\"\r\n")
            .into_bytes(),
        utf16(&format!(
            "\u{feff}SAGA_ID\tAMOUNT\tCURRENCY\r\n{{{}}}\t1,228.98\tEUR\r\n",
            id.to_uppercase()
        )),
        format!(
            "Captures of January,,\n,,\nsaga_id,amount,currency\n{id},\"1,228.98\",eur\n,,\n\n"
        )
        .into_bytes(),
        format!("saga_id;amount;currency\n{id};1.200;EUR\n{id};28,98;EUR\n").into_bytes(),
    ] {
        let output = compare_with_ledger(&db, &text, &as_of).expect_status(0);
        assert_eq!(
            rows(&output).len(),
            0,
            "{}\n{}",
            String::from_utf8_lossy(&text),
            output.stdout
        );
    }

    let other = format!("saga_id,amount,currency\n{id},1228.98,JPY\n");
    let output = compare_with_ledger(&db, &other, &as_of).expect_status(0);
    assert!(
        rows(&output)[0]["wrong"][0]
            .as_str()
            .unwrap()
            .starts_with("amount-differs"),
        "{}",
        output.stdout
    );
}

#[suite::test]
async fn an_empty_or_ambiguous_ledger_changes_no_finding() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("COMPLETED").await;
    let other = insert_captured_checkout(&db, 2, "COMPLETED").await;
    let good = format!("saga_id,amount\n{id},12.50\n{other},13\n");
    compare_with_ledger(&db, &good, &["--as-of", "now"]).expect_status(0);

    let findings_sql = "\
        SELECT string_agg(concat_ws(' ', invariant, saga_id, state, last_seen_at), ',' \
        ORDER BY saga_id) FROM whizbang_operator.findings";
    let before: String = db.scalar(findings_sql).await;
    let now = ["--as-of", "now"];
    let cases: [(String, &[&str]); 12] = [
        ("order,amount\n1,5\n".to_owned(), &now),
        (format!("saga_id,amount\n{id},much\n"), &now),
        ("saga_id,amount\n,5\n".to_owned(), &now),
        (format!("saga_id,amount\n{id},1.228\n"), &now),
        (format!("saga_id,amount\n{id},12.5\n{other},12,5\n"), &now),
        (format!("saga_id;amount\n{id};12.5\n{other};12,5\n"), &now),
        (format!("{good}Total,25.50\n"), &now),
        ("saga_id,amount\n9,5\n".to_owned(), &now),
        ("saga_id,amount\n".to_owned(), &now),
        (String::new(), &now),
        (good.clone(), &["--as-of", "+2h"]),
        (good.clone(), &[]),
    ];

    for (csv, more) in cases {
        screens.add_text("captures.csv", &csv);
        screens.add(&compare_with_ledger(&db, &csv, more).expect_status(2));
    }

    assert_eq!(db.scalar::<String>(findings_sql).await, before);
}
