//! Selects the kinds of saga for a command, and runs their queries one at a time.

use std::collections::{BTreeMap, BTreeSet};

use clap::{Args, ValueEnum};

use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::saga::{Saga, SagaDefinition};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::ids::{open_id_source, parse_id_argument};
use crate::input::ids::{IdEntry, for_each_entry};
use crate::session::context::Context;
use crate::store::service::sagas::{self, library};

#[derive(Args, Clone, Debug, Default)]
pub struct SagaFlags {
    /// Only sagas with this name (a `[saga.NAME]` section or a library saga's SagaName)
    #[arg(long = "saga", value_name = "NAME")]
    names: Vec<String>,
}

impl From<&str> for SagaFlags {
    fn from(name: &str) -> Self {
        Self {
            names: vec![name.to_owned()],
        }
    }
}

/// Where a kind of saga is defined.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum SagaSource {
    /// In the configuration file
    Configured,
    /// Defined by Whizbang.Sagas, not in the config file
    Library,
}

impl SagaFlags {
    pub(super) fn selects_every_kind(&self) -> bool {
        self.names.is_empty()
    }

    /// Returns the named kinds, or all kinds if none is named. Only configured kinds can be probed
    /// and repaired.
    pub async fn load_definitions(
        &self,
        context: &mut Context<'_>,
        source: Option<SagaSource>,
    ) -> Result<Vec<SagaDefinition>> {
        let available = self.load_available(context, source).await?;
        let has_library =
            source != Some(SagaSource::Configured) && context.settings.library_sagas.value;
        if available.is_empty() && source != Some(SagaSource::Library) {
            return Err(no_sagas_error(context, has_library));
        }

        let names: Vec<&str> = available
            .iter()
            .map(|definition| definition.name.as_str())
            .collect();
        if let Some(name) = self
            .names
            .iter()
            .find(|name| !names.contains(&name.as_str()))
        {
            let or_found = if has_library { " or found" } else { "" };
            let mut error = Error::usage(format!("saga '{name}' is not configured{or_found}"));
            if !names.is_empty() {
                error = error.hint(format!("choose one of: {}", names.join(", ")));
            }
            return Err(error);
        }

        Ok(self.select(available))
    }

    /// Like [`Self::load_definitions`], but in a fleet a missing kind is not an error, because
    /// services have different sagas or none.
    pub async fn load_definitions_in_fleet(
        &self,
        context: &mut Context<'_>,
        source: Option<SagaSource>,
    ) -> Result<Vec<SagaDefinition>> {
        if context.fleet_member().is_none() {
            return self.load_definitions(context, source).await;
        }

        let selected = self.select(self.load_available(context, source).await?);
        if selected.is_empty() {
            context
                .console
                .warn("skipped because no matching saga is configured for this profile");
        }
        Ok(selected)
    }

    /// Keeps the kinds that `--saga` names, if it names any.
    fn select(&self, mut definitions: Vec<SagaDefinition>) -> Vec<SagaDefinition> {
        definitions
            .retain(|definition| self.names.is_empty() || self.names.contains(&definition.name));
        definitions
    }

    /// Loads the configured kinds, followed by the library's.
    async fn load_available(
        &self,
        context: &mut Context<'_>,
        source: Option<SagaSource>,
    ) -> Result<Vec<SagaDefinition>> {
        let configured = context
            .settings
            .sagas
            .require("which sagas there are")?
            .value
            .clone();
        let is_configured =
            |name: &String| configured.iter().any(|definition| definition.name == *name);
        let all_are_configured = !self.names.is_empty() && self.names.iter().all(is_configured);

        let mut from_library = Vec::new();
        if context.settings.library_sagas.value
            && source != Some(SagaSource::Configured)
            && !all_are_configured
        {
            let library = context
                .store
                .read(async |tx| library::discover_definitions(tx, &configured, None).await)
                .await?;
            match library {
                Ok(library)
                    if configured.is_empty()
                        && library.definitions.is_empty()
                        && !library.unreadable.is_empty() =>
                {
                    context.warn_about_schema();
                }
                Ok(library) => from_library = library.definitions,
                Err(error) if configured.is_empty() || source.is_some() => return Err(error),
                Err(error) => context.console.warn(&error.message_with_causes()),
            }
        }

        if source == Some(SagaSource::Library) {
            return Ok(from_library);
        }
        Ok(configured.into_iter().chain(from_library).collect())
    }
}

