//! The key `like` at the top of a file. It is short for the same key in the sections of the protocols.

use super::problem::{Diagnostics, Draft, clip};
use super::value::{Value, read as value, suggestion};
use harness::DynProtocol;

/// Reads the key, and returns for each protocol the value that names its product.
pub(super) fn read<'t>(
    written: Option<&Value<'t>>,
    protocols: &[&dyn DynProtocol],
    found: &mut Diagnostics,
) -> Vec<Option<Value<'t>>> {
    let mut chosen: Vec<Option<Value<'t>>> = vec![None; protocols.len()];
    let Some(written) = written else { return chosen };
    if protocols.is_empty() {
        return chosen;
    }

    // The key has one name or a list. Give each name to all protocols that model this product.
    let names: &[Value<'t>] = match written.get_ref().as_array() {
        Some(list) => list,
        None => std::slice::from_ref(written),
    };
    for product_name in names {
        let Some(name) = value::<String>(product_name.clone(), found) else { continue };
        let mut is_known = false;
        for (protocol, chosen) in protocols.iter().zip(&mut chosen) {
            if !protocol
                .format()
                .products()
                .iter()
                .any(|product| product.name.eq_ignore_ascii_case(&name))
            {
                continue;
            }

            is_known = true;
            let earlier = chosen.replace(product_name.clone());
            if let Some(earlier) = earlier {
                let wrong = format!("`{}` can imitate only one product at a time", protocol.name());
                let wrong =
                    Draft::at(product_name.span(), wrong).also(Some(earlier.span()), "the other");
                found.say(wrong.help("remove one of them, or compare them with [variants]"));
            }
        }

        if !is_known {
            found.say(unknown(product_name, &name, protocols));
        }
    }
    chosen
}

fn unknown(written: &Value<'_>, name: &str, protocols: &[&dyn DynProtocol]) -> Draft {
    let mut known: Vec<&str> = protocols
        .iter()
        .flat_map(|protocol| protocol.format().products())
        .map(|product| product.name)
        .collect();
    known.dedup();
    let wrong = format!("no protocol of this scenario is a model of `{}`", clip(name, 60));
    let help = match known.is_empty() {
        true => {
            "remove `like`; `splitbrain list products` shows which protocols have it".to_owned()
        }
        false => suggestion(name, &known),
    };
    Draft::at(written.span(), wrong).help(help)
}
