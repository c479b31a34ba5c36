//! `whizbang stream blocked`: lists the blocked streams, longest waiting first, or explains why one
//! stream is blocked.

pub mod explain;
mod kind;
mod lane_report;
mod queue;
mod screen;
mod table;

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use serde_json::json;
use uuid::Uuid;

pub use self::kind::{KIND, SURVEY_FIELDS, survey_fields};
use super::show::truncation_note;
use crate::base::cursor::CursorKey;
use crate::base::ids::{IdSpace, parse_uuid};
use crate::base::instant::Instant;
use crate::base::json_path::WhereClause;
use crate::base::sentences::{as_clause, as_sentence};
use crate::base::time_input::parse_duration;
use crate::commands::operation::waves::note_all_left;
use crate::domain::circuit_breaker::{PausedType, describe_way_to_end};
use crate::domain::claim_window::CrowdedQueue;
use crate::domain::diagnosis::{
    BrokerOutage, LaneSurvey, RowFacts, ServiceCircumstances, SurveyScope, WaitCause, WaitLabel,
    diagnose_row,
};
use crate::domain::filter::MessageFilter;
use crate::domain::judgement::Judgement;
use crate::domain::postponement::Operator;
use crate::domain::recorded::Recorded;
use crate::domain::rejection::{BrokerFault, RejectedMessages};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::{ExitStatus, Result};
use crate::flags::classes::ClassFilterArgs;
use crate::flags::filters::{judge_for, with_tenant};
use crate::invocation::suggest::command;
use crate::monitoring::health::pauses;
use crate::output::format::{
    Cell, ColumnLookup, ColumnSelection, InService, NextStep, ReportKind, Summary,
};
use crate::output::terminal::Console;
use crate::reporting::listing::FirstLines;
use crate::reporting::listing::{self, PageArgs, PageStart};
use crate::reporting::message_fields::PageContents;
use crate::reporting::partial_reads::needs_all_rows;
use crate::reporting::verdicts::judge_rows;
use crate::session::context::Context;
use crate::store::Store;
use crate::store::service::health::{self, CheckupExtent};
use crate::store::service::messages::contents::MessageContents;
use crate::store::service::messages::rejections;
use crate::store::service::streams::{self, LanePosition};
use crate::store::service::work_rows;
use crate::store::{DecodedRow, ReadTx};

/// The maximum number of `--where` matches whose streams are looked up.
const MAX_MATCHES: i64 = 10_000;

#[derive(Args, Clone, Debug)]
pub struct StreamBlockedArgs {
    /// Stream to explain, or a message, event or dead letter in it
    #[arg(value_name = "ID", value_parser = parse_uuid, conflicts_with_all = ["limit", "after"])]
    id: Option<Uuid>,
    /// Explain the message that has been due the longest
    #[arg(
        long,
        conflicts_with_all = [
            "id", "limit", "after", "conditions", "count_followers", "stalled", "working",
        ]
    )]
    oldest: bool,
    /// Only streams in this table
    #[arg(long = "table", value_enum, value_name = "TABLE")]
    tables: Vec<WorkTable>,
    /// Only streams with a message that has this value in its metadata, scope or body, such as
    /// `payload.OrderNumber=4711`
    #[arg(long = "where", value_name = "PATH=VALUE", conflicts_with = "id")]
    conditions: Vec<WhereClause>,
    /// Only streams with messages for this tenant
    #[arg(long, value_name = "NAME", conflicts_with_all = ["id", "oldest"])]
    tenant: Option<String>,
    // These apply to the error of a stream's first waiting message.
    #[command(flatten)]
    classes: ClassFilterArgs,

    /// Count the messages behind the first one, even if that is slow
    #[arg(long, conflicts_with = "id")]
    count_followers: bool,
    /// Only streams that are stuck and need attention
    #[arg(long = "stuck", conflicts_with_all = ["id", "oldest"])]
    stalled: bool,
    /// Include projections that an instance is processing
    #[arg(long, conflicts_with = "id")]
    working: bool,
    /// Timeout for each unindexed search [default: 2s; without ID, 500ms, skipping large tables;
    /// with --thorough or --fail-if-found, the statement timeout]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    scan_limit: Option<Duration>,
    #[command(flatten)]
    page: PageArgs,
}

