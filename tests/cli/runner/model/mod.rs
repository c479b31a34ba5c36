//! A model-based test of the lifecycle of operations.
//!
//! Requesters, an approver, runners, a nightly job and its runbook act in a random order on three
//! sagas and a bulk replay. A refund is a script that waits while a gate is closed, so the other
//! steps happen in the middle of it. Whatever the order:
//!
//! - Each effect happens at most once, and a signal other than SIGKILL never cuts one short.
//! - Nothing runs that wasn't approved, or that was rejected since it was planned.
//! - A saga's own refund message never runs after a repair's script has begun, and nobody here
//!   overrides a guard.
//! - The job never pays a saga whose own refund message is waiting or was published, as long as its
//!   receiver catches up within the quiet period.
//! - Nothing is paid on facts that nobody was shown.
//! - Every operation reaches an end.
//! - The audit log tells the truth.

mod checks;
mod world;

use nix::sys::signal::Signal;
use proptest::prelude::*;

use self::world::{SAGA_COUNT, World};
use crate::support::seeds::{generate, seeds};

const STEP_COUNT: usize = 32;

/// A step that acts on an operation picks one by an index into those that are open.
#[derive(Clone, Copy, Debug)]
enum Step {
    RequestRefund(usize),
    RequestReplay,
    Approve(usize),
    Reject(usize),
    Apply(usize),
    /// Approves an operation and applies it, which the two steps alone would rarely get to.
    ApproveAndApply(usize),
    Cancel(usize),
    /// Sends SIGTERM to the runner, and starts another.
    Deploy,
    /// Kills the runner, and starts another only if this is true.
    Kill(bool),
    Reconcile,
    /// Runs the job as the step of a runbook.
    StartRunbook,
    /// Sends this signal to the runbook, if it is running.
    StopRunbook(Signal),
    /// Raises the amount of a saga, without any other change to it.
    RaiseAmount(usize),
    /// Captures the payment of a saga once more.
    ChargeAgain(usize),
    /// The settle time passes, so that the job fails the refunds that have not arrived.
    Expire,
    ToggleGate,
    /// A colleague whose configuration has no sagas changes the refund message of one.
    Meddle(usize, Meddling),
    /// The service publishes the refund message of a saga. Its receiver lags behind.
    Publish(usize),
    /// The job looks at the sagas, the receiver catches up, and the quiet period passes.
    PassQuietPeriod,
    /// Every timed park ends.
    EndTimedParks,
    /// The service learns of the refunds, and ends their sagas.
    CatchUp,
}

#[derive(Clone, Copy, Debug)]
enum Meddling {
    Park,
    ParkForAnHour,
    Promote,
    GiveUp,
    /// Tries every way to let the message run: `unpark`, `dlq unhold`, and the undo of whatever
    /// stopped it last.
    Release,
}

fn meddling() -> impl Strategy<Value = Meddling> {
    prop_oneof![
        1 => Just(Meddling::Park),
        1 => Just(Meddling::ParkForAnHour),
        1 => Just(Meddling::Promote),
        1 => Just(Meddling::GiveUp),
        3 => Just(Meddling::Release),
    ]
}

fn step() -> impl Strategy<Value = Step> {
    let operation = || 0..12_usize;
    prop_oneof![
        5 => (0..SAGA_COUNT).prop_map(Step::RequestRefund),
        2 => Just(Step::RequestReplay),
        1 => operation().prop_map(Step::Approve),
        2 => operation().prop_map(Step::Reject),
        2 => operation().prop_map(Step::Apply),
        6 => operation().prop_map(Step::ApproveAndApply),
        3 => operation().prop_map(Step::Cancel),
        2 => Just(Step::Deploy),
        3 => any::<bool>().prop_map(Step::Kill),
        2 => Just(Step::Reconcile),
        2 => Just(Step::StartRunbook),
        1 => prop_oneof![Just(Signal::SIGTERM), Just(Signal::SIGKILL)].prop_map(Step::StopRunbook),
        2 => (0..SAGA_COUNT).prop_map(Step::RaiseAmount),
        2 => (0..SAGA_COUNT).prop_map(Step::ChargeAgain),
        2 => Just(Step::Expire),
        2 => Just(Step::ToggleGate),
        7 => (0..SAGA_COUNT, meddling()).prop_map(|(saga, how)| Step::Meddle(saga, how)),
        2 => (0..SAGA_COUNT).prop_map(Step::Publish),
        2 => Just(Step::PassQuietPeriod),
        1 => Just(Step::EndTimedParks),
        1 => Just(Step::CatchUp),
    ]
}

#[expect(
    clippy::print_stdout,
    reason = "a failure shows the steps that led to it"
)]
async fn run_scenario(seed: u64) {
    let steps = generate(prop::collection::vec(step(), STEP_COUNT), seed);
    println!("seed {seed}: {steps:?}");

    // In every other scenario the job makes repairs, instead of only confirming them.
    let job_repairs = seed % 2 == 1;
    let mut world = World::new(job_repairs).await;
    for step in steps {
        world.take(step).await;
        checks::assert_safety(&world).await;
    }

    world.wind_down().await;
    checks::assert_safety(&world).await;
    checks::assert_ended_truthfully(&world).await;

    for saga in 0..SAGA_COUNT {
        world.take(Step::Meddle(saga, Meddling::Release)).await;
    }
    checks::assert_safety(&world).await;
}

#[suite::test(full)]
async fn the_lifecycle_holds_in_one_scenario() {
    run_scenario(0).await;
}

#[suite::test(full)]
async fn the_lifecycle_holds_in_any_order() {
    for seed in seeds(8).filter(|seed| *seed > 0) {
        run_scenario(seed).await;
    }
}
