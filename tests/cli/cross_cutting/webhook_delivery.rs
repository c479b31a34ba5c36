//! How `--notify` delivers a post: its headers, its retries, and what it says about a failure.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

/// Every secret in these tests contains this text.
const SECRET: &str = "s3cret";

const REPORT: &[&str] = &["report"];
const CHECK: &[&str] = &["check", "dead-letters"];

/// A webhook or proxy on loopback.
struct ScriptedServer {
    address: SocketAddr,
    requests: mpsc::Receiver<String>,
}

impl ScriptedServer {
    /// Answers with each status and body in turn, and then with 200. A status may be followed by
    /// headers. An empty status closes the connection instead.
    fn start(answers: &[(&'static str, &'static str)]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let (sender, requests) = mpsc::channel();

        let mut answers = Vec::from(answers).into_iter();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                sender.send(read_request_head(&stream)).unwrap();

                let (status, body) = answers.next().unwrap_or(("200 OK", ""));
                if !status.is_empty() {
                    let length = body.len();
                    let response =
                        format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\n\r\n{body}");
                    stream.write_all(response.as_bytes()).unwrap();
                }
            }
        });

        Self { address, requests }
    }

    fn config(&self) -> String {
        webhook_config(&format!("http://{}/hook/path-{SECRET}", self.address))
    }

    /// Returns the heads of the requests since the last call.
    fn take_requests(&self) -> Vec<String> {
        self.requests.try_iter().collect()
    }
}

/// Reads a whole request, and returns its first line and its headers.
fn read_request_head(stream: &TcpStream) -> String {
    let mut reader = BufReader::new(stream);
    let lines: Vec<String> = reader
        .by_ref()
        .lines()
        .map(Result::unwrap)
        .take_while(|line| !line.is_empty())
        .collect();

    let length = lines
        .iter()
        .find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    reader
        .read_exact(&mut vec![0; length.unwrap_or(0)])
        .unwrap();
    lines.join("\n")
}

fn webhook_config(url: &str) -> String {
    format!("[notify.team]\nformat = 'slack'\nurl = '{url}'\n")
}

fn assert_no_secret(output: &Output) {
    let printed = format!("{}{}", output.stdout, output.stderr);
    assert!(!printed.contains(SECRET), "{printed}");
}

fn notify(program: Whizbang, config: &str, args: &[&str]) -> Output {
    let output = program
        .config(config)
        .args(args)
        .args(["--notify", "team", "-vv"])
        .run();
    assert_no_secret(&output);
    output
}

#[suite::test]
async fn headers_are_sent_and_a_refusal_says_why_without_repeating_them() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let server = ScriptedServer::start(&[(
        "403 Forbidden\r\nRetry-After: 1",
        "invalid_token for %2Fhook%2Fpath-s3cret with s3cretOne and s3cretTwo",
    )]);
    let config = server.config()
        + "headers.X-Api-Key = 's3cretOne'\n\
           headers.Authorization = { command = 'echo Bearer s3cretTwo' }";

    notify(Whizbang::new(&db), &config, REPORT)
        .expect_status(3)
        .assert_stderr_contains("403 Forbidden: invalid_token for [redacted]");

    let requests = server.take_requests();
    assert_eq!(requests.len(), 1, "a refusal is not retried");
    for header in [
        "x-api-key: s3cretOne",
        "authorization: Bearer s3cretTwo",
        "content-type: application/json",
    ] {
        assert!(requests[0].contains(header), "{header}: {requests:?}");
    }
}

#[suite::test]
async fn nothing_is_posted_without_a_valid_value_for_each_header() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let server = ScriptedServer::start(&[]);

    for command in [r#"printf "s3cret\rX-Other: 1""#, "echo s3cret; exit 3"] {
        let config = server.config() + &format!("headers.X-Key = {{ command = '{command}' }}");
        notify(Whizbang::new(&db), &config, REPORT)
            .expect_status(3)
            .assert_stderr_contains("the header X-Key of [notify.team]");
    }

    assert_eq!(server.take_requests().len(), 0);
}

#[suite::test]
async fn a_post_is_retried_only_if_no_later_run_would_repeat_it() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox().needs_decision()).await;

    let dir = tempfile::tempdir().unwrap();
    let runbook = dir.path().join("page.toml");
    let step = format!(
        "[[step]]\nname = 'page'\nrun = ['dlq', 'list', '--fail-if-new', '{}']",
        dir.path().join("seen").display()
    );
    std::fs::write(&runbook, step).unwrap();

    let count_requests = |args: &[&str]| {
        let server = ScriptedServer::start(&[("503 Busy", "")]);
        notify(Whizbang::new(&db), &server.config(), args);
        server.take_requests().len()
    };
    assert_eq!(count_requests(REPORT), 2);
    assert_eq!(count_requests(&["runbook", runbook.to_str().unwrap()]), 2);
    assert_eq!(count_requests(CHECK), 1);

    db.execute("DROP FUNCTION whizbang_operator.notification_state")
        .await;
    assert_eq!(count_requests(CHECK), 1, "without state, every run posts");
}

