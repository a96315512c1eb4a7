//! Finding damage in a range that has no checksum, by reading it again.

use std::ops::Range;

/// Returns the ranges that read a range of an object of `size` bytes again.
///
/// Each has another middle, so that a fault that always hits the same place of a response hits other data.
pub fn ranges(&Range { start, end }: &Range<u64>, size: u64) -> Vec<Range<u64>> {
    let longer = match start.checked_sub(2) {
        Some(earlier) => Some(earlier..end),
        None => (end + 2 <= size).then_some(start..end + 2),
    };
    let middle = start.midpoint(end);
    let halves = [start..middle, middle..end].into_iter().filter(|half| !half.is_empty());
    longer.map_or_else(|| halves.collect(), |longer| vec![longer])
}

/// Returns whether two reads have the lengths of their ranges, and the same bytes where these overlap.
pub fn are_alike(first: (&Range<u64>, &[u8]), second: (&Range<u64>, &[u8])) -> bool {
    let (start, end) = (first.0.start.max(second.0.start), first.0.end.min(second.0.end));
    let within = |range: &Range<u64>| (start - range.start) as usize..(end - range.start) as usize;
    [first, second].iter().all(|(range, data)| data.len() as u64 == range.end - range.start)
        && (start >= end || first.1[within(first.0)] == second.1[within(second.0)])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_second_ranges_cover_the_first_and_have_other_middles() {
        let middle = |range: &Range<u64>| range.start.midpoint(range.end);
        for size in 8..14 {
            for range in (0..size).flat_map(|start| (start + 1..=size).map(move |end| start..end)) {
                let others = ranges(&range, size);
                assert!(range.clone().all(|at| others.iter().any(|other| other.contains(&at))));
                assert!(others.iter().all(|other| other.end <= size && middle(other) != middle(&range)));
            }
        }
    }

    #[test]
    fn only_the_overlap_is_compared_and_a_short_read_is_unlike_any() {
        let first = (&(2..5), &b"cde"[..]);
        assert!(are_alike(first, (&(0..4), b"xxcd")));
        assert!(are_alike(first, (&(6..7), b"x")));
        assert!(!are_alike(first, (&(0..4), b"abcx")));
        assert!(!are_alike(first, (&(0..4), b"abc")));
    }
}
