package demo

import (
	"cmp"
	"context"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// maxTickets is the number of each side's newest tickets that the page shows.
const maxTickets = 8

// row is a ticket beside its copy, with Acme's first. A side that lacks it has a ticket without a key.
type row struct {
	Cells [2]cell
	// IsTour marks the tour's ticket.
	IsTour bool
}

// cell is a ticket at one side.
type cell struct {
	simkit.Ticket
	Side *sideView
}

// LastComment returns the newest comment, or nil.
func (c cell) LastComment() *simkit.Comment {
	if len(c.Comments) == 0 {
		return nil
	}
	return &c.Comments[len(c.Comments)-1]
}

// copyOf returns the key of the copy that the other side has of a ticket, or "".
func (s *server) copyOf(ctx context.Context, side int, key connectors.Key) connectors.Key {
	id := s.sides[side].explain(ctx, string(key), "title").GetRecord()
	for _, local := range s.sides[1-side].explain(ctx, id, "title").GetLocalRecords() {
		return connectors.Key(local.Key)
	}
	return ""
}

// rows returns the newest tickets of both sides: first the tour's, then those that the user has added or renamed, then
// the other shared ones. hidden is the number of tickets that are left out.
func (s *server) rows(ctx context.Context, sides [2]*sideView) (rows []row, hidden int) {
	tour := s.ticketKey()
	for i, side := range s.sides {
		tickets := side.tickets()
		hidden += len(tickets)
		for _, t := range slices.Backward(tickets[max(0, len(tickets)-maxTickets):]) {
			if slices.ContainsFunc(rows, func(r row) bool { return r.Cells[i].Key == t.Key }) {
				continue
			}
			var r row
			r.Cells[i], r.Cells[1-i] = cell{t, sides[i]}, cell{s.sides[1-i].ticket(s.copyOf(ctx, i, t.Key)), sides[1-i]}
			if other := r.Cells[1-i].Key; other != "" {
				// The link may be newer than the other ticket's row.
				rows = slices.DeleteFunc(rows, func(old row) bool { return old.Cells[1-i].Key == other })
			}
			r.IsTour = s.Guided && tour != "" && r.Cells[0].Key == tour
			rows = append(rows, r)
		}
	}
	for _, r := range rows {
		for _, c := range r.Cells {
			if c.Key != "" {
				hidden--
			}
		}
	}
	slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(s.rank(a), s.rank(b)) })
	return rows, hidden
}

func (s *server) rank(r row) int {
	switch {
	case r.IsTour:
		return 0
	case !s.seeds[cmp.Or(r.Cells[0].Fields["title"], r.Cells[1].Fields["title"])]:
		return 1
	case r.Cells[0].Key != "" && r.Cells[1].Key != "":
		return 2
	}
	return 3
}
