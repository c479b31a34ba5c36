//! Tracks what the connection is doing, so that it can be interrupted safely.

use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::watch;
use uuid::Uuid;

use crate::error::ExitStatus;
use crate::settings::ConnectTarget;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TxPhase {
    /// No transaction.
    #[default]
    Idle,
    /// A transaction that can safely be abandoned at any time.
    Open,
    /// COMMIT has been sent, and the change isn't finished. Abandoning it would leave its outcome
    /// unknown.
    Committing,
}

/// Work that spans several transactions, and so may be only partly committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnfinishedWork {
    /// An operation of many items.
    Items(Uuid),
    /// A replay whose later waves wait, and have to return to the dead letters before it stops.
    Waves(Uuid),
    /// The repair of a saga, which can safely be interrupted.
    Repair(Uuid),
    /// A repair whose effect has begun. Interrupting it could leave the effect half done.
    RepairInEffect(Uuid),
    /// A runbook, which stops its step and then records the results.
    Runbook(Uuid),
    /// A request, which a runner executes whether or not we wait for it.
    Request(Uuid),
    /// The wait for what the service makes of an operation.
    Watch(Uuid),
}

/// The state of the running transaction, shared with the interrupt handler.
#[derive(Clone, Debug, Default)]
pub struct ConnectionProgress(Arc<Mutex<ProgressState>>);

#[derive(Clone, Debug, Default)]
struct ProgressState {
    phase: TxPhase,
    backend: Option<Backend>,
    operation: Option<Uuid>,
    /// The transaction whose COMMIT has been sent. `backend` may be one that follows up on it.
    committing: Option<Backend>,
    unfinished: Option<UnfinishedWork>,
    /// The exit status of a stop that waits for a repair, a runbook or a replay's waves.
    postponed_stop: watch::Sender<Option<ExitStatus>>,
    /// Whether the command waits for the service to run messages.
    awaits_service: bool,
    server: Option<ConnectTarget>,
    /// The command's other connections.
    others: Vec<ConnectionProgress>,
}

/// Identifies a backend's transaction, so that we never cancel another client's statement behind a
/// pooler.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backend {
    pub pid: i32,
    /// The transaction's start (its `now()`), as PostgreSQL's raw microseconds.
    pub started_at_micros: i64,
}

impl ConnectionProgress {
    fn with_state<T>(&self, change: impl FnOnce(&mut ProgressState) -> T) -> T {
        change(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(in crate::store) fn server(&self) -> Option<ConnectTarget> {
        self.with_state(|state| state.server.clone())
    }

    pub(in crate::store) fn mark_connected(&self, server: ConnectTarget) {
        self.with_state(|state| state.server = Some(server));
    }

    pub fn phase(&self) -> TxPhase {
        self.with_state(|state| state.phase)
    }

    /// The operation of the running change.
    pub fn operation(&self) -> Option<Uuid> {
        self.with_state(|state| state.operation)
    }

    /// The work in progress. It stays set between transactions.
    pub fn unfinished(&self) -> Option<UnfinishedWork> {
        self.with_state(|state| state.unfinished)
    }

    pub fn set_unfinished(&self, unfinished: Option<UnfinishedWork>) {
        self.with_state(|state| state.unfinished = unfinished);
    }

    pub fn awaits_service(&self) -> bool {
        self.with_state(|state| state.awaits_service)
    }

    pub fn mark_awaiting_service(&self) {
        self.with_state(|state| state.awaits_service = true);
    }

    /// Whether the command was told to stop, and may finish its current repair or step first.
    pub fn is_stop_postponed(&self) -> bool {
        self.postponed_stop().is_some()
    }

    /// The exit status that a command owes to the stop that it has postponed.
    pub fn postponed_stop(&self) -> Option<ExitStatus> {
        self.with_state(|state| *state.postponed_stop.borrow())
    }

    pub fn postpone_stop(&self, status: ExitStatus) {
        self.with_state(|state| state.postponed_stop.send_replace(Some(status)));
    }

    pub async fn wait_for_postponed_stop(&self) {
        let mut stop = self.with_state(|state| state.postponed_stop.subscribe());
        // This fails only without a sender, and we have one.
        let _ = stop.wait_for(Option::is_some).await;
    }

    /// Registers another connection, to be interrupted together with this one.
    pub(in crate::store) fn register_another(&self) -> Self {
        let another = Self::default();
        self.with_state(|state| state.others.push(another.clone()));
        another
    }

    /// The backends to cancel: those of this connection and of the others, unless they are
    /// committing. Cancelling a COMMIT that waits for a standby would finish it without the standby.
    pub fn backends(&self) -> Vec<Backend> {
        let (phase, backend, others) =
            self.with_state(|state| (state.phase, state.backend.clone(), state.others.clone()));

        let mut backends = Vec::from_iter(others.iter().flat_map(Self::backends));
        if phase == TxPhase::Open {
            backends.extend(backend);
        }
        backends
    }

    pub(in crate::store) fn mark_opened(&self, backend: Backend) {
        self.with_state(|state| {
            state.backend = Some(backend);
            // A transaction that follows up on a commit is still part of that change.
            if state.phase != TxPhase::Committing {
                state.phase = TxPhase::Open;
                state.operation = None;
            }
        });
    }

    pub(in crate::store) fn mark_changing(&self, operation: Uuid) {
        self.with_state(|state| state.operation = Some(operation));
    }

    pub(in crate::store) fn mark_committing(&self) {
        self.with_state(|state| {
            state.phase = TxPhase::Committing;
            state.committing.clone_from(&state.backend);
        });
    }

    /// The transaction whose COMMIT has been sent, and its operation.
    pub(in crate::store) fn committing(&self) -> Option<(Backend, Uuid)> {
        self.with_state(|state| state.committing.clone().zip(state.operation))
    }

    pub(in crate::store) fn mark_closed(&self) {
        self.with_state(|state| {
            state.phase = TxPhase::Idle;
            state.backend = None;
            state.committing = None;
            state.operation = None;
        });
    }
}
