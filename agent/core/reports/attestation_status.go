package reports

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file reports, for status queries, what the agent's checks of the hub have found: the alarms, and when each partner's
// attestation last matched the agent's own state.

// These are the codes of alarms. An alarm that rests on a partner's attestation may be the fault of that partner, and not of the hub.
const (
	CodeWithheld       = "feed.withheld"        // a partner has received ops that this agent has not
	CodeDiverged       = "feed.diverged"        // a partner has read the same feed and has another state
	CodePactFork       = "feed.pact_fork"       // a partner has another document under the same version number
	CodeEpochSplit     = "feed.epoch_split"     // a partner is active in another epoch
	CodeBadAttestation = "feed.bad_attestation" // a partner's attestation is malformed
	CodeOpLost         = "feed.op_lost"         // the feed does not reflect an acknowledged op
	CodeTruncated      = "feed.truncated"       // the feed has stayed shorter than the hub had reported, for MaxFeedLag
)

// Alarm is evidence against the hub.
type Alarm struct {
	Code        string
	Partner     string   // "site/agent", or "" if the evidence is this agent's own
	Key         crdt.Key // for CodeOpLost, the register of one lost op
	SinceMillis int64
}

// Partner says when another agent last had the same ops as this agent.
type Partner struct {
	Name string // "site/agent", or only the site if none of its attestations has arrived
	// MatchedMillis is when the partner made its last attestation that matched, on the partner's clock. It is 0 if no attestation
	// has matched.
	MatchedMillis int64
	// Digest is AttestationStatus.Digest at the time of that match, or "".
	Digest string
}

// AttestationStatus is the result of all checks of one pact.
type AttestationStatus struct {
	// Digest identifies the epoch, the pact version and the local feed by 80 bits, in groups of four
	// hexadecimal digits.
	Digest   string
	Partners []Partner
	Alarms   []Alarm
}

// AttestationStatusOf returns the status of a pact. It leaves out former members and agents.
func AttestationStatusOf(tx store.Tx, cfg *model.Config, p *pact.Pact) (AttestationStatus, error) {
	own, st, err := readView(tx, cfg, p)
	if err != nil {
		return AttestationStatus{}, err
	}
	out := AttestationStatus{Digest: formatDigest(own.digest())}
	heard := []crdt.Site{cfg.Site}
	err = table.PartnerAttestations.Range(string(p.Name)).Scan(tx, func(k table.Key, m *agentv1.PartnerAttestation) error {
		site, agent := crdt.Site(k.Text(1)), crdt.AgentName(k.Text(2))
		if !isPartner(cfg, p, site, agent) {
			return nil
		}
		name := partnerName(site, agent)
		heard = append(heard, site)
		out.Partners = append(out.Partners, Partner{Name: name, MatchedMillis: m.MatchedMillis, Digest: formatDigest(m.MatchedDigest)})
		if m.Alarm != "" {
			out.Alarms = append(out.Alarms, Alarm{Code: m.Alarm, Partner: name, SinceMillis: m.SinceMillis})
		}
		return nil
	})
	if err != nil {
		return AttestationStatus{}, err
	}
	for _, site := range p.Members {
		if !slices.Contains(heard, site) {
			out.Partners = append(out.Partners, Partner{Name: string(site)})
		}
	}
	if st.Truncated {
		out.Alarms = append(out.Alarms, Alarm{Code: CodeTruncated, SinceMillis: st.ShortSinceMillis})
	}
	err = lostOps.Range(string(p.Name)).Keys(tx, func(k table.Key) error {
		out.Alarms = append(out.Alarms, Alarm{Code: CodeOpLost, Key: k.Register(), SinceMillis: st.LostSinceMillis})
		return store.ErrStop
	})
	return out, err
}

// readView returns the agent's own state of a pact in the form of an attestation, and the stored state of the pact's attestations.
func readView(tx store.Tx, cfg *model.Config, p *pact.Pact) (*view, *state, error) {
	f, err := localfeed.GetFeed(tx, p.Name)
	if err != nil {
		return nil, nil, err
	}
	st, err := stateRow(p.Name).Load(tx)
	if err != nil {
		return nil, nil, err
	}
	own, err := loadView(tx, cfg, p, &f, st)
	return own, st, err
}

func partnerName(site crdt.Site, agent crdt.AgentName) string {
	return string(site) + "/" + string(agent)
}

func formatDigest(digest []byte) string {
	var groups []string
	for group := range slices.Chunk(digest, 2) {
		groups = append(groups, hex.EncodeToString(group))
	}
	return strings.Join(groups, "-")
}