fn no_sagas_error(context: &Context<'_>, has_library: bool) -> Error {
    let error = Error::config(if has_library {
        "no sagas are configured, and no library sagas were found"
    } else {
        "no sagas are configured"
    });

    match &context.settings.profile {
        Some(profile) => error.hint(format!(
            "add a [saga.NAME] section for profile {}; see docs/tasks/define-sagas.md",
            profile.value
        )),
        None => error.hint(
            "add a [saga.NAME] section to the configuration file (see docs/tasks/define-sagas.md); \
             sections with `profiles` need --profile",
        ),
    }
}

/// Notes how many sagas have values that cannot be read.
pub fn note_unreadable(context: &mut Context<'_>, count: u64) {
    if count > 0 {
        context.console.note(&format!(
            "{} unreadable values. `--columns saga_id,odd` lists them.",
            counted(count, "saga has", "sagas have")
        ));
    }
}

/// Passes every saga to `visit`, kind by kind, together with the server's time (or `WHIZBANG_NOW`,
/// if that is set).
///
/// A failed query does not stop the others: it causes a warning and [`ExitStatus::Partial`]. If all
/// queries fail, the first error is returned.
pub async fn for_each_saga(
    context: &mut Context<'_>,
    definitions: &[SagaDefinition],
    mut visit: impl FnMut(&SagaDefinition, Saga, Instant),
) -> Result<ExitStatus> {
    let fixed_now = context.clock_is_fixed.then(|| context.now());
    let mut errors = Vec::new();
    for definition in definitions {
        let result = context
            .store
            .read(async |tx| {
                let now = fixed_now.unwrap_or(tx.now());
                sagas::for_each(tx, definition, |saga| visit(definition, saga, now)).await
            })
            .await;

        match result {
            Ok(()) => {}
            Err(error) if is_query_error(&error) => errors.push(error),
            Err(error) => return Err(error),
        }
    }

    report_failed_queries(context, definitions, errors)
}

/// Warns about failed queries and picks the exit code.
fn report_failed_queries(
    context: &mut Context<'_>,
    definitions: &[SagaDefinition],
    mut errors: Vec<Error>,
) -> Result<ExitStatus> {
    context.update_layout();
    if errors.len() == definitions.len() && !errors.is_empty() {
        return Err(errors.swap_remove(0));
    }

    for error in &errors {
        context.console.warn(&error.message_with_causes());
    }
    Ok(if errors.is_empty() {
        ExitStatus::Ok
    } else {
        ExitStatus::Partial
    })
}

/// Whether the error is specific to one query, so that others may still succeed.
pub fn is_query_error(error: &Error) -> bool {
    !matches!(
        error.status(),
        ExitStatus::Unavailable | ExitStatus::Usage | ExitStatus::Interrupted
    )
}

// Saga ids are free text, because each service chooses its own format.
#[derive(Args, Clone, Debug)]
pub struct SagaIds {
    /// Saga ids; `-` reads them from standard input, one per line
    #[arg(value_name = "ID", value_parser = parse_id_argument, required = true)]
    ids: Vec<String>,
}

impl From<&str> for SagaIds {
    fn from(id: &str) -> Self {
        Self {
            ids: vec![id.to_owned()],
        }
    }
}

