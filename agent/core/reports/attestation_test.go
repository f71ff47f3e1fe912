package reports

import (
	"reflect"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/storetest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// The exchange as a whole is tested in bench/sim, with an honest and with a hostile hub.

func sampleAttestation() attestation {
	h := attestation{position: crdt.Position{Epoch: 1<<63 + 7, Offset: 100}, version: 2, versionHash: [32]byte{2}}
	for i := range h.buckets {
		h.buckets[i] = bucket{localfeed.StampSum{High: 1, Low: 50}, [16]byte{byte(i)}}
	}
	return h
}

func TestAttestationRoundTrip(t *testing.T) {
	want := sampleAttestation()
	want.excused, want.otherEpochs, want.summary = allBuckets, []crdt.Epoch{3, 1<<64 - 1}, []byte("sealed")
	if got, ok := decodeAttestation(want.encode()); !ok || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v, want %v", got, ok, want)
	}
}

func TestHostileAttestationIsNotDecoded(t *testing.T) {
	h := sampleAttestation()
	valid := h.encode()
	with := func(key string, v value.Value) value.Value {
		parts := map[string]value.Value{}
		for _, name := range valid.Keys() {
			parts[name], _ = valid.Get(name)
		}
		parts[key] = v
		return value.Map(parts)
	}
	malformed := []value.Value{
		value.Null(), value.Int(1), value.List(valid), value.Map(nil),
		with("epoch", value.Int(0)), with("version", value.Int(0)), with("version", value.Int(1<<32)),
		with("excused", value.Int(-1)), with("excused", value.Int(1<<localfeed.NumBuckets)),
		with("version_hash", value.Bytes(make([]byte, 31))), with("buckets", value.Bytes(make([]byte, localfeed.NumBuckets*bucketBytes-1))),
		with("other_epochs", value.List(slices.Repeat([]value.Value{value.Int(1)}, maxOtherEpochs+1)...)),
	}
	for _, key := range valid.Keys() {
		malformed = append(malformed, with(key, value.Null()), with(key, value.Text("x")))
	}
	for _, v := range malformed {
		if _, ok := decodeAttestation(v); ok {
			t.Errorf("decoded %.200s", v)
		}
	}
}

func TestCompare(t *testing.T) {
	const bit = 1 << 3
	differ := func(stamps uint64) func(*view, *attestation) {
		return func(_ *view, h *attestation) {
			h.buckets[3] = bucket{localfeed.StampSum{High: 1, Low: stamps}, [16]byte{99}}
		}
	}
	ahead := func(v *view, _ *attestation) { v.delivered[3] = 101 }
	otherEpoch := func(_ *view, h *attestation) { h.position.Epoch = 8 }
	type changes = []func(own *view, theirs *attestation)
	for _, c := range []struct {
		name         string
		changes      changes
		before, want findings
	}{
		{name: "a match clears everything", before: findings{true, true, bit, bit}},
		{name: "partner has more", changes: changes{differ(51)}, want: findings{lacking: bit}},
		{name: "partner has more, although this agent read further", changes: changes{differ(51), ahead}, want: findings{lacking: bit}},
		{name: "partner has less of the same feed", changes: changes{differ(49)}, want: findings{differing: bit}},
		{name: "other ops with the same stamps", changes: changes{differ(50)}, want: findings{differing: bit}},
		{name: "a newer version", changes: changes{differ(49), ahead}},
		{name: "a newer version with the same stamp", changes: changes{differ(50), ahead}},
		{name: "a newer version clears nothing", changes: changes{differ(49), ahead}, before: findings{lacking: bit}, want: findings{lacking: bit}},
		{name: "this agent dropped an op", changes: changes{differ(51), func(v *view, _ *attestation) { v.excused = bit }}},
		{name: "partner dropped an op", changes: changes{differ(49), func(_ *view, h *attestation) { h.excused = bit }}},
		{name: "a drop excuses only its bucket", changes: changes{differ(51), func(v *view, _ *attestation) { v.excused = 1 }}, want: findings{lacking: bit}},
		{
			name: "a drop clears nothing", changes: changes{differ(51), func(v *view, _ *attestation) { v.excused = bit }},
			before: findings{lacking: bit}, want: findings{lacking: bit},
		},
		{name: "an earlier epoch", changes: changes{differ(51), otherEpoch}},
		{name: "a restore clears nothing", changes: changes{otherEpoch}, before: findings{lacking: bit}, want: findings{lacking: bit}},
		{
			name: "a concurrent epoch", want: findings{split: true},
			changes: changes{otherEpoch, func(v *view, h *attestation) { h.addEpoch(v.position.Epoch) }},
		},
		{name: "an earlier version", changes: changes{func(_ *view, h *attestation) { h.version, h.versionHash = 1, [32]byte{1} }}},
		{name: "a fork of an earlier version", changes: changes{func(_ *view, h *attestation) { h.version = 1 }}, want: findings{forked: true}},
		{name: "a later version", changes: changes{func(_ *view, h *attestation) { h.version = 3 }}},
	} {
		own, theirs := &view{attestation: sampleAttestation()}, sampleAttestation()
		own.delivered[3] = 100
		own.hashOf = func(version uint32) [32]byte { return map[uint32][32]byte{1: {1}, 2: {2}}[version] }
		for _, change := range c.changes {
			change(own, &theirs)
		}
		if got := own.compare(&theirs, c.before); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestRowsRoundTrip(t *testing.T) {
	storetest.CheckRows(t, lostOps, lostOp{crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}, Seq: 9}, 5})
}
