//! Whizbang's output follows the name by which it was invoked.

use std::os::unix::process::CommandExt;
use std::process::Command;

/// Runs whizbang under `name`, and returns its standard output and standard error.
fn run_under_name(name: &str, line: &str) -> String {
    let mut program = Command::new(env!("CARGO_BIN_EXE_whizbang"));
    let output = program
        .arg0(name)
        .args(line.split_whitespace())
        .env_clear()
        .output()
        .unwrap();

    // Manual pages escape hyphens.
    String::from_utf8([output.stdout, output.stderr].concat())
        .unwrap()
        .replace(r"\-", "-")
}

#[suite::test]
fn whatever_is_printed_names_the_program_as_it_was_started() {
    let lines = [
        "--version",
        "-h",
        "replay --help",
        "help all",
        "dlq lisst",
        "--profile demo dlq list",
    ];

    for line in lines.into_iter().chain(["man", "man dlq list"]) {
        let text = run_under_name("/usr/bin/whizbang-ops", line);
        assert!(text.contains("whizbang-ops "), "{line}: {text}");
        // With an unknown name, the program calls itself `whizbang`.
        let plain = run_under_name("/opt/whizbang-0.1.0", line);
        assert_eq!(text.replace("whizbang-ops", "whizbang"), plain, "{line}");
    }
}
