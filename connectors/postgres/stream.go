package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

const (
	// streamTimeout is how long either end of a stream waits for the other.
	streamTimeout     = time.Minute
	heartbeatInterval = 5 * time.Second
)

type (
	feedStream   = sqlkit.Stream[position, decodedTable, change]
	subscription = sqlkit.Subscription[position, decodedTable, change]
	loggedChange = sqlkit.Logged[position, change]
)

// stream is the replication connection. See https://www.postgresql.org/docs/17/protocol-replication.html.
type stream struct {
	conn     net.Conn
	frontend *pgproto3.Frontend
	stop     context.CancelCauseFunc

	mu       sync.Mutex
	received pglogrepl.LSN
	acked    pglogrepl.LSN
}

// read passes the slot's changes to out until ctx ends or the stream fails.
func (s *slot) read(ctx context.Context, out *feedStream) error {
	st, err := s.openStream(ctx, out)
	if err != nil {
		return err
	}
	err = st.run(ctx, out, &decoder{
		tables: out.Tables, skipOrigins: s.conn.options.SkipOrigins == SkipAll, position: position{LSN: out.From.LSN}, targets: map[uint32][]target{},
	}, &s.stream)
	if serverError(err).Code != codeUndefinedObject {
		return err
	}
	// The publication did not exist at this point of the WAL. The server fails
	// there on every attempt, even after the publication was created again.
	if err := s.exclusively(ctx, s.drop); err != nil {
		return err
	}
	return sqlkit.ErrExpired("the publication was dropped")
}

// openStream starts to read the slot at out.From.
func (s *slot) openStream(ctx context.Context, out *feedStream) (st *stream, err error) {
	err = s.exclusively(ctx, func(ctx context.Context) error {
		state, err := s.release(ctx)
		if err != nil {
			return err
		}
		if err := s.checkPosition(state, out.From); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, s.conn.env.Timeout)
		defer cancel()
		config := s.conn.config.Copy()
		config.Password = s.conn.env.Auth.Secret.Reveal()
		config.RuntimeParams["replication"] = "database"
		pg, err := pgconn.ConnectConfig(ctx, config)
		if err != nil {
			return err
		}
		hijacked, err := s.startReplication(ctx, pg, out.Tables[0].layout, out.From.LSN)
		if err != nil {
			_ = pg.Close(ctx)
			return err
		}
		st = &stream{conn: hijacked.Conn, frontend: hijacked.Frontend, received: out.From.LSN, acked: state.confirmed}
		return nil
	})
	return st, err
}

// startReplication takes the socket from the driver once the stream has started,
// because the driver cannot send acknowledgments while it waits for a message.
func (s *slot) startReplication(ctx context.Context, pg *pgconn.PgConn, l *layout, from pglogrepl.LSN) (*pgconn.HijackedConn, error) {
	if err := pg.Exec(ctx, sessionSettings+fmt.Sprintf("SET wal_sender_timeout = %d", streamTimeout.Milliseconds())).Close(); err != nil {
		return nil, err
	}
	publication := strings.ReplaceAll(quoteIdent(s.conn.options.Publication), "'", "''")
	args := []string{"proto_version '1'", "publication_names '" + publication + "'"}
	if s.conn.options.SkipOrigins == SkipAll && l.serverVersion >= 160000 {
		args = append(args, "origin 'none'")
	}
	options := pglogrepl.StartReplicationOptions{Mode: pglogrepl.LogicalReplication, PluginArgs: args}
	if err := pglogrepl.StartReplication(ctx, pg, quoteIdent(s.name), from, options); err != nil {
		return nil, err
	}
	return pg.Hijack()
}

// run serves the stream until it ends. current refers to s meanwhile.
func (s *stream) run(ctx context.Context, out *feedStream, d *decoder, current *atomic.Pointer[stream]) error {
	ctx, s.stop = context.WithCancelCause(ctx)
	current.Store(s)
	defer current.Store(nil)
	var receiver sync.WaitGroup
	receiver.Go(func() { s.stop(s.receive(ctx, out, d)) })
	out.Connected(func() { s.ping(true) })
	for sqlkit.Sleep(ctx, heartbeatInterval) == nil {
		s.ping(true)
	}
	s.mu.Lock()
	s.send(&pgproto3.Terminate{}) // or the server logs an error
	s.mu.Unlock()
	_ = s.conn.Close()
	receiver.Wait()
	return context.Cause(ctx)
}

// receive reads messages until an error occurs.
func (s *stream) receive(ctx context.Context, out *feedStream, d *decoder) error {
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
			if err := s.handle(ctx, out, d, m.Data); err != nil {
				return err
			}
		case *pgproto3.ErrorResponse:
			return pgconn.ErrorResponseToPgError(m)
		case *pgproto3.CopyDone, *pgproto3.CommandComplete:
			return errors.New("the server ended the replication stream")
		}
	}
}

func (s *stream) handle(ctx context.Context, out *feedStream, d *decoder, data []byte) error {
	if len(data) > 0 && data[0] == pglogrepl.PrimaryKeepaliveMessageByteID {
		m, err := pglogrepl.ParsePrimaryKeepaliveMessage(data[1:])
		if err != nil {
			return err
		}
		// This moves the cursors while only other tables change.
		d.advance(m.ServerWALEnd)
		s.advance(out, d)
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
	for _, c := range changes {
		if err := out.Add(ctx, c.table, c.position, c.change); err != nil {
			return err
		}
	}
	s.advance(out, d)
	return nil
}

// advance publishes the decoder's position, unless that is within a transaction.
func (s *stream) advance(out *feedStream, d *decoder) {
	if d.begin != nil {
		return
	}
	s.mu.Lock()
	s.received = d.position.LSN
	s.mu.Unlock()
	out.Advance(d.position)
}

// ack advances the slot to lsn, and returns its position. It never moves it back, which some server
// versions would allow.
func (s *stream) ack(lsn pglogrepl.LSN) pglogrepl.LSN {
	s.mu.Lock()
	defer s.mu.Unlock()
	if lsn = min(lsn, s.received); lsn > s.acked {
		s.acked = lsn
		s.writeStatus(lsn, false)
	}
	return s.acked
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
	for _, lsn := range []pglogrepl.LSN{s.received, flushed, flushed} {
		data = binary.BigEndian.AppendUint64(data, uint64(lsn))
	}
	data = binary.BigEndian.AppendUint64(data, uint64(time.Now().UnixMicro()-postgresEpoch)) //nolint:gosec // after 2000
	if data = append(data, 0); wantReply {
		data[len(data)-1] = 1
	}
	s.send(&pgproto3.CopyData{Data: data})
}

// send sends a message, and ends the stream if that fails. The caller holds mu.
func (s *stream) send(m pgproto3.FrontendMessage) {
	message, err := m.Encode(nil)
	if err == nil {
		_ = s.conn.SetWriteDeadline(time.Now().Add(heartbeatInterval)) // Write reports a closed socket
		_, err = s.conn.Write(message)
	}
	if err != nil {
		s.stop(err)
	}
}
