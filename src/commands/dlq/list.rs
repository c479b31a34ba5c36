//! `whizbang dlq list`: dead letters, newest first unless asked otherwise.

use std::cell::RefCell;
use std::path::PathBuf;

use clap::Args;
use uuid::Uuid;

use super::reported;
use crate::commands::judgements::{self, ATTEMPTS_USED_UP, RULE, VERDICT, judged_letters, verdict_cells};
use crate::commands::listing::{self, After, PageFlags};
use crate::commands::next_steps::Step;
use crate::context::Context;
use crate::domain::dead_letter::{DeadLetter, Next};
use crate::domain::filter::DeadLetterFilter;
use crate::domain::judgement::Judgement;
use crate::domain::order::{TimeOrder, TimePlace};
use crate::domain::printed::command;
use crate::domain::signature::signature;
use crate::domain::tables::table_name;
use crate::domain::tools::instant::Instant;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFlags;
use crate::store::service::capabilities::Capabilities;
use crate::store::service::{dead_letters, tenants};
use crate::store::{Decoded, ReadTx, Unreadable};
use crate::view::{Cell, Column, Kind, Shape, WordAt};

#[derive(Args, Clone, Debug)]
pub struct List {
    #[command(flatten)]
    filter: DeadLetterFlags,
    /// Order of the rows, by when they died
    #[arg(long, value_enum, default_value_t, value_name = "ORDER", help_heading = "Page")]
    sort: TimeOrder,
    #[command(flatten)]
    page: PageFlags,
    /// Exit with 12 if a dead letter is found that is not in FILE yet, and add it there: a cron job pages once for each
    #[arg(long, value_name = "FILE", help_heading = "Page", conflicts_with = "fail_if_found")]
    fail_if_new: Option<PathBuf>,
}

impl List {
    /// Lists dead letters.
    ///
    /// # Errors
    /// Schema (7) where the service keeps none.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if self.fail_if_new.is_some() && (self.sort == TimeOrder::Oldest || self.page.after.is_some()) {
            return Err(Error::usage("`--fail-if-new` looks at the newest dead letters")
                .hint("leave out `--sort` and `--after`; `--limit` has it look at more"));
        }
        let layout = context.console.layout();
        let signatures = layout.shows(&KIND, "signature")?;
        let tenants = layout.shows(&KIND, "tenant")?;
        let verdicts = judgements::are_shown(layout, &KIND)?;
        let typed = self.filter.typed(None);
        let filter = self.filter.filter(&context.settings)?;
        let verdicts = verdicts || !filter.messages.verdicts.is_empty();
        let shown = RefCell::default();
        let list = DeadLetters { filter, order: self.sort, signatures, verdicts, tenants, typed, shown };
        let status = listing::run(context, &list, &self.page).await?;
        let Some(file) = self.fail_if_new else { return Ok(status) };
        let shown = list.shown.take();
        let all = self.page.after.is_none() && (shown.len() as u64) < self.page.limit;
        Ok(if reported::any_new(&file, &shown, all)? { ExitStatus::Found } else { status })
    }
}

struct DeadLetters {
    filter: DeadLetterFilter,
    order: TimeOrder,
    /// Whether anybody sees them.
    signatures: bool,
    /// Whether anybody sees or asks for them.
    verdicts: bool,
    /// Whether anybody sees them.
    tenants: bool,
    /// The filter as flags.
    typed: String,
    /// Those that were shown.
    shown: RefCell<Vec<Uuid>>,
}

/// A dead letter with what becomes of it.
struct Letter {
    row: DeadLetter,
    next: Next,
    judgement: Option<Judgement>,
    tenant: Option<String>,
}

/// The id of a dead letter is a UUIDv7, and so the order of time.
type Place = TimePlace<Uuid>;

impl listing::List for DeadLetters {
    type Row = Decoded<Letter>;
    type Key = Place;

