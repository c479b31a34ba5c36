//! `whizbang overview`, the default command: shows what needs attention, what is unknown, and what
//! will resolve automatically.

mod figures;
mod report;
mod screen;

pub use figures::{describe_live_instances, table_label};
pub use report::KIND;

use clap::Args;

use crate::base::ids::IdSpace;
use crate::base::sentences::as_sentence;
use crate::domain::check::CheckState;
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::invocation::suggest::command;
use crate::monitoring::health::CheckOptions;
use crate::monitoring::health::checks::CheckName;
use crate::monitoring::health::vitals::ServiceVitals;
use crate::output::format::Screen;
use crate::session::context::Context;

#[derive(Args, Clone, Copy, Debug, Default)]
pub struct OverviewArgs {
    /// Number of attempts at which a message counts as repeatedly failing [default: the
    /// profile's `max_attempts`, or 10]
    #[arg(long, value_name = "N", value_parser = at_least(0_i32))]
    min_attempts: Option<i32>,
}

impl OverviewArgs {
    /// Shows a screen for each service in scope, or a report for machine formats, `--wide` and
    /// `--columns`.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        // Validate `--columns` before connecting.
        context.console.layout().select_columns(&KIND)?;
        let options = CheckOptions {
            dead_letters_by_hour: true,
            shows_error_values: context.console.layout().shows_screen(),
            ..ServiceVitals::check_options(context, self.min_attempts)
        };
        let services = ServiceVitals::fetch(&mut context.store, &options).await?;
        context.update_layout();

        let mut notes = Vec::new();
        for service in &services {
            if let Some(circumstances) = &service.circumstances {
                notes.extend(circumstances.service_notes(&service.service));
            }
        }

        let layout = context.console.layout();
        if layout.shows_screen() {
            // Don't repeat in a note what the screen already says.
            for on_screen in services.iter().flat_map(notes_on_screen) {
                notes.retain(|note| *note != on_screen);
            }
            print_screens(context, &services)?;
            if context.settings.is_demo() && services.iter().any(has_unreported_wait) {
                context.suggest(&command!("demo work"), "run the waiting messages");
            }
        } else {
            report::print(context, &services)?;
        }

        for note in &notes {
            context.console.note(&as_sentence(note));
        }
        if let Some(warning) = services.iter().find_map(|it| it.audit_schema.warning()) {
            context.console.warn(&warning);
        }
        Ok(ServiceVitals::exit_status(&services))
    }
}

/// Whether messages are ready to run, but haven't waited long enough to be a problem.
fn has_unreported_wait(service: &ServiceVitals) -> bool {
    let mut results = service.check_results.iter();
    let is_waiting = |table| service.oldest_waiting(table).is_some();
    results.any(|result| result.name == CheckName::Oldest && result.state == CheckState::Ok)
        && WorkTable::ALL.into_iter().any(is_waiting)
}

/// Returns the notes about problems that the screen reports too.
fn notes_on_screen(service: &ServiceVitals) -> Vec<String> {
    let mut notes = Vec::new();
    if let Some(circumstances) = &service.circumstances {
        if screen::starving_row(service).is_some() {
            notes.extend(circumstances.starved_inbox_note(Some(&service.service)));
        }
        if circumstances.are_all_probably_dead() {
            notes.extend(circumstances.doubtful_instance_notes());
        }
    }
    notes
}

fn print_screens(context: &mut Context<'_>, services: &[ServiceVitals]) -> Result<()> {
    let results = services.iter().flat_map(|service| &service.check_results);
    for advice in results.filter_map(|result| result.advice.as_ref()) {
        let ids = advice.messages.iter().copied().chain(advice.only_stream);
        context.console.abbreviate(IdSpace::Messages, ids);
    }

    let database = context.store.target().database.value.as_str();
    let draw = if context.fleet_member().is_some() {
        screen::draw_brief
    } else {
        screen::draw_full
    };

    let mut screen = Screen::default();
    for service in services {
        screen
            .gap()
            .append(draw(service, database, context.console.layout()));
    }
    context.console.show(&screen)
}
