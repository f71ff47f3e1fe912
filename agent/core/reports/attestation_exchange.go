package reports

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file decides when the agent emits its attestation, and when it compares the attestations of its partners. Package feed
// reports each handshake and batch with NoteHandshake and NoteBatch, which only note that work is due. AdvanceAttestations does
// that work once the feed has been read to its end.
//
// An attestation divides the pact's records into buckets, and has a hash of each bucket.
//
// A feed is complete if it has been read to its head. A finding is a disagreement with a partner's attestation. A lost op is an op
// that the hub has acknowledged, but that the feed does not reflect. The state is Unchecked while a comparison is due.

// state is the stored state of the attestations of one pact.
type state = agentv1.AttestationState

func stateRow(name crdt.Pact) table.Row[*state] { return table.AttestationStates.At(string(name)) }

// updateState applies change to the state of a pact and stores the result.
func updateState(t *txn.Txn, name crdt.Pact, change func(*state)) error {
	st, err := stateRow(name).Load(t.Tx)
	if err != nil {
		return err
	}
	change(st)
	return stateRow(name).Put(t.Tx, st)
}

// schedule makes an attestation due after Config.AttestationInterval, unless an attestation is scheduled already.
func schedule(t *txn.Txn, st *state) {
	if st.DueMillis == 0 && t.Config.AttestationInterval > 0 {
		st.DueMillis = t.Now + t.Config.AttestationInterval.Milliseconds()
		t.WakeAt(st.DueMillis)
	}
}

// NoteHandshake must be called for each handshake, with the feed as it was before the handshake. It schedules a comparison and an
// attestation, because the epoch, the pact's version or its members may have changed.
func NoteHandshake(t *txn.Txn, e *event.Handshake, before *localfeed.Feed) error {
	return updateState(t, e.Pact, func(st *state) {
		// Within one epoch, the hub's head must not move back. In a new epoch, the earlier heads mean nothing.
		if e.Epoch == before.Epoch {
			checkEnd(t, e.Pact, st, e.Head, before.MaxHead)
		} else {
			resetEnd(t, e.Pact, st)
		}
		st.Unchecked = true
		schedule(t, st)
	})
}

// NoteBatch must be called for each batch of the current epoch, before the batch is applied to the feed f. It schedules an
// attestation if the batch has ops of a bucket, and a comparison if the batch has a partner's attestation.
func NoteBatch(t *txn.Txn, e *event.FeedBatch, f *localfeed.Feed) error {
	st, err := stateRow(e.Pact).Load(t.Tx)
	if err != nil {
		return err
	}
	if changed := checkEnd(t, e.Pact, st, e.Head, f.MaxHead); !changed && len(e.Entries) == 0 && len(e.Unverified) == 0 {
		return nil
	}
	if f.Offset == 0 {
		st.Dropped = 0 // the feed is read from its start, so the dropped ops get another chance
	}
	if len(st.Delivered) != localfeed.NumBuckets {
		st.Delivered = make([]uint64, localfeed.NumBuckets)
	}
	for i := range e.Entries {
		op := &e.Entries[i].Op
		if index, ok := localfeed.BucketOf(op.Key); ok {
			// Note how far a partner must have read to have all of this agent's ops of the bucket.
			st.Delivered[index] = max(uint64(e.Cursor.Offset), uint64(f.Offset))
			schedule(t, st)
		} else if op.Key.IsAttestation() && !t.IsOwnAuthor(op.Author) {
			st.Unchecked = true
		}
	}
	return stateRow(e.Pact).Put(t.Tx, st)
}

// RecordDropped records that an op in a pact's feed was not stored in the local feed. key is the op's key, and need not be valid.
// Until the feed is read again from its start, neither this agent nor its partners raise an alarm about the key's bucket.
func RecordDropped(t *txn.Txn, name crdt.Pact, key crdt.Key) error {
	index, ok := localfeed.BucketOf(key)
	if !ok || key.Pact != name {
		return nil
	}
	return updateState(t, name, func(st *state) {
		st.Dropped |= 1 << index
		schedule(t, st)
	})
}

// HasGaps reports whether the agent has dropped ops of the feed, so that its local feed is known to lack them.
func HasGaps(tx store.Tx, name crdt.Pact) (bool, error) {
	st, err := stateRow(name).Load(tx)
	return st.Dropped != 0, err
}

