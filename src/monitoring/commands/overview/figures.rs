//! The words for a service's figures that `overview` and `watch` share.

use crate::base::text::counted;
use crate::domain::tables::WorkTable;
use crate::monitoring::health::vitals::ServiceVitals;

pub fn describe_live_instances(service: &ServiceVitals) -> String {
    let Some((live, gone)) = service.instance_counts() else {
        return "instances unknown".to_owned();
    };

    let live = counted(live, "live instance", "live instances");
    if gone > 0 {
        format!("{live}, {gone} gone")
    } else {
        live
    }
}

/// The label of a work table's counts.
pub fn table_label(table: WorkTable) -> &'static str {
    match table {
        WorkTable::Perspective => "projections",
        _ => table.name(),
    }
}
