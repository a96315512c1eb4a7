//! The lines between the commits of a page. Each row has a drawing of its own.

use braid_types::CommitId;

/// Size of a row and width of a lane, in pixels.
const HEIGHT: usize = 60;
const LANE: usize = 14;
/// Number of lanes that are drawn. Further ones share the last.
const LANES: usize = 8;
/// Number of colours in the styles.
const COLOURS: usize = 5;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Drawing {
    /// SVG paths with their colours.
    pub(super) lines: Vec<(String, usize)>,
    /// The position and the colour of the commit.
    pub(super) x: usize,
    pub(super) colour: usize,
}

fn x(lane: usize) -> usize {
    lane.min(LANES - 1) * LANE + LANE / 2
}

fn curve(from: usize, top: usize, to: usize, bottom: usize) -> String {
    let (from, to, middle) = (x(from), x(to), top.midpoint(bottom));
    if from == to {
        format!("M{from} {top}V{bottom}")
    } else {
        format!("M{from} {top}C{from} {middle} {to} {middle} {to} {bottom}")
    }
}

/// Draws commits with their parents, the newest first. Returns the rows and their width.
pub(super) fn draw<'a>(commits: impl Iterator<Item = (CommitId, &'a [CommitId])>) -> (Vec<Drawing>, usize) {
    // The commit that each lane leads to.
    let (mut lanes, mut rows): (Vec<Option<CommitId>>, _) = (Vec::new(), Vec::new());
    let lane_for = |lanes: &mut Vec<Option<CommitId>>, commit| {
        let known = lanes.iter().position(|lane| *lane == Some(commit));
        known.or_else(|| lanes.iter().position(Option::is_none)).unwrap_or_else(|| {
            lanes.push(None);
            lanes.len() - 1
        })
    };
    for (commit, parents) in commits {
        let (own, mut lines) = (lane_for(&mut lanes, commit), Vec::new());
        for (index, lane) in lanes.iter_mut().enumerate().filter(|(_, lane)| lane.is_some()) {
            let ends = lane.take_if(|next| *next == commit).is_some();
            lines.push((
                if ends { curve(index, 0, own, HEIGHT / 2) } else { curve(index, 0, index, HEIGHT) },
                index,
            ));
        }
        for (number, parent) in parents.iter().enumerate() {
            let lane = if number == 0 { own } else { lane_for(&mut lanes, *parent) };
            lanes[lane] = Some(*parent);
            lines.push((curve(own, HEIGHT / 2, lane, HEIGHT), lane));
        }
        lines.iter_mut().for_each(|(_, lane)| *lane = (*lane).min(LANES - 1) % COLOURS);
        lines.dedup();
        rows.push(Drawing { lines, x: x(own), colour: own.min(LANES - 1) % COLOURS });
    }
    (rows, lanes.len().clamp(1, LANES) * LANE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_merged_branch_has_a_lane_until_it_meets_its_base() {
        let id = |number| CommitId::from_bytes([number; 32]);
        let commits = [(4, vec![id(2), id(3)]), (3, vec![id(1)]), (2, vec![id(1)]), (1, vec![])];
        let (rows, width) = draw(commits.iter().map(|(number, parents)| (id(*number), parents.as_slice())));
        assert_eq!((rows.iter().map(|row| row.x).collect::<Vec<_>>(), width), (vec![7, 21, 7, 7], 28));
        assert_eq!(rows[0].lines, [("M7 30V60".to_owned(), 0), ("M7 30C7 45 21 45 21 60".to_owned(), 1)]);
        assert_eq!(rows[3].lines, [("M7 0V30".to_owned(), 0), ("M21 0C21 15 7 15 7 30".to_owned(), 1)]);
    }
}
