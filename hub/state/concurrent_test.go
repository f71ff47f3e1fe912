package state_test

import (
	"reflect"
	"sync"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/table"
)

// A feed reader and a checkpoint writer run concurrently with Apply. Both end up with the current
// state.
func TestReadersWhileApplying(t *testing.T) {
	defer table.SetPageSizeForTest(1000)()
	l := newDiskLog(t)
	l.disk.shared = true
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
			entries, err := s.Decode()
			if err != nil {
				t.Error(err)
				return
			}
			for _, e := range entries {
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
	changes := make(chan *state.Changes, 8)
	wg.Go(func() {
		for img := range changes {
			l.disk.write(t, img)
			l.m.MarkPersisted(img)
			l.m.Digests()
			l.m.Authors(tickets, "acme", "main")
		}
	})
	for i := range 2000 {
		site := []crdt.Site{"acme", "globex"}[i%2]
		l.publish(epochOne, crdt.OpID{}, edit(author(site, 1), crdt.Seq(i/2+1), key(byte(i%7+1), "title"), int64(i), "x"))
		if i%100 == 99 {
			changes <- l.m.TakeChanges()
		}
	}
	close(changes)
	close(stop)
	wg.Wait()
	for _, e := range feedAll(t, l.m, crdt.Position{}, 1000) {
		if !reflect.DeepEqual(seen[e.Register.Op.Key], e) {
			t.Fatalf("the reader missed %s", e.Register.Op.Key)
		}
	}
	if !reflect.DeepEqual(l.disk.load(t).Image(), l.m.Image()) {
		t.Fatal("the state loaded from checkpoints differs")
	}
}

// An entry that is overwritten between TakeChanges and MarkPersisted stays dead after its page is
// compacted.
func TestOverwriteDuringCompaction(t *testing.T) {
	defer table.SetPageSizeForTest(1000)()
	l, inMemory := newDiskLog(t), newLog(t)
	seq := crdt.Seq(0)
	write := func(record byte) {
		seq++
		op := edit(author("acme", 1), seq, key(record, "title"), int64(seq), "a title of some length")
		if cur := inMemory.get(op.Key); cur != nil {
			op.Base.Pred = cur.Register.Op.ID()
		}
		for _, log := range []*log{l, inMemory} {
			if r := log.publish(epochOne, crdt.OpID{}, op)[0]; r.Outcome != state.OutcomeApplied {
				t.Fatalf("%+v", r)
			}
		}
	}
	for record := range byte(40) {
		write(record + 1)
	}
	l.disk.checkpoint(t, l.m)
	for _, record := range []byte{1, 2, 3, 4, 5} { // all in the first page
		write(record)
	}
	for record := range byte(40) { // seals the page with those overwrites
		write(record + 41)
	}
	budget := l.m.CompactionBytes()
	c := l.m.TakeChanges()
	if len(c.Compactions) == 0 {
		t.Fatal("test setup: no page needs compaction")
	}
	write(6)
	l.disk.write(t, c)
	for _, p := range c.Compactions {
		budget -= int64(len(l.disk.at(p.PageKey, c.Meta.Index)))
	}
	if budget < 0 {
		t.Errorf("compacted pages exceed CompactionBytes by %d bytes", -budget)
	}
	l.m.MarkPersisted(c)
	if !reflect.DeepEqual(l.m.Image(), inMemory.m.Image()) {
		t.Fatal("the state differs from that of a machine in memory")
	}
	for record := range byte(80) {
		write(record + 1)
	}
	l.disk.checkpoint(t, l.m)
	if !reflect.DeepEqual(l.m.Image(), inMemory.m.Image()) || !reflect.DeepEqual(l.disk.load(t).Image(), inMemory.m.Image()) {
		t.Fatal("the state differs from that of a machine in memory")
	}
}
