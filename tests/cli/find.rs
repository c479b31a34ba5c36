//! `find` locates a text in any table, and the commands that it suggests work when pasted.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args).run()
}

fn run_find(db: &TestDatabase, args: &[&str]) -> Output {
    run(db, &[&["find"], args, &["-o", "json"]].concat()).expect_status(0)
}

fn find_rows(db: &TestDatabase, args: &[&str]) -> Vec<Value> {
    run_find(db, args).json()["data"]
        .as_array()
        .unwrap()
        .clone()
}

/// Returns the location and number of matches for each row of the report.
fn match_locations(rows: &[Value]) -> Vec<String> {
    let text = |value: &Value| value.as_str().unwrap_or("-").to_owned();
    rows.iter()
        .map(|row| {
            format!(
                "{} {} {} {}",
                row["count"],
                text(&row["place"]),
                text(&row["standing"]),
                text(&row["found_in"])
            )
        })
        .collect()
}

fn order_body(number: &str) -> Value {
    json!({"p": {"orderNumber": number}, "h": []})
}

#[suite::test(any_era)]
async fn matches_in_troubled_rows_come_first(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().body(order_body("SO-77"))).await;
    db.insert(Row::outbox().body(order_body("SO-770"))).await;
    db.insert(Row::inbox().body(order_body("SO-77")).parked())
        .await;
    db.insert(Row::perspective_event().failed("SO-77 is not known"))
        .await;

    for _ in 0..2 {
        db.insert(DeadLetter::outbox().column(
            "envelope",
            json!({"event_data": order_body("SO-77"), "metadata": {}}),
        ))
        .await;
    }

    db.insert(DeadLetter::outbox().error("order so-77 was refused"))
        .await;

    let rows = find_rows(&db, &["so-77"]);
    assert_eq!(
        match_locations(&rows),
        [
            "1 dead-letters will-be-retried error",
            "2 dead-letters will-be-retried payload.orderNumber",
            "1 inbox parked payload.orderNumber",
            "1 perspective waiting error",
            "1 outbox waiting payload.orderNumber",
        ]
    );
    assert_eq!(rows[1]["ids"].as_array().unwrap().len(), 2);
    assert_eq!(
        match_locations(&find_rows(&db, &["so-77", "--in", "dead-letters"])).len(),
        2
    );

    screens.add(&run(&db, &["find", "no", "such", "order"]).expect_status(0));

    let late = run(&db, &["find", "so-77", "--within", "0s"]).expect_status(0);
    late.assert_stderr_contains("find so-77 --in dead-letters --within 1m");
}

#[suite::test(era(V0_4521))]
async fn only_a_finished_search_says_that_nothing_matches(db: TestDatabase) {
    db.insert(Row::inbox()).await;
    let find = |within| {
        run(
            &db,
            &["find", "so-1", "--fail-if-empty", "--within", within],
        )
    };

    find("0s").expect_status(3);
    // That is longer than any timeout that the server accepts.
    find("30d").expect_status(4);
}

#[suite::test(each_era)]
async fn every_kind_of_id_is_found(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let message = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let letter = db.insert(DeadLetter::outbox().source(message)).await;
    let waiting = db.insert(Row::inbox()).await;

    for (id, place) in [
        (letter, "1 dead-letters will-be-retried id"),
        (message, "1 dead-letters will-be-retried id"),
        (waiting, "1 inbox waiting id"),
        (stream, "1 stream - id"),
        (event, "1 event - id"),
        (instance, "1 instance - id"),
    ] {
        assert_eq!(
            match_locations(&find_rows(&db, &[&id.to_string()])),
            [place],
            "{id}"
        );
    }
}

