//! A small incident: two stuck streams, two failing messages and three error groups.

use std::rc::Rc;
use std::time::Duration;

use ratatui::layout::Size;
use uuid::Uuid;

use super::Tester;
use crate::base::instant::Instant;
use crate::domain::dead_letter::{DeadLetter, NextRecovery};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::error_activity::ErrorActivity;
use crate::domain::failure_reason::FailureReason;
use crate::domain::judgement::{ErrorClass, Verdict};
use crate::domain::signature::signature;
use crate::domain::status::{Disposition, MessageStatus, RecoveryStatus};
use crate::domain::status_filter::StatusFilter;
use crate::domain::tables::{SourceTable, WorkTable};
use crate::domain::work_row::WorkRow;
use crate::invocation::short_ids::IdAbbreviations;
use crate::monitoring::health::checks::CheckName;
use crate::output::format::Layout;
use crate::store::service::dead_letters::groups::SignatureGroup;
use crate::triage::screen::board::{Board, BoardSettings};
use crate::triage::screen::model::access::RoleAccess;
use crate::triage::screen::model::item::{
    Item, ItemList, ListSource, ListedGroup, ListedLetter, QueuedMessage,
};
use crate::triage::screen::model::problem::{
    ItemSource, Problem, ProblemFigure, ProblemId, ProblemStanding,
};
use crate::triage::screen::read::ReadResult;

const NOW: Instant = Instant::from_unix_micros(1_800_000_000_000_000);
pub const GROUPS: ListSource = ListSource::ErrorGroups(StatusFilter::NEEDS_DECISION);

const JSON_ERROR: &str = "System.Text.Json.JsonException: The JSON value could not be converted to \
    Money.\n   at Shop.MoneyConverter.Read() in /src/MoneyConverter.cs:line 29";
const THROTTLED_ERROR: &str = "Shop.ThrottledException: 429 Too Many Requests \u{1b}[2J";

pub fn id(number: u128) -> Uuid {
    Uuid::from_u128(0x019e_0000_0000_7000_8000_0000_abcd_0000 + number)
}

fn minutes_ago(minutes: u64) -> Instant {
    NOW.saturating_sub(Duration::from_secs(minutes * 60))
}

impl Tester {
    pub fn with_incident() -> Self {
        let settings = BoardSettings {
            service: "orders".to_owned(),
            database: "shop".to_owned(),
            profile: Some("live".to_owned()),
            environment: None,
            is_read_only: false,
            incident_reason: None,
            layout: Layout {
                now: NOW,
                colour: true,
                ids: IdAbbreviations::enabled(),
                ..Layout::default()
            },
        };
        let access = RoleAccess {
            role: "oncall".to_owned(),
            ..RoleAccess::default()
        };

        let now = std::time::Instant::now();
        let mut board = Board::new(settings, access, now, Size::new(80, 24));
        board.figures.instances = "2 live instances".to_owned();
        board.figures.is_complete = true;
        for (backlog, rate) in [(400, 0), (700, 3), (1_000, 12)] {
            board.figures.backlog.push(backlog);
            board.figures.dead_letters_per_minute.push(rate);
        }
        board.apply_problems(problems());

        let mut tester = Self { board, now };
        tester.list(ListSource::StuckStreams, [1, 2].map(stuck_head));
        tester.list(ListSource::FailingMessages, [2, 3].map(failing_message));
        tester.list(GROUPS, groups());
        tester
    }

    pub fn list(&mut self, source: ListSource, items: impl IntoIterator<Item = Item>) {
        let list = ItemList {
            items: items.into_iter().map(Rc::new).collect(),
            is_incomplete: false,
        };
        self.read(ReadResult::List(source, Ok(list)));
    }
}

pub fn problems() -> Vec<Problem> {
    let problem = |check, label, headline, count, source| Problem {
        figure: ProblemFigure::Count(count),
        source: ItemSource::List(source),
        ..Problem::new(
            ProblemId::Check(check),
            ProblemStanding::Warning,
            label,
            headline,
        )
    };

    vec![
        problem(
            CheckName::BlockedStreams,
            "Stuck streams",
            "2 streams are stuck",
            2,
            ListSource::StuckStreams,
        ),
        problem(
            CheckName::DeadLetters,
            "Dead letters",
            "6 dead letters need a decision",
            6,
            GROUPS,
        ),
        problem(
            CheckName::Poison,
            "Failing messages",
            "2 messages keep failing",
            2,
            ListSource::FailingMessages,
        ),
    ]
}

