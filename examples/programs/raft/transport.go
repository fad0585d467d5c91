package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A transport sends messages on standard output and matches replies with requests. It implements raft.Transport.
type transport struct {
	id       string
	incoming chan raft.RPC

	mu      sync.Mutex
	lastID  int64
	waiting map[int64]chan body
}

func newTransport(id string) *transport {
	return &transport{
		id:       id,
		incoming: make(chan raft.RPC),
		// Message IDs start at a random number, so that a reply from before a restart matches no new request.
		lastID:  rand.Int63n(1 << 48),
		waiting: map[int64]chan body{},
	}
}

func (t *transport) send(dest string, b body) {
	if _, err := os.Stdout.Write(append(encode(message{t.id, dest, b}), '\n')); err != nil {
		log.Fatalf("cannot send a message: %v", err)
	}
}

func (t *transport) reply(request message, b body) {
	b.InReplyTo = request.Body.MsgID
	t.send(request.Src, b)
}

// call sends a request once and waits for the reply.
func (t *transport) call(dest string, request body, timeout time.Duration) (body, error) {
	replies := make(chan body, 1)
	t.mu.Lock()
	t.lastID++
	id := t.lastID
	t.waiting[id] = replies
	t.mu.Unlock()

	request.MsgID = &id
	t.send(dest, request)
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case reply := <-replies:
		return reply, nil
	case <-timer.C:
		t.stopWaiting(id)
		return body{}, fmt.Errorf("%s did not reply within %v", dest, timeout)
	}
}

// deliver passes a reply to the call that waits for it. It drops late and repeated replies.
func (t *transport) deliver(reply body) {
	if replies := t.stopWaiting(*reply.InReplyTo); replies != nil {
		replies <- reply
	}
}

func (t *transport) stopWaiting(id int64) chan body {
	t.mu.Lock()
	defer t.mu.Unlock()
	replies := t.waiting[id]
	delete(t.waiting, id)
	return replies
}

// callRaft sends a request of the library to another node.
func (t *transport) callRaft(dest raft.ServerAddress, kind string, request, response any) error {
	reply, err := t.call(string(dest), body{Type: kind, Raft: encode(request)}, raftTimeout)
	if err != nil {
		return err
	}
	if reply.Type == "error" {
		return errors.New(reply.Text)
	}
	return json.Unmarshal(reply.Raft, response)
}

// serve decodes another node's request into command, passes it to the library and returns the reply.
func (t *transport) serve(request body, command any) body {
	if err := json.Unmarshal(request.Raft, command); err != nil {
		return failure(codeCrash, err.Error())
	}
	results := make(chan raft.RPCResponse, 1)
	t.incoming <- raft.RPC{Command: command, RespChan: results}
	result := <-results
	if result.Error != nil {
		return failure(codeCrash, result.Error.Error())
	}
	return body{Type: request.Type + "_ok", Raft: encode(result.Response)}
}

func (t *transport) AppendEntries(
	_ raft.ServerID, dest raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse,
) error {
	return t.callRaft(dest, "append_entries", request, response)
}

func (t *transport) RequestVote(
	_ raft.ServerID, dest raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse,
) error {
	return t.callRaft(dest, "request_vote", request, response)
}

func (t *transport) Consumer() <-chan raft.RPC                               { return t.incoming }
func (t *transport) LocalAddr() raft.ServerAddress                           { return raft.ServerAddress(t.id) }
func (t *transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (t *transport) DecodePeer(data []byte) raft.ServerAddress               { return raft.ServerAddress(data) }

// The remaining methods serve optional features: fast heartbeats, pipelines, snapshots and leadership transfer.

func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}

func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *transport) InstallSnapshot(
	raft.ServerID, raft.ServerAddress, *raft.InstallSnapshotRequest, *raft.InstallSnapshotResponse, io.Reader,
) error {
	return errors.ErrUnsupported
}

func (t *transport) TimeoutNow(
	raft.ServerID, raft.ServerAddress, *raft.TimeoutNowRequest, *raft.TimeoutNowResponse,
) error {
	return errors.ErrUnsupported
}
