//! Sagas that do not finish.

use super::{Measure, Probe, Reading, ServiceCache, counted, of_sagas};
use crate::error::Result;
use crate::store::ReadTx;

pub(in crate::checks) const PROBE: Probe = Probe {
    name: "stuck-sagas",
    measures: &[Measure::count("stuck-sagas", "0", "100")],
    prefetch: |_, _| Vec::new(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<Reading> {
    let sagas = cache.sagas(tx).await?;
    let message = counted(sagas.stuck, "saga is stuck", "sagas are stuck");
    let reading = of_sagas(sagas, sagas.stuck, message.clone(), "saga stuck".to_owned());
    Ok(if sagas.stuck == 0 { reading } else { reading.need(message, None) })
}
