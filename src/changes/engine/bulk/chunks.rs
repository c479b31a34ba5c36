//! Applies an operation in chunks, one transaction each.

use std::time::Duration;

use uuid::Uuid;

use super::flags::CHUNK;
use super::pace::{Pace, Pacer, Stop};
use super::second_connection::SecondConnection;
use crate::changes::engine::any_verb::{AnyVerb, Terms};
use crate::changes::engine::locks::OnLocked;
use crate::changes::report::warnings::Warnings;
use crate::changes::report::{RunResults, report_run};
use crate::domain::change::Tally;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::bulk::{Chunk, Claim, Window, results, totals};
use crate::store::{AuditedTx, Request, Store, Unfinished};

/// How often a chunk that met another session's locks is tried again, and after how long.
const TRIES: u32 = 10;
const PAUSE: Duration = Duration::from_millis(300);

/// Applies the pending items of an operation. Other sessions may do so at the same time.
///
/// Fails with a conflict (6) if the operation has ended or rows stay locked. After any error,
/// committed chunks stay and the operation can be resumed.
pub async fn apply(
    context: &mut Context<'_>,
    verb: &dyn AnyVerb,
    request: &Request,
    chunk: Option<u32>,
    pace: Pace,
) -> Result<Conclusion> {
    let operation = request.operation_id;
    let size = match chunk {
        Some(chunk) => chunk,
        None if pace.pauses() => CHUNK,
        None => {
            context
                .store
                .read(async |tx| Ok(verb.chunk(tx.capabilities())))
                .await?
        }
    };

    let chunks = Chunks {
        verb,
        request,
        size,
    };
    context
        .store
        .progress()
        .under_way(Some(Unfinished::Items(operation)));

    let tally = current_totals(context, operation).await?;
    let second = SecondConnection::default();
    let (first, more_warnings) = if verb.is_shared() && pace == Pace::default() {
        let another = context.store.another();
        let first = async {
            let ended = do_chunks(context, &chunks, pace, tally, &second).await;
            second.end();
            ended
        };
        tokio::join!(first, second.run(another, &chunks, tally))
    } else {
        (
            do_chunks(context, &chunks, pace, tally, &second).await,
            Warnings::default(),
        )
    };

    let Ended {
        tally,
        mut warnings,
        stopped,
    } = first?;
    warnings.merge(more_warnings);
    context.store.progress().under_way(None);
    context.adopt_server_clock();

    let ended = context
        .store
        .read_bare(async |tx| results(tx, operation).await)
        .await?;
    let run = RunResults {
        action: request.action,
        operation: Some(operation),
        ended,
        tally,
    };
    let reported = report_run(context, run, &warnings);

    if let Some(Stop { why, at_canary }) = stopped {
        let another = if at_canary {
            "   (starts with a new canary)"
        } else {
            ""
        };
        context.console.warn(&format!("stopped: {why}"));

        for (what, next, more) in [
            (
                "details:",
                command!("operation show {operation} --outcomes"),
                "",
            ),
            (
                "resume: ",
                command!("operation resume {operation}"),
                another,
            ),
            ("cancel: ", command!("operation cancel {operation}"), ""),
        ] {
            context
                .console
                .note(&format!("{what}  {}{more}", next.line()));
        }
    }

    reported
}

/// The chunks of one operation.
pub(super) struct Chunks<'a> {
    verb: &'a dyn AnyVerb,
    request: &'a Request,
    pub size: u32,
}

