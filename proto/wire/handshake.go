package wire

import (
	"cmp"
	"encoding/hex"
	"time"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func encodeHandshakeRequest(req HandshakeRequest) *syncv1.HandshakeRequest {
	return &syncv1.HandshakeRequest{
		Protocol: cmp.Or(req.Protocol, Protocol), Software: req.Software, Incarnation: req.Incarnation,
		Pacts: lists.Strings(req.Pacts),
	}
}

func decodeHandshakeRequest(m *syncv1.HandshakeRequest) (HandshakeRequest, error) {
	if err := checkProtocol(m.Protocol); err != nil {
		return HandshakeRequest{}, err
	}
	if n := len(m.Software); n > maxSoftwareBytes {
		return HandshakeRequest{}, Errorf(ReasonMalformed, "software version has %d bytes, limit %d", n, maxSoftwareBytes)
	}
	if n := len(m.Pacts); n > MaxPacts {
		return HandshakeRequest{}, Errorf(ReasonMalformed, "%d pacts, limit %d", n, MaxPacts)
	}
	req := HandshakeRequest{Protocol: m.Protocol, Software: m.Software, Incarnation: m.Incarnation}
	for _, p := range m.Pacts {
		pact, err := decodePact(p)
		if err != nil {
			return HandshakeRequest{}, err
		}
		req.Pacts = append(req.Pacts, pact)
	}
	return req, nil
}

func encodeHandshakeResponse(resp HandshakeResponse) *syncv1.HandshakeResponse {
	return &syncv1.HandshakeResponse{
		Protocol: cmp.Or(resp.Protocol, Protocol), Hub: resp.Hub, Epoch: uint64(resp.Epoch),
		TimeMs: resp.TimeMillis, MaxDriftMs: resp.MaxDrift.Milliseconds(),
		Pacts: lists.Map(resp.Pacts, encodePactState),
	}
}

func decodeHandshakeResponse(m *syncv1.HandshakeResponse) (HandshakeResponse, error) {
	if err := checkProtocol(m.Protocol); err != nil {
		return HandshakeResponse{}, err
	}
	if raw, err := hex.DecodeString(m.Hub); err != nil || len(raw) != 16 {
		return HandshakeResponse{}, Errorf(ReasonMalformed, "hub id has %d bytes, want 32 hexadecimal digits", len(m.Hub))
	}
	if n := len(m.Pacts); n > MaxPacts {
		return HandshakeResponse{}, Errorf(ReasonMalformed, "%d pacts, limit %d", n, MaxPacts)
	}
	if ms := m.MaxDriftMs; ms < 0 || ms > maxDriftMillis {
		return HandshakeResponse{}, Errorf(ReasonMalformed, "invalid maximum drift of %d ms", ms)
	}
	resp := HandshakeResponse{
		Protocol: m.Protocol, Hub: m.Hub, Epoch: crdt.Epoch(m.Epoch),
		TimeMillis: m.TimeMs, MaxDrift: time.Duration(m.MaxDriftMs) * time.Millisecond,
	}
	for _, p := range m.Pacts {
		state, err := decodePactState(p)
		if err != nil {
			return HandshakeResponse{}, err
		}
		resp.Pacts = append(resp.Pacts, state)
	}
	return resp, nil
}

func encodePactState(p PactState) *syncv1.PactState {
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
	pact, err := decodePact(m.Pact)
	if err != nil {
		return PactState{}, err
	}
	if len(m.Document) > maxDocumentBytes || len(m.Lineage) > MaxLineage ||
		len(m.Authors) > MaxReportedAuthors || len(m.Refused) > maxReasonBytes {
		return PactState{}, Errorf(ReasonMalformed, "state of pact %s: document of %d bytes, %d forks, %d authors",
			pact, len(m.Document), len(m.Lineage), len(m.Authors))
	}
	p := PactState{
		Pact: pact, Refused: Reason(m.Refused),
		Document: m.Document, Version: m.Version, Head: crdt.Offset(m.Head),
	}
	p.Lineage = decodeLineage(m.Lineage)
	for _, a := range m.Authors {
		author, err := decodeAuthor(a.Author)
		if err != nil {
			return PactState{}, err
		}
		p.Authors = append(p.Authors, AuthorState{
			Author: author, Seen: crdt.Seq(a.Seen), Applied: crdt.Seq(a.Applied), Reseeded: crdt.Seq(a.Reseeded),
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
			Child: crdt.Epoch(f.Child), Parent: crdt.Epoch(f.Parent),
			At: crdt.Offset(f.At), From: crdt.Offset(f.From),
		})
	}
	return out
}

func checkProtocol(v uint32) error {
	switch {
	case v > Protocol:
		return Errorf(ReasonVersionNewer, "protocol %d, newest supported is %d", v, Protocol)
	case v < Protocol:
		return Errorf(ReasonVersionOlder, "protocol %d, want %d", v, Protocol)
	}
	return nil
}
