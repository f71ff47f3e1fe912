package core

import (
	"bytes"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

var update = flag.Bool("update", false, "rewrite the golden bytes")

// codec is a sample row of one table, with a function that decodes and re-encodes a row.
type codec struct {
	name      string
	sample    []byte
	roundTrip func([]byte) ([]byte, error)
}

// sampleUpdateIntent returns an intent that has only the fields of version 1.
func sampleUpdateIntent(id crdt.OpID) *intent {
	return &intent{
		ID: 4, Kind: connectors.WriteUpdate, State: stateInDoubt, Record: crdt.RecordID{1, 2, 3}, Key: "12", Revision: "r1", Mark: "7",
		CalledMillis: 10, SinceMillis: 20, Attempts: 1, Receipt: connectors.Receipt{Key: "12", Revision: "r2"}, Entry: connectors.EntryInput{Body: "b"},
		Fields: map[crdt.Field]intentField{"title": {
			Before:  tuple{"subject": value.Text("a")},
			Writes:  tuple{"subject": value.Text("b")},
			Version: shadow.Version{ID: id, Stamp: 5, Origin: crdt.Position{Epoch: 1, Offset: 2}},
		}},
	}
}

func sampleEntryIntent(id crdt.OpID) *intent {
	return &intent{
		ID: 4, Kind: connectors.WriteUpdateEntry, State: stateDone, Child: crdt.RecordID{1, 2, 3}, Collection: connectors.Worklogs, ContentDigest: "m", EntryVersion: id,
		Entry: connectors.EntryInput{Key: "7", At: time.UnixMilli(99).UTC(), Body: "b", Internal: true, Seconds: 60},
	}
}

func sampleFileIntent(id crdt.OpID) *intent {
	return &intent{
		ID: 4, Kind: connectors.WriteAddEntry, State: stateDone, Child: crdt.RecordID{1, 2, 3}, Collection: connectors.Attachments, ContentDigest: "m", EntryVersion: id,
		Entry: connectors.EntryInput{Name: "plan.txt", Bytes: 7},
	}
}

func roundTripSweep(b []byte) ([]byte, error) {
	v, err := decodeSweep(b)
	return encodeSweep(v), err
}

func roundTripRefRewrite(b []byte) ([]byte, error) {
	v, err := decodeRefRewrite(b)
	return encodeRefRewrite(v), err
}

func roundTripJobItem(b []byte) ([]byte, error) {
	v, err := decodeJobItem(b)
	return encodeJobItem(v), err
}

func roundTripPause(b []byte) ([]byte, error) {
	v, err := decodePause(b)
	return encodePause(v), err
}

func roundTripSystem(b []byte) ([]byte, error) {
	v, err := decodeSystem(b)
	return encodeSystem(v), err
}

func roundTripWork(b []byte) ([]byte, error) {
	v, err := decodeWork(b)
	return encodeWork(v), err
}

func roundTripJob(b []byte) ([]byte, error) {
	v, err := decodeJob(b)
	return encodeJob(&v), err
}

// codecs returns samples for the first version of each row, and for the fields that later versions
// added.
func codecs() []codec {
	return append(firstCodecs(), []codec{
		{"system-3", encodeSystem(systemState{InitialScanDone: true, LinksUnreadable: true}), roundTripSystem},
		{"system-4", encodeSystem(systemState{ProcessedMillis: 1, CheckedMillis: 2, Items: 3, Overtaken: 4}), roundTripSystem},
		{"work-2", encodeWork(workState{InBacklog: true}), roundTripWork},
		{"job-2", encodeJob(&Job{Kind: JobBackfill, State: JobPaused, listingDone: true}), roundTripJob},
		{"job-3", encodeJob(&Job{Kind: JobBackfill, State: JobPaused, RebindPending: true}), roundTripJob},
		{"job-item-2", encodeJobItem(jobItem{issued: true}), roundTripJobItem},
		{"job-item-3", encodeJobItem(jobItem{failures: 1, failedMillis: 2}), roundTripJobItem},
		{"sweep-2", encodeSweep(sweepState{Scanning: true, Cursor: []byte("c"), Pending: []connectors.Key{"a", "b"}}), roundTripSweep},
		{
			"mismatch-count", encodeMismatchCount(mismatchCount{SinceMillis: 1, Count: 2}),
			func(b []byte) ([]byte, error) { v, err := decodeMismatchCount(b); return encodeMismatchCount(v), err },
		},
		{
			"sync-loop", encodeSyncLoop(syncLoopState{Count: 1, Written: 2, Checksum: 3, ChecksumDelta: 4, HeldDigest: "f"}),
			func(b []byte) ([]byte, error) { v, err := decodeSyncLoop(b); return encodeSyncLoop(v), err },
		},
	}...)
}

func firstCodecs() []codec {
	id := crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}
	record := crdt.RecordID{1, 2, 3}
	return []codec{
		{
			"identity", encodeIdentity(&identity{Seed: [32]byte{1}, Incarnation: 2, Generation: 1, AheadMillis: -3, NextIntent: 4}),
			func(b []byte) ([]byte, error) { v, err := decodeIdentity(b); return encodeIdentity(&v), err },
		},
		{
			"system", encodeSystem(systemState{Cursor: []byte("c"), InFlight: 2, HourMillis: 3, Creates: 4, ListedMillis: 5}),
			roundTripSystem,
		},
		{
			"work", encodeWork(workState{DueMillis: 1, Issued: true, Requeue: true, Stale: true, Attempts: 2}),
			roundTripWork,
		},
		{
			"hold", encodeHold(Hold{
				System: "desk", Record: record, Field: "title", Key: "12", Code: "c", Message: "m",
				SinceMillis: 1, Outgoing: true, Version: id,
			}),
			func(b []byte) ([]byte, error) { v, err := decodeHold(b); return encodeHold(v), err },
		},
		{
			"resolution", encodeResolution(Resolution{Skip: true, AtMillis: 1, By: "ana", Reason: "r", code: "c", version: id}),
			func(b []byte) ([]byte, error) { v, err := decodeResolution(b); return encodeResolution(v), err },
		},
		{
			"job", encodeJob(&Job{
				Kind: JobBackfill, State: JobPaused, DryRun: true, SinceMillis: -1, Filter: "f", Rate: 2, By: "ana", StartedMillis: 3,
				ActiveMillis: 4, RunMillis: 5, EndedMillis: 6, TotalFinal: true, Total: 7, WaitReason: "rate", WaitUntilMillis: 8, cursor: []byte("c"), listing: true,
				Count: JobCount{Entered: 1, Connected: 2, Changed: 3, Held: 4, Unchanged: 5, Left: 6, Failed: 7},
			}),
			roundTripJob,
		},
		{"sweep", encodeSweep(sweepState{DueMillis: 1, After: "k"}), roundTripSweep},
		{"ref-rewrite", encodeRefRewrite(refRewrite{Pact: "p", Record: crdt.RecordID{1}, From: "k"}), roundTripRefRewrite},
		{"pause", encodePause(Pause{SinceMillis: 1, UntilMillis: 2, By: "ana", Reason: "r"}), roundTripPause},
		{"job-item", encodeJobItem(jobItem{issued: true, jobOnly: true, dryRun: true}), roundTripJobItem},
		{
			"brake", encodeBrake(brakeState{Engaged: true, SinceMillis: 1, WindowStartMillis: -2, Count: 3, Limit: 4}),
			func(b []byte) ([]byte, error) { v, err := decodeBrake(b); return encodeBrake(v), err },
		},
		{
			"brake-pass", encodeBrakePass(brakePass{BrakeChangeIn, id}),
			func(b []byte) ([]byte, error) { v, err := decodeBrakePass(b); return encodeBrakePass(v), err },
		},
		{
			"defended-edit", encodeDefendedEdit(&defendedEdit{
				Op: id, Merges: 1, Restates: crdt.Base{Pred: id, Origin: crdt.Position{Epoch: 1, Offset: 2}},
				Ancestors: []ancestorText{{ID: id, Origin: crdt.Position{Epoch: 3, Offset: 4}, Text: "t"}},
			}),
			func(b []byte) ([]byte, error) { v, err := decodeDefendedEdit(b); return encodeDefendedEdit(v), err },
		},
		{
			"intent", encodeIntent(sampleUpdateIntent(id)),
			func(b []byte) ([]byte, error) { v, err := decodeIntent(b); return encodeIntent(v), err },
		},
		{
			"file-intent", encodeIntent(sampleFileIntent(id)),
			func(b []byte) ([]byte, error) { v, err := decodeIntent(b); return encodeIntent(v), err },
		},
		{
			"entry-intent", encodeIntent(sampleEntryIntent(id)),
			func(b []byte) ([]byte, error) { v, err := decodeIntent(b); return encodeIntent(v), err },
		},
	}
}

