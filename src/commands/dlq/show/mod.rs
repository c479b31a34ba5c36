//! `whizbang dlq show`: shows dead letters in full, with the other failures of the same messages.

mod advice;
mod screen;
mod suggestions;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use clap::Args;
use uuid::Uuid;

use self::advice::ReplayAdvice;
use super::list::{next_at, next_cell};
use crate::base::ids::IdSpace;
use crate::base::text::counted;
use crate::changes::verbs::replay::{ReplayPreview, preview_replays};
use crate::domain::campaign::HeldCohort;
use crate::domain::correlation::Correlation;
use crate::domain::dead_letter::{DeadLetter, NextRecovery, RecoveryRules};
use crate::domain::dead_letter_state::DeadLetterState;
use crate::domain::error_activity::{ActivitySummary, ErrorActivity, RecentErrors};
use crate::domain::filter::MessageFilter;
use crate::domain::incarnation::{Incarnation, NEVER_RAN};
use crate::domain::judgement::ErrorCause;
use crate::domain::signature::signature;
use crate::domain::tables::short_table_name;
use crate::error::{ExitStatus, Result};
use crate::flags::ids::{IdArgs, NamedIds, lookup_status};
use crate::output::format::{
    Cell, Column, ColumnLookup, InService, NextStep, ReportKind, ReportShape, Summary, short_type,
};
use crate::output::terminal::output_error;
use crate::reporting::error_cells::{ACTIVITY, ACTIVITY_EVIDENCE, short_headline, signature_cell};
use crate::reporting::listing::placeholder_cells;
use crate::reporting::other_ids;
use crate::reporting::payload::{PayloadArgs, PayloadFormatter};
use crate::reporting::verdicts::CAUSE;
use crate::reporting::verdicts::judge_dead_letters;
use crate::reporting::view_log::ViewedMessages;
use crate::session::context::Context;
use crate::store::service::dead_letters::incarnations::{self, OtherSchemaCopies, OtherSchemaCopy};
use crate::store::service::dead_letters::successors::{self, SuccessorFate};
use crate::store::service::dead_letters::{campaigns, damage};
use crate::store::service::messages::bodies::StoredBody;
use crate::store::service::messages::{journey, tenants};
use crate::store::service::recent_errors;
use crate::store::{DecodedRow, ReadTx};

#[derive(Args, Clone, Debug)]
pub struct DlqShowArgs {
    #[command(flatten)]
    ids: IdArgs,
    #[command(flatten)]
    payload: PayloadArgs,
}

/// The requested dead letters and related data, as read from one service.
struct ServiceDeadLetters {
    service: String,
    /// The schema that holds the dead-letter table, which several services may share.
    home: String,
    recovery: RecoveryRules,
    incarnations: Vec<DecodedRow<Incarnation>>,
    missing_successors: BTreeMap<Uuid, SuccessorFate>,
    /// Those whose messages the service's own retry has damaged.
    damaged: BTreeSet<Uuid>,
    stacks: BTreeMap<String, Vec<String>>,
    envelopes: BTreeMap<Uuid, StoredBody>,
    other_schemas: OtherSchemaCopies,
    /// For each dead letter, the campaign for its error and whether it is one of the probes.
    campaigns: BTreeMap<Uuid, (HeldCohort, bool)>,
    /// Read only for the screen, like `causes`.
    tenants: BTreeMap<Uuid, String>,
    causes: BTreeMap<Uuid, ErrorCause>,
    trace_urls: BTreeMap<Uuid, String>,
    recent: Option<RecentErrors>,
}

impl ServiceDeadLetters {
    /// `rules` is `None` if the configured rules for verdicts are unknown.
    async fn read_tenants_and_causes(
        &mut self,
        tx: &mut ReadTx<'_>,
        rules: Option<&MessageFilter>,
    ) -> Result<()> {
        let readable = self.incarnations.iter().filter_map(DecodedRow::as_read);
        let (ids, letters): (Vec<_>, Vec<_>) = readable
            .map(|row| {
                (
                    row.letter.dead_letter_id,
                    DecodedRow::Read(row.letter.clone()),
                )
            })
            .unzip();
        self.tenants = tenants::fetch_by_dead_letter(tx, &ids).await?;

        if let Some(rules) = rules {
            let needs_verdicts = !letters.is_empty();
            let judgements = judge_dead_letters(tx, rules, needs_verdicts, &letters).await?;
            self.causes = ids
                .into_iter()
                .zip(judgements)
                .filter_map(|(id, judgement)| Some((id, judgement?.cause)))
                .collect();
        }
        Ok(())
    }

