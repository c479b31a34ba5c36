//! The repair of outbox messages that the retry of a service before Whizbang 0.2624 has damaged
//! (facts §16.5).

/// The page of the manual that has all the steps, and their limits.
pub const REPAIR_PAGE: &str = "docs/tasks/older-services.md";

/// The first step, which takes the damaged messages out of the outbox.
pub const PROMOTE_DAMAGED: &str = "promote --where envelope_type=recovered";

/// The second step. It includes the earlier dead letters of the same streams, which the promoted
/// messages would otherwise overtake or wait for.
pub const REPLAY_DAMAGED: &str =
    "replay --table outbox --status undecided,on-hold,promoted --since 1d";
