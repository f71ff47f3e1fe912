package wire

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

func encodeFeedBatch(b FeedBatch) (*syncv1.SubscribeResponse, error) {
	m := &syncv1.SubscribeResponse{
		Cursor: encodePosition(b.Cursor), Head: uint64(b.Head), PactVersion: b.PactVersion,
		Lineage: encodeLineage(b.Lineage),
	}
	for _, f := range b.Full {
		m.Full = append(m.Full, &syncv1.FullMember{Site: string(f.Site), Code: f.Code})
	}
	if n := len(b.Entries); n > MaxFeedEntries {
		return nil, Errorf(ReasonOversize, "%d entries, limit %d", n, MaxFeedEntries)
	}
	ops, size := make([]*crdt.Op, len(b.Entries)), 0
	for i := range b.Entries {
		e := &b.Entries[i]
		ops[i], size = &e.Register.Op, size+len(e.Register.Op.Value)
		if i > 0 && e.follows(&b.Entries[i-1]) {
			m.Runs[len(m.Runs)-1].Following++
		} else {
			m.Runs = append(m.Runs, &syncv1.EntryRun{Offset: uint64(e.Offset), Origin: encodePosition(e.Register.Origin)})
		}
	}
	if size > MaxFeedBytes && len(ops) > 1 {
		return nil, Errorf(ReasonOversize, "feed batch has %d bytes, limit %d", size, MaxFeedBytes)
	}
	m.Changes = crdt.AppendChangesOf(make([]byte, 0, size+len(ops)*opOverheadBytes), ops)
	return m, nil
}

// follows reports whether e continues a run that ends with previous.
func (e *Entry) follows(previous *Entry) bool {
	origin := previous.Register.Origin
	origin.Offset++
	return e.Offset == previous.Offset+1 && e.Register.Origin == origin
}

// decodeFeedBatch computes the digest of each op itself.
func decodeFeedBatch(pact crdt.Pact, m *syncv1.SubscribeResponse) (_ FeedBatch, err error) {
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
	ops, err := decodeOps(pact, m.GetChanges(), MaxFeedEntries)
	if err != nil {
		return FeedBatch{}, err
	}
	out.Entries = make([]Entry, 0, len(ops))
	last := crdt.Offset(0)
	for _, run := range m.GetRuns() {
		if uint64(run.GetFollowing()) >= uint64(len(ops)) {
			return FeedBatch{}, Errorf(ReasonMalformed, "feed batch has more offsets than ops")
		}
		offset, origin := crdt.Offset(run.GetOffset()), decodePosition(run.GetOrigin())
		for range 1 + run.GetFollowing() {
			if offset <= last {
				return FeedBatch{}, Errorf(ReasonMalformed, "entry %d: offset %d after %d", len(out.Entries), offset, last)
			}
			out.Entries = append(out.Entries, Entry{Offset: offset, Register: crdt.DecodedRegister(&ops[0], origin)})
			ops, last = ops[1:], offset
			offset++
			origin.Offset++
		}
	}
	if len(ops) > 0 {
		return FeedBatch{}, Errorf(ReasonMalformed, "feed batch has more ops than offsets")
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