// Resend schedules a new attestation after the hub has refused the last attestation.
func Resend(t *txn.Txn, name crdt.Pact) error {
	return updateState(t, name, func(st *state) {
		st.Sent = nil
		schedule(t, st)
	})
}

// AdvanceAttestations compares the attestations that have arrived, and emits this agent's attestation if it is due. It does
// nothing unless the feed f is complete.
func AdvanceAttestations(t *txn.Txn, name crdt.Pact, f *localfeed.Feed) error {
	p := t.Config.Pacts[name]
	if p == nil || !f.Complete() {
		return nil
	}
	st, err := stateRow(name).Load(t.Tx)
	if err != nil {
		return err
	}
	due := isDue(t, st)
	if !due && !st.Unchecked && st.LostSinceMillis == 0 {
		return nil
	}
	if err := clearLostOps(t, name, st); err != nil {
		return err
	}
	if due || st.Unchecked {
		own, err := loadView(t.Tx, t.Config, p, f, st)
		if err != nil {
			return err
		}
		if err := compareAll(t, p, own); err != nil {
			return err
		}
		st.Unchecked = false
		if due {
			if err := emit(t, p, f, own, st, nil); err != nil {
				return err
			}
		}
	}
	return stateRow(name).Put(t.Tx, st)
}

// isDue reports whether it is time for the scheduled attestation. It also reports true if the clock was set back since the
// attestation was scheduled.
func isDue(t *txn.Txn, st *state) bool {
	wait := st.DueMillis - t.Now
	return st.DueMillis != 0 && t.Config.AttestationInterval > 0 && (wait <= 0 || wait > t.Config.AttestationInterval.Milliseconds())
}

// HandleWoken does the periodic work of a pact with the feed f.
func HandleWoken(t *txn.Txn, name crdt.Pact, f *localfeed.Feed) error {
	if err := AdvanceAttestations(t, name, f); err != nil {
		return err
	}
	st, err := stateRow(name).Load(t.Tx)
	if err != nil {
		return err
	}
	if st.DueMillis > t.Now {
		t.WakeAt(st.DueMillis)
	}
	return watchAck(t, name, f, st)
}

// loadView returns the agent's own state of a pact, in the form of an attestation that has no summary yet.
func loadView(tx store.Tx, cfg *model.Config, p *pact.Pact, f *localfeed.Feed, st *state) (*view, error) {
	buckets, err := localfeed.Buckets(tx, p.Name)
	if err != nil {
		return nil, err
	}
	v := &view{hashOf: func(version uint32) [32]byte { return cfg.Keyring.VersionHash(p.Name, version) }}
	v.attestation = attestation{position: f.Cursor(), version: p.Version, versionHash: v.hashOf(p.Version), excused: st.Dropped}
	// The hub lacks some of this agent's registers, so any bucket may differ from a partner's although the hub is honest.
	if f.Reseed.Refused > 0 {
		v.excused = allBuckets
	}
	for i := range buckets {
		v.buckets[i] = shorten(&buckets[i])
	}
	copy(v.delivered[:], st.Delivered)
	return v, nil
}

// isPartner reports whether an agent is a current agent of a member of the pact, other than this agent.
func isPartner(cfg *model.Config, p *pact.Pact, site crdt.Site, agent crdt.AgentName) bool {
	return (site != cfg.Site || agent != cfg.Agent) && p.IsMember(site) && !cfg.Keyring.IsFormerAgent(p.Name, site, agent)
}

// attestationKey returns the register of an agent's attestation. It is in the pseudo-record that also has the leases.
func attestationKey(p *pact.Pact, site crdt.Site, agent crdt.AgentName) crdt.Key {
	return plan.RegisterKey(p, crdt.LeaseRecord(), crdt.AttestationField(site, agent))
}

// partnerAttestations returns the newest attestation of each partner.
func partnerAttestations(tx store.Tx, cfg *model.Config, p *pact.Pact) (all []*crdt.Op, err error) {
	registers, err := localfeed.OfRecord(tx, attestationKey(p, "", ""))
	for i := range registers {
		op := &registers[i].Op
		if by := op.Author; op.Key == attestationKey(p, by.Site, by.Agent) && isPartner(cfg, p, by.Site, by.Agent) {
			all = append(all, op)
		}
	}
	return all, err
}

