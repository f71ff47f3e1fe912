package ledger

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Version is a version of a pact that is proposed or has taken effect.
type Version struct {
	Hash     Hash
	Previous Hash // zero in the first version
	Pact     *pact.Pact
	Document []byte      // the present encoding of Pact, which may differ from the signed one
	Agents   []PublicKey // sorted by name

	Proposer       crdt.Site
	ProposedMillis int64
	Comment        string
	// Invitation identifies the invitation that the version accepts, or is zero.
	Invitation InvitationID

	Signatures []Signature // in the order of their arrival
	// Rejection is set if a proposal was rejected or withdrawn.
	Rejection *Rejection

	body     []byte
	replyMAC []byte
	idKey    *Key        // only in the first version
	owners   []PublicKey // see CheckAgents
	isV02    bool        // version 0.2 has encoded the signed document
}

// Rejection is the rejection or withdrawal of a proposal.
type Rejection struct {
	Statement
	Reason string
}

// Lists reports whether key is one of the version's agents.
func (v *Version) Lists(key PublicKey) bool { return slices.Contains(v.Agents, key) }

// SignedBy reports whether the version has a signature by key.
func (v *Version) SignedBy(key PublicKey) bool {
	return slices.ContainsFunc(v.Signatures, func(s Signature) bool { return s.Signer == key })
}

// AgentsOf returns the agents of one site.
func (v *Version) AgentsOf(site crdt.Site) []PublicKey {
	return without(v.Agents, func(k PublicKey) bool { return k.Site != site })
}

// Entry returns the version with all its signatures.
func (v *Version) Entry() Entry {
	m := &pactv1.Entry{Body: &pactv1.Entry_Version{Version: v.body}, ReplyMac: v.replyMAC, Signatures: lists.Map(v.Signatures, Signature.message)}
	return marshal(m)
}

// Accept returns the version with id's signature added.
func (v *Version) Accept(id *Identity, nowMillis int64) Entry {
	signed := *v
	if !v.SignedBy(id.public) {
		signed.Signatures = with(v.Signatures, id.sign(v.Hash, nowMillis))
	}
	return signed.Entry()
}

// Draft is the content of a version before it is signed.
type Draft struct {
	Pact    *pact.Pact
	Agents  []PublicKey
	Comment string
	// Template names the inviter's way of working, such as "provider". Only an invitation has it.
	Template string
}

// Draft returns the next version with the given terms. It sets the version number and the former
// members, sets Field.Since for fields whose new type cannot hold their values, and keeps the agents of
// the sites that stay. With no active version, the draft has no agents.
func (l *Ledger) Draft(terms *pact.Pact) Draft {
	next := *terms
	next.Version, next.Former, next.Previous = 1, nil, nil
	active := l.Active()
	if active == nil {
		return Draft{Pact: &next}
	}
	next.Version, next.Former = active.Pact.Version+1, formerMembers(active.Pact, &next)
	next.Fields, next.Related = withSince(next.Fields, active.Pact, next.Record), slices.Clone(next.Related)
	for i := range next.Related {
		t := &next.Related[i]
		t.Fields = withSince(t.Fields, active.Pact, t.Name)
	}
	return Draft{Pact: &next, Agents: without(active.Agents, func(k PublicKey) bool { return !next.IsMember(k.Site) })}
}

// withSince returns a copy of the fields of a record type, with Since set for the version after prev.
func withSince(fields []pact.Field, prev *pact.Pact, typ crdt.Type) []pact.Field {
	fields = slices.Clone(fields)
	for i := range fields {
		f := &fields[i]
		if old, ok := lastDefinition(prev, typ, f.Name); ok && (!f.KeepsValuesOf(old) || cmp.Or(f.To, typ) != cmp.Or(old.To, typ)) {
			f.Since = prev.Version + 1
		} else if ok {
			f.Since = max(f.Since, old.Since)
		}
	}
	return fields
}

// lastDefinition returns a field from p or, if it was removed, from the last version that had it.
func lastDefinition(p *pact.Pact, typ crdt.Type, name crdt.Field) (*pact.Field, bool) {
	for ; p != nil; p = p.Previous {
		record, _ := p.RecordType(typ)
		if f, ok := record.Field(name); ok {
			return f, true
		}
	}
	return nil, false
}

