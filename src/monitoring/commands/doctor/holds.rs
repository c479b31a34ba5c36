//! Finds the holds that the service can end by itself.

use super::finding::DoctorFinding;
use crate::base::text::counted;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::dead_letters;

pub(super) const CHECK: &str = "holds";
const MAX_NAMED: usize = 20;

pub(super) async fn check(tx: &mut ReadTx<'_>) -> Result<Vec<DoctorFinding>> {
    let ids = dead_letters::find_weak_holds(tx).await?;
    if ids.is_empty() {
        return Ok(Vec::new());
    }

    let text = counted(
        ids.len(),
        "dead letter has a hold that the service can end by itself",
        "dead letters have holds that the service can end by itself",
    );
    let selection = if ids.len() <= MAX_NAMED {
        Vec::from_iter(ids.iter().map(ToString::to_string)).join(" ")
    } else {
        "--status on-hold".to_owned()
    };
    let remedy = format!("to make the holds last, run `whizbang dlq hold {selection}`");
    Ok(vec![
        DoctorFinding::warning(CHECK, text).with_remedy(remedy),
    ])
}