    async fn read_trace_urls(&mut self, tx: &mut ReadTx<'_>, template: &str) -> Result<()> {
        for row in self.incarnations.iter().filter_map(DecodedRow::as_read) {
            let correlations = journey::fetch_dead_letter_correlations(tx, row).await?;
            if let Some(url) = Correlation::format_url(template, &correlations) {
                self.trace_urls.insert(row.letter.dead_letter_id, url);
            }
        }
        Ok(())
    }
}

impl DlqShowArgs {
    /// Shows all dead letters of each message, newest first.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let input = self.ids.read(context.console)?;
        let payload = self.payload.formatter(context)?;
        let ids = &input.ids;
        let with_bodies = payload.is_some();
        let shows_screen = context.console.layout().shows_screen();
        let columns = context.console.layout().select_columns(&KIND)?;
        let needs_activity = shows_screen || columns.needs(ColumnLookup::ErrorActivity);
        let needs_causes = shows_screen || columns.needs(ColumnLookup::Verdict);
        let rules = verdict_rules(context);

        let trace_url = context.settings.trace_url.as_ref();
        let url_template = trace_url.map(|template| template.value.clone());

        let services = context
            .store
            .read_each(async |tx| {
                let mut letters = read_dead_letters(tx, ids, with_bodies).await?;
                if needs_activity && !letters.incarnations.is_empty() {
                    letters.recent = Some(recent_errors::fetch(tx).await?);
                }
                if needs_causes {
                    letters.read_tenants_and_causes(tx, rules.as_ref()).await?;
                }
                if shows_screen && let Some(template) = &url_template {
                    letters.read_trace_urls(tx, template).await?;
                }
                Ok(letters)
            })
            .await?;
        let replays = fetch_replay_previews(context, &services).await?;

        let mut report = DeadLetterShowReport::default();
        let mut seen_homes = BTreeSet::new();
        for letters in services {
            // In era B, every service of the database reads the same table.
            if seen_homes.insert(letters.home.clone()) {
                report.add(letters, &replays, payload.as_ref());
            }
        }
        let id_warnings = unknown_id_warnings(context, &input, &report.found_ids).await?;

        let any_found = !report.rows.is_empty();
        let reason = self.payload.view_reason.action_reason(&context.settings)?;
        report.viewed.record(context, &reason).await;
        let status = context.list_exit_status(report.rows.len() as u64);

        context.update_layout();
        context
            .console
            .abbreviate(IdSpace::DeadLetters, report.found_ids);
        let subjects = choose_subjects(&report.rows, ids);
        let can_prompt = context.console.is_interactive();
        let steps = subjects
            .iter()
            .find_map(|row| row.as_read())
            .map(|details| suggestions::for_dead_letter(details, can_prompt));

        if shows_screen {
            let screen = screen::draw(&subjects, &report.rows, context.console.layout());
            context.console.show(&screen)?;
        } else {
            print_rows(context, report.rows)?;
        }

        for warning in report.warnings.iter().chain(&id_warnings) {
            context.console.warn(warning);
        }
        context.console.suggest(steps.unwrap_or_default());
        Ok(lookup_status(status, any_found, !id_warnings.is_empty()))
    }
}

/// What `dlq show` advises about a dead letter, for other screens to repeat.
#[derive(Clone)]
pub struct LetterAdvice {
    /// Whether to replay it. `None` unless it is left to an operator.
    pub sentence: Option<String>,
    /// Why a replay would skip it, unless the sentence says so.
    pub obstacle: Option<String>,
    pub favors_replay: bool,
    /// The recommended one first.
    pub steps: Vec<NextStep>,
}

