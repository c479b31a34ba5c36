//! Checks the source code: which modules may use which, where SQL is kept, and what comments refer
//! to. Rules that Clippy can check are in Cargo.toml and clippy.toml instead.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use regex_lite::Regex;
use whizbang::testing::Query;

/// The lowest layers. Each may use those before it, and every other module may use all of them.
const FOUNDATIONS: [&str; 4] = ["error", "base", "platform", "invocation"];

/// The other modules that each module may use, lowest layer first.
#[rustfmt::skip]
const MAY_USE: [(&str, &[&str]); 18] = [
    ("domain", &[]),
    ("input", &["domain"]),
    ("settings", &["domain", "input"]),
    ("output", &[]),
    ("store", &["domain", "settings"]),
    ("flags", &["domain", "input", "output", "settings"]),
    ("session", &["domain", "flags", "input", "output", "settings", "store"]),
    ("reporting", &["domain", "flags", "output", "session", "settings", "store"]),
    ("changes", &["domain", "flags", "input", "output", "session", "settings", "store"]),
    ("commands", &[
        "changes", "domain", "flags", "input", "output", "reporting", "session", "settings", "store",
    ]),
    ("runner", &["changes", "commands", "domain", "flags", "output", "session", "settings", "store"]),
    // The products. The modules above are the core.
    ("jobs", &["changes", "domain", "flags", "input", "output", "session", "settings", "store"]),
    ("monitoring", &[
        "changes", "commands", "domain", "flags", "input", "output", "reporting", "session",
        "settings", "store",
    ]),
    ("sagas", &[
        "changes", "commands", "domain", "flags", "input", "jobs", "monitoring", "output",
        "reporting", "session", "settings", "store",
    ]),
    ("report", &[
        "commands", "domain", "flags", "monitoring", "output", "sagas", "session", "settings", "store",
    ]),
    ("triage", &[
        "changes", "commands", "domain", "flags", "input", "monitoring", "output", "reporting",
        "sagas", "session", "settings", "store",
    ]),
    ("demo", &["domain", "flags", "output", "session", "settings", "store"]),
    ("cli", &[
        "changes", "commands", "demo", "domain", "flags", "jobs", "monitoring", "output", "report",
        "reporting", "runner", "sagas", "session", "settings", "store", "triage",
    ]),
];

/// The only places where the core uses a product. Add none.
const CORE_USES_PRODUCT: [&str; 9] = [
    // A repair is an operation, so it is shown, approved, applied and cancelled like any other.
    "commands/audit/show/screen uses sagas",
    "commands/operation/apply uses sagas",
    "commands/operation/cancel uses sagas",
    "commands/operation/decide uses sagas",
    "commands/operation/remaining uses sagas",
    "commands/operation/screen uses sagas",
    "runner/execute uses sagas",
    // `--fail-if-new` tells its runbook what it has found.
    "commands/dlq/list uses jobs",
    // It describes a circuit breaker's pause in the words of the check.
    "commands/stream/blocked uses monitoring",
];

/// The only modules of `store` that may use `settings`.
const USE_SETTINGS: [&str; 6] = [
    "store/postgres/cancel",
    "store/postgres/connect",
    "store/postgres/pooler",
    "store/postgres/progress",
    "store/postgres/session",
    "store/service/read",
];

/// The layers of `store`. Each may use those before it.
const STORE_LAYERS: [&str; 3] = ["postgres", "service", "operator"];

struct Source {
    /// The path of the module below `src`, such as `store/service/streams`.
    name: String,
    /// The text without comment lines and without the code that is compiled only for tests.
    code: String,
}

impl Source {
    fn module(&self) -> &str {
        self.name.split('/').next().unwrap()
    }
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src")
}

fn files(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files(&path, extension));
        } else if path.extension().is_some_and(|is| is == extension) {
            found.push(path);
        }
    }

    found.sort();
    found
}

/// The program's source files. A unit test may do what the code under test must not.
fn sources() -> Vec<Source> {
    let sources: Vec<Source> = files(&root(), "rs")
        .into_iter()
        .map(|path| {
            let file = path.strip_prefix(root()).unwrap().to_str().unwrap();
            let name = file.trim_end_matches("/mod.rs").trim_end_matches(".rs");

            Source {
                name: name.to_owned(),
                code: without_comments_and_tests(&fs::read_to_string(&path).unwrap()),
            }
        })
        .filter(|source| !source.name.split('/').any(|module| module == "tests"))
        .collect();
    assert!(sources.len() > 50);
    sources
}

