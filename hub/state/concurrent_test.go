package state_test

import (
	"reflect"
	"sync"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
)

// A feed reader and an exporter run concurrently with Apply. The reader ends up with the current state, and
// each export is complete.
func TestReadersWhileApplying(t *testing.T) {
	l := newLog(t)
	var wg sync.WaitGroup
	stop := make(chan struct{})
	seen := map[crdt.Key]*state.StoredRegister{}
	wg.Go(func() {
		var cursor crdt.Position
		for last := false; ; {
			s, err := l.m.Feed(tickets, cursor, 7, 1<<20)
			if err != nil {
				t.Error(err)
				return
			}
			for _, e := range s.Registers() {
				if e.Offset <= cursor.Offset {
					t.Errorf("offset %d is not after cursor %d", e.Offset, cursor.Offset)
				}
				seen[e.Register.Op.Key] = e
			}
			if cursor = s.Cursor; cursor.Offset < s.Head {
				continue
			}
			if last {
				return
			}
			select {
			case <-stop:
				last = true // read once more, since the head may have moved
			default:
			}
		}
	})
	exports := make(chan struct{}, 8)
	wg.Go(func() {
		for range exports {
			if err := l.m.Export(nil); err != nil {
				t.Error(err)
			}
			l.m.Digests()
			l.m.Authors(tickets, "acme", "main")
		}
	})
	for i := range 2000 {
		site := []crdt.Site{"acme", "globex"}[i%2]
		l.publish(epochOne, crdt.OpID{}, edit(author(site, 1), crdt.Seq(i/2+1), key(byte(i%7+1), "title"), int64(i), "x"))
		if i%100 == 99 {
			exports <- struct{}{}
		}
	}
	close(exports)
	close(stop)
	wg.Wait()
	for _, e := range feedAll(t, l.m, crdt.Position{}, 1000) {
		if !reflect.DeepEqual(seen[e.Register.Op.Key], e) {
			t.Fatalf("the reader missed %s", e.Register.Op.Key)
		}
	}
}