#[suite::test(any_era)]
async fn the_suggested_command_is_accepted(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let envelope = |number: &str| json!({"event_data": order_body(number), "metadata": {}});
    db.insert(DeadLetter::outbox_without_stream().column("envelope", envelope("A 1")))
        .await;

    for _ in 0..2 {
        db.insert(DeadLetter::outbox_without_stream().column("envelope", envelope("A 2")))
            .await;
    }

    db.insert(
        DeadLetter::outbox_without_stream()
            .given_up()
            .column("envelope", envelope("A 3")),
    )
    .await;

    db.insert(DeadLetter::outbox_without_stream().error("it's 50% of a_b"))
        .await;
    db.insert(Row::outbox().body(order_body("A 4"))).await;
    db.insert(Row::stored_event(Uuid::now_v7(), 1).body(json!({"number": "A 5"})))
        .await;

    for text in ["a 1", "a 2", "a 3", "A 4", "a 5", "It's 50%"] {
        let rows = find_rows(&db, &[text]);
        assert_eq!(rows.len(), 1, "{text}: {rows:?}");

        let next = rows[0]["next"]
            .as_array()
            .unwrap()
            .iter()
            .filter_map(Value::as_str);
        let commands: Vec<&str> = next.filter(|line| line.starts_with("whizbang ")).collect();
        assert!(!commands.is_empty(), "{text}");

        for command in commands {
            let words = shell_words(command);
            let output = run(
                &db,
                &words[1..].iter().map(String::as_str).collect::<Vec<_>>(),
            );
            assert_eq!(
                output.status, 0,
                "{command}: {}{}",
                output.stdout, output.stderr
            );
        }
    }
}

#[suite::test(quick, any_era)]
async fn the_first_command_explains_an_order_that_is_stuck(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    db.insert(
        Row::outbox()
            .stream(stream)
            .at("-1h")
            .body(order_body("SO-7"))
            .parked(),
    )
    .await;

    for _ in 0..2 {
        db.insert(Row::outbox().stream(stream).body(order_body("SO-7")))
            .await;
        db.insert(Row::inbox().stream(stream).body(order_body("SO-7")))
            .await;
    }

    for text in ["SO-7", "so-"] {
        let explain = format!("whizbang stream blocked {stream}");
        assert_eq!(find_rows(&db, &[text])[0]["next"], json!([explain]));
    }
}

#[suite::test(era(StandAlone))]
async fn a_rejected_publish_ahead_of_a_match_is_warned_of(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let error = "AMQP close-reason, initiated by Peer, code=404, text='NOT_FOUND - no exchange', \
                 classId=60, methodId=40";
    let head = Row::outbox().stream(stream).at("-9m").failed(error);
    db.insert(head.scheduled_in("4m")).await;
    db.insert(
        Row::outbox()
            .stream(stream)
            .at("-8m")
            .body(order_body("SO-7")),
    )
    .await;

    screens.add(&run(&db, &["find", "SO-7"]));
}

/// Splits a line as a shell would. Supports single quotes only.
fn shell_words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut quoted = false;
    let mut literal = false;
    for c in line.chars() {
        match c {
            c if literal => {
                literal = false;
                words.last_mut().unwrap().push(c);
            }
            '\'' => quoted = !quoted,
            '\\' if !quoted => literal = true,
            ' ' if !quoted => words.push(String::new()),
            c => words.last_mut().unwrap().push(c),
        }
    }

    words
}