    fn kind(&self) -> &'static Kind {
        &KIND
    }

    async fn page(
        &self,
        tx: &mut ReadTx<'_>,
        after: Option<&After<Place>>,
        limit: i64,
    ) -> Result<Vec<Self::Row>> {
        let after = after.map(|after| (*after.key.key(), after.inclusive));
        let recovery = tx.capabilities().recovery();
        let rows = dead_letters::list(tx, &self.filter, self.order, after, limit).await?;
        let judgements = judged_letters(tx, &self.filter.messages, self.verdicts, &rows).await?;
        let ids = rows.iter().filter_map(Decoded::as_read).map(|row| row.dead_letter_id);
        let ids: Vec<Uuid> = ids.filter(|_| self.tenants).collect();
        let mut tenants = tenants::of(tx, &ids).await?;
        let letter = |(row, judgement): (Decoded<DeadLetter>, Option<Judgement>)| {
            row.map(|row| Letter {
                next: row.next(recovery),
                tenant: tenants.remove(&row.dead_letter_id),
                row,
                judgement,
            })
        };
        Ok(rows.into_iter().zip(judgements).map(letter).collect())
    }

    fn keep(&self, row: &Self::Row) -> bool {
        match row {
            Decoded::Read(Letter { row, judgement, .. }) => {
                self.filter.messages.admits(row.error_text.as_deref(), judgement.as_ref())
            }
            Decoded::Unreadable(_) => !self.filter.messages.is_judged(),
        }
    }

    fn key(&self, row: &Self::Row) -> Place {
        let id = match row {
            Decoded::Read(Letter { row, .. }) => row.dead_letter_id,
            Decoded::Unreadable(odd) => odd.id,
        };
        Place::of(self.order, id)
    }

    fn in_order(&self, place: &Place) -> bool {
        place.order() == self.order
    }

    fn home(&self, capabilities: &Capabilities) -> String {
        capabilities.dead_letter_home().to_owned()
    }

    fn unreadable<'r>(&self, row: &'r Self::Row) -> Option<&'r Unreadable> {
        row.unreadable()
    }

    fn note_shown(&self, row: &Self::Row) {
        self.shown.borrow_mut().push(match row {
            Decoded::Read(Letter { row, .. }) => row.dead_letter_id,
            Decoded::Unreadable(odd) => odd.id,
        });
    }

    fn notes(&self) -> Vec<String> {
        self.filter.messages.local_times()
    }

    fn next_steps(&self, first: &Self::Row, service: &str) -> Vec<Step> {
        let Some(Letter { row, .. }) = first.as_read() else { return Vec::new() };
        vec![
            ("see the first in full", command!("dlq show {}", row.dead_letter_id).of(service)),
            ("group by error", command!("dlq groups{}", self.typed)),
        ]
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        self.filter.messages.note_when_nothing_found()
    }

    fn cells(&self, row: Self::Row, service: &str) -> Vec<Cell> {
        let Some(Letter { row, next, judgement, tenant }) = row.read() else { return Vec::new() };
        let used_up = judgement.as_ref().map(|found| found.attempts_used_up);
        let (verdict, rule) = verdict_cells(judgement);
        vec![
            service.into(),
            row.dead_letter_id.into(),
            table_name(&row.source_table).into(),
            row.message_type.into(),
            row.failure_reason.to_string().into(),
            row.attempts.into(),
            row.dead_lettered_at.into(),
            row.recovery_status.to_string().into(),
            next_cell(next),
            next_at(next).into(),
            row.error_text
                .as_deref()
                .filter(|_| self.signatures)
                .and_then(signature)
                .map(|signature| signature.to_string())
                .into(),
            row.error_text.into(),
            row.source_id.into(),
            row.stream_id.into(),
            row.destination.into(),
            row.perspective_name.into(),
            row.generation.into(),
            row.recovery_attempts.into(),
            row.recovered_at.into(),
            row.disposition.to_string().into(),
            row.error_fingerprint.into(),
            verdict,
            rule,
            used_up.into(),
            tenant.into(),
        ]
    }
}

/// `service in 5m`, `held until deploy`.
pub fn next_cell(next: Next) -> Cell {
    let at = match next {
        Next::Service(at) => Some(at.unwrap_or(Instant::NegInfinity)),
        _ => None,
    };
    WordAt { word: next.name(), shown: next.shown(), at }.into()
}

/// When the service recovers it; nothing where it does not, or does at its next scan.
pub fn next_at(next: Next) -> Option<Instant> {
    match next {
        Next::Service(at) => at,
        _ => None,
    }
}

/// The report of `dlq list`.
pub static KIND: Kind = Kind {
    name: "dead-letters",
    version: 1,
    doc: "One dead letter",
    columns: &[
        Column::service(),
        Column::new("dead_letter_id", "the dead letter"),
        Column::new("table", "where it came from: outbox, inbox, perspective or broker").spare(),
        Column::new("message_type", "message type; perspective_event for a projection").type_name(),
        Column::new("failure_reason", "why it died").spare(),
        Column::new("attempts", "attempts when it died").right().spare(),
        Column::new("dead_lettered_at", "when it died").spare_last(),
        Column::new("status", "pending, recovering, held, recovered or given-up").spare(),
        Column::new(
            "next",
            "what happens next: service (recovers it by itself), held, held-until-deploy, held-until-campaign, interrupted (its recovery began and did not end), given-up, done or unknown",
        )
        .spare_last(),
        Column::new(
            "next_at",
            "when the service recovers it; null with next = service means at its next scan",
        )
        .ahead()
        .wide(),
        Column::new("signature", "signature of the error").wide(),
        Column::new("error", "the error, its first 4,000 characters").below(),
        Column::new("message_id", "the message (event_work_id of a perspective event)").wide(),
        Column::new("stream_id", "the stream").wide(),
        Column::new("destination", "where an outbox row was to go").wide(),
        Column::new("perspective_name", "which perspective a projection was for").wide(),
        Column::new("generation", "build of the service that it died under").wide(),
        Column::new("recovery_attempts", "how often it was recovered").wide().right(),
        Column::new("recovered_at", "when it was recovered").wide(),
        Column::new("disposition", "what an operator decided").wide(),
        Column::new("fingerprint", "the service's own fingerprint of the error").wide(),
        VERDICT,
        RULE,
        ATTEMPTS_USED_UP,
        Column::new("tenant", "whose message it is; null where it has no tenant").wide(),
    ],
    id: "dead_letter_id",
    shape: Shape::List,
    summary: &[],
};
