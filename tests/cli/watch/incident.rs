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

    /// Runs the demo's worker, which takes over the terminal.
    #[track_caller]
    fn run_worker(&mut self) {
        self.select_problem("Queue delay");
        self.use_offer("r run the worker");
        self.expect_screen("Press Enter to return");
        self.wait_for_raw_mode();
        self.press("\r", "q quit");
        self.expect_number("Queue delay", None);
    }
}

#[suite::test(full)]
fn invariants_that_were_never_checked_are_checked_with_a_key() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let mut screen = TriageScreen::open(demo.command(&["--profile", "demo"]));
    screen.expect_number("Invariants", Some(4));

    screen.select_problem("Invariants");
    screen.use_offer("r check now");
    screen.expect_screen("Esc close");
    screen.press("\r", "q quit");
    screen.expect_number("Invariants", None);
}

#[suite::test(full)]
fn the_demo_can_be_cleared_with_the_keys_that_are_offered() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let mut screen = TriageScreen::open(demo.command(&["--profile", "demo"]));
    screen.expect_number("Stuck sagas", Some(10));

    // The colleague's park is left out at first, and then shown with its note.
    screen.select_problem("Stuck streams");
    screen.use_offer("d promote 1");
    screen.confirm("it has been paid");
    screen.expect_number("Stuck streams", Some(1));
    screen.select_problem("Stuck streams");
    screen.use_offer("d promote");
    screen.expect_screen("finance has");
    screen.include_stop();
    screen.confirm("finance has decided");
    screen.expect_number("Stuck streams", None);

    screen.select_problem("Dead letters");
    screen.press("/transient\r", "r replay 3");
    screen.use_offer("r replay 3");
    screen.expect_screen("Enter ");
    screen.press(&"\u{1b}[6~".repeat(2), "Enter confirm");
    screen.press("\u{1b}[C", "(•) all 3");
    screen.confirm("the broker has recovered");
    screen.press("/\r", "Stuck sagas");

    screen.run_worker();
    screen.expect_number("Failing messages", None);
    screen.expect_number("Stuck library sagas", None);
    screen.decide("Dead letters", "p hold", None);

    screen.select_problem("Stuck sagas");
    screen.press("l", "to see which steps took effect");
    screen.press(":", "saga co");
    screen.press("\u{3}", "q quit");
    screen.select_problem("Stuck sagas");
    screen.press("/nothing is queued\r", "c repair 5");
    screen.use_offer("c repair 5");
    screen.confirm_repair("they have no messages left");
    screen.press("/\r", "Findings");

    // The others wait for messages on hold, so they are postponed.
    screen.expect_number("Stuck sagas", None);

    // The first four findings are those of the postponed sagas.
    for (last, left) in [("6 of 6", Some(5)), ("5 of 5", None)] {
        screen.select_problem("Findings");
        screen.press("l", "││>");
        screen.press("G", last);
        screen.use_offer("c repair");
        screen.confirm_repair(&format!("{left:?} left"));
        screen.expect_number("Findings", left);
    }

    // Their refunds are on hold, and the customers are still waiting.
    screen.expect_number("Failed compensations", Some(2));
    screen
        .quit()
        .assert_stdout_contains("dead letters are on hold");
}
