//! Which manifest a name leads to.

use serde_json::{Value, json};

use crate::fixtures::*;

/// Adds an image whose manifest lists the layers in reverse order.
fn manifest(oci: &mut Oci, layers: &[Vec<u8>]) -> Value {
    let blobs = Vec::from_iter(layers.iter().rev().map(|it| oci.blob(it)));
    let manifest = json!({"config": oci.blob(config(layers, "amd64")), "layers": blobs});
    oci.blob(manifest.to_string())
}

fn tar(oci: &Oci, mut item: Value, name: &str) -> Vec<u8> {
    item["annotations"]["io.containerd.image.name"] = name.into();
    [oci.tar(), file("index.json", json!({"manifests": [item]}).to_string())].concat()
}

#[test]
fn the_lowest_variant_of_amd64_wins() {
    for (variants, expected) in [(["v4", ""], "a="), (["v1", "v2"], "a=v1"), (["v3", "v2"], "a=v2")]
    {
        let mut oci = Oci::default();
        let list = variants.map(|variant| {
            let mut item = manifest(&mut oci, &[layer(&format!("a={variant}"))]);
            item["platform"] = json!({"architecture": "amd64", "variant": variant});
            item
        });
        let index = oci.blob(json!({"manifests": list}).to_string());
        assert_eq!(listing(&Folder::new().image(&tar(&oci, index, "app")).unwrap()), expected);
    }
}

#[test]
fn the_configuration_decides_the_order_of_layers() {
    let mut oci = Oci::default();
    let item = manifest(&mut oci, &[layer("a=1 b=1"), layer("a=2")]);
    assert_eq!(listing(&Folder::new().image(&tar(&oci, item, "app")).unwrap()), "a=2 b=1");
}

#[test]
fn a_pinned_image_is_found_by_its_tag_unless_the_digest_differs() {
    let (folder, mut oci, pin) = (Folder::new(), Oci::default(), digest(b"pin"));
    let local = manifest(&mut oci, &[]);
    let mut pulled = oci.blob(json!({"manifests": [local]}).to_string());
    pulled["annotations"]["containerd.io/distribution.source.example.test"] = "app".into();
    let own = |item: &Value| format!("app:1@{}", item["digest"].as_str().unwrap());
    for (item, saved, wanted, is_found) in [
        (&local, "app:1", format!("app:1@{pin}"), true),
        (&local, &format!("app:sha256-{}", &pin[7..19]), format!("library/app@{pin}"), true),
        (&local, &format!("app@{pin}"), format!("app@{pin}"), true),
        (&local, &own(&pulled), format!("app:1@{pin}"), false),
        (&pulled, "app:1", format!("app:1@{pin}"), false),
        (&pulled, "app:1", own(&pulled), true),
        (&pulled, "app:1", own(&local), true),
    ] {
        folder.write("app.tar", tar(&oci, item.clone(), saved));
        let archive = folder.open("app.tar").unwrap();
        let found = archive.image(&wanted, &|_, _, _| {}).unwrap();
        assert_eq!(found.is_some(), is_found, "{wanted} in {saved}");
        assert_eq!(
            archive.other_digest(&wanted).as_deref(),
            pulled["digest"].as_str().filter(|_| !is_found)
        );
    }
}

#[test]
fn only_a_pinned_reference_needs_a_tag() {
    for (reference, tag) in [
        ("localhost/app:1@sha256:0123456789abcdef", Some("localhost/app:1")),
        ("host:5000/app@sha256:0123456789abcdef", Some("host:5000/app:sha256-0123456789ab")),
        ("app@sha256:0123456789aé", None),
        ("app:1", None),
    ] {
        assert_eq!(containers::image::tag_for(reference).as_deref(), tag);
    }
}
