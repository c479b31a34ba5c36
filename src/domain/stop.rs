//! Decides whether a change may end a *stop*, which is a person's hold, park or promotion.
//!
//! A stop ends only if the command names it, and it is the operator's own. One without a record is
//! someone else's.

use std::time::Duration;

use serde_json::Value;

use super::change::{ChangeAction, PlannedItem};
use super::effect::Effect;
use super::objection::{Objection, ObjectionCode};
use super::postponement::{INCLUDE_POSTPONED, Operator, Postponement, PostponementKind};
use super::status_filter::StatusFilter;
use crate::base::instant::Instant;

/// The key under which a recorded selection says that [`INCLUDE_POSTPONED`] applies.
pub const INCLUDES_OTHERS: &str = "include_postponed";

/// The stops that one command may end.
#[derive(Clone, Debug)]
pub struct StopRule {
    operator: Operator,
    /// Whether the command names the stops of its items.
    pub names_stops: bool,
    /// Whether the operator has asked for other people's stops too.
    pub includes_others: bool,
    /// Whether it is a replay by filter that leaves holds alone even then.
    spares_holds: bool,
    /// When the selection was stored, if it is that of a plan.
    pub planned_at: Option<Instant>,
}

impl StopRule {
    pub fn for_ids(operator: Operator) -> Self {
        Self {
            operator,
            names_stops: true,
            includes_others: false,
            spares_holds: false,
            planned_at: None,
        }
    }

    /// The rule for an operation that has recorded this selection.
    pub fn for_selection(operator: Operator, action: ChangeAction, selection: &Value) -> Self {
        let is_filter = selection
            .get("filter")
            .or(selection.get("fingerprint"))
            .is_some();
        let statuses = selection["filter"]["status"]
            .as_array()
            .into_iter()
            .flatten();
        let mut statuses = statuses.filter_map(|status| status.as_str()?.parse().ok());
        let names_stops = !is_filter
            || matches!(action, ChangeAction::Unpark | ChangeAction::Unhold)
            || statuses.any(StatusFilter::names_stops);

        Self {
            operator,
            names_stops,
            includes_others: selection[INCLUDES_OTHERS] == true,
            spares_holds: !names_stops && action == ChangeAction::Replay,
            planned_at: None,
        }
    }

    /// Adds to an item what it means to end one of its postponements.
    pub fn judge<F>(&self, ended: &Postponement, session_role: &str, item: &mut PlannedItem<F>) {
        let of_others = self.operator.of_others(ended, session_role);
        let is_own = of_others.is_none();
        let ended = of_others.unwrap_or_else(|| ended.clone());

        if ended.kind.is_stop() {
            let is_spared = self.spares_holds && ended.kind.is_lasting_hold();
            let may_end = self.includes_others
                || (is_own && (self.names_stops || self.was_planned_despite(&ended)));
            if is_spared || !may_end {
                // Scripts see the code of the first objection, and a person's decision matters most.
                return item.objections.insert(0, self.object_to(ended));
            }
        }

        match ended.to_warning(None) {
            Some(note) if is_own => item
                .effects
                .push(Effect::new(note.about_one, note.about_many)),
            warning => item.warnings.extend(warning),
        }
    }

    /// Whether the stop is older than the plan, which has then selected it knowingly. The notes of a
    /// dead letter have only whole seconds.
    fn was_planned_despite(&self, stop: &Postponement) -> bool {
        let times = stop.decided_at.zip(self.planned_at);
        times.is_some_and(|(decided_at, planned_at)| {
            decided_at.saturating_add(Duration::from_secs(1)) <= planned_at
        })
    }

    fn object_to(&self, stop: Postponement) -> Objection {
        let message = format!("It was {}.", stop.describe_decision());
        let objection = if self.includes_others {
            let message = format!("{message} To end that, name it by its id.");
            Objection::new(ObjectionCode::Postponed, message)
        } else {
            Objection::unless(INCLUDE_POSTPONED, ObjectionCode::Postponed, message)
        };
        Objection {
            stop: Some(Box::new(stop)),
            ..objection
        }
    }
}

