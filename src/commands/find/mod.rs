//! `whizbang find`: searches messages for text, and shows where each one is.

mod blockers;
mod by_id;
mod follow_up;
mod group;
mod sagas;
mod screen;
mod stream;
mod timeline;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use serde_json::{Value, json};

use self::group::HitGroup;
use self::sagas::FoundSagas;
use self::timeline::SearchResult;
use crate::base::duration::{self, format_exact};
use crate::base::sentences::list_in_prose;
use crate::base::time_input::parse_duration;
use crate::domain::scope::ServiceScope;
use crate::domain::text_search::ContentSearch;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::{SuggestedCommand, command, quote};
use crate::output::format::{Format, InService, ReportKind, ReportShape, Summary, fields};
use crate::reporting::answer::show_answer;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::audit;
use crate::store::service::messages::search::{MAX_HITS, SearchOutcome, SearchPlace, search};

/// Replaces a `--within` value that is so large that the deadline would overflow.
const FALLBACK_TIMEOUT: Duration = Duration::from_secs(86_400);

/// The `--within` that is suggested after a timeout is this many times the current one.
const RETRY_TIMEOUT_FACTOR: u32 = 12;
const MIN_RETRY_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Args, Clone, Debug)]
pub struct FindArgs {
    /// Order number, tenant, ticket, any ID, or part of an error or a note (case-insensitive); a
    /// message must contain all the words
    #[arg(value_name = "TEXT", required_unless_present = "tenant")]
    text: Vec<String>,
    /// Only this tenant's messages
    #[arg(long, value_name = "NAME")]
    tenant: Option<String>,
    /// Stop searching after this long and report what was not searched
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = parse_duration)]
    within: Duration,
    /// Search only here, and search message contents even if the text is a known ID
    #[arg(long = "in", value_enum, value_name = "PLACE")]
    places: Vec<SearchArea>,
}

/// Where to look.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
enum SearchArea {
    /// Dead letters
    DeadLetters,
    /// Outbox, inbox and projection rows
    Work,
    /// The event store
    Events,
}

impl SearchArea {
    const fn for_place(place: SearchPlace) -> Self {
        match place {
            SearchPlace::DeadLetters => Self::DeadLetters,
            SearchPlace::Events => Self::Events,
            _ => Self::Work,
        }
    }

    /// The value of `--in`.
    fn name(self) -> &'static str {
        self.into()
    }

    /// The noun for use in a sentence.
    const fn singular(self) -> &'static str {
        match self {
            Self::DeadLetters => "dead letter",
            Self::Work => "queued message",
            Self::Events => "event",
        }
    }

    const fn plural(self) -> &'static str {
        match self {
            Self::DeadLetters => "dead letters",
            Self::Work => "queued messages",
            Self::Events => "events",
        }
    }
}

/// The matches in one service, and how far each place was searched.
struct ServiceResults {
    service: String,
    groups: Vec<HitGroup>,
    searched: Vec<(SearchPlace, SearchOutcome)>,
}

impl ServiceResults {
    /// Adds a group, or merges it into one with the same table and field.
    fn add(&mut self, mut group: HitGroup) {
        for existing in &mut self.groups {
            match existing.merge(group) {
                Some(unmerged) => group = unmerged,
                None => return,
            }
        }
        self.groups.push(group);
    }
}