/// Removes comment lines, and each item that is marked `#[cfg(test)]`. After rustfmt, an item's
/// last line has the same indentation as its attribute.
fn without_comments_and_tests(text: &str) -> String {
    let indentation = |line: &str| line.len() - line.trim_start().len();
    let mut lines = text
        .lines()
        .filter(|line| !line.trim_start().starts_with("//"));

    let mut code = Vec::new();
    while let Some(line) = lines.next() {
        if line.trim() == "#[cfg(test)]" {
            lines.find(|later| {
                indentation(later) == indentation(line) && later.ends_with([';', '}', ','])
            });
        } else {
            code.push(line);
        }
    }
    code.join("\n")
}

#[test]
fn the_code_after_a_test_item_is_still_checked() {
    let text = [
        "#[cfg(test)]",
        "mod tests;",
        "use first;",
        "impl Second {",
        "    #[cfg(test)]",
        "    fn only_for_tests() {",
        "        call();",
        "    }",
        "    fn third() {}",
        "}",
    ];

    assert_eq!(
        without_comments_and_tests(&text.join("\n")),
        "use first;\nimpl Second {\n    fn third() {}\n}"
    );
}

fn named_modules(code: &str) -> BTreeSet<&str> {
    code.match_indices("crate::")
        .map(|(at, found)| {
            let rest = &code[at + found.len()..];
            &rest[..rest
                .find(|c: char| !c.is_ascii_lowercase() && c != '_')
                .unwrap_or(rest.len())]
        })
        .collect()
}

#[test]
fn only_the_platform_module_depends_on_the_operating_system() {
    // The demo's private server exists only on Unix, and these modules leave it out elsewhere.
    let private_server = ["demo/packages", "demo/private", "demo/server"];
    let its_parents = ["demo/command", "demo", "lib"];
    let specific = Regex::new(r"\bos::|\bnix::|cfg.*\b(unix|windows|target_os)\b").unwrap();

    let offenders: Vec<String> = sources()
        .into_iter()
        .filter(|source| source.module() != "platform")
        .filter(|source| !its_parents.contains(&source.name.as_str()))
        .filter(|source| {
            !private_server
                .iter()
                .any(|name| source.name.starts_with(name))
        })
        .filter(|source| specific.is_match(&source.code))
        .map(|source| source.name)
        .collect();
    assert_eq!(offenders, Vec::<String>::new());
}

/// The other modules that `module` may use, or `None` if it is in no layer.
fn allowed_modules(module: &str) -> Option<Vec<&'static str>> {
    if let Some(level) = FOUNDATIONS.iter().position(|name| *name == module) {
        return Some(FOUNDATIONS[..level].to_vec());
    }

    let (_, allowed) = MAY_USE.iter().find(|(name, _)| *name == module)?;
    Some([&FOUNDATIONS, *allowed].concat())
}

#[test]
fn dependencies_point_one_way() {
    let mut wrong = BTreeSet::new();
    for source in sources() {
        let module = source.module();
        let Some(allowed) = allowed_modules(module) else {
            assert!(
                ["lib", "main"].contains(&module),
                "{module} is in no layer: add it to MAY_USE"
            );
            continue;
        };

        for named in named_modules(&source.code) {
            // In `use crate::{a, b}`, no name follows. Only `cli` writes that.
            let is_group = named.is_empty() && module == "cli";
            if named != module && !is_group && !allowed.contains(&named) {
                wrong.insert(format!("{} uses {named}", source.name));
            }
        }

        let uses_settings = named_modules(&source.code).contains("settings");
        let may_use_settings = USE_SETTINGS
            .iter()
            .any(|name| source.name.starts_with(name));
        if module == "store" && uses_settings && !may_use_settings {
            wrong.insert(format!("{} uses settings", source.name));
        }
    }

    assert_eq!(wrong, CORE_USES_PRODUCT.map(str::to_owned).into());
}

#[test]
fn each_layer_may_use_only_the_layers_below_it() {
    for (level, (name, allowed)) in MAY_USE.iter().enumerate() {
        let below = &MAY_USE[..level];
        let up = allowed
            .iter()
            .find(|other| !below.iter().any(|(module, _)| module == *other));
        assert_eq!(up, None, "{name} knows what is above it");
    }
}

