//! The message types that may arrive late without harm, as a team has decided once and for all.

use crate::base::glob::Glob;
use crate::base::message_type::MessageType;
use crate::domain::change::PlannedItem;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::objection::{ObjectionCode, Warning};
use crate::domain::rerun::unknown_order_objection;
use crate::domain::tables::WorkTable;

/// The name of the section in the configuration, and of the parameter in a stored plan.
pub const MAY_ARRIVE_LATE: &str = "may_arrive_late";

const ALLOWED: &str = "may arrive late, which your configuration allows.";

#[derive(Clone, Debug, Default)]
pub struct LateTypes(pub Vec<Glob>);

impl LateTypes {
    /// Lets the item of `letter` run although its order is unknown, if its type is listed. A
    /// projection always needs its events in order.
    pub fn allow<F>(&self, item: &mut PlannedItem<F>, letter: &DeadLetter) {
        let name = MessageType::new(&letter.message_type);
        if letter.source_table == WorkTable::Perspective.wh_name()
            || !self.0.iter().any(|pattern| name.matches(pattern))
        {
            return;
        }

        let warning = unknown_order_objection().to_warning();
        item.warnings.retain(|it| *it != warning);
        item.objections
            .retain(|it| it.code != ObjectionCode::OrderUnknown);
        item.warnings
            .push(Warning::general(format!("{} {ALLOWED}", name.short())));
    }
}

impl<F> PlannedItem<F> {
    /// Whether nothing shows if newer messages have run. Only a replay objects to that, and other
    /// changes warn.
    pub fn has_unknown_order(&self) -> bool {
        self.has_objection(ObjectionCode::OrderUnknown)
            || self
                .warnings
                .contains(&unknown_order_objection().to_warning())
    }

    pub fn is_allowed_to_be_late(&self) -> bool {
        let mut warnings = self.warnings.iter();
        warnings.any(|warning| warning.about_many.ends_with(ALLOWED))
    }
}
