//! Human-readable sizes.

/// Parses a size such as `512`, `1.5MB` (powers of 1000) or `4KiB` (powers of 1024), in any case.
pub fn parse_size(text: &str) -> Option<u64> {
    let (number, unit) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len()));
    let unit = unit.trim_start().to_ascii_lowercase();
    let unit = unit.strip_suffix('b').unwrap_or(&unit);
    if unit.is_empty() {
        return number.parse().ok();
    }
    let (letter, base) = unit.strip_suffix('i').map_or((unit, 1000_f64), |letter| (letter, 1024.0));
    let (_, power) = ["k", "m", "g", "t", "p"].into_iter().zip(1..).find(|(known, _)| *known == letter)?;
    Some((number.parse::<f64>().ok()? * base.powi(power)).round() as u64)
}
