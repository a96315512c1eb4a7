//! The disk baseline.

use std::io::Write;
use std::path::Path;
use std::time::Instant;

use anyhow::Context;

const SYNCS: u32 = 100;
const PAGE: [u8; 4096] = [0x5a; 4096];

/// Measures how many times per second a page can be appended to a file in this folder and synced.
pub(crate) fn syncs_per_s(folder: &Path) -> anyhow::Result<f64> {
    measure(folder).with_context(|| format!("{}", folder.display()))
}

fn measure(folder: &Path) -> anyhow::Result<f64> {
    let mut file = tempfile::tempfile_in(folder)?;
    let started = Instant::now();
    for _ in 0..SYNCS {
        file.write_all(&PAGE)?;
        file.sync_data()?;
    }
    Ok(f64::from(SYNCS) / started.elapsed().as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn measurements_side_by_side_leave_no_file_and_a_missing_folder_is_told() {
        let folder = tempfile::tempdir().unwrap();
        std::thread::scope(|together| {
            for _ in 0..2 {
                together.spawn(|| assert!(syncs_per_s(folder.path()).unwrap() > 0.0));
            }
        });
        assert_eq!(folder.path().read_dir().unwrap().count(), 0);
        assert!(format!("{:#}", syncs_per_s(Path::new("/missing")).unwrap_err()).contains("/missing"));
    }
}
