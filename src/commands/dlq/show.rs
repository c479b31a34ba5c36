//! `whizbang dlq show`: dead letters in full, with the other failures of the same messages.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use uuid::Uuid;

use super::list::{next_at, next_cell};
use crate::base::text::{counted, first_line};
use crate::changes::Subject;
use crate::changes::verbs::replay::{Outlook, outlooks};
use crate::domain::campaign::Cohort;
use crate::domain::dead_letter::{DeadLetter, Next, RecoveryRules};
use crate::domain::incarnation::{Incarnation, NEVER_RAN};
use crate::domain::signature::signature;
use crate::domain::tables::table_name;
use crate::error::{ExitStatus, Result};
use crate::flags::ids::{IdArgs, status_of_shown};
use crate::invocation::suggest::command;
use crate::output::format::{
    Column, InService, Kind, Lookup, Shape, Summary, short_error, short_type,
};
use crate::output::terminal::output_failure;
use crate::reporting::listing::placeholder;
use crate::reporting::next_steps::{self, Step};
use crate::reporting::other_ids;
use crate::reporting::payload::{Payload, PayloadFlags};
use crate::reporting::view_log::ViewedMessages;
use crate::session::context::Context;
use crate::store::service::dead_letters::campaigns;
use crate::store::service::dead_letters::incarnations::{self, Copy, OtherSchemaCopies};
use crate::store::service::messages::bodies::StoredBody;
use crate::store::{Decoded, ReadTx};

#[derive(Args, Clone, Debug)]
pub struct Show {
    #[command(flatten)]
    ids: IdArgs,
    #[command(flatten)]
    payload: PayloadFlags,
}

/// What one service has on the requested dead letters.
struct ServiceLetters {
    service: String,
    home: String,
    recovery: RecoveryRules,
    incarnations: Vec<Decoded<Incarnation>>,
    stacks: BTreeMap<String, Vec<String>>,
    envelopes: BTreeMap<Uuid, StoredBody>,
    elsewhere: OtherSchemaCopies,
    /// For each dead letter, the campaign for its error and whether it is one of the probes.
    campaigns: BTreeMap<Uuid, (Cohort, bool)>,
}

impl Show {
    /// Shows all dead letters of each message, newest first.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let named = self.ids.read(context.console)?;
        let payload = self.payload.wanted(context)?;
        let ids = &named.ids;
        let with_bodies = payload.is_some();
        let found = context
            .store
            .read_each(async |tx| find(tx, ids, with_bodies).await)
            .await?;
        let replays = if context
            .console
            .layout()
            .shown(&KIND)?
            .needs(Lookup::ReplayPlan)
        {
            let letters = found.iter().flat_map(|found| {
                let read = found.incarnations.iter().filter_map(Decoded::as_read);
                read.map(|row| (found.service.clone(), row.letter.dead_letter_id))
            });
            let letters: Vec<_> = letters.collect();
            outlooks(&mut context.store, &context.settings, &letters).await?
        } else {
            BTreeMap::new()
        };

        let mut steps: Vec<Step> = Vec::new();
        let mut homes = BTreeSet::new();
        let mut known = BTreeSet::new();
        let mut bodies = ViewedMessages::default();
        let mut rows = Vec::new();
        let mut warnings = Vec::new();
        for mut found in found {
            // Era B: every service of the database reads the same table.
            if !homes.insert(found.home.clone()) {
                continue;
            }

            for row in std::mem::take(&mut found.incarnations) {
                match row {
                    Decoded::Read(row) => {
                        let id = row.letter.dead_letter_id;
                        let message = row.letter.source_id;
                        known.extend([id, message]);
                        if found.envelopes.contains_key(&id) {
                            bodies.add(&found.service, [message, id]);
                        }

                        let replay = replays.get(&id);
                        if steps.is_empty() {
                            steps =
                                suggestions(id, message, replay, payload.is_some(), &found.service);
                        }

                        let details = details(row, &mut found, payload.as_ref(), replay);
                        rows.push(InService::new(&found.home, Decoded::Read(details)));
                    }
                    Decoded::Unreadable(odd) => {
                        known.insert(odd.id);
                        warnings.push(format!(
                            "dead letter {} could not be read: {}",
                            odd.id, odd.why
                        ));
                        rows.push(InService::new(&found.home, Decoded::Unreadable(odd)));
                    }
                }
            }

            let closed = found.elsewhere.unreadable.iter();
            warnings.extend(closed.map(|schema| {
                format!(
                    "no permission to read schema '{schema}', which may contain a copy of this \
                     dead letter"
                )
            }));
        }

