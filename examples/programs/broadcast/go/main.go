// Broadcast is the node of fixed.py in Go: it repeats each new value until its neighbours acknowledge it.
package main

import (
	"encoding/json"
	"log"
	"os"
	"sync"
	"time"
)

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

type body struct {
	Type      string              `json:"type"`
	ID        int                 `json:"msg_id,omitempty"`
	InReplyTo int                 `json:"in_reply_to,omitempty"`
	Topology  map[string][]string `json:"topology,omitempty"`
	Message   int                 `json:"message"`
	Messages  []int               `json:"messages"`
}

type node struct {
	mu         sync.Mutex
	id         string
	neighbours []string
	values     []int
	known      map[int]bool
	lastID     int
	open       map[int]bool // The ids of the messages that have no acknowledgement yet.
}

func main() {
	n := node{known: map[int]bool{}, open: map[int]bool{}}
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var m message
		if err := input.Decode(&m); err != nil {
			log.Fatalf("cannot read a message: %v", err)
		}
		n.handle(m)
	}
}

func (n *node) handle(m message) {
	n.mu.Lock()
	defer n.mu.Unlock()
	reply := body{Type: m.Body.Type + "_ok", InReplyTo: m.Body.ID}
	switch m.Body.Type {
	case "init":
		n.id = m.Dest
	case "topology":
		n.neighbours = m.Body.Topology[n.id]
	case "broadcast":
		n.add(m.Body.Message, m.Src)
	case "broadcast_ok":
		delete(n.open, m.Body.InReplyTo)
		return
	case "read":
		reply.Messages = n.values
	}
	n.send(m.Src, reply)
}

func (n *node) add(value int, sender string) {
	if n.known[value] {
		return
	}
	n.known[value] = true
	n.values = append(n.values, value)
	for _, neighbour := range n.neighbours {
		if neighbour != sender {
			n.lastID++
			n.open[n.lastID] = true
			n.repeat(neighbour, body{Type: "broadcast", ID: n.lastID, Message: value})
		}
	}
}

// repeat sends a message once a second until it is acknowledged.
func (n *node) repeat(dest string, b body) {
	if !n.open[b.ID] {
		return
	}
	n.send(dest, b)
	time.AfterFunc(time.Second, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.repeat(dest, b)
	})
}

func (n *node) send(dest string, b body) {
	if err := json.NewEncoder(os.Stdout).Encode(message{n.id, dest, b}); err != nil {
		log.Fatalf("cannot write a message: %v", err)
	}
}
