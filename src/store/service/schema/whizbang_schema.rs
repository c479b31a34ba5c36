//! The files of the stand-alone Whizbang schema.
//!
//! They are for empty databases, the demo and tests, and are never applied to existing tables. So
//! they have no history: a schema that an earlier version created is read as a service of its time.

macro_rules! files {
    ($($name:literal),+ $(,)?) => {
        &[$(($name, include_str!(concat!("../../../../migrations/whizbang/", $name)))),+]
    };
}

/// Each file's path in `migrations/whizbang` and its SQL, in the order in which they are run.
pub const FILES: &[(&str, &str)] = files![
    "tables.sql",
    "indexes.sql",
    "functions/instances.sql",
    "functions/partitions.sql",
    "functions/doorbells.sql",
    "functions/event_store.sql",
    "functions/stores.sql",
    "functions/claims.sql",
    "functions/inbox_chain.sql",
    "functions/completions.sql",
    "functions/failures.sql",
    "functions/dead_letters.sql",
    "functions/recovery.sql",
    "functions/maintenance.sql",
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::fs;
    use std::path::Path;

    use super::FILES;

    #[test]
    fn every_file_in_the_directory_is_listed() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("migrations/whizbang");
        let found: BTreeSet<_> = [root.clone(), root.join("functions")]
            .iter()
            .flat_map(|dir| fs::read_dir(dir).unwrap())
            .map(|entry| entry.unwrap().path())
            .filter(|path| path.is_file())
            .collect();

        let listed = FILES.iter().map(|(name, _)| root.join(name)).collect();
        assert_eq!(found, listed);
    }

    #[test]
    fn nothing_is_defined_twice() {
        for (name, sql) in FILES {
            for redefinition in ["CREATE OR REPLACE ", "ALTER ", "DROP "] {
                let is_redefined = sql.lines().any(|line| line.starts_with(redefinition));
                assert!(!is_redefined, "{name} has {redefinition}");
            }
        }
    }
}