impl FindArgs {
    /// Lists failed messages first, then waiting ones, then stored events.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let query = ContentSearch::new(&self.text, self.tenant.clone()).ok_or_else(|| {
            Error::usage("the search text is empty")
                .hint("specify an order number, a tenant, an ID or part of an error")
        })?;

        let mut results = self.search_services(context, &query).await?;
        context.update_layout();

        for ServiceResults {
            service, groups, ..
        } in &mut results
        {
            let layout = context.console.layout();
            if layout.shows_screen() && !layout.has_several_services && query.tenant.is_none() {
                stream::replace_with_messages(context, service, groups).await;
            }

            // The hits matter more than their blockers, so a failure here is only a warning.
            if let Err(error) = blockers::add_to_groups(context, service, groups).await {
                context.console.warn(&format!(
                    "could not determine what is blocking these messages: {error}"
                ));
            }

            // A blocker that several messages wait for comes first.
            groups.sort_by_key(|group| !group.blockers.iter().any(|it| it.has_followers));
        }

        let mut sagas = FoundSagas::default();
        if self.places.is_empty() && !context.store.scope().covers_several() {
            let groups = results.iter().flat_map(|it| &it.groups);
            let streams = groups
                .flat_map(HitGroup::hits)
                .filter_map(|hit| hit.stream_id);
            sagas = sagas::find(context, query.phrase.text(), streams.collect()).await;
        }
        let mut groups = results.iter().flat_map(|it| &it.groups);
        if context.console.layout().format == Format::Ids && groups.any(|it| it.hits().len() > 1) {
            context.console.warn(
                "`find` prints only the first id of each place. For all ids, use `dlq list` or \
                 `poison list` with a filter",
            );
        }
        self.print(context, &query, results, sagas)
    }

    /// Searches each service, giving it an equal share of the time that remains.
    async fn search_services(
        &self,
        context: &mut Context<'_>,
        query: &ContentSearch,
    ) -> Result<Vec<ServiceResults>> {
        let start = Instant::now();
        let deadline = start
            .checked_add(self.within)
            .unwrap_or(start + FALLBACK_TIMEOUT);
        let services_in_scope = match context.store.scope() {
            ServiceScope::Only => Some(1),
            ServiceScope::Named(schemas) => Some(schemas.len()),
            ServiceScope::All => None,
        };

        let mut services_done = 0;
        let mut seen_homes = BTreeSet::new();
        let read = async |tx: &mut ReadTx<'_>| {
            let service_count = services_in_scope.unwrap_or(tx.capabilities().services.len());
            let services_left = u32::try_from(service_count.saturating_sub(services_done))
                .unwrap_or(1)
                .max(1);
            let time_share = deadline.saturating_duration_since(Instant::now()) / services_left;
            services_done += 1;

            // On 0.962.0, every service of the database reads the same table.
            let with_dead_letters =
                seen_homes.insert(tx.capabilities().dead_letter_schema().to_owned());
            self.search_service(tx, query, Instant::now() + time_share, with_dead_letters)
                .await
        };
        context.store.read_each(read).await
    }

    async fn search_service(
        &self,
        tx: &mut ReadTx<'_>,
        query: &ContentSearch,
        deadline: Instant,
        with_dead_letters: bool,
    ) -> Result<ServiceResults> {
        let mut results = ServiceResults {
            service: tx.capabilities().service.clone(),
            groups: Vec::new(),
            searched: Vec::new(),
        };

        if self.places.is_empty()
            && let Some(id) = query.phrase.to_uuid()
        {
            results.groups = by_id::find(tx, id).await?;
            results.groups.retain(|group| {
                group
                    .hits()
                    .iter()
                    .all(|hit| query.admits_tenant(hit.tenant.as_deref()))
            });

            // Stop at an index hit. A text search would only add the many messages that mention
            // the id.
            if !results.groups.is_empty() {
                return Ok(results);
            }
        }

        let mut places = SearchPlace::ALL.to_vec();
        places.retain(|&place| {
            let is_wanted =
                self.places.is_empty() || self.places.contains(&SearchArea::for_place(place));
            is_wanted && (place != SearchPlace::DeadLetters || with_dead_letters)
        });

        for (place, mut outcome) in search(tx, &places, query, deadline).await? {
            let hits = std::mem::take(&mut outcome.hits);
            for group in group::group_hits(tx, place, hits).await? {
                results.add(group);
            }
            results.searched.push((place, outcome));
        }

        if self.places.is_empty()
            && let Some(ticket) = audit::find_ticket(tx, query.phrase.text()).await?
        {
            let group = HitGroup::for_ticket(&ticket, &results.service);
            results.groups.push(group);
        }
        Ok(results)
    }

    fn print(
        &self,
        context: &mut Context<'_>,
        query: &ContentSearch,
        results: Vec<ServiceResults>,
        sagas: FoundSagas,
    ) -> Result<ExitStatus> {
        let summary = self.summary(query, &results);
        let extents = search_extents(&results);

        let to_row = |service: &str, group: HitGroup| {
            InService::new(
                service,
                SearchLine {
                    group,
                    query: query.clone(),
                },
            )
        };
        let mut rows = Vec::new();
        for ServiceResults {
            service, groups, ..
        } in results
        {
            rows.extend(groups.into_iter().map(|group| to_row(&service, group)));
        }
        rows.extend(sagas.named.into_iter().map(|group| to_row("", group)));

        for row in &rows {
            screen::abbreviate_ids(context.console, &row.group);
        }
        let mut steps = screen::next_steps(&rows);
        if let Some(saga) = &sagas.stuck {
            // A dead letter is the likely cause, so its step stays first.
            let has_letters = rows.iter().any(|row| row.group.dead_since.is_some());
            steps.insert(usize::from(has_letters).min(steps.len()), saga.step.clone());
        }
        let search = SearchResult {
            is_complete: self.places.is_empty() && extents.iter().all(|it| it.gap.is_none()),
            has_blocked_stream: rows.iter().any(|it| !it.group.blockers.is_empty()),
            stuck_since: rows.iter().filter_map(|it| it.group.stuck_since()).min(),
            stuck_saga: sagas.stuck.as_ref(),
        };
        let status = show_answer(context, &KIND, &rows, &summary, steps, |layout| {
            screen::draw(query, &rows, &extents, search, layout)
        })?;

        for note in self.explain_gaps(query, &extents) {
            context.console.note(&note);
        }

        // An unfinished search doesn't show that nothing matches.
        if status == ExitStatus::Empty && extents.iter().any(|it| it.gap.is_some()) {
            return Ok(ExitStatus::Partial);
        }
        Ok(status)
    }

    fn summary(&self, query: &ContentSearch, results: &[ServiceResults]) -> Summary {
        let mut searched = Vec::new();
        for results in results {
            for (place, outcome) in &results.searched {
                searched.push(json!({
                    "service": results.service,
                    "place": place.name(),
                    "rows": outcome.payloads.rows,
                    "complete": outcome.whole.is_complete,
                    "payloads_complete": outcome.payloads.is_complete,
                }));
            }
        }

        let within = humantime::format_duration(self.within).to_string();
        Summary::from_iter([
            ("text".to_owned(), json!(query.phrase.text())),
            ("within".to_owned(), json!(within)),
            ("searched".to_owned(), Value::Array(searched)),
        ])
    }

    /// Says what was not searched, and how to search it.
    fn explain_gaps(&self, query: &ContentSearch, extents: &[SearchExtent]) -> Vec<String> {
        let within = format_exact(self.within);
        let mut notes = Vec::new();
        let mut without_hops = Vec::new();

        for extent in extents {
            let rows = extent.area.plural();
            match extent.gap {
                None => {}
                Some(SearchGap::Hops) => without_hops.push(extent.area),
                Some(SearchGap::Rows) => notes.push(format!(
                    "Not all {rows} could be searched within {within}. To search longer, run {}.",
                    self.retry_command(query, &[extent.area])
                )),
                Some(SearchGap::FurtherHits) => notes.push(format!(
                    "More than {MAX_HITS} {rows} match. Only the newest are counted."
                )),
            }
        }

        if !without_hops.is_empty() {
            let rows: Vec<&str> = without_hops.iter().map(|area| area.plural()).collect();
            notes.push(format!(
                "The payloads and errors of all {} were searched, but not all their hops, scopes \
                 and metadata. To search those too, run {}.",
                list_in_prose(&rows),
                self.retry_command(query, &without_hops)
            ));
        }
        notes
    }

    fn retry_command(&self, query: &ContentSearch, areas: &[SearchArea]) -> SuggestedCommand {
        let words: Vec<String> = self.text.iter().map(|word| quote(word)).collect();
        let text = words.join(" ");
        let tenant = SuggestedFilter::default().with(FilterFlag::Tenant, &query.tenant);
        let places: String = areas
            .iter()
            .map(|area| format!(" --in {}", area.name()))
            .collect();

        let within = self.retry_timeout();
        command!("find {text}{tenant}{places} --within {within}")
    }

    /// The timeout to suggest for a retry.
    fn retry_timeout(&self) -> String {
        let timeout = self.within.saturating_mul(RETRY_TIMEOUT_FACTOR);
        duration::format_as_argument(timeout.max(MIN_RETRY_TIMEOUT))
    }
}

