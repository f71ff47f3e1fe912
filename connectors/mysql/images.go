package mysql

import (
	"bytes"
	"context"
	"reflect"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// This file takes the times of edits from the binary log; see sqlkit.Image. A table is no connectors.Clocked, so the times are
// converted to the agent's clock.

// clockTTL is how long a measurement of the server's clock is used.
const clockTTL = 10 * time.Minute

// serverClock is a measurement of the server's clock.
type serverClock struct {
	ahead time.Duration
	at    time.Time
}

// measureClock updates clock, unless it is recent.
func (c *connection) measureClock(ctx context.Context, clock *atomic.Pointer[serverClock]) error {
	if old := clock.Load(); old != nil && time.Since(old.at) < clockTTL {
		return nil
	}
	return c.Do(ctx, func(ctx context.Context, s sqltable.Session) error {
		// The first query may have to wait for a session. The fastest is the most exact.
		var best serverClock
		for i, fastest := 0, time.Duration(0); i < 3; i++ {
			began := time.Now()
			rows, err := s.Query(ctx, "SELECT CAST(UNIX_TIMESTAMP(NOW(6)) * 1000000 AS SIGNED)")
			if err != nil {
				return err
			}
			if took := time.Since(began); i == 0 || took < fastest {
				best, fastest = serverClock{time.UnixMicro(rows[0].Int64(0)).Sub(began.Add(took / 2)), began}, took
			}
		}
		clock.Store(&best)
		return nil
	})
}

// eventTime is when the rows of an event were changed, as in connectors.FieldEdit.
type eventTime struct {
	at          time.Time
	uncertainty time.Duration
}

// transactionClock dates the events of a stream.
type transactionClock struct {
	ahead time.Duration // the server's clock
	// opened is when the stream was opened, and arrived when the current event was received.
	opened, arrived time.Time
	// committed is the commit time of the current transaction. It is zero in MariaDB, and if the stream began within the transaction.
	committed time.Time
}

// observe notes an event that has arrived now. MySQL begins each transaction with its commit time.
func (c *transactionClock) observe(e *replication.BinlogEvent, now time.Time) {
	c.arrived = now
	var micros uint64
	switch event := e.Event.(type) {
	case *replication.GTIDEvent:
		micros = event.OriginalCommitTimestamp
	case *replication.GtidTaggedLogEvent:
		micros = event.OriginalCommitTimestamp
	default:
		return
	}
	if c.committed = (time.Time{}); micros != 0 {
		c.committed = time.UnixMicro(int64(micros)) //nolint:gosec // it has 55 bits
	}
}

// timeOf returns the time of a rows event. Its header has the start of the statement, in whole seconds.
func (c *transactionClock) timeOf(e *replication.BinlogEvent) eventTime {
	if !c.committed.IsZero() {
		return eventTime{at: c.committed.Add(-c.ahead)}
	}
	const rest, maxDelivery = time.Second - time.Millisecond, 100 * time.Millisecond
	second := time.Unix(int64(e.Header.Timestamp), 0).Add(-c.ahead)
	// The server sends a transaction at its commit, unless the stream is behind. The arrival is then the more exact time.
	if c.opened.Before(second) && c.arrived.Sub(second) < time.Second+maxDelivery {
		return eventTime{at: c.arrived}
	}
	return eventTime{second.Add(rest), rest}
}

// imageOf returns the image of the new row at an index of e, which has the given key.
func (t *loggedTable) imageOf(e *replication.RowsEvent, index int, key sqltable.Row, when eventTime) *sqlkit.Image {
	image := &sqlkit.Image{
		Key: sqltable.KeyOf(t.Key, key), Columns: t.names, Values: make([]sqlkit.ValueDigest, len(t.Columns)), At: when.at, Uncertainty: when.uncertainty,
	}
	row := e.Rows[index]
	if len(row) < len(t.Columns) || index < len(e.SkippedColumns) && len(e.SkippedColumns[index]) > 0 {
		return nil
	}
	for i, c := range t.Columns {
		if d := t.Details[c.Name]; d.Ordinal < len(row) && (!isUpdate(e) || !isSameValue(e.Rows[index-1][d.Ordinal], row[d.Ordinal])) {
			image.Values[i] = digestOf(c, d, row[d.Ordinal])
		}
	}
	return image
}

func isSameValue(a, b any) bool {
	if x, ok := a.([]byte); ok {
		y, ok := b.([]byte)
		return ok && bytes.Equal(x, y)
	}
	return reflect.DeepEqual(a, b)
}

// digestOf returns the digest of the text that a query returns for a value of the log.
func digestOf(c *sqlkit.Column, d *sqltable.Detail, v any) sqlkit.ValueDigest {
	number, isNumber := v.(int64)
	switch {
	case v == nil:
		return sqlkit.DigestValue(nil)
	case c.Kind == sqlkit.Enum && isNumber && number >= 1 && number <= int64(len(c.Labels)):
		return sqlkit.DigestValue([]byte(c.Labels[number-1]))
	case !d.Keyable, c.Kind == sqlkit.Other, c.Kind == sqlkit.JSON, strings.Contains(c.Type, "zerofill"), c.Type == "year", c.Type == "year(4)",
		d.Charset != "" && d.Charset != "ascii" && !strings.HasPrefix(d.Charset, "utf8"):
		return sqlkit.OtherValue
	}
	return sqlkit.DigestValue(logText(c, v))
}

// images implements sqltable.Table.Images.
func (t *binlogTable) images(keys []connectors.Key) sqlkit.Images {
	return t.following.Load().Images(keys, func(c *change) *sqlkit.Image { return c.image })
}
