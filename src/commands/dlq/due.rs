//! `whizbang dlq due`: what the service will recover by itself, and when.

use std::collections::BTreeSet;

use clap::Args;

use crate::base::cursor::Position;
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::domain::dead_letter::{DeadLetter, Next, RecoveryRules};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::incarnation::scan_note;
use crate::domain::judgement::Judgement;
use crate::domain::recovery_policy::{PolicyStep, next_step};
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::table_name;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::invocation::suggest::command;
use crate::output::format::{self, Column, InService, Kind, Shape, Shown};
use crate::reporting::listing::{self, After, PageFlags};
use crate::reporting::verdicts::judged_letters;
use crate::session::context::Context;
use crate::store::service::dead_letters::campaigns;
use crate::store::service::dead_letters::due::{self, DuePlace};
use crate::store::service::health::instances;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{Decoded, ReadTx};

#[derive(Args, Clone, Debug)]
pub struct Due {
    #[command(flatten)]
    filter: DeadLetterFlags,
    #[command(flatten)]
    page: PageFlags,
}

impl Due {
    /// Lists dead letters in the order in which the service will get to them.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let filter = self.filter.filter(&context.settings)?;
        let never_due = |status: &&RecoveryStatus| !DUE.contains(status);
        if let Some(status) = filter.statuses.iter().find(never_due) {
            return Err(Error::usage(format!(
                "the service never automatically recovers dead letters with status {status}"
            ))
            .hint(format!(
                "use --status pending or --status recovering, or run {}",
                command!("dlq list")
            )));
        }

        let mut list = DueLetters {
            filter,
            scan_notes: BTreeSet::new(),
            campaigns: 0,
            without_instance: BTreeSet::new(),
        };
        listing::run(context, &mut list, &self.page).await
    }
}

/// The statuses that `--status` accepts here. The service fetches pending and recovering dead
/// letters (facts §3.1), and the filter `undecided` includes them.
const DUE: [RecoveryStatus; 3] = [
    RecoveryStatus::PENDING,
    RecoveryStatus::RECOVERING,
    RecoveryStatus::UNDECIDED,
];

/// How many of the latest campaigns are checked.
const CAMPAIGNS: i64 = 100;

struct DueLetters {
    filter: DeadLetterFilter,
    /// How the services scan for due dead letters, which depends on their versions.
    scan_notes: BTreeSet<String>,
    /// Canary campaigns that are under way.
    campaigns: usize,
    /// Services without a live instance. They recover nothing.
    without_instance: BTreeSet<String>,
}

pub struct DueLetter {
    letter: DeadLetter,
    due_at: Instant,
    next: Next,
}

impl DueLetter {
    fn new(letter: DeadLetter, rules: RecoveryRules, now: Instant) -> Self {
        // A dead letter without a recovery time is due at once, even if its dead-letter time is in
        // the future.
        let due_at = letter
            .next_recovery_at
            .unwrap_or(letter.dead_lettered_at.min(now));
        Self {
            due_at,
            next: letter.next(rules),
            letter,
        }
    }
}

/// Soonest first.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Place(DuePlace);

impl Position for Place {
    fn parts(&self) -> Vec<String> {
        vec![
            self.0.due_at.to_pg_micros().to_string(),
            self.0.dead_letter_id.to_string(),
        ]
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let [due_at, id] = parts else { return None };
        let due_at = Instant::from_pg_micros(due_at.parse().ok()?);
        Some(Self(DuePlace {
            due_at,
            dead_letter_id: parse_uuid(id).ok()?,
        }))
    }
}

impl listing::List for DueLetters {
    type Row = (DuePlace, Decoded<(DueLetter, Option<Judgement>)>);
    type Line = DueLetter;
    type Key = Place;

