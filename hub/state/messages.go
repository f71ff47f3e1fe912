package state

import (
	"bytes"
	"errors"
	"fmt"
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/hub/state/command"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

// This file converts the parts of the state that are in memory to and from the messages of storage.proto.

// unmarshalRow decodes the content of a row, whose checksum has been verified.
func unmarshalRow(content []byte, m proto.Message) error {
	err := command.Unmarshal(content, m)
	if errors.Is(err, command.ErrUnknownField) {
		return fmt.Errorf("%w: %w", ErrNewer, err)
	}
	return asDamage(err)
}

func messageRow(key []byte, m proto.Message) Row {
	content, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil { // unreachable: the messages have no required fields, and their strings are not validated
		panic(fmt.Sprintf("state: cannot encode a row: %v", err))
	}
	return newRow(key, content)
}

// fill copies a field of a message to an array, and reports whether it has that size.
func fill(array, field []byte) bool {
	return copy(array, field) == len(array) && len(field) == len(array)
}

func metaRow(m *Meta) Row {
	return messageRow([]byte{kindMeta}, &storagev1.StateMeta{
		Index: m.Index, Hub: m.Hub[:], Epoch: uint64(m.Epoch), Pacts: encodeDigests(m.Pacts),
		AuditIndex: m.AuditIndex, AuditPacts: encodeDigests(m.AuditPacts), MembershipDigest: m.MembershipDigest[:],
		ClockMs: m.ClockMillis, Erasures: m.Erasures,
	})
}

// decodeMeta decodes the first row of a state.
func decodeMeta(key, value []byte) (Meta, error) {
	content, _, err := openRow(key, value)
	if err != nil {
		return Meta{}, err
	}
	if !bytes.Equal(key, []byte{kindMeta}) {
		return Meta{}, errNoMeta
	}
	var in storagev1.StateMeta
	if err := unmarshalRow(content, &in); err != nil {
		return Meta{}, err
	}
	m := Meta{
		Index: in.Index, Epoch: crdt.Epoch(in.Epoch), AuditIndex: in.AuditIndex,
		ClockMillis: in.ClockMs, Erasures: in.Erasures,
	}
	if m.ClockMillis < 0 || !fill(m.Hub[:], in.Hub) || !fill(m.MembershipDigest[:], in.MembershipDigest) {
		return Meta{}, malformedRow("meta")
	}
	if m.Pacts, err = decodeDigests(in.Pacts); err != nil {
		return Meta{}, err
	}
	m.AuditPacts, err = decodeDigests(in.AuditPacts)
	return m, err
}

func encodeDigests(digests []command.PactDigest) (out []*storagev1.PactDigest) {
	for _, d := range digests {
		registers := d.Registers.Bytes()
		out = append(out, &storagev1.PactDigest{
			Pact: string(d.Pact), Version: d.Version, Head: uint64(d.Head), Registers: registers[:], Ledger: d.Ledger[:],
			Authors: d.Authors.Count, AuthorsSeen: d.Authors.Seen, AuthorsRefused: d.Authors.Refused,
		})
	}
	return out
}

func decodeDigests(messages []*storagev1.PactDigest) (out []command.PactDigest, err error) {
	for _, in := range messages {
		d := command.PactDigest{
			Pact: crdt.Pact(in.Pact), Version: in.Version, Head: crdt.Offset(in.Head),
			Authors: command.AuthorSum{Count: in.Authors, Seen: in.AuthorsSeen, Refused: in.AuthorsRefused},
		}
		var registers [crdt.MultisetBytes]byte
		if !fill(registers[:], in.Registers) || !fill(d.Ledger[:], in.Ledger) {
			return nil, malformedRow("meta")
		}
		d.Registers = crdt.MultisetFrom(registers)
		out = append(out, d)
	}
	return out, nil
}

func pactRow(p *pactState) Row {
	out := &storagev1.StoredPact{
		Records: int64(p.records), RowSum: uint64(p.rows),
		Pruned: uint64(p.pruning.done), LastLink: uint64(p.pruning.lastLink), PruneAfterMs: p.pruning.dueAfter,
	}
	if p.history != nil {
		out.HistorySinceMs, out.HistoryHead = p.history.since, uint64(p.history.head)
	}
	out.Lineage = command.EncodeLineage(p.lineage)
	for _, site := range lists.SortedKeys(p.storage.sites) {
		u := p.storage.sites[site]
		if u.Code == "" && u.bytes() == 0 {
			continue
		}
		account := &storagev1.Account{Site: string(site), Code: u.Code, Needed: u.Needed, Current: u.current, Orphans: u.orphans}
		for _, d := range u.History {
			account.History = append(account.History, &storagev1.Account_Day{Day: d.Day, Bytes: d.Bytes})
		}
		out.Accounts = append(out.Accounts, account)
	}
	return messageRow(pactKey(kindPact, p.pact.Name), out)
}

// decodePact returns the pact of a ledger that has an active version, without its authors, head and
// registers.
func decodePact(s *LedgerState, content []byte) (*pactState, error) {
	var in storagev1.StoredPact
	if err := unmarshalRow(content, &in); err != nil {
		return nil, err
	}
	p := newPactState()
	p.pact, p.ledger, p.required = s.Active().Pact, s.Ledger, requiredFields(s.Active().Pact)
	p.records, p.rows = int(in.Records), rowSum(in.RowSum)
	p.pruning = pruning{crdt.Offset(in.Pruned), crdt.Offset(in.LastLink), in.PruneAfterMs}
	if since := in.HistorySinceMs; since > 0 {
		p.history = &history{since: since, head: crdt.Offset(in.HistoryHead), days: int64(p.pact.Limits.HistoryDays)}
	}
	p.lineage = command.DecodeLineage(in.Lineage)
	for _, a := range in.Accounts {
		site := crdt.Site(a.Site)
		if p.storage.sites[site] != nil || a.Code != "" && !quota.IsLimit(a.Code) {
			return nil, malformedRow("pact")
		}
		u := p.storage.site(site)
		u.current, u.orphans = a.Current, a.Orphans
		p.storage.bytes += u.current
		p.storage.setFull(u, a.Code, a.Needed)
		for _, d := range a.History {
			p.storage.addReplaced(u, d.Day, d.Bytes)
		}
	}
	return p, nil
}

func authorRow(name crdt.Pact, a *author) Row {
	out := &storagev1.AuthorState{
		Site: string(a.name.Site), Agent: string(a.name.Agent), Incarnation: a.name.Incarnation,
		Seen: uint64(a.seen), Applied: uint64(a.applied), Reseeded: uint64(a.reseeded),
	}
	for _, r := range a.refused {
		out.Refused = append(out.Refused, &storagev1.RefusedRange{From: uint64(r.From), To: uint64(r.To), Reason: string(r.Reason)})
	}
	return messageRow(numberKey(kindAuthor, name, uint64(a.number)), out)
}

// loadAuthor adds the author with the given number, which must be the next one.
func (p *pactState) loadAuthor(number uint64, content []byte) error {
	var in storagev1.AuthorState
	if err := unmarshalRow(content, &in); err != nil {
		return err
	}
	name := crdt.Author{Site: crdt.Site(in.Site), Agent: crdt.AgentName(in.Agent), Incarnation: in.Incarnation}
	if number != uint64(len(p.authorList)) || p.authors[name] != nil {
		return fmt.Errorf("%w: an author of pact %s is missing or a duplicate", ErrDamaged, p.pact.Name)
	}
	a := p.addAuthor(name)
	if in.Seen > 0 {
		p.activate(a)
	}
	a.seen, a.applied, a.reseeded = crdt.Seq(in.Seen), crdt.Seq(in.Applied), crdt.Seq(in.Reseeded)
	var last crdt.Seq
	for _, r := range in.Refused {
		refused := refusedRange{From: crdt.Seq(r.From), To: crdt.Seq(r.To), Reason: wire.Reason(r.Reason)}
		if refused.From <= last || refused.To < refused.From || refused.To > a.seen {
			return malformedRow("author")
		}
		a.refused, last = append(a.refused, refused), refused.To
	}
	p.sumSeen += uint64(a.seen) + uint64(a.reseeded)
	p.sumRefused += a.numRefused()
	return nil
}

func membershipRow(ms *Membership) Row {
	out := &storagev1.Membership{}
	for _, n := range ms.Nodes {
		out.Nodes = append(out.Nodes, &storagev1.MembershipNode{
			Name: n.Name, NodeAddress: n.NodeAddress, AgentAddress: n.AgentAddress, Software: n.Software,
			FeatureVersion: uint32(n.FeatureVersion), ExpiresMs: n.ExpiresMillis,
			Removed: n.Removed, RemovalReason: n.RemovalReason, UpdatedMs: n.UpdatedMillis,
		})
	}
	for _, a := range ms.Agents {
		out.Agents = append(out.Agents, &storagev1.MembershipAgent{
			Site: string(a.Site), Name: string(a.Name), EnrolledMs: a.EnrolledMillis, KeyHash: a.KeyHash[:], Fingerprint: a.Fingerprint[:],
			RevokedMs: a.RevokedMillis, RevokeReason: a.RevokeReason,
			TokenHash: a.TokenHash[:], TokenExpiresMs: a.TokenExpiresMillis, TokenUsed: a.TokenUsed, Guest: a.Guest,
		})
	}
	return messageRow([]byte{kindMembership}, out)
}

func decodeMembership(content []byte) (*Membership, error) {
	var in storagev1.Membership
	if err := unmarshalRow(content, &in); err != nil {
		return nil, err
	}
	ms := &Membership{}
	for _, n := range in.Nodes {
		if n.FeatureVersion > math.MaxUint8 {
			return nil, malformedRow("membership")
		}
		ms.Nodes = append(ms.Nodes, NodeState{
			Name: n.Name, NodeAddress: n.NodeAddress, AgentAddress: n.AgentAddress, Software: n.Software,
			FeatureVersion: command.FeatureVersion(n.FeatureVersion), ExpiresMillis: n.ExpiresMs,
			Removed: n.Removed, RemovalReason: n.RemovalReason, UpdatedMillis: n.UpdatedMs,
		})
	}
	for _, m := range in.Agents {
		a := AgentState{
			Site: crdt.Site(m.Site), Name: crdt.AgentName(m.Name), EnrolledMillis: m.EnrolledMs, Guest: m.Guest,
			RevokedMillis: m.RevokedMs, RevokeReason: m.RevokeReason, TokenExpiresMillis: m.TokenExpiresMs, TokenUsed: m.TokenUsed,
		}
		if !fill(a.KeyHash[:], m.KeyHash) || !fill(a.Fingerprint[:], m.Fingerprint) || !fill(a.TokenHash[:], m.TokenHash) {
			return nil, malformedRow("membership")
		}
		ms.Agents = append(ms.Agents, a)
	}
	return ms, nil
}
