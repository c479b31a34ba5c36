//! Every JSON field of a release still exists, unless its report has a new version.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use crate::docs::generated::field_versions::{current_fields, find_incompatibilities};
use crate::support::release::Release;

#[derive(Deserialize)]
struct Report {
    version: u32,
    fields: BTreeSet<String>,
}

#[suite::test(quick)]
fn every_field_still_exists() {
    // The released lists have no paths such as `summary.`. `field_versions` checks those.
    let mut current = current_fields();
    for fields in current.values_mut().flat_map(BTreeMap::values_mut) {
        let names: Vec<String> = fields
            .iter()
            .map(|path| path.rsplit('.').next().unwrap().to_owned())
            .collect();
        fields.extend(names);
    }

    for release in Release::ALL {
        let reports: BTreeMap<String, Report> =
            serde_json::from_str(&release.read("fields.json")).unwrap();
        assert!(reports.len() > 20, "{release:?}");

        let released = reports
            .into_iter()
            .map(|(kind, report)| (kind, BTreeMap::from([(report.version, report.fields)])))
            .collect();
        assert_eq!(
            find_incompatibilities(&released, &current),
            Vec::<String>::new(),
            "{release:?}"
        );
    }
}
