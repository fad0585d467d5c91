//! The public paths that commit 317a4b36 added. Its other new items are hidden, and so can change.

exists!(checkers::model::kv::Reads: Nearest);