/// How far an area was searched, over all services.
struct SearchExtent {
    area: SearchArea,
    rows: i64,
    gap: Option<SearchGap>,
}

/// What a search has left out. An area reports the most serious gap, which is the last here.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SearchGap {
    /// The hops, scopes and metadata of some rows.
    Hops,
    Rows,
    /// The rows after the first [`MAX_HITS`] matches.
    FurtherHits,
}

impl SearchGap {
    fn of(outcome: &SearchOutcome) -> Option<Self> {
        if outcome.whole.is_complete {
            None
        } else if outcome.reached_max_hits {
            Some(Self::FurtherHits)
        } else if outcome.payloads.is_complete {
            Some(Self::Hops)
        } else {
            Some(Self::Rows)
        }
    }
}

fn search_extents(results: &[ServiceResults]) -> Vec<SearchExtent> {
    let mut extents: Vec<SearchExtent> = Vec::new();
    for (place, outcome) in results.iter().flat_map(|results| &results.searched) {
        let area = SearchArea::for_place(*place);
        let rows = outcome.payloads.rows;
        let gap = SearchGap::of(outcome);

        match extents.iter_mut().find(|extent| extent.area == area) {
            Some(extent) => {
                extent.rows += rows;
                extent.gap = extent.gap.max(gap);
            }
            None => extents.push(SearchExtent { area, rows, gap }),
        }
    }
    extents
}

