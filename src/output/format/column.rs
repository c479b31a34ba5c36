//! Defines the columns of a report: their names and meanings, how tables show them, and how their
//! cells are computed from a row.

use std::fmt;

use super::cell::Cell;
use super::layout::Layout;
use crate::base::ids::IdSpace;

/// One field of a report. It is a key in machine formats and a column in a table.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    /// The name in JSON, CSV and `--columns`.
    pub key: &'static str,
    /// The description of the field, including its unit.
    pub doc: &'static str,
    /// Overrides the label that tables derive from the key. In a record, an empty label makes the
    /// value a headline.
    label: Option<&'static str>,
    /// Comes first in a record.
    pub is_leading: bool,
    /// Shown in a table only with `--wide` or when named in `--columns`.
    pub is_wide_only: bool,
    /// Aligned right even if its cells aren't numbers.
    is_right_aligned: bool,
    /// Never truncated in a table. A sentence that does not fit is wrapped.
    pub is_untruncated: bool,
    /// Decides which columns are dropped when the table does not fit the terminal.
    pub priority: ColumnPriority,
    /// Holds a .NET type name, which terminals show without its namespace.
    pub is_type_name: bool,
    /// Holds future times. Tables show infinity as `never`.
    pub is_future_time: bool,
    /// Drawn in tables only (bars); machine formats leave it out.
    pub table_only: bool,
    /// Belongs to a table for people, and is not a field of the report.
    pub is_for_people: bool,
    /// Where the ids of this column can be looked up, if a terminal may abbreviate them.
    pub(super) id_space: Option<IdSpace>,
    /// Present only when a read covers several services.
    pub is_per_service: bool,
    /// `-o ids` prints only rows that have one of these values. Empty means all rows.
    pub id_filter: &'static [&'static str],
    /// The fields of the nested rows, if this column's cells hold rows.
    nested: Option<&'static dyn FieldList>,
    pub(super) lookup: Option<ColumnLookup>,
    /// Where this column's ids find the payloads of the rows, if they do.
    pub payload_source: Option<PayloadSource>,
    /// Holds a value from the payload, whose path is the key.
    pub is_from_payload: bool,
}

impl Column {
    /// The column `service`, which appears when a read covers several services, and in the data of
    /// lists of messages.
    pub const SERVICE: Self = Self {
        is_per_service: true,
        ..Self::new("service", "schema of the service the row belongs to")
    };

    /// Creates a column that every format shows.
    pub const fn new(key: &'static str, doc: &'static str) -> Self {
        Self {
            key,
            doc,
            label: None,
            is_leading: false,
            is_wide_only: false,
            is_right_aligned: false,
            is_untruncated: false,
            priority: ColumnPriority::High,
            is_type_name: false,
            is_future_time: false,
            table_only: false,
            is_for_people: false,
            id_space: None,
            is_per_service: false,
            id_filter: &[],
            nested: None,
            lookup: None,
            payload_source: None,
            is_from_payload: false,
        }
    }

    /// Creates a column of a table for people. Its heading is a word in sentence case, such as
    /// `Blocked by`.
    pub const fn titled(heading: &'static str) -> Self {
        Self {
            label: Some(heading),
            table_only: true,
            is_for_people: true,
            ..Self::new("", "")
        }
    }

    /// Sets the key. For a [`titled`](Self::titled) column, that names the field that it shows, so
    /// that a row that can't be read has that field's placeholder in this column too.
    #[must_use]
    pub const fn showing(self, key: &'static str) -> Self {
        Self { key, ..self }
    }

    /// Lets a terminal abbreviate the column's ids, all of which a search of `space` finds.
    #[must_use]
    pub const fn short_ids(self, space: IdSpace) -> Self {
        Self {
            id_space: Some(space),
            ..self
        }
    }

    /// Declares that the column's cells hold nested rows with these fields.
    #[must_use]
    pub const fn rows_of(self, fields: &'static dyn FieldList) -> Self {
        Self {
            nested: Some(fields),
            ..self
        }
    }

    /// The columns of the nested rows. Empty for a column of plain values.
    pub fn nested_columns(&self) -> Vec<Column> {
        self.nested.map(FieldList::columns).unwrap_or_default()
    }

    /// Declares that the column's cells need an extra lookup.
    #[must_use]
    pub const fn requires_lookup(self, lookup: ColumnLookup) -> Self {
        Self {
            lookup: Some(lookup),
            ..self
        }
    }

    /// Lets `--columns` take paths in the payload, which this column's ids find in `source`.
    #[must_use]
    pub const fn locates_payload(self, source: PayloadSource) -> Self {
        Self {
            payload_source: Some(source),
            ..self
        }
    }

    /// Creates the column for a key of `--columns` such as `payload.OrderNumber`.
    pub(super) fn from_payload(key: &str) -> Self {
        // All other keys are constants, and a process names only a few of these.
        let key = key.to_owned().leak();
        Self {
            is_from_payload: true,
            ..Self::new(key, "").with_label(key)
        }
    }

