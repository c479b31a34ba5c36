//! Secrets are redacted from output that is meant to be shared.

use serde_json::json;
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

const CONFIG: &str = "[redact]\nkeys = ['badge']\n";

const ERROR: &str = "Shop.StoreException: Host=db;Password=correcthorse;Badge=mauve; Bearer \
                     abcDEFghiJKL, amqp://app:staple@bus, erika@example.com, \
                     DE89370400440532013000, 4111 1111 1111 1111";

const SECRETS: [&str; 8] = [
    "correcthorse",
    "mauve",
    "abcDEF",
    "staple",
    "erika@",
    "370400440532",
    "4111 1111",
    "4111111111111111",
];

#[suite::test(quick)]
async fn reports_carry_no_secrets_in_any_format() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let body = json!({
        "h": [{"sc": {"v": {"Sc": {"t": "acme", "c": "erika@example.com"}}}}],
        "p": {
            "apiKey": "mauve",
            "pwd": "mauve",
            "cvv": "mauve",
            "note": ERROR,
            "erika@example.com": 4111111111111111_u64,
        },
    });
    let id = db
        .insert(DeadLetter::outbox().at("-1h").body(body).error(ERROR))
        .await
        .to_string();
    let row = db
        .insert(Row::outbox().failed(ERROR).parked())
        .await
        .to_string();

    let run = |args: &[&str]| {
        Whizbang::new(&db)
            .config(CONFIG)
            .args(args)
            .run()
            .expect_status(0)
            .stdout
    };

    run(&[
        "dlq",
        "hold",
        &id,
        "--reason",
        ERROR,
        "--ticket",
        "erika@example.com",
        "--yes",
    ]);

    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("incident.html");
    let report = |extra_args: &[&str]| run(&[&["report", "--within", "1m"], extra_args].concat());
    let summary = report(&["--to", file.to_str().unwrap()]);
    let mut outputs = vec![std::fs::read_to_string(&file).unwrap()];
    outputs.extend(["json", "ndjson", "csv"].map(|format| report(&["-o", format])));
    outputs.extend([&id, &row].map(|id| run(&["message", "report", id])));

    for output in &outputs {
        assert!(
            output.contains("Shop.StoreException: Host=db;Password=[redacted]"),
            "{output}"
        );
    }

    for output in outputs.iter().chain([&summary]) {
        assert_eq!(
            SECRETS.iter().find(|secret| output.contains(*secret)),
            None,
            "{output}"
        );
    }
}

#[suite::test]
async fn the_password_of_a_quoted_connection_string_is_not_recorded() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let id = db.insert(DeadLetter::outbox()).await.to_string();

    for text in [
        "see Host=db;Password=correcthorse;Port=1",
        "see postgresql://ann:correcthorse@db/orders",
        "see jdbc:postgresql://db/orders?password=correcthorse",
    ] {
        let note = ["dlq", "note", &id, text, "--yes"];
        let flags = ["--reason", text, "--ticket", text, "--actor", text];
        Whizbang::new(&db)
            .args(note)
            .args(flags)
            .run()
            .expect_status(0);
    }

    let recorded: String = db
        .scalar(
            "SELECT (SELECT json_agg(o) FROM whizbang_operator.operations AS o)::text
                    || (SELECT json_agg(a) FROM whizbang_operator.audit AS a)::text",
        )
        .await;
    assert!(
        recorded.contains("see Host=db;Password=[redacted]"),
        "{recorded}"
    );
    assert!(!recorded.contains("correcthorse"), "{recorded}");
}

#[suite::test]
async fn reports_carry_no_escaped_secrets_cookies_or_webhook_urls() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let error = concat!(
        r#"Shop.ApiException: {"request":"{\u0022password\u0022:\u0022mauve\u0022}"} "#,
        "https://hooks.slack.com/services/T/B/mauve Ocp-Apim-Subscription-Key: mauve; ",
        "Cookie: theme=dark; session=mauve",
    );
    let body = json!({"p": {"note": error, "headers": {"Set-Cookie": ["session=mauve"]}}});
    let id = db
        .insert(DeadLetter::outbox().at("-1h").body(body).error(error))
        .await
        .to_string();

    for args in [
        &["message", "report", &id][..],
        &["report", "--within", "1m", "-o", "json"],
    ] {
        let output = Whizbang::new(&db).args(args).run().expect_status(0);
        output.assert_stdout_contains("Shop.ApiException");
        assert!(!output.stdout.contains("mauve"), "{}", output.stdout);
    }
}

