package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
)

func TestEditFromTheFutureIsClampedAndTold(t *testing.T) {
	w, acme, _, a, _ := calm(t, nil)
	w.must(acme.sys.Edit("jane", a, fields("title", "later"), time.UnixMilli(w.now).Add(time.Hour)))
	acme.tell(a)
	if at := acme.register(a, "title").Op.Stamp.Millis(); at != w.now {
		t.Errorf("the stamp is %d ms ahead", at-w.now)
	}
	if !slices.ContainsFunc(acme.roadOf(a), func(l journal.Line) bool { return strings.Contains(l.Note, "1h0m0s ahead") }) {
		t.Errorf("the journal has %+v", acme.roadOf(a))
	}
}

func TestThrottledSystemGetsTheNewestValueOnly(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	globex.sys.SetFaults(memory.Fault{
		Kind: memory.FailBefore, Share: 1, Class: connectors.ClassThrottled, Duration: time.Minute, Calls: []memory.Call{memory.CallUpdate},
	})
	before := globex.writes
	for i := range 10 {
		acme.edit(a, "title", fmt.Sprint("take ", i))
		acme.tell(a)
		for globex.feed() || globex.work() {
		}
	}
	globex.sys.SetFaults()
	w.rest()
	globex.shows(b, "title", "take 9")
	if n := globex.writes - before; n != 2 {
		t.Errorf("%d calls, want one that is refused and one that is not", n)
	}
}