impl StreamBlockedArgs {
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<ExitStatus> {
        if needs_all_rows(context) {
            self.scan_limit
                .get_or_insert(context.store.timeouts().statement);
        }
        if self.oldest {
            let oldest_by_service = context
                .store
                .read_each(async |tx| streams::find_oldest(tx, &self.tables).await)
                .await?;
            self.id = oldest_by_service
                .into_iter()
                .flatten()
                .min()
                .map(|waiting| waiting.message_id);

            if self.id.is_none() {
                return explain::report_nothing_waiting(context);
            }
        }

        if let Some(id) = self.id {
            let filter = explain::LaneFilter {
                tables: self.tables,
                classes: self.classes.into(),
                fail_if_found: self.page.fail_if_found,
            };
            return explain::run(context, id, self.scan_limit, &filter).await;
        }

        let classes = self.classes.into();
        let verdict_filter = MessageFilter {
            judge: judge_for(&classes, &context.settings)?,
            classes,
            ..MessageFilter::default()
        };

        let filter = streams::BlockedFilter {
            tables: self.tables,
            streams: None,
            stalled_only: self.stalled,
            include_working: self.working,
            count_followers: self.count_followers,
            scan_limit: self
                .scan_limit
                .map(|limit| limit.min(context.store.timeouts().statement)),
            tables_with_unindexed_rows: None,
        };

        let conditions = with_tenant(self.conditions, self.tenant);
        let mut list = BlockedStreams {
            filter,
            conditions,
            verdict_filter,
            reader: context.reader(),
            shows_steps: context.console.layout().is_human_readable(),
            ..BlockedStreams::default()
        };

        let status = listing::run(context, &mut list, &self.page).await?;
        list.report_rejections(context.console);
        list.report_outages(context);
        list.report_crowded_queues(context);
        list.report_pauses(context);
        list.suggest_next_steps(context);
        if list.has_waves && list.shows_steps {
            note_all_left(context).await;
        }

        let has_gaps = list.by_service.values().any(|it| !it.gaps.is_empty());
        if has_gaps && list.worst_shown.is_none() && needs_all_rows(context) {
            return Ok(ExitStatus::Partial);
        }
        Ok(status)
    }
}

/// Fetches the heads of the streams that have been blocked the longest.
pub async fn fetch_heads(
    store: &mut Store,
    filter: streams::BlockedFilter,
    limit: usize,
) -> Result<FirstLines<BlockedHead>> {
    let mut list = BlockedStreams {
        filter,
        ..BlockedStreams::default()
    };
    listing::fetch_first(store, &mut list, limit).await
}

#[derive(Default)]
struct BlockedStreams {
    filter: streams::BlockedFilter,
    conditions: Vec<WhereClause>,
    /// The filter by verdict, with the rules that decide verdicts.
    verdict_filter: MessageFilter,
    /// Whether `--where` matched more than [`MAX_MATCHES`] messages.
    is_truncated: bool,
    by_service: BTreeMap<String, ServiceSurvey>,
    /// The services whose broker has rejected publishes.
    rejections: BTreeMap<String, (Option<BrokerFault>, RejectedMessages)>,
    shows_steps: bool,
    reader: Operator,
    /// Whether a replay sends one of the streams in waves.
    has_waves: bool,
    /// The first stuck lane that was shown, or else the first lane.
    worst_shown: Option<ShownLane>,
}

struct ShownLane {
    service: String,
    /// The stream, or the message if it has none.
    id: Uuid,
    is_stuck: bool,
}

impl BlockedStreams {
    fn scope(&self) -> SurveyScope {
        let is_filtered = !self.conditions.is_empty()
            || !self.filter.tables.is_empty()
            || self.filter.stalled_only
            || self.verdict_filter.has_client_side_conditions();

        if is_filtered {
            SurveyScope::Filtered
        } else {
            SurveyScope::All
        }
    }

    fn take_paused_types(&mut self, service: &str) -> Vec<PausedType> {
        let survey = self.by_service.remove(service);
        survey.map(|survey| survey.paused_types).unwrap_or_default()
    }

    fn survey(&self) -> LaneSurvey {
        self.by_service.values().map(|service| service.survey).sum()
    }