// DraftWithout returns the active version without the given members. If the site that proposes it is
// the only one given, that site leaves at once. The ledger must have an active version.
func (l *Ledger) DraftWithout(sites ...crdt.Site) Draft {
	terms := *l.Active().Pact
	terms.Members = without(terms.Members, func(s crdt.Site) bool { return slices.Contains(sites, s) })
	return l.Draft(&terms)
}

// formerMembers returns the sorted sites that next must list as former members.
func formerMembers(prev, next *pact.Pact) []crdt.Site {
	former := slices.DeleteFunc(slices.Concat(prev.Members, prev.Former), next.IsMember)
	slices.Sort(former)
	return former
}

// Propose returns d as the next version, signed by id. The first version of a pact comes from Reply
// or Found instead.
func (l *Ledger) Propose(id *Identity, d Draft, nowMillis int64) Entry {
	return unsignedVersion(l.versionMessage(id, d, nowMillis)).Accept(id, nowMillis)
}

// Found returns the first version of a pact, signed by all its agents. It is for agents that are
// set up together, as in a demo. idKey must be secret and random. If it is zero, nobody gets it: the
// pact then cannot sync, but the entry is reproducible, which simulations of a hub need.
func Found(terms *pact.Pact, idKey [32]byte, nowMillis int64, agents ...*Identity) (Entry, error) {
	if len(agents) == 0 {
		return nil, fmt.Errorf("%w: no agents", ErrMalformed)
	}
	d, l := Draft{Pact: terms, Agents: lists.Map(agents, (*Identity).Public)}, New(terms.Name)
	m := l.versionMessage(agents[0], d, nowMillis)
	recipients := d.Agents
	if idKey == [32]byte{} {
		recipients = nil
	}
	var err error
	if m.IdKey, err = l.wrap(idKey, true, recipients); err != nil {
		return nil, err
	}
	v := unsignedVersion(m)
	for _, id := range agents {
		v.Signatures = append(v.Signatures, id.sign(v.Hash, nowMillis))
	}
	return v.Entry(), nil
}

func (l *Ledger) versionMessage(id *Identity, d Draft, nowMillis int64) *pactv1.Version {
	m := &pactv1.Version{
		Document: d.Pact.Encode(), Agents: agentMessages(d.Agents), Proposer: string(id.public.Site), ProposedMs: nowMillis, Comment: d.Comment,
	}
	if v := l.Active(); v != nil {
		m.Previous = v.Hash[:]
	}
	return m
}

// unsignedVersion returns a Version that has only what Accept and Entry need.
func unsignedVersion(m *pactv1.Version) *Version {
	body := marshal(m)
	return &Version{Hash: hashOf("version", body), body: body}
}

func agentMessages(agents []PublicKey) []*pactv1.AgentKey {
	return lists.Map(slices.SortedFunc(slices.Values(agents), compareNames), PublicKey.message)
}

func decodeAgents(messages []*pactv1.AgentKey) (agents []PublicKey, err error) {
	if len(messages) > MaxAgents {
		return nil, fmt.Errorf("%w: %d agents, limit %d", ErrMalformed, len(messages), MaxAgents)
	}
	for i, m := range messages {
		k, err := decodePublicKey(m)
		if err != nil {
			return nil, err
		}
		if i > 0 && compareNames(agents[i-1], k) >= 0 {
			return nil, fmt.Errorf("%w: agent %s is listed twice or out of order", ErrMalformed, k.Name())
		}
		agents = append(agents, k)
	}
	return agents, nil
}

// decodeVersion decodes a version without its signatures.
func (l *Ledger) decodeVersion(body []byte) (*Version, error) {
	var m pactv1.Version
	if err := unmarshal(body, &m); err != nil {
		return nil, err
	}
	v := &Version{
		Hash: hashOf("version", body), Proposer: crdt.Site(m.Proposer), ProposedMillis: m.ProposedMs, Comment: m.Comment, body: body,
	}
	if len(body) > maxBodyBytes || len(m.Comment) > MaxTextBytes {
		return nil, fmt.Errorf("%w: a version has at most %d bytes, and its comment at most %d", ErrMalformed, maxBodyBytes, MaxTextBytes)
	}
	if !copyOptional(v.Previous[:], m.Previous) || !copyOptional(v.Invitation[:], m.Invitation) || (v.Previous == Hash{}) != (m.IdKey != nil) {
		return nil, fmt.Errorf("%w: version header", ErrMalformed)
	}
	var err error
	if v.Pact, v.Document, v.isV02, err = decodeDocument(m.Document); err != nil {
		return nil, err
	}
	if v.Agents, err = decodeAgents(m.Agents); err != nil {
		return nil, err
	}
	if m.IdKey != nil {
		if v.idKey, err = decodeKey(Statement{}, m.IdKey); err != nil {
			return nil, err
		}
		if !v.idKey.IsIDKey {
			return nil, fmt.Errorf("%w: the ID key is not marked as such", ErrMalformed)
		}
	}
	return v, nil
}

