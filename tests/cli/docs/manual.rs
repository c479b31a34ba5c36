//! Checks the manual, which is README.md and `docs/`: it has every command and every exit code,
//! every link works, and every example is what whizbang prints on a terminal of 100 columns.
//!
//! `.ci/run regenerate docs` rewrites the examples that are stale.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::Duration;

use clap::Command;
use regex_lite::Regex;
use sqlx::Executor;
use uuid::Uuid;
use whizbang::error::ExitStatus;
use whizbang::testing::Cli;

use crate::demo::Demo;
use crate::support::command::Whizbang;
use crate::support::redact::{for_comparison, is_short_id, number_ids};

const COMMANDS: &str = include_str!("../../../docs/reference/commands.md");
const ERRORS: &str = include_str!("../../../docs/reference/errors.md");

pub(super) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

pub(super) fn is_blessing() -> bool {
    std::env::var_os("WHIZBANG_BLESS").is_some()
}

fn read_pages() -> Vec<(PathBuf, String)> {
    let folders = ["docs", "docs/reference", "docs/development"]
        .map(|folder| std::fs::read_dir(root().join(folder)).unwrap());
    let docs = folders
        .into_iter()
        .flatten()
        .map(|entry| entry.unwrap().path());
    let pages = docs.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    let all = ["README.md", "CONTRIBUTING.md", "CHANGELOG.md"]
        .map(|name| root().join(name))
        .into_iter()
        .chain(pages);

    all.map(|path| (path.clone(), std::fs::read_to_string(path).unwrap()))
        .collect()
}

/// The link anchor of a heading.
fn anchor(heading: &str) -> String {
    let kept = |c: &char| c.is_alphanumeric() || [' ', '-', '_'].contains(c);
    heading
        .to_lowercase()
        .chars()
        .filter(kept)
        .map(|c| if c == ' ' { '-' } else { c })
        .collect()
}

#[test]
fn every_link_leads_somewhere() {
    let mut links = 0;
    for (page, text) in read_pages() {
        for link in text
            .split("](")
            .skip(1)
            .filter_map(|rest| rest.split(')').next())
        {
            if link.starts_with("http") {
                continue;
            }

            links += 1;
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() {
                page.clone()
            } else {
                page.parent().unwrap().join(file)
            };
            assert!(target.exists(), "{link} in {}", page.display());

            if !heading.is_empty() {
                let text = std::fs::read_to_string(&target).unwrap();
                let headings = text.lines().filter(|line| line.starts_with('#'));
                let mut anchors = headings.map(|line| anchor(line.trim_start_matches('#').trim()));
                assert!(
                    anchors.any(|anchor| anchor == heading),
                    "{link} in {}",
                    page.display()
                );
            }
        }
    }

    assert!(links > 20, "{links}");
}

/// Collects the full names of all commands that have no subcommands.
fn collect_leaves(command: &Command, path: &str, found: &mut Vec<String>) {
    let path = format!("{path} {}", command.get_name())
        .trim_start()
        .to_owned();

    if !command.has_subcommands() {
        found.push(path);
        return;
    }

    for subcommand in command.get_subcommands() {
        collect_leaves(subcommand, &path, found);
    }
}

