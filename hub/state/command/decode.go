package command

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/entente-sync/entente/crdt"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

// decodeMessage decodes a LogEntry message.
func (d *Decoder) decodeMessage(b []byte) (Entry, error) {
	var m storagev1.LogEntry
	if err := Unmarshal(b, &m); errors.Is(err, ErrUnknownField) {
		return Entry{}, fmt.Errorf("%w: %w", ErrKind, err)
	} else if err != nil {
		return Entry{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if m.SiteStoredBytes < 0 {
		return Entry{}, fmt.Errorf("%w: negative storage limit", ErrMalformed)
	}
	e := Entry{TimeMillis: m.TimeMs, MaxDriftMillis: m.MaxDriftMs, SiteStoredBytes: m.SiteStoredBytes}
	for _, in := range m.Commands {
		var f fields
		c := d.decodeCommand(in, &f)
		if c == nil {
			return Entry{}, ErrKind
		}
		if f.err != nil {
			return Entry{}, fmt.Errorf("%w: %T: %w", ErrMalformed, c, f.err)
		}
		e.Commands = append(e.Commands, c)
	}
	return e, nil
}

// decodeCommand returns nil for an unknown command. The result is valid only if f has no error.
func (d *Decoder) decodeCommand(in *storagev1.Command, f *fields) Command {
	switch in := in.GetCommand().(type) {
	case *storagev1.Command_Bootstrap:
		c := &Bootstrap{Epoch: crdt.Epoch(in.Bootstrap.Epoch)}
		f.fill(c.Hub[:], in.Bootstrap.Hub)
		return c
	case *storagev1.Command_Fork:
		return &Fork{Parent: crdt.Epoch(in.Fork.Parent), Child: crdt.Epoch(in.Fork.Child)}
	case *storagev1.Command_ErasePact:
		return &ErasePact{Pact: f.pact(in.ErasePact.Pact)}
	case *storagev1.Command_Publish:
		m := in.Publish
		c := &Publish{Epoch: crdt.Epoch(m.Epoch), After: f.opID(m.After), Ops: d.decodeOps(m.Changes, f)}
		c.Site, c.Agent, c.Pact = f.caller(m.Caller)
		return c
	case *storagev1.Command_Audit:
		return &Audit{}
	case *storagev1.Command_Reseed:
		return f.reseed(in.Reseed, d.decodeOps(in.Reseed.Changes, f))
	case *storagev1.Command_AppendLedger:
		return f.appendLedger(in.AppendLedger)
	case *storagev1.Command_Node:
		return f.node(in.Node)
	case *storagev1.Command_Tally:
		return f.tally(in.Tally)
	case *storagev1.Command_Agent:
		return f.agent(in.Agent)
	}
	return nil
}

func (d *Decoder) decodeOps(changes []byte, f *fields) []crdt.Op {
	ops, err := crdt.DecodeChanges(d.ops, changes)
	if err != nil {
		f.err = err
		return nil
	}
	added := slices.Clip(ops[len(d.ops):])
	d.ops = ops
	return added
}

// fields converts the fields of one command, and records a violation of their limits.
type fields struct{ err error }

func (f *fields) limit(size, limit int) {
	if size > limit {
		f.err = fmt.Errorf("a field of size %d exceeds its limit of %d", size, limit)
	}
}

func (f *fields) text(s string, maxBytes int) string {
	f.limit(len(s), maxBytes)
	return s
}

func (f *fields) uint8(n uint32) uint8 {
	f.limit(int(min(n, math.MaxInt32)), math.MaxUint8)
	return uint8(n)
}

// fill copies a field that must have the size of the array.
func (f *fields) fill(array, field []byte) {
	if copy(array, field); len(field) != len(array) {
		f.err = fmt.Errorf("a field has %d bytes, want %d", len(field), len(array))
	}
}

func (f *fields) pact(s string) crdt.Pact { return crdt.Pact(f.text(s, crdt.NameBytesMax+1)) }

func (f *fields) names(site, agent string) (crdt.Site, crdt.AgentName) {
	return crdt.Site(f.text(site, crdt.NameBytesMax)), crdt.AgentName(f.text(agent, crdt.NameBytesMax))
}

func (f *fields) caller(m *storagev1.Caller) (crdt.Site, crdt.AgentName, crdt.Pact) {
	site, agent := f.names(m.GetSite(), m.GetAgent())
	return site, agent, f.pact(m.GetPact())
}

func (f *fields) opID(m *storagev1.OpID) crdt.OpID {
	site, agent := f.names(m.GetSite(), m.GetAgent())
	return crdt.OpID{Author: crdt.Author{Site: site, Agent: agent, Incarnation: m.GetIncarnation()}, Seq: crdt.Seq(m.GetSeq())}
}

func decodePosition(m *storagev1.Position) crdt.Position {
	return crdt.Position{Epoch: crdt.Epoch(m.GetEpoch()), Offset: crdt.Offset(m.GetOffset())}
}

func (f *fields) reseed(m *storagev1.ReseedCommand, ops []crdt.Op) *Reseed {
	c := &Reseed{Epoch: crdt.Epoch(m.Epoch), Registers: make([]wire.ReseedRegister, len(ops))}
	c.Site, c.Agent, c.Pact = f.caller(m.Caller)
	if f.err != nil {
		return c
	}
	if len(ops) != len(m.Registers) {
		f.err = fmt.Errorf("%d ops for %d registers", len(ops), len(m.Registers))
		return c
	}
	for i, r := range m.Registers {
		c.Registers[i] = wire.ReseedRegister{Op: ops[i], Origin: decodePosition(r.Origin), ReadAt: decodePosition(r.ReadAt)}
	}
	c.Lineage = DecodeLineage(m.Lineage)
	if end := m.End; end != nil {
		c.End = &wire.ReseedEnd{After: f.opID(end.After), Cursors: lists.Map(end.Cursors, decodePosition)}
	}
	return c
}

func (f *fields) appendLedger(m *storagev1.AppendLedgerCommand) *AppendLedger {
	c := &AppendLedger{}
	c.Site, c.Agent, c.Pact = f.caller(m.Caller)
	f.limit(len(m.Entries), MaxLedgerEntries)
	for _, e := range m.Entries {
		f.limit(len(e), ledger.MaxEntryBytes)
		c.Entries = append(c.Entries, e)
	}
	return c
}

func (f *fields) node(m *storagev1.NodeCommand) *Node {
	return &Node{
		Action: NodeAction(f.uint8(m.Action)), Name: f.text(m.Name, crdt.NameBytesMax),
		NodeAddress: f.text(m.NodeAddress, maxAddressBytes), AgentAddress: f.text(m.AgentAddress, maxAddressBytes),
		Software: f.text(m.Software, MaxSoftwareBytes), FeatureVersion: FeatureVersion(f.uint8(m.FeatureVersion)),
		ExpiresMillis: m.ExpiresMs, RemovalReason: f.text(m.RemovalReason, MaxRemovalReasonBytes),
	}
}

// maxNodeNameBytes limits the length of a node name in a Tally.
const maxNodeNameBytes = 255

func (f *fields) tally(m *storagev1.TallyCommand) *Tally {
	c := &Tally{Index: m.Index}
	for _, in := range m.Votes {
		v := Vote{Node: f.text(in.Node, maxNodeNameBytes), Voter: in.Voter, Answered: in.Answered}
		f.fill(v.Digest[:], in.Digest)
		c.Votes = append(c.Votes, v)
	}
	return c
}

func (f *fields) agent(m *storagev1.AgentCommand) *Agent {
	c := &Agent{Action: AgentAction(f.uint8(m.Action)), Millis: m.TimeMs, Reason: f.text(m.Reason, MaxRemovalReasonBytes), Guest: m.Guest}
	c.Site, c.Name = f.names(m.Site, m.Name)
	f.fill(c.SecretHash[:], m.SecretHash)
	f.fill(c.KeyHash[:], m.KeyHash)
	f.fill(c.Fingerprint[:], m.Fingerprint)
	return c
}

// DecodeLineage is the inverse of EncodeLineage.
func DecodeLineage(forks []*storagev1.Fork) (out crdt.Lineage) {
	for _, f := range forks {
		out = append(out, crdt.Fork{Child: crdt.Epoch(f.Child), Parent: crdt.Epoch(f.Parent), At: crdt.Offset(f.At), From: crdt.Offset(f.From)})
	}
	return out
}
