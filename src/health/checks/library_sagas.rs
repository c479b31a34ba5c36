//! The library's own sagas that are stuck.
//!
//! `check` and `metrics` leave this out by default, because only C# can clear an abandoned saga.

use super::{CheckOptions, Measure, Probe, Reading, SagaCounts, ServiceCache, counted};
use crate::domain::check::Value;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::sagas::library;

pub(in crate::health) const CHECK: Probe = Probe {
    name: "library-sagas",
    measures: &[Measure::count("library-sagas", "0", "100")],
    prefetch: |tx, options| {
        if is_wanted(options) {
            vec![library::ask_read_models(tx)]
        } else {
            Vec::new()
        }
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

const COMMAND: &str = "saga stuck --source library";

fn is_wanted(options: &CheckOptions) -> bool {
    options.named || (options.for_people && options.library_sagas)
}

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<Reading> {
    let options = &cache.options;
    if !is_wanted(options) {
        return Ok(Reading::nothing());
    }

    if !options.library_sagas {
        return Ok(Reading::new(
            [Value::Unknown],
            "not checked, because library_sagas is off".to_owned(),
            "config show",
        ));
    }

    let configured = options.definitions.get().map_or(&[][..], Vec::as_slice);
    let timeout = if options.named {
        None
    } else {
        Some(library::QUICK)
    };
    let found = library::definitions(tx, configured, timeout).await??;
    if found.definitions.is_empty() && !options.named {
        return Ok(Reading::nothing());
    }

    let sagas = SagaCounts::count(tx, &found.definitions).await?;
    let message = counted(
        sagas.stuck,
        "library saga is stuck",
        "library sagas are stuck",
    );
    let unreadable = match found.unreadable.first() {
        Some(table) if options.named => Some(format!("this role can't read {table}")),
        _ => None,
    };
    let reading = match sagas.unread.first().or(unreadable.as_ref()) {
        Some(reason) => Reading::new(
            [Value::at_least(sagas.stuck)],
            format!("at least {message} ({reason})"),
            COMMAND,
        ),
        None => Reading::new([Value::count(sagas.stuck)], message.clone(), COMMAND),
    };

    Ok(if sagas.stuck == 0 {
        reading
    } else {
        reading.with_advice(message, None)
    })
}