#[suite::test]
fn checking_a_runbook_redacts_configured_keys() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("look.toml");
    let book = "reason = 'x'\n[[step]]\nname = 'look'\n\
                run = ['dlq', 'list', '--where', 'payload.badge=mauve']\n";
    std::fs::write(&file, book).unwrap();

    let check = |config| {
        Whizbang::without_database()
            .config(config)
            .args(["runbook", "--check"])
            .args([&file])
            .run()
            .expect_status(0)
    };
    assert!(check(CONFIG).stderr.contains("payload.badge=[redacted]"));
    assert!(!check("[redact]\nkeys = 'badge'").stderr.contains("mauve"));
}

/// Prepares a command with a profile, or a fleet of it, that redacts its output.
fn redacting(db: &TestDatabase, line: &str) -> Whizbang {
    let config = format!(
        "default_profile = 'assistant'\n{CONFIG}\n\
         [profile.assistant]\nurl = '{}'\nredact = true\n\
         [fleet.all]\nprofiles = ['assistant']\n",
        db.url()
    );
    Whizbang::without_database()
        .config(&config)
        .args(line.split(' '))
}

#[suite::test(full)]
async fn a_profile_can_redact_everything_that_it_prints() {
    const INVISIBLE: char = '\u{e0041}';

    let db = TestDatabase::new(Era::StandAlone).await;
    let error = ERROR.replace("Host", &format!("{INVISIBLE}Host"));
    let letter = db.insert(DeadLetter::outbox().error(&error)).await;
    let stream = Uuid::now_v7();
    let row = Row::outbox().stream(stream).attempts(10).failed(&error);
    let row = db.insert(row.parked()).await;
    db.insert(Row::outbox().stream(stream)).await;

    let held = Whizbang::new(&db)
        .args(["dlq", "hold", &letter.to_string(), "--reason", ERROR])
        .args(["--ticket", "erika@example.com", "--yes", "-o", "json"])
        .run();
    let operation = &held.expect_status(0).json()["summary"]["operation_id"];

    for line in [
        "dlq list".to_owned(),
        "dlq list --fleet all".to_owned(),
        "dlq groups".to_owned(),
        "dlq groups --fleet all".to_owned(),
        "dlq histogram --by signature".to_owned(),
        format!("dlq show {letter}"),
        format!("replay {letter} --dry-run"),
        "poison list".to_owned(),
        format!("message show {row}"),
        format!("stream blocked {stream}"),
        format!("promote {row} --dry-run"),
        "find StoreException".to_owned(),
        "audit list".to_owned(),
        format!("audit show {}", operation.as_str().unwrap()),
    ] {
        let outputs = ["-o table", "--wide", "-o json", "-o csv", "-o markdown"]
            .map(|format| redacting(&db, &format!("{line} {format}")).run());
        let on_terminal = redacting(&db, &line).run_on_terminal();

        outputs[2].json();
        for output in outputs.into_iter().chain([on_terminal]) {
            let output = output.expect_status(0);
            let text = format!("{}{}", output.stdout, output.stderr);
            let leaked = SECRETS.iter().find(|secret| text.contains(*secret));
            assert!(leaked.is_none() && !text.contains(INVISIBLE), "{output:?}");
        }
    }

    // The groups are those of the stored errors, so that a colleague can select them.
    let groups = ["dlq", "groups", "-o", "ids"];
    assert_eq!(
        redacting(&db, &groups.join(" ")).run().stdout,
        Whizbang::new(&db).args(groups).run().stdout
    );
}

#[suite::test]
async fn a_redacting_profile_refuses_what_shows_stored_data() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let letter = db.insert(DeadLetter::outbox().error(ERROR)).await;

    for line in [
        format!("dlq show {letter} --raw"),
        format!("message show {letter} --raw"),
        format!("dlq edit {letter} --dry-run"),
        "dlq export".to_owned(),
        "audit export".to_owned(),
        "watch".to_owned(),
    ] {
        let refused = redacting(&db, &line).run().expect_status(9);
        assert_eq!(refused.stdout, "");
    }
}