#[test]
fn the_layers_of_the_store_use_only_those_below_them() {
    let mut wrong = Vec::new();
    for source in sources().iter().filter(|source| source.module() == "store") {
        let Some(layer) = source
            .name
            .split('/')
            .nth(1)
            .and_then(|name| STORE_LAYERS.iter().position(|layer| *layer == name))
        else {
            assert_eq!(source.name, "store", "it is in no layer");
            continue;
        };

        for above in &STORE_LAYERS[layer + 1..] {
            if source.code.contains(&format!("store::{above}")) {
                wrong.push(format!("{} knows store/{above}", source.name));
            }
        }
    }

    assert_eq!(wrong, Vec::<String>::new());
}

/// How a release behaves is in `domain/release/`. Code that asked the catalog would guess it anew.
#[test]
fn only_the_store_asks_what_the_catalog_has() {
    let question =
        Regex::new(r"\.(has_table|can_read|can_check|can_call)\([^)]|\.has_(column|function|split_inbox|event_body_table)\(")
            .unwrap();
    let askers: BTreeSet<String> = sources()
        .iter()
        .filter(|source| question.is_match(&source.code))
        .map(|source| source.module().to_owned())
        .collect();

    assert_eq!(askers, BTreeSet::from(["store".to_owned()]));
}

/// The only statements that change rows in the service's tables.
const CHANGES: [&str; 14] = [
    "service/writes/progress/write.sql",
    "service/writes/purges::ERASE",
    "service/writes/purges::ERASE_OLD_COPIES",
    "service/writes/rebuilds::DELETE_SNAPSHOTS",
    "service/writes/recovery/keep_out_of_scan.sql",
    "service/writes/recovery::END_HOLDS",
    "service/writes/redelivery::FORGET",
    "service/writes/rows/insert.sql",
    "service/writes/rows/insert_inbox.sql",
    "service/writes/rows/update.sql",
    "service/writes/rows::REMOVE",
    "service/writes/stream_holds/postpone.sql",
    "service/writes/stream_holds/resume.sql",
    "service/writes/undo/flag_rewinds.sql",
];

/// The only statements that lock rows in the service's tables. Locking needs the same privileges as
/// changing.
const LOCKS: [&str; 8] = [
    "service/writes/replay/lock.sql",
    "service/writes/rows/lock_inbox.sql",
    "service/writes/rows::LOCK",
    "service/writes/schedules/lock_waiting.sql",
    "service/writes/set_aside/reschedule.sql",
    "service/writes/set_aside/set_aside.sql",
    "service/writes/stream_holds/hold.sql",
    "service/writes/waves/hold.sql",
];

/// These statements use only ids and values, and none of our records. That way they could become
/// functions in our schema, for a role that may not change the tables itself. The same rule applies
/// to statements that call a function of the service that changes rows.
#[test]
fn only_listed_statements_change_or_lock_rows_of_the_service() {
    let mut found = Vec::new();
    let mut locks = Vec::new();
    for (name, text) in statements() {
        let changes = !changed_tables(&text).is_empty();
        let locks_some = locks_rows(&text);
        if !changes && !locks_some && !calls_a_change(&text) {
            continue;
        }
        assert!(
            !text.contains("whizbang_operator"),
            "{name} goes by records of ours"
        );

        for query in Query::all()
            .iter()
            .filter(|query| query.parts.contains(&text.as_str()))
        {
            assert!(
                query.name.contains("::service::writes::"),
                "{} uses {name}",
                query.name
            );
        }

        if locks_some {
            locks.push(name);
        } else if changes {
            found.push(name);
        }
    }

    assert_eq!(
        found, CHANGES,
        "what changes a row of the service goes through these: store/service/writes/rows.rs"
    );
    assert_eq!(
        locks, LOCKS,
        "rows of the service are locked through these: store/service/writes/rows.rs"
    );
    assert_eq!(
        changed_tables("WITH a AS (UPDATE ONLY public.wh_outbox AS w SET b = 1) SELECT"),
        ["wh_outbox"]
    );
    assert_eq!(
        changed_tables("SELECT FROM wh_inbox AS d FOR UPDATE OF d"),
        Vec::<&str>::new()
    );
}

