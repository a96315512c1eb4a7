//! LEB128 varints: seven bits in each byte, the least significant first.

use crate::encoding::DecodeError;

const MAX_BYTES: usize = 10;

/// Takes an unsigned number from the front of `input`. It need not have its shortest encoding.
#[inline]
pub fn take(input: &mut &[u8]) -> Result<u64, DecodeError> {
    let mut value = 0;
    for (index, &byte) in input.iter().enumerate() {
        // The last byte has room for one bit.
        if index == MAX_BYTES - 1 && byte > 1 {
            return Err(DecodeError::Overflow);
        }
        value |= u64::from(byte & 0x7f) << (7 * index);
        if byte < 0x80 {
            *input = &input[index + 1..];
            return Ok(value);
        }
    }
    Err(DecodeError::Truncated)
}

/// Takes a signed number in zigzag encoding from the front of `input`.
#[inline]
pub fn take_signed(input: &mut &[u8]) -> Result<i64, DecodeError> {
    let zigzag = take(input)?;
    Ok((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ten_bytes(last: u8) -> Vec<u8> {
        [&[0xff; 9][..], &[last]].concat()
    }

    #[test]
    fn numbers_are_taken_one_after_another() {
        let mut input: &[u8] = &[0xac, 0x02, 0x81, 0x00, 3, 4, 0x80];
        assert_eq!(take(&mut input), Ok(300));
        assert_eq!(take(&mut input), Ok(1));
        assert_eq!(take_signed(&mut input), Ok(-2));
        assert_eq!(take_signed(&mut input), Ok(2));
        assert_eq!(take(&mut input), Err(DecodeError::Truncated));
    }

    #[test]
    fn a_number_has_at_most_64_bits() {
        assert_eq!(take(&mut &*ten_bytes(1)), Ok(u64::MAX));
        assert_eq!(take_signed(&mut &*ten_bytes(1)), Ok(i64::MIN));
        assert_eq!(take(&mut &*ten_bytes(2)), Err(DecodeError::Overflow));
        assert_eq!(take(&mut &*ten_bytes(0x80)), Err(DecodeError::Overflow));
    }
}