impl SagaIds {
    /// Collects the distinct ids in order, replacing `-` with the ids from standard input.
    pub fn read(&self, context: &mut Context<'_>) -> Result<Vec<String>> {
        let mut ids = Vec::new();
        let mut seen = BTreeSet::new();
        let mut add = |id: &str| {
            let id = id.trim();
            if !id.is_empty() && seen.insert(id.to_owned()) {
                ids.push(id.to_owned());
            }
        };

        let mut lines_without_id = Vec::new();
        let mut comment_lines = Vec::new();
        for id in &self.ids {
            if id != "-" {
                add(id);
            } else if let Some((name, text)) = open_id_source(id, context.console)? {
                for_each_entry(name, text, &["saga_id", "id"], |line, entry| match entry {
                    IdEntry::Text(text) | IdEntry::Word(text) => add(strip_json_quotes(text)),
                    IdEntry::Body(_) => {}
                    IdEntry::NoId => lines_without_id.push(line),
                    IdEntry::Comment(_) | IdEntry::Title(_) => comment_lines.push(line),
                })?;
            }
        }

        // A saga's id can be any text, so it is unknown whether a comment contains one.
        for line in comment_lines {
            context
                .console
                .warn(&format!("ignoring the comment or title on line {line}"));
        }
        for line in lines_without_id {
            context.console.warn(&format!("line {line} has no saga id"));
        }
        Ok(ids)
    }
}

pub struct SagaWithDefinition {
    pub definition: SagaDefinition,
    pub saga: Saga,
}

/// The result of [`find`].
pub struct SagaMatches {
    /// The sagas, in the order of the ids and then by kind.
    pub sagas: Vec<SagaWithDefinition>,
    /// The ids that are known to match no saga.
    pub unknown_ids: Vec<String>,
    /// Whether all queries succeeded, as in [`for_each_saga`].
    pub status: ExitStatus,
}

/// Looks up sagas by id, in every kind.
pub async fn find(
    context: &mut Context<'_>,
    definitions: &[SagaDefinition],
    ids: &SagaIds,
) -> Result<SagaMatches> {
    let ids = ids.read(context)?;
    find_ids(context, definitions, ids).await
}

/// Like [`find`], for ids that have been read.
pub async fn find_ids(
    context: &mut Context<'_>,
    definitions: &[SagaDefinition],
    mut ids: Vec<String>,
) -> Result<SagaMatches> {
    let mut errors = Vec::new();
    let mut matches = Vec::new();
    for definition in definitions {
        let result = context
            .store
            .read(async |tx| sagas::find(tx, definition, &ids).await)
            .await;
        match result {
            Ok(sagas) => matches.extend(sagas.into_iter().map(|saga| SagaWithDefinition {
                definition: definition.clone(),
                saga,
            })),
            Err(error) if is_query_error(&error) => errors.push(error),
            Err(error) => return Err(error),
        }
    }
    let status = report_failed_queries(context, definitions, errors)?;

    // Compare without regard to case, because a UUID may be typed in capitals.
    let positions: BTreeMap<String, usize> = ids
        .iter()
        .enumerate()
        .rev()
        .map(|(position, id)| (id.to_ascii_lowercase(), position))
        .collect();
    matches.sort_by_key(|entry| positions.get(&entry.saga.saga_id.to_ascii_lowercase()));

    let found_ids: BTreeSet<String> = matches
        .iter()
        .map(|entry| entry.saga.saga_id.to_ascii_lowercase())
        .collect();
    // The missing ids may belong to the query that failed.
    ids.retain(|id| status == ExitStatus::Ok && !found_ids.contains(&id.to_ascii_lowercase()));

    Ok(SagaMatches {
        sagas: matches,
        unknown_ids: ids,
        status,
    })
}

/// Strips the quotes and the comma from an id that was copied from a JSON array.
fn strip_json_quotes(text: &str) -> &str {
    let text = text.trim();
    let unquoted = text
        .strip_suffix(',')
        .unwrap_or(text)
        .strip_prefix('"')
        .and_then(|text| text.strip_suffix('"'));
    unquoted.unwrap_or(text)
}

pub fn warn_unknown_ids(context: &mut Context<'_>, ids: &[String]) {
    let scope = if context.settings.sagas.or_default().value.is_empty() {
        " among the library's sagas, and no other kind is configured"
    } else {
        ""
    };
    for id in ids {
        context.console.warn(&format!("saga {id} not found{scope}"));
    }
}
