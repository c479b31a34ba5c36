//! Checks the names in the source code: a search for a type finds one definition, and comments
//! name only files that exist.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use regex_lite::Regex;

use crate::architecture::{files, root};

#[test]
fn no_two_types_share_a_name() {
    let definition =
        Regex::new(r"(?m)^(?:pub(?:\([^)]*\))? )?(?:struct|enum|trait) (\w+)").unwrap();

    let mut files_by_type: BTreeMap<String, Vec<PathBuf>> = BTreeMap::new();
    for file in files(&root(), "rs") {
        // Windows has its own version of each type in `platform/unix`.
        if file.starts_with(root().join("platform/windows")) {
            continue;
        }

        let code = fs::read_to_string(&file).unwrap();
        for captures in definition.captures_iter(&code) {
            let name = captures[1].to_owned();
            files_by_type.entry(name).or_default().push(file.clone());
        }
    }
    assert!(files_by_type.contains_key("DeadLetter"));

    files_by_type.retain(|_, files| files.len() > 1);
    assert_eq!(files_by_type, BTreeMap::new());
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
