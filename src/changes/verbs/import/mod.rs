//! The rules of `dlq import`, which inserts dead letters from an export file.

pub mod file;
mod from_csv;
pub mod validate;

use std::collections::BTreeMap;
use std::fs::File;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use self::file::ImportFile;
use super::dead_letters::NoteAuthor;
use super::guards::purged;
use crate::changes::not_done;
use crate::changes::verbs::guards::flags::RerunGuard;
use crate::changes::{ItemBatch, Locks, OnLocked, Route, RunnableMessage, Verb, done};
use crate::domain::change::ItemResult;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::rerun::MessageSource;
use crate::error::{Error, Result};
use crate::flags::recorded;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::service::dead_letters::copies::{self, ImportCandidate};
use crate::store::service::writes::imports;
use crate::store::{AuditedTx, ReadTx};

/// Validates and indexes an import file against the columns of the service's table. Returns its
/// dead letter ids in file order.
pub async fn scan(
    context: &mut Context<'_>,
    name: &str,
    file: File,
) -> Result<(ImportFile, Vec<Uuid>)> {
    let columns = context
        .store
        .read(async |tx| copies::list_columns(tx).await)
        .await?;
    let progress = context.console.start_progress("reading dead letters", None);
    ImportFile::scan(name, file, columns, &progress).await
}

/// Rebuilds the verb from a recorded plan.
///
/// Fails if the file is missing or has changed. An import from standard input needs the same input
/// again.
pub async fn from_plan(
    parameters: &Value,
    author: NoteAuthor,
    context: &mut Context<'_>,
) -> Result<impl Verb + use<>> {
    let ImportOptions {
        file: name,
        as_they_were,
        content: planned_digest,
    } = recorded::parse_options(parameters)?;

    if name == "-" && context.console.is_on_terminal() {
        return Err(Error::usage(
            "this import was planned from standard input and needs the same input again",
        )
        .hint("run the command again with `< FILE`"));
    }

    let file = file::open(&name, context.console).map_err(|error| {
        error
            .hint("move the file back to where it was when the import was planned")
            .hint(format!(
                "or run {} again; dead letters that already exist are left unchanged",
                command!("dlq import FILE")
            ))
    })?;
    let (lines, _) = scan(context, &name, file).await?;

    if planned_digest != lines.digest() {
        let source = file::display_name(&name);
        return Err(Error::conflict(format!(
            "{source} differs from the file used for the plan; nothing was changed"
        )));
    }

    Ok(ImportVerb {
        file: lines,
        file_name: name,
        as_they_were,
        rerun: RerunGuard::from_recorded(parameters),
        author,
    })
}

#[derive(Deserialize, Serialize)]
struct ImportOptions {
    file: String,
    as_they_were: bool,
    /// The digest of the file.
    content: String,
}

pub struct ImportVerb {
    pub file: ImportFile,
    pub file_name: String,
    /// Whether to keep the recovery status of the dead letters, rather than hold them.
    pub as_they_were: bool,
    pub rerun: RerunGuard,
    pub author: NoteAuthor,
}

impl ImportVerb {
    fn plan_item(
        &self,
        id: Uuid,
        candidate: std::result::Result<ImportCandidate, String>,
    ) -> PlannedItem<ImportCandidate> {
        let candidate = match candidate {
            Ok(candidate) => candidate,
            Err(reason) => {
                let message = format!("Line {} is invalid ({reason}).", self.file.line_number(id));
                let objection = Objection::new(ObjectionCode::Malformed, message);
                return PlannedItem::without_row(id, objection);
            }
        };

        let mut objections = Vec::new();
        if candidate.source_table.known().is_none() {
            let message = format!(
                "Its source table, '{}', is unknown.",
                candidate.source_table
            );
            objections.push(Objection::new(ObjectionCode::UnknownTable, message));
        }

        if candidate.there && candidate.same {
            objections.push(Objection::new(
                ObjectionCode::AlreadyThere,
                "it already exists in the service",
            ));
        } else if candidate.there {
            objections.push(Objection::new(
                ObjectionCode::Differs,
                format!(
                    "Its body or another field in the file differs from the stored one, which is \
                     kept. To send a corrected body, use {}.",
                    command!("dlq edit {id}")
                ),
            ));
        }

        let mut warnings = Vec::new();
        let effect = if !candidate.open {
            Effect::new("It stays closed.", "They stay closed.")
        } else if self.as_they_were {
            if candidate.is_due {
                warnings.push(Warning::new(
                    "The service may recover it immediately.",
                    "The service may recover them immediately.",
                ));
            }
            Effect::new(
                "It keeps the status that it had in the file.",
                "They keep the statuses that they had in the file.",
            )
        } else {
            Effect::new(
                "It is added and put on hold.",
                "They are added and put on hold.",
            )
        };

        PlannedItem {
            requested_id: id,
            target: Some(ItemTarget {
                source_table: candidate.source_table.to_item_table(),
                message_id: candidate.source_id,
                dead_letter_id: Some(candidate.dead_letter_id),
                stream_id: candidate.stream_id,
            }),
            objections,
            warnings,
            effects: vec![effect],
            facts: Some(candidate),
        }
    }
}

