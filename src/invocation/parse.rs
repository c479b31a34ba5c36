//! Parses a command line into an [`Invocation`], using the definitions of the commands.

use std::ffi::OsString;

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches};

use super::{CommandId, GivenOption, Invocation};
use crate::base::time_input::LocalDay;

impl Invocation {
    /// Parses a command line that begins with the program's name, and also returns clap's matches.
    ///
    /// `program` doesn't have to be built, because parsing builds the commands that it enters.
    pub fn parse(
        program: &mut clap::Command,
        argv: impl IntoIterator<Item = impl Into<OsString> + Clone>,
    ) -> Result<(Self, ArgMatches), clap::Error> {
        let all_matches = program.try_get_matches_from_mut(argv)?;

        let mut names = Vec::new();
        let mut definition = &*program;
        let mut matches = &all_matches;
        while let Some((name, inner_matches)) = matches.subcommand()
            && let Some(inner_definition) = definition.find_subcommand(name)
        {
            names.push(name);
            definition = inner_definition;
            matches = inner_matches;
        }

        let command = if names.is_empty() {
            CommandId::Overview
        } else {
            CommandId::from_words(names)
                .ok_or_else(|| clap::Error::new(ErrorKind::InvalidSubcommand))?
        };

        let mut invocation = Self::new(command);
        for argument in definition.get_arguments() {
            let id = argument.get_id().as_str();
            if !argument.is_global_set()
                && !matches!(id, "help" | "version")
                && matches.value_source(id) == Some(ValueSource::CommandLine)
            {
                invocation.push_argument(argument, matches);
            }
        }

        Ok((invocation, all_matches))
    }

    fn push_argument(&mut self, argument: &Arg, matches: &ArgMatches) {
        let values = matches
            .get_raw(argument.get_id().as_str())
            .into_iter()
            .flatten()
            .map(|value| value.to_string_lossy().into_owned());

        match flag_name(argument) {
            None => self.operands.extend(values),
            Some(name) if !argument.get_action().takes_values() => self.push_option(name, None),
            Some(name) => self.options.extend(values.map(|value| GivenOption {
                name: name.clone(),
                value: Some(value),
                default_day: default_day(argument),
            })),
        }
    }
}

/// The argument's flag, preferably the long one. A positional argument has none.
fn flag_name(argument: &Arg) -> Option<String> {
    match argument.get_long() {
        Some(long) => Some(format!("--{long}")),
        None => argument.get_short().map(|short| format!("-{short}")),
    }
}

fn default_day(argument: &Arg) -> Option<LocalDay> {
    match argument.get_value_names()?.first()?.as_str() {
        "TIME" => Some(LocalDay::Next),
        "TIME|DURATION" => Some(LocalDay::Last),
        _ => None,
    }
}
