package store

import (
	"bytes"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
	"github.com/entente-sync/entente/proto/quota"
)

// This file converts between the state and the messages of storage.proto. The append functions are
// deterministic. The read functions do not retain their input, and fail with ErrDamaged or ErrNewer.

func marshal(b []byte, m proto.Message) []byte {
	out, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(b, m)
	if err != nil { // fails only for invalid UTF-8, and all names were validated
		panic(fmt.Sprintf("store: cannot encode row: %v", err))
	}
	return out
}

func unmarshal(b []byte, m proto.Message) error {
	if err := proto.Unmarshal(b, m); err != nil {
		return fmt.Errorf("%w: %s: %w", ErrDamaged, m.ProtoReflect().Descriptor().Name(), err)
	}
	return nil
}

// copyExact copies field to dst, and reports whether they have the same length.
func copyExact(dst, field []byte) bool { return copy(dst, field) == len(dst) && len(field) == len(dst) }

// copyOptional is like copyExact for a result of omitZero.
func copyOptional(dst, field []byte) bool { return len(field) == 0 || copyExact(dst, field) }

// omitZero returns nil if b has only zeros, and otherwise b.
func omitZero(b []byte) []byte {
	if slices.Max(b) == 0 {
		return nil
	}
	return b
}

func appendRegister(b []byte, s *state.StoredRegister) []byte {
	return marshal(b, &storagev1.StoredRegister{
		Op: crdt.EncodeOp(&s.Register.Op), Offset: uint64(s.Offset),
		OriginEpoch: uint64(s.Register.Origin.Epoch), OriginOffset: uint64(s.Register.Origin.Offset),
	})
}

func readRegister(b []byte, names *interner) (*state.StoredRegister, error) {
	var m storagev1.StoredRegister
	if err := unmarshal(b, &m); err != nil {
		return nil, err
	}
	op, err := crdt.DecodeOp(m.Op)
	if err != nil {
		return nil, classify(fmt.Errorf("stored register: %w", err))
	}
	op.Value = bytes.Clone(op.Value) // do not retain the whole encoded op
	names.intern(&op)
	origin := crdt.Position{Epoch: crdt.Epoch(m.OriginEpoch), Offset: crdt.Offset(m.OriginOffset)}
	return &state.StoredRegister{Register: crdt.Register{Op: op, Digest: op.DigestFrom(m.Op), Origin: origin}, Offset: crdt.Offset(m.Offset)}, nil
}

func appendAuthor(b []byte, row *state.AuthorRow) []byte {
	s := row.State
	m := &storagev1.AuthorState{
		Pact: string(row.Pact), Site: string(s.Author.Site), Agent: string(s.Author.Agent), Incarnation: s.Author.Incarnation,
		Seen: uint64(s.Seen), Applied: uint64(s.Applied), Reseeded: uint64(s.Reseeded),
	}
	for _, r := range row.Refused {
		m.Refused = append(m.Refused, &storagev1.RefusedRange{From: uint64(r.From), To: uint64(r.To), Reason: string(r.Reason)})
	}
	return marshal(b, m)
}

func readAuthor(b []byte) (state.AuthorRow, error) {
	var m storagev1.AuthorState
	if err := unmarshal(b, &m); err != nil {
		return state.AuthorRow{}, err
	}
	row := state.AuthorRow{Pact: crdt.Pact(m.Pact), State: state.AuthorState{
		Author: crdt.Author{Site: crdt.Site(m.Site), Agent: crdt.AgentName(m.Agent), Incarnation: m.Incarnation},
		Seen:   crdt.Seq(m.Seen), Applied: crdt.Seq(m.Applied), Reseeded: crdt.Seq(m.Reseeded),
	}}
	var last uint64
	for _, r := range m.Refused {
		if r.From <= last || r.To < r.From || r.To > m.Seen {
			return state.AuthorRow{}, fmt.Errorf("%w: an author has the refused seqs %d to %d", ErrDamaged, r.From, r.To)
		}
		last = r.To
		row.Refused = append(row.Refused, state.RefusedRange{From: crdt.Seq(r.From), To: crdt.Seq(r.To), Reason: state.Reason(r.Reason)})
	}
	return row, nil
}

func appendPact(b []byte, row *state.PactRow) []byte {
	m := &storagev1.StoredPact{
		Pact: string(row.Pact), Document: row.Document,
		HistorySinceMs: uint64(row.HistoryMillis), HistoryHead: uint64(row.HistoryHead),
	}
	for _, a := range row.Accounts {
		account := &storagev1.Account{Site: string(a.Site), Code: a.Code, Needed: a.Needed}
		for _, d := range a.History {
			account.History = append(account.History, &storagev1.Account_Day{Day: d.Day, Bytes: d.Bytes})
		}
		m.Accounts = append(m.Accounts, account)
	}
	for _, f := range row.Lineage {
		m.Lineage = append(m.Lineage, &storagev1.Fork{Child: uint64(f.Child), Parent: uint64(f.Parent), At: uint64(f.At), From: uint64(f.From)})
	}
	return marshal(b, m)
}

