package transport

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/state/command"
)

// An audit query asks a node for the digest of its state at a log index, so that the leader can
// compare the replicas. The query is auditByte, auditVersion and the index. The response is
// auditVersion, 1 if the node has a digest for that index, and the digest.
const (
	auditByte          = 0xAD // not a Raft message kind
	auditVersion       = 1
	auditResponseBytes = 1 + 1 + len(command.AuditDigest{})
)

// QueryAudit returns the digest that node recorded for the audit at a log index.
func (t *Transport) QueryAudit(node string, index uint64, timeout time.Duration) (digest command.AuditDigest, err error) {
	conn, err := t.stream.Dial(raft.ServerAddress(node), timeout)
	if err != nil {
		return digest, err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return digest, err
	}
	if _, err := conn.Write(binary.BigEndian.AppendUint64([]byte{auditByte, auditVersion}, index)); err != nil {
		return digest, err
	}
	var response [auditResponseBytes]byte
	if _, err := io.ReadFull(conn, response[:]); err != nil {
		return digest, err
	}
	if response[0] != auditVersion || response[1] != 1 {
		return digest, fmt.Errorf("node %s has no digest for the audit at entry %d", node, index)
	}
	return command.AuditDigest(response[2:]), nil
}

// serveAudit responds to an audit query whose first byte has been read.
func (s *streamLayer) serveAudit(conn net.Conn) {
	var query [1 + 8]byte
	if _, err := io.ReadFull(conn, query[:]); err != nil || query[0] != auditVersion {
		return
	}
	response := [auditResponseBytes]byte{auditVersion}
	if digest, ok := s.cfg.AuditDigest(binary.BigEndian.Uint64(query[1:])); ok {
		response[1] = 1
		copy(response[2:], digest[:])
	}
	_, _ = conn.Write(response[:]) // the caller detects a short response
}
