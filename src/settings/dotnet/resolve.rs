//! Stacks the layers of a project as .NET does, once for each of its environments.

use super::connection::{EffectiveString, ResolvedString};
use super::discovery::ConnectionSearch;
use super::launch::{ENVIRONMENT_VARIABLES, LaunchProfile};
use super::layer::{self, ConfigLayer, StringDefinition, UnreadableSource};
use super::project::{DotnetProject, ProjectKind, SettingsLayer};
use super::value::StringValue;
use super::{DEVELOPMENT, PRODUCTION};
use crate::settings::env::Env;
use crate::settings::environment_name;

pub struct ProjectResolver<'r> {
    pub project: &'r DotnetProject,
    pub search: &'r ConnectionSearch<'r>,
    pub env: &'r Env,
}

/// The connection strings of the layers so far, each with whether it is specific to the
/// environment.
struct LayerStack<'s> {
    resolver: &'s ProjectResolver<'s>,
    definitions: Vec<(StringDefinition, bool)>,
    unreadable: Option<UnreadableSource>,
}

impl LayerStack<'_> {
    fn add(&mut self, definitions: &[StringDefinition], is_specific: bool) {
        for definition in definitions {
            let is_relevant = definition.is_connection_string()
                || self.resolver.project.has_string_at(definition)
                || self.resolver.search.asks_for_key(definition);

            if is_relevant {
                self.definitions
                    .retain(|(lower, _)| !lower.has_same_key(definition));
                self.definitions.push((definition.clone(), is_specific));
            }
        }
    }

    fn has_key(&self, definition: &StringDefinition) -> bool {
        let mut definitions = self.definitions.iter();
        definitions.any(|(lower, _)| lower.has_same_key(definition))
    }

    fn add_layer(&mut self, layer: &ConfigLayer, is_specific: bool) {
        match layer {
            Ok(definitions) => self.add(definitions, is_specific),
            Err(unreadable) => self.unreadable = Some(unreadable.clone()),
        }
    }
}

