package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

const (
	// maxBuffered limits the changes that a stream holds in memory.
	maxBuffered = 20 * sqlkit.BatchSize
	// streamTimeout is how long either end of a stream waits for the other.
	streamTimeout     = time.Minute
	heartbeatInterval = 5 * time.Second
)

// errStreamIdle ends a stream whose buffer stayed full, as when syncing is paused.
var errStreamIdle = errors.New("the replication stream was closed because it was not read")

// stream reads a replication slot in the background and buffers the changes of
// one table. See https://www.postgresql.org/docs/17/protocol-replication.html.
type stream struct {
	conn     net.Conn
	frontend *pgproto3.Frontend
	notify   func()        // called when the buffer has a whole transaction or a whole page
	progress chan struct{} // signaled when the buffer grows or end advances
	drained  chan struct{} // signaled when the buffer shrinks
	ended    context.Context
	stop     context.CancelCauseFunc

	mu          sync.Mutex
	start       position // the buffer holds all changes after start, up to end
	end         position
	changes     []change
	acked       pglogrepl.LSN
	unannounced int // changes since notify was last called
}

// openStream starts to read the table's slot at from. confirmed is the slot's position.
func (t *logicalTable) openStream(ctx context.Context, l *layout, from position, confirmed pglogrepl.LSN) (*stream, error) {
	ctx, cancel := context.WithTimeout(ctx, t.conn.env.Timeout)
	defer cancel()
	config := t.conn.config.Copy()
	config.Password = t.conn.env.Auth.Secret.Reveal()
	config.RuntimeParams["replication"] = "database"
	pg, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	hijacked, err := t.startReplication(ctx, pg, l, from.LSN)
	if err != nil {
		_ = pg.Close(ctx)
		return nil, err
	}

	s := &stream{
		conn: hijacked.Conn, frontend: hijacked.Frontend, notify: func() { signal(t.signal) },
		progress: make(chan struct{}, 1), drained: make(chan struct{}, 1), start: from, end: from, acked: confirmed,
	}
	s.ended, s.stop = context.WithCancelCause(t.conn.closed)
	d := &decoder{
		layout: l, position: position{LSN: from.LSN}, redefined: t.Layouts.Invalidate, keyIndexes: map[uint32][]int{},
		skipOrigin: func(name string) bool { return name == t.scope.Slot || t.conn.options.SkipOrigins == SkipAll },
	}
	if !t.conn.spawn(func(context.Context) { s.run(d) }) {
		_ = s.conn.Close()
		return nil, net.ErrClosed
	}
	return s, nil
}

// startReplication takes the socket from the driver once the stream has started,
// because the driver cannot send acknowledgments while it waits for a message.
func (t *logicalTable) startReplication(ctx context.Context, pg *pgconn.PgConn, l *layout, from pglogrepl.LSN) (*pgconn.HijackedConn, error) {
	if err := pg.Exec(ctx, sessionSettings+fmt.Sprintf("SET wal_sender_timeout = %d", streamTimeout.Milliseconds())).Close(); err != nil {
		return nil, err
	}
	publication := strings.ReplaceAll(quoteIdent(t.conn.options.Publication), "'", "''")
	args := []string{"proto_version '1'", "publication_names '" + publication + "'"}
	// With origin 'none' the server drops the changes of every origin, not just ours.
	if t.conn.options.SkipOrigins == SkipAll && l.serverVersion >= 160000 {
		args = append(args, "origin 'none'")
	}
	options := pglogrepl.StartReplicationOptions{Mode: pglogrepl.LogicalReplication, PluginArgs: args}
	if err := pglogrepl.StartReplication(ctx, pg, quoteIdent(t.scope.Slot), from, options); err != nil {
		return nil, err
	}
	return pg.Hijack()
}

// run serves the stream until it ends.
func (s *stream) run(d *decoder) {
	var receiver sync.WaitGroup
	receiver.Go(func() { s.stop(s.receive(d)) })
	heartbeat := time.NewTicker(heartbeatInterval)
	defer heartbeat.Stop()
	for s.ended.Err() == nil {
		select {
		case <-heartbeat.C:
			s.ping(true)
		case <-s.ended.Done():
		}
	}
	_ = s.conn.Close()
	receiver.Wait()
	// The next call of Changes reconnects. The delay keeps a failure from spinning.
	time.AfterFunc(250*time.Millisecond, s.notify)
}

// receive reads messages until an error occurs.
func (s *stream) receive(d *decoder) error {
	for {
		if err := s.conn.SetReadDeadline(time.Now().Add(streamTimeout)); err != nil {
			return err
		}
		message, err := s.frontend.Receive()
		if err != nil {
			return err
		}
		switch m := message.(type) {
		case *pgproto3.CopyData:
			if err := s.handle(d, m.Data); err != nil {
				return err
			}
		case *pgproto3.ErrorResponse:
			return pgconn.ErrorResponseToPgError(m)
		case *pgproto3.CopyDone, *pgproto3.CommandComplete:
			return errors.New("the server ended the replication stream")
		}
	}
}

