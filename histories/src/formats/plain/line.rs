//! Scans a line eight bytes at a time.

/// Returns the lowest `count` bytes of a word. `count` must be 1 to 8.
#[inline]
const fn low(word: u64, count: usize) -> u64 {
    word & (u64::MAX >> (64 - 8 * count))
}

/// The contents of a string or keyword.
pub(super) enum Text<'a> {
    /// One to seven bytes, also packed into a word.
    Short(u64, &'a [u8]),
    Long(&'a [u8]),
}

/// Repeats `byte` in all eight bytes of a word.
const fn each(byte: u8) -> u64 {
    byte as u64 * 0x0101_0101_0101_0101
}

/// A cursor in a line. The small methods are always inlined: a line needs about thirty such calls,
/// and they took a sixth of the time.
pub(super) struct Line<'a> {
    pub text: &'a [u8],
    pub at: usize,
}

impl<'a> Line<'a> {
    /// Consumes a line ending, or accepts the end of the text.
    #[inline]
    pub(crate) fn end(&mut self) -> Option<()> {
        (self.peek().is_none() || self.take(b'\n') || self.take_between(["\r", "\n"], ""))
            .then_some(())
    }

    /// Parses a non-negative integer of up to sixteen digits. The caller must check the next byte,
    /// because `.` or `e` would continue the number.
    #[inline(always)]
    pub(crate) fn natural(&mut self) -> Option<u64> {
        let first = self.peek()?;
        let (mut number, mut digits) = self.digits()?;
        if digits == 8 {
            let (lower, more) = self.digits()?;
            number = number * 10_u64.pow(more as u32) + lower;
            digits += more;
            if more == 8 && self.peek()?.is_ascii_digit() {
                return None;
            }
        }
        (digits == 1 || digits > 1 && first != b'0').then_some(number)
    }

    /// Parses up to eight digits. Returns their value and their count.
    ///
    /// All eight bytes are handled at once. XOR with `'0'` maps digits to the values 0 to 9. Three
    /// multiplications then combine them into groups of two, four and eight.
    #[inline(always)]
    fn digits(&mut self) -> Option<(u64, usize)> {
        let word = self.word()? ^ each(b'0');
        let others = (word.wrapping_add(each(0x76)) | word) & each(0x80);
        let count = others.trailing_zeros() as usize / 8;
        if count == 0 {
            return Some((0, 0));
        }
        self.at += count;
        let word = word << (64 - 8 * count);
        let word = word.wrapping_mul(10 << 8 | 1) >> 8 & 0x00ff_00ff_00ff_00ff;
        let word = word.wrapping_mul(100 << 16 | 1) >> 16 & 0x0000_ffff_0000_ffff;
        Some((word.wrapping_mul(10_000 << 32 | 1) >> 32, count))
    }

    #[inline(always)]
    pub(crate) fn whole(&mut self) -> Option<i64> {
        let negative = self.take(b'-');
        let number = self.natural()?.cast_signed();
        Some(if negative { -number } else { number })
    }

    /// Consumes `word` with these marks around it, if they are next.
    #[inline(always)]
    pub(crate) fn take_between(&mut self, [before, after]: [&str; 2], word: &str) -> bool {
        let length = before.len() + word.len() + after.len();
        let is_next = self
            .text
            .get(self.at..self.at + length)
            .is_some_and(|next| {
                next.starts_with(before.as_bytes())
                    && next[before.len()..].starts_with(word.as_bytes())
                    && next.ends_with(after.as_bytes())
            });
        if is_next {
            self.at += length;
        }
        is_next
    }

    /// Parses a mark and the plain name after it.
    #[inline]
    pub(crate) fn keyword(&mut self, mark: u8) -> Option<Text<'a>> {
        self.expect(mark)?;
        let (begin, word) = (self.at, self.word()?);
        while (self.peek()).is_some_and(|it| it.is_ascii_alphanumeric() || b"-_.".contains(&it)) {
            self.at += 1;
        }
        let name = &self.text[begin..self.at];
        match name.len() {
            0 => None,
            length @ ..8 => Some(Text::Short(low(word, length), name)),
            _ => Some(Text::Long(name)),
        }
    }

    /// Parses a quoted ASCII string without escapes or control characters.
    #[inline(always)]
    pub(crate) fn text(&mut self) -> Option<Text<'a>> {
        self.expect(b'"')?;
        let begin = self.at;
        let word = self.word()?;
        let ends = ends(word);
        if ends == 0 {
            return self.long_text(begin);
        }
        let length = ends.trailing_zeros() as usize / 8;
        if (word >> (8 * length)) as u8 != b'"' {
            return None;
        }
        self.at += length + 1;
        let bytes = &self.text[begin..begin + length];
        Some(match length {
            0 => Text::Long(bytes),
            _ => Text::Short(low(word, length), bytes),
        })
    }

    /// Continues `text` for a string of eight bytes or more.
    fn long_text(&mut self, begin: usize) -> Option<Text<'a>> {
        self.at += 8;
        loop {
            let word = self.word()?;
            let ends = ends(word);
            if ends == 0 {
                self.at += 8;
                continue;
            }
            let length = ends.trailing_zeros() as usize / 8;
            self.at += length;
            let text = self.text.get(begin..self.at)?;
            self.expect(b'"')?;
            return Some(Text::Long(text));
        }
    }

    /// Returns the next eight bytes, or `None` if fewer remain, as at the end of a block.
    #[inline(always)]
    pub(crate) fn word(&self) -> Option<u64> {
        let chunk = self.text.get(self.at..)?.first_chunk::<8>()?;
        Some(u64::from_le_bytes(*chunk))
    }

    #[inline(always)]
    pub(crate) fn spaces(&mut self) {
        while self.peek() == Some(b' ') {
            self.at += 1;
        }
    }

    #[inline(always)]
    pub(crate) fn peek(&self) -> Option<u8> {
        self.text.get(self.at).copied()
    }

    #[inline(always)]
    pub(crate) fn take(&mut self, byte: u8) -> bool {
        let next = self.peek() == Some(byte);
        self.at += usize::from(next);
        next
    }

    #[inline(always)]
    pub(crate) fn expect(&mut self, byte: u8) -> Option<()> {
        self.take(byte).then_some(())
    }
}

/// Returns a mask with the high bit set in the first byte that ends a plain string: a quote, a
/// backslash, a control character or a non-ASCII byte. Higher bits may be wrong.
#[inline]
fn ends(word: u64) -> u64 {
    let zero_in = |word: u64| word.wrapping_sub(each(1)) & !word;
    let control = word.wrapping_sub(each(0x20)) & !word;
    let found = zero_in(word ^ each(b'"')) | zero_in(word ^ each(b'\\')) | control | word;
    found & each(0x80)
}
