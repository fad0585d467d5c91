package main

import "encoding/json"

// A message is one line of Maelstrom's protocol.
type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

// A body has the fields of all message types. Each type uses a few of them.
type body struct {
	Type      string `json:"type"`
	MsgID     *int64 `json:"msg_id,omitempty"`
	InReplyTo *int64 `json:"in_reply_to,omitempty"`

	// init
	NodeID  string   `json:"node_id,omitempty"`
	NodeIDs []string `json:"node_ids,omitempty"`

	// read, write and cas (compare and set)
	Key   json.RawMessage `json:"key,omitempty"`
	Value json.RawMessage `json:"value,omitempty"`
	From  json.RawMessage `json:"from,omitempty"`
	To    json.RawMessage `json:"to,omitempty"`

	// error
	Code int    `json:"code,omitempty"`
	Text string `json:"text,omitempty"`

	// append_entries, request_vote and their replies
	Raft json.RawMessage `json:"raft,omitempty"`
}

// Maelstrom's error codes. After codeCrash, the request may still take effect. The others mean that it has no effect.
const (
	codeNotSupported       = 10
	codeUnavailable        = 11
	codeCrash              = 13
	codeKeyDoesNotExist    = 20
	codePreconditionFailed = 22
)

func failure(code int, text string) body {
	return body{Type: "error", Code: code, Text: text}
}

// encode returns a value as JSON, on one line.
func encode(value any) []byte {
	data, err := json.Marshal(value)
	if err != nil {
		panic(err) // All types of this program can be encoded.
	}
	return data
}