fn work_row(number: u128) -> WorkRow {
    WorkRow {
        table: WorkTable::Outbox,
        message_id: id(number),
        stream_id: Some(id(0x100 + number)),
        message_type: Some(format!("Shop.Order{number}, Shop")),
        destination: Some("shop.orders".to_owned()),
        handler_name: None,
        perspective_name: None,
        event_id: None,
        status: MessageStatus::FAILED,
        attempts: 11,
        failures: None,
        error: Some(format!(
            "System.TimeoutException: order {number} got no answer"
        )),
        failure_reason: None,
        instance_id: None,
        lease_expiry: None,
        scheduled_for: None,
        created_at: minutes_ago(56),
        processed_at: None,
        partition_number: None,
        coalesce_group: None,
        at_most_once_schedule: None,
        is_state_missing: false,
        is_unstored: false,
        line: None,
        awaited_lock: None,
        lets_followers_pass: false,
        has_false_error: false,
    }
}

pub fn stuck_head(number: u128) -> Item {
    Item::Message(QueuedMessage {
        followers: Some(5),
        ..QueuedMessage::new(work_row(number), "parked".into())
    })
}

fn failing_message(number: u128) -> Item {
    Item::Message(QueuedMessage {
        dead_lettered_in: Some(Duration::from_secs(240)),
        ..QueuedMessage::new(work_row(number), "leased".into())
    })
}

fn member(number: u128, message_type: &str, error: Option<&str>) -> ListedLetter {
    let letter = DeadLetter {
        last_recovery_at: None,
        dead_letter_id: id(0x200 + number),
        source_table: SourceTable::Outbox.into(),
        source_id: id(0x300 + number),
        stream_id: None,
        message_type: format!("Shop.{message_type}, Shop"),
        destination: None,
        perspective_name: None,
        failure_reason: FailureReason::MAX_ATTEMPTS_EXCEEDED,
        error_text: error.map(str::to_owned),
        attempts: 10,
        dead_lettered_at: minutes_ago(number as u64 * 13),
        dead_lettered_by: None,
        recovery_status: RecoveryStatus::HELD,
        recovery_attempts: 0,
        next_recovery_at: None,
        recovered_at: None,
        generation: "1.42.0".to_owned(),
        disposition: Disposition::NONE,
        status: DeadLetterStatus::NeedsDecision,
        next_recovery: NextRecovery::HeldUntilCampaign,
        is_detached: false,
        replaced_by: None,
        overdue_since: None,
        error_fingerprint: None,
    };

    ListedLetter {
        is_spared: false,
        letter,
        tenant: Some("nordwind".to_owned()),
    }
}

fn group(verdict: Verdict, members: Vec<ListedLetter>) -> Item {
    let newest = &members[0].letter;
    let count = members.len() as i64;
    let cause = verdict.into();
    let class = ErrorClass { verdict, cause };
    let group = SignatureGroup {
        signature: newest.error_text.as_deref().and_then(signature),
        count,
        needs_decision: count,
        streams: count,
        oldest: members[members.len() - 1].letter.dead_lettered_at,
        newest: newest.dead_lettered_at,
        new_in: Some(newest.generation.clone()),
        is_new: verdict == Verdict::Quarantine,
        sample_id: newest.dead_letter_id,
        error: newest.error_text.clone(),
        fingerprints: Vec::new(),
        classes: [(class, count)].into(),
        is_open: true,
        is_of_projection: false,
        message_types: Vec::new(),
        newest_ids: Vec::new(),
    };

    Item::Group(ListedGroup {
        letters: StatusFilter::NEEDS_DECISION,
        group,
        members,
        activity: ErrorActivity::default(),
        counted_at: NOW,
        is_count_partial: false,
        unfiltered_count: None,
        unsearched_count: 0,
    })
}

pub fn groups() -> Vec<Item> {
    let malformed = [
        (1, "PaymentConfirmed"),
        (2, "PaymentConfirmed"),
        (9, "StockAllocated"),
    ];
    let malformed = malformed.map(|(number, name)| member(number, name, Some(JSON_ERROR)));
    let throttled = [3, 4].map(|number| member(number, "CapturePayment", Some(THROTTLED_ERROR)));

    vec![
        group(Verdict::Quarantine, malformed.into()),
        group(Verdict::Retry, throttled.into()),
        group(Verdict::Page, vec![member(5, "InvoiceIssued", None)]),
    ]
}