#[suite::test]
async fn retries_end_after_three_attempts() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let server = ScriptedServer::start(&[("", ""), ("429 Wait", ""), ("500 Oops", "rollup_error")]);

    notify(Whizbang::new(&db), &server.config(), REPORT)
        .expect_status(3)
        .assert_stderr_contains("rollup_error (tried 3 times)");
    assert_eq!(server.take_requests().len(), 3);
}

#[suite::test]
async fn a_refusal_by_the_proxy_is_named() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let webhook = ScriptedServer::start(&[]);

    for (scheme, status, expected) in [
        ("http", "407 Who", "the proxy in ALL_PROXY answered 407"),
        (
            "http",
            "403 No",
            "the proxy in ALL_PROXY or the webhook answered 403",
        ),
        ("https", "403 No", "the proxy in ALL_PROXY answered 403"),
    ] {
        let proxy = ScriptedServer::start(&[(status, "")]);
        let proxy_url = format!("http://corp\\ann:{SECRET}@{}", proxy.address);
        let config = webhook_config(&format!("{scheme}://{}/{SECRET}", webhook.address));

        let program = Whizbang::new(&db).env("ALL_PROXY", proxy_url);
        notify(program, &config, REPORT).assert_stderr_contains(expected);
        assert_eq!(proxy.take_requests().len(), 1);
    }
    assert_eq!(webhook.take_requests().len(), 0);
}

#[suite::test]
async fn a_post_goes_through_the_proxy_of_its_scheme_or_fails() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let webhook = ScriptedServer::start(&[]);
    let proxy = ScriptedServer::start(&[]);
    let http = &format!("http://{}", proxy.address);
    let socks = &format!("socks5://ann:{SECRET}@{}", proxy.address);
    let broken = &format!("http://ann:{SECRET} @{}", proxy.address);
    let loopback = &"example.test, 127.0.0.1".to_owned();

    // The numbers of requests that the webhook and the proxy get.
    for (variables, requests, warning) in [
        (&[("HTTPS_PROXY", http)][..], [1, 0], ""),
        (&[("http_proxy", http), ("ALL_PROXY", socks)], [0, 1], ""),
        (
            &[("ALL_PROXY", socks)],
            [0, 0],
            "ALL_PROXY names a SOCKS proxy",
        ),
        (
            &[("HTTP_PROXY", broken)],
            [0, 0],
            "HTTP_PROXY is not the URL of a proxy",
        ),
        (&[("ALL_PROXY", socks), ("NO_PROXY", loopback)], [1, 0], ""),
    ] {
        let set = |program: Whizbang, (name, value): &(&str, &String)| program.env(name, value);
        let program = variables.iter().fold(Whizbang::new(&db), set);
        notify(program, &webhook.config(), REPORT).assert_stderr_contains(warning);

        let counts = [&webhook, &proxy].map(|server| server.take_requests().len());
        assert_eq!(counts, requests, "{variables:?}");
    }
}

#[suite::test]
async fn a_server_without_tls_is_named() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}/{SECRET}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        stream.write_all(b"HTTP/1.1 400 Bad\r\n\r\n").unwrap();

        // Stay connected, so that the client reads the answer instead of a reset.
        let _ = stream.read_to_end(&mut Vec::new());
    });

    notify(Whizbang::new(&db), &webhook_config(&url), REPORT)
        .assert_stderr_contains("did not answer with TLS");
}

#[suite::test]
fn config_check_rejects_an_unusable_url_or_header() {
    let check = |settings: &str| {
        let output = Whizbang::without_database()
            .config(&format!("[notify.team]\nformat = 'json'\n{settings}"))
            .env("WHIZBANG_DATABASE_URL", "postgres://ann@127.0.0.1:1/x")
            .args(["config", "check", "-o", "json"])
            .run();
        assert_no_secret(&output);
        output.status
    };
    let check_header = |header: &str| check(&format!("url_command = 'exit 1'\nheaders.{header}"));

    for url in [
        "",
        " ",
        "hooks.example/s3cret",
        "ftp://a/s3cret",
        "https://",
    ] {
        assert_eq!(check(&format!("url = '{url}'")), 78, "{url}");
    }
    assert_eq!(check("url_command = ''"), 78);

    for header in [
        "A = ''",
        r#"A = "s3cret\r\nB: 1""#,
        "A = 's3creté'",
        "A = { command = '' }",
        "A = { cmd = 's3cret' }",
        "A = 's3cret'\nheaders.a = 's3cret'",
        "'A: s3cret' = 'x'",
        "Content-Length = '1'",
    ] {
        assert_eq!(check_header(header), 78, "{header}");
    }
    assert_eq!(
        check_header("A = { command = 'exit 1' }"),
        0,
        "nothing runs"
    );
}

#[suite::test]
async fn an_empty_url_affects_only_its_own_webhook() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let server = ScriptedServer::start(&[]);
    let config = server.config() + "[notify.empty]\nformat = 'slack'\nurl = ''";

    notify(Whizbang::new(&db), &config, REPORT).expect_status(0);
    assert_eq!(server.take_requests().len(), 1);

    Whizbang::new(&db)
        .config(&config)
        .args(CHECK)
        .args(["--notify", "empty"])
        .run()
        .expect_status(3)
        .assert_stderr_contains("the URL of [notify.empty] is empty");
}