/// The statements that lock or write rows of a work table, or take the image of whole rows.
const ON_THE_REAL_WORK_TABLES: [&str; 9] = [
    "operator/images/inbox.sql",
    // These two choose the order of the join that the shape leaves to the planner.
    "service/messages/search/inbox.sql",
    "service/messages/search/scheduled_inbox.sql",
    "service/writes/redelivery::FORGET",
    "service/writes/result_check/inbox_split.sql",
    "service/writes/rows/insert_inbox.sql",
    "service/writes/rows/lock_inbox.sql",
    "service/writes/schedules/states.sql",
    "service/writes/waves/hold.sql",
];

#[test]
fn work_tables_are_read_only_through_their_shapes() {
    let work_tables = [
        "wh_outbox",
        "wh_inbox",
        "wh_inbox_state",
        "wh_perspective_events",
    ];

    let naming: Vec<String> = statements()
        .into_iter()
        .filter(|(_, text)| {
            tables_of(text)
                .iter()
                .any(|table| work_tables.contains(&table.as_str()))
        })
        .map(|(name, _)| name)
        .filter(|name| !name.starts_with("service/schema/shapes/"))
        .collect();
    assert_eq!(naming, ON_THE_REAL_WORK_TABLES);
}

/// A statement of `service/` may join the audit log, because rows and their images never leave the
/// database. Only the reservation writes to it, in the statement that reads what it reserves.
#[test]
fn our_record_is_written_from_its_own_layer() {
    let writes_record = |text: &str| {
        ["INSERT INTO", "UPDATE", "DELETE FROM"]
            .iter()
            .any(|verb| text.contains(&format!("{verb} whizbang_operator.")))
    };
    let outside = statements()
        .into_iter()
        .filter(|(name, text)| !name.starts_with("operator/") && writes_record(text));
    let outside: Vec<String> = outside.map(|(name, _)| name).collect();
    assert_eq!(
        outside,
        [
            "service/writes/reservations/reserve.sql",
            "service/writes/reservations/unreserve.sql"
        ]
    );
}

/// Each `.sql` file of the store, and each part that a query has in place, with its text. Sorted by
/// name.
fn statements() -> Vec<(String, String)> {
    let folder = root().join("store");
    let named = |file: PathBuf| {
        (
            file.strip_prefix(&folder)
                .unwrap()
                .to_str()
                .unwrap()
                .to_owned(),
            fs::read_to_string(&file).unwrap(),
        )
    };

    let mut statements: Vec<(String, String)> =
        files(&folder, "sql").into_iter().map(named).collect();
    let in_files: BTreeSet<String> = statements.iter().map(|(_, text)| text.clone()).collect();
    for query in Query::all() {
        let (module, constant) = query
            .name
            .trim_start_matches("whizbang::store::")
            .rsplit_once("::")
            .unwrap();
        let name = format!("{}::{constant}", module.replace("::", "/"));

        let in_place: BTreeSet<&str> = query
            .parts
            .iter()
            .copied()
            .filter(|part| !in_files.contains(*part))
            // If a part continues a file, only what it adds is new.
            .map(|part| {
                let added = in_files.iter().find_map(|file| part.strip_prefix(file));
                added.unwrap_or(part)
            })
            .collect();

        statements.extend(
            in_place
                .into_iter()
                .map(|part| (name.clone(), part.to_owned())),
        );
    }

    statements.sort();
    statements
}

/// The service's tables that a statement changes. The placeholder `{table}` counts as one.
fn changed_tables(sql: &str) -> Vec<&str> {
    let code = sql.lines().filter(|line| !line.starts_with("--"));
    let words: Vec<&str> = code
        .flat_map(str::split_whitespace)
        .filter(|word| *word != "ONLY")
        .collect();
    let changed =
        words
            .windows(3)
            .filter_map(|words| match [words[0].trim_start_matches('('), words[1]] {
                ["UPDATE" | "TRUNCATE", table] => Some(table),
                ["INSERT" | "MERGE", "INTO"] | ["DELETE", "FROM"] => Some(words[2]),
                _ => None,
            });
    let changed = changed.map(|table| table.trim_start_matches("public."));

    changed
        .filter(|table| table.starts_with("wh_") || *table == "{table}")
        .collect()
}

