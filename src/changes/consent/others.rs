//! Asks separately before a filter ends other people's parks or holds.

use crate::base::text::counted;
use crate::changes::report::wording::ActionWording;
use crate::domain::change::ChangeAction;
use crate::domain::postponement::{ChangeEffect, PostponedMatches};
use crate::error::Result;
use crate::output::format::{Entry, Screen, Text};
use crate::output::terminal;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{MemberSelection, count_no_ops};

/// Decides whether `unpark` or `dlq unhold` selects what others have postponed. It does, unless the
/// operator declines at a prompt. Any other selection is left as it is.
pub async fn ask_before_release(
    context: &mut Context<'_>,
    action: ChangeAction,
    members: &mut MemberSelection,
    will_prompt: bool,
) -> Result<()> {
    let effect = members
        .spared_mut()
        .and_then(|spared| spared.effect.as_ref());
    if !matches!(effect, Some(ChangeEffect::Release)) {
        return Ok(());
    }

    let can_ask = context.console.is_interactive() && context.console.host().is_none();
    let is_declined = will_prompt && can_ask && !ask(context, action, members).await?;
    if !is_declined && let Some(spared) = members.spared_mut() {
        spared.effect = None;
    }
    Ok(())
}

/// Asks whether to include other people's parks or holds. Returns `true` if there are none.
async fn ask(
    context: &mut Context<'_>,
    action: ChangeAction,
    members: &MemberSelection,
) -> Result<bool> {
    let count = async |tx: &mut ReadTx<'_>| {
        let admitted = members.find_admitted(tx).await?;
        count_no_ops(tx, members, &admitted).await
    };
    let counts = context.store.read(count).await?;
    let total = counts.postponed_count();
    if total == 0 {
        return Ok(true);
    }

    context.update_layout();
    let matches = counted(total, "match", "matches");
    let mut screen = Screen::with_headline(format!("Someone else has postponed {matches}."));
    screen.indented(|list| {
        list.entries(counts.postponed.iter().map(draw_group));
    });
    context.console.show_before_prompt(&screen);
    context.console.prepare_prompt();

    let those = if total == 1 { "that one" } else { "those" };
    terminal::confirm(&format!("{} too?", ActionWording::of(action).title(those)))
}

fn draw_group(group: &PostponedMatches) -> Entry {
    let how = format!("{} by {}", group.kind.participle(), group.postponer_name());
    let reason = group.reason.as_ref().map(|reason| format!("\"{reason}\""));
    Entry::counted(group.count, Text::data(how)).details(reason.map(Text::data))
}
