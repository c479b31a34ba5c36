//! Tests of the keys and the frames, on a board that needs no database.

use std::time::Duration;

use clap::Parser;
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use serde_json::{Value, json};
use uuid::Uuid;

use super::board::{Board, BoardFigures, KeyAction, TrendPoint};
use super::frame;
use super::listing::{Listing, transient_row};
use super::row::{KeyTarget, ListBand, LoadedDetails, RowDetails, Section, TriageRow};
use crate::base::instant::Instant;
use crate::cli::args::Cli;

/// The flag that limits a group to the dead letters that existed at [`now`].
const CUTOFF_FLAG: &str = "--older-than 2000-01-01T00:00:00.000000Z";

fn now() -> Instant {
    Instant::from_pg_micros(0)
}

fn id(number: u128) -> Uuid {
    Uuid::from_u128(number)
}

fn rows(listing: &Listing, data: Value) -> Vec<TriageRow> {
    listing.parse_rows(&json!({"data": data}), now())
}

fn heading(check: &'static str, text: &str) -> Section {
    let heading = TriageRow {
        id: check.to_owned(),
        text: text.to_owned(),
        ..TriageRow::default()
    };

    Section {
        check: Some(check),
        listing: Listing::for_check(check),
        ..Section::new(ListBand::Attention, heading)
    }
}

fn headings() -> Vec<Section> {
    let operation = TriageRow {
        id: "plan".to_owned(),
        text: "replay by maria: awaiting approval".to_owned(),
        target: KeyTarget::Operation {
            id: id(9),
            state: "awaiting-approval".to_owned(),
        },
        ..TriageRow::default()
    };

    vec![
        heading("blocked-streams", "2 streams are stuck"),
        heading("dead-letters", "9 dead letters need a decision"),
        heading("stuck-sagas", "1 saga is stuck"),
        Section::new(ListBand::InProgress, operation),
    ]
}

fn stream_rows(numbers: &[u128]) -> Vec<TriageRow> {
    let stream = |number: &u128| {
        json!({
            "message_id": id(*number),
            "table": "outbox",
            "message_type": format!("Shop.Order{number}, Shop"),
            "cause": "parked",
            "followers": 5,
            "since": "1999-12-31T23:04:00Z",
        })
    };

    rows(
        &Listing::Streams { stuck: true },
        numbers.iter().map(stream).collect(),
    )
}

/// Builds a board with these ten lines: the streams heading and two streams; the dead letters
/// heading, the transient row and two error groups; the sagas heading and a saga; an operation.
fn board() -> Board {
    let figures = BoardFigures {
        now: now(),
        instances: "2 live instances".to_owned(),
        table: vec!["        waiting".to_owned(), "outbox     2098".to_owned()],
        is_complete: true,
        trend: [(4000, None), (3000, Some(12)), (1000, Some(0))]
            .map(|(backlog, dead_letters_per_minute)| TrendPoint {
                backlog,
                dead_letters_per_minute,
            })
            .into(),
    };
    let mut board = Board::new("orders on shop".to_owned(), figures);
    board.home.collapsed_row_count = 3;
    board.home.update_sections(headings());

    let groups = json!([
        {
            "signature": "00000000000000aa",
            "count": 5,
            "error": "System.TimeoutException: \u{1b}[2J",
            "new": true,
        },
        {
            "signature": null,
            "count": 4,
            "verdict": "quarantine",
            "last_seen": "1999-12-31T23:47:00Z",
        },
    ]);
    let transient = transient_row(&json!({"summary": {"total": 6}}), now()).into_iter();
    let sagas = json!([{
        "saga": "check out",
        "saga_id": "-7",
        "state": "PAYING",
        "amount": "9.50",
        "currency": "EUR",
    }]);
    let lists = [
        stream_rows(&[1, 2]),
        transient
            .chain(rows(&Listing::ErrorGroups("needs-decision"), groups))
            .collect(),
        rows(&Listing::StuckSagas, sagas),
    ];

    for (section, rows) in board.home.sections.iter_mut().zip(lists) {
        section.update_rows(rows);
        section.is_current = true;
    }

    board.last_reason = "why".to_owned();
    board
}

/// Presses the keys, and returns the command line that the last one runs. `\r` is Enter, `\u{1b}`
/// is Esc, and `\u{15}` is Ctrl-U, which clears the input.
fn press(board: &mut Board, keys: &str) -> Option<String> {
    let code = |key| match key {
        '\r' => KeyCode::Enter,
        '\u{1b}' => KeyCode::Esc,
        key => KeyCode::Char(key),
    };
    let key = |key| match key {
        '\u{15}' => KeyEvent::new(KeyCode::Char('u'), KeyModifiers::CONTROL),
        key => code(key).into(),
    };

    let mut action = KeyAction::Nothing;
    for character in keys.chars() {
        action = board.handle_key(key(character));
    }
    match action {
        KeyAction::Run(args) => Some(args.join(" ")),
        _ => None,
    }
}