/// Whether a statement locks rows of the service's tables.
fn locks_rows(sql: &str) -> bool {
    let code: Vec<&str> = sql.lines().filter(|line| !line.starts_with("--")).collect();
    let code = code.join(" ");
    let locks = ["FOR UPDATE", "FOR SHARE", "FOR NO KEY UPDATE"]
        .iter()
        .any(|lock| code.contains(lock));

    locks
        && (code.contains("{table}")
            || tables_of(&code)
                .iter()
                .any(|table| table.starts_with("wh_")))
}

/// Whether a statement calls a function of the service that changes rows.
fn calls_a_change(sql: &str) -> bool {
    let functions = [
        "move_to_dead_letters(",
        "recover_dead_letter(",
        "mark_dead_letter_",
        "schedule_next_dead_letter_attempt(",
        "release_held_dead_letter_cohort(",
        "store_inbox_messages(",
        "store_outbox_messages(",
    ];

    let mut code = sql.lines().filter(|line| !line.starts_with("--"));
    code.any(|line| functions.iter().any(|function| line.contains(function)))
}

#[test]
fn sql_is_written_only_in_declarations() {
    // Advice and scripts for a DBA are printed, never run.
    let printed = [
        "store/operator/migrate/plan",
        "store/service/schema/privileges",
        "monitoring/commands/doctor/",
        "domain/index_advice",
    ];

    let starts = [
        "\"SELECT ",
        "\"INSERT ",
        "\"UPDATE ",
        "\"DELETE ",
        "\"WITH ",
        "\"CREATE ",
        "\"ALTER ",
        "\"DROP ",
        "\"GRANT ",
    ];

    for source in sources() {
        let code = source.code.as_str();
        let declared = code
            .split_once("\nqueries! {")
            .and_then(|(before, rest)| Some((before, rest.split_once("\n}")?.1)));
        let code = declared.map_or_else(
            || code.to_owned(),
            |(before, after)| [before, after].concat(),
        );
        assert!(
            declared.is_none() || source.module() == "store",
            "{} declares queries",
            source.name
        );

        let defines_fragments = source.name == "store/service/schema/shapes";
        if source.module() == "demo"
            || defines_fragments
            || printed.iter().any(|name| source.name.starts_with(name))
        {
            continue;
        }

        for start in starts {
            assert!(!code.contains(start), "{} has SQL: {start}", source.name);
        }

        let runs = ["sqlx::query", "raw_sql("]
            .iter()
            .any(|word| code.contains(word));
        assert!(
            !runs || source.module() == "store",
            "{} runs SQL",
            source.name
        );
    }
}