// compareAll compares each partner's newest attestation with the agent's own state, the view own. It also adds each partner's
// epoch to the epochs that this view has seen.
func compareAll(t *txn.Txn, p *pact.Pact, own *view) error {
	all, err := partnerAttestations(t.Tx, t.Config, p)
	if err != nil {
		return err
	}
	for _, op := range all {
		if err := comparePartner(t, own, op); err != nil {
			return err
		}
	}
	return nil
}

// comparePartner compares the partner's attestation in op with the agent's own view, and stores the findings. It emits a notice
// when the alarm about the partner begins, changes or ends.
func comparePartner(t *txn.Txn, own *view, op *crdt.Op) error {
	v, err := t.Config.Keyring.Open(op)
	if errors.Is(err, crdt.ErrNewer) {
		return nil // the op's format is newer than this agent, so the partner merely shows as not matched
	}
	theirs, valid := decodeAttestation(v) // v is null after any other error
	row := table.PartnerAttestations.At(string(op.Key.Pact), string(op.Author.Site), string(op.Author.Agent))
	old, known, err := row.Get(t.Tx)
	if err != nil {
		return err
	}
	next := proto.CloneOf(old)
	found := findings{forked: old.Forked, split: old.Split, lacking: old.Lacking, differing: old.Differing}
	if valid {
		own.addEpoch(theirs.position.Epoch)
		found = own.compare(&theirs, found)
		next.Forked, next.Split, next.Lacking, next.Differing = found.forked, found.split, found.lacking, found.differing
		next.Alarm = found.code()
		if digest := own.digest(); bytes.Equal(digest, theirs.digest()) {
			next.MatchedMillis, next.MatchedDigest = op.Stamp.Millis(), digest
		}
	} else {
		next.Alarm = cmp.Or(found.code(), CodeBadAttestation)
	}
	if next.Alarm != old.Alarm {
		notice := effect.Notice{Kind: effect.NoticeAlarm, Pact: op.Key.Pact, Code: next.Alarm, Partner: partnerName(op.Author.Site, op.Author.Agent)}
		if next.SinceMillis = t.Now; next.Alarm == "" {
			notice.Kind, notice.Code, next.SinceMillis = effect.NoticeAlarmCleared, old.Alarm, 0
		}
		t.AddEffect(notice)
	}
	if known && proto.Equal(old, next) {
		return nil
	}
	return row.Put(t.Tx, next)
}

// emit emits the agent's own view as its attestation, with the given summary. If summary is nil, emit repeats the previous
// summary, and emits nothing if the last attestation had the same content. While the previous attestation is in the outbox,
// nothing is emitted, and the new attestation stays due. The caller stores st.
func emit(t *txn.Txn, p *pact.Pact, f *localfeed.Feed, own *view, st *state, summary *Summary) error {
	systems, fingerprint := t.SystemsOf(p.Name), own.fingerprint()
	if len(systems) == 0 || summary == nil && bytes.Equal(fingerprint, st.Sent) {
		st.DueMillis = 0
		return nil
	}
	key := attestationKey(p, t.Config.Site, t.Config.Agent)
	previous, pending, err := txn.Desired(t.Tx, key)
	if err != nil || pending {
		return err
	}
	if summary == nil {
		if _, last := openAttestation(t.Config.Keyring, &previous.Op); last != nil {
			// If the summary cannot be sealed, the attestation goes without it, because the check of the hub must not wait for a
			// key.
			sealSummary(t, key, &own.attestation, last)
		}
	} else if !sealSummary(t, key, &own.attestation, summary) {
		return nil
	}
	for _, past := range slices.Backward(f.PastEpochs) {
		own.addEpoch(past.Epoch)
	}
	st.DueMillis, st.Sent = 0, fingerprint
	return record.Overwrite(t, systems[0], &previous, plan.PolledOp(key, own.encode()))
}

// CountPending returns the number of attestations in the outbox of a pact.
func CountPending(tx store.Tx, cfg *model.Config, p *pact.Pact) (int, error) {
	pending, err := outbox.Pending(tx, attestationKey(p, cfg.Site, cfg.Agent))
	return len(pending), err
}
