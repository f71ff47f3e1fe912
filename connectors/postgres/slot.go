package postgres

import (
	"context"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// slotState is a row of pg_replication_slots.
type slotState struct {
	exists    bool
	lost      bool          // the server removed WAL that the slot needs
	confirmed pglogrepl.LSN // the earliest position that can be streamed
	walEnd    pglogrepl.LSN // the end of the server's WAL
	pid       string        // of the process that uses the slot, or ""
	retained  int           // megabytes of WAL
}

const slotSQL = `
SELECT database = current_database() AND plugin = 'pgoutput',
	wal_status = 'lost' OR restart_lsn IS NULL AND NOT active, confirmed_flush_lsn, active_pid,
	div(pg_current_wal_lsn() - restart_lsn, 1024 * 1024), pg_current_wal_lsn()
FROM pg_replication_slots WHERE slot_name = $1`

func (t *table) slotState(ctx context.Context) (slotState, error) {
	rows, err := t.conn.query(ctx, slotSQL, t.scope.Slot)
	if err != nil {
		return slotState{}, err
	}
	if len(rows) == 0 {
		return slotState{}, nil
	}
	r := rows[0]
	if !r.bool(0) {
		return slotState{}, sqlkit.Misconfigured("replication slot %s belongs to another database or program; choose another scope.slot", t.scope.Slot)
	}
	return slotState{exists: true, lost: r.bool(1), confirmed: parseLSN(r[2]), pid: r.text(3), retained: parseInt(r[4]), walEnd: parseLSN(r[5])}, nil
}

// releaseSlot ends the server process that uses the slot, and returns the slot's
// state after that. The process of a cut connection would otherwise keep the slot
// until streamTimeout.
func (t *table) releaseSlot(ctx context.Context) (slotState, error) {
	ctx, cancel := context.WithTimeout(ctx, t.conn.env.Timeout)
	defer cancel()
	for {
		slot, err := t.slotState(ctx)
		if err != nil {
			return slot, err
		}
		if slot.pid == "" {
			return slot, nil
		}
		const sql = "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name = $1"
		if _, err := t.conn.query(ctx, sql, t.scope.Slot); err != nil {
			return slot, err
		}
		if err := sqlkit.Sleep(ctx, 10*time.Millisecond); err != nil {
			return slot, err
		}
	}
}

func (t *table) dropSlot(ctx context.Context) error {
	if _, err := t.releaseSlot(ctx); err != nil {
		return err
	}
	_, err := t.conn.query(ctx, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1", t.scope.Slot)
	return err
}

// ensureSlot returns the position of the slot, and creates the slot if it is missing or lost. An
// existing slot is kept, because it may still report deletes, which a listing of the table cannot.
func (t *table) ensureSlot(ctx context.Context) (pglogrepl.LSN, error) {
	slot, err := t.releaseSlot(ctx)
	if err != nil {
		return 0, err
	}
	if slot.exists && !slot.lost {
		return slot.confirmed, nil
	}
	if err := t.dropSlot(ctx); err != nil {
		return 0, err
	}
	rows, err := t.conn.query(ctx, "SELECT lsn FROM pg_create_logical_replication_slot($1, 'pgoutput')", t.scope.Slot)
	if err != nil {
		e := classify(err)
		e.Message = "cannot create replication slot " + t.scope.Slot + ", which waits for all open write transactions: " + e.Message
		return 0, e
	}
	return parseLSN(rows[0][0]), nil
}

// guardSlot enforces Options.MaxWALMB until ctx ends.
func (t *table) guardSlot(ctx context.Context) {
	for sqlkit.Sleep(ctx, t.conn.guardInterval) == nil {
		slot, err := t.slotState(ctx)
		if err != nil || slot.retained <= t.conn.options.MaxWALMB {
			continue // Changes reports an unreachable server
		}
		log := t.conn.env.Log.With("table", t.scope.Table, "slot", t.scope.Slot, "retained_mb", slot.retained)
		if err := t.dropSlot(ctx); err != nil {
			log.Error("cannot drop a replication slot that exceeds max_wal_mb; will retry", "error", t.Fail("guard", err))
			continue
		}
		log.Warn("dropped a replication slot that exceeded max_wal_mb; the table will be listed again")
	}
}

// parseLSN returns 0 for NULL.
func parseLSN(raw []byte) pglogrepl.LSN {
	lsn, _ := pglogrepl.ParseLSN(string(raw))
	return lsn
}
