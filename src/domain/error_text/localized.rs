//! Recognizes the parts of a stack trace that .NET translates.
//!
//! Each function is strict about layout, so that a line of an English message is not mistaken for a
//! translated one. Users' rules name signatures, so the results of these functions must not change.

/// The exact indentation of frames and of the line that ends an inner exception.
const INDENT: &str = "   ";

/// The word `at` in Czech, German, Spanish, French, Italian, Japanese, Korean, Polish, Portuguese,
/// Russian, Turkish, and Simplified and Traditional Chinese.
const TRANSLATIONS_OF_AT: [&str; 13] = [
    "v", "bei", "en", "à", "in", "場所", "위치:", "w", "em", "в", "konum:", "在", "於",
];

/// The resource key that a trimmed .NET build writes at the end of an inner exception.
const END_OF_INNER_KEY: &str = "Exception_EndOfInnerExceptionStack";

/// The longest label of an exception in an `AggregateException`, in characters.
const MAX_LABEL_CHARS: usize = 48;

/// Extracts the method from a translated frame, such as `   bei Some.Type.Method(..) in ..`.
pub(super) fn parse_frame_method(line: &str) -> Option<&str> {
    let (word, call) = line.strip_prefix(INDENT)?.split_once(' ')?;
    if !TRANSLATIONS_OF_AT.contains(&word) {
        return None;
    }

    let name = &call[..call.find(['(', '['])?];
    // Italian `in` is also an English word, so it takes a qualified name to tell a frame from a
    // sentence.
    let is_method = !name.is_empty() && !name.contains(' ') && (word != "in" || name.contains('.'));
    is_method.then_some(name)
}

/// Whether a line is a translation of `--- End of inner exception stack trace ---`.
pub fn ends_inner_exception(line: &str) -> bool {
    let Some(line) = line.strip_prefix(INDENT) else {
        return false;
    };

    // Only French and Italian write it in ASCII.
    let is_translated =
        !line.is_ascii() || line.starts_with("--- Fin de") || line.starts_with("--- Fine de");
    line.starts_with(END_OF_INNER_KEY)
        || (line.starts_with("---") && line.trim_end().ends_with("---") && is_translated)
}

/// The length of a translation of `(Inner Exception #0) ` at the start of a text, or zero.
pub(super) fn label_length(text: &str) -> usize {
    let close = text
        .char_indices()
        .take(MAX_LABEL_CHARS)
        .find(|(_, c)| *c == ')');
    let Some(label) = close.and_then(|(at, _)| text[..at].strip_prefix('(')) else {
        return 0;
    };

    // The stems match "interne" and "interna" in either case. English "internal" is excluded below.
    let is_translated =
        !label.is_ascii() || ["nterne", "nterna"].iter().any(|stem| label.contains(stem));
    if !is_translated || label.contains("nternal") || !label.contains(|c: char| c.is_ascii_digit())
    {
        return 0;
    }

    let rest = text[label.len() + "()".len()..].trim_start_matches(' ');
    text.len() - rest.len()
}

/// Whether a character is Chinese, Japanese or Korean. These languages put no space around a
/// quotation.
pub fn is_east_asian(c: char) -> bool {
    matches!(
        c,
        '\u{3005}'..='\u{3007}'
            | '\u{3040}'..='\u{30ff}'
            | '\u{3400}'..='\u{9fff}'
            | '\u{ac00}'..='\u{d7af}'
    )
}

#[cfg(test)]
mod tests {
    use crate::domain::error_text::headline;
    use crate::domain::signature::{normalize_error, signature};

