//! Files that are made from whizbang itself: completions, docs/fields.md. Each must be what
//! whizbang makes now; `WHIZBANG_BLESS=1 cargo test --test cli generated` writes them anew.

pub mod field_versions;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use whizbang::error::ExitStatus;
use whizbang::testing::Cli;
use whizbang::testing::VARIABLES;
use whizbang::testing::fields_markdown;
use whizbang::testing::{completions, kinds, man};

use crate::support::command::Whizbang;

fn generated() -> BTreeMap<PathBuf, String> {
    let scripts = completions::FILES.map(|(name, shell)| {
        (
            Path::new("completions").join(name),
            completions::script(shell, "whizbang"),
        )
    });

    let fields = (PathBuf::from("docs/fields.md"), fields_markdown(&kinds()));
    scripts.into_iter().chain([fields]).collect()
}

#[test]
fn generated_files_are_fresh() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let generated = generated();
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
        "stale: {stale:?}; run `WHIZBANG_BLESS=1 cargo test --test cli generated`"
    );
}

/// A help heading also captures later flags unless something resets it.
#[test]
fn the_many_items_heading_has_only_the_shared_bulk_flags() {
    fn flags(command: &clap::Command, path: &str, found: &mut BTreeMap<String, Vec<String>>) {
        for inner in command.get_subcommands() {
            flags(inner, &format!("{path} {}", inner.get_name()), found);
        }

        for arg in command
            .get_arguments()
            .filter(|arg| arg.get_help_heading() == Some("Many items"))
        {
            found
                .entry(arg.get_id().to_string())
                .or_default()
                .push(path.to_owned());
        }
    }

    let mut found = BTreeMap::new();
    flags(&Cli::whole(), "whizbang", &mut found);
    let odd: Vec<_> = found
        .iter()
        .filter(|(_, commands)| commands.len() < 10)
        .collect();
    assert!(found.len() > 5 && odd.is_empty(), "{odd:?}");
}

#[test]
fn completions_and_pages_are_printed_as_committed() {
    let bash = Whizbang::without_database()
        .args(["completions", "bash"])
        .run()
        .expect_status(0);
    assert_eq!(
        bash.stdout,
        completions::script(clap_complete::Shell::Bash, "whizbang")
    );

    let unknown = Whizbang::without_database()
        .args(["completions", "csh"])
        .run()
        .expect_status(2);
    assert!(
        unknown
            .stderr
            .contains("bash, elvish, fish, powershell, zsh"),
        "{}",
        unknown.stderr
    );

    let program = Whizbang::without_database().args(["man", "--dir", "pages"]);
    program.run().expect_status(0);
    for page in man::pages(Cli::whole()).unwrap() {
        assert_eq!(
            fs::read_to_string(program.home().join("pages").join(page.name)).unwrap(),
            page.text
        );
    }
}

#[test]
fn every_command_has_its_page() {
    let root = Cli::whole();
    let mut paths = Vec::new();
    collect(&root, &mut Vec::new(), &mut paths);

    let pages: BTreeMap<String, String> = man::pages(Cli::whole())
        .unwrap()
        .into_iter()
        .map(|page| (page.name, page.text))
        .collect();
    let file = |path: &[&str]| [&["whizbang"], path].concat().join("-") + ".1";
    for path in paths {
        assert!(pages.contains_key(&file(&path)), "{path:?}");
    }

    // Each run renders all pages, so try one command of each depth.
    for path in [&[][..], &["park"], &["dlq", "list"]] {
        let program = Whizbang::without_database()
            .args(["man"])
            .args(path.iter().copied());
        assert_eq!(
            program.run().expect_status(0).stdout,
            pages[&file(path)],
            "{path:?}"
        );
    }

    let unknown = Whizbang::without_database()
        .args(["man", "dlq", "explode"])
        .run()
        .expect_status(2);
    assert!(
        unknown.stderr.contains("unknown command 'dlq explode'"),
        "{}",
        unknown.stderr
    );
}

/// Where shells have nothing to offer they complete the names of files.
#[test]
fn a_flag_whose_values_are_known_offers_them() {
    let root = Cli::whole();
    let mut commands = vec![&root];
    let mut seen = 0;
    while let Some(command) = commands.pop() {
        for argument in command.get_arguments() {
            let names = argument.get_value_names().unwrap_or_default();
            if names.iter().any(|name| {
                ["REASON", "STATUS", "STATE", "ACTION", "TABLE", "FORMAT"].contains(&&**name)
            }) {
                seen += 1;
                let id = argument.get_id();
                let command = command.get_name();
                assert!(
                    argument.get_possible_values().len() > 1,
                    "{id} of {command} offers nothing"
                );
            }
        }

        commands.extend(command.get_subcommands());
    }

    assert!(seen > 10, "{seen}");
}

#[test]
fn the_manual_documents_exit_codes_and_environment() {
    let page = Whizbang::without_database()
        .args(["man"])
        .run()
        .expect_status(0)
        .stdout;

    for (status, meaning) in ExitStatus::ALL {
        let meaning = meaning.replace('-', "\\-");
        assert!(
            page.contains(&format!("\\fB{}\\fR\n{meaning}", status as u8)),
            "{status:?} in {page}"
        );
    }

    for variable in VARIABLES {
        assert!(
            page.contains(&format!("\\fB{}\\fR", variable.name)),
            "{}",
            variable.name
        );
    }
}

#[test]
fn every_command_has_help_of_at_most_100_columns() {
    let root = Cli::whole();
    let mut paths = Vec::new();
    collect(&root, &mut Vec::new(), &mut paths);
    assert!(paths.len() > 5);

    for path in paths {
        let output = Whizbang::without_database()
            .args(path.iter().copied().chain(["--help"]))
            .run()
            .expect_status(0);
        let about = output.stdout.lines().next().unwrap_or_default();
        assert!(
            about.len() > 5 && !about.ends_with('.') || path.is_empty(),
            "{path:?}: {about}"
        );

        for line in output.stdout.lines() {
            assert!(line.chars().count() <= 100, "{path:?}: {line}");
        }
    }
}

#[test]
fn every_flag_and_argument_says_what_it_is_for() {
    let root = Cli::whole();
    let mut commands = vec![&root];
    while let Some(command) = commands.pop() {
        // A doc comment on a flags struct would replace the command's description.
        let about = command
            .get_about()
            .map(ToString::to_string)
            .unwrap_or_default();
        let first = about.split(' ').next().unwrap_or_default();
        let does = first.starts_with(char::is_uppercase)
            && ![
                "Arguments",
                "Commands",
                "Flag",
                "Flags",
                "How",
                "What",
                "Whether",
                "Which",
                "Why",
            ]
            .contains(&first);
        assert!(does, "{} says of itself: {about:?}", command.get_name());

        for argument in command.get_arguments() {
            assert!(
                argument.get_help().is_some(),
                "{} of {} has no help",
                argument.get_id(),
                command.get_name()
            );
        }

        commands.extend(command.get_subcommands());
    }
}

fn collect<'c>(command: &'c clap::Command, path: &mut Vec<&'c str>, paths: &mut Vec<Vec<&'c str>>) {
    paths.push(path.clone());
    for below in command.get_subcommands() {
        path.push(below.get_name());
        collect(below, path, paths);
        path.pop();
    }
}