// TestOldBytesStayReadable decodes rows as earlier versions wrote them.
func TestOldBytesStayReadable(t *testing.T) {
	path := filepath.Join("testdata", "rows-1.txt")
	if *update {
		var b strings.Builder
		for _, c := range codecs() {
			fmt.Fprintf(&b, "%s %s\n", c.name, hex.EncodeToString(c.sample))
		}
		if err := os.MkdirAll("testdata", 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	golden, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string][]byte{}
	for line := range strings.Lines(string(golden)) {
		name, digits, _ := strings.Cut(strings.TrimSpace(line), " ")
		if rows[name], err = hex.DecodeString(digits); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range codecs() {
		if again, err := c.roundTrip(rows[c.name]); err != nil || !bytes.Equal(again, c.sample) {
			t.Errorf("%s: %x reads as %x (%v)", c.name, rows[c.name], again, err)
		}
	}
}

func TestNewerRowsAreRefused(t *testing.T) {
	for _, c := range codecs() {
		newer := bytes.Clone(c.sample)
		newer[0]++
		if _, err := c.roundTrip(newer); !errors.Is(err, pack.ErrNewer) {
			t.Errorf("%s: %v", c.name, err)
		}
		for n := range c.sample {
			if _, err := c.roundTrip(c.sample[:n]); !errors.Is(err, pack.ErrCorrupt) {
				t.Errorf("%s cut to %d bytes: %v", c.name, n, err)
			}
		}
	}
}

// FuzzRows checks that decoding never panics, and that a decoded row survives a round trip.
func FuzzRows(f *testing.F) {
	for i, c := range codecs() {
		f.Add(byte(i), c.sample)
	}
	f.Fuzz(func(t *testing.T, which byte, b []byte) {
		all := codecs()
		c := all[int(which)%len(all)]
		once, err := c.roundTrip(b)
		if err != nil {
			return
		}
		twice, err := c.roundTrip(once)
		if err != nil || !bytes.Equal(once, twice) {
			t.Fatalf("%s: %x became %x (%v)", c.name, once, twice, err)
		}
	})
}
