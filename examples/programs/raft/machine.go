package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log"
	"sync"

	"github.com/hashicorp/raft"
)

// A machine is the replicated state machine: a map whose keys and values are JSON text. It implements raft.FSM.
// After a restart, it starts empty, and the library applies the committed log again.
type machine struct {
	mu     sync.Mutex
	values map[string]json.RawMessage
}

func newMachine() *machine {
	return &machine{values: map[string]json.RawMessage{}}
}

// Apply executes a committed log entry and returns the reply for the client.
func (m *machine) Apply(entry *raft.Log) any {
	var request body
	if err := json.Unmarshal(entry.Data, &request); err != nil {
		log.Fatalf("cannot read log entry %d: %v", entry.Index, err)
	}
	return m.execute(request)
}

func (m *machine) execute(request body) body {
	m.mu.Lock()
	defer m.mu.Unlock()
	key := string(request.Key)
	value, exists := m.values[key]
	switch {
	case request.Type == "write":
		m.values[key] = request.Value
		return body{Type: "write_ok"}
	case !exists:
		return failure(codeKeyDoesNotExist, "the key does not exist")
	case request.Type == "read":
		return body{Type: "read_ok", Value: value}
	case !bytes.Equal(value, request.From):
		return failure(codePreconditionFailed, "the value is "+string(value))
	default:
		m.values[key] = request.To
		return body{Type: "cas_ok"}
	}
}

// The configuration turns snapshots off, so the library never calls these methods.

func (m *machine) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.ErrUnsupported }
func (m *machine) Restore(io.ReadCloser) error         { return errors.ErrUnsupported }