func (s *stream) handle(d *decoder, data []byte) error {
	if len(data) > 0 && data[0] == pglogrepl.PrimaryKeepaliveMessageByteID {
		m, err := pglogrepl.ParsePrimaryKeepaliveMessage(data[1:])
		if err != nil {
			return err
		}
		// This moves the cursor while only other tables change.
		d.advance(m.ServerWALEnd)
		if err := s.add(nil, d.position); err != nil {
			return err
		}
		if m.ReplyRequested {
			s.ping(false)
		}
		return nil
	}
	if len(data) == 0 || data[0] != pglogrepl.XLogDataByteID {
		return sqlkit.Problem(connectors.ClassMalformed, "", "the server sent an unknown replication message")
	}
	m, err := pglogrepl.ParseXLogData(data[1:])
	if err != nil {
		return err
	}
	changes, err := d.decode(m.WALData)
	if err != nil {
		return err
	}
	return s.add(changes, d.position)
}

// add buffers changes, advances the end, and waits while the buffer is full.
func (s *stream) add(changes []change, end position) error {
	s.mu.Lock()
	for _, c := range changes {
		if s.start.before(c.position) {
			s.changes = append(s.changes, c)
		}
	}
	if s.end.before(end) {
		s.end = end
	}
	s.unannounced += len(changes)
	// Within a transaction, the position counts its changes.
	announce := s.unannounced >= sqlkit.BatchSize || s.unannounced > 0 && end.N == 0
	if announce {
		s.unannounced = 0
	}
	full := len(s.changes) >= maxBuffered
	s.mu.Unlock()
	signal(s.progress)
	if announce {
		s.notify()
	}
	if !full {
		return nil
	}
	select {
	case <-s.drained:
		return nil
	case <-s.ended.Done():
		return context.Cause(s.ended)
	case <-time.After(streamTimeout / 2):
		return errStreamIdle
	}
}

// seek discards the changes up to p. It reports false if changes after p were
// already discarded.
func (s *stream) seek(p position) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.before(s.start) {
		return false
	}
	for len(s.changes) > 0 && !p.before(s.changes[0].position) {
		s.changes = s.changes[1:]
	}
	s.start = p
	if s.end.before(p) {
		s.end = p
	}
	if len(s.changes) < maxBuffered {
		signal(s.drained)
	}
	return true
}

// peek returns up to limit buffered changes, the position after them, and whether
// more are buffered.
func (s *stream) peek(limit int) (changes []change, next position, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.changes) > limit {
		return slices.Clone(s.changes[:limit]), s.changes[limit-1].position, true
	}
	return slices.Clone(s.changes), s.end, false
}

// await waits until a change is buffered, the server has sent everything before
// target, or the timeout passes.
func (s *stream) await(ctx context.Context, target pglogrepl.LSN, timeout time.Duration) error {
	deadline := time.After(timeout)
	for asked := false; ; asked = true {
		if changes, end, _ := s.peek(1); len(changes) > 0 || end.LSN >= target {
			return nil
		}
		if !asked {
			s.ping(true)
		}
		select {
		case <-s.progress:
		case <-deadline:
			return nil
		case <-s.ended.Done():
			return context.Cause(s.ended)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// ack advances the slot to lsn. It never moves it back, which some server
// versions would allow.
func (s *stream) ack(lsn pglogrepl.LSN) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.acked = max(s.acked, lsn)
	s.writeStatus(s.acked, false)
}

// ping reports how much WAL was received, and may ask for the server's position.
func (s *stream) ping(wantReply bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writeStatus(0, wantReply)
}

// writeStatus sends a standby status update, and ends the stream if that fails. A
// nonzero flushed lets the server discard the WAL before it. The caller holds mu.
//
// All other updates report no flush position. A server that shuts down then waits
// only until the WAL was received, and not until it was acknowledged. pglogrepl
// cannot send such an update: it would report the received WAL as flushed.
func (s *stream) writeStatus(flushed pglogrepl.LSN, wantReply bool) {
	const postgresEpoch = 946684800e6 // 2000-01-01 in Unix microseconds
	data := []byte{pglogrepl.StandbyStatusUpdateByteID}
	for _, lsn := range []pglogrepl.LSN{s.end.LSN, flushed, flushed} {
		data = binary.BigEndian.AppendUint64(data, uint64(lsn))
	}
	data = binary.BigEndian.AppendUint64(data, uint64(time.Now().UnixMicro()-postgresEpoch)) //nolint:gosec // after 2000
	if data = append(data, 0); wantReply {
		data[len(data)-1] = 1
	}
	message, err := (&pgproto3.CopyData{Data: data}).Encode(nil)
	if err == nil {
		_ = s.conn.SetWriteDeadline(time.Now().Add(heartbeatInterval)) // Write reports a closed socket
		_, err = s.conn.Write(message)
	}
	if err != nil {
		s.stop(err)
	}
}

// signal wakes the receiver of a channel with capacity 1 without blocking.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