impl Chunks<'_> {
    /// Applies the next chunk within `window`, if there is one, and adds its warnings once it is
    /// committed.
    pub async fn apply_next(
        &self,
        store: &mut Store,
        window: Window,
        on_locked: OnLocked,
        warnings: &mut Warnings,
    ) -> Result<Option<Chunk>> {
        let overrides = self.verb.overrides();
        let mut found = Warnings::default();
        let work = async |tx: &mut AuditedTx<'_>, claim: &Claim| {
            let terms = Terms {
                overrides: &overrides,
                ..Terms::default()
            };
            let outcomes = self.verb.change(tx, claim, terms, on_locked).await?;
            found = Warnings::of(&outcomes);
            Ok(outcomes)
        };

        let chunk = store
            .chunk(self.request, &super::by(self.request), window, work)
            .await?;
        if chunk.as_ref().is_some_and(|chunk| chunk.tally.is_some()) {
            warnings.merge(found);
        }

        Ok(chunk)
    }
}

struct Ended {
    tally: Tally,
    warnings: Warnings,
    stopped: Option<Stop>,
}

/// Applies chunks until none is left or the pacer stops.
async fn do_chunks(
    context: &mut Context<'_>,
    chunks: &Chunks<'_>,
    pace: Pace,
    mut tally: Tally,
    second: &SecondConnection,
) -> Result<Ended> {
    let request = chunks.request;
    let mut warnings = Warnings::default();
    let operation = request.operation_id;
    let mut from = i32::MIN;
    let mut tries = 0;
    let mut moved = false;
    let mut pacer = Pacer::new(pace, request, context.is_takeover());
    let all = tally.pending;
    let progress = context.console.progress(request.action.name(), Some(all));
    let mut stopped = None;
    let mut on_locked = OnLocked::Defer;

    while tally.pending > 0 {
        let (size, below) = match pacer.next(context, chunks.size, tally).await? {
            Ok(next) => next,
            Err(stop) => {
                stopped = Some(stop);
                break;
            }
        };

        match chunks
            .apply_next(
                &mut context.store,
                Window { from, below, size },
                on_locked,
                &mut warnings,
            )
            .await
        {
            Ok(Some(done)) => {
                from = done.next;
                if let Some(now) = done.tally {
                    pacer.advance(tally.pending.saturating_sub(now.pending));
                    tally = now;
                    tries = 0;
                    moved = true;
                }
            }
            // Start over, because rows that were locked may be free now.
            Ok(None) if std::mem::take(&mut moved) => from = i32::MIN,
            // A deploy may have changed the schema after the chunk had read the catalog. The next
            // try reads it again.
            Err(error) if error.status() == ExitStatus::Schema && tries == 0 => tries += 1,
            other => {
                from = i32::MIN;
                let error = match other {
                    Err(error) if error.status() != ExitStatus::Conflict => {
                        return Err(with_resume_hints(error, operation));
                    }
                    Err(error) => error,
                    Ok(_) => Error::new(
                        ExitStatus::Conflict,
                        "another session is working on the remaining items",
                    ),
                };

                // A worker or another operator holds locks. A session that shares the operation may
                // have finished it.
                let now = current_totals(context, operation).await?;
                tries = if now == tally { tries + 1 } else { 0 };
                tally = now;
                if tries > TRIES {
                    return Err(with_resume_hints(error, operation));
                }
                if tries == TRIES {
                    on_locked = OnLocked::Refuse;
                }
                if tally.pending > 0 {
                    second.wait_for_chunk(PAUSE).await;
                }
            }
        }

        progress.set(all.saturating_sub(tally.pending));
        if let Some(refailed) = pacer.refailed {
            progress.say(&format!("{refailed} failed again"));
        }
    }

    Ok(Ended {
        tally,
        warnings,
        stopped,
    })
}

async fn current_totals(context: &mut Context<'_>, operation: Uuid) -> Result<Tally> {
    let totals = context
        .store
        .read_bare(async |tx| totals(tx, operation).await)
        .await?;
    totals.ok_or_else(|| Error::bug("the operation no longer exists"))
}

pub(super) fn with_resume_hints(error: Error, operation: Uuid) -> Error {
    error
        .hint(format!(
            "resume with {}; changes that were already committed are kept",
            command!("operation resume {operation}")
        ))
        .hint(format!(
            "check its status with {}",
            command!("operation show {operation}")
        ))
}