    /// For each language: the word before a frame, the line that ends an inner exception, and a
    /// message with `{}` in place of a name.
    const LANGUAGES: [(&str, &str, &str); 14] = [
        (
            "at",
            "End of inner exception stack trace",
            "Customer '{}' is locked.",
        ),
        (
            "v",
            "Konec trasování zásobníku pro vnitřní výjimku",
            "Zákazník „{}“ je blokován.",
        ),
        (
            "bei",
            "Ende der internen Ausnahmestapelüberwachung",
            "Kunde »{}« oder ‚{}‘ ist gesperrt.",
        ),
        (
            "en",
            "Fin del seguimiento de la pila de la excepción interna",
            "El cliente «{}» está bloqueado.",
        ),
        (
            "à",
            "Fin de la trace de la pile d'exception interne",
            "L'accès d'« {} » à l'objet '{}' est bloqué.",
        ),
        (
            "in",
            "Fine della traccia dello stack dell'eccezione interna",
            "L'utente \"{}\" è bloccato.",
        ),
        (
            "場所",
            "内部例外スタック トレースの終わり",
            "顧客「{}」のキー'{}'は『{}』です。",
        ),
        (
            "위치:",
            "내부 예외 스택 추적의 끝",
            "'{}'은(는) 고객 '{}'이(가) 아닙니다.",
        ),
        (
            "w",
            "Koniec śladu stosu wyjątków wewnętrznych",
            "Klient „{}” jest zablokowany.",
        ),
        (
            "em",
            "Fim do rastreamento de pilha de exceções internas",
            "O cliente “{}” está bloqueado.",
        ),
        (
            "в",
            "Конец трассировки внутреннего стека исключений",
            "Клиент «{}» заблокирован.",
        ),
        (
            "konum:",
            "İç özel durum yığını izlemesinin sonu",
            "'{}' adlı müşteri kilitli.",
        ),
        ("在", "内部异常堆栈跟踪的结尾", "客户“{}”和\"{}\"已被锁定。"),
        ("於", "內部例外狀況堆疊追蹤的結尾", "客戶「{}」已被鎖定。"),
    ];

    #[test]
    fn names_and_frames_stay_out_of_the_headline_in_every_language() {
        for (at, end, message) in LANGUAGES {
            let text = |name: &str, method: &str| {
                let message = message.replace("{}", name);
                format!(
                    "A.OuterException: x ---> A.LockedException: {message}\r\n   {at} \
                     A.B.{method}(Int32 n)\r\n   --- {end} ---\r\n   {at} A.C.Run()"
                )
            };
            let first = text("Erika Beispiel", "<Book>d__4.MoveNext");
            let headline = normalize_error(&first);
            assert!(headline.starts_with("A.LockedException: "), "{headline}");
            assert!(!headline.contains("Erika"), "{headline}");
            assert!(!headline.contains("Book"), "{headline}");
            assert_eq!(signature(&first), signature(&text("山田", "Book")), "{at}");
            assert_ne!(
                signature(&first),
                signature(&text("Erika Beispiel", "Cancel")),
                "{at}"
            );
        }
    }

    #[test]
    fn an_inner_exception_without_frames_ends_in_every_language() {
        let ends = LANGUAGES.map(|(_, end, _)| format!("--- {end} ---"));
        for end in ends
            .iter()
            .map(String::as_str)
            .chain([super::END_OF_INNER_KEY])
        {
            let text = format!("A.OuterException: x ---> A.InnerException: y\n   {end}\n");
            assert_eq!(normalize_error(&text), "A.InnerException: y", "{end}");
        }
    }

    #[test]
    fn translated_labels_of_an_aggregate_are_skipped() {
        for label in [
            "Interne Ausnahme #0",
            "内部例外 #0",
            "Nº de excepción interna 0",
        ] {
            let text = format!("System.AggregateException: x\n---> ({label}) A.StockException: y");
            assert_eq!(headline(&text), "A.StockException: y", "{label}");
        }
    }

    #[test]
    fn english_messages_that_resemble_a_translation_stay_whole() {
        for (text, expected) in [
            (
                "failed\n   in the queue (orders)",
                "failed in the queue (orders)",
            ),
            ("failed\n   in queue(s)", "failed in queue(s)"),
            ("failed\n  in Shop.Run()", "failed in Shop.Run()"),
            ("failed\n   see Shop.Run()", "failed see Shop.Run()"),
            (
                "failed\n   --- details ---\nnone",
                "failed --- details --- none",
            ),
            (
                "a ---> (internal try 3) A.BException: c",
                "a ---> (internal try <n>) A.BException: c",
            ),
            ("Home » Shop « back", "Home » Shop « back"),
            (
                "山田's order has no 'total'",
                "山田's order has no <quoted>",
            ),
            ("cannot read \"a \"山田\" here", "cannot read <quoted> here"),
        ] {
            assert_eq!(normalize_error(text), expected);
        }
    }
}
