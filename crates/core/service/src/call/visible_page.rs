//! Pages of lists of which a caller may see only some names.

use braid_catalog::{Page, PageRequest};
use braid_policy::{Coverage, Permission, Resource, Rights};
use braid_types::{Code, Error, limits};

use crate::call::Reply;

/// Returns a full page of the refs or repositories on which `listing` is given. Its token follows a visible item, since it
/// holds that item's name, and there is one only if another visible item follows.
pub(crate) async fn visible_page<'a, T: Send>(
    request: PageRequest,
    read: &(dyn Fn(PageRequest) -> Reply<'a, Page<T>> + Sync),
    name: fn(&T) -> &str,
    rights: &Rights,
    listing: Permission<'_>,
) -> Result<Page<T>, Error> {
    if rights.coverage(&listing) == Coverage::All {
        return read(request).await;
    }
    let is_visible = |item: &T| {
        let resource = match listing.resource.repository() {
            Some(repository) => Resource::Ref(repository, name(item)),
            None => Resource::Repository(name(item)),
        };
        rights.allows(&listing.action.on(resource))
    };
    let limit = if request.size == 0 { limits::PAGE_ITEMS } else { request.size.min(limits::PAGE_ITEMS) };
    let (mut items, mut scan) = (Vec::new(), PageRequest { size: limits::PAGE_ITEMS, ..request });
    let mut up_to_last = scan.clone();
    loop {
        let page = read(scan.clone()).await?;
        for (size, item) in (1..).zip(page.items).filter(|(_, item)| is_visible(item)) {
            if items.len() == limit {
                return finish(items, read(up_to_last).await?, name);
            }
            items.push(item);
            up_to_last = PageRequest { size, ..scan.clone() };
        }
        if page.next_token.is_empty() {
            return Ok(Page { items, next_token: page.next_token });
        }
        scan.token = page.next_token;
    }
}

/// Takes the token of a page that was read again up to the last item. A first page is read from a newer state then.
fn finish<T>(items: Vec<T>, again: Page<T>, name: fn(&T) -> &str) -> Result<Page<T>, Error> {
    if again.items.last().map(name) != items.last().map(name) {
        return Err(Error::new(Code::Conflict, "list", "the list changed while it was read"));
    }
    Ok(Page { items, next_token: again.next_token })
}
