//! The measures of updates that spread from node to node.

measures! {}