        let missing: Vec<Uuid> = ids
            .iter()
            .copied()
            .filter(|id| !known.contains(id))
            .collect();
        let mut others = other_ids::sentences(context, &missing).await?;
        let mut unknown: Vec<String> = missing
            .iter()
            .map(|id| {
                others
                    .remove(id)
                    .unwrap_or_else(|| format!("no dead letter found for {id}"))
            })
            .collect();

        unknown.extend(
            named
                .malformed
                .iter()
                .map(|word| format!("'{word}' is not a valid ID")),
        );

        let any_known = !rows.is_empty();
        bodies
            .record(context, &self.payload.look.why(&context.settings))
            .await;

        let status = print(context, rows)?;
        warnings
            .iter()
            .chain(&unknown)
            .for_each(|warning| context.console.warn(warning));
        next_steps::print(context.console, &steps);
        Ok(status_of_shown(status, any_known, !unknown.is_empty()))
    }
}

/// The commands to suggest for the first dead letter that is shown.
fn suggestions(
    id: Uuid,
    message: Uuid,
    replay: Option<&Outlook>,
    has_payload: bool,
    service: &str,
) -> Vec<Step> {
    let replayable = replay.is_some_and(|replay| replay.replayable);
    let steps = [
        (replayable, ("replay it", command!("replay {id}"))),
        (
            !has_payload,
            ("view the payload", command!("dlq show {id} --payload")),
        ),
        (
            true,
            ("trace the message", command!("message show {message}")),
        ),
    ];

    let of = |(label, command): Step| (label, command.of(service));
    steps
        .into_iter()
        .filter_map(|(helps, step)| helps.then(|| of(step)))
        .collect()
}

async fn find(tx: &mut ReadTx<'_>, ids: &[Uuid], with_bodies: bool) -> Result<ServiceLetters> {
    let incarnations = incarnations::of_messages(tx, ids, true).await?;
    let dead_letters: Vec<Uuid> = incarnations
        .iter()
        .map(|row| match row {
            Decoded::Read(row) => row.letter.dead_letter_id,
            Decoded::Unreadable(odd) => odd.id,
        })
        .collect();

    let mut stacks = BTreeMap::new();
    for row in &incarnations {
        if let Decoded::Read(Incarnation {
            stack_id: Some(id), ..
        }) = row
            && !stacks.contains_key(id)
        {
            stacks.insert(id.clone(), incarnations::stack(tx, id).await?);
        }
    }

    Ok(ServiceLetters {
        service: tx.capabilities().service.clone(),
        home: tx.capabilities().dead_letter_home().to_owned(),
        recovery: tx.capabilities().recovery(),
        campaigns: campaigns::of_dead_letters(tx, &dead_letters, true).await?,
        incarnations,
        stacks,
        envelopes: if with_bodies {
            incarnations::envelopes(tx, &dead_letters).await?
        } else {
            BTreeMap::new()
        },
        elsewhere: if dead_letters.is_empty() {
            OtherSchemaCopies::default()
        } else {
            incarnations::elsewhere(tx, &dead_letters).await?
        },
    })
}

/// A dead letter with everything that was looked up about it.
pub struct LetterDetails {
    incarnation: Incarnation,
    next: Next,
    replay: Option<Outlook>,
    copies: Option<Vec<Copy>>,
    campaign: Option<(Cohort, bool)>,
    stack: Option<Vec<String>>,
    stored: StoredBody,
    payload: Option<Payload>,
}

impl LetterDetails {
    fn letter(&self) -> &DeadLetter {
        &self.incarnation.letter
    }

    fn summary(&self) -> String {
        let letter = self.letter();
        let Subject { name, error } = Subject::of_letter(letter, letter.error_text.clone());
        let error = error
            .as_deref()
            .map(first_line)
            .filter(|line| !line.is_empty())
            .unwrap_or("no error text");
        let attempts = counted(letter.attempts, "attempt", "attempts");

        format!(
            "{} was dead-lettered after {attempts}: {}",
            short_type(&name),
            short_error(error)
        )
    }
}

