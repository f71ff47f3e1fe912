package cursor

import (
	"maps"
	"time"
)

// How often EndSearchPass reaches back, and how far.
const (
	relistInterval = 15 * time.Minute
	relistDepth    = time.Hour
)

// Watermark is the part of a cursor that follows the records updated since a time. A connector embeds it
// beside its own position among the pages. Times are on the system's clock. The zero value lists all records.
//
// A listing is a series of passes, each from its first page to its last. A record can change after a pass
// has gone by it, and a change can become visible later than its timestamp. So the first response of a pass
// decides where the next pass starts, whatever the order of the records.
type Watermark struct {
	// Since is the lower bound of the current pass, or zero if it has none. The vendor's filter decides whether it is inclusive.
	Since time.Time `json:"since,omitzero"`
	// InPass is set from the first response of a pass to its end. Next is then the lower bound of the next pass.
	InPass bool      `json:"in_pass,omitempty"`
	Next   time.Time `json:"next,omitzero"`
	// Listed holds the timestamps of the rows that were listed and that a pass will find again, by id, in
	// Unix milliseconds.
	Listed map[string]int64 `json:"listed,omitempty"`
	// Relisted is the usual start of the last pass that reached back; see EndSearchPass.
	Relisted time.Time `json:"relisted,omitzero"`
}

// Observe records a response, and does nothing unless it is the first of its pass. final is the time before
// which every change was visible to the request, usually the response's date minus the system's lag.
//
// A final that is not after 1970, as one computed from a missing date, makes the next pass repeat this one.
// Any other may be before Since, so that the listing follows a clock that was set back.
func (w *Watermark) Observe(final time.Time) {
	if w.InPass {
		return
	}
	w.InPass, w.Next = true, w.Since
	if final.Unix() > 0 {
		w.Next = final.UTC()
	}
}

// EndPass moves to the next pass. Call it after the last page.
func (w *Watermark) EndPass() {
	if w.InPass {
		w.Since, w.InPass, w.Next = w.Next, false, time.Time{}
	}
	maps.DeleteFunc(w.Listed, func(_ string, updated int64) bool { return updated < w.Since.UnixMilli() })
}

// EndSearchPass is EndPass for a listing that comes from a search index. An index can lag far longer than
// usual, as after a bulk import, and each pass overlaps the last only by the usual lag. So some passes begin
// earlier, and find every change that was indexed within an hour. The agent skips the other records of such a
// pass by their revisions.
func (w *Watermark) EndSearchPass() {
	w.EndPass()
	switch {
	case w.Relisted.IsZero():
		w.Relisted = w.Since
	case w.Since.Sub(w.Relisted) >= relistInterval:
		w.Since, w.Relisted = w.Relisted.Add(-relistDepth), w.Since
	}
}

// WasListed reports whether MarkListed has recorded this version of a row.
func (w *Watermark) WasListed(id string, updated time.Time) bool {
	at, ok := w.Listed[id]
	return ok && at == updated.UnixMilli()
}

// MarkListed records a version of a row if the next pass will find it again. Call it after Observe, and only
// if the row cannot change again under the same id and timestamp. limit bounds the size of the cursor: further
// rows are listed by every pass that finds them.
func (w *Watermark) MarkListed(id string, updated time.Time, limit int) {
	delete(w.Listed, id)
	if updated.Before(w.Next) || len(w.Listed) >= limit {
		return
	}
	if w.Listed == nil {
		w.Listed = map[string]int64{}
	}
	w.Listed[id] = updated.UnixMilli()
}