// checkSuccessor returns an error unless next, with these agents, may follow prev, which is nil for
// the first version. The site invited needs no agent.
func (l *Ledger) checkSuccessor(prev *Version, next *pact.Pact, agents []PublicKey, invited crdt.Site) error {
	for _, site := range next.Members {
		if site != invited && !hasSite(agents, site) {
			return fmt.Errorf("%w: member %s has no agent; a new member needs an invitation", ErrMalformed, site)
		}
	}
	switch {
	case next.Name != l.Name:
		return fmt.Errorf("%w: the version is for pact %s", ErrMalformed, next.Name)
	case slices.ContainsFunc(agents, func(k PublicKey) bool { return !next.IsMember(k.Site) }):
		return fmt.Errorf("%w: an agent belongs to a site that is not a member", ErrMalformed)
	case prev == nil && len(next.Former) > 0, prev != nil && !slices.Equal(next.Former, formerMembers(prev.Pact, next)):
		return fmt.Errorf("%w: the list of former members is wrong", ErrMalformed)
	case prev == nil:
		return nil
	case prev.Pact.Ended():
		return fmt.Errorf("%w: the pact has ended", ErrEnded)
	case next.Version != prev.Pact.Version+1:
		return fmt.Errorf("%w: version %d cannot follow version %d", ErrMalformed, next.Version, prev.Pact.Version)
	case next.Unencrypted != prev.Pact.Unencrypted:
		return fmt.Errorf("%w: encryption cannot be turned on or off later; create a new pact", ErrMalformed)
	}
	return nil
}

func (l *Ledger) applyVersion(m *pactv1.Entry) (*Ledger, error) {
	hash := hashOf("version", m.GetVersion())
	if l.versionIndex(hash) >= 0 {
		return l, nil
	}
	v, err := l.decodeVersion(m.GetVersion())
	if err != nil {
		return nil, err
	}
	var prev *Version
	if i := l.versionIndex(v.Previous); i >= 0 {
		prev = l.Versions[i]
		v.Pact.Previous = prev.Pact
	} else if v.Previous != (Hash{}) {
		return nil, fmt.Errorf("%w: version %d follows an unknown version", ErrStale, v.Pact.Version)
	}
	if err := l.checkSuccessor(prev, v.Pact, v.Agents, ""); err != nil {
		return nil, err
	}
	if len(m.ReplyMac) != 0 && len(m.ReplyMac) != len(Hash{}) || len(m.Signatures) > 2*MaxAgents {
		return nil, fmt.Errorf("%w: signatures of version %d", ErrMalformed, v.Pact.Version)
	}
	v.replyMAC = m.ReplyMac
	if err := v.addSignatures(prev, m.Signatures); err != nil {
		return nil, err
	}
	if v.owners, err = ownersAfter(prev, v.Agents); err != nil {
		return nil, err
	}
	complete := len(missing(prev, v)) == 0
	switch {
	case prev != l.Active() && complete:
		return nil, fmt.Errorf("%w: version %d is signed, but a different one has taken effect", ErrFork, v.Pact.Version)
	case prev != l.Active():
		return nil, fmt.Errorf("%w: a different version %d has taken effect", ErrStale, v.Pact.Version)
	case complete: // even if it was withdrawn, since other members may have seen it take effect
		return l.activate(v)
	}
	return l.addProposal(v)
}

// addSignatures verifies and adds signatures, which must include one of the proposer.
func (v *Version) addSignatures(prev *Version, messages []*pactv1.Signature) error {
	for _, m := range messages {
		s, err := verifySignature(v.Hash, m)
		if err != nil {
			return err
		}
		if !v.Lists(s.Signer) && (prev == nil || !prev.Lists(s.Signer)) {
			return fmt.Errorf("%w: this key of %s is not in the pact", ErrSignature, s.Signer.Name())
		}
		if !v.SignedBy(s.Signer) {
			v.Signatures = append(v.Signatures, s)
		}
	}
	if !slices.ContainsFunc(v.Signatures, func(s Signature) bool { return s.Signer.Site == v.Proposer }) {
		return fmt.Errorf("%w: the proposer has not signed the version", ErrSignature)
	}
	return nil
}

