//! Selects the items of a change, by ids or by a filter.

use clap::Args;
use serde_json::{Map, Value, json};

use crate::changes::engine::bulk::BulkArgs;
use crate::changes::{self, SelectedItems, Verb};
use crate::domain::conclusion::Conclusion;
use crate::domain::postponement::ChangeEffect;
use crate::domain::redact::command_line::redact_argv;
use crate::domain::stop::{INCLUDES_OTHERS, Releaser};
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::{Error, Result};
use crate::flags::filters::{DeadLetterFilterArgs, MessageFilterArgs, WorkFilterArgs};
use crate::flags::ids::{IdArgs, parse_id_argument};
use crate::flags::reason::ChangeArgs;
use crate::flags::suggested_filter::SuggestedFilter;
use crate::input::id_list::comment_in_arguments_error;
use crate::invocation::suggest::command;
use crate::invocation::unquoted_reason;
use crate::session::context::Context;
use crate::settings::Settings;
use crate::store::operator::bulk::{BreakerRows, MemberSelection};

/// Filter flags that can select the items of a change.
pub trait ItemFilter: Args {
    /// The tables that `--table` names.
    type Table: Copy;

    fn tables(&self) -> &[Self::Table];

    fn messages(&self) -> &MessageFilterArgs;

    /// All conditions except the table, keyed by flag name.
    fn conditions_by_flag(&self) -> Map<String, Value>;

    /// Whether any condition other than the table can exclude rows.
    fn is_selective(&self) -> bool;

    /// The value of `--table` for the audit log.
    fn recorded_tables(&self) -> Value;

    /// The whole filter for the audit log, redacted like its command line.
    fn to_audit_json(&self, settings: &Settings) -> Map<String, Value> {
        let mut recorded = self.conditions_by_flag();
        let redactor = settings.redactor();
        for condition in recorded.values_mut() {
            let values = match condition {
                Value::Array(values) => values.as_mut_slice(),
                value => std::slice::from_mut(value),
            };
            for value in values {
                if let Value::String(text) = value {
                    *text = redact_argv(std::slice::from_ref(text), &redactor).concat();
                }
            }
        }

        if !self.tables().is_empty() {
            recorded.insert("table".to_owned(), self.recorded_tables());
        }

        recorded
    }

    /// Converts the flags to a selection. The settings decide how errors are classified.
    fn into_selection(self, settings: &Settings) -> Result<MemberSelection>;
}

impl ItemFilter for DeadLetterFilterArgs {
    type Table = SourceTable;

    fn tables(&self) -> &[SourceTable] {
        &self.tables
    }

    fn messages(&self) -> &MessageFilterArgs {
        &self.messages
    }

    fn conditions_by_flag(&self) -> Map<String, Value> {
        DeadLetterFilterArgs::conditions_by_flag(self)
    }

    fn is_selective(&self) -> bool {
        DeadLetterFilterArgs::is_selective(self)
    }

    fn recorded_tables(&self) -> Value {
        json!(self.tables)
    }

    fn into_selection(self, settings: &Settings) -> Result<MemberSelection> {
        Ok(MemberSelection::dead_letters(self.into_filter(settings)?))
    }
}

impl ItemFilter for WorkFilterArgs {
    type Table = WorkTable;

    fn tables(&self) -> &[WorkTable] {
        &self.tables
    }

    fn messages(&self) -> &MessageFilterArgs {
        &self.messages
    }

    fn conditions_by_flag(&self) -> Map<String, Value> {
        WorkFilterArgs::conditions_by_flag(self)
    }

    fn is_selective(&self) -> bool {
        WorkFilterArgs::is_selective(self)
    }

    fn recorded_tables(&self) -> Value {
        json!(self.tables)
    }

    fn into_selection(self, settings: &Settings) -> Result<MemberSelection> {
        Ok(MemberSelection::work_rows(self.into_filter(settings)?))
    }
}

