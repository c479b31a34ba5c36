//! The files that whizbang generates, completions and the reference pages, must be up to date.
//!
//! `.ci/run regenerate docs` rewrites them.

mod field_versions;
mod help_texts;
mod man_pages;
mod reference;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use whizbang::testing::{Cli, completions, man, with_flag_headings};

use crate::support::command::Whizbang;

fn generate_files() -> BTreeMap<PathBuf, String> {
    let scripts = completions::SCRIPT_FILES.map(|(name, shell)| {
        (
            Path::new("completions").join(name),
            completions::render_script(shell, "whizbang"),
        )
    });

    let pages =
        reference::pages().map(|(name, text)| (Path::new("docs/reference").join(name), text));
    scripts.into_iter().chain(pages).collect()
}

#[suite::test(quick)]
fn generated_files_are_fresh() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let generated = generate_files();
    if std::env::var_os("WHIZBANG_BLESS").is_some() {
        for (path, text) in &generated {
            fs::write(root.join(path), text).unwrap();
        }
    }

    let stale: Vec<_> = generated
        .iter()
        .filter(|(path, text)| fs::read_to_string(root.join(path)).ok().as_ref() != Some(*text))
        .map(|(path, _)| path)
        .collect();
    assert!(
        stale.is_empty(),
        "stale: {stale:?}; run `.ci/run regenerate docs`"
    );
}

#[suite::test(quick)]
fn completions_and_pages_are_printed_as_committed() {
    let bash = Whizbang::without_database()
        .args(["completions", "bash"])
        .run()
        .expect_status(0);
    assert_eq!(
        bash.stdout,
        completions::render_script(clap_complete::Shell::Bash, "whizbang")
    );

    let unknown = Whizbang::without_database()
        .args(["completions", "csh"])
        .run()
        .expect_status(2);
    unknown.assert_stderr_contains("bash, elvish, fish, powershell, zsh");

    let program = Whizbang::without_database().args(["man", "--dir", "pages"]);
    program.run().expect_status(0);
    for page in man::render_pages(with_flag_headings(Cli::full_command())).unwrap() {
        assert_eq!(
            fs::read_to_string(program.home().join("pages").join(page.name)).unwrap(),
            page.text
        );
    }
}

fn collect_paths<'c>(
    command: &'c clap::Command,
    path: &mut Vec<&'c str>,
    paths: &mut Vec<Vec<&'c str>>,
) {
    paths.push(path.clone());
    for subcommand in command.get_subcommands() {
        path.push(subcommand.get_name());
        collect_paths(subcommand, path, paths);
        path.pop();
    }
}
