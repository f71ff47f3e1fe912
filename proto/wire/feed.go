package wire

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/quota"
)

func encodeFeedBatch(b FeedBatch) (*syncv1.SubscribeResponse, error) {
	m := &syncv1.SubscribeResponse{
		Cursor: encodePosition(b.Cursor), Head: uint64(b.Head), PactVersion: b.PactVersion,
		Lineage: encodeLineage(b.Lineage),
	}
	for _, f := range b.Full {
		m.Full = append(m.Full, &syncv1.FullMember{Site: string(f.Site), Code: f.Code})
	}
	p := b.Packed
	if p == nil {
		p = new(PackedEntries)
		for i := range b.Entries {
			e := &b.Entries[i]
			p.Add(e.Offset, e.Register.Origin, e.Register.Op.AppendCanonical(nil))
		}
	}
	return m, p.attachTo(m)
}

// entriesField is the field number of SubscribeResponse.entries.
const entriesField = 1

// decodeFeedBatch decodes a SubscribeResponse without retaining its bytes. It computes the digest
// of each op itself.
func decodeFeedBatch(pact crdt.Pact, message frame, names *crdt.Interner) (FeedBatch, error) {
	var m syncv1.SubscribeResponse
	entries, err := splitRepeated(message, entriesField, &m, MaxFeedEntries)
	if err != nil {
		return FeedBatch{}, err
	}
	if n := len(entries); n > MaxFeedEntries {
		return FeedBatch{}, Errorf(ReasonMalformed, "%d entries, limit %d", n, MaxFeedEntries)
	}
	if n := len(m.GetLineage()); n > MaxLineage {
		return FeedBatch{}, Errorf(ReasonMalformed, "%d forks, limit %d", n, MaxLineage)
	}
	out := FeedBatch{
		Lineage: decodeLineage(m.GetLineage()),
		Cursor:  decodePosition(m.GetCursor()), Head: crdt.Offset(m.GetHead()), PactVersion: m.GetPactVersion(),
	}
	if out.Full, err = decodeFull(m.GetFull()); err != nil {
		return FeedBatch{}, err
	}
	values, err := newValueReader(entries, m.GetSharedProofBlocks())
	if err != nil {
		return FeedBatch{}, err
	}
	out.memory = entryPool.Get().(*[]Entry)
	*out.memory = slices.Grow((*out.memory)[:0], len(entries))[:len(entries)]
	out.Entries = *out.memory
	s := scanner{pact: pact, names: names}
	last := crdt.Offset(0)
	for i := range entries {
		e := &out.Entries[i]
		if err := s.entry(entries[i], e, &values); err != nil {
			return FeedBatch{}, Errorf(ReasonOf(err), "entry %d at offset %d: %w", i, e.Offset, err)
		}
		if e.Offset <= last {
			return FeedBatch{}, Errorf(ReasonMalformed, "entry %d: offset %d after %d", i, e.Offset, last)
		}
		last = e.Offset
	}
	if last > out.Cursor.Offset {
		return FeedBatch{}, Errorf(ReasonMalformed, "entry at offset %d beyond the cursor %d", last, out.Cursor.Offset)
	}
	return out, nil
}

func decodeFull(members []*syncv1.FullMember) (out []quota.Full, err error) {
	if len(members) > pact.MembersMax {
		return nil, Errorf(ReasonMalformed, "%d full members, limit %d", len(members), pact.MembersMax)
	}
	for _, m := range members {
		site, err := crdt.ParseSite(m.GetSite())
		if err != nil || !quota.IsLimit(m.GetCode()) {
			return nil, Errorf(ReasonMalformed, "a full member has an invalid site or code")
		}
		out = append(out, quota.Full{Site: site, Code: m.GetCode()})
	}
	return out, nil
}

func decodeCredits(m *syncv1.SubscribeRequest) (int, error) {
	if n := m.GetCredits(); n == 0 || n > MaxCredits {
		return 0, Errorf(ReasonCreditExcess, "grant of %d credits, want 1 to %d", n, MaxCredits)
	}
	return int(m.GetCredits()), nil
}
