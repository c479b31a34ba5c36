//! Someone who only follows the first suggestions on a small terminal, as the README says, can
//! clear the demo's incident.

use whizbang::testing::SuggestedCommand;

use super::{Demo, query_count};
use crate::support::command::Output;
use crate::support::redact::is_short_id;

const ROWS: u16 = 24;
const COLUMNS: u16 = 80;

struct Player {
    demo: Demo,
    /// Every command so far with its output, for the message of a failure.
    transcript: String,
}

impl Player {
    /// Types a command, agrees to its questions, and checks that it was not rejected.
    fn run(&mut self, line: &str) -> Output {
        let words: Vec<&str> = line.split(' ').collect();
        let program = self
            .demo
            .command(&words)
            .env("WHIZBANG_PROFILE", "demo")
            .env("NO_COLOR", "1");
        let mut terminal = program.spawn_on_terminal_with_size(ROWS, COLUMNS);

        while let Some(question) = terminal.wait_for_last_line(|line| answer_to(line).is_some()) {
            terminal.send_line(answer_to(&question).unwrap());
            terminal.wait_for_last_line(|line| line != question);
        }

        let output = terminal.finish();
        self.transcript += &format!("$ whizbang {line}\n{}\n", output.stdout);
        let left_some_out = line.starts_with("replay") && output.status == 3;
        assert!(output.status == 0 || left_some_out, "{}", self.transcript);
        output
    }

    /// Runs a read-only command, and checks that its answer stays in view and names its subject.
    fn look(&mut self, line: &str) -> Output {
        let output = self.run(line);
        let fits = output.stdout.lines().count() < usize::from(ROWS);
        // A report is a document for a ticket, and a payload is as long as it is.
        let is_document = line.starts_with("message report") || line.ends_with("--payload");
        assert!(fits || is_document, "{}", self.transcript);

        if output.stdout.contains("7 can be repaired") {
            output.assert_stdout_contains("may be active");
        }
        for id in line.split(' ').filter(|word| is_short_id(word)) {
            assert!(output.stdout.contains(id), "{}", self.transcript);
        }
        output
    }

    /// Takes the command beside the first problem, follows the first suggestions until one is a
    /// change, and repeats that until no problem is left.
    fn play(&mut self) {
        const MAX_SUGGESTIONS: usize = 30;

        let mut followed_count = 0;
        while let Some(problem) = self.look("overview").stdout.split(['●', '▲']).nth(1) {
            let (_, command) = problem.split_once("  whizbang ").expect(&self.transcript);
            let mut line = command.lines().next().unwrap().trim().to_owned();
            loop {
                followed_count += 1;
                assert!(followed_count <= MAX_SUGGESTIONS, "{}", self.transcript);
                if is_change(&line) {
                    self.run(&line);
                    break;
                }
                let screen = self.look(&line);
                line = (*screen.next_steps().first().expect(&self.transcript)).to_owned();
            }
        }
    }
}

fn is_change(line: &str) -> bool {
    line == "demo work" || SuggestedCommand::new(line).outline().unwrap().is_change()
}

fn answer_to(line: &str) -> Option<&'static str> {
    if line == "Reason:" {
        Some("the screen suggested it")
    } else if line.ends_with("[y/N]") {
        Some("y")
    } else {
        // The guide advises this answer to someone who doesn't know the receivers.
        line.ends_with("? explains]").then_some("o")
    }
}

#[suite::test(full)]
async fn the_suggestions_end_the_incident() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let mut player = Player {
        demo,
        transcript: String::new(),
    };

    player.play();

    let db = &mut player.demo.connect().await;
    let count_sql = |condition: &str| {
        format!("SELECT count(DISTINCT source_id) FROM wh_dead_letters WHERE {condition}")
    };
    let have_run = query_count(db, &count_sql("recovery_status = 3")).await;
    let on_hold = query_count(
        db,
        &count_sql("recovery_status = 2 AND operator_actor IS NOT NULL"),
    )
    .await;
    assert!(
        have_run > 150 && on_hold < 230,
        "{have_run} have run, and {on_hold} are on hold"
    );

    let took_risk = "SELECT count(*) FROM whizbang_operator.operations
                     WHERE parameters -> 'overrides' ? '--allow-unknown-order' AND matched > 1";
    assert_eq!(query_count(db, took_risk).await, 0);

    let acknowledged_sql =
        "SELECT count(*) FROM whizbang_operator.operations WHERE action = 'acknowledge'";
    assert_eq!(query_count(db, acknowledged_sql).await, 1);
    let unrefunded_sql = "SELECT count(*) FROM checkouts WHERE state = 'COMPENSATION_FAILED'";
    assert_eq!(query_count(db, unrefunded_sql).await, 0);

    assert!(!player.transcript.contains("--max-incarnations 3\n"));

    // No order is cancelled that one of its messages could have finished.
    let cut_short = "SELECT count(*) FROM whizbang_operator.repairs, wh_dead_letters
                     WHERE source_id = ANY (message_ids) AND message_type NOT LIKE '%RefundPayment%'";
    assert_eq!(query_count(db, cut_short).await, 0);

    // Nothing offers to undo the replay that has run.
    player.run("demo work");
    let replays = player
        .demo
        .run_on_profile(&["audit", "list", "--action", "replay", "-o", "ids"])
        .stdout;
    let screen = player.run(&format!("audit show {}", replays.lines().last().unwrap()));
    assert!(!screen.stdout.contains("whizbang undo"), "{screen:?}");
}

#[suite::test(full)]
fn one_row_of_the_audit_log_stands_for_all_repairs_of_a_run() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let mut player = Player {
        demo,
        transcript: String::new(),
    };
    player.run("reconcile checkout --apply --max-repairs 20");

    let log = player.demo.run_on_profile(&["audit", "list"]).stdout;
    assert_eq!(log.matches("repaired 7 checkout sagas").count(), 1, "{log}");
}