impl Verb for ImportVerb {
    type Facts = ImportCandidate;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        ChangeAction::Import
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.rerun.override_flags()
    }

    fn parameters(&self) -> Value {
        json!(ImportOptions {
            file: self.file_name.clone(),
            as_they_were: self.as_they_were,
            content: self.file.digest().to_owned()
        })
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<ImportCandidate>>> {
        let mut planned = Vec::with_capacity(batch.ids.len());
        for part in self.file.batches(batch.ids) {
            let lines = self.file.read_lines(part)?;
            let candidates = copies::compare_imports(tx, &lines).await?;
            for ((id, line), mut candidate) in part.iter().zip(lines).zip(candidates) {
                if let Ok(candidate) = &mut candidate
                    && self.as_they_were
                    && candidate.may_run
                    && !candidate.there
                {
                    candidate.line = Some(line);
                }
                planned.push(self.plan_item(*id, candidate));
            }
        }

        // A purged stream must not get its data back, even as a dead letter that is on hold.
        purged::refuse_unless_unpurged(tx, &mut planned).await?;
        Ok(planned)
    }

    fn makes_runnable<'i>(
        &self,
        item: &'i PlannedItem<ImportCandidate>,
    ) -> Option<RunnableMessage<'i>> {
        let candidate = item.facts.as_ref()?;
        let source = MessageSource::Exported {
            id: item.requested_id,
            line: candidate.line.as_deref()?,
        };
        let route = match candidate.source_table.known() {
            Some(table) if candidate.is_due => Route::NewDeadLetter {
                table: table.replay_table(),
                way_out: "import it without --as-they-were, and then use `replay`",
            },
            _ => Route::LaterRecovery,
        };
        let message = RunnableMessage::new(source, route);
        (!item.has_objection(ObjectionCode::StreamPurged)).then_some(message)
    }

    /// There is no row to lock yet. One that is inserted concurrently is left alone.
    async fn lock(
        &self,
        _: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_>,
        _: OnLocked,
    ) -> Result<Locks> {
        Ok(Locks::without_lookup(batch.ids.iter().copied().collect()))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ImportCandidate>)],
    ) -> Result<Vec<ItemOutcome>> {
        let ids: Vec<Uuid> = items.iter().map(|(_, item)| item.requested_id).collect();
        let mut imported = BTreeMap::new();
        for batch in self.file.batches(&ids) {
            let lines = self.file.read_lines(batch)?;
            let candidates: Vec<&ImportCandidate> = items
                .iter()
                .filter(|(_, item)| batch.contains(&item.requested_id))
                .filter_map(|(_, item)| item.facts.as_ref())
                .collect();
            let hold = !self.as_they_were;
            let entry = self.author.to_note(tx);
            imported.extend(imports::import(tx, &lines, &candidates, hold, &entry).await?);
        }

        let outcome = |item: &PlannedItem<ImportCandidate>| {
            if let Some(after) = imported.get(&item.requested_id) {
                return done(item, after.clone());
            }

            let message =
                "Another session added it first, or the broker message already has a dead letter.";
            not_done(
                item,
                ItemResult::Skipped,
                ObjectionCode::AlreadyThere,
                message,
            )
        };

        Ok(items.iter().map(|(_, item)| outcome(item)).collect())
    }
}
