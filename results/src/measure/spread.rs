//! The measures of updates that spread from node to node.

measures! {
    "spread-time" Time true "time from an update to its arrival at the last node that receives it";
    "spread-delay" Time false "mean time from an update to its arrival at another node";
    "spread-rounds" Ratio false "rounds from an update to its arrival at the last node that receives it, as a mean";
    "residue" Ratio false "share of the nodes that an update never reaches";
    "missed-updates" Count false "pairs of an update and a node that it never reaches";
    "traffic" Ratio false "messages that carry updates, per node and update";
    "resurrections" Count false "times that a deleted value came back to a node";
    "repeated-updates" Count false "updates that were applied again because their request arrived again";
}
