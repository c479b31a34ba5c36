//! Enforces the promise in docs/reference/fields.md: removing a field requires a new version of
//! its kind. `tests/fixtures/fields.json` records each version's fields; blessing only ever adds to
//! it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use whizbang::testing::{Column, ReportOutline, all_report_kinds};

/// Field names by kind and version.
type Record = BTreeMap<String, BTreeMap<u32, BTreeSet<String>>>;

fn collect_fields(prefix: &str, columns: &[Column], found: &mut BTreeSet<String>) {
    for column in columns.iter().filter(|column| !column.table_only) {
        found.insert(format!("{prefix}{}", column.key));
        collect_fields(
            &format!("{prefix}{}[].", column.key),
            &column.nested_columns(),
            found,
        );
    }
}

fn fields_of(kind: &ReportOutline) -> BTreeSet<String> {
    let mut found = kind
        .summary
        .iter()
        .map(|(key, _)| format!("summary.{key}"))
        .collect();
    collect_fields("", &kind.columns, &mut found);
    found
}

/// The current fields, with one version per kind.
fn current_fields() -> Record {
    all_report_kinds()
        .into_iter()
        .map(|kind| {
            (
                kind.name.to_owned(),
                BTreeMap::from([(kind.version, fields_of(&kind))]),
            )
        })
        .collect()
}

/// Lists the ways in which `now` is incompatible with `record`.
fn find_incompatibilities(record: &Record, now: &Record) -> Vec<String> {
    let mut broken = Vec::new();
    for (kind, versions) in record {
        let Some((version, fields)) = now.get(kind).and_then(BTreeMap::last_key_value) else {
            broken.push(format!("{kind} is gone"));
            continue;
        };
        if versions.keys().any(|recorded| recorded > version) {
            broken.push(format!("{kind} is back at version {version}"));
        }

        let gone = versions
            .get(version)
            .into_iter()
            .flatten()
            .filter(|field| !fields.contains(*field));
        broken.extend(gone.map(|field| format!("{kind} lost {field} within version {version}")));
    }
    broken
}

#[suite::test(quick)]
fn no_field_is_removed_without_a_new_version() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/fields.json");
    let bless = std::env::var_os("WHIZBANG_BLESS").is_some();
    let mut record: Record = match fs::read_to_string(&path) {
        Ok(text) => serde_json::from_str(&text).unwrap(),
        Err(error) => panic!("{}: {error}", path.display()),
    };
    let now = current_fields();
    assert_eq!(
        find_incompatibilities(&record, &now),
        Vec::<String>::new(),
        "raise `version` of the kind, and say so in CHANGELOG.md"
    );

    let before = record.clone();
    for (kind, versions) in now {
        record.entry(kind).or_default().extend(versions);
    }

    if bless {
        fs::write(&path, serde_json::to_string_pretty(&record).unwrap() + "\n").unwrap();
    } else {
        assert!(
            before == record,
            "new fields; run `.ci/run regenerate docs`"
        );
    }
}

#[suite::test(quick)]
fn a_removed_field_is_noticed_until_the_version_is_raised() {
    let record = current_fields();
    let without = |version: u32| {
        let mut changed = record.clone();
        let mut fields = changed["change"][&1].clone();
        assert!(fields.remove("dead_letter_id"));
        changed.insert("change".to_owned(), BTreeMap::from([(version, fields)]));
        find_incompatibilities(&record, &changed)
    };
    assert_eq!(without(1), ["change lost dead_letter_id within version 1"]);
    assert!(without(2).is_empty());

    let mut gone = record.clone();
    gone.remove("preview");
    assert_eq!(find_incompatibilities(&record, &gone), ["preview is gone"]);

    let mut raised = record.clone();
    raised.insert("change".to_owned(), BTreeMap::from([(2, BTreeSet::new())]));
    assert_eq!(
        find_incompatibilities(&raised, &record),
        ["change is back at version 1"]
    );
}

#[suite::test(quick)]
fn the_changelog_says_which_versions_were_raised() {
    // The changelog describes only what has changed since the last release, where these had
    // version 2 and all others version 1.
    const RAISED_BEFORE: [&str; 11] = [
        "affected-messages",
        "dead-letter",
        "dead-letter-groups",
        "dead-letter-histogram",
        "dead-letters",
        "fleet-groups",
        "found",
        "incident-report",
        "overview",
        "plan",
        "stream-rows",
    ];

    let changelog = include_str!("../../../../CHANGELOG.md");
    let released_version = |name| if RAISED_BEFORE.contains(&name) { 2 } else { 1 };
    for kind in all_report_kinds()
        .into_iter()
        .filter(|kind| kind.version > released_version(kind.name))
    {
        let entry = format!("`{}` is version {}", kind.name, kind.version);
        assert!(changelog.contains(&entry), "CHANGELOG.md lacks: {entry}");
    }
}
