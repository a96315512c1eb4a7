//! Body wrappers that count, throttle, truncate or corrupt.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::body::Body;
use bytes::{Bytes, BytesMut};
use futures::{Stream, StreamExt, stream};
use http_body::Body as _;
use tokio::time::Instant;

use crate::counters::Row;

type Chunks = Pin<Box<dyn Stream<Item = Result<Bytes, axum::Error>> + Send>>;

/// The direction of a body.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Direction {
    In,
    Out,
}

/// Damage applied to a body at a byte offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Damage {
    Cut(u64),
    Flip(u64),
}

/// Wraps a body to count its bytes in `row` and limit it to `bandwidth` bytes per second (0 for no limit).
pub(crate) fn metered(body: Body, row: &Arc<Row>, direction: Direction, bandwidth: u64) -> Body {
    if body.size_hint().exact() == Some(0) {
        return body;
    }
    let (row, started) = (Arc::clone(row), Instant::now());
    let chunks: Chunks = Box::pin(body.into_data_stream());
    let paced = stream::unfold((chunks, 0), move |(mut chunks, passed)| {
        let row = Arc::clone(&row);
        async move {
            let chunk = chunks.next().await?;
            let length = chunk.as_ref().map_or(0, |chunk| chunk.len() as u64);
            counter(&row, direction).fetch_add(length, Ordering::Relaxed);
            let passed = passed + length;
            if bandwidth > 0 {
                tokio::time::sleep_until(started + time_for(passed, bandwidth)).await;
            }
            Some((chunk, (chunks, passed)))
        }
    });
    Body::from_stream(paced)
}

fn counter(row: &Row, direction: Direction) -> &AtomicU64 {
    match direction {
        Direction::In => &row.bytes_in,
        Direction::Out => &row.bytes_out,
    }
}

fn time_for(bytes: u64, bandwidth: u64) -> Duration {
    Duration::from_micros(bytes.saturating_mul(1_000_000) / bandwidth)
}

/// Wraps a body to apply `damage`.
pub(crate) fn damaged(body: Body, damage: Damage) -> Body {
    let chunks = body.into_data_stream().scan(0, move |passed, chunk| {
        let chunk = chunk.map_err(io::Error::other).map(|chunk| {
            let start = *passed;
            *passed += chunk.len() as u64;
            damage_chunk(start, chunk, damage)
        });
        futures::future::ready(Some(chunk))
    });
    let chunks = chunks.flat_map(|chunk| stream::iter(chunk.unwrap_or_else(|error| vec![Err(error)])));
    Body::from_stream(chunks.then(|chunk| async {
        if chunk.is_err() {
            // Let the preceding data be sent first.
            tokio::task::yield_now().await;
        }
        chunk
    }))
}

/// Applies the damage to a chunk that starts at offset `start` of the body.
fn damage_chunk(start: u64, chunk: Bytes, damage: Damage) -> Vec<io::Result<Bytes>> {
    let (Damage::Cut(place) | Damage::Flip(place)) = damage;
    let Some(at) = place.checked_sub(start).filter(|at| *at < chunk.len() as u64) else {
        return vec![Ok(chunk)];
    };
    let at = usize::try_from(at).expect("the chunk is in memory");
    match damage {
        Damage::Cut(_) => vec![Ok(chunk.slice(..at)), Err(io::ErrorKind::ConnectionReset.into())],
        Damage::Flip(_) => {
            let mut wrong = BytesMut::from(&chunk[..]);
            wrong[at] ^= 1;
            vec![Ok(wrong.freeze())]
        }
    }
}

/// Reads a body to its end, so that the sender reads the response.
pub(crate) async fn drain(body: Body) {
    let mut chunks = body.into_data_stream();
    while let Some(Ok(_)) = chunks.next().await {}
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn read(damage: Damage) -> (String, bool) {
        let chunks = ["abc", "def", "ghi"].map(|text| io::Result::Ok(Bytes::from(text)));
        let mut chunks = damaged(Body::from_stream(stream::iter(chunks)), damage).into_data_stream();
        let (mut text, mut broke_off) = (Vec::new(), false);
        while let Some(chunk) = chunks.next().await {
            match chunk {
                Ok(chunk) if !broke_off => text.extend_from_slice(&chunk),
                Ok(_) => {}
                Err(_) => broke_off = true,
            }
        }
        (String::from_utf8(text).unwrap(), broke_off)
    }

    #[tokio::test]
    async fn damage_is_done_at_one_byte() {
        assert_eq!(read(Damage::Cut(4)).await, ("abcd".to_owned(), true));
        assert_eq!(read(Damage::Flip(4)).await, ("abcddfghi".to_owned(), false));
        assert_eq!(read(Damage::Flip(9)).await, ("abcdefghi".to_owned(), false));
    }

    #[tokio::test(start_paused = true)]
    async fn bytes_come_no_faster_than_the_bandwidth() {
        let (row, started) = (Arc::new(Row::default()), Instant::now());
        drain(metered(Body::from(vec![0; 3000]), &row, Direction::In, 1000)).await;
        assert_eq!(started.elapsed().as_secs(), 3);
        assert_eq!(row.bytes_in.load(Ordering::Relaxed), 3000);
    }
}