#[test]
fn each_key_builds_the_command_for_its_rows() {
    let one = id(1);
    let two = id(2);
    let plan = id(9);
    let status_flag = "--status needs-decision";
    for (keys, command) in [
        ("jd", format!("promote {one} --table outbox")),
        ("jjr", format!("retry {two} --table outbox")),
        ("p", format!("park {one} {two} --table outbox")),
        ("j j gjd", format!("promote {one} {two} --table outbox")),
        ("a", "check --ack blocked-streams --until +4h".to_owned()),
        (
            "jjjjr",
            format!("replay --status undecided --verdict retry {CUTOFF_FLAG} --expect 6"),
        ),
        (
            "jjjjjjx",
            format!("dlq give-up {status_flag} --signature none {CUTOFF_FLAG} --expect 4"),
        ),
        (
            "jjjp",
            format!(
                "dlq hold {status_flag} --signature 00000000000000aa --signature none \
                 {CUTOFF_FLAG} --expect 9"
            ),
        ),
        // A mark on another kind of row replaces the earlier ones.
        (
            "j jjjjj p",
            format!("dlq hold {status_flag} --signature none {CUTOFF_FLAG} --expect 4"),
        ),
        // A filter drops the marks that it hides, and narrows what a heading stands for.
        (
            " /order2\r\u{1b}\u{1b}gjjd",
            format!("promote {two} --table outbox"),
        ),
        (" /order2\rd", format!("promote {two} --table outbox")),
        ("/order2\rd", format!("promote {two} --table outbox")),
        ("Gkkc", "reconcile check out --apply".to_owned()),
        ("GA", format!("operation approve {plan}")),
        (
            "j:--break-at-most-once\r",
            format!("retry {one} --table outbox --break-at-most-once"),
        ),
    ] {
        assert_eq!(
            press(&mut board(), &format!("{keys}\r")),
            Some(format!("{command} --reason=why")),
            "{keys:?}"
        );
    }

    assert_eq!(
        press(&mut board(), "jm"),
        Some(format!("message report {one}"))
    );
    assert_eq!(
        press(&mut board(), "Gx"),
        Some(format!("operation cancel {plan}"))
    );
}

#[test]
fn every_offered_command_parses_and_has_no_override() {
    let mut board = board();
    let allowed = "--table --status --signature --verdict --older-than --expect --saga --apply \
                   --ack --until --reason --";
    for _ in 0..board.home.lines().len() {
        for (key, _) in board.key_targets().offers().collect::<Vec<_>>() {
            let action = match board.handle_key(KeyCode::Char(key).into()) {
                KeyAction::Nothing => board.handle_key(KeyCode::Enter.into()),
                action => action,
            };
            let KeyAction::Run(args) = action else {
                panic!("{key} ran nothing")
            };

            Cli::try_parse_from(["whizbang".to_owned()].iter().chain(&args)).unwrap();
            let mut flags = args
                .iter()
                .filter(|word| word.starts_with("--"))
                .filter_map(|word| word.split('=').next());
            assert!(
                flags.all(|flag| allowed.split(' ').any(|allowed_flag| allowed_flag == flag)),
                "{args:?}"
            );
        }
        press(&mut board, "j");
    }
}

#[test]
fn the_reason_is_asked_for_once_and_offered_again() {
    let mut board = Board {
        last_reason: String::new(),
        ..board()
    };
    assert_eq!(press(&mut board, "jd\r"), None);
    assert!(
        press(&mut board, "INC-1\r")
            .unwrap()
            .ends_with("--reason=INC-1")
    );
    assert!(
        press(&mut board, "p\r")
            .unwrap()
            .ends_with("--reason=INC-1")
    );
    assert_eq!(press(&mut board, "p\u{1b}"), None);
}

#[test]
fn a_refresh_changes_neither_the_selection_nor_a_command_that_waits_for_its_reason() {
    let mut board = board();
    press(&mut board, "jjd");
    board.home.update_sections(
        [heading("instances", "no instance is running")]
            .into_iter()
            .chain(headings())
            .collect(),
    );

    board.home.sections[1].update_rows(stream_rows(&[3, 2, 1]));
    let promote = Some(format!("promote {} --table outbox --reason=why", id(2)));
    assert_eq!(press(&mut board, "\r"), promote);
    assert_eq!(press(&mut board, "d\r"), promote);
    assert!(
        press(&mut board, "jd\r")
            .unwrap()
            .contains(&id(3).to_string()),
        "new rows go last"
    );
}

