//! The latency by kind, and the measures of small runs and of benchmarks. A protocol's own measure with one of these
//! names replaces it.

measures! {
    "read-latency" Time true "`latency` of the operations that change nothing";
    "write-latency" Time true "`latency` of the operations that may change something";
    "request-messages" Count true "in a small run: messages between nodes that one scripted request caused";
    "request-syncs" Count true "in a small run: fsyncs that one scripted request caused";
    "request-delays" Count true "in a small run: message delays from a scripted request to its response";
    "election-messages" Count true "in a small run: messages of one election after the start-up";
    "election-syncs" Count true "in a small run: fsyncs of one election after the start-up";
    "election-delays" Count true "in a small run: message delays of one election after the start-up";
    "response-time" Time true
        "after the warm-up: time from when a request was due to its response, also if its client was blocked";
    "read-response-time" Time true "`response-time` of the operations that change nothing";
    "write-response-time" Time true "`response-time` of the operations that may change something";
    "goodput" Ratio false "successful operations per second, from the warm-up to the end of `duration`";
    "success-rate" Ratio false "after the warm-up: share of the due requests that succeed within `clients.patience`";
    "abort-rate" Ratio false "after the warm-up: share of the due requests that a conflict or a fault aborts";
    "refusal-rate" Ratio false "after the warm-up: share of the due requests that the application refuses";
    "client-outage" Time true "the longest time in a run in which one client got no service, or none for its writes";
}
