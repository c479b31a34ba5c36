//! Output files that are links or pipes, and input that is too large or never ends.

use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::{FileTypeExt, symlink};
use std::time::Duration;

use nix::sys::signal::Signal;
use nix::sys::stat::Mode;
use nix::unistd::mkfifo;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

const MIB: usize = 1024 * 1024;

const WRITERS: [&[&str]; 3] = [
    &["dlq", "export", "--force", "--to"],
    &["report", "--force", "--to"],
    &["metrics", "--textfile"],
];

#[track_caller]
fn assert_status_and_short_stderr(output: Output, status: i32) {
    assert!(output.stderr.len() < 4_000, "{} bytes", output.stderr.len());
    output.expect_status(status);
}

#[suite::test]
async fn links_are_followed_and_pipes_are_left_alone() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox()).await;

    for writer in WRITERS {
        let program = Whizbang::new(&db).args(writer).args(["out.prom"]);
        let [out, link, real] =
            ["out.prom", "sub/link", "sub/real"].map(|name| program.home().join(name));
        fs::create_dir(program.home().join("sub")).unwrap();
        symlink("sub/link", &out).unwrap();
        symlink("real", &link).unwrap();

        // The target is missing in the first round, and empty in the second.
        for _ in 0..2 {
            program.run().expect_status(0);
            assert!(
                out.is_symlink() && link.is_symlink() && real.metadata().unwrap().len() > 0,
                "{writer:?}"
            );
            fs::write(&real, "").unwrap();
        }

        fs::remove_file(&real).unwrap();
        mkfifo(&real, Mode::S_IRWXU).unwrap();
        program.run().expect_status(74);
        fs::rename(&real, &out).unwrap();
        program.run().expect_status(74);
        assert!(
            out.symlink_metadata().unwrap().file_type().is_fifo(),
            "{writer:?}"
        );
    }
}

#[suite::test]
fn toml_files_are_limited() {
    let runbook = "[[step]]\nname = 'look'\nrun = ['overview']\n";
    let padded =
        |text: &str, bytes: usize| format!("{text}#{}", "a".repeat(bytes - text.len() - 1));
    for (bytes, status) in [(MIB, 0), (MIB + 1, 78)] {
        let program = Whizbang::without_database().config(&padded("", bytes));
        assert_status_and_short_stderr(program.args(["config", "check"]).run(), status);

        let program = Whizbang::without_database().args(["runbook", "book.toml", "--check"]);
        fs::write(program.home().join("book.toml"), padded(runbook, bytes)).unwrap();
        assert_status_and_short_stderr(program.run(), status);
    }
}

#[suite::test]
fn a_pattern_that_would_be_slow_is_refused() {
    for (pattern, status) in [("a.{0,1000}x", 0), ("(.{0,200}){0,200}x", 78)] {
        let rule =
            format!("[[classify]]\nname = 'slow'\nverdict = 'page'\nerror_matches = '{pattern}'\n");
        Whizbang::without_database()
            .config(&rule)
            .args(["config", "check"])
            .run()
            .expect_status(status);
    }
}

#[suite::test]
async fn a_long_line_is_refused_in_a_short_message() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let long = "a".repeat(60_000);
    for text in [
        long.clone(),
        long.repeat(2),
        format!("{{\"dead_letter_id\": \"{long}\"}}"),
    ] {
        for command in [&["dlq", "import"][..], &["replay"]] {
            let program = Whizbang::new(&db)
                .args(command)
                .args(["-", "--reason", "r", "--yes"]);
            let output = program.stdin(text.as_str()).run();
            assert!(
                [2, 7].contains(&output.status) && output.stderr.len() < 4_000,
                "{}",
                output.status
            );
        }
    }
}

#[suite::test]
async fn a_line_past_the_limit_stops_the_command() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let id = db.insert(DeadLetter::outbox()).await;
    let program = Whizbang::new(&db).args(["dlq", "hold", "@ids", "--reason", "r", "--yes"]);
    let mut file = File::create(program.home().join("ids")).unwrap();
    write!(file, "{id}").unwrap();
    file.write_all(&vec![b' '; 128 * MIB + 1 - 36]).unwrap();

    assert_status_and_short_stderr(program.run(), 2);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 2")
            .await,
        0
    );
}

#[suite::test]
async fn sigterm_stops_a_read_that_began_after_connecting() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let program = Whizbang::new(&db).args([
        "dlq", "edit", &id, "--body", "pipe", "--reason", "r", "--yes",
    ]);
    let pipe = program.home().join("pipe");
    mkfifo(&pipe, Mode::S_IRWXU).unwrap();

    let running = program.spawn();
    // This is more than a pipe holds, so whizbang is reading once it has been written.
    let (written, wait) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let mut writer = File::options().write(true).open(pipe).unwrap();
        writer.write_all(&vec![b' '; 2 * MIB]).unwrap();
        written.send(writer).unwrap();
    });

    let _still_open = wait.recv_timeout(Duration::from_secs(90)).unwrap();
    running.signal(Signal::SIGTERM);
    running.wait().expect_status(-(Signal::SIGTERM as i32));
}
