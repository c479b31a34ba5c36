//! Generates the reference of the configuration file from the comments on its structs' fields.

use whizbang::testing::VARIABLES;

use super::table;
use crate::docs::manual::root;

/// The heading of each table of the file, and the module below `settings` and the struct that
/// read it.
const SECTIONS: [(&str, &str, &str); 12] = [
    ("Top level", "file/mod", "ConfigurationFile"),
    ("`[profile.NAME]`", "file/mod", "ProfileFile"),
    ("`[fleet.NAME]`", "fleet", "FleetFile"),
    ("`[notify.NAME]`", "webhook/mod", "WebhookFile"),
    ("`[redact]`", "file/mod", "RedactFile"),
    ("`[retention]`", "retention", "RetentionFile"),
    ("`[[classify]]`", "classify", "ClassifyFile"),
    ("`[judgement]`", "classify", "JudgementFile"),
    ("`[[may_arrive_late]]`", "late_types", "LateTypesFile"),
    ("`[[invariant]]`", "invariant", "InvariantFile"),
    ("`[saga.NAME]`", "saga", "SagaFile"),
    ("A saga's probes and repairs", "saga", "CallFile"),
];

pub fn page() -> String {
    let mut text = "# Configuration\n\n\
        The file is `~/.config/whizbang/config.toml`. [Connect to a service](../tasks/connect.md) \
        explains how to start one.\n"
        .to_owned();
    for (heading, module, name) in SECTIONS {
        let path = root().join(format!("src/settings/{module}.rs"));
        let source = std::fs::read_to_string(path).unwrap();
        text += &format!("\n## {heading}\n");
        text += &table(["Key", "Meaning"], describe_fields(&source, name));
    }

    let variables = VARIABLES
        .iter()
        .map(|variable| [format!("`{}`", variable.name), variable.meaning.to_owned()]);
    text + "\n## Environment variables\n" + &table(["Variable", "Meaning"], variables)
}

/// Returns the name and the comment of each field of a struct.
fn describe_fields(source: &str, name: &str) -> Vec<[String; 2]> {
    let (_, rest) = source.split_once(&format!("struct {name} {{\n")).unwrap();
    let (body, _) = rest.split_once("\n}").unwrap();

    let mut fields = Vec::new();
    let mut comment = Vec::new();
    for line in body.lines().map(str::trim) {
        if let Some(words) = line.strip_prefix("/// ") {
            comment.push(words);
        } else if let Some((field, _)) = line.trim_start_matches("pub ").split_once(": ") {
            assert!(!comment.is_empty(), "{name}::{field} needs a comment");
            fields.push([format!("`{field}`"), comment.join(" ")]);
            comment.clear();
        }
    }
    fields
}
