package waits

import "github.com/entente-sync/entente/agent/core/txn"

// HasNothingDue reports whether no queued item of a system is due.
func HasNothingDue(t *txn.Txn, system string) (bool, error) {
	if st, err := LoadSystemState(t.Tx, system); err != nil || st.Items == 0 {
		return err == nil, err
	}
	for _, lane := range []Lane{Live, Backlog} {
		if _, due, ok, err := NextItem(t, lane, system); err != nil || ok && !IsNotYetDue(t, due) {
			return false, err
		}
	}
	return true, nil
}

// IsIdle reports whether a system has no call in progress, and no queued item that is due.
func IsIdle(t *txn.Txn, system string) (bool, error) {
	if st, err := LoadSystemState(t.Tx, system); err != nil || st.InFlight > 0 {
		return false, err
	}
	return HasNothingDue(t, system)
}
