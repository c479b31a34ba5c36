//! Selects the kinds of saga for a command, and runs their queries one at a time.

use std::collections::{BTreeMap, BTreeSet};

use clap::{Args, ValueEnum};

use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::saga::{Definition, Saga};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::ids::text_of;
use crate::input::ids::{Entry, entries};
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
pub enum Source {
    /// In the configuration file
    Configured,
    /// Defined by Whizbang.Sagas, not in the config file
    Library,
}

impl SagaFlags {
    /// Returns the named kinds, or all kinds if none is named. Only configured kinds can be probed
    /// and repaired.
    pub async fn definitions(
        &self,
        context: &mut Context<'_>,
        only: Option<Source>,
    ) -> Result<Vec<Definition>> {
        let known = self.known(context, only).await?;
        let has_library = only != Some(Source::Configured) && context.settings.library_sagas.value;
        if known.is_empty() && only != Some(Source::Library) {
            let error = Error::config(if has_library {
                "no sagas are configured, and no library sagas were found"
            } else {
                "no sagas are configured"
            });

            return Err(match &context.settings.profile {
                Some(profile) => error.hint(format!(
                    "add a [saga.NAME] section for profile {}; see docs/sagas.md",
                    profile.value
                )),
                None => error.hint(
                    "add a [saga.NAME] section to the configuration file (see docs/sagas.md); \
                     sections with `profiles` need --profile",
                ),
            });
        }

        if let Some(name) = self
            .names
            .iter()
            .find(|name| known.iter().all(|definition| definition.name != **name))
        {
            let names: Vec<_> = known
                .iter()
                .map(|definition| definition.name.as_str())
                .collect();
            let error = Error::usage(format!(
                "saga '{name}' is not configured{}",
                if has_library { " or found" } else { "" }
            ));

            return Err(if names.is_empty() {
                error
            } else {
                error.hint(format!("choose one of: {}", names.join(", ")))
            });
        }

        Ok(self.named(known))
    }

    /// Like `definitions`, but in a fleet a missing kind is no error, because services have
    /// different sagas or none.
    pub async fn definitions_in_fleet(
        &self,
        context: &mut Context<'_>,
        only: Option<Source>,
    ) -> Result<Vec<Definition>> {
        if context.fleet_member().is_none() {
            return self.definitions(context, only).await;
        }

        let known = self.named(self.known(context, only).await?);
        if known.is_empty() {
            context
                .console
                .warn("skipped because no matching saga is configured for this profile");
        }
        Ok(known)
    }

    fn named(&self, mut known: Vec<Definition>) -> Vec<Definition> {
        known.retain(|definition| self.names.is_empty() || self.names.contains(&definition.name));
        known
    }

    /// The configured kinds, followed by the library's.
    async fn known(
        &self,
        context: &mut Context<'_>,
        only: Option<Source>,
    ) -> Result<Vec<Definition>> {
        let mut known = context
            .settings
            .sagas
            .known("which sagas there are")?
            .value
            .clone();
        let is_configured = |name: &String| known.iter().any(|definition| definition.name == *name);
        let has_all = !self.names.is_empty() && self.names.iter().all(is_configured);
        let mut found = Vec::new();

        if context.settings.library_sagas.value && only != Some(Source::Configured) && !has_all {
            match context
                .store
                .read(async |tx| library::definitions(tx, &known, None).await)
                .await?
            {
                Ok(library)
                    if known.is_empty()
                        && library.definitions.is_empty()
                        && !library.unreadable.is_empty() =>
                {
                    context.warn_of_schema();
                }
                Ok(library) => found = library.definitions,
                Err(error) if known.is_empty() || only.is_some() => return Err(error),
                Err(error) => context.console.warn(&error.with_causes()),
            }
        }

        known.retain(|_| only != Some(Source::Library));
        known.extend(found);
        Ok(known)
    }
}

/// Notes how many sagas have values that cannot be read.
pub fn note_odd(context: &mut Context<'_>, odd: u64) {
    if odd > 0 {
        context.console.note(&format!(
            "{} unreadable values; see the `odd` column",
            counted(odd, "saga has", "sagas have")
        ));
    }
}

