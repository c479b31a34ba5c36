//! The fields that every list of messages has.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::domain::error_text::brief_headline;
use crate::error::Result;
use crate::output::format::{Cell, Column, ColumnLookup, ColumnSelection, short_type};
use crate::store::ReadTx;
use crate::store::service::messages::contents::{self, MessageContents};

pub const MESSAGE_TYPE: Column =
    Column::new("message_type", "message type, or the name of a projection").strip_namespace();
pub const TYPE: Column = Column::new("type", "`message_type` without its namespace and assembly");
pub const HEADLINE: Column = Column::new("headline", "the error in one line, as screens show it");
pub const TENANT: Column = Column::new("tenant", "the message's tenant; null if it has none")
    .requires_lookup(ColumnLookup::Contents);
pub const EVENT_ID: Column = Column::new("event_id", "the event that a projection applies")
    .requires_lookup(ColumnLookup::Contents);
pub const EVENT_TYPE: Column =
    Column::new("event_type", "that event's type, in the form of `type`")
        .requires_lookup(ColumnLookup::Contents);

pub fn type_cell<'n>(name: impl Into<Option<&'n str>>) -> Cell {
    name.into().map(short_type).into()
}

pub fn headline_cell(error: Option<&str>) -> Cell {
    error.map(brief_headline).into()
}

/// The tenants and events of a page of messages.
pub struct PageContents(BTreeMap<Uuid, MessageContents>);

impl PageContents {
    /// Reads nothing unless one of the `columns` needs it.
    pub async fn fetch(
        tx: &mut ReadTx<'_>,
        columns: &ColumnSelection,
        dead_letters: impl IntoIterator<Item = Uuid>,
        work_rows: impl IntoIterator<Item = Uuid>,
    ) -> Result<Self> {
        if !columns.needs(ColumnLookup::Contents) {
            return Ok(Self(BTreeMap::new()));
        }

        let dead_letters = Vec::from_iter(dead_letters);
        let work_rows = Vec::from_iter(work_rows);
        let found = contents::fetch_by_id(tx, &dead_letters, &work_rows).await?;
        Ok(Self(found))
    }

    pub fn of(&self, id: Uuid) -> MessageContents {
        self.0.get(&id).cloned().unwrap_or_default()
    }
}