    /// Warns about the brokers that have rejected publishes, and suggests the steps in their order.
    fn report_rejections(&self, console: &mut Console) {
        for (name, (fault, messages)) in &self.rejections {
            let warning = match (&messages.unparked_error, fault) {
                (Some(error), _) => BrokerFault::from_error(error).describe_alarm(),
                _ if !self.shows_steps => continue,
                (None, Some(fault)) => format!(
                    "RabbitMQ has rejected publishes. {}",
                    fault.describe_possible_loss()
                ),
                (None, None) => {
                    "RabbitMQ has rejected publishes, and these streams wait for the result of a trial."
                        .to_owned()
                }
            };
            let parked = messages.parked.iter().map(|row| row.message_id);
            let parked = parked.chain(messages.tried.iter().map(|it| it.message_id));
            console.abbreviate(IdSpace::Messages, parked);
            self.warn_about(name, &warning, console);
            if let Some(omission) = messages.describe_left_out() {
                self.warn_about(name, &omission, console);
            }

            let steps = queue::rejection_steps(messages, None, name);
            console.make_room_for_steps(steps.len());
            console.suggest(steps);
        }
    }

    /// Warns about the services that can't send, although none of their streams need be blocked.
    fn report_outages(&self, context: &mut Context<'_>) {
        for (name, service) in &self.by_service {
            if let Some(warning) = &service.stuck_instance {
                self.warn_about(name, &as_clause(warning), context.console);
            }
            let Some(outage) = &service.broker_outage else {
                continue;
            };
            let console = &mut *context.console;
            console.abbreviate(IdSpace::Messages, [outage.message_id]);
            let warning = format!("outbox messages are late. {}", outage.explain());
            self.warn_about(name, &warning, console);

            let explain = command!("stream blocked {}", outage.message_id);
            context.suggest(&explain.for_service(name.as_str()), "look at one of them");
        }
    }

    /// Warns about the queues that blocked messages have stopped, or can stop.
    fn report_crowded_queues(&self, context: &mut Context<'_>) {
        for (name, service) in &self.by_service {
            for queue in &service.crowded_queues {
                let console = &mut *context.console;
                console.abbreviate(IdSpace::Messages, [queue.largest_stream]);
                self.warn_about(name, &as_clause(&queue.describe()), console);
            }
            context
                .console
                .suggest(queue::way_out_steps(&service.crowded_queues, name));
        }
    }

    /// Warns about the types that a circuit breaker has paused.
    fn report_pauses(&self, context: &mut Context<'_>) {
        let redactor = context.settings.redactor();
        let now = context.console.layout().now;
        for (name, service) in &self.by_service {
            for paused in &service.paused_types {
                let pause = pauses::describe_pause(paused, now);
                let cause = pauses::describe_cause(paused, &redactor);
                let cause = cause.trim_end_matches('.');
                let end = describe_way_to_end(&paused.name, Some(name));
                self.warn_about(
                    name,
                    &format!("{pause}, because {cause}. {end}"),
                    context.console,
                );
            }
        }
    }

    fn warn_about(&self, service: &str, warning: &str, console: &mut Console) {
        if self.by_service.len() > 1 {
            console.warn(&format!("{service}: {warning}"));
        } else {
            console.warn(warning);
        }
    }

    fn suggest_next_steps(&self, context: &mut Context<'_>) {
        let Some(lane) = &self.worst_shown else {
            return;
        };

        // The list is ordered by age, so stuck streams may be among the others or on a later page.
        let survey = self.survey();
        let is_mixed = survey.stalled > 0 && survey.resuming_count() > 0;
        let list_stuck = (is_mixed && self.scope() == SurveyScope::All).then(|| {
            let command = command!("stream blocked --stuck").in_whole_fleet();
            NextStep::new(&command, "list only the stuck streams")
        });

        let explain = command!("stream blocked {}", lane.id).for_service(lane.service.as_str());
        let steps = if lane.is_stuck {
            [
                Some(NextStep::new(&explain, "see why it is stuck")),
                list_stuck,
            ]
        } else {
            [
                list_stuck,
                Some(NextStep::new(&explain, "see why it waits")),
            ]
        };
        context.console.suggest(steps.into_iter().flatten());
    }
}

/// Totals for all streams of a service, shown or not.
struct ServiceSurvey {
    survey: LaneSurvey,
    gaps: Vec<String>,
    /// The reason why the service claims no work at all, if there is one.
    standstill: Option<&'static str>,
    awaits_lock: bool,
    broker_outage: Option<BrokerOutage>,
    stuck_instance: Option<String>,
    crowded_queues: Vec<CrowdedQueue>,
    paused_types: Vec<PausedType>,
    /// Notes about the service as a whole.
    notes: Vec<String>,
}

/// A blocked lane. Its position is known even if its head is unreadable.
struct BlockedLane {
    service: String,
    position: LanePosition,
    stream_id: Option<Uuid>,
    head: DecodedRow<BlockedHead>,
}