/// A file is included by the module that its folder is named after, or by a module next to it.
#[test]
fn every_sql_file_is_used_nearby_and_says_what_it_is_for() {
    let included_path = Regex::new(r#"include_str!\(\s*"([^"]+\.sql)""#).unwrap();
    let store = root().join("store");

    let mut included = BTreeSet::new();
    for file in files(&store, "rs") {
        let code = fs::read_to_string(&file).unwrap();
        let paths = included_path.captures_iter(&code);
        included.extend(paths.map(|found| file.with_file_name(&found[1])));
    }

    let mut wrong = Vec::new();
    for path in files(&store, "sql") {
        if !included.contains(&path) {
            wrong.push(format!("{} is not included nearby", path.display()));
        }

        let text = fs::read_to_string(&path).unwrap();
        if !text.starts_with("--") && text.lines().count() > 1 {
            wrong.push(format!("{} does not say what it is for", path.display()));
        }
    }

    assert_eq!(wrong, Vec::<String>::new());
}

/// Registering a query counts as a use, so the compiler can't report unused ones.
#[test]
fn every_query_is_sent() {
    let sources = sources();
    for query in Query::all() {
        let (module, constant) = query
            .name
            .trim_start_matches("whizbang::")
            .rsplit_once("::")
            .unwrap();
        let source = sources
            .iter()
            .find(|source| source.name == module.replace("::", "/"))
            .unwrap();
        let words = source
            .code
            .split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        if words.filter(|word| *word == constant).count() > 1 {
            continue;
        }

        let import = format!("::{constant};");
        let is_imported = sources.iter().any(|other| other.code.contains(&import));
        assert!(is_imported, "{}", query.name);
    }
}

/// The names after FROM, JOIN, INTO and UPDATE that are tables of the service or our own.
fn tables_of(sql: &str) -> BTreeSet<String> {
    let code: Vec<&str> = sql
        .lines()
        .map(|line| line.split("--").next().unwrap())
        .collect();
    let words: Vec<&str> = code
        .iter()
        .flat_map(|line| line.split_whitespace())
        .collect();

    words
        .windows(2)
        .filter(|pair| {
            ["FROM", "JOIN", "INTO", "UPDATE", "ONLY"].contains(&pair[0].trim_start_matches('('))
        })
        .map(|pair| pair[1].trim_start_matches("public."))
        .filter_map(|name| {
            let end = name
                .find(|c: char| !c.is_ascii_alphanumeric() && c != '_')
                .unwrap_or(name.len());
            let called = name[end..].starts_with('(');
            let name = &name[..end];
            (!called && (name.starts_with("wh_") || name == "whizbang_operator"))
                .then(|| name.to_owned())
        })
        .collect()
}

#[test]
fn sql_reads_only_the_fields_that_the_audit_records_have() {
    let records = fs::read_to_string(root().join("domain/audit_record.rs")).unwrap();
    let read_key =
        regex_lite::Regex::new(r"\bafter (?:->>?|#>>?|\?) '(\w+|\{\w+,[\w,]+\})'").unwrap();

    let mut key_count = 0;
    for (name, sql) in statements() {
        for path in read_key.captures_iter(&sql) {
            for key in path[1].trim_matches(['{', '}']).split(',') {
                assert!(
                    records.contains(&format!("pub {key}: ")) || key == "changed_at",
                    "{name} reads {key}"
                );
                key_count += 1;
            }
        }
    }
    assert!(key_count > 20);
}

#[test]
fn comments_name_only_files_that_exist() {
    let comment = Regex::new(r"(?m)^ *(//|--).*$").unwrap();
    let file_name = Regex::new(r"[ `(]([\w/]+\.(?:rs|sql))\b").unwrap();

    let mut all_files = Vec::new();
    for dir in ["src", "tests", "benches", "migrations"] {
        let dir = root().with_file_name(dir);
        all_files.extend(files(&dir, "rs"));
        all_files.extend(files(&dir, "sql"));
    }

    let mut missing = Vec::new();
    for file in all_files.iter().filter(|file| file.starts_with(root())) {
        let code = fs::read_to_string(file).unwrap();
        for line in comment.find_iter(&code) {
            for captures in file_name.captures_iter(line.as_str()) {
                let name = &captures[1];
                if !all_files.iter().any(|path| path.ends_with(name)) {
                    missing.push(format!("{} names {name}", file.display()));
                }
            }
        }
    }

    assert_eq!(missing, Vec::<String>::new());
}

/// How many lines of Rust and SQL each folder may have, without comments, blank lines and tests.
/// Raising a budget takes a commit of its own that says why.
const LINE_BUDGETS: [(&str, usize); 21] = [
    ("base", 2_000),
    ("changes", 23_500),
    ("cli", 2_600),
    ("commands", 20_900),
    ("demo", 4_250),
    ("domain", 26_300),
    ("flags", 1_100),
    ("input", 1_800),
    ("invocation", 1_500),
    ("jobs", 1_700),
    ("monitoring", 10_500),
    ("output", 4_700),
    ("platform", 600),
    ("report", 2_850),
    ("reporting", 2_050),
    ("runner", 1_000),
    ("sagas", 11_700),
    ("session", 1_500),
    ("settings", 8_200),
    ("store", 37_850),
    ("triage", 7_850),
];

#[test]
fn each_folder_stays_within_its_budget() {
    let count_lines = |code: &str| {
        let lines = code.lines().map(str::trim);
        lines
            .filter(|line| !line.is_empty() && !line.starts_with("--"))
            .count()
    };
    let sql = files(&root(), "sql").into_iter().map(|path| Source {
        name: path.strip_prefix(root()).unwrap().display().to_string(),
        code: fs::read_to_string(&path).unwrap(),
    });

    let mut sizes: BTreeMap<String, usize> = BTreeMap::new();
    for source in sources().into_iter().chain(sql) {
        if root().join(source.module()).is_dir() {
            *sizes.entry(source.module().to_owned()).or_default() += count_lines(&source.code);
        }
    }

    let budgets = BTreeMap::from(LINE_BUDGETS);
    sizes.retain(|folder, size| budgets.get(folder.as_str()).is_none_or(|max| *size > *max));
    assert_eq!(sizes, BTreeMap::new(), "these folders exceed LINE_BUDGETS");
}
