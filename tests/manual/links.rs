//! The links of all pages, and the contents of the book.

use crate::page::{self, Page};
use crate::{root, trial};
use libtest_mimic::Trial;

pub fn all() -> Vec<Trial> {
    vec![
        trial("links::each_leads_to_a_file_and_a_heading".into(), each_leads_somewhere),
        trial("links::the_book_lists_each_page".into(), the_book_lists_each_page),
    ]
}

fn each_leads_somewhere() {
    let mut dead = Vec::new();
    for page in page::below("").iter().map(|name| Page::read(name)) {
        let folder = page.name.rsplit_once('/').map_or(".", |(folder, _)| folder);
        for link in page.links.iter().filter(|link| !link.contains("://")) {
            let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
            let path = if path.is_empty() { page.name.clone() } else { format!("{folder}/{path}") };
            let has_anchor = || Page::read(&path).anchors.iter().any(|known| known == anchor);
            if !(root().join(&path).exists() && (anchor.is_empty() || has_anchor())) {
                dead.push(format!("{}: {link}", page.name));
            }
        }
    }
    assert!(dead.is_empty(), "these links lead nowhere:\n{}", dead.join("\n"));
}

fn the_book_lists_each_page() {
    let links = Page::read("docs/SUMMARY.md").links;
    let is_listed = |name: &str| name == "SUMMARY.md" || links.iter().any(|link| link == name);
    let mut missing = page::below("docs");
    missing.retain(|name| !is_listed(name.trim_start_matches("docs/")));
    assert!(missing.is_empty(), "docs/SUMMARY.md has no link to {missing:?}");
}
