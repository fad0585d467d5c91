// Raft is a node for the workload lin-kv: a linearizable key-value store on HashiCorp's Raft library.
// It tolerates partitions, pauses and crashes.
//
// Each node keeps its log in the working directory, in a file such as raft-n0.log.
// The flags -no-sync and -local-reads each plant a bug.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"io"
	"log"
	"math"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

var (
	noSync     = flag.Bool("no-sync", false, "plant a bug: acknowledge log entries and votes without fsync")
	localReads = flag.Bool("local-reads", false, "plant a bug: answer reads from this node's copy, without the log")
)

const (
	electionTimeout = 400 * time.Millisecond
	raftTimeout     = 300 * time.Millisecond // The wait for the reply to a Raft message.
	requestTimeout  = 800 * time.Millisecond // The wait for the leader. Clients wait 1 s.
)

type server struct {
	nodes     []string
	transport *transport
	machine   *machine
	raft      *raft.Raft
}

func main() {
	flag.Parse()
	var s *server
	for input := json.NewDecoder(os.Stdin); ; {
		var m message
		if err := input.Decode(&m); err == io.EOF {
			return
		} else if err != nil {
			log.Fatalf("cannot read a message: %v", err)
		}
		switch {
		case m.Body.Type == "init":
			if s == nil {
				var err error
				if s, err = start(m.Body.NodeID, m.Body.NodeIDs); err != nil {
					log.Fatalf("cannot start: %v", err)
				}
			}
			s.transport.reply(m, body{Type: "init_ok"})
		case s == nil:
			// After a restart, messages from other nodes can arrive before init. Raft sends them again.
		case m.Body.InReplyTo != nil:
			s.transport.deliver(m.Body)
		default:
			go func() { s.transport.reply(m, s.handle(m)) }()
		}
	}
}

// start recovers the node's state from disk and joins the cluster.
func start(id string, nodes []string) (*server, error) {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(id)
	config.LogLevel = "INFO"
	config.HeartbeatTimeout = electionTimeout
	config.ElectionTimeout = electionTimeout
	config.LeaderLeaseTimeout = electionTimeout
	config.CommitTimeout = 100 * time.Millisecond
	config.SnapshotThreshold = math.MaxUint64 // This example keeps the whole log.
	snapshots := raft.NewDiscardSnapshotStore()

	s := &server{nodes: nodes, transport: newTransport(id), machine: newMachine()}
	var cluster raft.Configuration
	for _, node := range nodes {
		cluster.Servers = append(cluster.Servers, raft.Server{ID: raft.ServerID(node), Address: raft.ServerAddress(node)})
	}

	// BootstrapCluster writes twice, and a crash between the writes would leave a node without its cluster.
	// The result is always the same, so every start repeats it in memory and then applies the file.
	memory := raft.NewInmemStore()
	if err := raft.BootstrapCluster(config, memory, memory, snapshots, s.transport, cluster); err != nil {
		return nil, err
	}
	disk, err := openStore("raft-"+id+".log", memory)
	if err != nil {
		return nil, err
	}
	s.raft, err = raft.NewRaft(config, s.machine, disk, disk, snapshots, s.transport)
	return s, err
}

// handle returns the reply to a request from a client or from another node.
func (s *server) handle(m message) body {
	switch m.Body.Type {
	case "append_entries":
		return s.transport.serve(m.Body, &raft.AppendEntriesRequest{})
	case "request_vote":
		return s.transport.serve(m.Body, &raft.RequestVoteRequest{})
	case "read", "write", "cas":
		return s.execute(m)
	}
	return failure(codeNotSupported, "not supported")
}

// execute runs a client's request through the log. Reads also take this path: it proves that the leader still leads.
func (s *server) execute(m message) body {
	if *localReads && m.Body.Type == "read" {
		return s.machine.execute(m.Body)
	}
	if s.raft.State() != raft.Leader {
		return s.forward(m)
	}
	future := s.raft.Apply(encode(m.Body), requestTimeout)
	switch err := future.Error(); {
	case err == nil:
		return future.Response().(body)
	case errors.Is(err, raft.ErrNotLeader):
		return failure(codeUnavailable, err.Error())
	default: // The entry may be in the log, and the next leader may commit it.
		return failure(codeCrash, err.Error())
	}
}

// forward passes a client's request to the leader. A request is forwarded at most once, so it cannot loop.
func (s *server) forward(m message) body {
	leader := s.raft.Leader()
	if leader == "" || leader == s.transport.LocalAddr() || slices.Contains(s.nodes, m.Src) {
		return failure(codeUnavailable, "no leader is available")
	}
	reply, err := s.transport.call(string(leader), m.Body, requestTimeout)
	if err != nil {
		return failure(codeCrash, err.Error())
	}
	return reply
}
