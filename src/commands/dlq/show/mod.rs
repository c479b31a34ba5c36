//! `whizbang dlq show`: shows dead letters in full, with the other failures of the same messages.

mod kind;
mod read;
mod screen;
mod suggestions;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use clap::Args;
use uuid::Uuid;

pub use self::kind::KIND;
use self::read::{ServiceDeadLetters, read_dead_letters};
use crate::base::ids::IdSpace;
use crate::changes::verbs::replay::{ReplayPreview, preview_replays};
use crate::domain::advice::{Hazard, LetterAdvice, LetterSituation, advise};
use crate::domain::campaign::HeldCohort;
use crate::domain::dead_letter::{DeadLetter, NextRecovery};
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::error_activity::{ActivitySummary, ErrorActivity};
use crate::domain::error_text::is_rewind_without_search_path;
use crate::domain::filter::MessageFilter;
use crate::domain::incarnation::Incarnation;
use crate::domain::judgement::ErrorCause;
use crate::domain::postponement::Postponer;
use crate::domain::redact::RawErrors;
use crate::domain::signature::signature;
use crate::error::{ExitStatus, Result};
use crate::flags::ids::{IdArgs, NamedIds, lookup_status};
use crate::output::format::{ColumnLookup, InService, Summary};
use crate::output::terminal::output_error;
use crate::reporting::listing::placeholder_cells;
use crate::reporting::other_ids;
use crate::reporting::payload::{PayloadArgs, PayloadFormatter};
use crate::reporting::view_log::ViewedMessages;
use crate::session::context::Context;
use crate::store::DecodedRow;
use crate::store::service::dead_letters::incarnations::OtherSchemaCopy;
use crate::store::service::dead_letters::successors::SuccessorFate;
use crate::store::service::messages::bodies::StoredBody;
use crate::store::service::recent_errors;

#[derive(Args, Clone, Debug)]
pub struct DlqShowArgs {
    #[command(flatten)]
    ids: IdArgs,
    #[command(flatten)]
    payload: PayloadArgs,
}

impl DlqShowArgs {
    /// Shows all dead letters of each message, newest first.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let input = self.ids.read_for_lookup(context.console)?;
        let payload = self.payload.formatter(context)?;
        let _raw_errors = self.payload.raw.then(RawErrors::show);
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
            // On 0.962.0, every service of the database reads the same table.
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

/// A dead letter with everything that was looked up about it.
pub struct DeadLetterDetails {
    incarnation: Incarnation,
    /// The service that was read, which differs from the row's if services share their table.
    read_from: String,
    next: NextRecovery,
    /// Whether the service will retry the message, and damage it in doing so.
    is_damaged_by_retry: bool,
    was_damaged_by_retry: bool,
    status: DeadLetterStatus,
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
        let status = incarnation.letter.status;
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
            is_damaged_by_retry: letters.rules.damages(&incarnation.letter.source_table)
                && status == DeadLetterStatus::WillBeRetried,
            was_damaged_by_retry: letters.damaged.contains(&id),
            status,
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

    fn advice(&self) -> Option<LetterAdvice> {
        advise(LetterSituation {
            status: self.status,
            cause: self.cause.unwrap_or(ErrorCause::Unknown),
            activity: self.activity(),
            hazard: self.hazard(),
        })
    }

    /// The most decisive hazard. Some show in the rows, even if a replay can't be previewed.
    fn hazard(&self) -> Option<Hazard> {
        let incarnation = &self.incarnation;
        let postponer = incarnation.postponement.as_ref();
        let postponer = postponer.map(|hold| hold.kind.postponer());
        let runs_once = incarnation.at_most_once_schedule.is_some();
        let error = self.letter().error_text.as_deref();
        let is_frozen = error.is_some_and(is_rewind_without_search_path);

        let hazards = [
            self.letter().is_detached.then_some(Hazard::Detached),
            (postponer == Some(Postponer::Repair)).then_some(Hazard::SagaCompensated),
            runs_once.then_some(Hazard::RunsOnlyOnce),
            is_frozen.then_some(Hazard::RewindFails),
            self.is_damaged_by_retry.then_some(Hazard::DamagedByRetry),
        ];
        let previewed = self.replay.iter().flat_map(|it| it.hazards.iter().copied());
        Hazard::choose(self.status, hazards.into_iter().flatten().chain(previewed))
    }

    fn is_back_in_queue(&self) -> bool {
        (self.status == DeadLetterStatus::NeedsDecision || self.letter().has_weak_hold())
            && self.hazard() == Some(Hazard::BackInQueue)
    }

    fn letter(&self) -> &DeadLetter {
        &self.incarnation.letter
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