#[test]
fn every_command_is_in_the_manual() {
    let mut commands = Vec::new();
    collect_leaves(&Cli::full_command(), "", &mut commands);
    assert!(commands.len() > 30, "{commands:?}");

    let missing: Vec<_> = commands
        .iter()
        .filter(|command| !COMMANDS.contains(&format!("`{command}")))
        .collect();
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn every_exit_code_is_in_the_manual() {
    for (status, _) in ExitStatus::ALL {
        assert!(
            ERRORS.contains(&format!("\n| {} | ", status as u8)),
            "{status:?}"
        );
    }
}

/// Maps the ids on a page to their counterparts in this demo.
struct Ids {
    /// Incident ids, matched by suffix because only the prefix depends on the time.
    incident_ids: HashMap<String, String>,
    /// Ids created by commands, matched in the order printed.
    created: HashMap<String, String>,
}

impl Ids {
    async fn for_demo(demo: &Demo) -> Self {
        let ids: Vec<Uuid> = sqlx::query_scalar(
            "SELECT unnest(ARRAY[message_id, stream_id]) FROM wh_outbox
             UNION SELECT message_id FROM wh_inbox
             UNION SELECT unnest(ARRAY[dead_letter_id, source_id]) FROM wh_dead_letters
             UNION SELECT checkout_id FROM checkouts
             UNION SELECT event_id FROM wh_event_store
             UNION SELECT instance_id FROM wh_service_instances
             UNION SELECT operation_id FROM whizbang_operator.operations",
        )
        .fetch_all(&mut demo.connect().await)
        .await
        .unwrap();

        let incident_ids = ids
            .iter()
            .map(|id| (suffix(&id.to_string()), id.to_string()))
            .collect();

        Self {
            incident_ids,
            created: HashMap::new(),
        }
    }

    /// Replaces the ids of a page by those of this demo.
    fn translate(&self, text: &str) -> String {
        let mut translated = text.to_owned();
        for id in distinct_ids(text) {
            // The short id of an incident's row is the same in every demo.
            let in_incident = self.incident_ids.get(&suffix(id));
            let counterpart = self
                .created
                .get(id)
                .or(in_incident.filter(|_| !is_short_id(id)));
            if let Some(counterpart) = counterpart {
                translated = translated.replace(id, counterpart);
            }
        }
        translated
    }

    fn record_created_ids(&mut self, shown: &str, printed: &str) {
        let created = |text| {
            distinct_ids(text)
                .into_iter()
                .filter(|id| !self.incident_ids.contains_key(&suffix(id)))
                .map(str::to_owned)
        };
        let pairs: Vec<_> = created(shown).zip(created(printed)).collect();
        self.created.extend(pairs);
    }
}

fn suffix(id: &str) -> String {
    id[id.len() - 8..].to_owned()
}

/// Returns the distinct ids in `text`, in order.
fn distinct_ids(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    for word in text.split(|c: char| !c.is_ascii_hexdigit() && c != '-') {
        let is_id = is_short_id(word) || (word.len() == 36 && Uuid::parse_str(word).is_ok());
        if is_id && !found.contains(&word) {
            found.push(word);
        }
    }
    found
}

/// Splits a command line into arguments, honouring single quotes.
fn split_command(command: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    for (number, part) in command.split('\'').enumerate() {
        if number % 2 == 1 {
            words.last_mut().unwrap().push_str(part);
            continue;
        }
        let mut pieces = part.split(' ');
        words.last_mut().unwrap().push_str(pieces.next().unwrap());
        words.extend(pieces.map(str::to_owned));
    }
    words
}

/// Runs a command on a terminal and returns its output. While a canary waits, a simulated service
/// handles the replayed messages.
async fn run_example(demo: &Demo, command: &str) -> String {
    let program = Whizbang::without_database()
        .env("WHIZBANG_DEMO_DIR", demo.0.path())
        .env("WHIZBANG_PROFILE", "demo")
        .env("WHIZBANG_ACTOR", "maria@oncall-2")
        .env("NO_COLOR", "1");
    let words = split_command(command);
    assert_eq!(words[0], "whizbang", "{command}");

    let terminal = program.args(&words[1..]).spawn_on_terminal();
    let output = tokio::task::spawn_blocking(|| terminal.finish());
    if command.contains("--canary") {
        let mut service = demo.connect().await;
        loop {
            let ended = output.is_finished();
            let handle_sql = "SELECT complete_outbox_published(ARRAY(
                              SELECT message_id FROM wh_outbox
                                WHERE recovered_from_dead_letter_id IS NOT NULL))";
            service.execute(handle_sql).await.unwrap();

            if ended {
                break;
            }

            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    output.await.unwrap().stdout
}

/// Removes everything that varies between runs: ids, durations, list positions and column widths.
fn normalize(text: &str) -> String {
    static POSITION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\d{13,}").unwrap());

    let masked = for_comparison(&number_ids(text));
    let masked = POSITION.replace_all(&masked, "[position]");

    // An age near 59 seconds may be printed as "now" or as a minute in another run.
    let words: Vec<&str> = masked
        .split_whitespace()
        .filter(|word| *word != "ago")
        .map(|word| if word == "now" { "[span]" } else { word })
        .collect();
    words.join(" ")
}

#[test]
#[ignore = "full suite"]
fn normalizing_removes_only_ids_and_times() {
    assert_eq!(
        normalize("30 rows,  the oldest for 1h 58m; 'x'=71s;5"),
        "30 rows, the oldest for [span]; 'x'=[span];5"
    );
    assert_eq!(normalize("2m 3s ago  7"), normalize("now 7"));
    assert_ne!(normalize("2 rows"), normalize("3 rows"));
}

/// Runs the examples of a page one after the other, on an incident of their own.
async fn examples_are_what_the_program_prints(name: &str) {
    let path = root().join(name);
    let text = std::fs::read_to_string(&path).unwrap();
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);

    let mut ids = Ids::for_demo(&demo).await;
    let mut page = String::new();
    let mut different = Vec::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        page.extend([line, "\n"]);
        if line != "```console" {
            continue;
        }

        while let Some(command) = lines.next_if(|line| line.starts_with("$ ")) {
            let mut shown = String::new();
            while let Some(line) = lines.next_if(|line| !line.starts_with("$ ") && *line != "```") {
                shown.extend([line, "\n"]);
            }

            let command = ids.translate(&command[2..]);
            let printed = run_example(&demo, &command).await;
            ids.record_created_ids(&shown, &printed);

            if normalize(&shown) != normalize(&printed) {
                different.push(format!(
                    "$ {command}\n{printed}--- but the page has\n{shown}"
                ));
            }

            page.extend(["$ ", &command, "\n", &printed]);
        }
    }

    // Ids and ages differ in every run, so a page that is still true is left alone.
    if different.is_empty() {
        return;
    }

    let remedy = "run `.ci/run regenerate docs`";
    assert!(is_blessing(), "{remedy}\n{}", different.join("\n"));
    std::fs::write(path, page).unwrap();
}

