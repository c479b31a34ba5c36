//! The words for a service's figures that `overview` and `watch` share.

use crate::base::text::counted;
use crate::domain::tables::WorkTable;
use crate::monitoring::health::vitals::ServiceVitals;

pub fn describe_live_instances(service: &ServiceVitals) -> String {
    let Some((live, gone)) = service.instance_counts() else {
        return "instances unknown".to_owned();
    };

    let dead = service.count_probably_dead();
    let mut text = counted(live - dead, "live instance", "live instances");
    for (count, state) in [(dead, "probably dead"), (gone, "gone")] {
        if count > 0 {
            text += &format!(", {count} {state}");
        }
    }
    text
}

/// The label of a work table's counts.
pub fn table_label(table: WorkTable) -> &'static str {
    match table {
        WorkTable::Perspective => "projections",
        _ => table.name(),
    }
}