#[suite::test(any_era)]
async fn a_dead_letter_is_found_by_its_tenant(db: TestDatabase) {
    let hop = |tenant: &str| json!({"sc": {"v": {"Sc": {"t": tenant}}}});
    let hops = json!([hop("first"), hop("zeta"), {"ty": 1, "sc": hop("cause")["sc"]}]);
    let in_hops = json!({"event_data": {"p": {}, "h": hops}, "metadata": {}});
    let in_scope =
        json!({"event_data": {}, "metadata": {}, "is_event": true, "scope": {"t": "zeta"}});
    let mut letters = Vec::new();
    for envelope in [in_hops, in_scope] {
        letters.push(
            db.insert(DeadLetter::outbox().column("envelope", envelope))
                .await
                .to_string(),
        );
    }

    let event = db
        .insert(Row::stored_event(Uuid::now_v7(), 1).scope(json!({"t": "zeta"})))
        .await;
    letters.push(
        db.insert(DeadLetter::perspective().event(event))
            .await
            .to_string(),
    );
    db.insert(DeadLetter::outbox().with_tenant()).await;
    letters.sort();

    for condition in ["scope.t=zeta", "scope.tenantId=zeta", "t=zeta"] {
        let list = run(&db, &["dlq", "list", "--where", condition, "-o", "ids"]).expect_status(0);
        let mut ids: Vec<&str> = list.stdout.lines().collect();
        ids.sort_unstable();
        assert_eq!(ids, letters, "{condition}");
    }

    let histogram = run(&db, &["dlq", "histogram", "--by", "tenant", "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(histogram["data"][0]["group"], "zeta");
    assert_eq!(histogram["data"][0]["count"], 3);
    assert_eq!(histogram["data"][1]["group"], "acme");
    assert_eq!(histogram["data"][1]["count"], 1);

    let list = run(&db, &["dlq", "list", "--columns", "tenant", "-o", "csv"]).expect_status(0);
    assert_eq!(list.stdout.matches("zeta").count(), 3, "{}", list.stdout);
}

#[suite::test(era(V0_2603))]
async fn a_text_is_found_behind_many_rows_that_lack_it(db: TestDatabase) {
    let oldest = db
        .insert(
            Row::outbox()
                .id(Uuid::from_u128(1))
                .body(order_body("SO-77")),
        )
        .await;
    insert_newer_rows(&db, 3000).await;

    let report = run(&db, &["find", "SO-77", "--within", "5m", "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(report["data"][0]["id"], json!(oldest));

    let outbox = report["summary"]["searched"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|searched| searched["place"] == "outbox");
    let rows: i64 = outbox
        .map(|searched| searched["rows"].as_i64().unwrap())
        .sum();
    assert_eq!(rows, 3001);
}

#[suite::test]
async fn the_message_of_a_tenant_that_fails_most_is_linked() {
    for row in [Row::outbox, Row::inbox] {
        let db = TestDatabase::new(Era::V0_1024).await;
        db.insert(Row::live_instance()).await;

        let tenant_row = || {
            row()
                .stream(Uuid::now_v7())
                .scope(json!({"t": "zeta"}))
                .scheduled_in("4m")
        };

        let worst = db
            .insert(
                tenant_row()
                    .failed("402 card declined")
                    .attempts(9)
                    .at("-1h"),
            )
            .await;

        for _ in 0..4 {
            db.insert(tenant_row().failed("timeout").attempts(1)).await;
        }

        let rows = find_rows(&db, &["zeta"]);
        let mut next = rows[0]["next"]
            .as_array()
            .unwrap()
            .iter()
            .filter_map(Value::as_str);
        let command = next.find(|line| line.starts_with("whizbang ")).unwrap();
        assert!(
            command.starts_with(&format!("whizbang stream blocked {worst}")),
            "{rows:?}"
        );
    }
}

#[suite::test]
async fn text_is_found_behind_json_escapes() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let escaped = concat!(
        r#"{"name":"B\u00F6hm \u0026 S\u00f6hne \uD83D\uDE00","mail":"ann\u002Bshop\u0040x.de","#,
        r#""user":"SHOP\\ann","inner":"{\u0022order\u0022:\u00225813\u0022,\\u00C9clair}"}"#,
    );
    db.insert(DeadLetter::outbox().error(escaped)).await;
    db.insert(Row::outbox().body(json!({"p": {"request": escaped}})))
        .await;

    for text in [
        "Böhm",
        "BÖHM & SÖHNE",
        "😀",
        "ann+shop@x.de",
        r"shop\ann",
        "5813",
        r#""order":"5813""#,
        "éclair",
        r"B\u00F6hm",
    ] {
        assert_eq!(
            match_locations(&find_rows(&db, &[text])),
            [
                "1 dead-letters will-be-retried error",
                "1 outbox waiting payload.request"
            ],
            "{text}"
        );
    }

    for text in ["Bähm", "581"] {
        assert_eq!(find_rows(&db, &[text]), Vec::<Value>::new(), "{text}");
    }
}

#[suite::test]
async fn the_suggested_filter_selects_escaped_errors_too() {
    let db = TestDatabase::new(Era::StandAlone).await;
    for error in ["no Böhm", r"no B\u00F6hm", "no Bahm"] {
        db.insert(DeadLetter::outbox().error(error)).await;
    }

    let rows = find_rows(&db, &["Böhm"]);
    let command = shlex::split(rows[0]["next"][0].as_str().unwrap()).unwrap();
    let listed = Whizbang::new(&db)
        .args(&command[1..])
        .args(["-o", "ids"])
        .run()
        .expect_status(0);
    assert_eq!(listed.stdout.lines().count(), 2, "{command:?}");
}

#[suite::test]
async fn an_empty_result_says_what_narrowed_the_search() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox().body(json!({"order": "SO-104172"})))
        .await;

    assert_eq!(find_rows(&db, &["SO-104172"]).len(), 1);
    assert!(find_rows(&db, &["SO-10417"]).is_empty());
    screens.add(&run(&db, &["find", "SO-10417"]));
    screens.add(&run(&db, &["find", "SO-104172", "--tenant", "other"]));
    screens.add(&run(&db, &["find", "abcdefab"]));
}

/// Inserts outbox rows that are newer than those with small ids, and so are searched before them.
async fn insert_newer_rows(db: &TestDatabase, count: u32) {
    db.execute(&format!(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata)
         SELECT gen_random_uuid(), 'Shop.Order', '{{}}', '{{}}' FROM generate_series(1, {count})"
    ))
    .await;
}

