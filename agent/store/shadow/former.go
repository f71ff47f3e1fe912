package shadow

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value/literal"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Lineage identifies a system's place in a sync, whatever the two are named: where its records are, and whom they sync with. When
// a sync ends, its links are kept under their lineage, for the next sync that has it. They are rows of the table of links, and have
// a hash in place of the local key.
type Lineage string

// NewLineage returns the lineage of the records at a location. others identifies the other sides of their sync, in any order.
func NewLineage(location string, others []string) Lineage {
	l := fmt.Sprintf("%.12x/", sha256.Sum256([]byte(location))) // no system's name has a slash
	if len(others) > 0 {
		l += fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q", lists.SortedSet(others))))
	}
	return Lineage(l)
}

// Alone returns the lineage of the same location in a sync that has no other side yet.
func (l Lineage) Alone() Lineage { return l[:strings.Index(string(l), "/")+1] }

// IsAlone reports whether the sync has no other side yet. Its former links are those of all earlier syncs of the location.
func (l Lineage) IsAlone() bool { return l != "" && l == l.Alone() }

// HasSameOthers reports whether two lineages, which may be "", have the same other sides.
func (l Lineage) HasSameOthers(other Lineage) bool {
	mine := l[len(l.Alone()):]
	return mine != "" && mine == other[len(other.Alone()):]
}

// ByKey returns the row of a local record's former link.
func (l Lineage) ByKey(key connectors.Key) table.Row[Former] {
	return formerLinks.At(string(l), "k"+l.hash(key))
}

func (l Lineage) hash(key connectors.Key) string {
	sum := sha256.Sum256([]byte(string(l) + string(key)))
	return string(sum[:16])
}

// ByNaturalKey returns the row of the former link of the record whose natural key has the given local values. Case is ignored, as
// systems do in an e-mail address. ok is false if all values are empty.
func (l Lineage) ByNaturalKey(values []Local) (_ table.Row[Former], ok bool) {
	var texts []string
	for _, local := range values {
		if text, _ := literal.Format(local.Value); !local.Value.IsNull() && text != "" {
			texts = append(texts, strings.ToLower(strings.TrimSpace(text)))
		}
	}
	return formerLinks.At(string(l), "n"+l.hash(connectors.JoinKey(texts))), len(texts) > 0
}

// ByRecord returns the row of a shared record's former link.
func (l Lineage) ByRecord(id crdt.RecordID) table.Row[Former] {
	return formerLinks.At(string(l), "r"+table.ID(id))
}

// Put stores the former link of a local record.
func (l Lineage) Put(tx store.Tx, key connectors.Key, f Former) error {
	if err := l.ByKey(key).Put(tx, f); err != nil {
		return err
	}
	if f.Follows != "" && f.State == FormerPaused { // that says nothing about the followed record
		return nil
	}
	return l.ByRecord(f.Record).Put(tx, f)
}

// HasLinks reports whether the lineage has any former link.
func (l Lineage) HasLinks(tx store.Tx) (bool, error) {
	return formerLinks.Range(string(l)).Any(tx, func(table.Key) (bool, error) { return true, nil })
}

// Continuing returns the shared records of the former links for which [Former.Continues] is true.
func (l Lineage) Continuing(tx store.Tx, manual bool) (map[crdt.RecordID]bool, error) {
	ids := map[crdt.RecordID]bool{}
	err := formerLinks.Range(string(l)).Scan(tx, func(_ table.Key, f Former) error {
		if f.Continues(manual) {
			ids[f.Record] = true
		}
		return nil
	})
	return ids, err
}

// Former is a link that a local record had before this sync, or this store, knew it.
type Former struct {
	Record crdt.RecordID // for a follower, the followed one
	State  FormerState
	// Copy means that another system has shared the record, and is to do so again.
	Copy bool
	// Requested means that somebody had asked to share the record.
	Requested bool
	Exempt    bool   // as in Record
	Follows   string // Followed.System
	Created   int64  // as in Record
	// CutoffMillis is the time up to which another tool had synced the entries, or 0. EndedMillis is the time up to which the agent's
	// account may have added copies of entries.
	CutoffMillis, EndedMillis int64
	// Copies has a fingerprint of each comment, worklog and file that the agent has added as a copy. See [Former.AddCopy].
	Copies map[string]uint64
	// Accounts has the accounts that the agent has used for the record; see [Record].
	Accounts []string
	// Originals has EntryLink.OriginalMillis for each comment that was sent from here, by its local key.
	Originals map[string]int64
}