/// Advises about dead letters of one service.
pub async fn advise(
    context: &mut Context<'_>,
    service: &str,
    ids: &[Uuid],
    replays: &BTreeMap<Uuid, ReplayPreview>,
) -> Result<BTreeMap<Uuid, LetterAdvice>> {
    let rules = verdict_rules(context);
    let read = async |tx: &mut ReadTx<'_>| {
        let mut letters = read_dead_letters(tx, ids, false).await?;
        letters.recent = Some(recent_errors::fetch(tx).await?);
        letters.read_tenants_and_causes(tx, rules.as_ref()).await?;
        Ok(letters)
    };
    let mut report = DeadLetterShowReport::default();
    report.add(
        context.store.read_service(service, read).await?,
        replays,
        None,
    );

    let can_prompt = context.console.is_interactive();
    let to_advice = |details: &DeadLetterDetails| {
        let (sentence, obstacle) = match ReplayAdvice::if_left_to_operator(details) {
            Some(advice) => (Some(advice.sentence), advice.obstacle),
            None => (None, advice::describe_obstacle(details)),
        };
        let advice = LetterAdvice {
            sentence,
            obstacle,
            favors_replay: details.favors_replay(),
            steps: suggestions::for_dead_letter(details, can_prompt),
        };
        (details.letter().dead_letter_id, advice)
    };
    let letters = report.rows.iter().filter_map(|row| row.as_read());
    Ok(letters.map(to_advice).collect())
}

/// Returns `None` if the configured rules for verdicts are unknown.
fn verdict_rules(context: &Context<'_>) -> Option<MessageFilter> {
    context
        .settings
        .judge
        .if_known()
        .map(|judge| MessageFilter {
            judge: Arc::clone(judge),
            ..MessageFilter::default()
        })
}

type ShownDeadLetter = InService<DecodedRow<DeadLetterDetails>>;

/// Chooses the dead letters that people asked about: those that `ids` names, and the newest one of
/// each other message. Unreadable ones are always included.
fn choose_subjects<'r>(rows: &'r [ShownDeadLetter], ids: &[Uuid]) -> Vec<&'r ShownDeadLetter> {
    let message_of =
        |row: &'r ShownDeadLetter| Some((&row.service, row.as_read()?.letter().source_id));
    let is_named = |row: &ShownDeadLetter| {
        row.as_read()
            .is_some_and(|details| ids.contains(&details.letter().dead_letter_id))
    };

    let named = rows.iter().filter(|row| is_named(row));
    let mut covered_messages: BTreeSet<_> = named.filter_map(message_of).collect();
    rows.iter()
        .filter(|&row| {
            is_named(row) || message_of(row).is_none_or(|message| covered_messages.insert(message))
        })
        .collect()
}

/// Everything that the command prints and records, collected from all services.
#[derive(Default)]
struct DeadLetterShowReport {
    rows: Vec<ShownDeadLetter>,
    /// The ids of the dead letters in `rows`, and of their messages.
    found_ids: BTreeSet<Uuid>,
    viewed: ViewedMessages,
    warnings: Vec<String>,
}

impl DeadLetterShowReport {
    fn add(
        &mut self,
        mut letters: ServiceDeadLetters,
        replays: &BTreeMap<Uuid, ReplayPreview>,
        payload: Option<&PayloadFormatter>,
    ) {
        for row in std::mem::take(&mut letters.incarnations) {
            let row = match row {
                DecodedRow::Read(incarnation) => {
                    let id = incarnation.letter.dead_letter_id;
                    let message_id = incarnation.letter.source_id;
                    self.found_ids.extend([id, message_id]);
                    if letters.envelopes.contains_key(&id) {
                        self.viewed.add(&letters.service, [message_id, id]);
                    }

                    let details = DeadLetterDetails::new(
                        incarnation,
                        &mut letters,
                        payload,
                        replays.get(&id),
                    );
                    DecodedRow::Read(details)
                }
                DecodedRow::Unreadable(unreadable) => {
                    self.found_ids.insert(unreadable.id);
                    self.warnings.push(format!(
                        "dead letter {} could not be read: {}",
                        unreadable.id, unreadable.reason
                    ));
                    DecodedRow::Unreadable(unreadable)
                }
            };
            self.rows.push(InService::new(&letters.home, row));
        }

        for schema in &letters.other_schemas.unreadable {
            self.warnings.push(format!(
                "no permission to read schema '{schema}', which may contain a copy of this dead \
                 letter"
            ));
        }
    }
}

