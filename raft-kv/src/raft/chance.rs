//! The random generator for election timeouts: SplitMix64 (Steele, Lea and Flood, 2014). The caller
//! supplies the seed, which keeps a node deterministic.

/// A stream of random numbers.
#[derive(Debug)]
pub struct Chance(u64);

impl Chance {
    /// Creates a stream from a seed.
    pub fn new(seed: u64) -> Chance {
        Chance(seed)
    }

    /// Returns 64 random bits.
    pub fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut bits = self.0;
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        bits ^ (bits >> 31)
    }

    /// Returns a number below `bound`, or 0 if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        ((u128::from(self.next_u64()) * u128::from(bound)) >> 64) as u64
    }
}