func readPact(b []byte) (state.PactRow, error) {
	var m storagev1.StoredPact
	if err := unmarshal(b, &m); err != nil {
		return state.PactRow{}, err
	}
	row := state.PactRow{
		Pact: crdt.Pact(m.Pact), Document: m.Document,
		HistoryMillis: int64(m.HistorySinceMs), HistoryHead: crdt.Offset(m.HistoryHead),
	}
	if row.HistoryMillis < 0 {
		return state.PactRow{}, fmt.Errorf("%w: a pact has history since %d ms", ErrDamaged, row.HistoryMillis)
	}
	for _, a := range m.Accounts {
		account := quota.Account{Site: crdt.Site(a.Site), Code: a.Code, Needed: a.Needed}
		for _, d := range a.History {
			account.History = append(account.History, quota.Day{Day: d.Day, Bytes: d.Bytes})
		}
		row.Accounts = append(row.Accounts, account)
	}
	for _, f := range m.Lineage {
		row.Lineage = append(row.Lineage, crdt.Fork{
			Child: crdt.Epoch(f.Child), Parent: crdt.Epoch(f.Parent), At: crdt.Offset(f.At), From: crdt.Offset(f.From),
		})
	}
	return row, nil
}

// appendMeta encodes the meta record of a snapshot. A checkpoint's meta row also has the sums of
// pages and history.
func appendMeta(b []byte, m *state.Meta) []byte { return appendMetaRow(b, m, rowSum{}, rowSum{}) }

func appendMetaRow(b []byte, m *state.Meta, pages, history rowSum) []byte {
	return marshal(b, &storagev1.StateMeta{
		Index: m.Index, Hub: omitZero(m.Hub[:]), Epoch: uint64(m.Epoch), Pacts: encodeDigests(m.Pacts),
		AuditIndex: m.AuditIndex, AuditPacts: encodeDigests(m.AuditPacts), MembershipDigest: omitZero(m.MembershipDigest[:]),
		Pages: pages.count, PagesSum: pages.sum, History: history.count, HistorySum: history.sum,
		ClockMs: uint64(m.ClockMillis), Erasures: m.Erasures,
	})
}

func readMeta(b []byte) (state.Meta, error) {
	m, _, _, err := readMetaRow(b)
	return m, err
}

func readMetaRow(b []byte) (meta state.Meta, pages, history rowSum, err error) {
	var m storagev1.StateMeta
	if err := unmarshal(b, &m); err != nil {
		return state.Meta{}, pages, history, err
	}
	meta = state.Meta{Index: m.Index, Epoch: crdt.Epoch(m.Epoch), AuditIndex: m.AuditIndex, ClockMillis: int64(m.ClockMs), Erasures: m.Erasures}
	if meta.ClockMillis < 0 || !copyOptional(meta.Hub[:], m.Hub) || !copyOptional(meta.MembershipDigest[:], m.MembershipDigest) {
		return state.Meta{}, pages, history, fmt.Errorf("%w: the state has an invalid clock, hub id or membership digest", ErrDamaged)
	}
	if meta.Pacts, err = decodeDigests(m.Pacts); err != nil {
		return state.Meta{}, pages, history, err
	}
	meta.AuditPacts, err = decodeDigests(m.AuditPacts)
	return meta, rowSum{m.Pages, m.PagesSum}, rowSum{m.History, m.HistorySum}, err
}

func encodeDigests(digests []command.PactDigest) (out []*storagev1.PactDigest) {
	for _, d := range digests {
		sum := d.Registers.Bytes()
		out = append(out, &storagev1.PactDigest{
			Pact: string(d.Pact), Version: d.Version, Head: uint64(d.Head), Registers: sum[:], Ledger: omitZero(d.Ledger[:]),
			Authors: d.Authors.Count, AuthorsSeen: d.Authors.Seen, AuthorsRefused: d.Authors.Refused,
		})
	}
	return out
}

func decodeDigests(messages []*storagev1.PactDigest) (out []command.PactDigest, _ error) {
	for _, m := range messages {
		d := command.PactDigest{
			Pact: crdt.Pact(m.Pact), Version: m.Version, Head: crdt.Offset(m.Head),
			Authors: command.AuthorSum{Count: m.Authors, Seen: m.AuthorsSeen, Refused: m.AuthorsRefused},
		}
		var sum [crdt.MultisetBytes]byte
		if !copyExact(sum[:], m.Registers) || !copyOptional(d.Ledger[:], m.Ledger) {
			return nil, fmt.Errorf("%w: a pact has digests of %d and %d bytes", ErrDamaged, len(m.Registers), len(m.Ledger))
		}
		d.Registers = crdt.MultisetFrom(sum)
		out = append(out, d)
	}
	return out, nil
}