fn details(
    incarnation: Incarnation,
    found: &mut ServiceLetters,
    payload: Option<&Payload>,
    replay: Option<&Outlook>,
) -> LetterDetails {
    let id = incarnation.letter.dead_letter_id;
    let stack = incarnation
        .stack_id
        .as_ref()
        .and_then(|id| found.stacks.get(id));

    LetterDetails {
        next: incarnation.letter.next(found.recovery),
        replay: replay.cloned(),
        copies: found.elsewhere.copies.get(&id).cloned(),
        campaign: found.campaigns.get(&id).cloned(),
        stack: stack.filter(|frames| !frames.is_empty()).cloned(),
        stored: found.envelopes.remove(&id).unwrap_or_default(),
        payload: payload.cloned(),
        incarnation,
    }
}

/// Prints the dead letters, with a placeholder for each unreadable one.
fn print(
    context: &mut Context<'_>,
    rows: Vec<InService<Decoded<LetterDetails>>>,
) -> Result<ExitStatus> {
    context.adopt_server_clock();
    let status = context.status_of_list(rows.len() as u64);
    let mut writer = context.console.report(&KIND)?;
    for InService { service, row } in rows {
        let written = match row {
            Decoded::Read(details) => writer.row(&KIND, &InService::new(service, details)),
            Decoded::Unreadable(odd) => {
                writer.cells(placeholder(&KIND, &odd, &service, Vec::new()))
            }
        };
        written.map_err(output_failure)?;
    }

    writer
        .finish(None, &Summary::new())
        .map_err(output_failure)?;

    Ok(status)
}

/// Describes the campaign for a dead letter's error.
fn campaign((cohort, probe): &(Cohort, bool)) -> Option<String> {
    let campaign = cohort.campaign.as_ref()?;
    let probe = if *probe {
        "this is one of its probes; "
    } else {
        ""
    };

    Some(format!(
        "{}, by build {}: {probe}{}",
        campaign.verdict.name(),
        campaign.generation,
        cohort.sentence()
    ))
}

fn place(copy: &Copy) -> String {
    let state = if copy.recovered {
        "recovered"
    } else {
        "unrecovered"
    };
    format!("{} ({state})", copy.schema)
}

