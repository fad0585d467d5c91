//! Reads the links, headings and code blocks of a page in Markdown.

use crate::root;
use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};
use std::fs;

/// A page.
pub struct Page {
    /// Its path from the root of the repository.
    pub name: String,
    /// The targets of its links and pictures.
    pub links: Vec<String>,
    /// The names that GitHub gives its headings.
    pub anchors: Vec<String>,
    /// Its fenced code blocks.
    pub blocks: Vec<Block>,
}

/// A fenced code block.
pub struct Block {
    /// The first word after the fence.
    pub language: String,
    /// The second word: `slow`, `no-run`, the name of a file, or nothing.
    pub tag: String,
    /// Its lines.
    pub text: String,
}

impl Page {
    /// Reads the page with this path.
    pub fn read(name: &str) -> Page {
        let text = fs::read_to_string(root().join(name)).expect("a page");
        let (mut links, mut anchors, mut blocks) = (Vec::new(), Vec::new(), Vec::new());
        let (mut inner, mut info) = (String::new(), None);
        for event in Parser::new_ext(&text, Options::ENABLE_TABLES) {
            match event {
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                    links.push(dest_url.into_string());
                }
                Event::Start(Tag::Heading { .. }) => inner.clear(),
                Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(words))) => {
                    inner.clear();
                    info = Some(words);
                }
                Event::Text(text) | Event::Code(text) => inner += &text,
                Event::End(TagEnd::Heading(_)) => anchors.push(anchor(&inner)),
                Event::End(TagEnd::CodeBlock) => blocks.extend(info.take().map(|info| {
                    let (language, tag) = info.split_once(' ').unwrap_or((&info, ""));
                    Block { language: language.into(), tag: tag.into(), text: inner.clone() }
                })),
                _ => {}
            }
        }
        Page { name: name.into(), links, anchors, blocks }
    }

    /// The text of the block that shows this file.
    pub fn file(&self, name: &str) -> &str {
        let block = self.blocks.iter().find(|block| block.tag == name);
        &block.unwrap_or_else(|| panic!("{} does not show {name}", self.name)).text
    }
}

fn anchor(heading: &str) -> String {
    let kept = heading.chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

/// The paths of the pages in a folder and below it, sorted. The copies of released versions never change.
pub fn below(folder: &str) -> Vec<String> {
    let mut names = Vec::new();
    for entry in fs::read_dir(root().join(folder)).expect("a folder").flatten() {
        let file = entry.file_name().to_string_lossy().into_owned();
        let name = if folder.is_empty() { file.clone() } else { format!("{folder}/{file}") };
        if file.starts_with('.') || ["target", "node_modules", "released"].contains(&&*file) {
            continue;
        }
        if entry.path().is_dir() {
            names.extend(below(&name));
        } else if name.ends_with(".md") {
            names.push(name);
        }
    }
    names.sort();
    names
}
