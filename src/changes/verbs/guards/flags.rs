//! The flags that override the guards. Each is declared once, and commands combine them.

use crate::flags::recorded::overrides;

overrides! {
    // Flags of verbs that make a message runnable.
    #[command(next_help_heading = "Guards")]
    pub struct RerunGuard {
        /// Include messages that have probably run already, or that failed again after a replay
        again = "again",
        /// Include messages that would run before an earlier dead letter of their stream, or after
        /// newer messages
        allow_out_of_order = "allow-out-of-order",
        /// Include messages if nothing shows whether newer ones of their stream have already run
        allow_unknown_order = "allow-unknown-order",
        /// Include messages that would lose their tenant, kind or event flags, be damaged by the
        /// service's retry, or skip their receptors
        allow_lossy = "allow-lossy",
        /// Include outbox messages although the broker has rejected publishes; if it still does,
        /// they can be lost
        assume_broker_fixed = "assume-broker-fixed",
        /// Include messages of sagas that have ended or were compensated
        include_closed_sagas = "include-closed-sagas",
    }
}

overrides! {
    #[command(next_help_heading = "Guards")]
    pub struct AtMostOnceGuard {
        /// Include scheduled messages that must run only once; they may run twice
        break_at_most_once = "break-at-most-once",
    }
}

overrides! {
    #[command(next_help_heading = "Guards")]
    pub struct OwnerGuard {
        /// Include dead letters that may belong to another service
        assume_own = "assume-own",
    }
}

overrides! {
    // For verbs that can reverse a final decision.
    #[command(next_help_heading = "Guards")]
    pub struct DispositionGuard {
        /// Include dead letters that were given up
        override_disposition = "override-disposition",
    }
}

overrides! {
    // Flags of verbs that let the message of a dead letter run.
    #[command(next_help_heading = "Guards")]
    pub struct HandoverGuard {
        ..at_most_once: AtMostOnceGuard,
        ..owner: OwnerGuard,
        ..rerun: RerunGuard,
    }
}
