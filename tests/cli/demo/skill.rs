//! The commands that the skill teaches an AI assistant work for a role that can only read.

use sqlx::Executor;

use super::Demo;
use crate::help::shell_words;
use crate::support::command::Whizbang;

/// Creates a read-only role, and returns a configuration whose default profile uses it.
async fn set_up_assistant(demo: &Demo) -> String {
    let grants = ["migrate", "grants", "--role", "assistant", "--read-only"];
    let script = demo.run_on_profile(&grants).expect_status(0).stdout;
    let setup = format!("CREATE ROLE assistant LOGIN; {script}");
    let mut connection = demo.connect().await;
    connection
        .execute(sqlx::AssertSqlSafe(setup))
        .await
        .unwrap();

    let status = demo.run(&["demo", "status", "-o", "json"]).json();
    let url = status["data"][0]["url"].as_str().unwrap();
    format!(
        "default_profile = 'assistant'\n\
         [profile.assistant]\nurl = '{url}'\nuser = 'assistant'\nredact = true\n"
    )
}

#[suite::test]
async fn every_command_of_the_skill_works_with_a_read_only_profile() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let config = set_up_assistant(&demo).await;

    let run = |line: &str| {
        let program = Whizbang::without_database().config(&config);
        program.args(shell_words(line)).run().expect_status(0)
    };
    let first_id = |list: &str| {
        let ids = run(&format!("{list} -o ids")).stdout;
        ids.lines().next().unwrap().to_owned()
    };
    let placeholders = [
        ("TEXT", "SO-2026-104172".to_owned()),
        ("GROUP", first_id("dlq groups")),
        ("LETTER", first_id("dlq list")),
        ("STREAM", first_id("stream blocked --stuck")),
        ("MESSAGE", first_id("poison list")),
        ("SAGA", first_id("saga stuck")),
    ];

    let skill = run("help skill").stdout;
    assert!(skill.starts_with("---\nname: whizbang\ndescription: "));
    let blocks = skill.split("```sh\n").skip(1);
    let lines: Vec<&str> = blocks
        .flat_map(|block| block.lines().take_while(|line| *line != "```"))
        .collect();
    assert!(lines.len() > 10, "{lines:?}");

    for line in lines {
        let mut line = line.strip_prefix("whizbang ").unwrap().to_owned();
        for (placeholder, value) in &placeholders {
            line = line.replace(placeholder, value);
        }

        let output = run(&line);
        assert!(!output.stdout.is_empty(), "{output:?}");
        assert!(!output.stderr.contains("GRANT"), "{output:?}");
    }

    // The sample proposal expects what the demo has.
    let (_, proposal) = skill.split_once("Command:  whizbang ").unwrap();
    let proposal = shell_words(proposal.lines().next().unwrap());
    let preview = demo.command(&["--profile", "demo"]).args(proposal);
    preview.args(["--dry-run"]).run().expect_status(0);
}
