//! Checks the manual, which is README.md and `docs/`: every link works, and every example can be
//! typed as it is, and is what whizbang prints on a terminal of 100 columns.
//!
//! `.ci/run regenerate docs` rewrites the examples that are stale.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;
use uuid::Uuid;

use super::stage::Stage;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::redact::{for_comparison, number_ids};

pub(super) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

pub(super) fn is_blessing() -> bool {
    std::env::var_os("WHIZBANG_BLESS").is_some()
}

fn read_pages() -> Vec<(PathBuf, String)> {
    let folders = ["docs", "docs/tasks", "docs/reference", "docs/development"]
        .map(|folder| std::fs::read_dir(root().join(folder)).unwrap());
    let docs = folders
        .into_iter()
        .flatten()
        .map(|entry| entry.unwrap().path());
    let pages = docs.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    let all = [
        "README.md",
        "CONTRIBUTING.md",
        "CHANGELOG.md",
        "SECURITY.md",
    ]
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

#[suite::test(quick)]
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

#[suite::test(quick)]
fn the_pages_for_users_stay_short() {
    let is_for_users = |page: &Path| {
        let folder = page.parent().unwrap();
        page.ends_with("README.md") || folder.ends_with("docs") || folder.ends_with("tasks")
    };
    let pages = read_pages()
        .into_iter()
        .filter(|(page, _)| is_for_users(page));
    let word_count: usize = pages.map(|(_, text)| text.split_whitespace().count()).sum();
    assert!(word_count <= 18_000, "{word_count}");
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

/// Returns what follows the prompt in a line, if it has one.
pub(super) fn find_answer(line: &str) -> Option<&str> {
    let prompts = ["Reason:", "[y/N]", "? explains]"];
    let (_, answer) = prompts.iter().find_map(|it| line.split_once(it))?;
    Some(answer.trim())
}

/// Runs a command on a terminal, gives the answers that the page has `shown`, and returns its
/// output.
fn run_example(program: Whizbang, command: &str, shown: &str) -> String {
    let program = program
        .env("WHIZBANG_ACTOR", "you@laptop")
        .env("NO_COLOR", "1");
    let words = split_command(command);
    assert_eq!(words[0], "whizbang", "{command}");

    let is_whole_id = |word: &String| Uuid::parse_str(word).is_ok();
    assert!(!words.iter().any(is_whole_id), "ids differ in each demo");

    // Dropping the program would delete its folder.
    let program = program.args(&words[1..]);
    let mut terminal = program.spawn_on_terminal();
    let mut answers = shown.lines().filter_map(find_answer);
    while let Some(prompt) = terminal.wait_for_last_line(|line| find_answer(line) == Some("")) {
        terminal.send_line(answers.next().expect(&prompt));
        terminal.wait_for_last_line(|line| line != prompt);
    }

    // A prompt prints its line again once it is answered.
    let output = terminal.finish().stdout;
    let mut lines = Vec::from_iter(output.split_inclusive('\n'));
    lines.dedup_by(|line, previous| line == previous && find_answer(line).is_some());
    lines.concat()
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

#[suite::test]
fn normalizing_removes_only_ids_and_times() {
    assert_eq!(
        normalize("30 rows,  the oldest for 1h 58m; 'x'=71s;5"),
        "30 rows, the oldest for [span]; 'x'=[span];5"
    );
    assert_eq!(normalize("2m 3s ago  7"), normalize("now 7"));
    assert_ne!(normalize("2 rows"), normalize("3 rows"));
}

/// Runs the examples of a page on an incident of their own.
fn check_on_demo(name: &str) -> Stage {
    let stage = Stage::for_page(name);
    check_examples(
        name,
        || stage.program(),
        |_| {},
        |text| stage.generalize(text),
    );
    stage
}

/// Keeps as many paragraphs as the page shows, if it ends the output with [`ELLIPSIS`].
fn cut_like(shown: &str, printed: String) -> String {
    let Some(kept) = shown.strip_suffix(ELLIPSIS) else {
        return printed;
    };
    let paragraphs = printed.split_inclusive("\n\n");
    String::from_iter(paragraphs.take(kept.matches("\n\n").count())) + ELLIPSIS
}

/// Finds the ids of the operations that an output asks someone to approve.
fn find_operation_ids(output: &str) -> impl Iterator<Item = String> {
    let suggestions = output.split("operation approve ").skip(1);
    suggestions.map(|rest| String::from_iter(rest.chars().take_while(char::is_ascii_hexdigit)))
}

const ELLIPSIS: &str = "[…]\n";
const INSTALLATION: &str = "docs/install.md";

#[suite::test]
async fn the_walk_from_an_empty_database_is_true() {
    let db = TestDatabase::empty().await;
    let run_sql = |sql: &str| drop(db.psql(sql).expect_status(0));
    check_examples(
        INSTALLATION,
        || Whizbang::new(&db).by_owner(),
        run_sql,
        str::to_owned,
    );
}

/// Runs the commands and the SQL of a page one after the other. `generalize` removes from an output
/// what is true only of the test's server.
fn check_examples(
    name: &str,
    program: impl Fn() -> Whizbang,
    run_sql: impl Fn(&str),
    generalize: impl Fn(&str) -> String,
) {
    let path = root().join(name);
    let text = std::fs::read_to_string(&path).unwrap();

    let mut page = String::new();
    let mut different = Vec::new();
    // The id of an operation on the page, and the one that it has in this run.
    let mut ids = BTreeMap::<String, String>::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        page.extend([line, "\n"]);
        if line == "```sql" {
            let statement = lines.clone().take_while(|line| *line != "```");
            run_sql(&Vec::from_iter(statement).join("\n"));
        }
        if line != "```console" {
            continue;
        }

        while let Some(command) = lines.next_if(|line| line.starts_with("$ ")) {
            let mut shown = String::new();
            while let Some(line) = lines.next_if(|line| !line.starts_with("$ ") && *line != "```") {
                shown.extend([line, "\n"]);
            }

            let words = command[2..].split(' ');
            let words = words.map(|word| ids.get(word).map_or(word, String::as_str));
            let command = &Vec::from_iter(words).join(" ");
            let printed = generalize(&run_example(program(), command, &shown));
            let printed = cut_like(&shown, printed);
            ids.extend(find_operation_ids(&shown).zip(find_operation_ids(&printed)));
            if normalize(&shown) != normalize(&printed) {
                different.push(format!(
                    "$ {command}\n{printed}--- but the page has\n{shown}"
                ));
            }

            page.extend(["$ ", command, "\n", &printed]);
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
    ($($tier:ident $test:ident $page:literal)+) => {
        const WITH_EXAMPLES: &[&str] = &[INSTALLATION, ALERTS, $($page),+];
        $(
            #[suite::test($tier)]
            fn $test() {
                check_on_demo($page);
            }
        )+
    };
}

examples! {
    quick the_examples_of_the_readme_are_true "README.md"
    standard the_examples_of_the_guide_are_true "docs/guide.md"
    standard the_examples_of_approvals_are_true "docs/tasks/approve.md"
    standard the_examples_of_the_audit_log_are_true "docs/tasks/audit.md"
    standard the_examples_of_automation_are_true "docs/tasks/automate.md"
    standard the_examples_of_changes_are_true "docs/tasks/change.md"
    standard the_examples_of_connections_are_true "docs/tasks/connect.md"
    standard the_examples_of_fleets_are_true "docs/tasks/fleets.md"
    standard the_examples_of_monitoring_are_true "docs/tasks/monitor.md"
    standard the_examples_of_sagas_are_true "docs/tasks/sagas.md"
    standard the_examples_of_searches_are_true "docs/tasks/search.md"
}

const ALERTS: &str = "docs/tasks/notify.md";

#[suite::test]
fn the_examples_of_alerts_are_true() {
    let stage = check_on_demo(ALERTS);

    let page = std::fs::read_to_string(root().join(ALERTS)).unwrap();
    let (_, shown) = page.split_once("```text\n").unwrap();
    let (shown, _) = shown.split_once("```").unwrap();
    let posted = stage.read_post();
    assert!(
        normalize(&posted).starts_with(&normalize(shown)),
        "{posted}"
    );
}

#[suite::test(quick)]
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
