// Run `go mod tidy` once to download the library and to write go.sum.
module splitbrain/examples/raft

go 1.21

require github.com/hashicorp/raft v1.1.2
