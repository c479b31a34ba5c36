//! The private server of the demo, the tests and the benchmarks.

use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use whizbang::error::ExitStatus;
use whizbang::testing::server::{Listen, Server, ServerSpec, Status, status};

use crate::support::cluster::need_programs;

#[test]
fn starts_answers_is_found_again_and_stops() {
    need_programs();
    let folder = tempfile::tempdir().unwrap();
    let spec = ServerSpec {
        folder: folder.path().to_path_buf(),
        listen: Listen::SocketAndTcp(0),
        settings: vec![("max_connections".to_owned(), "7".to_owned())],
        durable: false,
    };
    assert_eq!(status(folder.path()), Status::Absent);

    let server = Server::start(&spec).unwrap().stop_when_dropped();
    assert_eq!(status(folder.path()), Status::Running);

    for url in [server.url("postgres"), server.tcp_url("postgres").unwrap()] {
        let output = std::process::Command::new(server.psql())
            .args([&url, "-XAtc", "show max_connections"])
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), "7\n", "{output:?}");
    }

    assert_eq!(
        Server::start(&spec).unwrap_err().status(),
        ExitStatus::Conflict
    );

    let mut found = Server::attach(folder.path()).unwrap().unwrap();
    assert_eq!(found.pid(), server.pid());
    assert_eq!(found.port(), server.port());

    found.stop(Duration::from_secs(20)).unwrap();
    assert_eq!(status(folder.path()), Status::Stopped);
    assert!(Server::attach(folder.path()).unwrap().is_none());
}

#[test]
fn starts_again_after_a_crash() {
    need_programs();
    let folder = tempfile::tempdir().unwrap();
    let spec = ServerSpec {
        folder: folder.path().to_path_buf(),
        listen: Listen::SocketOnly,
        settings: Vec::new(),
        durable: false,
    };
    let crashed = Server::start(&spec).unwrap().stop_when_dropped();
    let checkpointer = "select pid from pg_stat_activity where backend_type = 'checkpointer'";
    let answer = std::process::Command::new(crashed.psql())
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

    // One of its processes notices the crash late, and uses its memory until then.
    kill(checkpointer, Signal::SIGSTOP).unwrap();
    kill(
        Pid::from_raw(i32::try_from(crashed.pid()).unwrap()),
        Signal::SIGKILL,
    )
    .unwrap();

    let log = crashed.log();
    drop(crashed);
    assert_eq!(status(folder.path()), Status::Stopped);

    let server = std::thread::spawn(move || Server::start(&spec));
    while !server.is_finished()
        && !std::fs::read_to_string(&log)
            .unwrap()
            .contains("still in use")
    {
        std::thread::sleep(Duration::from_millis(5));
    }

    kill(checkpointer, Signal::SIGCONT).unwrap();
    let server = server.join().unwrap().unwrap().stop_when_dropped();
    assert_eq!(status(folder.path()), Status::Running);

    drop(server);
    assert_eq!(status(folder.path()), Status::Stopped);
}

#[test]
fn a_server_that_cannot_start_says_what_its_log_says() {
    need_programs();
    let folder = tempfile::tempdir().unwrap();
    let spec = ServerSpec {
        folder: folder.path().to_path_buf(),
        listen: Listen::SocketOnly,
        settings: vec![("no_such_setting".to_owned(), "1".to_owned())],
        durable: false,
    };
    let error = Server::start(&spec).unwrap_err();
    assert_eq!(error.status(), ExitStatus::Unavailable);

    let cause = std::error::Error::source(&error).unwrap().to_string();
    assert!(cause.contains("no_such_setting"), "{cause}");
    assert_eq!(status(folder.path()), Status::Stopped);
}
