//! `--except-type`, `--except-group` and `--except-tenant`.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

const PAYMENT: &str = "Shop.CapturePayment, Shop, Version=1.0.0.0";
const PARCEL: &str = "Shop.ParcelSent, Shop, Version=1.0.0.0";

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

#[track_caller]
fn listed(db: &TestDatabase, line: &str) -> BTreeSet<Uuid> {
    let output = run(db, &format!("{line} -o ids")).expect_status(0);
    let ids = output.stdout.lines();
    ids.map(|id| id.parse().unwrap()).collect()
}

fn letter(message_type: &str, tenant: &str) -> Row {
    DeadLetter::outbox_without_stream()
        .message_type(message_type)
        .body(json!({"p": {}, "h": [{"sc": {"v": {"Sc": {"t": tenant}}}}]}))
}

async fn dead_letter_ids(db: &TestDatabase, condition: &str) -> BTreeSet<Uuid> {
    let sql = format!("SELECT ARRAY(SELECT dead_letter_id FROM wh_dead_letters WHERE {condition})");
    BTreeSet::from_iter(db.scalar::<Vec<Uuid>>(&sql).await)
}

#[suite::test(any_era)]
async fn lists_and_changes_leave_out_the_same_dead_letters(db: TestDatabase) {
    let payment = db.insert(letter(PAYMENT, "acme")).await;
    let parcel = db.insert(letter(PARCEL, "acme")).await;
    let foreign = db.insert(letter(PARCEL, "globex")).await;
    let broken = db
        .insert(letter(PARCEL, "acme").error("System.FormatException: bad"))
        .await;
    let without_tenant = db
        .insert(letter(PARCEL, "acme").body(json!({"p": {}})))
        .await;
    let without_type = db.insert(letter("", "acme")).await;

    let shown = run(&db, &format!("dlq show {broken} -o json")).json();
    let group = shown["data"][0]["signature"].as_str().unwrap().to_owned();
    let exclusions =
        format!("--except-type CapturePayment --except-tenant globex --except-group {group}");

    assert_eq!(
        listed(
            &db,
            "dlq list --except-type Capture* --except-type Shop.Parcel*"
        ),
        [without_type].into()
    );
    assert_eq!(
        listed(&db, &format!("dlq list {exclusions}")),
        [parcel, without_tenant, without_type].into()
    );
    let groups = run(&db, &format!("dlq groups {exclusions} -o json")).json();
    assert_eq!(groups["data"][0]["count"], 3, "{groups}");

    let held = run(
        &db,
        &format!("dlq hold --all {exclusions} --reason r --yes"),
    );
    Screens::new().add_stderr(&held.expect_status(0));
    assert_eq!(
        dead_letter_ids(&db, "recovery_status = 0").await,
        [payment, foreign, broken, without_tenant, without_type].into()
    );

    let recorded: Value = db
        .scalar("SELECT selection -> 'filter' FROM whizbang_operator.operations WHERE done = 1")
        .await;
    assert_eq!(recorded["except-tenant"], json!(["globex"]));
}

#[suite::test(any_era)]
async fn work_rows_are_excluded_by_type_projection_and_tenant(db: TestDatabase) {
    let acme = json!({"t": "acme"});
    let parcel = |row: Row| row.message_type(PARCEL).scope(acme.clone());
    let sent = db.insert(parcel(Row::outbox())).await;
    let received = db.insert(parcel(Row::inbox())).await;
    let anonymous = db.insert(parcel(Row::outbox()).scope(json!({}))).await;
    db.insert(parcel(Row::outbox()).scope(json!({"t": "globex"})))
        .await;
    db.insert(parcel(Row::inbox()).message_type(PAYMENT)).await;
    db.insert(Row::perspective_event().perspective("Shop.PaymentsProjection"))
        .await;

    let exclusions = "--except-type *Payment* --except-tenant globex";
    assert_eq!(
        listed(&db, &format!("poison list --min-attempts 0 {exclusions}")),
        [sent, received, anonymous].into()
    );

    let park = format!("park --all {exclusions} --until +1h --reason r --yes -o json");
    let parked = run(&db, &park).expect_status(0).json();
    assert_eq!(parked["summary"]["done"], 2, "{parked}");
}

#[suite::test]
async fn an_unmatched_exclusion_is_reported_and_selects_nothing_by_itself() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(letter(PAYMENT, "acme")).await;

    let mut screens = Screens::new();
    let alone = run(&db, "replay --except-type Paymnet --reason r --yes");
    screens.add(&alone.expect_status(2));
    let with_all = run(&db, "dlq hold --all --except-type Invoice --dry-run");
    screens.add(&with_all.expect_status(0));
}

#[suite::test(full)]
async fn an_exclusion_that_narrowly_misses_changes_nothing() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(letter(PAYMENT, "nordwind")).await;
    db.insert(letter(PARCEL, "acme")).await;
    let row = Row::inbox().message_type(PAYMENT);
    db.insert(row.scope(json!({"t": "nordwind"}))).await;
    let before = db.checksum_wh_tables().await;

    let mut screens = Screens::new();
    for exclusion in [
        "--except-type=CapturePayment,RefundPayment",
        "--except-type=capturepayment",
        "--except-type=CapturePaymnet",
        "--except-type=*Payments*",
        "--except-tenant=Nordwind",
        "--except-tenant=nord*",
        "--except-tenant=",
    ] {
        let change = |verb| run(&db, &format!("{verb} --all {exclusion} --reason r --yes"));
        screens.add(&change("replay").expect_status(2));
        change("park").expect_status(2);
        for list in ["dlq list", "poison list --min-attempts 0"] {
            run(&db, &format!("{list} {exclusion} -o ids")).expect_status(2);
        }
    }
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test]
async fn an_exclusion_without_matches_today_works_and_warns_first() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(letter(PAYMENT, "acme")).await;
    db.insert(letter(PARCEL, "acme")).await;
    db.insert(Row::outbox().message_type("Shop.CapturePaymentV2, Shop"))
        .await;

    let program = Whizbang::new(&db).args(["dlq", "hold", "--all", "--reason", "r", "--yes"]);
    let exclusions = [
        "--except-type=CapturePaymentV2",
        "--except-type=Shop.Payout, Shop",
        "--except-type=**CapturePayments*",
        "--except-type=ParcelSent",
        "--except-type=ParcelSentV2",
        "--except-tenant=acme2",
    ];
    let output = program.args(exclusions).run_on_terminal().expect_status(0);

    let text = format!("{}{}", output.stdout, output.stderr);
    assert_eq!(text.matches("leaves out nothing").count(), 5, "{text}");
    assert!(
        text.rfind("leaves out nothing") < text.find("on hold"),
        "{text}"
    );
}

#[suite::test(era(V0_2603))]
async fn an_excluded_dead_letter_still_blocks_the_rest_of_its_stream(db: TestDatabase) {
    let stream = Uuid::now_v7();
    for message_type in [PAYMENT, PARCEL] {
        let letter = DeadLetter::outbox().message_type(message_type);
        db.insert(letter.stream(stream)).await;
    }

    let replay = "replay --all --except-type CapturePayment --allow-unknown-order --reason r --yes";
    let report = run(&db, &format!("{replay} -o json"))
        .expect_status(6)
        .json();

    assert_eq!(report["summary"]["skipped"], 1, "{report}");
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);
}
