//! AWS request prices in US dollars, from the 2025 price list for us-east-1. Storage is not included.

use crate::bucket::BucketKind;
use crate::operation::Operation;

const GB: f64 = 1e9;

/// Prices of a kind of bucket.
struct Prices {
    /// Per 1,000 PUT, COPY, POST and LIST requests.
    writes: f64,
    /// Per 1,000 GET and other requests. Deletions are free.
    reads: f64,
    /// Per GB uploaded.
    gb_in: f64,
    /// Per GB downloaded.
    gb_out: f64,
}

const ORDINARY: Prices = Prices { writes: 0.005, reads: 0.0004, gb_in: 0.0, gb_out: 0.0 };
const DIRECTORY: Prices = Prices { writes: 0.001_13, reads: 0.000_03, gb_in: 0.0032, gb_out: 0.0006 };

/// Returns the price of `requests` requests for an operation, including the bytes that they transferred.
pub(crate) fn price(kind: BucketKind, operation: Operation, requests: u64, bytes: [u64; 2]) -> f64 {
    let prices = match kind {
        BucketKind::Ordinary => ORDINARY,
        BucketKind::Directory => DIRECTORY,
    };
    #[expect(clippy::cast_precision_loss, reason = "nobody counts more than 2^53 requests or bytes")]
    let [requests, bytes_in, bytes_out] = [requests, bytes[0], bytes[1]].map(|count| count as f64);
    let transfer = bytes_in / GB * prices.gb_in + bytes_out / GB * prices.gb_out;
    requests / 1000.0 * per_thousand(&prices, operation) + transfer
}

fn per_thousand(prices: &Prices, operation: Operation) -> f64 {
    match operation {
        Operation::AbortMultipartUpload
        | Operation::DeleteBucket
        | Operation::DeleteObject
        | Operation::DeleteObjects => 0.0,
        Operation::CreateSession
        | Operation::GetObject
        | Operation::HeadBucket
        | Operation::HeadObject
        | Operation::Other => prices.reads,
        _ => prices.writes,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_million_writes_cost_what_the_price_list_says() {
        let million = |kind, operation| price(kind, operation, 1_000_000, [0, 0]);
        assert!((million(BucketKind::Ordinary, Operation::PutObject) - 5.0).abs() < 1e-9);
        assert!((million(BucketKind::Directory, Operation::PutObject) - 1.13).abs() < 1e-9);
        assert!((million(BucketKind::Directory, Operation::GetObject) - 0.03).abs() < 1e-9);
        assert!(million(BucketKind::Ordinary, Operation::DeleteObject) < 1e-9);
        let terabyte = price(BucketKind::Directory, Operation::GetObject, 0, [0, 1_000_000_000_000]);
        assert!((terabyte - 0.6).abs() < 1e-9);
    }
}