/// Refuses ids that the shell has mixed up with other words: those of an unquoted reason, or those
/// of a `--` comment in a list, which the parser takes for the end of the flags.
pub fn check_id_arguments(context: &Context<'_>, ids: &[String]) -> Result<()> {
    let is_id = |argument: &str| ids.iter().any(|id| id == argument);
    if let Some(error) = unquoted_reason::detect(&context.argv, is_id) {
        return Err(error);
    }

    if let Some(dashes) = context.argv.iter().position(|word| word == "--") {
        let (before, after) = context.argv.split_at(dashes);
        let has_id = |words: &[String]| words.iter().any(|word| is_id(word));
        if has_id(before) && has_id(after) {
            return Err(comment_in_arguments_error());
        }
    }
    Ok(())
}

#[derive(Args, Clone, Copy, Debug, Default)]
pub struct PostponedArgs {
    /// Include messages that someone else or the application has postponed
    #[arg(long, help_heading = "Filter")]
    pub include_postponed: bool,
}

impl PostponedArgs {
    pub fn to_releaser(self, context: &Context<'_>) -> Result<Releaser> {
        Ok(Releaser {
            operator: context.operator()?,
            includes_others: self.include_postponed,
        })
    }

    /// Tells a selection whose postponements it may end: the operator's own, or everyone's.
    pub fn apply_to(self, context: &Context<'_>, items: &mut SelectedItems) -> Result<()> {
        if self.include_postponed {
            items.selection[INCLUDES_OTHERS] = true.into();
        }
        if let Some(spared) = items.members.spared_mut() {
            spared.operator = context.operator()?;
            if self.include_postponed {
                spared.effect = spared
                    .effect
                    .take()
                    .and_then(ChangeEffect::including_postponed);
            }
        }
        Ok(())
    }
}

// Ids or a filter, with the flags for many items.
#[derive(Args, Clone, Debug)]
pub struct SelectionArgs<F: ItemFilter> {
    /// Message ids (`-` reads them), or none to use a filter
    #[arg(value_name = "ID", value_parser = parse_id_argument)]
    pub ids: Vec<String>,
    #[command(flatten)]
    filter: F,
    /// Select every message, without a filter
    #[arg(long, help_heading = "Filter")]
    all: bool,
    #[command(flatten)]
    pub postponed: PostponedArgs,
    #[command(flatten)]
    pub bulk: BulkArgs,
}

impl<F: ItemFilter> SelectionArgs<F> {
    /// The table, if `--table` names exactly one.
    pub fn table(&self) -> Option<F::Table> {
        match *self.filter.tables() {
            [table] => Some(table),
            _ => None,
        }
    }

    /// Whether `--all` or any condition other than the table was given.
    pub fn has_filter(&self) -> bool {
        self.all || !self.filter.conditions_by_flag().is_empty()
    }

    /// Makes the change hold all selected dead letters first, so that the service can't recover
    /// one before the change reaches it.
    pub fn enable_reservation(&mut self) {
        self.bulk.reserve = true;
    }

    /// Runs the verb on the selection, which must be either ids or a filter.
    pub async fn run<V: Verb>(
        self,
        context: &mut Context<'_>,
        verb: &V,
        change_args: &ChangeArgs,
    ) -> Result<Conclusion> {
        let bulk = self.bulk.clone();
        let items = self.resolve(context, verb)?;
        changes::run(context, verb, &items, change_args, &bulk).await
    }