/// Whoever runs `unpark`, `dlq unhold` or `park --until`. A message can have several people's stops.
#[derive(Clone, Debug)]
pub struct Releaser {
    pub operator: Operator,
    pub includes_others: bool,
}

impl Releaser {
    pub fn own(operator: Operator) -> Self {
        Self {
            operator,
            includes_others: false,
        }
    }

    /// Whether a postponement is someone else's park, which a shorter one doesn't replace.
    pub fn keeps_park(&self, postponement: &Postponement, session_role: &str) -> bool {
        postponement.kind == PostponementKind::Parked
            && !self.includes_others
            && !self.operator.has_made(postponement, session_role)
    }

    /// Returns whether the release ends each of a message's postponements, of which the last one
    /// is first.
    ///
    /// Someone who has a part in them ends only that, and so does a release of something that is no
    /// stop. Anyone else asks to end them all, which [`StopRule`] may then refuse.
    pub fn choose_ended(&self, postponements: &[Postponement], session_role: &str) -> Vec<bool> {
        let is_own = |it: &Postponement| self.operator.has_made(it, session_role);
        let Some(last) = postponements.first() else {
            return Vec::new();
        };
        let has_part = !last.kind.is_stop()
            || postponements
                .iter()
                .any(|it| it.kind.is_stop() && is_own(it));
        let ends = |it: &Postponement| match it.kind {
            kind if kind.is_stop() => is_own(it) || !has_part || self.includes_others,
            PostponementKind::Rescheduled | PostponementKind::Scheduled => false,
            kind => kind == last.kind || is_own(it),
        };
        postponements.iter().map(ends).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use uuid::Uuid;

    use super::*;
    use crate::domain::postponement::OperatorRole;

    /// Whether Ada, as the role `oncall`, may end a postponement that `decider` has made.
    fn may_end(
        action: ChangeAction,
        selection: &Value,
        kind: PostponementKind,
        decider: Option<(&str, &str)>,
    ) -> bool {
        let ada = Operator {
            name: "ada".to_owned(),
            role: OperatorRole::Session,
        };
        let postponement = Postponement {
            actor: decider.map(|(name, _)| name.to_owned()),
            role: decider.map(|(_, role)| role.to_owned()),
            ..Postponement::anonymous(kind, Instant::Infinity)
        };

        let mut item = PlannedItem::<()>::not_found(Uuid::nil(), "");
        StopRule::for_selection(ada, action, selection).judge(&postponement, "oncall", &mut item);
        !item.has_objection(ObjectionCode::Postponed)
    }

    #[test]
    fn a_stop_ends_only_if_it_is_named_and_ones_own() {
        use ChangeAction::{ReleaseCohort, Replay, Retry, Undo, Unhold, Unpark};
        use PostponementKind::{Held, HeldUntilDeploy, Parked, Promoted};

        let by_status = |status: &str| json!({"filter": {"status": ["undecided", status]}});
        let by_type = json!({"filter": {"type": ["Ship*"]}});
        for (action, selection, kind, is_named) in [
            (Replay, json!({"ids": 3}), Held, true),
            (Replay, by_status("on-hold"), Held, true),
            (Replay, by_status("promoted"), Promoted, true),
            (Replay, by_status("held"), Held, false),
            (Replay, by_type.clone(), Promoted, false),
            (Retry, by_type.clone(), Parked, false),
            (Unpark, by_type.clone(), Parked, true),
            (Unhold, by_type, Held, true),
            (Undo, json!({"operation": Uuid::nil()}), Parked, true),
            (
                ReleaseCohort,
                json!({"fingerprint": "ab"}),
                HeldUntilDeploy,
                false,
            ),
        ] {
            let may_end = |decider| may_end(action, &selection, kind, decider);
            assert_eq!(may_end(Some(("ada", "oncall"))), is_named, "{selection}");
            for decider in [Some(("maria", "oncall")), Some(("ada", "admin")), None] {
                assert!(!may_end(decider), "{selection}, {decider:?}");
            }
        }
    }

    #[test]
    fn a_stored_plan_still_ends_the_planners_stops_that_it_has_selected() {
        let planned_at = Instant::from_unix_micros(1_800_000_000_000_000);
        let ada = Operator {
            name: "ada".to_owned(),
            role: OperatorRole::Any,
        };
        let rule = StopRule {
            planned_at: Some(planned_at),
            ..StopRule::for_selection(ada, ChangeAction::Replay, &json!({"filter": {}}))
        };

        for (actor, age, may_end) in [
            ("ada", 5000, true),
            ("ada", 900, false),
            ("maria", 5000, false),
        ] {
            let promotion = Postponement {
                actor: Some(actor.to_owned()),
                decided_at: Some(planned_at.saturating_sub(Duration::from_millis(age))),
                ..Postponement::anonymous(PostponementKind::Promoted, Instant::Infinity)
            };
            let mut item = PlannedItem::<()>::not_found(Uuid::nil(), "");
            rule.judge(&promotion, "oncall", &mut item);
            assert_eq!(
                !item.has_objection(ObjectionCode::Postponed),
                may_end,
                "{actor}, {age}"
            );
        }
    }

    #[test]
    fn the_flag_includes_every_stop_but_the_holds_that_a_replay_has_not_named() {
        let by_ids = json!({"ids": 1, INCLUDES_OTHERS: true});
        let by_filter = json!({"filter": {}, INCLUDES_OTHERS: true});
        let may_replay = |selection, kind| may_end(ChangeAction::Replay, selection, kind, None);

        assert!(may_replay(&by_ids, PostponementKind::Held));
        assert!(may_replay(&by_filter, PostponementKind::Promoted));
        assert!(!may_replay(&by_filter, PostponementKind::Held));
    }

    #[test]
    fn a_release_ends_only_ones_own_part_of_several_stops() {
        use PostponementKind::{Parked, Paused, Rescheduled};

        let ended_by_ada = |includes_others, layers: &[(PostponementKind, Option<&str>)]| {
            let layers = Vec::from_iter(layers.iter().map(|&(kind, actor)| Postponement {
                actor: actor.map(str::to_owned),
                ..Postponement::anonymous(kind, Instant::Infinity)
            }));
            let operator = Operator {
                name: "ada".to_owned(),
                role: OperatorRole::Any,
            };
            Releaser {
                operator,
                includes_others,
            }
            .choose_ended(&layers, "oncall")
        };
        let (ada, maria, pause) = (
            (Parked, Some("ada")),
            (Parked, Some("maria")),
            (Paused, Some("job")),
        );

        assert_eq!(ended_by_ada(false, &[maria, ada]), [false, true]);
        assert_eq!(
            ended_by_ada(false, &[ada, maria, (Parked, None)]),
            [true, false, false]
        );
        assert_eq!(ended_by_ada(true, &[maria, ada]), [true, true]);
        assert_eq!(ended_by_ada(false, &[maria, (Parked, None)]), [true, true]);
        assert_eq!(
            ended_by_ada(false, &[pause, pause, maria]),
            [true, true, false]
        );
        assert_eq!(
            ended_by_ada(true, &[ada, pause, (Rescheduled, Some("ada"))]),
            [true, false, false]
        );
    }

    #[test]
    fn what_no_person_has_stopped_needs_no_flag() {
        use PostponementKind::{Imported, Paused, Rescheduled, Scheduled, Stopped};

        for kind in [Imported, Paused, Rescheduled, Scheduled, Stopped] {
            let decider = Some(("breaker", "jobs"));
            assert!(may_end(
                ChangeAction::Retry,
                &json!({"ids": 1}),
                kind,
                decider
            ));
        }
    }
}
