//! Types every command of the README and of `install.md` in order, in one shell, as a reader would.
//! Only this shows what one example leaves behind for the next, such as a variable.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::sync::Arc;

use regex_lite::Regex;

use super::manual::{find_answer, root};
use crate::demo::Demo;
use crate::support::cluster::Cluster;
use crate::support::command::{Output, Whizbang};

/// The blocks that run these would build the program or need a container engine.
const SKIPPED_PROGRAMS: [&str; 3] = ["cargo ", "docker ", "podman "];

fn programs_dir() -> &'static Path {
    Path::new(env!("CARGO_BIN_EXE_whizbang")).parent().unwrap()
}

fn path_with_psql(others: &str) -> String {
    let psql = Cluster::shared().psql();
    format!("{others}{}:/usr/bin:/bin", psql.parent().unwrap().display())
}

/// Makes `program` run a script instead, which stops at the first failure.
pub(super) fn shell(program: Whizbang, script: &str) -> Whizbang {
    let path = path_with_psql(&format!("{}:", programs_dir().display()));
    let words = ["bash", "-e", "-o", "pipefail", "-c", script];
    program.env("PATH", path).with_wrapper(words)
}

/// Lists the language and the text of each block of code.
fn read_blocks(page: &str) -> Vec<(String, String)> {
    let text = std::fs::read_to_string(root().join(page)).unwrap();
    let block = Regex::new(r"(?ms)^```(\w+)\n(.*?)^```$").unwrap();
    let blocks = block.captures_iter(&text);
    Vec::from_iter(blocks.map(|found| (found[1].to_owned(), found[2].to_owned())))
}

/// The statement with which `install.md` inserts a dead letter.
pub(super) fn insert_dead_letter_sql() -> String {
    let mut blocks = read_blocks("docs/install.md").into_iter().map(|it| it.1);
    blocks
        .find(|sql| sql.contains("INTO wh_dead_letters"))
        .unwrap()
}

/// Lets the script go on after an exit code that the reader has to expect.
fn to_script_line(line: &str) -> String {
    if !line.contains("--fail-if-") {
        return format!(
            "{line}
"
        );
    }
    format!(
        "{line} || [ $? = 12 ]
"
    )
}

fn to_script(page: &str) -> String {
    let mut script = String::new();
    for (language, text) in read_blocks(page) {
        match language.as_str() {
            "sh" if !SKIPPED_PROGRAMS.iter().any(|name| text.contains(name)) => {
                script.extend(text.lines().map(to_script_line));
            }
            "sql" => script += &format!("psql scratch -v ON_ERROR_STOP=1 <<'SQL'\n{text}SQL\n"),
            "console" => {
                let commands = text.lines().filter_map(|line| line.strip_prefix("$ "));
                script.extend(commands.map(to_script_line));
            }
            _ => {}
        }
    }

    let example_url = Regex::new(r"postgresql://(\w+)@db\.example/(\w+)").unwrap();
    let script = example_url.replace_all(&script, "postgresql:///$2?user=$1");
    script.into_owned()
}

/// A reader's machine, with a server of their own beside the demo's.
struct Reader {
    demo: Demo,
    server: Arc<Cluster>,
}

impl Reader {
    fn new() -> Self {
        Self {
            demo: Demo::new(),
            server: Cluster::private(),
        }
    }

    fn shell(&self, script: &str) -> Whizbang {
        let (socket_dir, port) = self.server.address().unwrap();
        let program = self.demo.command(&[]).env("PGHOST", socket_dir);
        let program = program.env("PGPORT", port.to_string());
        shell(program.env("PGUSER", "postgres"), script)
    }

    fn run(&self, script: &str) -> Output {
        self.shell(script).run().expect_status(0)
    }
}

/// Runs a script on a terminal, and agrees to every question.
fn type_in(shell: Whizbang) {
    let shell = shell.env("NO_COLOR", "1").env("PAGER", "cat");
    let mut terminal = shell.spawn_on_terminal();
    while let Some(prompt) = terminal.wait_for_last_line(|line| find_answer(line) == Some("")) {
        terminal.send_line(if prompt.contains("[y/N]") {
            "y"
        } else {
            "follow the manual"
        });
        terminal.wait_for_last_line(|line| line != prompt);
    }
    terminal.finish().expect_status(0);
}

#[suite::test]
fn the_readme_leads_from_a_clone_to_a_replay_on_ones_own_database() {
    let reader = Reader::new();
    reader.run(&format!(
        "psql -c 'CREATE ROLE orders_owner LOGIN' -c 'CREATE ROLE oncall LOGIN'
         createdb orders --owner orders_owner
         export PGUSER=orders_owner PGDATABASE=orders
         whizbang migrate run --stand-alone --reason r --yes
         psql -v ON_ERROR_STOP=1 <<'SQL'\nDROP SCHEMA whizbang_operator CASCADE;\n{}SQL",
        insert_dead_letter_sql()
    ));

    // The README itself has to put the program on the PATH.
    let shell = reader.shell(&to_script("README.md"));
    let shell = shell.env("PATH", path_with_psql(""));
    std::fs::create_dir(shell.home().join("target")).unwrap();
    symlink(programs_dir(), shell.home().join("target/debug")).unwrap();
    type_in(shell);

    let replayed = reader.run(
        "psql orders -At -c \"SELECT database_role, (SELECT count(*) FROM wh_outbox)
                              FROM whizbang_operator.operations WHERE action = 'replay'\"",
    );
    assert_eq!(replayed.stdout, "oncall|1\n");
}

#[suite::test]
fn the_installation_page_leads_from_the_demo_to_rows_of_ones_own() {
    let reader = Reader::new();
    let shell = reader.shell(&to_script("docs/install.md"));
    std::fs::create_dir_all(shell.home().join(".cargo/bin")).unwrap();
    type_in(shell);

    let queued = reader.run("psql scratch -At -c 'SELECT count(*) FROM wh_outbox'");
    assert_eq!(queued.stdout, "3\n");
}
