//! Reads the properties of an MSBuild file that decide where a project's settings are.

use std::path::Path;

use super::settings_file::read_text;

pub struct BuildFile {
    pub assembly_name: Option<String>,
    pub user_secrets_id: Option<String>,
    pub imports_parent: bool,
}

impl BuildFile {
    pub fn read(path: &Path) -> Result<Self, String> {
        let name = path.file_name().unwrap_or_default().display();
        let text = read_text(path).map_err(|cause| format!("{name} can't be read: {cause}"))?;
        let document = roxmltree::Document::parse(&text)
            .map_err(|cause| format!("{name} has invalid XML on line {}", cause.pos().row))?;

        let elements = |tag: &'static str| {
            let nodes = document.descendants();
            nodes.filter(move |node| node.tag_name().name().eq_ignore_ascii_case(tag))
        };
        let property = |name| {
            let value = elements(name).next_back()?.text()?.trim();
            (!value.is_empty()).then(|| value.to_owned())
        };
        let mut imported = elements("Import").filter_map(|node| node.attribute("Project"));

        Ok(Self {
            assembly_name: property("AssemblyName"),
            user_secrets_id: property("UserSecretsId"),
            imports_parent: imported.any(|file| file.contains("Directory.Build.props")),
        })
    }
}
