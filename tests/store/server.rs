//! The private server of the demo, the tests and the benchmarks.

use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use whizbang::error::ExitStatus;
use whizbang::testing::server::{ListenMode, LocalServer, ServerSpec, ServerStatus, status};

use crate::support::cluster::require_postgres;

#[test]
fn starts_answers_is_found_again_and_stops() {
    require_postgres();
    let folder = tempfile::tempdir().unwrap();
    let spec = ServerSpec {
        dir: folder.path().to_path_buf(),
        listen: ListenMode::SocketAndTcp(0),
        settings: vec![("max_connections".to_owned(), "7".to_owned())],
        is_durable: false,
    };
    assert_eq!(status(folder.path()), ServerStatus::Absent);

    let server = LocalServer::start(&spec).unwrap().stop_when_dropped();
    assert_eq!(status(folder.path()), ServerStatus::Running);

    for url in [server.url("postgres"), server.tcp_url("postgres").unwrap()] {
        let output = std::process::Command::new(server.psql_path())
            .args([&url, "-XAtc", "show max_connections"])
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), "7\n", "{output:?}");
    }

    assert_eq!(
        LocalServer::start(&spec).unwrap_err().status(),
        ExitStatus::Conflict
    );

    let mut found = LocalServer::attach(folder.path()).unwrap().unwrap();
    assert_eq!(found.pid(), server.pid());
    assert_eq!(found.port(), server.port());

    found.stop(Duration::from_secs(20)).unwrap();
    assert_eq!(status(folder.path()), ServerStatus::Stopped);
    assert!(LocalServer::attach(folder.path()).unwrap().is_none());
}

#[test]
fn starts_again_after_a_crash() {
    require_postgres();
    let folder = tempfile::tempdir().unwrap();
    let spec = ServerSpec {
        dir: folder.path().to_path_buf(),
        listen: ListenMode::SocketOnly,
        settings: Vec::new(),
        is_durable: false,
    };
    let crashed = LocalServer::start(&spec).unwrap().stop_when_dropped();
    let checkpointer = "select pid from pg_stat_activity where backend_type = 'checkpointer'";
    let answer = std::process::Command::new(crashed.psql_path())
        .args([&crashed.url("postgres"), "-XAtc", checkpointer])
        .output()
        .unwrap();
    let checkpointer = Pid::from_raw(
        String::from_utf8(answer.stdout)
            .unwrap()
            .trim()
            .parse()
            .unwrap(),
    );

    // Pause the checkpointer, so that it notices the crash late and keeps the shared memory in use.
    kill(checkpointer, Signal::SIGSTOP).unwrap();
    kill(
        Pid::from_raw(i32::try_from(crashed.pid()).unwrap()),
        Signal::SIGKILL,
    )
    .unwrap();

    let log = crashed.log_path();
    drop(crashed);
    assert_eq!(status(folder.path()), ServerStatus::Stopped);

    let server = std::thread::spawn(move || LocalServer::start(&spec));
    while !server.is_finished()
        && !std::fs::read_to_string(&log)
            .unwrap()
            .contains("still in use")
    {
        std::thread::sleep(Duration::from_millis(5));
    }

    kill(checkpointer, Signal::SIGCONT).unwrap();
    let server = server.join().unwrap().unwrap().stop_when_dropped();
    assert_eq!(status(folder.path()), ServerStatus::Running);

    drop(server);
    assert_eq!(status(folder.path()), ServerStatus::Stopped);
}

#[test]
fn a_server_that_cannot_start_says_what_its_log_says() {
    require_postgres();
    let folder = tempfile::tempdir().unwrap();
    let spec = ServerSpec {
        dir: folder.path().to_path_buf(),
        listen: ListenMode::SocketOnly,
        settings: vec![("no_such_setting".to_owned(), "1".to_owned())],
        is_durable: false,
    };
    let error = LocalServer::start(&spec).unwrap_err();
    assert_eq!(error.status(), ExitStatus::Unavailable);

    let cause = std::error::Error::source(&error).unwrap().to_string();
    assert!(cause.contains("no_such_setting"), "{cause}");
    assert_eq!(status(folder.path()), ServerStatus::Stopped);
}