/// Predicts the result of replaying each dead letter, if a selected column needs it.
async fn fetch_replay_previews(
    context: &mut Context<'_>,
    services: &[ServiceDeadLetters],
) -> Result<BTreeMap<Uuid, ReplayPreview>> {
    let columns = context.console.layout().select_columns(&KIND)?;
    if !columns.needs(ColumnLookup::ReplayPlan) {
        return Ok(BTreeMap::new());
    }

    let mut ids = Vec::new();
    for letters in services {
        for row in letters.incarnations.iter().filter_map(DecodedRow::as_read) {
            ids.push((letters.service.clone(), row.letter.dead_letter_id));
        }
    }
    preview_replays(context, &ids).await
}

/// Builds a warning for each id that is malformed or matches no dead letter.
async fn unknown_id_warnings(
    context: &mut Context<'_>,
    input: &NamedIds,
    found_ids: &BTreeSet<Uuid>,
) -> Result<Vec<String>> {
    let missing: Vec<Uuid> = input
        .ids
        .iter()
        .copied()
        .filter(|id| !found_ids.contains(id))
        .collect();
    let mut explanations = other_ids::explain_all(context, &missing).await?;

    let mut warnings = Vec::new();
    for id in &missing {
        let explanation = explanations.remove(id);
        warnings.push(explanation.unwrap_or_else(|| format!("no dead letter found for {id}")));
    }
    for word in &input.malformed {
        warnings.push(format!("'{word}' is not a valid ID"));
    }
    Ok(warnings)
}

async fn read_dead_letters(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    with_bodies: bool,
) -> Result<ServiceDeadLetters> {
    let with_full_errors = true;
    let incarnations = incarnations::fetch_for_messages(tx, ids, with_full_errors).await?;
    let dead_letter_ids: Vec<Uuid> = incarnations
        .iter()
        .map(|row| match row {
            DecodedRow::Read(row) => row.letter.dead_letter_id,
            DecodedRow::Unreadable(unreadable) => unreadable.id,
        })
        .collect();

    let mut stacks = BTreeMap::new();
    for row in incarnations.iter().filter_map(DecodedRow::as_read) {
        if let Some(id) = &row.stack_id
            && !stacks.contains_key(id)
        {
            stacks.insert(id.clone(), incarnations::fetch_stack(tx, id).await?);
        }
    }

    let letters = incarnations.iter().filter_map(DecodedRow::as_read);
    let missing_successors = successors::find_missing(tx, letters.map(|row| &row.letter)).await?;

    let count_whole_cohort = true;
    Ok(ServiceDeadLetters {
        service: tx.capabilities().service.clone(),
        home: tx.capabilities().dead_letter_schema().to_owned(),
        recovery: tx.capabilities().recovery_rules(),
        campaigns: campaigns::fetch_by_dead_letter(tx, &dead_letter_ids, count_whole_cohort)
            .await?,
        tenants: BTreeMap::new(),
        causes: BTreeMap::new(),
        trace_urls: BTreeMap::new(),
        recent: None,
        incarnations,
        stacks,
        missing_successors,
        damaged: damage::find_retried_by_service(tx, &dead_letter_ids).await?,
        envelopes: if with_bodies {
            incarnations::fetch_envelopes(tx, &dead_letter_ids).await?
        } else {
            BTreeMap::new()
        },
        other_schemas: if dead_letter_ids.is_empty() {
            OtherSchemaCopies::default()
        } else {
            incarnations::find_in_other_schemas(tx, &dead_letter_ids).await?
        },
    })
}

