//! Tells a program that hangs from one that gets no processor, as when many interpreters start at once.

use std::pin::pin;
use std::time::Duration;

/// Returns how long a process has been ready to run without running. Only Linux tells that.
pub(super) fn queued_ms(pid: u32) -> Option<u64> {
    let counters = std::fs::read_to_string(format!("/proc/{pid}/schedstat")).ok()?;
    let queued_ns: u64 = counters.split(' ').nth(1)?.parse().ok()?;
    Some(queued_ns / 1_000_000)
}

/// Waits for `limit_ms`, and again each time that the program was queued for most of it.
pub(super) async fn timeout<T>(
    limit_ms: u64,
    mut queued_ms: impl FnMut() -> u64,
    answer: impl Future<Output = T>,
) -> Option<T> {
    let (mut answer, mut before_ms) = (pin!(answer), 0);
    loop {
        if let Ok(answer) = tokio::time::timeout(Duration::from_millis(limit_ms), &mut answer).await
        {
            return Some(answer);
        }
        let total_ms = queued_ms();
        if total_ms.saturating_sub(before_ms) <= limit_ms / 2 {
            return None;
        }
        before_ms = total_ms;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_wait_goes_on_only_while_the_program_is_queued() {
        for readings in [&[0][..], &[5], &[9, 18, 20]] {
            let mut left = readings.iter().copied();
            let answer = timeout(10, || left.next().unwrap(), std::future::pending::<()>()).await;
            assert_eq!((answer, left.next()), (None, None));
        }
    }
}