/// The pages that have examples, each with its test. Paths are relative to the repository.
macro_rules! examples {
    ($($(#[$attribute:meta])? $test:ident $page:literal)+) => {
        const WITH_EXAMPLES: &[&str] = &[$($page),+];
        $(
            #[tokio::test]
            $(#[$attribute])?
            async fn $test() {
                examples_are_what_the_program_prints($page).await;
            }
        )+
    };
}

examples! {
    the_examples_of_the_readme_are_true "README.md"
    #[ignore = "full suite"]
    the_examples_of_the_guide_are_true "docs/guide.md"
    #[ignore = "full suite"]
    the_examples_of_access_are_true "docs/reference/access.md"
    #[ignore = "full suite"]
    the_examples_of_changes_are_true "docs/reference/changes.md"
    #[ignore = "full suite"]
    the_examples_of_monitoring_are_true "docs/reference/monitoring.md"
    #[ignore = "full suite"]
    the_examples_of_replay_are_true "docs/reference/replay.md"
    #[ignore = "full suite"]
    the_examples_of_sagas_are_true "docs/reference/sagas.md"
}

#[test]
fn every_page_with_examples_is_tested() {
    for (path, text) in read_pages() {
        let tested = WITH_EXAMPLES.iter().any(|name| path == root().join(name));
        assert_eq!(
            text.contains("\n```console\n"),
            tested,
            "{}",
            path.display()
        );
    }
}
