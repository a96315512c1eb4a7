//! Writing the levels of a tree, from the bottom up.

use std::collections::{BTreeMap, HashSet};
use std::mem;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::MetarangeId;
use futures::{StreamExt, TryStreamExt, stream};

use super::{PAGES_AT_ONCE, open_page};
use crate::changes::check_order;
use crate::descriptor::Child;
use crate::metarange::Encoder;
use crate::{
    Metarange, MetarangeKind, PageDescriptor, PageFormat, Pool, RangeDescriptor, RangeStore, TreeError,
    TreeFormat, TreeId,
};

/// Approximate size of one descriptor in a metarange.
const DESCRIPTOR_BYTES: u64 = 250;

/// Writes the metarange of ranges that are stored already, flat or in pages as the format says.
///
/// # Errors
/// [`TreeError::Unordered`] if the ranges are not in key order, and errors of the store.
#[boxed]
pub async fn write_tree(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    ranges: Vec<RangeDescriptor>,
) -> Result<TreeId, TreeError> {
    ranges.windows(2).try_for_each(|pair| check_order(&pair[0].max_key, &pair[1].min_key))?;
    let children = ranges.into_iter().map(Child::Range).collect();
    PageWriter::new(store, pool, format, None).write(children).await
}

/// Writes a tree that reuses pages of a base tree. The result depends only on the ranges.
pub(crate) struct PageWriter {
    store: Arc<dyn RangeStore>,
    pool: Pool,
    format: TreeFormat,
    /// The files of the base that were opened. If one comes out the same, it is not written again.
    opened: HashSet<MetarangeId>,
    pub(crate) bytes_written: u64,
}

impl PageWriter {
    pub(crate) fn new(store: &Arc<dyn RangeStore>, pool: &Pool, format: &TreeFormat, base: TreeId) -> Self {
        let (store, pool) = (Arc::clone(store), pool.clone());
        Self { store, pool, format: *format, opened: base.into_iter().collect(), bytes_written: 0 }
    }

    /// Opens a page of the base.
    pub(crate) async fn open(&mut self, page: &PageDescriptor) -> Result<Arc<Metarange>, TreeError> {
        self.opened.insert(page.id);
        open_page(&*self.store, page).await
    }

    /// Writes the tree of these ranges and pages, which may be of any levels. A page at the end of the base must be the last of
    /// them, because it may end only where the base does.
    pub(crate) async fn write(&mut self, mut children: Vec<Child>) -> Result<TreeId, TreeError> {
        if children.is_empty() {
            return Ok(None);
        }
        let mut level = 0;
        while let Some(format) = self.format.pages {
            if least_count(&children, level) <= format.max_in_top {
                children = self.open_down_to(children, level + 1).await?;
            }
            if least_count(&children, level) <= format.max_in_top {
                break;
            }
            children = self.write_level(format, children, level).await?;
            level += 1;
        }
        let children = self.open_down_to(children, level).await?;
        let kind = if level == 0 { MetarangeKind::Flat } else { MetarangeKind::Root(level) };
        let (top, bytes) = self.write_file(kind, children, true).await?;
        self.bytes_written += bytes;
        Ok(Some(top.id))
    }

    /// Replaces the descriptors above `level` by the content of their pages.
    async fn open_down_to(&mut self, mut children: Vec<Child>, level: u8) -> Result<Vec<Child>, TreeError> {
        while children.iter().any(|child| child.level() > level) {
            for child in mem::take(&mut children) {
                match child.page().filter(|_| child.level() > level) {
                    Some(page) => children.extend_from_slice(self.open(page).await?.children()),
                    None => children.push(child),
                }
            }
        }
        Ok(children)
    }

    /// Replaces the descriptors of `level` by new pages. An unfinished page continues into the old one after it.
    async fn write_level(
        &mut self,
        format: PageFormat,
        mut rest: Vec<Child>,
        level: u8,
    ) -> Result<Vec<Child>, TreeError> {
        // `None` holds the place of a new page.
        let (mut above, mut pages, mut page) = (Vec::new(), Vec::new(), Vec::new());
        rest.reverse();
        while let Some(child) = rest.pop() {
            match child.page().filter(|_| child.level() > level) {
                Some(_) if page.is_empty() => above.push(Some(child)),
                Some(old) => rest.extend(self.open(old).await?.children().iter().rev().cloned()),
                None => {
                    let ends = rest.is_empty() || format.ends_after(level, page.len() + 1, child.max_key());
                    page.push(child);
                    if ends {
                        pages.push(mem::take(&mut page));
                        above.push(None);
                    }
                }
            }
        }
        let (kind, is_only) = (MetarangeKind::Page(level), pages.len() == 1);
        let writes: Vec<_> = pages.into_iter().map(|page| self.write_file(kind, page, is_only)).collect();
        let written: Vec<_> = stream::iter(writes).buffered(PAGES_AT_ONCE).try_collect().await?;
        self.bytes_written += written.iter().map(|(_, bytes)| bytes).sum::<u64>();
        let mut written = written.into_iter().map(|(page, _)| Child::Page(page));
        Ok(above.into_iter().filter_map(|old| old.or_else(|| written.next())).collect())
    }

    /// Returns the file's descriptor, and the number of bytes that were written.
    async fn write_file(
        &self,
        kind: MetarangeKind,
        children: Vec<Child>,
        is_only: bool,
    ) -> Result<(PageDescriptor, u64), TreeError> {
        let (table, bytes) = (self.format.table, DESCRIPTOR_BYTES * children.len() as u64);
        let encode = move || {
            (Encoder::new(table).with(&children).finish(kind, &BTreeMap::new()), Metarange::new(children))
        };
        let ((id, file), decoded) = self.pool.run_over(bytes, is_only, encode).await;
        let (decoded, bytes) = (Arc::new(decoded?), file.len() as u64);
        let page = decoded.describe(id).expect("the file has a descriptor");
        if self.opened.contains(&id) {
            return Ok((page, 0));
        }
        self.store.put_metarange(&id, file, decoded).await?;
        Ok((page, bytes))
    }
}

/// Returns a lower bound on the tree's descriptors of `level`. It is exact if no child is more than one level higher.
fn least_count(children: &[Child], level: u8) -> usize {
    let count = |child: &Child| match child {
        Child::Page(page) if level == 0 => page.totals.ranges,
        Child::Page(page) if child.level() > level => page.children,
        _ => 1,
    };
    children.iter().map(count).fold(0, usize::saturating_add)
}
