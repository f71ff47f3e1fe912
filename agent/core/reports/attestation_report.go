package reports

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file tells partners whether their changes were applied, and reads what the partners report in return. The agent's
// [Summary] travels encrypted inside its attestation. PublishAttestation sends the summary, and List returns the summaries of the
// partners.

// summaryOp returns the op for which the summary in the attestation h is sealed. The keyring seals values only for an op, so this
// op is made up, and is never published. It names a register whose values the keyring encrypts, and its base binds the sealed
// summary to the attestation's position.
func summaryOp(key crdt.Key, by crdt.Author, h *attestation) *crdt.Op {
	return &crdt.Op{
		Key: key.Sibling(crdt.HeldField(by.Site, string(by.Agent))), Author: by, Base: crdt.Base{Origin: h.position}, Value: h.summary,
	}
}

// sealSummary puts s into h, the next attestation of this agent. It reports false if the keyring has no current key.
func sealSummary(t *txn.Txn, key crdt.Key, h *attestation, s *Summary) bool {
	sealed, err := t.Config.Keyring.Seal(summaryOp(key, t.Author(), h), s.encode())
	h.summary = sealed
	return err == nil
}

// openAttestation returns the attestation in op and the attestation's summary. op may be zero. Each result is nil if it is
// invalid or cannot be read.
func openAttestation(keys *keyring.Keyring, op *crdt.Op) (*attestation, *Summary) {
	v, _ := keys.Open(op) // v is null after an error
	h, valid := decodeAttestation(v)
	if !valid {
		return nil, nil
	}
	v, _ = keys.Open(summaryOp(op.Key, op.Author, &h))
	s, valid := decodeSummary(v)
	if !valid {
		return &h, nil
	}
	return &h, &s
}

// NeedsPublishing reports whether some member would not find s in this agent's newest attestation. That attestation may have
// another summary, or its summary may be sealed with a key from before the member joined.
func NeedsPublishing(tx store.Tx, cfg *model.Config, p *pact.Pact, s *Summary) (bool, error) {
	r, _, err := txn.Desired(tx, attestationKey(p, cfg.Site, cfg.Agent))
	if err != nil {
		return false, err
	}
	h, old := openAttestation(cfg.Keyring, &r.Op)
	return old == nil || !old.Equal(s) || cfg.Keyring.PredatesMember(summaryOp(r.Op.Key, r.Op.Author, h)), nil
}

// Summarized is the event for [PublishAttestation].
type Summarized struct {
	NowMillis int64
	Pact      crdt.Pact
	Summary   Summary
}

// Now implements event.Event.
func (e Summarized) Now() int64 { return e.NowMillis }

// PublishAttestation emits an attestation with the summary s. Later attestations repeat that summary. It does nothing while the
// feed is incomplete, the previous attestation is in the outbox or a key is missing. The caller therefore repeats the call while
// [NeedsPublishing] is true.
func PublishAttestation(t *txn.Txn, name crdt.Pact, s *Summary) error {
	p := t.Config.Pacts[name]
	f, err := localfeed.GetFeed(t.Tx, name)
	if err != nil {
		return err
	}
	if p == nil || !f.Complete() {
		return nil
	}
	st, err := stateRow(name).Load(t.Tx)
	if err != nil {
		return err
	}
	own, err := loadView(t.Tx, t.Config, p, &f, st)
	if err != nil {
		return err
	}
	if err := compareAll(t, p, own); err != nil {
		return err
	}
	if err := emit(t, p, &f, own, st, s); err != nil {
		return err
	}
	return stateRow(name).Put(t.Tx, st)
}

// Report is the newest attestation of a partner. The driver has verified the attestation's signature, and the local feed never
// replaces an attestation with an older attestation.
type Report struct {
	Site  crdt.Site
	Agent crdt.AgentName // "" if no attestation of the site has arrived
	// AtMillis is when the partner made the attestation, or 0 if there is no valid attestation.
	AtMillis int64
	// Position is how far the partner had read the feed, or zero if there is no valid attestation.
	Position crdt.Position
	// Current is true if the partner had received exactly the ops that this agent has now.
	Current bool
	// Summary is nil unless the attestation has a valid summary that this agent can read. Its times are not after AtMillis. Its
	// changes are only the partner's claims, which the caller must compare with the local feed.
	Summary *Summary
}

// List returns a report for each other agent that has sent an attestation, and an empty report for each other member that has
// sent no attestation.
func List(tx store.Tx, cfg *model.Config, p *pact.Pact, nowMillis int64) ([]Report, error) {
	p = p.Whole()
	own, _, err := readView(tx, cfg, p)
	if err != nil {
		return nil, err
	}
	ops, err := partnerAttestations(tx, cfg, p)
	if err != nil {
		return nil, err
	}
	var all []Report
	for _, op := range ops {
		r := Report{Site: op.Author.Site, Agent: op.Author.Agent}
		// An attestation that is dated too far ahead is ignored, because it would look fresh for too long.
		if h, s := openAttestation(cfg.Keyring, op); h != nil && op.Stamp.Millis() <= nowMillis+maxClockLead.Milliseconds() {
			r.AtMillis, r.Position, r.Current = min(op.Stamp.Millis(), nowMillis), h.position, bytes.Equal(own.digest(), h.digest())
			r.Summary = s.notAfter(r.AtMillis)
		}
		all = append(all, r)
	}
	for _, site := range p.Members {
		if site != cfg.Site && !slices.ContainsFunc(all, func(r Report) bool { return r.Site == site }) {
			all = append(all, Report{Site: site})
		}
	}
	return all, nil
}

// notAfter lowers the times in s that are later than millis to millis, and returns s. s may be nil.
func (s *Summary) notAfter(millis int64) *Summary {
	if s == nil {
		return nil
	}
	s.Check.AtMillis = min(s.Check.AtMillis, millis)
	for i := range s.Changes {
		s.Changes[i].SinceMillis = min(s.Changes[i].SinceMillis, millis)
	}
	return s
}

// HasReceived reports whether the partner had read the version of a register with the given origin. epoch is the hub's current
// epoch. A partner that has attested the current epoch has all versions from earlier epochs, because an epoch's feed starts with
// them.
func (r *Report) HasReceived(origin crdt.Position, epoch crdt.Epoch) bool {
	if origin.Epoch == r.Position.Epoch {
		return origin.Offset <= r.Position.Offset
	}
	return r.Position.Epoch == epoch
}
