//! The demo's incident, from start to finish.

use crate::demo::Demo;
use crate::support::triage::TriageScreen;

impl TriageScreen {
    /// Uses an offer on a whole problem, and waits for the problem's number to go down.
    #[track_caller]
    fn decide(&mut self, problem: &str, offer: &str, left: Option<u64>) {
        self.select_problem(problem);
        self.use_offer(offer);
        self.confirm(offer);
        self.expect_number(problem, left);
    }

    #[track_caller]
    fn acknowledge(&mut self, problem: &str) {
        self.select_problem(problem);
        self.use_offer("a acknowledge");
        self.confirm(problem);
        self.expect_screen(&format!("Acknowledged \"{problem}\""));
        self.expect_screen(&format!("• {problem}"));
    }
}

#[test]
#[ignore = "full suite"]
fn the_demo_can_be_cleared_with_the_keys_that_are_offered() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let mut screen = TriageScreen::open_with_size(demo.command(&["--profile", "demo"]), 30, 80);
    screen.expect_number("Stuck sagas", Some(10));

    // A colleague's note is the rarest of the warnings, and the most important.
    screen.select_problem("Stuck streams");
    screen.use_offer("d promote 2");
    screen.expect_screen("finance decides");
    screen.confirm("finance has decided");
    screen.expect_number("Stuck streams", None);

    screen.decide("Failing messages", "d promote 12", None);

    screen.select_problem("Dead letters");
    screen.press("/throttled\r", "r replay 3");
    screen.use_offer("r replay 3");
    screen.expect_screen("Enter confirm");
    screen.press("\u{1b}[C", "(•) all 3");
    screen.confirm("the broker has recovered");
    screen.press("/\r", "Stuck sagas");
    screen.expect_number("Dead letters", Some(327));
    screen.decide("Dead letters", "p hold 327", None);

    screen.select_problem("Stuck sagas");
    screen.press("l", "to see which steps took effect");
    screen.press(":", "saga complete");
    screen.press("\u{3}", "q quit");
    screen.press("h", "c repair 10");
    screen.decide("Stuck sagas", "c repair 10", None);
    for left in [Some(1), None] {
        screen.select_problem("Failed compensations");
        screen.press("l", "││>");
        screen.use_offer("c compensate");
        screen.confirm(&format!("{left:?} left"));
        screen.expect_number("Failed compensations", left);
    }

    screen.select_problem("Unchecked invariants");
    screen.use_offer("r check now");
    screen.expect_screen("Esc close");
    screen.press("\r", "q quit");
    screen.expect_number("Unchecked invariants", None);

    for problem in ["Invariant findings", "Stuck library sagas", "Queue delay"] {
        screen.acknowledge(problem);
    }
    screen.expect_screen("Nothing needs attention");
    screen
        .quit()
        .assert_stdout_contains("dead letters are on hold");
}