#[suite::test(era(V0_2603))]
async fn a_search_that_may_finish_finds_text_anywhere_in_a_large_table(db: TestDatabase) {
    insert_newer_rows(&db, 3000).await;
    db.execute(
        r#"INSERT INTO wh_outbox (message_id, message_type, event_data, metadata)
           SELECT lpad(n::text, 32, '0')::uuid, 'Shop.Order', body::jsonb, metadata::jsonb
           FROM (VALUES
               (1, '{"p": {"a": "needle"}, "h": [{"a": "needle"}]}', '{}'),
               (2, '{"p": {}, "h": [{"a": "needle"}]}', '{"Hops": [{"a": "needle"}]}'),
               (3, '{"p": {}, "h": []}', '{"Hops": [{"a": "needle"}]}'),
               (4, '{"p": {}, "h": []}', '{"Hops": [], "a": "needle"}')
           ) AS t (n, body, metadata)"#,
    )
    .await;

    let rows = find_rows(&db, &["needle", "--within", "5m"]);
    let counts = rows.iter().map(|row| row["count"].as_u64().unwrap());
    assert_eq!(counts.sum::<u64>(), 4, "{rows:?}");
}

#[suite::test(full, era(V0_2603))]
async fn payloads_are_searched_before_the_hops_use_up_the_time(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_newer_rows(&db, 3000).await;
    let oldest = Row::outbox().id(Uuid::from_u128(1));
    let oldest = db.insert(oldest.body(order_body("SO-77"))).await;

    // These hops take gigabytes as text, but are copied in their compressed form.
    db.execute(
        "CREATE TABLE long_hops AS SELECT jsonb_build_object('Hops', repeat('x', 4000000)) AS value;
         INSERT INTO wh_outbox (message_id, message_type, event_data, metadata)
         SELECT lpad(n::text, 32, '0')::uuid, 'Shop.Order', '{}', value
         FROM long_hops, generate_series(2, 1500) AS n",
    )
    .await;

    assert_eq!(find_rows(&db, &["SO-77"])[0]["id"], json!(oldest));
    screens.add(&run(&db, &["find", "SO-78"]).expect_status(0));
}

#[suite::test(era(V0_2603))]
async fn a_batch_with_very_many_near_matches_is_searched_in_parts(db: TestDatabase) {
    let oldest = Row::outbox().id(Uuid::from_u128(1));
    let oldest = db.insert(oldest.body(order_body("needle"))).await;

    // The server takes a key for a match, but whizbang doesn't.
    insert_newer_rows(&db, 14_000).await;
    db.execute(r#"UPDATE wh_outbox SET event_data = '{"needle": 1}' WHERE event_data = '{}'"#)
        .await;

    let rows = find_rows(&db, &["needle", "--within", "5m"]);
    assert_eq!(rows[0]["ids"], json!([oldest]));
}

#[suite::test(era(V0_2603))]
async fn many_older_matches_in_payloads_do_not_hide_a_newer_one_in_the_hops(db: TestDatabase) {
    insert_newer_rows(&db, 3000).await;
    db.execute(
        r#"INSERT INTO wh_outbox (message_id, message_type, event_data, metadata)
           SELECT lpad(n::text, 32, '0')::uuid, 'Shop.Order',
                  jsonb_build_object('p', '{}'::jsonb)
                      || jsonb_build_object(CASE n WHEN 1100 THEN 'h' ELSE 'p' END, 'needle'), '{}'
           FROM generate_series(1, 1100) AS n"#,
    )
    .await;

    let rows = find_rows(&db, &["needle", "--within", "5m"]);
    assert!(
        rows.iter().any(|row| row["found_in"] == "body.h"),
        "{rows:?}"
    );
}

#[suite::test]
async fn the_metadata_of_the_dead_letter_is_searched_beside_that_of_its_message() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox()).await;
    db.execute(
        r#"UPDATE wh_dead_letters SET metadata = '{"queue": "zebrafish"}',
               envelope = envelope || '{"metadata": {"origin": "lighthouse"}}'"#,
    )
    .await;

    for text in ["zebrafish", "lighthouse"] {
        let found = Whizbang::new(&db).args(["find", text, "-o", "json"]).run();
        assert_eq!(found.json()["data"][0]["count"], 1, "{found:?}");
    }
}