    fn kind(&self) -> &'static Kind<InService<DueLetter>> {
        &KIND
    }

    async fn page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&After<Place>>,
        limit: i64,
        _shown: &Shown,
    ) -> Result<Vec<Self::Row>> {
        let now = tx.now();
        let rules = tx.capabilities().recovery();
        self.scan_notes.insert(scan_note(rules));

        if after.is_none() && instances::live(tx).await?.is_empty() {
            self.without_instance
                .insert(tx.capabilities().service.clone());
        }

        if after.is_none()
            && tx.capabilities().reads("wh_dlq_probe_campaigns")
            && campaigns::any(tx).await?
        {
            let campaigns = campaigns::list(tx, CAMPAIGNS).await?.unwrap_or_default();
            let running = campaigns
                .iter()
                .filter(|cohort| cohort.is_running())
                .count();
            self.campaigns += running;
        }

        let found = due::list(
            tx,
            &self.filter,
            after.map(|after| (after.key.0, after.inclusive)),
            limit,
        )
        .await?;
        let (places, rows): (Vec<DuePlace>, Vec<Decoded<DeadLetter>>) = found.into_iter().unzip();
        let asked = !self.filter.messages.verdicts.is_empty();
        let judgements = judged_letters(tx, &self.filter.messages, asked, &rows).await?;
        let rows = rows
            .into_iter()
            .zip(judgements)
            .map(|(row, judgement)| row.map(|row| (DueLetter::new(row, rules, now), judgement)));

        Ok(places.into_iter().zip(rows).collect())
    }

    fn keep(&self, (_, row): &Self::Row) -> bool {
        match row {
            Decoded::Read((row, judgement)) => self
                .filter
                .messages
                .admits(row.letter.error_text.as_deref(), judgement.as_ref()),
            Decoded::Unreadable(_) => !self.filter.messages.is_judged(),
        }
    }

    fn key(&self, (place, _): &Self::Row) -> Place {
        Place(*place)
    }

    fn home(&self, capabilities: &Capabilities) -> String {
        capabilities.dead_letter_home().to_owned()
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        self.filter.messages.note_when_nothing_found()
    }

    fn known(&self, (place, _): &Self::Row) -> Vec<(&'static str, format::Cell)> {
        vec![("due_at", place.due_at.into())]
    }

    fn line(&self, (_, row): Self::Row) -> Decoded<DueLetter> {
        row.map(|(due, _)| due)
    }

    fn notes(&self) -> Vec<String> {
        let campaigns = match self.campaigns {
            0 => None,
            1 => Some("a canary campaign is running".to_owned()),
            count => Some(format!("{count} canary campaigns are running")),
        };
        let campaigns = campaigns.map(|running| {
            format!(
                "{running} and may also requeue held dead letters that aren't listed here; see {}",
                command!("dlq campaigns")
            )
        });

        let without_instance = self.without_instance.iter().map(|service| {
            format!(
                "no instance of {service} is running, so its dead letters won't be recovered until \
                 one starts"
            )
        });

        self.scan_notes
            .iter()
            .cloned()
            .chain(campaigns)
            .chain(without_instance)
            .collect()
    }
}

/// What the recovery policy does next. `None` if a recovery was interrupted, or if the source table
/// is unknown.
fn step(row: &DeadLetter, next: Next) -> Option<PolicyStep> {
    (row.recovery_status != RecoveryStatus::RECOVERING && next != Next::Unknown)
        .then(|| next_step(row.failure_reason, row.recovery_attempts))
}

fn step_name(due: &DueLetter) -> &'static str {
    match due.next {
        Next::Unknown => "unknown",
        next => step(&due.letter, next).map_or("nothing", PolicyStep::name),
    }
}

/// `1 of 3`.
fn attempt_of(step: PolicyStep) -> Option<String> {
    match step {
        PolicyStep::Recover { attempt, policy } => {
            Some(format!("{attempt} of {}", policy.max_attempts))
        }
        PolicyStep::End { .. } => None,
    }
}

pub static KIND: Kind<InService<DueLetter>> = Kind {
    name: "due-dead-letters",
    version: 1,
    doc: "One dead letter that the service will recover automatically",
    columns: &[
        InService::SERVICE,
        Column::new("dead_letter_id", "dead letter ID")
            .shows(|due| due.letter.dead_letter_id.into()),
        Column::new(
            "due_at",
            "when it is or was due; the service scans for due dead letters every ten minutes",
        )
        .ahead()
        .shows(|due| due.due_at.into()),
        Column::new(
            "what",
            "what the recovery policy will do: recover, hold, give-up or nothing; unknown if the \
             source table is not recognized",
        )
        .shows(|due| step_name(due).into()),
        Column::new(
            "attempt",
            "next recovery attempt number and the maximum allowed",
        )
        .shows(|due| step(&due.letter, due.next).and_then(attempt_of).into()),
        Column::new("failure_reason", "why the message was dead-lettered")
            .shows(|due| due.letter.failure_reason.to_string().into()),
        Column::new("table", "source: outbox, inbox, perspective or broker")
            .spare()
            .shows(|due| table_name(&due.letter.source_table).into()),
        Column::new(
            "message_type",
            "message type; perspective_event for a projection",
        )
        .type_name()
        .shows(|due| due.letter.message_type.clone().into()),
        Column::new("attempts", "number of attempts before it was dead-lettered")
            .wide()
            .right()
            .shows(|due| due.letter.attempts.into()),
        Column::new("dead_lettered_at", "when the message was dead-lettered")
            .spare()
            .shows(|due| due.letter.dead_lettered_at.into()),
        Column::new(
            "next_recovery_at",
            "scheduled recovery time; null means immediately",
        )
        .ahead()
        .wide()
        .shows(|due| due.letter.next_recovery_at.into()),
        Column::new("outlook", "description of what the service will do with it")
            .wide()
            .shows(|due| {
                due.letter
                    .outlook(due.next, Some(due.service.as_str()))
                    .into()
            }),
        Column::new("recovery_attempts", "number of recovery attempts")
            .wide()
            .right()
            .shows(|due| due.letter.recovery_attempts.into()),
        Column::new(
            "message_id",
            "message ID (event_work_id for a perspective event)",
        )
        .wide()
        .shows(|due| due.letter.source_id.into()),
        Column::new("stream_id", "stream ID")
            .wide()
            .shows(|due| due.letter.stream_id.into()),
        Column::new(
            "generation",
            "service build that was running when it was dead-lettered",
        )
        .wide()
        .shows(|due| due.letter.generation.clone().into()),
        Column::new("error", "first 4,000 characters of the error")
            .wide()
            .shows(|due| due.letter.error_text.clone().into()),
    ],
    id: "dead_letter_id",
    shape: Shape::List,
    summary: &[],
};
