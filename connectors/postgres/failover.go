package postgres

import (
	"context"
	"strconv"
	"strings"

	"github.com/jackc/pglogrepl"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// failoverSlotsVersion is the first version whose standbys can keep a copy of a logical slot. See
// https://www.postgresql.org/docs/17/logical-replication-failover.html.
const failoverSlotsVersion = 170000

// followTimeline moves a cursor to the server's timeline. It fails as [layout.checkTimeline] does, unless the promoted standby has the
// slot, and all WAL before the cursor.
func (t *logicalTable) followTimeline(ctx context.Context, l *layout, at *logicalPosition) error {
	promoted := l.checkTimeline(at.Timeline)
	if promoted == nil {
		return nil
	}
	t.forgetTransactions()
	state, err := t.conn.slot.state(ctx)
	if err != nil {
		return err
	}
	if t.conn.slot.checkPosition(state, at.position) != nil {
		return promoted
	}
	end, err := t.conn.slot.timelineEnd(ctx, at.Timeline, l.Server)
	if err != nil {
		return err
	}
	if end < at.LSN {
		return promoted
	}
	at.Timeline = l.Server
	return nil
}

// timelineEnd returns where the server's timeline left an earlier one, or 0 if that is not among its ancestors. Both are hexadecimal.
func (s *slot) timelineEnd(ctx context.Context, earlier, current string) (end pglogrepl.LSN, err error) {
	wanted, _ := strconv.ParseInt(earlier, 16, 32)
	timeline, _ := strconv.ParseInt(current, 16, 32)
	if wanted >= timeline {
		return 0, nil
	}
	err = s.exclusively(ctx, func(ctx context.Context) error { // so that many tables need only one WAL sender
		ctx, cancel := context.WithTimeout(ctx, s.conn.env.Timeout)
		defer cancel()
		pg, err := s.conn.dial(ctx, true)
		if err != nil {
			return err
		}
		defer pg.Close(ctx)
		history, err := pglogrepl.TimelineHistory(ctx, pg, int32(timeline))
		if err != nil && serverError(err).Code == "" {
			return err
		}
		for line := range strings.Lines(string(history.Content)) { // it is empty if the server has refused
			if fields := strings.Fields(line); len(fields) >= 2 && fields[0] == strconv.FormatInt(wanted, 10) {
				end = parseLSN([]byte(fields[1]))
			}
		}
		return nil
	})
	return end, err
}

// forgetTransactions drops what is known by transaction ID, because a server that went back in time uses its IDs again.
func (t *logicalTable) forgetTransactions() {
	t.echoes.mu.Lock()
	t.echoes.xids = nil
	t.echoes.mu.Unlock()
	t.times.mu.Lock()
	t.times.recent, t.times.older = nil, nil
	t.times.mu.Unlock()
}

// AcceptRollback is like the method of sqlkit.Table.
func (t *logicalTable) AcceptRollback(ctx context.Context, r *connectors.Rollback) error {
	if !r.Replaced {
		t.forgetTransactions()
	}
	return t.table.AcceptRollback(ctx, r)
}

// keySequenceSQL defines q as the ascending sequences of the columns $2 of table $1 that the role may use. A sequence belongs to a
// column if it is its identity, or if its default mentions it. last is NULL if it has handed out no number since it was started.
const keySequenceSQL = `
WITH q AS (
	SELECT seqrelid, seqincrement, seqstart, pg_sequence_last_value(seqrelid) AS last
	FROM (SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = $1::oid
			AND refobjsubid = ANY ($2::int[]) AND deptype = 'i'
		UNION ALL SELECT refobjid FROM pg_attrdef d JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = d.oid
			WHERE adrelid = $1::oid AND adnum = ANY ($2::int[]) AND refclassid = 'pg_class'::regclass) used
	JOIN pg_sequence ON seqrelid = objid
	WHERE seqincrement > 0 AND has_sequence_privilege(seqrelid, 'USAGE') ORDER BY seqrelid LIMIT 1)
`

// maxSkippedKeys limits SkipKeys to a few seconds. A larger distance means that the sequence was moved to another range.
const maxSkippedKeys = 10_000_000

func (e executor) querySequence(ctx context.Context, l *layout, sql string, args ...string) ([]row, error) {
	var columns []string
	for _, number := range l.identity.KeyNumbers {
		columns = append(columns, strconv.Itoa(number))
	}
	return e.table.conn.query(ctx, keySequenceSQL+sql, append([]string{l.oidText(), textArray(columns)}, args...)...)
}

// LastKey implements sqlkit.KeySequence.
func (e executor) LastKey(ctx context.Context, l *layout) (int64, error) {
	rows, err := e.querySequence(ctx, l, "SELECT coalesce(last, 0) FROM q")
	if len(rows) == 0 {
		return 0, err
	}
	return rows[0].Int64(0), nil
}

// SkipKeys implements sqlkit.KeySequence. It calls nextval, because setval needs another privilege, and could undo the calls of
// an application that is inserting rows.
func (e executor) SkipKeys(ctx context.Context, l *layout, used, last int64) error {
	const sql = `SELECT max(nextval(seqrelid)) FROM q, coalesce(last, seqstart::numeric - seqincrement) passed, div($4::numeric - passed, seqincrement) distance,
	generate_series(1, CASE WHEN passed < $3::numeric AND distance <= $5::numeric THEN distance END)`
	_, err := e.querySequence(ctx, l, sql, strconv.FormatInt(used, 10), strconv.FormatInt(last, 10), strconv.Itoa(maxSkippedKeys))
	return err
}

var _ sqlkit.KeySequence[*layout] = executor{}
