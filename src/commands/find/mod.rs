//! `whizbang find`: which messages contain a text, what state they are in, and what to do next.

mod blockers;
mod by_id;
mod group;

use std::collections::BTreeSet;
use std::time::{Duration, Instant as Clock};

use clap::{Args, ValueEnum};
use serde_json::{Value, json};

use self::group::Group;
use crate::base::duration::{self, exact};
use crate::base::ids::parse_uuid;
use crate::base::text::counted;
use crate::base::time_input::parse_duration;
use crate::changes::verbs::replay::outlooks;
use crate::domain::scope::Scope;
use crate::domain::text_search::Search;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::{command, quote};
use crate::output::format::{Column, InService, Kind, Shape, Summary};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::messages::search::{ENOUGH, Place, SearchOutcome, search};
use crate::store::service::sagas::{self, library};

/// The largest group that is judged for a replay. More would take long, and `dlq list` suits them
/// better.
const MAX_JUDGED: usize = 50;

#[derive(Args, Clone, Debug)]
pub struct Find {
    /// Order number, tenant, any ID or part of an error (case-insensitive); a message must contain
    /// all the words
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
    const fn of(place: Place) -> Self {
        match place {
            Place::DeadLetters => Self::DeadLetters,
            Place::Events => Self::Events,
            _ => Self::Work,
        }
    }

    /// The value of `--in`.
    fn name(self) -> &'static str {
        self.into()
    }

    /// The noun for use in a sentence.
    const fn row(self) -> &'static str {
        match self {
            Self::DeadLetters => "dead letter",
            Self::Work => "work row",
            Self::Events => "event",
        }
    }

    const fn rows(self) -> &'static str {
        match self {
            Self::DeadLetters => "dead letters",
            Self::Work => "work rows",
            Self::Events => "events",
        }
    }
}

/// What was found in one service, and how far each place was searched.
struct ServiceResults {
    service: String,
    groups: Vec<Group>,
    searched: Vec<(Place, SearchOutcome)>,
}