    #[must_use]
    pub const fn with_label(self, label: &'static str) -> Self {
        Self {
            label: Some(label),
            ..self
        }
    }

    /// Puts the field first in a record.
    #[must_use]
    pub const fn leading(self) -> Self {
        Self {
            is_leading: true,
            ..self
        }
    }

    /// Makes the text the first line of a record, without a label.
    #[must_use]
    pub const fn headline(self) -> Self {
        self.leading().with_label("")
    }

    /// The label in a record: `Stream ID` for `stream_id`.
    pub(super) fn label(&self) -> String {
        if let Some(label) = self.label {
            return label.to_owned();
        }

        let format_word = |word| match word {
            "id" | "pid" | "url" | "os" | "sql" => str::to_uppercase(word),
            "ids" => "IDs".to_owned(),
            _ => word.to_owned(),
        };
        let words = self
            .key
            .split('_')
            .map(format_word)
            .collect::<Vec<_>>()
            .join(" ");

        let (first, rest) = words.split_at(1);
        first.to_uppercase() + rest
    }

    /// The heading in a list. `--wide` and `--columns` show the key, so that users can see which
    /// names `--columns` accepts.
    pub(super) fn heading(&self, layout: &Layout) -> String {
        if self.is_from_payload {
            self.key.to_owned()
        } else if layout.shows_fields() && !self.is_for_people {
            self.key.to_uppercase()
        } else {
            self.label().to_uppercase()
        }
    }

    /// Shows the column in tables only with `--wide`, or if `--columns` names it.
    #[must_use]
    pub const fn wide_only(self) -> Self {
        Self {
            is_wide_only: true,
            ..self
        }
    }

    /// Whether a table aligns the column right, given its cells.
    pub(super) fn aligns_right<'c>(&self, mut cells: impl Iterator<Item = &'c Cell>) -> bool {
        let is_number = |cell: &Cell| matches!(cell, Cell::Int(_) | Cell::Share(_) | Cell::Age(_));
        self.is_right_aligned || cells.any(|cell| is_number(cell.plain()))
    }

    /// Aligns texts or durations right, such as amounts. Counts, shares and ages need no option.
    #[must_use]
    pub const fn align_right(self) -> Self {
        Self {
            is_right_aligned: true,
            ..self
        }
    }

    /// Never truncates the text. Use this for explanations.
    #[must_use]
    pub const fn no_truncate(self) -> Self {
        Self {
            is_untruncated: true,
            ..self
        }
    }

    /// Marks future times, so that tables show infinity as `never`.
    #[must_use]
    pub const fn future_time(self) -> Self {
        Self {
            is_future_time: true,
            ..self
        }
    }

    /// Drops this column first when the table does not fit.
    #[must_use]
    pub const fn low_priority(self) -> Self {
        Self {
            priority: ColumnPriority::Low,
            ..self
        }
    }

    /// Drops this column after those of low priority when the table does not fit.
    #[must_use]
    pub const fn medium_priority(self) -> Self {
        Self {
            priority: ColumnPriority::Medium,
            ..self
        }
    }

    /// Hides the .NET namespace on a terminal.
    #[must_use]
    pub const fn strip_namespace(self) -> Self {
        Self {
            is_type_name: true,
            ..self
        }
    }

    /// Restricts `-o ids` to rows with one of these values, because the next command will act on
    /// those ids.
    #[must_use]
    pub const fn ids_only_for(self, values: &'static [&'static str]) -> Self {
        Self {
            id_filter: values,
            ..self
        }
    }

    /// Leaves the column out of machine formats. Use this for bars.
    #[must_use]
    pub const fn table_only(self) -> Self {
        Self {
            table_only: true,
            ..self
        }
    }
}

/// A column's priority. When a table does not fit the terminal, higher priorities get their space
/// first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ColumnPriority {
    Low,
    Medium,
    /// The default.
    High,
    /// Shown even if the table then overflows the terminal.
    Required,
}

/// Data that costs an extra query, so it is fetched only when a column that is shown needs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnLookup {
    Verdict,
    Contents,
    Holder,
    ReplayPlan,
    ErrorActivity,
    SagaNeed,
    MessageHistory,
}

/// Where to look for the payload of a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PayloadSource {
    /// The service's dead letters and queues.
    Service,
    /// Those, and then the rows that changes have saved, because the message may be gone.
    ServiceOrAuditLog,
}

/// A column together with the function that takes its cell from a row `R`. Declare it with
/// [`fields!`](super::fields!).
pub struct Field<R> {
    pub column: Column,
    pub cell: fn(&R) -> Cell,
}

// Deriving these traits would require `R` to implement them too.
impl<R> Copy for Field<R> {}

impl<R> Clone for Field<R> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<R> fmt::Debug for Field<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.column.fmt(f)
    }
}

/// A list of fields with the row type erased.
pub trait FieldList: fmt::Debug + Sync {
    fn columns(&self) -> Vec<Column>;
}

impl<R> FieldList for &[Field<R>] {
    fn columns(&self) -> Vec<Column> {
        self.iter().map(|field| field.column).collect()
    }
}