// Proposal returns the proposal with the given hash, or nil.
func (l *Ledger) Proposal(hash Hash) *Version {
	if i := l.proposalIndex(hash); i >= 0 {
		return l.Proposals[i]
	}
	return nil
}

func (l *Ledger) proposalIndex(hash Hash) int {
	return slices.IndexFunc(l.Proposals, func(v *Version) bool { return v.Hash == hash })
}

// addProposal adds an incomplete version, or its signatures if it is proposed already.
func (l *Ledger) addProposal(v *Version) (*Ledger, error) {
	next := *l
	i := l.proposalIndex(v.Hash)
	if i < 0 {
		if !l.IsEndorsed(v) && l.InvitationOf(v) == nil {
			return nil, fmt.Errorf("%w: version %d has no member's signature and matches no open invitation", ErrSignature, v.Pact.Version)
		}
		next.Proposals = withinLimit(with(l.Proposals, v), func(p *Version) bool { return p.Proposer == v.Proposer })
		return &next, nil
	}
	merged := *l.Proposals[i]
	added := without(v.Signatures, func(s Signature) bool { return merged.SignedBy(s.Signer) })
	if len(added) == 0 {
		return l, nil
	}
	if r := merged.Rejection; r != nil {
		return nil, fmt.Errorf("%w: site %s has rejected version %d", ErrRejected, r.Signer.Site, v.Pact.Version)
	}
	merged.Signatures = slices.Concat(merged.Signatures, added)
	if len(merged.Entry()) > MaxEntryBytes { // Load would refuse it
		return nil, fmt.Errorf("%w: version %d has too many signatures", ErrMalformed, v.Pact.Version)
	}
	if len(l.Missing(&merged)) == 0 {
		return l.activate(&merged)
	}
	next.Proposals = replacing(l.Proposals, i, &merged)
	return &next, nil
}

func (l *Ledger) activate(v *Version) (*Ledger, error) {
	next := l.Permanent()
	if prev := l.Active(); prev == nil || !isLeave(prev, v) {
		if err := next.charge(v.Proposer, len(v.body)); err != nil {
			return nil, err
		}
	}
	next.Versions = with(l.Versions, v)
	if v.idKey != nil {
		next.Keys = []*Key{v.idKey}
	}
	return next, nil
}

// IsEndorsed reports whether an agent of the active version has signed the proposal v. Until then,
// the new keys in v may be anybody's, and only the inviter can check them, with Code.Authenticates.
func (l *Ledger) IsEndorsed(v *Version) bool {
	return l.Active() != nil && slices.ContainsFunc(l.Active().Agents, v.SignedBy)
}

// Missing returns the sorted sites whose signatures the proposal v still needs. Every new agent key
// must sign, and so must one agent of each member of the active version, with these exceptions:
//
//   - A version that only removes one site takes effect when that site signs it: the site leaves.
//   - A version that only removes sites, at most half of them, does not need their signatures.
//   - A version that only changes the agents of one site needs only that site's signature.
//   - Without it, all others together can remove further agents of that site, or replace all its agents
//     with one that its offline key has certified; see Version.CheckAgents. They cannot add any other agent.
//
// In every case, at least one agent of the active version must sign.
func (l *Ledger) Missing(v *Version) []crdt.Site { return missing(l.Active(), v) }

// NeedsConsent reports whether the proposal v still needs the signature of one of the agents that
// the active version lists for site.
func (l *Ledger) NeedsConsent(v *Version, site crdt.Site) bool {
	active := l.Active()
	return active != nil && slices.Contains(consenting(active, v), site) && !siteSigned(active, v, site)
}

func missing(prev, v *Version) (sites []crdt.Site) {
	for _, k := range v.Agents {
		if (prev == nil || !prev.Lists(k)) && !v.SignedBy(k) {
			sites = append(sites, k.Site)
		}
	}
	if prev != nil {
		sites = append(sites, without(consenting(prev, v), func(site crdt.Site) bool { return siteSigned(prev, v, site) })...)
	}
	return lists.SortedSet(sites)
}