#[test]
fn a_row_that_is_gone_stays_without_keys_until_the_selection_moves() {
    let mut board = board();
    press(&mut board, "j ");
    board.home.sections[0].update_rows(stream_rows(&[2]));
    assert!(board.home.selected_line().unwrap().row().is_gone);
    assert_eq!(press(&mut board, "d"), None);
    assert!(board.notice.is_some());
    assert!(
        press(&mut board, "jd\r")
            .unwrap()
            .contains(&id(2).to_string())
    );
    assert_eq!(board.home.sections[0].rows.len(), 1);
}

#[test]
fn a_read_only_screen_runs_no_change() {
    for line in [
        "undo",
        "whizbang dlq  hold --all",
        "check --ack poison",
        "runbook a",
        "-q undo",
        "demo stop",
        "'undo'",
    ] {
        let mut board = Board {
            read_only: true,
            ..board()
        };
        assert_eq!(
            press(&mut board, &format!(":\u{15}{line}\r")),
            None,
            "{line}"
        );
        assert!(board.notice.is_some(), "{line}");
    }

    let mut board = Board {
        read_only: true,
        ..board()
    };
    assert_eq!(press(&mut board, "jd"), None);
    assert_eq!(
        press(&mut board, ":\u{15}whizbang dlq list\r"),
        Some("dlq list".to_owned())
    );
}

#[test]
fn undo_takes_the_last_change_that_was_not_undone() {
    let mut board = board();
    assert_eq!(press(&mut board, "u"), None);

    for number in [5, 6] {
        board.append_to_log(
            TriageRow {
                target: KeyTarget::Change(id(number)),
                ..TriageRow::default()
            },
            None,
        );
    }

    assert_eq!(
        press(&mut board, "u\r"),
        Some(format!("undo {} --reason=why", id(6)))
    );

    board.append_to_log(TriageRow::default(), Some(id(6)));
    assert_eq!(
        press(&mut board, "u\r"),
        Some(format!("undo {} --reason=why", id(5)))
    );
}

fn render(board: &mut Board, width: u16, height: u16) -> String {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal
        .draw(|frame| board.hidden_detail_lines = frame::draw(frame, board, Duration::from_secs(2)))
        .unwrap();
    terminal.backend().to_string()
}

#[test]
fn the_frames_are_as_recorded() {
    let mut board = board();
    let mut frames = String::new();
    for keys in ["j", "jjjj ", "p", "\u{1b}?"] {
        press(&mut board, keys);
        let details = board.home.selected_line().unwrap().row().details.clone();
        board.loaded_details = Some(LoadedDetails {
            source: details,
            lines: vec!["The explanation.".to_owned()],
        });
        frames.extend(
            [(80, 24), (120, 40)].map(|(width, height)| render(&mut board, width, height) + "\n"),
        );
    }

    insta::with_settings!({
        snapshot_path => "../../../../tests/snapshots/watch",
        prepend_module_to_snapshot => false,
        omit_expression => true,
    }, {
        insta::assert_snapshot!("frames", frames);
    });
}

#[test]
fn in_the_details_every_movement_key_scrolls_them_and_stops_at_the_end() {
    let mut board = board();
    press(&mut board, "j");
    board.handle_key(KeyCode::Tab.into());

    let selected = board.home.selected_line().unwrap().row().clone();
    let lines = (0..30)
        .map(|number| format!("<{number}> {}", "wraps ".repeat(20)))
        .chain(["the end".to_owned()]);
    board.loaded_details = Some(LoadedDetails {
        source: selected.details.clone(),
        lines: lines.collect(),
    });
    render(&mut board, 80, 24);

    for (keys, shown, hidden) in [
        ("G", "the end", "<0>"),
        ("jjjk", "<29>", "the end"),
        ("g", "<0>", "<29>"),
    ] {
        press(&mut board, keys);
        let frame = render(&mut board, 80, 24);
        assert!(frame.contains(shown), "{keys}:\n{frame}");
        assert!(!frame.contains(hidden), "{keys}:\n{frame}");
        assert_eq!(board.home.selected_line().unwrap().row().id, selected.id);
    }
}

#[test]
fn any_size_can_be_drawn_in_any_mode() {
    for keys in ["", "G", "jd", "/nothing", ":", "?"] {
        let mut board = board();
        board.last_error = Some("the server went away".to_owned());
        board.loaded_details = Some(LoadedDetails {
            source: RowDetails::default(),
            lines: Vec::new(),
        });
        press(&mut board, keys);
        for (width, height) in [(1, 1), (20, 3), (5, 50), (300, 2)] {
            assert!(!render(&mut board, width, height).contains('\u{1b}'));
        }
    }
}

#[test]
fn ctrl_c_at_a_prompt_cancels_only_the_prompt() {
    let ctrl_c = KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL);
    let mut board = board();
    board.handle_key(KeyCode::Char('d').into());
    assert_eq!(board.handle_key(ctrl_c), KeyAction::Nothing);
    assert_eq!(board.handle_key(ctrl_c), KeyAction::Interrupt);
}
