//! A misspelt field is an error, and a field of the user's own is not.

use crate::{judged, judged_with};
use results::outcome::Verdict::Holds;

/// A right history in JSON lines. Its second line has these further fields.
fn json_lines(fields: &str) -> String {
    let read = r#"{"client":0,"op":"read","value":null,"start":1,"end":2}"#;
    format!("{read}\n{{\"client\":1,\"op\":\"write\",\"value\":1,\"start\":3,{fields}}}\n")
}

fn edn(fields: &str) -> String {
    format!("{{:type :invoke :process 0 :f :read}}\n{{:type :ok :process 0 :f :read {fields}}}\n")
}

#[test]
fn a_near_miss_of_a_missing_field_is_an_error() {
    for (text, advice) in [
        (json_lines(r#""end":4,"staus":"fail""#), "write `status`"),
        (json_lines(r#""end":4,"Status":"fail""#), "write `status`"),
        (json_lines(r#""end":4,"status":null,"sattus":"failed""#), "write `status`"),
        (json_lines(r#""end":4,"outcome":"timeout""#), "write `status`"),
        (json_lines(r#""end":4,"ok":false"#), "write `status`"),
        (json_lines(r#""edn":4"#), "write `end`"),
        (json_lines(r#""endTime":4"#), "write `end`"),
        (json_lines(r#""KEY":[1,2]"#), "write `key`"),
        (json_lines(r#""final?":true"#), "write `final`"),
        (json_lines(r#""final":"yes""#), "true or false"),
        (json_lines(r#""end":4,"error":"timeout""#), "`status` is missing"),
        (
            json_lines(r#""end":4"#)
                .replace(r#"1,"op"#, r#"1,"Op"#)
                .replace(r#"start":3"#, r#"Start":3"#),
            "write `op`",
        ),
        (edn(":vaule 1"), "write `value`"),
        (edn(":Key 1"), "write `key`"),
        (edn(":finall? true"), "write `final?`"),
        (edn(":final? 1"), "true or false"),
        (edn(":eror :mismatch"), "write `error`"),
    ] {
        let error = judged_with(&text, |_| {}).expect_err(&text);
        assert!(error.line == 2 && error.message.contains(advice), "{text}: {error}");
    }
}

#[test]
fn other_fields_are_allowed() {
    for text in [
        json_lines(r#""env":"test","node":"n1","ip":"10.0.0.1","scheme":"https","error":null"#),
        json_lines(r#""end":4,"stats":{"retries":1},"keys":[1],"result":"OK","error":"""#),
        json_lines(r#""end":4,"status":"ok","staus":"fail","values":[1]"#),
        json_lines("\"end\":4}\n{\"client\":1,\"message\":\"connected\",\"stats\":5"),
        edn(":node \"n1\" :keys #{1} :errors [] :debug {:vaule 1}"),
        edn("}\n{:type :info :process :nemesis :f :kill :values [1]"),
    ] {
        assert_eq!(judged(&text).verdict, Holds, "{text}");
    }
}