/// A dead letter with everything that was looked up about it.
pub struct DeadLetterDetails {
    incarnation: Incarnation,
    /// The service that was read, which differs from the row's if services share their table.
    read_from: String,
    next: NextRecovery,
    /// Whether the service will retry the message, and damage it in doing so.
    is_damaged_by_retry: bool,
    was_damaged_by_retry: bool,
    state: DeadLetterState,
    /// Only meaningful if the dead letter was replaced.
    successor: SuccessorFate,
    tenant: Option<String>,
    cause: Option<ErrorCause>,
    /// `None` if the error has no text.
    evidence: Option<ActivitySummary>,
    trace_url: Option<String>,
    replay: Option<ReplayPreview>,
    copies: Option<Vec<OtherSchemaCopy>>,
    campaign: Option<(HeldCohort, bool)>,
    stack: Option<Vec<String>>,
    stored: StoredBody,
    payload: Option<PayloadFormatter>,
}

impl DeadLetterDetails {
    fn new(
        incarnation: Incarnation,
        letters: &mut ServiceDeadLetters,
        payload: Option<&PayloadFormatter>,
        replay: Option<&ReplayPreview>,
    ) -> Self {
        let id = incarnation.letter.dead_letter_id;
        let state = incarnation.letter.state;
        let stack = incarnation
            .stack_id
            .as_ref()
            .and_then(|id| letters.stacks.get(id));
        let missing_successor = incarnation
            .letter
            .replaced_by
            .and_then(|id| letters.missing_successors.get(&id));

        Self {
            read_from: letters.service.clone(),
            next: incarnation.letter.next_recovery,
            is_damaged_by_retry: letters.recovery.damages(&incarnation.letter.source_table)
                && matches!(state, DeadLetterState::WillBeRetried(_)),
            was_damaged_by_retry: letters.damaged.contains(&id),
            state,
            successor: missing_successor.copied().unwrap_or_default(),
            tenant: letters.tenants.remove(&id),
            cause: letters.causes.remove(&id),
            evidence: letters.recent.as_ref().and_then(|recent| {
                recent.summarize([incarnation.letter.error_text.as_deref().and_then(signature)])
            }),
            trace_url: letters.trace_urls.remove(&id),
            replay: replay.cloned(),
            copies: letters.other_schemas.copies.get(&id).cloned(),
            campaign: letters.campaigns.get(&id).cloned(),
            stack: stack.filter(|frames| !frames.is_empty()).cloned(),
            stored: letters.envelopes.remove(&id).unwrap_or_default(),
            payload: payload.cloned(),
            incarnation,
        }
    }

    fn activity(&self) -> ErrorActivity {
        self.evidence.map(|it| it.activity).unwrap_or_default()
    }

    fn favors_replay(&self) -> bool {
        self.cause
            .is_some_and(|cause| self.activity().favors_replay(cause))
    }

    fn is_back_in_queue(&self) -> bool {
        let replay = self.replay.as_ref();
        matches!(
            self.state,
            DeadLetterState::NeedsDecision | DeadLetterState::HeldUntilDeploy
        ) && replay.is_some_and(|replay| replay.is_back_in_queue)
    }

    fn letter(&self) -> &DeadLetter {
        &self.incarnation.letter
    }

    fn summary(&self) -> String {
        let letter = self.letter();
        let error = letter
            .error_text
            .as_deref()
            .map(short_headline)
            .filter(|line| !line.is_empty())
            .unwrap_or_else(|| "no error text".to_owned());
        let attempts = counted(letter.attempts, "attempt", "attempts");

        format!(
            "{} was dead-lettered after {attempts}: {error}",
            short_type(letter.subject_name())
        )
    }

    fn outlook(&self) -> String {
        if self.incarnation.never_ran() {
            format!("nothing; {NEVER_RAN}")
        } else {
            self.letter().describe_outlook(self.next, None)
        }
    }

    /// Describes the campaign for the dead letter's error.
    fn describe_campaign(&self) -> Option<String> {
        let (cohort, is_probe) = self.campaign.as_ref()?;
        let campaign = cohort.campaign.as_ref()?;
        let probe = if *is_probe {
            " This is one of its probes."
        } else {
            ""
        };

        Some(format!(
            "The verdict of build {} is {}.{probe} {}",
            campaign.generation,
            campaign.verdict.name(),
            cohort.describe()
        ))
    }