/// Passes every saga to `take`, kind by kind, together with the server's time (or WHIZBANG_NOW, if
/// that is set).
///
/// A failed query does not stop the others: it causes a warning and exit code 3. If all fail, the
/// first error is returned.
pub async fn each(
    context: &mut Context<'_>,
    definitions: &[Definition],
    mut take: impl FnMut(&Definition, Saga, Instant),
) -> Result<ExitStatus> {
    let given = context.clock_is_given.then(|| context.now());
    let mut failed = Vec::new();
    for definition in definitions {
        let read = context
            .store
            .read(async |tx| {
                let now = given.unwrap_or(tx.now());
                sagas::each(tx, definition, |saga| take(definition, saga, now)).await
            })
            .await;

        match read {
            Ok(()) => {}
            Err(error) if is_query_error(&error) => failed.push(error),
            Err(error) => return Err(error),
        }
    }

    after_queries(context, definitions, failed)
}

/// Warns about failed queries and picks the exit code.
fn after_queries(
    context: &mut Context<'_>,
    definitions: &[Definition],
    mut failed: Vec<Error>,
) -> Result<ExitStatus> {
    context.adopt_server_clock();
    if failed.len() == definitions.len() && !failed.is_empty() {
        return Err(failed.swap_remove(0));
    }

    failed
        .iter()
        .for_each(|error| context.console.warn(&error.with_causes()));
    Ok(if failed.is_empty() {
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
    #[arg(value_name = "ID", required = true)]
    ids: Vec<String>,
}

impl From<&str> for SagaIds {
    fn from(id: &str) -> Self {
        Self {
            ids: vec![id.to_owned()],
        }
    }
}

pub struct SagaWithDefinition {
    pub definition: Definition,
    pub saga: Saga,
}

/// Returns the matching sagas (in the order of the ids, then by kind), the unmatched ids, and a
/// status as in [`each`].
pub async fn find(
    context: &mut Context<'_>,
    definitions: &[Definition],
    given: &SagaIds,
) -> Result<(Vec<SagaWithDefinition>, Vec<String>, ExitStatus)> {
    let mut ids = Vec::<String>::new();
    let mut known = BTreeSet::new();
    let mut nameless = Vec::new();
    let mut add = |id: &str| {
        let id = id.trim();
        if !id.is_empty() && known.insert(id.to_owned()) {
            ids.push(id.to_owned());
        }
    };

    for id in &given.ids {
        if id != "-" {
            add(id);
            continue;
        }

        let Some((name, text)) = text_of(id, context.console)? else {
            continue;
        };

        entries(name, text, &["saga_id", "id"], |line, entry| match entry {
            Entry::Text(text) => add(unquoted(text)),
            Entry::Nameless => nameless.push(line),
        })?;
    }

    nameless
        .iter()
        .for_each(|line| context.console.warn(&format!("line {line} has no saga id")));

    let mut failed = Vec::new();
    let mut found = Vec::new();
    for definition in definitions {
        match context
            .store
            .read(async |tx| sagas::find(tx, definition, &ids).await)
            .await
        {
            Ok(sagas) => found.extend(sagas.into_iter().map(|saga| SagaWithDefinition {
                definition: definition.clone(),
                saga,
            })),
            Err(error) if is_query_error(&error) => failed.push(error),
            Err(error) => return Err(error),
        }
    }

    let status = after_queries(context, definitions, failed)?;
    // Compare without regard to case, because a UUID may be typed in capitals.
    let places: BTreeMap<String, usize> = ids
        .iter()
        .enumerate()
        .rev()
        .map(|(place, id)| (id.to_ascii_lowercase(), place))
        .collect();
    found.sort_by_key(|found| places.get(&found.saga.saga_id.to_ascii_lowercase()));

    let known: BTreeSet<String> = found
        .iter()
        .map(|found| found.saga.saga_id.to_ascii_lowercase())
        .collect();
    ids.retain(|id| !known.contains(&id.to_ascii_lowercase()));
    Ok((found, ids, status))
}

/// Strips the quotes and the comma from an id that was copied from a JSON array.
fn unquoted(text: &str) -> &str {
    let text = text.trim();
    let plain = text
        .strip_suffix(',')
        .unwrap_or(text)
        .strip_prefix('"')
        .and_then(|text| text.strip_suffix('"'));
    plain.unwrap_or(text)
}

pub fn warn_unknown(context: &mut Context<'_>, ids: &[String]) {
    for id in ids {
        context.console.warn(&format!("saga {id} not found"));
    }
}
