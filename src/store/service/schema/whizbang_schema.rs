//! The ordered files of the stand-alone Whizbang schema, each with the version that it belongs to.
//!
//! They are for empty databases, the demo and tests, and are never applied to a live service.
//! Released files never change: an existing schema is upgraded by running the later files.

/// A stopping point in the file sequence, matching the schema that services had at that time
/// (facts §0).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SchemaShape {
    /// August 2026, as installed by whizbang 0.1.0.
    First,
    /// August 2026.
    C,
    /// October 2026: the work state of an inbox row has a table of its own.
    D,
    /// November 2026: recovery goes through the service's store functions.
    E,
    /// December 2026: order inside a stream follows stored positions.
    EPlus,
    /// December 2026, with every table, column and trigger of the catalog.
    Complete,
    /// December 2026, with functions that write and lock what the library's do.
    Corrected,
    /// December 2026, with stores, claims and maintenance that follow the library's own.
    Revised,
    /// December 2026, with claims that look at only the oldest rows.
    Windowed,
    /// December 2026, with the library's indexes.
    Indexed,
}

impl SchemaShape {
    /// The version that is installed in an empty database.
    pub const NEWEST: Self = Self::Indexed;

    const ALL: [Self; 10] = [
        Self::First,
        Self::C,
        Self::D,
        Self::E,
        Self::EPlus,
        Self::Complete,
        Self::Corrected,
        Self::Revised,
        Self::Windowed,
        Self::Indexed,
    ];

    /// The marker that this shape's last files write to wh_schema_versions.
    fn marker(self) -> &'static str {
        match self {
            Self::First => "stand-alone",
            Self::C => "stand-alone-c",
            Self::D => "stand-alone-d",
            Self::E => "stand-alone-e",
            Self::EPlus => "stand-alone-e-plus",
            Self::Complete => "stand-alone-e-plus-2",
            Self::Corrected => "stand-alone-e-plus-3",
            Self::Revised => "stand-alone-e-plus-4",
            Self::Windowed => "stand-alone-e-plus-5",
            Self::Indexed => "stand-alone-e-plus-6",
        }
    }

    /// Returns the shape with this marker, or `None` if it is unknown.
    pub fn from_marker(marker: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|shape| shape.marker() == marker)
    }

    /// The month in which services had this shape.
    pub fn month(self) -> &'static str {
        match self {
            Self::First | Self::C => "August 2026",
            Self::D => "October 2026",
            Self::E => "November 2026",
            Self::EPlus => "early December 2026",
            Self::Complete => "mid-December 2026",
            Self::Corrected => "December 2026",
            Self::Revised => "late December 2026",
            Self::Windowed => "end-of-December 2026",
            Self::Indexed => "January 2027",
        }
    }
}

/// A file's name, shape and SQL.
type SchemaFile = (&'static str, SchemaShape, &'static str);

macro_rules! files {
    ($($shape:ident: $($name:literal),+;)+) => {
        &[$($((
            $name,
            SchemaShape::$shape,
            include_str!(concat!("../../../../migrations/whizbang/", $name, ".sql")),
        ),)+)+]
    };
}

/// All files, in the order in which they are run.
const FILES: &[SchemaFile] = files! {
    First: "01_work_tables",
        "02_event_tables",
        "03_dead_letter_tables",
        "04_service_tables",
        "05_streams_and_instances",
        "06_error_fingerprints",
        "07_move_to_dead_letters",
        "08_recover_dead_letters",
        "09_failures",
        "10_claims",
        "11_maintenance";
    C: "12_instances_and_maintenance";
    D: "13_inbox_state",
        "14_doorbells",
        "15_dead_letters_beside_inbox_state",
        "16_failures_beside_inbox_state",
        "17_claims_in_runs",
        "18_maintenance_of_inbox_state";
    E: "19_recovery_columns",
        "20_who_is_alive",
        "21_store_messages",
        "22_recovery_by_store",
        "23_completions";
    EPlus: "24_positions",
        "25_claims_by_position";
    Complete: "26_collective_progress",
        "27_stream_lifecycle",
        "28_event_store_triggers",
        "29_projections_by_version",
        "30_store_by_lifecycle",
        "31_completion_evidence",
        "32_working_instances",
        "33_roles_and_partition_map",
        "34_claims_by_map",
        "35_maintenance_of_exhausted_rows",
        "36_remaining_catalog";
    Corrected: "37_corrections";
    Revised: "38_stores",
        "39_claims",
        "40_inbox_chain",
        "41_completions_and_recovery",
        "42_maintenance";
    Windowed: "43_claim_window";
    Indexed: "44_indexes",
        "45_later_indexes";
};

/// Returns the name and SQL of each file up to `shape`, in the order in which they are run.
pub fn files(shape: SchemaShape) -> impl Iterator<Item = (&'static str, &'static str)> {
    files_between(None, shape)
}

/// Like [`files()`], but skips those already applied for `from`.
pub fn files_between(
    from: Option<SchemaShape>,
    to: SchemaShape,
) -> impl Iterator<Item = (&'static str, &'static str)> {
    FILES
        .iter()
        .filter(move |(_, file_shape, _)| Some(*file_shape) > from && *file_shape <= to)
        .map(|(name, _, text)| (*name, *text))
}

#[cfg(test)]
mod tests {
    use super::{FILES, SchemaShape, files};

    #[test]
    fn every_file_in_the_directory_is_listed_in_order() {
        let dir = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("migrations/whizbang");
        let mut names: Vec<String> = std::fs::read_dir(dir)
            .unwrap()
            .map(|entry| entry.unwrap().file_name().into_string().unwrap())
            .collect();
        names.sort();
        assert_eq!(
            names,
            FILES
                .iter()
                .map(|(name, ..)| format!("{name}.sql"))
                .collect::<Vec<_>>()
        );
    }

    #[test]
    fn each_shape_is_a_prefix_of_the_files() {
        assert!(FILES.is_sorted_by_key(|(_, shape, _)| *shape));
        assert_eq!(
            files(SchemaShape::First).last().unwrap().0,
            "11_maintenance"
        );
        assert_eq!(files(SchemaShape::NEWEST).count(), FILES.len());
    }

    #[test]
    fn exactly_one_file_writes_each_marker() {
        for shape in SchemaShape::ALL {
            let marker = format!("'{}'", shape.marker());
            let writes_marker = |(_, file_shape, text): &&super::SchemaFile| {
                *file_shape == shape && text.contains(&marker)
            };
            assert_eq!(FILES.iter().filter(writes_marker).count(), 1, "{marker}");
            assert_eq!(SchemaShape::from_marker(shape.marker()), Some(shape));
        }
    }
}
