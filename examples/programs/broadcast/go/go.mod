module splitbrain/examples/broadcast

go 1.21