impl Find {
    /// Searches failed messages first, then waiting ones, then the event store.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let sought = Search::new(&self.text, self.tenant.clone()).ok_or_else(|| {
            Error::usage("the search text is empty")
                .hint("specify an order number, a tenant, an ID or part of an error")
        })?;
        let begun = Clock::now();

        // A limit that would overflow the clock is replaced by one day.
        let end = begun
            .checked_add(self.within)
            .unwrap_or(begun + Duration::from_secs(86_400));
        let named = match context.store.scope() {
            Scope::Only => Some(1),
            Scope::Named(schemas) => Some(schemas.len()),
            Scope::All => None,
        };
        let mut done = 0;
        let mut homes = BTreeSet::new();
        let mut results = context
            .store
            .read_each(async |tx| {
                let services = named.unwrap_or(tx.capabilities().services.len());
                let left = end.saturating_duration_since(Clock::now());
                let share = left
                    / u32::try_from(services.saturating_sub(done))
                        .unwrap_or(1)
                        .max(1);
                done += 1;

                // Era B: every service of the database reads the same table.
                let first = homes.insert(tx.capabilities().dead_letter_home().to_owned());
                self.search_service(tx, &sought, Clock::now() + share, first)
                    .await
            })
            .await?;

        context.adopt_server_clock();
        for ServiceResults {
            service, groups, ..
        } in &mut results
        {
            // The hits matter more than the advice, so a failure here is only a note.
            if let Err(error) = blockers::advise(context, service, groups).await {
                context.console.note(&format!(
                    "could not determine what is blocking these messages: {error}"
                ));
            }

            // Advice that frees several messages comes first.
            groups.sort_by_key(|group| !group.holds_up_others());
        }

        self.judge(context, &mut results).await?;
        let sagas = self.sagas(context, &sought).await?;
        self.report(context, &sought, results, sagas)
    }

    async fn search_service(
        &self,
        tx: &mut ReadTx<'_>,
        sought: &Search,
        end: Clock,
        first: bool,
    ) -> Result<ServiceResults> {
        let service = tx.capabilities().service.clone();
        let mut results = ServiceResults {
            service,
            groups: Vec::new(),
            searched: Vec::new(),
        };

        if let Some(id) = sought.phrase.id().filter(|_| self.places.is_empty()) {
            results.groups = by_id::find(tx, id).await?;
            results.groups.retain(|group| {
                group
                    .hits()
                    .iter()
                    .all(|hit| sought.admits_tenant(hit.tenant.as_deref()))
            });

            // An index hit is the answer. A text search would only add the many messages that
            // mention the id.
            if !results.groups.is_empty() {
                return Ok(results);
            }
        }

        for place in Place::ALL {
            let wanted = self.places.is_empty() || self.places.contains(&SearchArea::of(place));
            if !wanted || place == Place::DeadLetters && !first {
                continue;
            }

            // A large table must not use up the time of those after it.
            let now = Clock::now();
            let left = end.saturating_duration_since(now);
            let until = if Some(&place) == Place::ALL.last() {
                end
            } else {
                now + left / 2
            };
            let mut searched = search(tx, place, sought, until).await?;
            let hits = std::mem::take(&mut searched.hits);

            for group in group::of_hits(tx, place, hits).await? {
                let unmerged = results
                    .groups
                    .iter_mut()
                    .try_fold(group, |group, known| known.join(group));
                results.groups.extend(unmerged);
            }

            results.searched.push((place, searched));
        }

        Ok(results)
    }

    /// Works out what a replay would do with the dead letters that were found.
    async fn judge(&self, context: &mut Context<'_>, results: &mut [ServiceResults]) -> Result<()> {
        let letters = results.iter().flat_map(|results| {
            let of = |group: &Group| group.letters(MAX_JUDGED);
            results
                .groups
                .iter()
                .flat_map(of)
                .map(|letter| (results.service.clone(), letter))
        });
        let letters: Vec<_> = letters.collect();
        let outlooks = outlooks(&mut context.store, &context.settings, &letters).await?;
        results
            .iter_mut()
            .flat_map(|results| &mut results.groups)
            .for_each(|group| group.judge(&outlooks));

        Ok(())
    }

    /// The sagas whose id is the text. A failing query is ignored here, because other commands
    /// report it.
    async fn sagas(&self, context: &mut Context<'_>, sought: &Search) -> Result<Vec<Group>> {
        let mut found = Vec::new();
        if !self.places.is_empty() || context.store.scope().several() {
            return Ok(found);
        }

        let mut definitions = context.settings.sagas.shown().value.clone();
        // The ids of the library's sagas are UUIDs, so other searches needn't look for their
        // tables.
        if context.settings.library_sagas.value && parse_uuid(sought.phrase.text()).is_ok() {
            let library = context
                .store
                .read(async |tx| {
                    library::definitions(tx, &definitions, Some(library::QUICK)).await?
                })
                .await;
            definitions.extend(library.unwrap_or_default().definitions);
        }

        for definition in definitions {
            let ids = [sought.phrase.text().to_owned()];
            let sagas = context
                .store
                .read(async |tx| sagas::find(tx, &definition, &ids).await)
                .await;
            let sagas = sagas.unwrap_or_default().into_iter();
            found.extend(sagas.map(|saga| Group::of_saga(&definition.name, &saga.saga_id)));
        }

        Ok(found)
    }

    fn report(
        &self,
        context: &mut Context<'_>,
        sought: &Search,
        results: Vec<ServiceResults>,
        sagas: Vec<Group>,
    ) -> Result<ExitStatus> {
        let searched: Vec<Value> = results
            .iter()
            .flat_map(|results| results.searched.iter().map(move |one| (&results.service, one)))
            .map(|(service, (place, searched))| {
                json!({"service": service, "place": place.name(), "rows": searched.rows, "complete": searched.complete})
            })
            .collect();

        let summary = Summary::from_iter([
            ("text".to_owned(), json!(sought.phrase.text())),
            (
                "within".to_owned(),
                json!(humantime::format_duration(self.within).to_string()),
            ),
            ("searched".to_owned(), Value::Array(searched)),
        ]);

        let extents = extents(&results);
        let line = |service: &str, group: Group| {
            InService::new(
                service,
                SearchLine {
                    group,
                    sought: sought.clone(),
                },
            )
        };

        let rows: Vec<_> = results
            .into_iter()
            .flat_map(|results| {
                let service = results.service;
                results
                    .groups
                    .into_iter()
                    .map(move |group| line(&service, group))
            })
            .chain(sagas.into_iter().map(|group| line("", group)))
            .collect();
        let nothing = rows.is_empty();
        let status = context.emit(&KIND, &rows, &summary)?;

        if nothing && context.console.layout().is_for_people() {
            context.console.print(&format!(
                "No matches for `{}`.\n{}.\n",
                sought.phrase.text(),
                describe_extents(&extents)
            ))?;
        }

        for extent in extents.iter().filter(|extent| !extent.complete) {
            let place = extent.place;
            let within = self.longer_limit();
            let place_name = place.name();
            let text: Vec<String> = self.text.iter().map(|word| quote(word)).collect();
            let text = text.join(" ");
            let tenant = group::tenant_flag(sought);
            let again = command!("find {text}{tenant} --in {place_name} --within {within}");

            context.console.note(&if extent.enough {
                format!(
                    "more than {ENOUGH} {} match; only the newest are counted",
                    place.rows()
                )
            } else {
                format!(
                    "could not search all {} within {}; to search longer: {}",
                    place.rows(),
                    exact(self.within),
                    again.line()
                )
            });
        }

        Ok(status)
    }

    /// The timeout to suggest for a retry.
    fn longer_limit(&self) -> String {
        duration::argument(self.within.saturating_mul(12).max(Duration::from_secs(60)))
    }
}