// Continues reports whether the pair continues in a new sync as soon as the record matches there, however old it is. manual means that
// the new sync shares only on request. It then does not take a condition that was false in the end for a request.
func (f *Former) Continues(manual bool) bool {
	return f.State == FormerSynced || f.State == FormerLost || f.State == FormerExcluded && (f.Requested || f.Copy || !manual)
}

// contentBits are too few to confirm a guess at the text of an erased pact.
const contentBits = 16

// fingerprint returns a hash of a copy's key and its original's time. Only the lowest contentBits change with the original's text.
func (e *EntryLink) fingerprint() uint64 {
	pair, content := sha256.Sum256(fmt.Appendf(nil, "%q %d", e.Key, e.OriginalMillis)), sha256.Sum256([]byte(e.Key+e.SharedDigest))
	return binary.BigEndian.Uint64(pair[:])<<contentBits | uint64(binary.BigEndian.Uint16(content[:]))
}

// AddCopy notes that the agent has added the local entry of e.
func (f *Former) AddCopy(e *EntryLink) {
	if f.Copies == nil {
		f.Copies = map[string]uint64{}
	}
	f.Copies[entryPath(e.Collection, e.Key)] = e.fingerprint()
}

// HasCopy reports whether the agent has added the local entry with this key.
func (f *Former) HasCopy(collection connectors.Collection, key string) bool {
	_, ok := f.Copies[entryPath(collection, key)]
	return ok
}

// HadOtherContent reports whether the agent has added the local entry of e for the same original, but with another SharedDigest.
func (f *Former) HadOtherContent(e *EntryLink) bool {
	now := e.fingerprint() // it covers the key, so the path does not matter
	for _, then := range f.Copies {
		if then != now && then>>contentBits == now>>contentBits {
			return true
		}
	}
	return false
}

// FormerState is the state in which a [Former] link has ended.
type FormerState uint32

// The values of FormerState.
const (
	FormerNone     FormerState = iota // there is no such link, or a new one has replaced it
	FormerSynced                      // the record was syncing
	FormerPaused                      // it was deleted, or is a follower that had stopped
	FormerUnlinked                    // an operator had unlinked it
	FormerLost                        // a restore has lost the link, and a correlation key or a pair key shows it
	FormerExcluded                    // it was restricted, or a condition had excluded it
)

var formerLinks = table.Convert(table.Links, encodeFormer, decodeFormer)

func encodeFormer(f Former) *agentv1.Link {
	return &agentv1.Link{Former: &agentv1.FormerLink{
		Record: f.Record[:], State: uint32(f.State), Copy: f.Copy, Requested: f.Requested, Exempt: f.Exempt, Follows: f.Follows,
		CreatedMillis: f.Created, CutoffMillis: f.CutoffMillis, EndedMillis: f.EndedMillis, Accounts: f.Accounts,
		Copies: lists.Map(lists.SortedKeys(f.Copies), func(path string) *agentv1.FormerCopy {
			return &agentv1.FormerCopy{EntryPath: path, Fingerprint: f.Copies[path]}
		}),
		Originals: lists.Map(lists.SortedKeys(f.Originals), func(key string) *agentv1.FormerOriginal {
			return &agentv1.FormerOriginal{Key: key, AtMillis: f.Originals[key]}
		}),
	}}
}

func decodeFormer(d *table.Decoder, row *agentv1.Link) Former {
	m, copies, originals := row.GetFormer(), map[string]uint64{}, map[string]int64{}
	for _, c := range m.GetCopies() {
		copies[c.EntryPath] = c.Fingerprint
	}
	for _, o := range m.GetOriginals() {
		originals[o.Key] = o.AtMillis
	}
	return Former{
		Record: d.ID(m.GetRecord()), State: FormerState(m.GetState()), Copy: m.GetCopy(), Requested: m.GetRequested(),
		Exempt: m.GetExempt(), Follows: m.GetFollows(), Accounts: m.GetAccounts(),
		Created: m.GetCreatedMillis(), CutoffMillis: m.GetCutoffMillis(), EndedMillis: m.GetEndedMillis(), Copies: copies, Originals: originals,
	}
}

// KeyRanges returns the prefixes of the rows for the linked and the unlinked records of a system. The second part of a
// row's key is the local key.
func KeyRanges(system string) (linked, unlinked table.Key) {
	return table.Links.At(system).Key(), table.UnlinkMarks.At(system).Key()
}