    /// Validates the combination of ids and filter, and reads the ids if there are any.
    pub fn resolve<V: Verb>(self, context: &mut Context<'_>, verb: &V) -> Result<SelectedItems> {
        let Self {
            ids,
            filter,
            all,
            postponed,
            ..
        } = self;
        check_id_arguments(context, &ids)?;

        let has_filter = !filter.conditions_by_flag().is_empty();
        // `--table` alone is not a filter, because it is also valid with ids, and a script may have
        // passed an empty list of them. Nor is `--type '*'`, which may come from an empty variable.
        if ids.is_empty() && !filter.is_selective() && !all {
            if filter.messages().has_exclusions() {
                return Err(Error::usage("an exclusion alone selects nothing")
                    .hint("add `--all` to select everything else, or add a filter"));
            }

            let message = if has_filter {
                "the filter matches everything"
            } else {
                "nothing is selected"
            };
            return Err(Error::usage(message).hint(
                "specify ids or a filter such as `--type 'Orders.*'`; `--all` selects everything \
                 (within `--table`, if set)",
            ));
        }

        if ids.is_empty() {
            filter.messages().refuse_capital_m()?;
            if !all {
                filter.messages().refuse_empty_text()?;
                filter.messages().warn_about_mistakes(context.console);
            }

            let audit_json = json!({"filter": filter.to_audit_json(&context.settings), "all": all});
            let selection = verb.adjust_selection(filter.into_selection(&context.settings)?);
            let mut items = SelectedItems::new(selection, audit_json);
            postponed.apply_to(context, &mut items)?;
            return Ok(items);
        }

        if has_filter || all {
            let example = command!(
                "dlq list --type 'Orders.*' --status undecided --sort oldest --limit 100 -o ids"
            );
            return Err(Error::usage("ids can't be combined with a filter")
                .hint(format!("pipe in the ids from a filtered list: {example}")));
        }

        if filter.tables().len() > 1 {
            return Err(Error::usage(
                "when used with ids, `--table` accepts only one table (the message's current or \
                 original one)",
            ));
        }

        let (ids, listed_bodies) = IdArgs { ids }.read_with_bodies(context.console)?;
        let mut items = SelectedItems {
            listed_bodies,
            ..SelectedItems::from_ids(ids)
        };
        postponed.apply_to(context, &mut items)?;
        Ok(items)
    }
}

impl SelectionArgs<DeadLetterFilterArgs> {
    /// The filter for a suggested command, unless the selection is by ids.
    pub fn suggested_filter(&self) -> Option<SuggestedFilter> {
        self.ids.is_empty().then(|| self.filter.to_suggestion())
    }
}

impl SelectionArgs<WorkFilterArgs> {
    /// Runs the verb on those of a circuit breaker's rows that pass the filter.
    pub async fn run_on_breaker_rows<V: Verb>(
        mut self,
        context: &mut Context<'_>,
        verb: &V,
        change_args: &ChangeArgs,
        rows: BreakerRows,
    ) -> Result<Conclusion> {
        // They are a selection of their own.
        self.all |= !self.filter.is_selective();

        let bulk = self.bulk.clone();
        let mut items = self.resolve(context, verb)?;
        items.members = items.members.narrowed_to(rows);

        // The macro `is_pause` recognizes a pause by the first of these.
        let recorded = &mut items.selection["filter"];
        match rows {
            BreakerRows::OfFailingTypes(limits) => {
                recorded["failing-types"] = limits.min_failures.into();
            }
            BreakerRows::Paused => recorded["paused"] = true.into(),
        }
        changes::run(context, verb, &items, change_args, &bulk).await
    }

    /// Runs the verb on the named rows and their followers, as one operation.
    ///
    /// Fails with a conflict (exit code 6) if no id names a row.
    pub async fn run_with_followers<V: Verb>(
        self,
        context: &mut Context<'_>,
        verb: &V,
        change_args: &ChangeArgs,
    ) -> Result<Conclusion> {
        let table = self.table();
        let Self {
            ids,
            filter,
            all,
            postponed,
            bulk,
        } = self;
        check_id_arguments(context, &ids)?;

        if ids.is_empty() || all || !filter.conditions_by_flag().is_empty() {
            return Err(Error::usage(
                "`--with-followers` needs the ids of the head messages and can't be used with a \
                 filter",
            ));
        }

        let named_ids = IdArgs { ids }.read(context.console)?;
        let audit_json = json!({"ids": named_ids.len(), "with_followers": true});
        let selection = MemberSelection::with_followers(named_ids, table);
        let mut items = SelectedItems::new(verb.adjust_selection(selection), audit_json);
        postponed.apply_to(context, &mut items)?;
        changes::run(context, verb, &items, change_args, &bulk).await
    }
}
