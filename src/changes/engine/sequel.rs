//! Work that a verb continues after its items are committed, and that may take some of them back.

use futures_util::future::LocalBoxFuture;

use crate::changes::report::taken_back::TakenBack;
use crate::error::Result;
use crate::session::context::Context;

pub trait Sequel {
    /// Picks up what an earlier run of the operation has left.
    fn take_over<'a>(&'a mut self, context: &'a mut Context<'_>) -> LocalBoxFuture<'a, Result<()>>;

    /// Does what is due, while the operation is between two chunks.
    fn keep_going<'a>(&'a mut self, context: &'a mut Context<'_>) -> LocalBoxFuture<'a, ()>;

    /// Does the rest, whatever has ended the operation.
    fn finish<'a>(
        &'a mut self,
        context: &'a mut Context<'_>,
    ) -> LocalBoxFuture<'a, Result<TakenBack>>;
}

/// The sequel of a verb that is finished once it has committed.
pub struct NoSequel;

impl Sequel for NoSequel {
    fn take_over<'a>(&'a mut self, _: &'a mut Context<'_>) -> LocalBoxFuture<'a, Result<()>> {
        Box::pin(async { Ok(()) })
    }

    fn keep_going<'a>(&'a mut self, _: &'a mut Context<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async {})
    }

    fn finish<'a>(&'a mut self, _: &'a mut Context<'_>) -> LocalBoxFuture<'a, Result<TakenBack>> {
        Box::pin(async { Ok(TakenBack::default()) })
    }
}