/// The head of a blocked lane, and why it doesn't run.
pub struct BlockedHead {
    stream_id: Option<Uuid>,
    since: Instant,
    pub followers: Option<i64>,
    pub facts: RowFacts,
    pub cause: WaitCause,
    label: WaitLabel,
    judgement: Option<Judgement>,
    contents: MessageContents,
}

impl BlockedLane {
    /// Diagnoses a lane. `next_judgement` is called only if the lane's head is readable.
    fn new(
        service: &str,
        lane: streams::BlockedLaneHead,
        circumstances: &ServiceCircumstances,
        contents: &PageContents,
        next_judgement: impl FnOnce() -> Option<Judgement>,
    ) -> Self {
        let stream_id = lane.stream_id();
        let head = lane.head.map(|facts| {
            let cause = diagnose_row(&facts, circumstances);
            BlockedHead {
                stream_id,
                since: lane.position.since,
                followers: lane.follower_count,
                label: WaitLabel::new(&facts, &cause),
                contents: contents.of(facts.row.message_id),
                cause,
                facts,
                judgement: next_judgement(),
            }
        });

        Self {
            service: service.to_owned(),
            position: lane.position,
            stream_id,
            head,
        }
    }
}

impl BlockedHead {
    fn parked_by(&self) -> Option<Uuid> {
        Some(self.facts.parked_by.as_ref()?.operation_id)
    }
}

impl CursorKey for LanePosition {
    fn to_parts(&self) -> Vec<String> {
        vec![
            self.since.to_pg_micros().to_string(),
            self.table.clone(),
            self.stream.to_string(),
            self.perspective.clone(),
            self.head.to_string(),
        ]
    }

    fn from_parts(parts: &[&str]) -> Option<Self> {
        let [since, table, stream, perspective, head] = parts else {
            return None;
        };

        Some(Self {
            since: Instant::from_pg_micros(since.parse().ok()?),
            table: (*table).to_owned(),
            stream: parse_uuid(stream).ok()?,
            perspective: (*perspective).to_owned(),
            head: parse_uuid(head).ok()?,
        })
    }
}

impl listing::PagedList for BlockedStreams {
    type Row = BlockedLane;
    type Line = BlockedHead;
    type Key = LanePosition;