    fn describe_copies(&self) -> Option<Vec<String>> {
        Some(self.copies.as_ref()?.iter().map(describe_copy).collect())
    }

    /// Formats a stored body, or returns null unless `--payload` or `--raw` was given.
    fn payload_cell(&self, stored: Option<&String>) -> Cell {
        match &self.payload {
            Some(payload) => payload.to_cell(stored.cloned()),
            None => Cell::None,
        }
    }
}

/// Prints the fields of the dead letters, with a placeholder for each unreadable one.
fn print_rows(context: &mut Context<'_>, rows: Vec<ShownDeadLetter>) -> Result<()> {
    let mut writer = context.console.begin_report(&KIND)?;
    for InService { service, row } in rows {
        let written = match row {
            DecodedRow::Read(details) => writer.write_row(&KIND, &InService::new(service, details)),
            DecodedRow::Unreadable(unreadable) => {
                writer.write_cells(placeholder_cells(&KIND, &unreadable, &service, &[]))
            }
        };
        written.map_err(output_error)?;
    }

    writer.finish(None, &Summary::new()).map_err(output_error)
}

fn describe_copy(copy: &OtherSchemaCopy) -> String {
    let state = if copy.recovered {
        "recovered"
    } else {
        "unrecovered"
    };
    format!("{} ({state})", copy.schema)
}

