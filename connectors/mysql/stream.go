package mysql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

const (
	// streamTimeout is how long a stream waits for an event or a heartbeat.
	streamTimeout = time.Minute
	// heartbeatInterval is also how long the session of a closed stream can outlive it, because the server
	// notices a closed socket only when it writes. Each table that subscribes restarts the stream.
	heartbeatInterval = time.Second
)

// position is a place in the binary log. It follows all events before Offset, where a stream can start. If Event is
// not 0, it also follows the first N changes that a table has in that one of the later events with changes. A large
// statement can thus span pages.
type position struct {
	File   string `json:"file"`
	Offset uint32 `json:"offset"`
	Event  int    `json:"event,omitempty"`
	N      int    `json:"n,omitempty"`
	// Origin has the server's id and the file's creation time, or is "" if they are unknown. It reveals
	// another file with the same name, as after a failover or a reset.
	Origin string `json:"origin,omitempty"`
}

// Before implements sqlkit.LogPosition. A longer name has a higher sequence number.
func (p position) Before(q position) bool {
	return cmp.Or(cmp.Compare(len(p.File), len(q.File)), cmp.Compare(p.File, q.File), cmp.Compare(p.Offset, q.Offset),
		cmp.Compare(p.Event, q.Event), cmp.Compare(p.N, q.N)) < 0
}

type (
	feedStream   = sqlkit.Stream[position, *decoder, change]
	subscription = sqlkit.Subscription[position, *decoder, change]
	loggedChange = sqlkit.Logged[position, change]
)

// binlog is the binary log as all tables of a connection share it.
type binlog struct {
	conn    *connection
	feed    *sqlkit.Feed[position, *decoder, change]
	origins sync.Map // position.Origin by file, for the files that the current stream has reached
	probing sync.Mutex
	clock   atomic.Pointer[serverClock] // set before the first stream
}

// stream reads the binary log as a replica does. See
// https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_replication.html.
type stream struct {
	syncer     *replication.BinlogSyncer
	events     *replication.BinlogStreamer
	disconnect context.CancelFunc // closes the syncer's socket, and makes its later dials fail
	position   position
	clock      transactionClock
}

// Read implements sqlkit.Log.
func (b *binlog) Read(ctx context.Context, out *feedStream) error {
	b.origins.Clear()
	if err := b.conn.measureClock(ctx, &b.clock); err != nil {
		return err
	}
	s, err := b.conn.openStream(ctx, out.Tables, out.From)
	if err != nil {
		return err
	}
	defer s.close()
	s.clock.opened = time.Now()
	b.origins.Store(s.position.File, s.position.Origin)
	out.Advance(s.position)
	out.Connected(func() {}) // the server sends all events unasked
	for {
		e, err := s.next(ctx)
		if err != nil {
			return err
		}
		s.clock.ahead = b.clock.Load().ahead
		s.clock.observe(e, time.Now())
		if err := s.dispatch(ctx, out, e); err != nil {
			return err
		}
		if _, described := e.Event.(*replication.FormatDescriptionEvent); s.move(e) {
			if described {
				b.origins.Store(s.position.File, s.position.Origin)
			}
			out.Advance(s.position)
		}
	}
}

// Check implements sqlkit.Log. The log shows a change of a definition, unless a dump has turned it off to replace the table.
func (b *binlog) Check(ctx context.Context, tables []*decoder) (end position, states []string, err error) {
	if end, err = b.conn.logEnd(ctx, tables[0].tables[0].Layout); err != nil {
		return end, nil, err
	}
	if err := b.conn.measureClock(ctx, &b.clock); err != nil {
		return end, nil, err
	}
	rows, err := b.conn.Query(ctx, "SELECT TABLE_NAME, CREATE_TIME FROM information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE()")
	if err != nil {
		return end, nil, err
	}
	created, marks := sqlkit.TextsByName[string](rows), map[string]string{}
	if created[sqltable.CorrelationsTable] != "" {
		args := []any{sqlkit.LastTransactionKey}
		for _, d := range tables {
			args = append(args, d.owner)
		}
		const query = "SELECT owner, correlation FROM " + sqltable.CorrelationsTable + " WHERE row_key = ? AND owner IN (?"
		if rows, err = b.conn.Query(ctx, query+strings.Repeat(", ?", len(tables)-1)+")", args...); err != nil {
			return end, nil, err
		}
		marks = sqlkit.TextsByName[string](rows)
	}
	for _, d := range tables {
		state := marks[d.owner]
		for _, t := range d.tables {
			state += " " + created[t.Table]
		}
		states = append(states, state)
	}
	return end, states, nil
}

// origin returns the position.Origin of a file, or "" if the stream has not reached it.
func (b *binlog) origin(file string) string {
	v, _ := b.origins.Load(file)
	origin, _ := v.(string)
	return origin
}

