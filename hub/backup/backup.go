// Package backup creates, verifies and restores backups of a hub.
//
// A backup is a header followed by a snapshot of the hub's state, optionally encrypted with age.
// Write produces one; Check and VerifyFile read one. A Runner takes backups of a
// running node, using a Scheduler to keep them at a Destination (a directory or an S3 bucket).
//
// Two functions work on a stopped node's directory: Restore fills it from a backup, and Recover
// turns the last node of a cluster that has lost its quorum into a new cluster.
//
// The messages are defined in proto/entente/storage/v1/storage.proto.
//
// Within hub, it may import replica/..., state/... and store.
package backup

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"filippo.io/age"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/command"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
)

// Format is the format version of a backup. The snapshot inside has its own.
const Format = 4

// releasedFormats differ only in their snapshots.
var releasedFormats = []byte{2, Format}

const (
	magic          = "entente hub backup\n"
	maxHeaderBytes = 64 << 10
)

// Header describes a backup. It is never encrypted.
type Header struct {
	Hub   command.HubID
	Epoch crdt.Epoch
	// Index is the last log entry in the state. Term is at least that entry's term.
	Index, Term uint64
	Node        string // the node that made the backup
	Software    string
	Created     time.Time // by that node's clock, in whole milliseconds
	Voters      []string  // at that time; informational
	Encrypted   bool      // set by Write
}

// Write writes a backup to w. body must write a snapshot in the format of hub/store. If there are
// recipients, the snapshot is encrypted to them.
func Write(w io.Writer, h Header, recipients []age.Recipient, body func(io.Writer) error) error {
	h.Encrypted = len(recipients) > 0
	head, err := h.encode()
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if _, err := w.Write(head); err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if !h.Encrypted {
		return writeBody(w, head, body)
	}
	encrypted, err := age.Encrypt(w, recipients...)
	if err == nil {
		err = writeBody(encrypted, head, body)
	}
	if err == nil {
		err = encrypted.Close()
	}
	if err != nil {
		return fmt.Errorf("backup: encrypt: %w", err)
	}
	return nil
}

// writeBody prefixes the body with the header's hash, so that an encrypted body cannot be combined
// with another header.
func writeBody(w io.Writer, head []byte, body func(io.Writer) error) error {
	sum := sha256.Sum256(head)
	if _, err := w.Write(sum[:]); err != nil {
		return err
	}
	return body(w)
}

func (h *Header) encode() ([]byte, error) {
	body, err := proto.Marshal(&storagev1.BackupHeader{
		Hub: h.Hub[:], Epoch: uint64(h.Epoch), Index: h.Index, Term: h.Term, Node: h.Node, Software: h.Software,
		CreatedMs: h.Created.UnixMilli(), Voters: h.Voters, Encrypted: h.Encrypted,
	})
	if err != nil {
		return nil, err
	}
	b := binary.BigEndian.AppendUint32(append([]byte(magic), Format), uint32(len(body)))
	b = append(b, body...)
	return binary.BigEndian.AppendUint32(b, command.Checksum(b)), nil
}

// readHeader returns the header and its raw bytes.
func readHeader(r io.Reader) (h Header, head []byte, err error) {
	head = make([]byte, len(magic)+5)
	if err := readFull(r, head); err != nil {
		return h, nil, err
	}
	if string(head[:len(magic)]) != magic {
		return h, nil, errorf(CodeNotBackup, "the file is not a hub backup")
	}
	switch format := head[len(magic)]; {
	case format > Format:
		return h, nil, errorf(CodeNewer, "backup format %d, but this version supports %d", format, Format)
	case format == 0:
		return h, nil, errorf(CodeDamaged, "invalid backup format 0")
	case !slices.Contains(releasedFormats, format):
		return h, nil, errorf(CodeOlder, "%w: backup format %d, from which there is no upgrade", crdt.ErrOlder, format)
	}
	size := binary.BigEndian.Uint32(head[len(magic)+1:])
	if size > maxHeaderBytes {
		return h, nil, errorf(CodeDamaged, "invalid header size %d", size)
	}
	rest := make([]byte, size+4)
	if err := readFull(r, rest); err != nil {
		return h, nil, err
	}
	body := rest[:size]
	if command.Checksum(head, body) != binary.BigEndian.Uint32(rest[size:]) {
		return h, nil, errorf(CodeDamaged, "the header does not match its checksum")
	}
	var m storagev1.BackupHeader
	if err := proto.Unmarshal(body, &m); err != nil {
		return h, nil, newError(CodeDamaged, err)
	}
	if len(m.Hub) != len(h.Hub) {
		return h, nil, errorf(CodeDamaged, "the hub id has %d bytes", len(m.Hub))
	}
	return Header{
		Hub: command.HubID(m.Hub), Epoch: crdt.Epoch(m.Epoch), Index: m.Index, Term: m.Term, Node: m.Node, Software: m.Software,
		Created: time.UnixMilli(m.CreatedMs).UTC(), Voters: m.Voters, Encrypted: m.Encrypted,
	}, append(head, rest...), nil
}

// readFull is io.ReadFull, but reports a short read as CodeDamaged.
func readFull(r io.Reader, b []byte) error {
	_, err := io.ReadFull(r, b)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errorf(CodeDamaged, "the file is truncated")
	}
	return err
}
