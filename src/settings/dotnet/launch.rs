//! Sets of variables that a service is started with: launch profiles and `.env` files.

use super::layer::{SourceFile, StringDefinition, UnreadableSource};
use super::settings_file::SettingsEntry;

/// The variables that name the environment. The first one that is set wins.
pub const ENVIRONMENT_VARIABLES: [&str; 2] = ["DOTNET_ENVIRONMENT", "ASPNETCORE_ENVIRONMENT"];

#[derive(Clone, Debug)]
pub struct LaunchProfile {
    /// The environment that it sets, if any.
    pub environment: Option<String>,
    pub definitions: Vec<StringDefinition>,
}

impl LaunchProfile {
    /// Reads the entries whose keys are `prefix` followed by the name of a variable.
    pub fn from_entries(file: SourceFile<'_>, entries: &[SettingsEntry], prefix: &str) -> Self {
        let variables = || {
            let entries = entries.iter();
            entries.filter_map(|entry| Some((entry.key.strip_prefix(prefix)?, entry)))
        };

        let environment = ENVIRONMENT_VARIABLES.iter().find_map(|wanted| {
            let (_, entry) = variables().rfind(|(name, _)| name.eq_ignore_ascii_case(wanted))?;
            Some(entry.value.clone())
        });
        let definitions =
            variables().map(|(variable, entry)| file.define_variable(variable, entry));

        Self {
            environment,
            definitions: definitions.collect(),
        }
    }
}

/// Reads the profiles of a `launchSettings.json` that `dotnet run` can use. The first one is its
/// default.
pub fn read_profiles(file: SourceFile<'_>) -> Result<Vec<LaunchProfile>, UnreadableSource> {
    let entries = file.read_json()?;

    let profiles = entries.iter().filter_map(|entry| {
        let profile = entry.key.strip_suffix(":commandName")?;
        let prefix = format!("{profile}:environmentVariables:");
        (entry.value == "Project").then(|| LaunchProfile::from_entries(file, &entries, &prefix))
    });
    Ok(profiles.collect())
}