pub static KIND: Kind<InService<LetterDetails>> = Kind {
    name: "dead-letter",
    version: 1,
    doc: "One dead letter in full",
    columns: &[
        InService::SERVICE,
        Column::new("summary", "what failed, when and with which error")
            .drawn()
            .headline()
            .shows(|row| row.summary().into()),
        Column::new("dead_letter_id", "dead letter ID")
            .shows(|row| row.letter().dead_letter_id.into()),
        Column::new(
            "message_id",
            "message ID (event_work_id for a perspective event)",
        )
        .shows(|row| row.letter().source_id.into()),
        Column::new("table", "source: outbox, inbox, perspective or broker")
            .shows(|row| table_name(&row.letter().source_table).into()),
        Column::new(
            "message_type",
            "message type; perspective_event for a projection",
        )
        .shows(|row| row.letter().message_type.clone().into()),
        Column::new("stream_id", "stream ID").shows(|row| row.letter().stream_id.into()),
        Column::new("destination", "destination of an outbox message")
            .shows(|row| row.letter().destination.clone().into()),
        Column::new("perspective_name", "perspective name, for a projection")
            .shows(|row| row.letter().perspective_name.clone().into()),
        Column::new("event_id", "ID of the event, for a projection")
            .shows(|row| row.incarnation.event_id.into()),
        Column::new(
            "at_most_once",
            "the schedule, if the message is a scheduled occurrence that must run at most once",
        )
        .shows(|row| row.incarnation.at_most_once.clone().into()),
        Column::new("failure_reason", "why the message was dead-lettered")
            .shows(|row| row.letter().failure_reason.to_string().into()),
        Column::new("attempts", "number of attempts before it was dead-lettered")
            .shows(|row| row.letter().attempts.into()),
        Column::new("dead_lettered_at", "when the message was dead-lettered")
            .labelled("Dead-lettered")
            .shows(|row| row.letter().dead_lettered_at.into()),
        Column::new(
            "dead_lettered_by",
            "instance that dead-lettered the message; null if an operator did",
        )
        .wide()
        .shows(|row| row.letter().dead_lettered_by.into()),
        Column::new(
            "generation",
            "service build that was running when it was dead-lettered",
        )
        .shows(|row| row.letter().generation.clone().into()),
        Column::new("status", "pending, recovering, held, recovered or given-up")
            .shows(|row| row.letter().recovery_status.to_string().into()),
        Column::new(
            "next",
            "what happens next: service (automatic recovery), held, held-until-deploy, \
             held-until-campaign, in-queue (requeued and waiting to run), interrupted (recovery \
             started but did not finish), given-up, done or unknown",
        )
        .labelled("Recovery")
        .shows(|row| next_cell(row.next)),
        Column::new(
            "next_at",
            "when the service will recover it; if next is service, null means at the next scan",
        )
        .ahead()
        .wide()
        .shows(|row| next_at(row.next).into()),
        Column::new(
            "outlook",
            "description of what the service will do with it automatically",
        )
        .lead()
        .labelled("What's next")
        .shows(|row| {
            if row.incarnation.never_ran() {
                format!("nothing; {NEVER_RAN}").into()
            } else {
                row.letter().outlook(row.next, None).into()
            }
        }),
        Column::new(
            "never_ran",
            "true if maintenance marked it as recovered without running it; otherwise null",
        )
        .shows(|row| row.incarnation.never_ran().then_some(true).into()),
        Column::new(
            "replay",
            "what `replay` would do without extra flags, or why it would refuse; null if this \
             could not be determined",
        )
        .lead()
        .needs(Lookup::ReplayPlan)
        .shows(|row| row.replay.as_ref().map(Outlook::sentence).into()),
        Column::new("recovery_attempts", "number of recovery attempts")
            .wide()
            .shows(|row| row.letter().recovery_attempts.into()),
        Column::new("last_recovery_at", "when the last recovery started")
            .shows(|row| row.incarnation.last_recovery_at.into()),
        Column::new("recovered_at", "when it was recovered")
            .shows(|row| row.letter().recovered_at.into()),
        Column::new(
            "retried_on_generations",
            "service builds on which it was retried",
        )
        .labelled("Retried on")
        .shows(|row| row.incarnation.retried_on_generations.clone().into()),
        Column::new("disposition", "the operator's decision")
            .wide()
            .shows(|row| row.letter().disposition.to_string().into()),
        Column::new("operator_actor", "the last operator to act on it")
            .labelled("Operator")
            .shows(|row| row.incarnation.operator_actor.clone().into()),
        Column::new("operator_notes", "notes added by operators")
            .labelled("Notes")
            .shows(|row| row.incarnation.operator_notes.clone().into()),
        Column::new(
            "also_in",
            "other schemas that contain the same dead letter, and whether it was recovered there",
        )
        .shows(|row| {
            row.copies
                .as_ref()
                .map(|copies| copies.iter().map(place).collect::<Vec<_>>())
                .into()
        }),
        Column::new(
            "envelope_bytes",
            "size of the stored envelope on disk, in bytes",
        )
        .wide()
        .shows(|row| row.incarnation.body_bytes.into()),
        Column::new(
            "signature",
            "error signature, computed from the first 4,000 characters",
        )
        .shows(|row| {
            row.letter()
                .error_text
                .as_deref()
                .and_then(signature)
                .map(|signature| signature.to_string())
                .into()
        }),
        Column::new("fingerprint", "error fingerprint computed by the service")
            .wide()
            .shows(|row| row.letter().error_fingerprint.clone().into()),
        Column::new(
            "campaign",
            "verdict, build and status of the service's latest canary campaign for this error; \
             null if there is none",
        )
        .shows(|row| row.campaign.as_ref().and_then(campaign).into()),
        Column::new("error", "full error text")
            .shows(|row| row.incarnation.whole_error.clone().into()),
        Column::new(
            "stack",
            "stack frames that the service stored separately, innermost first",
        )
        .shows(|row| row.stack.as_ref().map(|frames| frames.join("\n")).into()),
        Column::new(
            "envelope",
            "the body with its metadata; only with --payload (redacted) or --raw (as stored)",
        )
        .shows(|row| {
            row.payload
                .as_ref()
                .map(|payload| payload.cell(row.stored.body.clone()))
                .into()
        }),
        Column::new(
            "metadata",
            "metadata of the dead letter itself; only with --payload or --raw",
        )
        .shows(|row| {
            row.payload
                .as_ref()
                .map(|payload| payload.cell(row.stored.metadata.clone()))
                .into()
        }),
    ],
    id: "dead_letter_id",
    shape: Shape::Record,
    summary: &[],
};
