package holds

import "github.com/entente-sync/entente/agent/core/txn"

// takenWaitMillis is how long a write waits for a unique value that another record has. The changes of
// different records arrive in no particular order, and a delete takes about ten seconds longer than an edit.
const takenWaitMillis = 30 * 1000

// OpenTaken opens h for a write that was rejected because another record has one of its unique values. Its
// code must be CodeInvalid or CodeCreateRefused. The hold is quiet until [Hold.RetryMillis], when the write
// is tried again, and alerts if that fails too.
func OpenTaken(t *txn.Txn, h Hold) error {
	old, held, err := Load(t, h.System, h.Record, h.Field)
	if err != nil {
		return err
	}
	if held && old.Version != h.Version { // another value has its own wait
		if err := Close(t, h.System, h.Record, h.Field); err != nil {
			return err
		}
	}
	h.Quiet = true
	if err := Open(t, h); err != nil {
		return err
	}
	if h, _, err = Load(t, h.System, h.Record, h.Field); err != nil { // for its opening time
		return err
	}
	h.Quiet = !h.IsRetryDue(t.Now)
	return Open(t, h)
}

// RetryMillis returns when the write behind a quiet hold from OpenTaken is tried again, in Unix
// milliseconds. It returns 0 for any other hold.
func (h *Hold) RetryMillis() int64 {
	if !h.Quiet || h.Code != CodeInvalid && h.Code != CodeCreateRefused {
		return 0
	}
	return h.SinceMillis + takenWaitMillis
}

// IsRetryDue reports whether h has a [Hold.RetryMillis] that is not after nowMillis.
func (h *Hold) IsRetryDue(nowMillis int64) bool {
	due := h.RetryMillis()
	return due != 0 && due <= nowMillis
}
