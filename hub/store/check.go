package store

import (
	"errors"
	"fmt"
	"io"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/pact"
)

// Summary describes the contents of a snapshot.
type Summary struct {
	Meta                      state.Meta
	Pacts, Authors, Registers uint64
	History                   uint64 // versions in the history, including current ones
}

// SnapshotMeta reads and checks only the first record of a snapshot.
func SnapshotMeta(r io.Reader) (meta state.Meta, err error) {
	err = readSnapshot(r, func(_ byte, value []byte) error {
		if meta, err = readMeta(value); err != nil {
			return err
		}
		return errStop
	})
	if err != nil {
		return state.Meta{}, fmt.Errorf("hub snapshot: %w", err)
	}
	return meta, nil
}

// CheckSnapshot verifies a snapshot without loading it: every checksum and record, the trailer, and
// each pact's digest. Because it retains no records, it cannot detect two that contradict each
// other; state.Machine.Restore does. It returns the same errors as ReadSnapshot.
func CheckSnapshot(r io.Reader) (Summary, error) {
	t := &summarizer{pacts: map[crdt.Pact]*command.PactDigest{}, names: newInterner()}
	err := readSnapshot(r, t.addRecord)
	if err == nil {
		err = t.compare()
	}
	if err != nil {
		return Summary{}, fmt.Errorf("hub snapshot: %w", err)
	}
	return t.Summary, nil
}

// summarizer recomputes the pact digests from rows.
type summarizer struct {
	Summary
	pacts   map[crdt.Pact]*command.PactDigest
	names   *interner
	opNames crdt.Interner
	scratch state.Image // reused for each record
}

func (t *summarizer) addRecord(kind byte, value []byte) error {
	if kind == kindHistory {
		t.History++
		_, _, err := decodeHistory(value, &t.opNames)
		return err
	}
	img := &t.scratch
	*img = state.Image{Pacts: img.Pacts[:0], Authors: img.Authors[:0], Registers: img.Registers[:0]}
	if err := decodeRow(img, kind, value, t.names); err != nil {
		return err
	}
	if kind == kindMeta {
		t.Meta = img.Meta
	}
	return t.addImage(img)
}

func (t *summarizer) addImage(img *state.Image) error {
	for i := range img.Pacts {
		if err := t.addPact(&img.Pacts[i]); err != nil {
			return err
		}
	}
	for i := range img.Authors {
		row := &img.Authors[i]
		sum, ok := t.pacts[row.Pact]
		if !ok {
			return fmt.Errorf("%w: author %s without pact %s", ErrDamaged, row.State.Author, row.Pact)
		}
		t.Authors++
		sum.Authors.Count++
		sum.Authors.Seen += uint64(row.State.Seen) + uint64(row.State.Reseeded)
		for _, run := range row.Refused {
			sum.Authors.Refused += uint64(run.To-run.From) + 1
		}
	}
	for _, s := range img.Registers {
		sum, ok := t.pacts[s.Register.Op.Key.Pact]
		if !ok {
			return fmt.Errorf("%w: register %s without its pact", ErrDamaged, s.Register.Op.Key)
		}
		t.Registers++
		sum.Registers.Add(s.Register.Digest)
		sum.Head = max(sum.Head, s.Offset)
	}
	return nil
}

func (t *summarizer) addPact(row *state.PactRow) error {
	doc, err := pact.Decode(row.Document)
	switch {
	case errors.Is(err, pact.ErrNewer):
		return fmt.Errorf("pact %s: %w: %w", row.Pact, ErrNewer, err)
	case err != nil:
		return fmt.Errorf("pact %s: %w", row.Pact, classify(err))
	}
	if doc.Name != row.Pact || t.pacts[row.Pact] != nil {
		return fmt.Errorf("%w: the row of pact %s contains pact %s, or is a duplicate", ErrDamaged, row.Pact, doc.Name)
	}
	t.Pacts++
	t.pacts[row.Pact] = &command.PactDigest{Pact: row.Pact, Version: doc.Version}
	return nil
}

// compare checks the recomputed digests against those in Meta.
func (t *summarizer) compare() error {
	for _, want := range t.Meta.Pacts {
		if got := t.pacts[want.Pact]; got == nil || *got != want {
			return fmt.Errorf("%w: pact %s does not match its recorded digest", ErrDamaged, want.Pact)
		}
	}
	if len(t.pacts) != len(t.Meta.Pacts) {
		return fmt.Errorf("%w: %d pacts, %d recorded", ErrDamaged, len(t.pacts), len(t.Meta.Pacts))
	}
	return nil
}
