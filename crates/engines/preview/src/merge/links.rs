//! Compact sets and maps of the numbers of rows and keys.

const PAGE_LINKS: usize = 1024;
/// A page with more runs holds each link by itself.
const MAX_RUNS: usize = 128;
const NO_LINK: u32 = u32::MAX;

/// A set of numbers, with one bit for each.
#[derive(Default)]
pub(super) struct NumberSet(Vec<u64>);

impl NumberSet {
    pub(super) fn contains(&self, number: u32) -> bool {
        self.0.get(number as usize / 64).is_some_and(|word| word >> (number % 64) & 1 == 1)
    }

    /// Returns whether the number is new.
    pub(super) fn insert(&mut self, number: u32) -> bool {
        let (is_new, word) = (!self.contains(number), number as usize / 64);
        if word >= self.0.len() {
            self.0.resize(word + 1, 0);
        }
        self.0[word] |= 1 << (number % 64);
        is_new
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn memory(&self) -> usize {
        size_of_val(&self.0[..])
    }
}

/// A map from numbers to numbers. It takes next to no memory where both rise in step, and about four bytes for each link elsewhere.
#[derive(Default)]
pub(super) struct Links {
    pages: Vec<Page>,
    heap_bytes: usize,
}

enum Page {
    /// They are sorted, and do not overlap.
    Runs(Vec<Run>),
    Single(Vec<u32>),
}

#[derive(Clone, Copy)]
struct Run {
    start: u16,
    end: u16,
    first_target: u32,
}

impl Run {
    fn target_at(self, offset: u16) -> u32 {
        self.first_target + u32::from(offset - self.start)
    }
}

impl Links {
    pub(super) fn get(&self, from: u32) -> Option<u32> {
        self.pages.get(from as usize / PAGE_LINKS)?.get((from as usize % PAGE_LINKS) as u16)
    }

    /// Links a number that has no link yet.
    pub(super) fn insert(&mut self, from: u32, target: u32) {
        let number = from as usize / PAGE_LINKS;
        if number >= self.pages.len() {
            self.pages.resize_with(number + 1, || Page::Runs(Vec::new()));
        }
        let page = &mut self.pages[number];
        self.heap_bytes -= page.heap_bytes();
        page.insert((from as usize % PAGE_LINKS) as u16, target);
        self.heap_bytes += page.heap_bytes();
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pages.is_empty()
    }

    pub(super) fn memory(&self) -> usize {
        size_of_val(&self.pages[..]) + self.heap_bytes
    }
}

impl Page {
    fn get(&self, offset: u16) -> Option<u32> {
        match self {
            Self::Runs(runs) => {
                let run = runs.get(runs.partition_point(|run| run.end <= offset))?;
                (run.start <= offset).then(|| run.target_at(offset))
            }
            Self::Single(targets) => Some(targets[usize::from(offset)]).filter(|target| *target != NO_LINK),
        }
    }

    fn insert(&mut self, offset: u16, target: u32) {
        let runs = match self {
            Self::Runs(runs) => runs,
            Self::Single(targets) => return targets[usize::from(offset)] = target,
        };
        let is_last = runs.last().is_none_or(|last| last.end <= offset);
        let place = if is_last { runs.len() } else { runs.partition_point(|run| run.end <= offset) };
        match runs[..place].last_mut() {
            Some(run) if run.end == offset && run.target_at(offset) == target => run.end += 1,
            _ => runs.insert(place, Run { start: offset, end: offset + 1, first_target: target }),
        }
        if runs.len() > MAX_RUNS {
            let targets = (0..PAGE_LINKS as u16).map(|offset| self.get(offset).unwrap_or(NO_LINK));
            *self = Self::Single(targets.collect());
        }
    }

    fn heap_bytes(&self) -> usize {
        match self {
            Self::Runs(runs) => runs.capacity() * size_of::<Run>(),
            Self::Single(targets) => size_of_val(&targets[..]),
        }
    }
}
