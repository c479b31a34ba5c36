//! What keys may and may not do.

use std::time::Duration;

use super::incident::{GROUPS, groups, id, problems, stuck_head};
use super::{ESC, Tester, refused, works};
use crate::base::instant::Instant;
use crate::domain::advice::Hazard;
use crate::domain::change::{ChangeAction, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::domain::judgement::ErrorCause;
use crate::domain::operation::OperationState;
use crate::error::ExitStatus;
use crate::output::terminal::{ConsentForm, ConsentOption, FormAnswers};
use crate::store::operator::activity::OpenOperation;
use crate::triage::screen::board::{BoardEffect, JobEvent};
use crate::triage::screen::model::access::ChangeAccess;
use crate::triage::screen::model::action::ActionKey;
use crate::triage::screen::model::change::{ChangeRecord, RecordStatus};
use crate::triage::screen::model::facts::{KeyPreview, SelectionFacts};
use crate::triage::screen::model::item::{Item, ListSource};
use crate::triage::screen::model::job::JobId;
use crate::triage::screen::model::problem::{ProblemFigure, ProblemId, add_operations};
use crate::triage::screen::read::{ReadResult, ReadTask};

/// The record of an operation on two items.
fn record(operation: u128, state: OperationState, done: u64) -> ChangeRecord {
    ChangeRecord {
        operation: id(operation),
        action: ChangeAction::Promote.into(),
        undo_refusal: (state.is_open() || done == 0).then(|| "It can't be undone.".to_owned()),
        state,
        tally: ItemTally {
            done,
            pending: 2 - done,
            ..ItemTally::default()
        },
        undoes: None,
        outcomes: None,
    }
}

impl Tester {
    /// Starts a change with `keys`, and confirms it with a reason.
    fn confirm(&mut self, keys: &str, reason: &str) -> JobId {
        let (job, _) = self.start(keys);
        self.ask_for_reason(job);
        let effects = self.press(&format!("{reason}\r"));
        assert!(
            matches!(effects[..], [BoardEffect::Answer(..)]),
            "{effects:?}"
        );
        job
    }

    fn finish(&mut self, job: JobId, operation: u128, undo_refusal: Option<&str>) {
        let conclusion = Conclusion {
            operation_id: Some(id(operation)),
            ..ExitStatus::Ok.into()
        };
        assert_eq!(
            self.job(job, JobEvent::Finished(conclusion)),
            Some(BoardEffect::Refresh)
        );

        let record = ChangeRecord {
            undo_refusal: undo_refusal.map(str::to_owned),
            ..record(operation, OperationState::Settled, 2)
        };
        self.read_record(job, record);
    }

    #[track_caller]
    fn read_record(&mut self, job: JobId, record: ChangeRecord) {
        assert!(matches!(self.board.next_read(), Some(ReadTask::Change(..))));
        self.read(ReadResult::Change(
            job,
            Some(RecordStatus::Read(Box::new(record))),
        ));
    }

    /// Starts a change that ends without a result, and selects it.
    fn leave_unfinished(&mut self, status: ExitStatus) -> JobId {
        let job = self.confirm("d", "reason");
        self.job(job, JobEvent::ChangeBegun(id(0x901)));
        self.job(job, JobEvent::Finished(status.into()));
        self.press("G");
        job
    }

    /// The reason that Enter alone would record for the change that `keys` start.
    fn suggested_reason(&mut self, keys: &str) -> Option<String> {
        let (job, _) = self.start(keys);
        self.ask_for_reason(job);
        let reason = match self.press("\r").pop() {
            Some(BoardEffect::Answer(_, answers)) => Some(answers.reason),
            _ => None,
        };

        self.job(job, JobEvent::Finished(ExitStatus::Declined.into()));
        if self.board.dialog.is_some() {
            self.press(ESC);
        }
        reason
    }
}

#[test]
fn a_key_builds_the_command_for_exactly_the_selection() {
    let command = |keys: &str| Tester::with_incident().start(keys).1;
    let cutoff = "--older-than 2027-01-15T08:00:00.000000Z";
    let [first, second, _] = &groups()
        .iter()
        .map(|group| group.id().unwrap())
        .collect::<Vec<_>>()[..]
    else {
        panic!("there are three groups");
    };

    assert_eq!(command("ljd"), format!("promote {} --table outbox", id(2)));
    assert_eq!(
        command("p"),
        format!("park {} {} --table outbox", id(1), id(2))
    );
    assert_eq!(command("a"), "check --ack blocked-streams --until +4h");
    assert_eq!(
        command("jx"),
        format!("dlq give-up --status needs-decision {cutoff} --expect 6")
    );
    assert_eq!(
        command("jl j jr"),
        format!(
            "replay --status needs-decision --group {first} --group {second} {cutoff} --max-items 5"
        )
    );
    assert_eq!(
        command("/capturepayment\rp"),
        format!("dlq hold --status needs-decision --group {second} {cutoff} --expect 2"),
        "the filter finds a group by its members, and a key leaves out what it hides"
    );
}

#[test]
fn a_filter_that_matches_part_of_a_group_leaves_out_the_rest() {
    for keys in ["/StockAllocated\rx", "/abcd0209\rlx"] {
        let mut tester = Tester::with_incident();
        assert_eq!(tester.start(keys).1, format!("dlq give-up {}", id(0x209)));

        tester.press(ESC);
        tester.assert_shows("1 of its 3 dead letters");
    }
}

#[test]
fn a_result_is_summed_up_with_what_was_not_done() {
    let mut tester = Tester::with_incident();
    let job = tester.confirm("jx", "reason");
    let output =
        "✓ Gave up 5 dead\n  letters.\n▲ Skipped 1 dead letter.\n  It is on hold.\n\nMore.\n";
    tester.job(job, JobEvent::Output(output.to_owned()));
    tester.finish(job, 0x901, None);

    assert_eq!(
        tester.notice(),
        "Gave up 5 dead letters. Skipped 1 dead letter."
    );
}

#[test]
fn a_plan_that_waits_for_approval_is_followed_to_its_end() {
    for (end, done, keys, words) in [
        (OperationState::Settled, 2, "u", "has been applied."),
        (
            OperationState::Cancelled,
            1,
            "u",
            "cancelled with 1 of 2 done",
        ),
        (OperationState::Failed, 0, "", "has failed"),
    ] {
        let mut tester = Tester::with_incident();
        let job = tester.leave_unfinished(ExitStatus::Declined);
        let mut advance_to = |state, done| {
            tester.read_record(job, record(0x901, state, done));
            tester.board.apply_problems(problems());
            tester.offered_keys()
        };

        assert_eq!(advance_to(OperationState::AwaitingApproval, 0), "");
        assert_eq!(advance_to(OperationState::Planned, 0), "r");
        assert_eq!(advance_to(end, done), keys);
        tester.assert_shows(words);
    }
}

#[test]
fn a_stopped_change_says_how_far_it_got_even_if_the_first_read_fails() {
    let mut tester = Tester::with_incident();
    let job = tester.leave_unfinished(ExitStatus::Interrupted);
    tester.read(ReadResult::Change(job, None));
    tester.wait(Duration::from_secs(60));
    tester.board.apply_problems(problems());

    tester.read_record(job, record(0x901, OperationState::Running, 1));
    tester.assert_shows("unfinished, with 1 of 2 done");
    assert_eq!(
        tester.start("r").1,
        format!("operation resume {}", id(0x901))
    );
}

#[test]
fn a_command_is_a_change_only_once_it_has_consent() {
    let mut tester = Tester::with_incident();
    let (job, _) = tester.start(":operation reject 1\r");
    tester.ask_for_reason(job);
    assert_eq!(tester.press("..\r"), [], "that is a placeholder");
    tester.press(ESC);
    tester.job(job, JobEvent::Finished(ExitStatus::Declined.into()));
    assert!(tester.board.your_changes().is_empty());

    let (job, _) = tester.start(":reconcile checkout --apply -o json --reason r\r");
    tester.job(job, JobEvent::ChangeBegun(id(0x901)));
    assert_eq!(tester.board.your_changes().len(), 1);
}

#[test]
fn a_command_for_another_database_gets_no_dialog_of_this_one() {
    let mut tester = Tester::with_incident();
    assert_eq!(tester.start(":dlq list --profile live\r").1, "dlq list");

    for line in [
        "dlq hold 1 --profile other",
        "--schema=billing dlq list",
        "overview --fleet all",
    ] {
        let effects = Tester::with_incident().press(&format!(":\u{15}{line}\r"));
        assert!(
            matches!(effects[..], [BoardEffect::RunInForeground(..)]),
            "{line}"
        );
    }
}

#[test]
fn an_item_is_listed_and_counted_under_one_problem() {
    let mut tester = Tester::with_incident();
    assert_eq!(tester.board.problems[2].figure, ProblemFigure::Count(1));
    tester.press("G");
    let explanation = &tester.board.problems[2].problem.explanation;
    assert_eq!(
        explanation.last().unwrap(),
        "1 more is listed under \"Stuck streams\"."
    );
    assert_eq!(
        tester.start("d").1,
        format!("promote {} --table outbox", id(3))
    );

    tester.list(ListSource::StuckStreams, [1, 2, 3].map(stuck_head));
    assert_eq!(
        tester.board.problems.len(),
        2,
        "no item is left for the third problem"
    );
}

#[test]
fn an_override_is_never_chosen_for_the_operator() {
    let mut tester = Tester::with_incident();
    let (job, _) = tester.start("jr");
    let form = ConsentForm {
        asks_reason: true,
        options: vec![ConsentOption {
            label: "all 6".to_owned(),
            takes_risk: true,
            overrides: vec!["--allow-unknown-order"],
        }],
        ..ConsentForm::default()
    };
    tester.job(job, JobEvent::Question(form));

    assert_eq!(tester.press("↓ it is back\r\r"), []);
    let answers = FormAnswers {
        reason: "it is back".to_owned(),
        option: Some(0),
    };
    tester.press("→");
    tester.assert_shows("--allow-unknown-order");
    assert_eq!(tester.press("\r"), [BoardEffect::Answer(job, answers)]);
}

#[test]
fn only_a_person_confirms() {
    let mut tester = Tester::with_incident();
    tester.board.settings.incident_reason = Some("INC-1".to_owned());
    let (job, _) = tester.start("d");
    assert_eq!(tester.press("y\r"), [], "before the question");

    tester.ask_for_reason(job);
    assert_eq!(
        tester.send("\r", false),
        [],
        "before anyone could have read it"
    );
    tester.wait(Duration::from_secs(1));
    assert_eq!(tester.send("pasted\r", true), []);
    assert_eq!(tester.paste(" twice\r\n"), None);

    let answers = FormAnswers {
        reason: "pasted twice".to_owned(),
        option: None,
    };
    assert_eq!(tester.press("\r"), [BoardEffect::Answer(job, answers)]);
}

#[test]
fn enter_shows_the_end_of_a_long_preview_before_it_confirms() {
    let mut tester = Tester::with_incident();
    let (job, _) = tester.start("d");
    let preview = format!("{}warning: the last line\n", "a line\n".repeat(20));
    tester.job(job, JobEvent::Output(preview));
    tester.ask_for_reason(job);

    tester.press("reason");
    tester.assert_shows("Enter read on");
    assert_eq!(tester.press("\r"), []);

    tester.assert_shows("warning: the last line");
    tester.assert_shows("Enter confirm");
    assert!(matches!(tester.press("\r")[..], [BoardEffect::Answer(..)]));
}

#[test]
fn the_advice_is_never_a_replay_that_would_be_refused() {
    let mut tester = Tester::with_incident();
    tester.press("jl");
    tester.preview_key(
        ErrorCause::Transient,
        &[works(ActionKey::Run, "All can be.")],
    );
    tester.assert_shows("Advice");

    let closed = KeyPreview::SagaIsClosed("Its saga has ended.".to_owned());
    tester.read_facts(SelectionFacts {
        causes: vec![(ErrorCause::Transient, 1)],
        previews: [(ActionKey::Run, closed)].into(),
        hazard: Some(Hazard::SagaClosed),
        ..SelectionFacts::default()
    });
    tester.assert_shows("Check the saga first.");
    assert_eq!(tester.press("r"), []);
    assert_eq!(tester.notice(), "Its saga has ended.");
}

#[test]
fn production_needs_its_name_typed() {
    let mut tester = Tester::with_incident();
    let (job, _) = tester.start("d");
    let form = ConsentForm {
        database_to_type: Some("shop".to_owned()),
        ..ConsentForm::default()
    };
    tester.job(job, JobEvent::Question(form));

    tester.paste("shop");
    assert_eq!(tester.press("\rsho\r"), []);
    assert!(matches!(tester.press("p\r")[..], [BoardEffect::Answer(..)]));
}

#[test]
fn pasted_text_is_not_taken_for_keys() {
    let mut tester = Tester::with_incident();
    assert_eq!(tester.paste("d\rquit"), None);
    assert_eq!(tester.send("a dead xq\r:replay 1 --yes\r", true), []);
    assert!(tester.board.jobs.is_empty() && tester.board.cursor.marks.is_empty());

    assert_eq!(
        Tester::with_incident().press("\u{4}"),
        [],
        "Ctrl-D is not `d`"
    );
}

#[test]
fn a_refresh_never_changes_what_a_key_acts_on() {
    let mut tester = Tester::with_incident();
    tester.press("lj");
    tester.list(ListSource::StuckStreams, [7, 8, 2, 1].map(stuck_head));
    let [BoardEffect::Start(job, args)] = &tester.send("d", false)[..] else {
        panic!("{}", tester.notice());
    };
    assert_eq!(args[1], id(2).to_string());
    assert_eq!(tester.press(ESC), [BoardEffect::Stop(*job)]);

    // The selection moves on, but a key that was already on its way does nothing.
    tester.list(ListSource::StuckStreams, [7, 8, 1].map(stuck_head));
    assert_eq!(tester.send("d", false), []);
    assert_eq!(
        tester.start("d").1,
        format!("promote {} --table outbox", id(1))
    );
}

#[test]
fn a_question_whose_dialog_was_closed_is_declined() {
    let mut tester = Tester::with_incident();
    let (job, _) = tester.start("d");
    tester.press(ESC);

    let question = JobEvent::Question(ConsentForm::default());
    assert_eq!(tester.job(job, question), Some(BoardEffect::Stop(job)));
    assert!(tester.board.dialog.is_none());
}

#[test]
fn undo_never_skips_to_an_earlier_change() {
    let mut tester = Tester::with_incident();
    let promote = tester.confirm("ld", "first");
    tester.finish(promote, 0x901, None);
    let acknowledge = tester.confirm("a", "second");
    tester.finish(
        acknowledge,
        0x902,
        Some("An acknowledgement can't be undone."),
    );

    for keys in ["u", "hGlu"] {
        assert_eq!(tester.press(keys), []);
        assert_eq!(tester.notice(), "An acknowledgement can't be undone.");
    }
    assert_eq!(tester.offered_keys(), "");
    assert_eq!(tester.start("ju").1, format!("undo {}", id(0x901)));
}

#[test]
fn only_keys_that_will_work_are_offered() {
    let mut tester = Tester::with_incident();
    tester.press("l");
    assert_eq!(tester.offered_keys(), "m", "nothing is known yet");

    let previews = [
        works(ActionKey::Pause, "It is parked."),
        works(ActionKey::Promote, "It is moved."),
        refused(ActionKey::Run, "It has no attempts left."),
    ];
    tester.preview_key(ErrorCause::Transient, &previews);
    assert_eq!(tester.offered_keys(), "dpm");
    assert_eq!(tester.press("r"), []);
    assert_eq!(tester.notice(), "It has no attempts left.");

    for key in ["x", "c", "A", "u", "w"] {
        assert_eq!(tester.press(key), []);
        assert_ne!(tester.notice(), "", "{key} says why it does nothing");
    }

    tester.board.access.changes = ChangeAccess::Denied("This role can't.".to_owned());
    assert_eq!(tester.offered_keys(), "m");
}

#[test]
fn the_last_reason_is_offered_only_for_the_same_key_on_similar_items() {
    let mut tester = Tester::with_incident();
    let job = tester.confirm("ld", "finance cancelled it");
    tester.finish(job, 0x901, None);

    assert_eq!(tester.suggested_reason("p"), None);
    assert_eq!(
        tester.suggested_reason("d").unwrap(),
        "finance cancelled it"
    );
    assert_eq!(tester.suggested_reason("jd"), None);
    assert_eq!(tester.suggested_reason("hjjd"), None);
}

#[test]
fn esc_after_a_refusal_keeps_the_selection() {
    let mut tester = Tester::with_incident();
    tester.press("lc");
    assert_eq!(tester.notice(), "`c` only works on sagas.");
    let selected = tester.board.selection().unwrap().key();

    tester.press(ESC);

    assert_eq!(tester.notice(), "");
    assert_eq!(tester.board.selection().unwrap().key(), selected);
}

#[test]
fn a_read_only_screen_runs_nothing_that_writes_or_opens_another_screen() {
    for keys in [
        "d",
        "a",
        ":watch\r",
        ":watch --read-only\r",
        ":dlq export --to file --force\r",
        ":replay 1 --dry-run\r",
        ":invariant check\r",
        ":runbook file\r",
    ] {
        let mut tester = Tester::with_incident();
        tester.board.settings.is_read_only = true;
        assert_eq!(tester.press(keys), [], "{keys}");
        assert_eq!(tester.notice(), "This screen is read-only.", "{keys}");
    }

    let mut tester = Tester::with_incident();
    tester.board.settings.is_read_only = true;
    assert_eq!(tester.start(":whizbang dlq list\r").1, "dlq list");
}

#[test]
fn the_command_prompt_continues_the_selections_command_or_replaces_it() {
    let command = |keys: &str| Tester::with_incident().start(keys).1;
    assert_eq!(
        command("l:--reset-attempts\r"),
        format!("retry {} --table outbox --reset-attempts", id(1))
    );
    assert_eq!(command("l:find 'SO 1'\r"), "find SO 1");
    assert_eq!(
        command("/SO-1\r\r"),
        "find SO-1",
        "without a match, Enter searches"
    );

    let effects = Tester::with_incident().press(":dlq edit 1\r");
    assert!(matches!(effects[..], [BoardEffect::RunInForeground(..)]));
}

#[test]
fn quitting_asks_first_while_a_change_runs() {
    let mut tester = Tester::with_incident();
    let job = tester.confirm("d", "reason");
    tester.job(job, JobEvent::Progress(Some("promote: 1 of 2".to_owned())));
    tester.assert_shows("Promote: 1 of 2");
    assert_eq!(tester.press("d"), [], "it isn't started twice");

    assert_eq!(tester.press("qq\r"), []);
    assert_eq!(tester.press("n\r\u{3}"), []);
    assert_eq!(tester.press("y\r"), [BoardEffect::Interrupt]);

    tester.finish(job, 0x901, None);
    assert_eq!(tester.press("q"), [BoardEffect::Quit]);
}

#[test]
fn a_busy_service_causes_no_reads_of_lists_that_are_not_shown() {
    let mut tester = Tester::with_incident();
    tester.preview_key(ErrorCause::Unknown, &[]);
    assert!(tester.board.next_read().is_none());

    let mut busier = problems();
    busier[1].figure = ProblemFigure::Count(7);
    tester.board.apply_problems(busier);
    assert!(tester.board.next_read().is_none());

    tester.press("j");
    assert!(matches!(
        tester.board.next_read(),
        Some(ReadTask::List(GROUPS))
    ));
    tester.list(GROUPS, groups());
    assert!(
        tester.board.next_read().is_none(),
        "the selection has not rested yet"
    );
    tester.wait(Duration::from_secs(1));
    assert!(matches!(tester.board.next_read(), Some(ReadTask::Facts(_))));
}

#[test]
fn a_running_change_is_stopped_from_the_selection_that_it_began_on() {
    let mut tester = Tester::with_incident();
    let job = tester.confirm("↓r", "INC-1");
    tester.assert_shows("x stop");

    tester.press("x");
    assert_eq!(tester.press("why\r"), [], "only a whole answer counts");
    assert_eq!(tester.send("y\r", true), [], "a pasted answer doesn't");
    assert_eq!(tester.press("yes"), []);
    tester.assert_shows("Type yes or no: yes");
    assert_eq!(tester.press("\r"), [BoardEffect::Stop(job)]);
}

#[test]
fn a_filter_says_if_it_has_not_searched_a_whole_group() {
    let mut tester = Tester::with_incident();
    let mut groups = groups();
    let Item::Group(large) = &mut groups[0] else {
        panic!("the first item is not a group");
    };
    large.group.count = 3_000;
    tester.list(GROUPS, groups);

    tester.press("/PaymentConfirmed\r");
    tester.assert_shows("2997 older dead letters were not searched");
}

#[test]
fn marking_a_mixed_list_says_that_some_items_were_left_out() {
    let mut tester = Tester::with_incident();
    let mixed = [stuck_head(1), groups().remove(0)];
    tester.list(ListSource::StuckStreams, mixed);

    tester.press(" ");
    assert_eq!(tester.board.cursor.marks.len(), 1);
    assert!(
        tester
            .notice()
            .starts_with("Only the items of the first kind")
    );
}

#[test]
fn a_repair_without_a_confirmed_result_needs_attention() {
    let running = |action: ChangeAction| OpenOperation {
        operation_id: id(0x901),
        action: action.into(),
        state: OperationState::Running,
        actor: "ada".to_owned(),
        started_at: Instant::from_unix_micros(0),
        matched: 1,
        done: 0,
        skipped: 0,
        failed: 0,
        pending: 1,
    };
    let mut problems = Vec::new();
    add_operations(
        &mut problems,
        &[
            running(ChangeAction::Compensate),
            running(ChangeAction::Replay),
        ],
    );

    let standings = problems
        .iter()
        .map(|problem| (problem.id, problem.standing.needs_attention()));
    assert_eq!(
        Vec::from_iter(standings),
        [
            (ProblemId::UnconfirmedRepairs, true),
            (ProblemId::OpenOperations, false)
        ]
    );
}

#[test]
fn a_long_command_is_shortened_in_the_middle_so_that_its_flags_show() {
    let mut tester = Tester::with_incident();
    let words = "0123456789 ".repeat(30);
    let (job, _) = tester.start(&format!(":replay {words}--allow-out-of-order\r"));
    tester.ask_for_reason(job);
    tester.assert_shows("0123456789 --allow-out-of-order");
}
