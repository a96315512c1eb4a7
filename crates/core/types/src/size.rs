//! Human-readable sizes.

use std::fmt;

/// Shows a number of bytes as `1023 B`, `1.0 KiB`, `12.3 MiB`.
#[derive(Debug, Clone, Copy)]
pub struct Size(pub u64);

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let units = ["KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
        if self.0 < 1024 {
            return f.pad(&format!("{} B", self.0));
        }
        let mut scaled = self.0 as f64 / 1024.0;
        let mut unit = 0;
        // 1023.95 would be shown as 1024.0.
        while scaled >= 1023.95 && unit + 1 < units.len() {
            scaled /= 1024.0;
            unit += 1;
        }
        f.pad(&format!("{scaled:.1} {}", units[unit]))
    }
}

/// Parses a size such as `512`, `1.5MB` (powers of 1000) or `4KiB` (powers of 1024), in any case.
pub fn parse_size(text: &str) -> Option<u64> {
    let text = text.trim();
    let (number, unit) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len()));
    let unit = unit.trim_start().to_ascii_lowercase();
    let unit = ["bytes", "byte", "b"].iter().find_map(|end| unit.strip_suffix(end)).unwrap_or(&unit);
    if unit.is_empty() {
        return number.parse().ok();
    }
    let (letter, base) = unit.strip_suffix('i').map_or((unit, 1000_f64), |letter| (letter, 1024.0));
    let (_, power) = ["k", "m", "g", "t", "p"].into_iter().zip(1..).find(|(known, _)| *known == letter)?;
    let bytes = (number.parse::<f64>().ok()? * base.powi(power)).round();
    (bytes < u64::MAX as f64).then_some(bytes as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_keep_four_digits() {
        for (bytes, shown) in [
            (0, "0 B"),
            (1023, "1023 B"),
            (1024, "1.0 KiB"),
            (1_048_575, "1.0 MiB"),
            (1_572_864, "1.5 MiB"),
            (u64::MAX, "16.0 EiB"),
        ] {
            assert_eq!(Size(bytes).to_string(), shown);
        }
        assert_eq!(format!("{:>8}", Size(1)), "     1 B");
    }

    #[test]
    fn sizes_are_read_as_people_write_them() {
        for (text, bytes) in [
            ("0", 0),
            ("1000", 1000),
            ("100 bytes", 100),
            ("512MiB", 512 << 20),
            ("4Gi", 4 << 30),
            (" 4 gib ", 4 << 30),
            ("1.5GiB", 3 << 29),
            ("100GB", 100_000_000_000),
            ("3k", 3_000),
        ] {
            assert_eq!(parse_size(text), Some(bytes), "{text}");
        }
        for text in ["", "GiB", "-1", "1.5", "1,5GiB", "5X", "99999999999TiB"] {
            assert_eq!(parse_size(text), None, "{text}");
        }
    }
}
