//! Checks for stuck sagas among those that the library itself runs.

use super::{
    CheckName, CheckOptions, CheckReading, HealthCheck, MeasureDefinition, SagaCounts, ServiceCache,
};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::sagas::library;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::LibrarySagas,
    measures: &[MeasureDefinition::count(
        "library-sagas",
        "0",
        "100",
        "The library's sagas that are stuck. `library_sagas = false` turns it off.",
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
const SWITCH: &str = "library_sagas = false";

fn is_enabled(options: &CheckOptions) -> bool {
    options.requested_by_name || options.include_library_sagas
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
    let timeout = options.is_human_readable.then_some(library::QUICK_TIMEOUT);
    let discovered = library::discover_definitions(tx, configured, timeout).await??;
    let is_unused = discovered.definitions.is_empty() && discovered.unreadable.is_empty();
    if is_unused && !options.requested_by_name {
        return Ok(CheckReading::omitted());
    }

    let finds_postponed = false;
    let sagas = SagaCounts::fetch(tx, &discovered.definitions, finds_postponed).await?;
    let unreadable = discovered.unreadable.first().map(|table| {
        format!("this role can't read {table}; grant that, or set {SWITCH} in the profile")
    });
    let gap = sagas.read_errors.first().or(unreadable.as_ref());
    let is_complete = gap.is_none();
    let stuck = MeasuredValue::of_search(sagas.stuck_count, is_complete);
    let message = stuck.counted("library saga is stuck", "library sagas are stuck");
    let way_out = format!("only the service can clear them; {SWITCH} turns this check off");
    let reading = match gap.or((sagas.stuck_count > 0).then_some(&way_out)) {
        Some(reason) => CheckReading::new([stuck], format!("{message} ({reason})"), COMMAND),
        None => CheckReading::new([stuck], message.clone(), COMMAND),
    };

    if sagas.stuck_count == 0 {
        return Ok(reading);
    }

    let reading = reading
        .with_advice(message, None)
        .with_short_command("saga stuck");
    if !cache.options.is_human_readable {
        let alert_text = reading.message.clone();
        return Ok(reading.with_alert_text(alert_text));
    }
    let Ok(configured) = cache.sagas(tx).await else {
        return Ok(reading);
    };
    let other_count = configured.other_stuck_count();
    let total = MeasuredValue::of_search(
        other_count + sagas.stuck_count,
        is_complete && configured.read_errors.is_empty(),
    );
    let text = if other_count < configured.stuck_count {
        total.counted("other saga is stuck", "other sagas are stuck")
    } else {
        total.counted("saga is stuck", "sagas are stuck")
    };
    Ok(reading.joined_with(CheckName::StuckSagas, text))
}
