//! Checks for stuck sagas among those that the library itself runs.
//!
//! `check` and `metrics` leave this out by default, because only the service's own code can clear
//! an abandoned saga. An operator couldn't resolve the alert.

use super::{
    CheckOptions, CheckReading, HealthCheck, MeasureDefinition, SagaCounts, ServiceCache, counted,
};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::sagas::library;

pub(in crate::health) const CHECK: HealthCheck = HealthCheck {
    name: "library-sagas",
    measures: &[MeasureDefinition::count(
        "library-sagas",
        "0",
        "100",
        "The library's sagas that are stuck. It runs only if you name it.",
    )],
    prefetch: |tx, options| {
        if is_enabled(options) {
            vec![library::read_models_query(tx)]
        } else {
            Vec::new()
        }
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

const COMMAND: &str = "saga stuck --source library";

fn is_enabled(options: &CheckOptions) -> bool {
    options.requested_by_name || (options.is_human_readable && options.include_library_sagas)
}

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let options = &cache.options;
    if !is_enabled(options) {
        return Ok(CheckReading::omitted());
    }

    if !options.include_library_sagas {
        return Ok(CheckReading::new(
            [MeasuredValue::Unknown],
            "not checked, because library_sagas is off".to_owned(),
            "config show",
        ));
    }

    let configured = options
        .saga_definitions
        .get()
        .map_or(&[][..], Vec::as_slice);
    let timeout = if options.requested_by_name {
        None
    } else {
        Some(library::QUICK_TIMEOUT)
    };
    let discovered = library::discover_definitions(tx, configured, timeout).await??;
    if discovered.definitions.is_empty() && !options.requested_by_name {
        return Ok(CheckReading::omitted());
    }

    let finds_postponed = false;
    let sagas = SagaCounts::fetch(tx, &discovered.definitions, finds_postponed).await?;
    let message = counted(
        sagas.stuck_count,
        "library saga is stuck",
        "library sagas are stuck",
    );
    let unreadable = match discovered.unreadable.first() {
        Some(table) if options.requested_by_name => Some(format!("this role can't read {table}")),
        _ => None,
    };
    let reading = match sagas.read_errors.first().or(unreadable.as_ref()) {
        Some(reason) => CheckReading::new(
            [MeasuredValue::at_least(sagas.stuck_count)],
            format!("at least {message} ({reason})"),
            COMMAND,
        ),
        None => CheckReading::new(
            [MeasuredValue::from_count(sagas.stuck_count)],
            message.clone(),
            COMMAND,
        ),
    };

    if sagas.stuck_count == 0 {
        return Ok(reading);
    }

    let reading = reading
        .with_advice(message, None)
        .with_short_command("saga stuck");
    if cache.options.requested_by_name {
        return Ok(reading);
    }
    let Ok(configured) = cache.sagas(tx).await else {
        return Ok(reading);
    };
    let other_count = configured.other_stuck_count();
    let other = if other_count < configured.stuck_count {
        " other"
    } else {
        ""
    };
    let total = other_count + sagas.stuck_count;
    Ok(reading.joined_with("stuck-sagas", format!("{total}{other} sagas are stuck")))
}
