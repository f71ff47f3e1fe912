package upgrade

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newStore(t *testing.T) *store.Badger {
	db, err := store.Open(t.TempDir())
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return db
}

// Each line of the file has a kind of row, and the same sample as 0.2 and as 0.3 encode it.
func TestPackedRowsBecomeThoseOfTheNextVersion(t *testing.T) {
	text, err := os.ReadFile("testdata/packed-v02.txt")
	must(t, err)
	kinds := map[string]func(*packedV02){
		"record": (*packedV02).record, "shadow": (*packedV02).shadow, "intent": (*packedV02).intent,
		"duplicate": (*packedV02).duplicate, "earlyWrites": (*packedV02).earlyWrites,
	}
	for line := range strings.Lines(string(text)) {
		var kind string
		var old, want []byte
		_, err := fmt.Sscanf(line, "%s %x %x", &kind, &old, &want)
		must(t, err)
		must(t, store.NewMemory().Update(func(tx store.Tx) error {
			key := []byte("key")
			for length := range len(old) {
				if err := repack(kinds[kind])(tx, key, old[:length]); !errors.Is(err, table.ErrCorrupt) {
					t.Errorf("the first %d bytes of a %s: got %v, want ErrCorrupt", length, kind, err)
				}
			}
			must(t, repack(kinds[kind])(tx, key, old))
			got, _, err := tx.Get(key)
			if !bytes.Equal(got, want) {
				t.Errorf("%s:\n got %x\nwant %x", kind, got, want)
			}
			return err
		}))
		delete(kinds, kind)
	}
	if len(kinds) > 0 {
		t.Errorf("%d kinds have no sample", len(kinds))
	}
}

func TestFormerLinksKeepTheirCopiesAndGetAnOrigin(t *testing.T) {
	const fingerprint, tickets = 0x0102030405060708, 2500 // more than one transaction takes
	lineage, db := shadow.NewLineage("jira", []string{"globex"}), newStore(t)
	old := &agentv1.FormerLink{State: formerSynced, Copy: true, CreatedMillis: 5, EndedMillis: 9}
	old.ProtoReflect().SetUnknown(protowire.AppendBytes(protowire.AppendTag(nil, 9, protowire.BytesType), binary.LittleEndian.AppendUint64(nil, fingerprint)))
	keyOf := func(i int) connectors.Key { return connectors.Key(fmt.Sprint(i)) }
	must(t, db.Update(func(tx store.Tx) error {
		for i := range tickets {
			id := crdt.RecordID{1, byte(i), byte(i >> 8)}
			old.Record = id[:]
			for _, key := range []table.Key{lineage.ByKey(keyOf(i)).Key(), lineage.Alone().ByKey(keyOf(i)).Key(), lineage.ByRecord(id).Key()} {
				must(t, put(tx, key, &agentv1.Link{Former: old}))
			}
		}
		return nil
	}))
	must(t, convertV02(t.Context(), data{db: db}, func(int) {}))
	must(t, db.View(func(tx store.Tx) error {
		for i := range tickets {
			former, err := lineage.ByKey(keyOf(i)).Load(tx)
			must(t, err)
			origin, err := lineage.OriginV02(keyOf(i)).Load(tx)
			must(t, err)
			if len(former.Copies) != 1 || former.Copies[fmt.Sprintf("\x00\x00%016x", fingerprint)] != fingerprint || former.State != shadow.FormerSynced {
				t.Fatalf("ticket %d has the former link %+v", i, former)
			}
			if traces := origin.Traces; len(traces) != 1 || traces[0].Lineage != lineage || !traces[0].Copy || traces[0].Created != 5 || traces[0].Updated != 9 {
				t.Fatalf("ticket %d has the traces %+v", i, traces)
			}
		}
		return nil
	}))
}

func TestUnfinishedCheckOfARestoredTableIsRefused(t *testing.T) {
	db := newStore(t)
	must(t, db.Update(func(tx store.Tx) error { return put(tx, table.Join('z', "orders", "restore_check"), &agentv1.Brake{}) }))
	if err := convertV02(t.Context(), data{db: db}, func(int) {}); !errors.Is(err, ErrBusy) {
		t.Errorf("got %v, want ErrBusy", err)
	}
}