// openStream starts to read the changes of tables at the Offset of from.
func (c *connection) openStream(ctx context.Context, tables []*decoder, from position) (*stream, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Env.Timeout)
	defer cancel()
	connected, disconnect := context.WithCancel(context.WithoutCancel(ctx))
	config := replication.BinlogSyncerConfig{
		// The server disconnects a replica when another one has the same id.
		ServerID: 1<<31 + mathrand.Uint32N(1<<31), //nolint:gosec // not a secret
		Flavor:   protocol.MySQLFlavor, Host: c.server.Host, Port: c.server.Port, User: c.Env.Auth.Username, Password: c.Env.Auth.Secret.Reveal(),
		Localhost: "entente", TLSConfig: c.server.TLS, Logger: slog.New(slog.DiscardHandler),
		Dialer: func(_ context.Context, network, address string) (net.Conn, error) {
			return c.dialStream(connected, network, address)
		},
		HeartbeatPeriod: heartbeatInterval, ReadTimeout: streamTimeout, DisableRetrySync: true, EventCacheCount: 256,
		TimestampStringLocation: time.UTC, DiscardGTIDSet: true,
		RowsEventDecodeFunc: func(e *replication.RowsEvent, data []byte) error { return decodeRows(tables, e, data) },
	}
	if isMariaDB(tables[0].tables[0].Definition) {
		config.Flavor = protocol.MariaDBFlavor
	}
	s := &stream{syncer: replication.NewBinlogSyncer(config), disconnect: disconnect, position: position{File: from.File, Offset: from.Offset}}
	stop := context.AfterFunc(ctx, disconnect) // the syncer's Close would wait for StartSync
	var err error
	s.events, err = s.syncer.StartSync(protocol.Position{Name: from.File, Pos: from.Offset})
	if !stop() {
		err = ctx.Err()
	}
	for err == nil && s.position.Origin == "" {
		var e *replication.BinlogEvent
		if e, err = s.next(ctx); err == nil {
			s.move(e)
		}
	}
	if err != nil {
		s.close()
		// The queries before this had the same password, so only a privilege can be missing.
		if class := c.Classify(err).Class; class == connectors.ClassDenied || class == connectors.ClassUnauthenticated {
			return nil, errNoReplicationGrant()
		}
		return nil, err
	}
	return s, nil
}

// dialStream opens a socket that is closed when ctx ends. After that, it fails.
func (c *connection) dialStream(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.guard.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // without a reset, the server would notice the close one heartbeat later
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	return streamSocket{conn}, nil
}

// streamSocket is the socket of a stream.
type streamSocket struct{ net.Conn }

// SetReadDeadline leaves it to the next read to report a closed socket. After an error here, the syncer's
// Close would change the connection's state while another goroutine reads from it.
func (s streamSocket) SetReadDeadline(t time.Time) error {
	_ = s.Conn.SetReadDeadline(t)
	return nil
}

// close ends the stream. It disconnects first, because the syncer would otherwise dial again and send KILL with
// the id of its session. After a failover or a restart of the server, that id can belong to another session.
func (s *stream) close() {
	s.disconnect()
	s.syncer.Close()
}

// decodeRows decodes a rows event, but leaves out the rows that no table needs.
func decodeRows(tables []*decoder, e *replication.RowsEvent, data []byte) error {
	start, err := e.DecodeHeader(data)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(tables, func(d *decoder) bool { return d.needsRows(e) }) {
		return nil
	}
	return e.DecodeData(start, data)
}

func (s *stream) next(ctx context.Context) (*replication.BinlogEvent, error) {
	e, err := s.events.GetEvent(ctx)
	switch _, malformed := errors.AsType[*replication.EventError](err); {
	case hasNumber(err, errorReadingBinlog):
		return nil, sqlkit.ErrExpired("the server no longer has the binary log from " + s.position.File + "; it was purged or reset")
	case malformed: // the error quotes the event
		return nil, sqlkit.ErrExpired("an event in " + s.position.File + " cannot be decoded")
	}
	return e, err
}

// dispatch passes the changes in an event to their tables.
func (s *stream) dispatch(ctx context.Context, out *feedStream, e *replication.BinlogEvent) error {
	switch event := e.Event.(type) {
	case *replication.RowsEvent, *replication.TransactionPayloadEvent:
	case *replication.QueryEvent:
		if harmless.Match(event.Query) {
			return nil
		}
	default:
		return nil
	}
	s.position.Event++
	for i, d := range out.Tables {
		at := s.position
		for _, c := range d.decode(e, &s.clock) {
			at.N++
			if err := out.Add(ctx, i, at, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// move moves the position past an event, and reports whether a stream can start there.
func (s *stream) move(e *replication.BinlogEvent) bool {
	const endOfStatement = 1 // a flag of rows events
	switch event := e.Event.(type) {
	case *replication.RotateEvent:
		if string(event.NextLogName) != s.position.File {
			s.position = position{File: string(event.NextLogName), Offset: uint32(event.Position)} //nolint:gosec // the start of a file
		}
		return false // the description of the file follows
	case *replication.FormatDescriptionEvent:
		s.position.Origin = fmt.Sprintf("%d.%d", e.Header.ServerID, e.Header.Timestamp)
	case *replication.TableMapEvent: // the rows that follow cannot be decoded without it
		return false
	case *replication.RowsEvent:
		if event.Flags&endOfStatement == 0 {
			return false
		}
	}
	if t := e.Header.EventType; t == replication.HEARTBEAT_EVENT || t == replication.HEARTBEAT_LOG_EVENT_V2 || e.Header.LogPos <= s.position.Offset {
		return false
	}
	s.position.Offset, s.position.Event = e.Header.LogPos, 0
	return true
}
