//! The process harness itself: environment, output, input, terminal.

use crate::support::command::Whizbang;

#[test]
fn a_run_has_status_and_output() {
    let output = Whizbang::without_database().args(["--version"]).run();
    assert_eq!(output.status, 0);
    assert_eq!(output.stderr.as_str(), "");
}

#[test]
fn a_run_on_a_terminal_has_an_exit_code() {
    let terminal = Whizbang::without_database()
        .args(["--version"])
        .spawn_on_terminal();
    assert_eq!(terminal.finish().status, 0);
}