// consenting returns the members of prev whose consent v needs.
func consenting(prev, v *Version) []crdt.Site {
	changed := changedSites(prev, v)
	removed := without(changed, v.Pact.IsMember)
	switch {
	case !sameTerms(prev.Pact, v.Pact), len(prev.Pact.Members) == 1:
		return prev.Pact.Members
	case len(changed) == 1 && prev.Pact.IsMember(changed[0]) && siteSigned(prev, v, changed[0]):
		return changed
	case len(changed) == 1 && addsFurtherAgent(prev, v, changed[0]):
		return prev.Pact.Members
	case len(changed) == 1 && prev.Pact.IsMember(changed[0]), len(removed) == len(changed) && 2*len(removed) <= len(prev.Pact.Members):
		return without(prev.Pact.Members, func(site crdt.Site) bool { return slices.Contains(changed, site) })
	}
	return prev.Pact.Members
}

// addsFurtherAgent reports whether v has a new agent of site that is not its only one.
func addsFurtherAgent(prev, v *Version, site crdt.Site) bool {
	agents := v.AgentsOf(site)
	return len(agents) > 1 && len(without(agents, prev.Lists)) > 0
}

// isLeave reports whether v only removes the site that proposed it.
func isLeave(prev, v *Version) bool {
	return sameTerms(prev.Pact, v.Pact) && !v.Pact.IsMember(v.Proposer) && slices.Equal(changedSites(prev, v), []crdt.Site{v.Proposer})
}

// siteSigned reports whether an agent that prev lists for site has signed v.
func siteSigned(prev, v *Version, site crdt.Site) bool {
	return slices.ContainsFunc(prev.AgentsOf(site), v.SignedBy)
}

// changedSites returns the sites whose agents differ between two versions, which includes the sites
// that join or leave.
func changedSites(a, b *Version) []crdt.Site {
	sites := slices.Concat(a.Pact.Members, b.Pact.Members)
	return without(lists.SortedSet(sites), func(site crdt.Site) bool { return slices.Equal(a.AgentsOf(site), b.AgentsOf(site)) })
}

// sameTerms reports whether two pacts differ at most in their version numbers and members.
func sameTerms(a, b *pact.Pact) bool {
	other := *b
	other.Version, other.Members, other.Former = a.Version, a.Members, a.Former
	return bytes.Equal(a.Encode(), other.Encode())
}

// Reject returns the rejection of a proposal. If id's site has signed the proposal, that withdraws
// it. The reason is visible to the members and the hub.
func (l *Ledger) Reject(id *Identity, proposal Hash, reason string, nowMillis int64) Entry {
	return l.rejection(id, proposal[:], reason, nowMillis)
}

func (l *Ledger) rejection(id *Identity, target []byte, reason string, nowMillis int64) Entry {
	m := &pactv1.Rejection{Target: target, Reason: reason}
	return l.statement(id, nowMillis, &pactv1.Statement{Kind: &pactv1.Statement_Rejection{Rejection: m}})
}

func (l *Ledger) applyRejection(s Statement, m *pactv1.Rejection) (*Ledger, error) {
	var hash Hash
	switch {
	case len(m.Reason) > MaxTextBytes:
		return nil, fmt.Errorf("%w: a reason has at most %d bytes", ErrMalformed, MaxTextBytes)
	case len(m.Target) == len(InvitationID{}):
		return l.applyCancellation(s, InvitationID(m.Target))
	case !copyExact(hash[:], m.Target):
		return nil, fmt.Errorf("%w: target of a rejection", ErrMalformed)
	}
	i := l.proposalIndex(hash)
	if i < 0 {
		return nil, fmt.Errorf("%w: the proposal is no longer open", ErrStale)
	}
	v := *l.Proposals[i]
	if v.Rejection != nil {
		return l, nil
	}
	if !l.mayReject(s.Signer, &v) {
		return nil, fmt.Errorf("%w: version %d does not need the consent of %s", ErrSignature, v.Pact.Version, s.Signer.Name())
	}
	v.Rejection = &Rejection{Statement: s, Reason: m.Reason}
	next := *l
	next.Proposals = replacing(l.Proposals, i, &v)
	return &next, nil
}

// mayReject reports whether v needs the consent of key. A site cannot veto its own removal.
func (l *Ledger) mayReject(key PublicKey, v *Version) bool {
	if active := l.Active(); active != nil && active.Lists(key) {
		return slices.Contains(consenting(active, v), key.Site)
	}
	return v.Lists(key)
}