impl ProjectResolver<'_> {
    /// Resolves the strings of every environment, beginning with the one in scope.
    pub fn resolve_all(&self) -> Vec<ResolvedString> {
        let mut strings = Vec::new();
        for (index, environment) in self.environments().into_iter().enumerate() {
            let launch = self.launch_profile(environment);
            let mut resolved = self.resolve(environment, launch);

            // A launch profile applies only to local runs, so it doesn't replace the settings of a
            // deployed environment.
            if launch.is_some() && !environment.eq_ignore_ascii_case(DEVELOPMENT) {
                let deployed = self.resolve(environment, None).into_iter();
                resolved.extend(
                    deployed.filter(|string| {
                        string.effective().is_some_and(|string| string.is_specific)
                    }),
                );
            }

            strings.extend(resolved.into_iter().map(|string| ResolvedString {
                is_in_scope: index == 0,
                ..string
            }));
        }
        strings
    }

    /// The strings that `dotnet run` uses, if its launch profile sets the environment.
    pub fn resolve_local_run(&self) -> Vec<ResolvedString> {
        let profile = self.launch_profiles().first();
        match profile.and_then(|profile| profile.environment.as_deref()) {
            Some(environment) => self.resolve(environment, profile),
            None => Vec::new(),
        }
    }

    /// The overlay that differs from the default environment only in case or by an abbreviation.
    /// It depends on the deployment whether .NET loads it.
    pub fn doubtful_overlay(&self) -> Option<(&str, &SettingsLayer)> {
        let environment = self.default_environment();
        if self.project.kind == ProjectKind::SingleFile || self.has_overlay(environment) {
            return None;
        }

        self.project.overlays().find(|(name, overlay)| {
            environment_name(name) == environment_name(environment)
                && overlay
                    .layer
                    .iter()
                    .flatten()
                    .any(StringDefinition::is_connection_string)
        })
    }

    /// The environment that this process's variables select, if they do.
    pub fn environment_from_variables(&self) -> Option<&str> {
        let variables = match self.project.kind {
            ProjectKind::SingleFile => &[],
            ProjectKind::Worker => &ENVIRONMENT_VARIABLES[..1],
            _ => &ENVIRONMENT_VARIABLES,
        };
        variables.iter().find_map(|name| self.env.var(name))
    }

    fn default_environment(&self) -> &str {
        self.environment_from_variables().unwrap_or(PRODUCTION)
    }

    fn launch_profiles(&self) -> &[LaunchProfile] {
        self.project.launch_profiles.as_deref().unwrap_or_default()
    }

    /// The first launch profile that belongs to an environment.
    fn launch_profile(&self, environment: &str) -> Option<&LaunchProfile> {
        self.launch_profiles().iter().find(|profile| {
            let own = profile.environment.as_deref();
            let own = own.unwrap_or(self.default_environment());
            own.eq_ignore_ascii_case(environment)
        })
    }

    /// Lists the environments that the project mentions, beginning with the one in scope.
    fn environments(&self) -> Vec<&str> {
        let overlays = self.project.overlays();
        let launched = self.launch_profiles().iter();
        let known: Vec<&str> = overlays
            .map(|(environment, _)| environment)
            .chain(launched.filter_map(|profile| profile.environment.as_deref()))
            .chain([self.default_environment(), PRODUCTION, DEVELOPMENT])
            .collect();

        // People type `staging` or `prod`, whatever the files are called.
        let in_scope = self.search.environment.map(|requested| {
            let mut names = known.iter().copied();
            let is_alias = |name: &&str| environment_name(name) == environment_name(requested);
            let has_overlay = |name: &&str| self.has_overlay(name);

            let overlays = names.clone().filter(has_overlay);
            let exact = overlays
                .clone()
                .find(|name| name.eq_ignore_ascii_case(requested));
            exact.or_else(|| names.find(is_alias)).unwrap_or(requested)
        });

        let mut environments = vec![in_scope.unwrap_or(self.default_environment())];
        for name in known {
            if !environments.contains(&name) {
                environments.push(name);
            }
        }
        environments
    }

    fn has_overlay(&self, environment: &str) -> bool {
        self.project.overlays().any(|(name, _)| name == environment)
    }

    fn resolve(&self, environment: &str, launch: Option<&LaunchProfile>) -> Vec<ResolvedString> {
        let stack = self.stack_layers(environment, launch);
        let resolved = |outcome| ResolvedString {
            environment: environment.to_owned(),
            is_in_scope: false,
            project_dir: self.project.dir.clone(),
            outcome,
        };
        if let Some(unreadable) = stack.unreadable {
            return vec![resolved(Err(unreadable))];
        }

        // If the variables name the environment, this process runs in it, as in a container.
        let is_running_here = self.environment_from_variables() == Some(environment);
        let strings = stack.definitions.into_iter();
        let strings = strings.map(|(definition, is_specific)| {
            let is_named = self.search.asks_for(&definition);
            resolved(Ok(EffectiveString {
                value: StringValue::classify(&definition, self.search.overrides, is_named),
                is_specific: is_specific || is_running_here,
                definition,
            }))
        });
        strings.collect()
    }

    /// Adds the layers from the lowest precedence to the highest.
    fn stack_layers(&self, environment: &str, launch: Option<&LaunchProfile>) -> LayerStack<'_> {
        let project = self.project;
        let is_development = environment.eq_ignore_ascii_case(DEVELOPMENT);
        let reads_variables = project.kind != ProjectKind::SingleFile;
        let mut stack = LayerStack {
            resolver: self,
            definitions: Vec::new(),
            unreadable: None,
        };

        if reads_variables {
            if project.kind != ProjectKind::Worker {
                stack.add(&layer::variable_layer(self.env, "ASPNETCORE_"), false);
            }
            stack.add(&layer::variable_layer(self.env, "DOTNET_"), false);
        }
        for file in &project.files {
            match &file.environment {
                None => stack.add_layer(&file.layer, false),
                Some(own) if own == environment => stack.add_layer(&file.layer, true),
                Some(_) => {}
            }
        }
        if is_development && let Some(secrets) = &project.user_secrets {
            stack.add_layer(secrets, true);
        }

        if reads_variables {
            stack.add(&layer::variable_layer(self.env, ""), false);
            self.add_other_variables(&mut stack);
            self.add_aspire_uris(&mut stack);
        }

        match (&project.launch_profiles, launch) {
            (_, Some(launch)) => stack.add(&launch.definitions, launch.environment.is_some()),
            (Err(unreadable), _) if is_development || !reads_variables => {
                stack.unreadable = Some(unreadable.clone());
            }
            _ => {}
        }
        stack
    }

    /// Adds the variables for other settings. One such as `DATABASE_URL` may be meant for any
    /// program, so it counts only if the service has that setting.
    fn add_other_variables(&self, stack: &mut LayerStack<'_>) {
        let mut variables = layer::other_variables(self.env);
        variables.retain(|variable| variable.name.contains(':') || stack.has_key(variable));
        stack.add(&variables, false);
    }

    /// Adds Aspire's URIs for the names that have no connection string.
    fn add_aspire_uris(&self, stack: &mut LayerStack<'_>) {
        let mut uris = layer::aspire_uris(self.env);
        uris.retain(|uri| {
            let mut names = stack.definitions.iter().map(|(defined, _)| &defined.name);
            !names.any(|name| name.replace('_', "-").eq_ignore_ascii_case(&uri.name))
        });
        stack.add(&uris, false);
    }
}
