//! The man pages that `man` prints.

use std::collections::BTreeMap;

use whizbang::error::ExitStatus;
use whizbang::testing::{Cli, VARIABLES, man, with_flag_headings};

use super::collect_paths;
use crate::support::command::Whizbang;

#[suite::test(quick)]
fn every_command_has_its_page() {
    let root = Cli::full_command();
    let mut paths = Vec::new();
    collect_paths(&root, &mut Vec::new(), &mut paths);

    let pages: BTreeMap<String, String> =
        man::render_pages(with_flag_headings(Cli::full_command()))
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
        let program = Whizbang::without_database().args(["man"]).args(path);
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
    unknown.assert_stderr_contains("unknown command 'dlq explode'");
}

#[suite::test(quick)]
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
