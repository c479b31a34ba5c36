//! The documented recipe for trying a fix on staging.

use crate::demo::Demo;

/// Runs the commands of docs/tasks/try-a-fix.md as they are written, between two demos.
#[suite::test(full)]
fn dead_letters_can_be_tried_on_staging() {
    let production = Demo::new();
    let staging = Demo::new();
    let recipe = include_str!("../../../docs/tasks/try-a-fix.md");
    let commands: Vec<&str> = recipe
        .lines()
        .filter_map(|line| line.strip_prefix("whizbang --profile "))
        .collect();
    let file = production.0.path().join("letters.ndjson");
    let run = |demo: &Demo, line: &str| {
        let words = shlex::split(&line.replace("letters.ndjson", file.to_str().unwrap())).unwrap();
        demo.command(&["--profile", "demo"])
            .args(&words[1..])
            .spawn()
    };

    for demo in [&production, &staging] {
        demo.run(&["demo", "start"]).expect_status(0);
    }
    let [export, import, replay, promote, replay_again] = commands[..] else {
        panic!("{commands:?}")
    };

    run(&production, export).wait().expect_status(0);
    run(&staging, import).wait().expect_status(0);
    let try_build = |line: &str| {
        let mut replay = run(&staging, line);
        while replay.is_running() {
            staging.run(&["demo", "work"]).expect_status(0);
        }
        replay.wait()
    };
    let output = try_build(replay).expect_status(3);
    let verdict = r"(?m)^[1-9]\d* messages? (was|were|left the queue).* \d+ failed again\.\n";
    let verdict = regex_lite::Regex::new(verdict).unwrap();
    assert!(
        verdict.is_match(&output.stdout) && !output.stderr.contains("held by an operator"),
        "{output:#?}"
    );
    output.assert_stdout_contains("JsonException");

    run(&staging, promote).wait().expect_status(0);
    let second = try_build(&replay_again.replace("--since 1d", "--since 10m"));
    assert!(
        second.stdout.contains("JsonException") && second.stdout.contains("failed again"),
        "{second:#?}"
    );
}
