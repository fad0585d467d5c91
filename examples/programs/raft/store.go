package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
)

// A store holds Raft's log, term and vote. It implements raft.LogStore and raft.StableStore.
//
// The library's in-memory store answers all reads. Each change is first appended to a file, as one line:
// a checksum, a space and a record in JSON.
type store struct {
	*raft.InmemStore
	mu       sync.Mutex
	file     *os.File
	voteTerm uint64 // See SetUint64.
}

// A record is one change. After a crash, it is either complete or absent.
type record struct {
	Append  []*raft.Log       `json:"append,omitempty"`
	Delete  *[2]uint64        `json:"delete,omitempty"` // The first and the last index.
	Numbers map[string]uint64 `json:"numbers,omitempty"`
	Strings map[string]string `json:"strings,omitempty"`
}

// openStore opens or creates the file and applies its records to memory.
func openStore(path string, memory *raft.InmemStore) (*store, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	s := &store{InmemStore: memory, file: file}
	intact := 0
	for {
		line, _, complete := bytes.Cut(data[intact:], []byte("\n"))
		sum, text, _ := bytes.Cut(line, []byte(" "))
		if !complete || string(sum) != checksum(text) {
			break
		}
		var r record
		if err := json.Unmarshal(text, &r); err != nil {
			return nil, err
		}
		s.apply(r)
		intact += len(line) + 1
	}

	// A crash can damage the record that was being written. The node never acknowledged it, so it is safe to cut.
	if intact < len(data) {
		log.Printf("cutting %d damaged bytes from the end of %s", len(data)-intact, path)
		if err := file.Truncate(int64(intact)); err != nil {
			return nil, err
		}
	}
	// The previous process may have stopped before its last fsync, so every start syncs the content and the name.
	if err := file.Sync(); err != nil {
		return nil, err
	}
	return s, syncDirectory(filepath.Dir(path))
}

// syncDirectory makes the names in a directory durable. The fsync of a file covers only its content.
func syncDirectory(path string) error {
	directory, err := os.Open(path)
	if err != nil {
		return err
	}
	defer directory.Close()
	return directory.Sync()
}

func checksum(text []byte) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text))
}

// write makes a change durable and then applies it.
func (s *store) write(r record) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	text := encode(r)
	_, err := fmt.Fprintf(s.file, "%s %s\n", checksum(text), text)
	if err == nil && !*noSync {
		err = s.file.Sync()
	}
	if err != nil {
		// The file may now end in a damaged record, which would hide all later ones. The next start cuts it.
		log.Fatalf("cannot write the log: %v", err)
	}
	s.apply(r)
	return nil
}

// apply changes the in-memory store, whose write methods always succeed.
func (s *store) apply(r record) {
	s.InmemStore.StoreLogs(r.Append)
	if r.Delete != nil {
		s.InmemStore.DeleteRange(r.Delete[0], r.Delete[1])
	}
	for key, number := range r.Numbers {
		s.InmemStore.SetUint64([]byte(key), number)
	}
	for key, text := range r.Strings {
		s.InmemStore.Set([]byte(key), []byte(text))
	}
}

func (s *store) StoreLog(entry *raft.Log) error {
	return s.StoreLogs([]*raft.Log{entry})
}

func (s *store) StoreLogs(entries []*raft.Log) error {
	return s.write(record{Append: entries})
}

func (s *store) DeleteRange(first, last uint64) error {
	return s.write(record{Delete: &[2]uint64{first, last}})
}

// SetUint64 saves the current term or the term of a vote.
//
// The library saves a vote in two calls: first its term, then its candidate. A crash between them would turn the
// previous vote into a vote in the new term. So the term waits here, and Set writes both in one record.
func (s *store) SetUint64(key []byte, number uint64) error {
	if string(key) == "LastVoteTerm" {
		s.voteTerm = number
		return nil
	}
	return s.write(record{Numbers: map[string]uint64{string(key): number}})
}

// Set saves the candidate of a vote, which is the library's only use of it.
func (s *store) Set(key, candidate []byte) error {
	return s.write(record{
		Numbers: map[string]uint64{"LastVoteTerm": s.voteTerm},
		Strings: map[string]string{string(key): string(candidate)},
	})
}