    fn kind(&self) -> &'static ReportKind<InService<BlockedHead>> {
        &KIND
    }

    async fn fetch_page(
        &mut self,
        tx: &mut ReadTx<'_>,
        after: Option<&PageStart<LanePosition>>,
        limit: i64,
        shown: &ColumnSelection,
    ) -> Result<Vec<Self::Row>> {
        let mut circumstances = streams::fetch_circumstances_and_prefetch_health(tx).await?;
        let checkup = health::run_checkup(tx, CheckupExtent::Quick, &circumstances).await?;

        let mut filter = self.filter.clone();
        if !self.conditions.is_empty() {
            let matches = streams::find_matching(tx, &self.conditions, None, MAX_MATCHES).await?;
            self.is_truncated |= matches.is_truncated;
            let streams = matches.messages.into_iter().map(|(_, stream)| stream);
            filter.streams = Some(streams.collect());
        }

        let after = after.map(|after| (&after.key, after.inclusive));
        let blocked = streams::find_blocked(tx, &filter, after, &circumstances, limit).await?;
        let survey = blocked.survey();
        let awaits_lock = blocked.awaits_lock();
        circumstances.overdue_for_grouping = blocked.overdue_for_grouping;

        let service = tx.capabilities().service.clone();
        let mut notes = checkup.notes;
        notes.extend(circumstances.service_notes(&service));
        let service_survey = ServiceSurvey {
            survey,
            awaits_lock,
            gaps: blocked.gaps,
            standstill: circumstances.standstill_reason(),
            broker_outage: circumstances.broker_outage.clone(),
            stuck_instance: circumstances.describe_stuck_instance(),
            crowded_queues: circumstances.crowded_queues.clone(),
            paused_types: match after {
                None => work_rows::pauses::list_types(tx).await?,
                // An earlier page has found them.
                Some(_) => self.take_paused_types(&service),
            },
            notes,
        };
        self.by_service.insert(service.clone(), service_survey);

        let heads: Vec<&WorkRow> = blocked
            .lanes
            .iter()
            .filter_map(|row| row.head.as_read())
            .map(|head| &head.row)
            .collect();
        self.has_waves |= heads.iter().any(|head| head.is_in_wave());
        let fault = heads.iter().find_map(|head| head.broker_fault());
        let facts = blocked.lanes.iter().filter_map(|row| row.head.as_read());
        let parks = facts.filter_map(|head| Some(head.parked_by.as_ref()?.operation_id));
        if !self.rejections.contains_key(&service)
            && (fault.is_some()
                || self.shows_steps && rejections::has_park_of_trial(tx, parks.collect()).await?)
        {
            let messages = if self.shows_steps {
                rejections::fetch_messages(tx, &self.reader).await?
            } else {
                RejectedMessages {
                    unparked_error: rejections::fetch_unparked_error(tx).await?,
                    ..RejectedMessages::default()
                }
            };
            self.rejections.insert(service.clone(), (fault, messages));
        }
        let needs_verdicts =
            shown.needs(ColumnLookup::Verdict) || self.verdict_filter.has_client_side_conditions();
        let mut judged = judge_rows(tx, &self.verdict_filter, needs_verdicts, &heads)
            .await?
            .into_iter();

        let ids = heads.iter().map(|head| head.message_id);
        let contents = PageContents::fetch(tx, shown, [], ids).await?;
        let lanes = blocked.lanes.into_iter().map(|lane| {
            BlockedLane::new(&service, lane, &circumstances, &contents, || {
                judged.next()?.judgement
            })
        });
        Ok(lanes.collect())
    }

    fn matches_filter(&self, row: &Self::Row) -> bool {
        match &row.head {
            DecodedRow::Read(head) => self
                .verdict_filter
                .admits(head.facts.row.error.as_deref(), head.judgement.as_ref()),
            DecodedRow::Unreadable(_) => !self.verdict_filter.has_client_side_conditions(),
        }
    }

    fn key(&self, row: &Self::Row) -> LanePosition {
        row.position.clone()
    }

    fn on_row_shown(&mut self, row: &Self::Row) {
        let is_stuck = row
            .head
            .as_read()
            .is_some_and(|head| head.cause.is_stalled());
        let worst = self.worst_shown.as_ref();

        if worst.is_none_or(|worst| is_stuck && !worst.is_stuck) {
            self.worst_shown = Some(ShownLane {
                service: row.service.clone(),
                id: row.stream_id.unwrap_or(row.position.head),
                is_stuck,
            });
        }
    }

    fn known_cells(&self, row: &Self::Row) -> Vec<(&'static str, Cell)> {
        let LanePosition {
            since,
            table,
            perspective,
            ..
        } = &row.position;
        let perspective = Some(perspective).filter(|name| !name.is_empty()).cloned();

        vec![
            ("stream_id", row.stream_id.into()),
            ("table", Recorded::decode(table).short_name().into()),
            ("perspective_name", perspective.into()),
            ("since", (*since).into()),
        ]
    }

    fn summary(&self) -> Summary {
        let services = || self.by_service.values();
        let gaps: Vec<&String> = services().flat_map(|service| &service.gaps).collect();

        let mut summary: Summary = survey_fields(&self.survey()).collect();
        summary.insert("not_searched".to_owned(), json!(gaps));
        summary
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for (name, service) in &self.by_service {
            // An empty list already says that nothing is blocked.
            let survey = service.survey;
            if survey.total == 0 && !survey.is_incomplete && self.scope() == SurveyScope::All {
                continue;
            }
            // The totals would promise that nothing needs attention.
            let has_warning = service.broker_outage.is_some()
                || service.awaits_lock
                || service.stuck_instance.is_some()
                || !service.crowded_queues.is_empty()
                || !service.paused_types.is_empty();
            let rejected = self.rejections.get(name);
            let is_losing = rejected.is_some_and(|(_, it)| it.unparked_error.is_some());
            if is_losing || survey.stalled == 0 && has_warning {
                continue;
            }

            let totals = survey.describe(service.standstill, self.scope());
            if self.by_service.len() > 1 {
                notes.push(format!("{name}: {totals}"));
            } else {
                notes.push(totals);
            }
        }

        for service in self.by_service.values() {
            let remarks = service.notes.iter().chain(&service.gaps);
            notes.extend(remarks.map(|remark| as_sentence(remark)));
        }
        if self.is_truncated {
            notes.push(truncation_note(MAX_MATCHES));
        }
        notes
    }

    fn note_when_empty(&self) -> Option<&'static str> {
        WhereClause::empty_result_hint(&self.conditions)
    }

    fn to_line(&self, row: Self::Row) -> DecodedRow<BlockedHead> {
        row.head
    }
}