#[suite::test]
async fn notes_and_tickets_are_searched() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let letter = db.insert(DeadLetter::outbox()).await.to_string();
    let run = |args: &[&str]| Whizbang::new(&db).args(args).run().expect_status(0);
    let why = ["--reason", "waiting for finance", "--ticket", "INC-2041"];
    run(&[&["dlq", "hold", &letter, "--yes"], &why[..]].concat());

    let by_note = run(&["find", "finance", "-o", "json"]).json();
    assert_eq!(by_note["data"][0]["found_in"], "notes", "{by_note}");

    let mut screens = Screens::new();
    screens.add(&run(&["find", "inc-2041"]));
}

#[suite::test(any_era)]
async fn a_stream_gets_a_verdict_only_if_it_is_held_up(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let id = stream.to_string();
    db.insert(Row::stored_event(stream, 1).at("-4h")).await;
    db.insert(Row::outbox().stream(stream).at("-2m")).await;
    let reminder = Row::inbox().stream(stream).at("-1m").scheduled_in("3h 30m");
    db.insert(reminder).await;
    screens.add(&run(&db, &["find", &id]));

    let letter = DeadLetter::outbox()
        .stream(stream)
        .needs_decision()
        .at("-3h");
    db.insert(letter.error("TimeoutException: no answer")).await;
    screens.add(&run(&db, &["find", &id]));

    assert_eq!(match_locations(&find_rows(&db, &[&id])), ["1 stream - id"]);
}

#[suite::test(any_era)]
async fn the_dead_letter_of_a_projection_has_its_name(db: TestDatabase) {
    let letter = DeadLetter::perspective().perspective("Shop.OrderList");
    let letter = db.insert(letter.error("zebrafish")).await.to_string();

    for text in ["zebrafish", &letter] {
        assert_eq!(find_rows(&db, &[text])[0]["message_type"], "Shop.OrderList");
    }
}

#[suite::test(era(StandAlone))]
async fn a_message_is_still_failing_during_its_next_attempt(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    let failed = Row::outbox()
        .attempts(3)
        .failed("TimeoutException: no answer");
    db.insert(failed.body(order_body("SO-77")).leased_by(instance, "4m"))
        .await;

    run(&db, &["find", "SO-77"]).assert_stdout_contains("1 message keeps failing");
}

#[suite::test(era(StandAlone))]
async fn a_parked_order_has_been_stuck_since_its_park(db: TestDatabase) {
    let id = db.insert(Row::outbox().body(order_body("SO-77"))).await;
    run(&db, &["park", &id.to_string(), "--yes", "--reason", "r"]).expect_status(0);

    run(&db, &["find", "SO-77"]).assert_stdout_contains("SO-77 has been stuck for at least");
}

#[suite::test(era(StandAlone))]
async fn the_verdict_stays_on_the_screen_if_every_message_has_its_own_error(db: TestDatabase) {
    let stream = Uuid::now_v7();
    for number in 0..20 {
        let letter = DeadLetter::outbox()
            .stream(stream)
            .body(order_body("SO-77"));
        db.insert(letter.error(&format!("Step{number}Exception: failed")))
            .await;
    }

    let find = Whizbang::new(&db).args(["find", "SO-77"]);
    let found = find
        .spawn_on_terminal_with_size(24, 80)
        .finish()
        .expect_status(0);
    assert!(
        (15..24).contains(&found.stdout.lines().count()),
        "{found:#?}"
    );
}
