//! What is wrong with a value, and at which place in it.

use std::fmt::Display;

/// A string in a message is cut after this many characters.
const SHOWN_CHARACTERS_MAX: usize = 40;

/// What encoders and decoders give.
pub type Checked<T> = Result<T, Refusal>;

#[derive(Debug)]
pub struct Refusal {
    /// The way to the place, such as `.addresses[2].city`. It grows at its front while the refusal travels outwards.
    pub place: String,
    pub problem: String,
}

impl Refusal {
    pub fn new(problem: String) -> Self {
        Self { place: String::new(), problem }
    }

    pub fn expected(expected: impl Display, found: impl Display) -> Self {
        Self::new(format!("expected {expected}, found {found}"))
    }

    pub fn missing(expected: &str) -> Self {
        Self::new(format!("missing, expected {expected}"))
    }

    pub fn duplicate_key(key: impl Display) -> Self {
        Self::expected("each key once", format_args!("{key} again"))
    }

    pub fn inside(mut self, step: &str) -> Self {
        self.place.insert_str(0, step);
        self
    }

    pub fn at_index(self, index: usize) -> Self {
        self.inside(&format!("[{index}]"))
    }

    pub fn at_key(self, key: &str) -> Self {
        let is_word = key.len() <= SHOWN_CHARACTERS_MAX
            && key.starts_with(|first: char| !first.is_ascii_digit())
            && key.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_' || letter == '$');
        self.inside(&if is_word { format!(".{key}") } else { format!("[{}]", show_text(key)) })
    }

    /// The whole sentence. `root` is what the value is called.
    pub fn describe(&self, root: &str) -> String {
        format!("{root}{}: {}", self.place, self.problem)
    }
}

/// A string quoted and shortened.
pub fn show_text(text: &str) -> String {
    match text.char_indices().nth(SHOWN_CHARACTERS_MAX) {
        Some((end, _)) => format!("{:?}", format!("{}...", &text[..end])),
        None => format!("{text:?}"),
    }
}

/// Refuses the one key that no object may have.
pub fn check_key(key: &str) -> Checked<&str> {
    if key == "__proto__" {
        return Err(Refusal::new("expected no key \"__proto__\", which would set a prototype".to_owned()));
    }
    Ok(key)
}