/// A group of hits, with the search text that its suggested commands repeat.
pub struct SearchLine {
    group: HitGroup,
    query: ContentSearch,
}

pub static KIND: ReportKind<InService<SearchLine>> = ReportKind {
    name: "found",
    version: 2,
    doc: "Rows from one source that match the text in the same field",
    columns: &fields!(|line| {
        InService::SERVICE,
        /// number of matches
        count: line.group.count(),
        /// where the matches are: dead-letters, outbox, inbox, perspective or events; for an ID,
        /// also event, stream, operation, schedule, instance, record or saga
        place: line.group.place_name(),
        /// the field that matched: id, error, notes, ticket or a path in `--where` syntax
        [wide_only] found_in: line.group.found_in(),
        /// when the newest match was dead-lettered or stored
        [wide_only] at: line.group.hits().iter().map(|hit| hit.created_at).max(),
        /// status of the matches, with counts if they differ
        [wide_only] standing: line.group.status(),
        /// ID of the first match (failed messages first, then newest)
        [wide_only] id: line.group.first_id(),
        /// IDs of all matches
        [wide_only] ids: line.group.ids(),
        /// message type of the first match, or the perspective name for a projection
        [wide_only] message_type: line.group.first_message_type(),
        /// stream ID of the first match
        [wide_only] stream_id: line.group.first_stream_id(),
        /// the type, tenant and status of the matches
        [table_only] summary: line.group.summary(),
        /// the next command to run, and what to know before running it
        next: line.group.next_lines(&line.service, &line.query),
        /// tenants of the matches
        [wide_only] tenants: line.group.tenants(),
    }),
    id: "id",
    shape: ReportShape::List,
    summary: &[
        ("text", "the search text"),
        ("within", "the search timeout"),
        (
            "searched",
            "the sources searched, each with `rows` (how many were examined), `payloads_complete` \
             (whether all payloads and errors were searched) and `complete` (whether everything \
             was); empty if the ID was found through an index",
        ),
    ],
};