pub static KIND: ReportKind<InService<DeadLetterDetails>> = ReportKind {
    name: "dead-letter",
    version: 1,
    doc: "One dead letter in full",
    columns: &[
        InService::SERVICE,
        Column::new("summary", "what failed, when and with which error")
            .table_only()
            .headline()
            .with_cell(|row| row.summary().into()),
        Column::new("dead_letter_id", "dead letter ID")
            .with_cell(|row| row.letter().dead_letter_id.into()),
        Column::new(
            "message_id",
            "message ID (event_work_id for a perspective event)",
        )
        .with_cell(|row| row.letter().source_id.into()),
        Column::new("table", "source: outbox, inbox, perspective or broker")
            .with_cell(|row| short_table_name(&row.letter().source_table).into()),
        Column::new(
            "message_type",
            "message type; perspective_event for a projection",
        )
        .with_cell(|row| row.letter().message_type.clone().into()),
        Column::new("stream_id", "stream ID").with_cell(|row| row.letter().stream_id.into()),
        Column::new("destination", "destination of an outbox message")
            .with_cell(|row| row.letter().destination.clone().into()),
        Column::new("perspective_name", "perspective name, for a projection")
            .with_cell(|row| row.letter().perspective_name.clone().into()),
        Column::new("event_id", "ID of the event, for a projection")
            .with_cell(|row| row.incarnation.event_id.into()),
        Column::new(
            "at_most_once",
            "the schedule, if the message is a scheduled occurrence that must run at most once",
        )
        .with_cell(|row| row.incarnation.at_most_once_schedule.clone().into()),
        Column::new("failure_reason", "why the message was dead-lettered")
            .with_cell(|row| row.letter().failure_reason.to_string().into()),
        Column::new("attempts", "number of attempts before it was dead-lettered")
            .with_cell(|row| row.letter().attempts.into()),
        Column::new("dead_lettered_at", "when the message was dead-lettered")
            .with_label("Dead-lettered")
            .with_cell(|row| row.letter().dead_lettered_at.into()),
        Column::new(
            "dead_lettered_by",
            "instance that dead-lettered the message; null if an operator did",
        )
        .wide_only()
        .with_cell(|row| row.letter().dead_lettered_by.into()),
        Column::new(
            "generation",
            "generation of the service when it was dead-lettered",
        )
        .with_cell(|row| row.letter().generation.clone().into()),
        Column::new("status", "pending, recovering, held, recovered or given-up")
            .with_cell(|row| row.letter().recovery_status.to_string().into()),
        Column::new(
            "next",
            "what happens next: service (automatic recovery), held, held-until-deploy, \
             held-until-campaign, in-queue (requeued and waiting to run), interrupted (recovery \
             started but did not finish), given-up, done or unknown",
        )
        .with_label("Recovery")
        .with_cell(|row| next_cell(row.next)),
        Column::new(
            "next_at",
            "when the service will recover it; if next is service, null means at the next scan",
        )
        .future_time()
        .wide_only()
        .with_cell(|row| next_at(row.next).into()),
        Column::new(
            "outlook",
            "description of what the service will do with it automatically",
        )
        .leading()
        .with_label("What's next")
        .with_cell(|row| row.outlook().into()),
        Column::new(
            "never_ran",
            "true if the service marked it as recovered, but never ran the message; otherwise null",
        )
        .with_cell(|row| row.incarnation.never_ran().then_some(true).into()),
        Column::new(
            "replay",
            "what `replay` would do without extra flags, or why it would refuse; null if this \
             could not be determined",
        )
        .leading()
        .requires_lookup(ColumnLookup::ReplayPlan)
        .with_cell(|row| row.replay.as_ref().map(ReplayPreview::describe).into()),
        Column::new("recovery_attempts", "number of recovery attempts")
            .wide_only()
            .with_cell(|row| row.letter().recovery_attempts.into()),
        Column::new("last_recovery_at", "when the last recovery started")
            .with_cell(|row| row.incarnation.last_recovery_at.into()),
        Column::new("recovered_at", "when it was recovered")
            .with_cell(|row| row.letter().recovered_at.into()),
        Column::new(
            "retried_on_generations",
            "generations in which it was retried",
        )
        .with_label("Retried on")
        .with_cell(|row| row.incarnation.retried_on_generations.clone().into()),
        Column::new("disposition", "the operator's decision")
            .wide_only()
            .with_cell(|row| row.letter().disposition.to_string().into()),
        Column::new("operator_actor", "the last operator to act on it")
            .with_label("Operator")
            .with_cell(|row| row.incarnation.operator_actor.clone().into()),
        Column::new("operator_notes", "notes added by operators")
            .with_label("Notes")
            .with_cell(|row| row.incarnation.operator_notes.clone().into()),
        Column::new(
            "also_in",
            "other schemas that contain the same dead letter, and whether it was recovered there",
        )
        .with_cell(|row| row.describe_copies().into()),
        Column::new(
            "envelope_bytes",
            "size of the stored envelope on disk, in bytes",
        )
        .wide_only()
        .with_cell(|row| row.incarnation.body_bytes.into()),
        Column::new("signature", "error signature, for use with `--group`")
            .with_cell(|row| signature_cell(row.letter().error_text.as_deref())),
        Column::new("fingerprint", "error fingerprint computed by the service")
            .wide_only()
            .with_cell(|row| row.letter().error_fingerprint.clone().into()),
        Column::new(
            "campaign",
            "verdict, build and status of the service's latest canary campaign for this error; \
             null if there is none",
        )
        .with_cell(|row| row.describe_campaign().into()),
        Column::new("error", "full error text")
            .with_cell(|row| row.incarnation.full_error.clone().into()),
        Column::new(
            "stack",
            "stack frames that the service stored separately, innermost first",
        )
        .with_cell(|row| row.stack.as_ref().map(|frames| frames.join("\n")).into()),
        Column::new(
            "envelope",
            "the body with its metadata; only with --payload (redacted) or --raw (as stored)",
        )
        .with_cell(|row| row.payload_cell(row.stored.body.as_ref())),
        Column::new(
            "metadata",
            "metadata of the dead letter itself; only with --payload or --raw",
        )
        .with_cell(|row| row.payload_cell(row.stored.metadata.as_ref())),
        ACTIVITY.with_cell(|row| row.activity().name().into()),
        ACTIVITY_EVIDENCE.with_cell(|row| row.evidence.map(ActivitySummary::describe).into()),
        CAUSE.with_cell(|row| row.cause.map(ErrorCause::name).into()),
    ],
    id: "dead_letter_id",
    shape: ReportShape::Record,
    summary: &[],
};
