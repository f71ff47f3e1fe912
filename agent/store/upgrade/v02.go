package upgrade

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/migrate"
)

// FormatV02 is the format of the store of version 0.2.
const FormatV02 = 2

// ErrBusy means that version 0.2 was stopped during work that only it can finish.
var ErrBusy = errors.New("version 0.2 has not finished checking a table that went back in time")

const linksPrefix = 'l'

// convertV02 converts format 2 to 5.
func convertV02(ctx context.Context, d data, progress migrate.Progress) error {
	var former formerLinksV02
	for _, t := range []struct {
		prefix  byte
		convert func(tx store.Tx, key, value []byte) error
	}{
		{'z', checkBrakeV02},
		{'@', repack((*packedV02).record)},
		{'f', repack((*packedV02).record)}, // spilled registers
		{'r', repack((*packedV02).shadow)},
		{'D', repack((*packedV02).shadow)},
		{'i', repack((*packedV02).intent)},
		{'I', repack((*packedV02).intent)},
		{'~', repack((*packedV02).intent)},
		{'^', repack((*packedV02).duplicate)},
		{'2', repack((*packedV02).earlyWrites)},
		{'*', func(tx store.Tx, key, _ []byte) error { return tx.Delete(key) }},               // the hidden scopes
		{'s', editMessage(func(m *agentv1.SystemState) { m.ProtoReflect().SetUnknown(nil) })}, // takeover_millis
		{'v', editMessage(d.convertBindingVersion)},
		{linksPrefix, former.convertCopies},
		{linksPrefix, former.addOrigin},
	} {
		if err := rewrite(ctx, d.db, t.prefix, progress, t.convert); err != nil {
			return err
		}
	}
	return nil
}

// checkBrakeV02 fails for the row that marked the check of a restored table. Without that check, the table's old rows would count as edits.
func checkBrakeV02(_ store.Tx, key, _ []byte) error {
	if k := table.Key(key); k.Text(1) == "restore_check" {
		return fmt.Errorf("system %s: %w", k.Text(0), ErrBusy)
	}
	return nil
}

// convertBindingVersion keeps a version that cannot be converted as it is. It then fails to load if somebody rolls back to it.
func (d data) convertBindingVersion(m *agentv1.BindingVersion) {
	if converted, err := d.convertBinding(m.Source); err == nil {
		m.Source = converted
	}
}

// formerLinksV02 converts the former links, which are rows of the table of links whose first key part is a lineage. Each has a row
// under its sync's lineage "LOCATION/OTHERS", and one under "LOCATION/".
type formerLinksV02 struct{ lineages []string }

// convertCopies moves the fingerprints of a former link's copies from field 9 to field 12. Version 0.2 did not store the keys of
// the copies, so each gets a path that no entry has.
func (f *formerLinksV02) convertCopies(tx store.Tx, key, value []byte) error {
	lineage := table.Key(key).Text(0)
	if !strings.Contains(lineage, "/") {
		return nil
	}
	if !strings.HasSuffix(lineage, "/") && !slices.Contains(f.lineages, lineage) {
		f.lineages = append(f.lineages, lineage)
	}
	return editMessage(func(m *agentv1.Link) {
		former := m.GetFormer().ProtoReflect()
		if len(former.GetUnknown()) == 0 {
			return
		}
		fingerprints, _ := protowire.ConsumeBytes(former.GetUnknown()[1:]) // after the tag
		for b := range slices.Chunk(fingerprints[:len(fingerprints)/8*8], 8) {
			n := binary.LittleEndian.Uint64(b)
			m.Former.Copies = append(m.Former.Copies, &agentv1.FormerCopy{EntryPath: fmt.Sprintf("\x00\x00%016x", n), Fingerprint: n})
		}
		former.SetUnknown(nil)
	})(tx, key, value)
}

// formerSynced is shadow.FormerSynced.
const formerSynced = 1

// addOrigin derives the row of shadow.Lineage.OriginV02 from a former link.
func (f *formerLinksV02) addOrigin(tx store.Tx, key, value []byte) error {
	location := table.Key(key).Text(0)
	hash, isByKey := strings.CutPrefix(table.Key(key).Text(1), "k")
	if !isByKey || !strings.HasSuffix(location, "/") || strings.HasPrefix(location, "/") {
		return nil
	}
	var m agentv1.Link
	if err := unmarshal(value, &m); err != nil || m.GetFormer().GetCreatedMillis() == 0 { // a row of a table has no such time
		return err
	}
	source := &agentv1.OriginSource{Lineage: location}
	for _, lineage := range f.lineages {
		_, found, err := tx.Get(table.Join(linksPrefix, lineage, "r"+string(m.Former.Record)))
		if err != nil {
			return err
		}
		if found && strings.HasPrefix(lineage, location) {
			source.Lineage = lineage
		}
	}
	return put(tx, table.Join(linksPrefix, "/"+location, hash), &agentv1.Link{Origin: &agentv1.RecordOrigin{Traces: []*agentv1.OriginTrace{{
		Source: source, Copy: m.Former.Copy && m.Former.Follows == "", Retired: true, InScope: m.Former.State == formerSynced,
		CreatedMillis: m.Former.CreatedMillis, UpdatedMillis: m.Former.EndedMillis,
	}}}})
}

// editMessage returns a function that changes rows with messages of type M. They keep the fields that M does not know.
func editMessage[M any, P interface {
	*M
	proto.Message
}](edit func(P)) func(tx store.Tx, key, value []byte) error {
	return func(tx store.Tx, key, value []byte) error {
		m := P(new(M))
		if err := unmarshal(value, m); err != nil {
			return err
		}
		edit(m)
		return put(tx, key, m)
	}
}

func unmarshal(row []byte, m proto.Message) error {
	if body, n := protowire.ConsumeBytes(row); n != len(row) || proto.Unmarshal(body, m) != nil {
		return table.ErrCorrupt
	}
	return nil
}

func put(tx store.Tx, key []byte, m proto.Message) error {
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return err
	}
	return tx.Set(key, protowire.AppendBytes(nil, body))
}
