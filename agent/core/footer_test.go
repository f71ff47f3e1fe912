package core_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

const footer = "\n-- sent by mail"

// footerClient is a system that adds a footer to every comment and drops its correlation key.
type footerClient struct{ memory.Client }

func (c footerClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if w.Kind == connectors.WriteAddEntry || w.Kind == connectors.WriteUpdateEntry {
		w.Entry.Body, w.Correlation = w.Entry.Body+footer, ""
	}
	return c.Client.WriteOne(ctx, w)
}

func TestAmbiguousCommentWithFooterIsAddedOnce(t *testing.T) {
	t.Parallel()
	for _, fault := range []memory.Fault{{Kind: memory.FailAfter}, {Kind: memory.FailBefore, Class: connectors.ClassAmbiguous}} {
		t.Run(fmt.Sprint(fault.Kind), func(t *testing.T) {
			_, acme, globex, a, b := newSharedTicket(t, nil)
			globex.conn = footerClient{globex.conn}
			acme.comment(a, "yes")
			fault.Calls, fault.Times = []memory.Call{memory.CallAddEntry}, 1
			globex.sys.SetFaults(fault)
			acme.comment(a, "yes")
			acme.wantEntries(a, comments, "yes", "yes")
			globex.wantEntries(b, comments, "yes"+footer, "yes"+footer)
		})
	}
}

func TestCommentsWithFooterSurviveStoreLoss(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.conn = footerClient{globex.conn}
	for _, body := range []string{"no", "no way", "no"} {
		acme.comment(a, body)
	}
	globex.loseStore()
	w.runUntilIdle()
	acme.wantEntries(a, comments, "no", "no way", "no")
	globex.wantEntries(b, comments, "no"+footer, "no way"+footer, "no"+footer)
}

func TestLaterCommentIsNotMatchedToDeletedOne(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.deleteEntry(a, comments, acme.comment(a, "ok"))
	w.now += time.Hour.Milliseconds()
	acme.edit(a, "title", "x")
	w.runUntilIdle()
	globex.wantEntries(b, comments)
	globex.loseStore()
	w.runUntilIdle()
	w.now += 7 * 24 * time.Hour.Milliseconds()
	_, err := globex.sys.AddComment("sync", b, "> jane (acme): ok\nthe cable is broken", false, time.Time{})
	w.must(err)
	w.runUntilIdle()
	globex.wantEntries(b, comments, "> jane (acme): ok\nthe cable is broken")
	acme.wantEntries(a, comments, "> jane (acme): ok\nthe cable is broken")
}