/// How far a place was searched, over all services.
struct Extent {
    place: SearchArea,
    rows: i64,
    complete: bool,
    /// Whether some search ended because it had found enough.
    enough: bool,
}

fn extents(results: &[ServiceResults]) -> Vec<Extent> {
    let mut extents: Vec<Extent> = Vec::new();
    for (place, searched) in results.iter().flat_map(|results| &results.searched) {
        let place = SearchArea::of(*place);
        let &SearchOutcome {
            rows,
            complete,
            enough,
            ..
        } = searched;

        match extents.iter_mut().find(|extent| extent.place == place) {
            Some(extent) => {
                extent.rows += rows;
                extent.complete &= complete;
                extent.enough |= enough;
            }
            None => extents.push(Extent {
                place,
                rows,
                complete,
                enough,
            }),
        }
    }
    extents
}

/// Says what was searched, such as `Searched 40 dead letters and 12 events`.
fn describe_extents(extents: &[Extent]) -> String {
    let seen: Vec<String> = extents
        .iter()
        .map(|extent| counted(extent.rows, extent.place.row(), extent.place.rows()))
        .collect();

    match seen.split_last() {
        Some((last, [])) => format!("Searched {last}"),
        Some((last, others)) => format!("Searched {} and {last}", others.join(", ")),
        None => "Nothing was searched".to_owned(),
    }
}

/// A group of hits, with the search text that its suggested commands repeat.
pub struct SearchLine {
    group: Group,
    sought: Search,
}

pub static KIND: Kind<InService<SearchLine>> = Kind {
    name: "found",
    version: 1,
    doc: "Rows from one source that match the text in the same field",
    columns: &[
        InService::SERVICE,
        Column::new("count", "number of matches")
            .right()
            .shows(|line| line.group.count().into()),
        Column::new(
            "place",
            "where the matches are: dead-letters, outbox, inbox, perspective or events; for an ID, \
             also event, stream, operation, schedule, instance, record or saga",
        )
        .shows(|line| line.group.place_name().into()),
        Column::new(
            "found_in",
            "the field that matched: id, error or a path in `--where` syntax",
        )
        .wide()
        .shows(|line| line.group.found_in().into()),
        Column::new("at", "when the newest match was dead-lettered or stored")
            .wide()
            .shows(|line| line.group.hits().iter().map(|hit| hit.at).max().into()),
        Column::new(
            "standing",
            "status of the matches, with counts if they differ",
        )
        .wide()
        .shows(|line| line.group.standing().into()),
        Column::new(
            "id",
            "ID of the first match (failed messages first, then newest)",
        )
        .wide()
        .shows(|line| line.group.first_id().into()),
        Column::new("ids", "IDs of all matches")
            .wide()
            .shows(|line| line.group.ids().into()),
        Column::new(
            "message_type",
            "message type of the first match, or the perspective name for a projection",
        )
        .wide()
        .shows(|line| {
            line.group
                .hits()
                .first()
                .and_then(|hit| hit.message_type.clone())
                .into()
        }),
        Column::new("stream_id", "stream ID of the first match")
            .wide()
            .shows(|line| {
                line.group
                    .hits()
                    .first()
                    .and_then(|hit| hit.stream_id)
                    .into()
            }),
        Column::new("summary", "the type, tenant and status of the matches")
            .drawn()
            .shows(|line| line.group.summary().into()),
        Column::new(
            "next",
            "the next command to run, and what to know before running it",
        )
        .shows(|line| line.group.next(&line.service, &line.sought).into()),
        Column::new("tenants", "tenants of the matches")
            .wide()
            .shows(|line| line.group.tenants().into()),
    ],
    id: "id",
    shape: Shape::Advice,
    summary: &[
        ("text", "the search text"),
        ("within", "the search timeout"),
        (
            "searched",
            "the sources searched, in order, with the number of rows examined and whether the \
             search was complete; empty if the ID was found through an index",
        ),
    ],
};
