package wire

import (
	"cmp"
	"encoding/hex"
	"math"
	"time"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
	"github.com/entente-sync/entente/proto/ledger"
)

func encodeHandshakeRequest(req HandshakeRequest) *syncv1.HandshakeRequest {
	m := &syncv1.HandshakeRequest{
		Protocol: cmp.Or(req.Protocol, Protocol), Software: req.Software, Incarnation: req.Incarnation, Level: uint32(req.Level),
		Pacts: make([]string, len(req.Pacts)),
	}
	for i, p := range req.Pacts {
		m.Pacts[i] = string(p)
	}
	return m
}

// decodeHandshakeRequest also accepts an older protocol, so that the hub can tell the agent's partners why it stays away.
func decodeHandshakeRequest(m *syncv1.HandshakeRequest) (HandshakeRequest, error) {
	if m.GetProtocol() > Protocol {
		return HandshakeRequest{}, checkProtocol(m.GetProtocol())
	}
	if n := len(m.GetSoftware()); n > maxSoftwareBytes {
		return HandshakeRequest{}, Errorf(ReasonMalformed, "software version has %d bytes, limit %d", n, maxSoftwareBytes)
	}
	if n := len(m.GetPacts()); n > MaxPacts {
		return HandshakeRequest{}, Errorf(ReasonMalformed, "%d pacts, limit %d", n, MaxPacts)
	}
	req := HandshakeRequest{Protocol: m.GetProtocol(), Software: m.GetSoftware(), Incarnation: m.GetIncarnation()}
	req.Level = ledger.Level(min(m.GetLevel(), math.MaxUint8))
	for _, p := range m.GetPacts() {
		pact, err := decodePact(p)
		if err != nil {
			return HandshakeRequest{}, err
		}
		req.Pacts = append(req.Pacts, pact)
	}
	return req, nil
}

func encodeHandshakeResponse(resp HandshakeResponse) *syncv1.HandshakeResponse {
	m := &syncv1.HandshakeResponse{
		Protocol: cmp.Or(resp.Protocol, Protocol), Hub: resp.Hub, Epoch: uint64(resp.Epoch),
		TimeMs: resp.TimeMillis, MaxDriftMs: resp.MaxDrift.Milliseconds(),
		Pacts: make([]*syncv1.PactState, len(resp.Pacts)),
	}
	for i := range resp.Pacts {
		m.Pacts[i] = encodePactState(&resp.Pacts[i])
	}
	return m
}

func decodeHandshakeResponse(m *syncv1.HandshakeResponse) (HandshakeResponse, error) {
	if err := checkProtocol(m.GetProtocol()); err != nil {
		return HandshakeResponse{}, err
	}
	if raw, err := hex.DecodeString(m.GetHub()); err != nil || len(raw) != 16 {
		return HandshakeResponse{}, Errorf(ReasonMalformed, "hub id has %d bytes, want 32 hexadecimal digits", len(m.GetHub()))
	}
	if n := len(m.GetPacts()); n > MaxPacts {
		return HandshakeResponse{}, Errorf(ReasonMalformed, "%d pacts, limit %d", n, MaxPacts)
	}
	if ms := m.GetMaxDriftMs(); ms < 0 || ms > maxDriftMillis {
		return HandshakeResponse{}, Errorf(ReasonMalformed, "invalid maximum drift of %d ms", ms)
	}
	resp := HandshakeResponse{
		Protocol: m.GetProtocol(), Hub: m.GetHub(), Epoch: crdt.Epoch(m.GetEpoch()),
		TimeMillis: m.GetTimeMs(), MaxDrift: time.Duration(m.GetMaxDriftMs()) * time.Millisecond,
	}
	for _, p := range m.GetPacts() {
		state, err := decodePactState(p)
		if err != nil {
			return HandshakeResponse{}, err
		}
		resp.Pacts = append(resp.Pacts, state)
	}
	return resp, nil
}

func encodePactState(p *PactState) *syncv1.PactState {
	m := &syncv1.PactState{
		Pact: string(p.Pact), Refused: string(p.Refused),
		Document: p.Document, Version: p.Version, Head: uint64(p.Head),
	}
	m.Lineage = encodeLineage(p.Lineage)
	for _, a := range p.Authors {
		m.Authors = append(m.Authors, &syncv1.AuthorState{
			Author: encodeAuthor(a.Author), Seen: uint64(a.Seen), Applied: uint64(a.Applied), Reseeded: uint64(a.Reseeded),
		})
	}
	return m
}

func decodePactState(m *syncv1.PactState) (PactState, error) {
	pact, err := decodePact(m.GetPact())
	if err != nil {
		return PactState{}, err
	}
	if len(m.GetDocument()) > maxDocumentBytes || len(m.GetLineage()) > MaxLineage ||
		len(m.GetAuthors()) > MaxReportedAuthors || len(m.GetRefused()) > maxReasonBytes {
		return PactState{}, Errorf(ReasonMalformed, "state of pact %s: document of %d bytes, %d forks, %d authors",
			pact, len(m.GetDocument()), len(m.GetLineage()), len(m.GetAuthors()))
	}
	p := PactState{
		Pact: pact, Refused: Reason(m.GetRefused()),
		Document: m.GetDocument(), Version: m.GetVersion(), Head: crdt.Offset(m.GetHead()),
	}
	p.Lineage = decodeLineage(m.GetLineage())
	for _, a := range m.GetAuthors() {
		author, err := decodeAuthor(a.GetAuthor())
		if err != nil {
			return PactState{}, err
		}
		p.Authors = append(p.Authors, AuthorState{
			Author: author, Seen: crdt.Seq(a.GetSeen()), Applied: crdt.Seq(a.GetApplied()), Reseeded: crdt.Seq(a.GetReseeded()),
		})
	}
	return p, nil
}

func encodeLineage(l crdt.Lineage) (out []*syncv1.Fork) {
	for _, f := range l {
		out = append(out, &syncv1.Fork{
			Child: uint64(f.Child), Parent: uint64(f.Parent), At: uint64(f.At), From: uint64(f.From),
		})
	}
	return out
}

func decodeLineage(m []*syncv1.Fork) (out crdt.Lineage) {
	for _, f := range m {
		out = append(out, crdt.Fork{
			Child: crdt.Epoch(f.GetChild()), Parent: crdt.Epoch(f.GetParent()),
			At: crdt.Offset(f.GetAt()), From: crdt.Offset(f.GetFrom()),
		})
	}
	return out
}

func checkProtocol(v uint32) error {
	switch {
	case v > Protocol:
		return Errorf(ReasonVersionNewer, "protocol %d, newest supported is %d", v, Protocol)
	case v < Protocol:
		return Errorf(ReasonVersionOlder, "this version of Entente is too old for the hub (protocol %d, want %d); "+
			"upgrade it to %s or later, which keeps its data. Changes wait until then", v, Protocol, ledger.OwnLevel.Release())
	}
	return nil
}
