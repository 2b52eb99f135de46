//! Seeded random numbers from one portable generator (ChaCha8), with a stream for each purpose and
//! number. All arithmetic uses integers, so a seed gives the same values on every machine and in
//! every release.
//!
//! Everything is derived from `next_u64`, because the distributions of the `rand` crate may
//! change their output between versions. Golden vectors in the tests pin the output.

// A part of Whitewater, not of its documented interface.

use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};

/// The purpose of a random stream. Each purpose has its own streams, so extra draws for one never
/// affect another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// The fault schedule.
    Schedule = 1,
    /// The choices of client N.
    Client = 2,
    /// The arrival times of operations at an open-loop rate.
    Arrivals = 3,
    /// The seeds of a campaign's runs.
    Campaign = 4,
    /// Delivery decisions for the messages on directed link N.
    Messages = 5,
    /// The choices of a simulated network service, such as which replica answers.
    Services = 6,
}

/// A stream of random numbers.
#[derive(Debug)]
pub struct Stream(ChaCha8Rng);

impl Stream {
    /// Creates stream `number` for `purpose` from a run's `seed`.
    pub fn new(seed: u64, purpose: Purpose, number: u32) -> Self {
        let mut generator = ChaCha8Rng::seed_from_u64(seed);
        generator.set_stream(((purpose as u64) << 32) | u64::from(number));
        Stream(generator)
    }

    /// Returns 64 random bits.
    pub fn next_u64(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// Returns a uniformly distributed number below `bound`, or 0 if `bound` is 0 (Lemire, "Fast
    /// Random Integer Generation in an Interval", 2019).
    pub fn below(&mut self, bound: u64) -> u64 {
        if bound == 0 {
            return 0;
        }
        loop {
            let product = u128::from(self.next_u64()) * u128::from(bound);
            // Reject low halves below 2^64 mod bound: they would make some results more likely.
            if product as u64 >= bound.wrapping_neg() % bound {
                return (product >> 64) as u64;
            }
        }
    }

    /// Returns true with probability `parts / whole`.
    pub fn chance(&mut self, parts: u64, whole: u64) -> bool {
        self.below(whole) < parts
    }

    /// Returns a uniformly chosen element, or `None` if the slice is empty.
    pub fn pick<'a, T>(&mut self, elements: &'a [T]) -> Option<&'a T> {
        elements.get(self.below(elements.len() as u64) as usize)
    }

    /// Puts the elements in random order (Fisher and Yates).
    pub fn shuffle<T>(&mut self, elements: &mut [T]) {
        for last in (1..elements.len()).rev() {
            elements.swap(last, self.below(last as u64 + 1) as usize);
        }
    }

    /// Draws without replacement. `left` has the indexes of the cards that are left, and is refilled
    /// when it is empty.
    pub fn deal<T: Clone>(&mut self, left: &mut Vec<usize>, cards: &[T]) -> Option<T> {
        if left.is_empty() {
            left.extend(0..cards.len());
            self.shuffle(left);
        }
        cards.get(left.pop()?).cloned()
    }

    /// Returns an exponentially distributed integer, such as the gap between arrivals in a Poisson
    /// process. The result is at most 64 times `mean`.
    ///
    /// Uses von Neumann's comparison method (1951), which needs no logarithm and so no floating
    /// point. The fractional part is a uniform draw, accepted if the run of decreasing draws after
    /// it has even length. Each rejection adds one to the integer part.
    pub fn exponential(&mut self, mean: u64) -> u64 {
        for whole in 0..64_u64 {
            let first = self.next_u64();
            let (mut last, mut falls) = (first, 0_u32);
            loop {
                let next = self.next_u64();
                if next >= last {
                    break;
                }
                last = next;
                falls += 1;
            }
            if falls.is_multiple_of(2) {
                let fraction = (u128::from(first) * u128::from(mean)) >> 64;
                return whole.saturating_mul(mean).saturating_add(fraction as u64);
            }
        }
        mean.saturating_mul(64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn streams_match_the_golden_vectors() {
        let mut schedule = Stream::new(1, Purpose::Schedule, 0);
        let mut client = Stream::new(1, Purpose::Client, 3);
        let drawn: Vec<u64> = (0..3).map(|_| schedule.next_u64()).collect();
        let other: Vec<u64> = (0..3).map(|_| client.below(1000)).collect();
        let waits: Vec<u64> = (0..4).map(|_| client.exponential(1_000_000)).collect();
        assert_eq!(drawn, GOLDEN_BITS);
        assert_eq!(other, GOLDEN_BELOW);
        assert_eq!(waits, GOLDEN_WAITS);
    }

    const GOLDEN_BITS: [u64; 3] = [
        2336484917860850586,
        12249943944079794431,
        9282822943777103700,
    ];
    const GOLDEN_BELOW: [u64; 3] = [936, 196, 456];
    const GOLDEN_WAITS: [u64; 4] = [328531, 43947, 1229554, 234263];

    #[test]
    fn below_reaches_every_number_and_no_other() {
        let mut stream = Stream::new(7, Purpose::Client, 0);
        let mut seen = [0_u32; 6];
        for _ in 0..6_000 {
            seen[stream.below(6) as usize] += 1;
        }
        assert!(
            seen.iter().all(|&times| (800..1200).contains(&times)),
            "{seen:?}"
        );
        assert_eq!(stream.below(0), 0);
        assert_eq!(stream.below(1), 0);
    }

    #[test]
    fn exponential_draws_have_the_expected_mean_and_tail() {
        let mut stream = Stream::new(7, Purpose::Arrivals, 0);
        let draws: Vec<u64> = (0..20_000).map(|_| stream.exponential(1_000)).collect();
        let mean = draws.iter().sum::<u64>() / draws.len() as u64;
        assert!((970..1030).contains(&mean), "{mean}");
        // One in e^2 draws, 13.5 %, is over twice the mean.
        let over = draws.iter().filter(|&&draw| draw > 2_000).count();
        assert!((2_500..2_900).contains(&over), "{over}");
        assert_eq!(stream.exponential(0), 0);
    }

    #[test]
    fn shuffle_keeps_every_element() {
        let mut stream = Stream::new(7, Purpose::Schedule, 0);
        let mut elements: Vec<u32> = (0..50).collect();
        stream.shuffle(&mut elements);
        assert_ne!(elements, (0..50).collect::<Vec<_>>());
        elements.sort_unstable();
        assert_eq!(elements, (0..50).collect::<Vec<_>>());
    }
}
