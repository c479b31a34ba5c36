//! Turns facts about sagas into English.

use std::borrow::Borrow;

/// Lists items as in a sentence: `payment, shipment and stock`.
pub fn list_in_prose(items: &[impl Borrow<str>]) -> String {
    match items {
        [] => String::new(),
        [only] => only.borrow().to_owned(),
        [others @ .., last] => format!("{} and {}", others.join(", "), last.borrow()),
    }
}

/// Gives a phrase a capital letter.
pub fn capitalized(phrase: &str) -> String {
    let mut characters = phrase.chars();
    let first = characters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(characters).collect()
}

/// Gives a clause a capital letter and a full stop.
pub fn as_sentence(clause: &str) -> String {
    format!("{}.", capitalized(clause.trim_end_matches('.')))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_item_of_a_list_follows_an_and() {
        assert_eq!(list_in_prose(&["a"]), "a");
        assert_eq!(list_in_prose(&["a", "b"]), "a and b");
        assert_eq!(list_in_prose(&["a", "b", "c"]), "a, b and c");
    }

    #[test]
    fn a_sentence_has_one_full_stop() {
        assert_eq!(as_sentence("it failed"), "It failed.");
        assert_eq!(as_sentence("It failed."), "It failed.");
    }
}
